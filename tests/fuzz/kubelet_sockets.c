/* A table of /proc/PID/net. Every socket that is read from it has a valid address. */
#include <assert.h>
#include "common/base/mem.h"
#include "common/base/names.h"
#include "kubelet/server/socket_table.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    for (int udp = 0; size && udp <= 1; udp++) {
        cleanup_fclose FILE *file = fmemopen((void *)data, size, "r");
        cleanup_json cJSON *sockets = cJSON_CreateObject();
        const cJSON *socket, *listening = json_ensure_array(sockets, "listening");
        json_ensure_array(sockets, "connecting");
        json_ensure_array(sockets, "connected");
        socket_table_read(file, udp, sockets);
        cJSON_ArrayForEach (socket, listening)
            assert(is_ip(json_str(socket, "address"), 0));
    }
    return 0;
}
