/* Fuzz target: a file of a static pod. */
#include <stddef.h>
#include <stdint.h>
#include "common/json/json.h"
#include "kubelet/pod/static.h"
#include "kubelet/server/pod_protobuf.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    cleanup_json cJSON *pod = static_pod_parse((const char *)data, size, "/m/a", "n1", NULL);
    cleanup_buf struct buf encoded = {0};
    pod_protobuf_encode(pod, &encoded);
    return 0;
}
