/* A segment is a format version followed by batches. A batch has two checksums (of its header and
 * of its data), the number of its entries, a header for each entry, and then their data. */
#include "etcd-lite/raft/segment.h"
#include <string.h>
#include "etcd-lite/base/crc32.h"
#include "etcd-lite/raft/little_endian.h"

#define SECTOR         512
#define TORN_MIN       16 /* zeros at the edge of a sector that count as not written */
#define PREAMBLE_BYTES 16
#define ENTRY_BYTES    16 /* in the header: term (8), type (1), nothing (3), length (4) */
#define MAX_ENTRIES    (SEGMENT_BYTES / 32)
#define MAX_FORMAT     255 /* a larger format version is garbage, not that of a newer release */
/* A member without peers has at most MAX_IN_FLIGHT (server.c) proposals and a few entries of its
 * own waiting for the disk. A follower that catches up may have any number. */
#define WRITE_BATCHES_MAX 8

size_t segment_batch_bytes(const struct raft_entry *entries, size_t n)
{
    size_t bytes = PREAMBLE_BYTES + n * ENTRY_BYTES;
    for (size_t i = 0; i < n; i++)
        bytes += entries[i].buf.len;
    return bytes;
}

bool segment_can_hold(const struct raft_entry *entries, size_t n)
{
    return FORMAT_BYTES + segment_batch_bytes(entries, n) <= SEGMENT_BYTES;
}

size_t segment_encode_batch(uint8_t *out, const struct raft_entry *entries, size_t n)
{
    uint8_t *header = out + PREAMBLE_BYTES, *data = header + n * ENTRY_BYTES, *end = data;
    for (size_t i = 0; i < n; i++, header += ENTRY_BYTES) {
        put64(header, entries[i].term);
        put32(header + 8, (uint8_t)entries[i].type);
        put32(header + 12, (uint32_t)entries[i].buf.len);
        end = mempcpy(end, entries[i].buf.base, entries[i].buf.len);
    }
    put64(out + 8, n);
    put32(out, crc32_raft(0, out + 8, (size_t)(data - out) - 8));
    put32(out + 4, crc32_raft(0, data, (size_t)(end - data)));
    return (size_t)(end - out);
}

void segment_decode(uint8_t *segment, size_t n, struct raft_entry *out)
{
    for (uint8_t *at = segment + FORMAT_BYTES; n > 0;) {
        uint64_t count = get64(at + 8);
        const uint8_t *header = at + PREAMBLE_BYTES;
        at += PREAMBLE_BYTES + count * ENTRY_BYTES;
        for (; count > 0 && n > 0; count--, n--, header += ENTRY_BYTES) {
            *out++ = (struct raft_entry){.term = get64(header),
                                         .type = header[8],
                                         .buf = {at, get32(header + 12)},
                                         .batch = segment};
            at += get32(header + 12);
        }
    }
}

/* Size of the intact batch at `at`; 0 if there is none. */
static size_t batch_size(const uint8_t *data, size_t len, size_t at)
{
    if (len - at < PREAMBLE_BYTES + ENTRY_BYTES)
        return 0;
    const uint8_t *p = data + at;
    uint64_t n = get64(p + 8);
    if (n == 0 || n > MAX_ENTRIES || n > (len - at - PREAMBLE_BYTES) / ENTRY_BYTES)
        return 0;
    const uint8_t *entries = p + PREAMBLE_BYTES;
    uint64_t bytes = 0, room = len - at - PREAMBLE_BYTES - n * ENTRY_BYTES;
    for (uint64_t i = 0; i < n; i++) {
        uint8_t type = entries[i * ENTRY_BYTES + 8];
        bytes += get32(entries + i * ENTRY_BYTES + 12);
        if (type < 1 || type > 3 || bytes > room) /* cheaper than a checksum */
            return 0;
    }
    size_t header = 8 + n * ENTRY_BYTES;
    if (crc32_raft(0, p + 8, header) != get32(p) ||
        crc32_raft(0, p + 8 + header, bytes) != get32(p + 4))
        return 0;
    return 8 + header + bytes;
}

static bool zeros(const uint8_t *p, size_t n)
{
    return n == 0 || (p[0] == 0 && memcmp(p, p + 1, n - 1) == 0);
}

static bool has_unwritten_sector(const uint8_t *data, size_t from, size_t to)
{
    while (from < to) {
        size_t end = (from / SECTOR + 1) * SECTOR;
        end = end < to ? end : to;
        if (end - from >= TORN_MIN && zeros(data + from, end - from))
            return true;
        from = end;
    }
    return false;
}

struct segment_scan log_segment_scan(const uint8_t *data, size_t len)
{
    struct segment_scan scan = {.intact_end = FORMAT_BYTES};
    if (len < FORMAT_BYTES)
        return scan;
    size_t size;
    while ((size = batch_size(data, len, scan.intact_end))) {
        scan.entries += get64(data + scan.intact_end + 8);
        scan.intact_end += size;
    }
    scan.broken = !zeros(data + scan.intact_end, len - scan.intact_end);
    scan.no_format = get64(data) > MAX_FORMAT ||
                     (!get64(data) && (scan.broken || scan.intact_end > FORMAT_BYTES));
    for (size_t at = scan.intact_end + 1;
         scan.broken && at < len && scan.intact_after <= WRITE_BATCHES_MAX; at += size ? size : 1) {
        size = batch_size(data, len, at);
        if (size && scan.intact_after++ == 0)
            scan.unwritten_sector = has_unwritten_sector(data, scan.intact_end, at);
    }
    return scan;
}

static bool is_damaged(const struct segment_scan *scan, bool later_in_use, bool alone)
{
    if (!scan->broken && !scan->no_format)
        return false;
    bool many_follow = scan->intact_after > WRITE_BATCHES_MAX;
    if (scan->no_format) /* the first batch starts in the same sector as the format version */
        return later_in_use || many_follow || scan->intact_end > FORMAT_BYTES;
    return later_in_use || (scan->intact_after && !scan->unwritten_sector) ||
           (alone && many_follow);
}

int64_t log_segment_damage(const struct segment_scan *scan, bool later_in_use, bool alone)
{
    if (!is_damaged(scan, later_in_use, alone))
        return -1;
    return scan->no_format ? 0 : (int64_t)scan->intact_end;
}
