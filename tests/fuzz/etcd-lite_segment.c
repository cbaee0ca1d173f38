/* Fuzz target: an open segment of the log, as the disk may bring it. */
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include "etcd-lite/raft/segment.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct segment_scan scan = log_segment_scan(data, size);
    int64_t at = log_segment_damage(&scan, false, true);
    if (at != -1 && (size_t)at >= size)
        abort();
    struct raft_entry *entries = calloc(scan.entries + 1, sizeof(*entries));
    segment_decode((uint8_t *)data, scan.entries, entries);
    const struct raft_buffer *last = scan.entries ? &entries[scan.entries - 1].buf : NULL;
    if (last && (const uint8_t *)last->base + last->len != data + scan.intact_end)
        abort();
    free(entries);
    return 0;
}
