#include "runtime/containerd-shim/bootstrap.h"
#include "runtime/containerd-shim/ttrpc.h"
#include <unistd.h>

bool bootstrap_read_input(struct buf *input)
{
    enum { LONGEST = 1 << 20, STEP = 4096 };
    while (input->len < LONGEST) {
        buf_reserve(input, STEP);
        ssize_t n = read(STDIN_FILENO, input->data + input->len, STEP);
        if (n <= 0)
            return n == 0;
        input->len += (size_t)n;
    }
    return false;
}

Shim__BootstrapParams *bootstrap_parse(const void *input, size_t len)
{
    Shim__BootstrapParams *params = shim__bootstrap_params__unpack(NULL, len, input);
    /* The options' two fields (google.protobuf.Any) decode as the ID and the namespace. */
    if (params && !(*params->instance_id && *params->namespace_ && *params->grpc_address)) {
        shim__bootstrap_params__free_unpacked(params, NULL);
        return NULL;
    }
    return params;
}

void bootstrap_add_result(struct buf *out, const char *address)
{
    Shim__BootstrapResult result = SHIM__BOOTSTRAP_RESULT__INIT;
    result.version = 2; /* containerd.task.v2 */
    result.address = (char *)address;
    result.protocol = "ttrpc";
    ttrpc_pack(out, &result.base);
}
