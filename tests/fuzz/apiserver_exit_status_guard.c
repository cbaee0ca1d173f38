/* A kubelet's SPDY frames, in pieces of any size, behind a client's first frame. The client gets
 * whole frames, and the same output as without the guard. */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include "apiserver/subresources/exit_status_guard.h"
#include "common/http/spdy.h"

static void collect_output(void *output, size_t stream, enum spdy_event event, const void *bytes,
                           size_t len)
{
    if (stream == 1 && event == SPDY_DATA)
        buf_add(output, bytes, len);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (!size)
        return 0;
    size_t piece = data[0] / 2 + 1U;
    struct tunnel_codec *guard = exit_status_guard_new("v4.channel.k8s.io");
    struct spdy direct = {0}, guarded = {.streams = 2};
    cleanup_buf struct buf first = {0}, up = {0}, down = {0}, wanted = {0}, got = {0};
    spdy_open(&direct, &first, "streamtype", (const char *[]){"error", "stdout"}, 2);
    if (data[0] % 2)
        guard->from_client(guard, first.data, first.len, &up, &down);
    bool goes_on = true;
    for (size_t at = 1; at < size && goes_on; at += piece) {
        guard->from_client(guard, data + at, MIN(piece, size - at), &up, &down);
        goes_on = guard->from_server(guard, data + at, MIN(piece, size - at), &up, &down);
    }
    guard->server_ended(guard, &down);
    exit_status_guard_free(guard);
    bool is_valid = spdy_feed(&direct, data + 1, size - 1, collect_output, &wanted, &up);
    spdy_feed(&guarded, down.data, down.len, collect_output, &got, &up);
    if (is_valid && goes_on &&
        (guarded.head_len || got.len != wanted.len ||
         memcmp(buf_str(&got), buf_str(&wanted), got.len) != 0))
        abort();
    return 0;
}
