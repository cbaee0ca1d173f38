#include "kubelet/cri/long_call.h"
#include "common/base/mem.h"
#include "common/base/saturate.h"
#include "common/base/timefmt.h"
#include "common/cri-client/rpc.h"
#include "common/cri-client/rpc_message.h"
#include "kubelet/metrics.h"

static const char exec_method[] = "RuntimeService/ExecSync";
static const char stop_method[] = "RuntimeService/StopContainer";

/* Takes the response, which is NULL after a failure. */
static void finish(struct cri_long_call *call, ProtobufCMessage *response)
{
    kubelet_metrics_runtime(call->method, response != NULL,
                            (double)(time_monotonic_us() - call->began_us) / 1e6);
    if (response && call->method == exec_method)
        cri_read_exec_response((void *)response, call->output_max ? call->output_max : 16384,
                               &call->output, &call->exit_code);
    if (response)
        protobuf_c_message_free_unpacked(response, NULL);
    call->done(call->userdata);
}

static const ProtobufCMessageDescriptor *response_type(const struct cri_long_call *call)
{
    return call->method == exec_method ? &runtime__v1__exec_sync_response__descriptor
                                       : &runtime__v1__stop_container_response__descriptor;
}

/* A command's output may have 16 MiB. It is cut here, so that it does not wait in a queue. */
static void read_response(void *userdata, const struct buf *bytes, struct error *failure)
{
    struct cri_long_call *call = userdata;
    ProtobufCMessage *response = NULL;
    call->failure = failure;
    if (!failure)
        response = protobuf_c_message_unpack(response_type(call), NULL, bytes->len,
                                             (const uint8_t *)buf_str(bytes));
    if (!failure && !response)
        error_setf(&call->failure, "the runtime's answer to %s is malformed", call->method);
    finish(call, response);
}

static void start(const struct cri *cri, const char *method, const ProtobufCMessage *request,
                  int64_t timeout_ms, struct cri_long_call *call)
{
    call->method = method;
    call->began_us = time_monotonic_us();
    struct rpc_client *client = cri_rpc_client(cri);
    if (!client) {
        ProtobufCMessage *response = NULL;
        bool ok = cri->call(cri->userdata, method, request, response_type(call), timeout_ms,
                            &response, &call->failure);
        finish(call, ok ? response : NULL);
        return;
    }
    cleanup_buf struct buf bytes = {0};
    rpc_pack(request, &bytes);
    cleanup_free char *path = mem_printf("/runtime.v1.%s", method);
    call->rpc = rpc_call_start(client, path, &bytes, timeout_ms, read_response, call);
}

void cri_start_exec(const struct cri *cri, const char *id, const cJSON *command,
                    int64_t timeout_seconds, struct cri_long_call *call)
{
    /* The runtime ends the command at its timeout. Ours guards against a runtime that hangs. */
    enum { MARGIN_MS = 10000 };
    cleanup_free char **argv = mem_alloc(((size_t)cJSON_GetArraySize(command) + 1) * sizeof *argv);
    Runtime__V1__ExecSyncRequest request = RUNTIME__V1__EXEC_SYNC_REQUEST__INIT;
    request.container_id = (char *)id;
    request.cmd = argv;
    request.timeout = saturate_seconds(timeout_seconds);
    const cJSON *word;
    cJSON_ArrayForEach (word, command)
        if (cJSON_IsString(word))
            argv[request.n_cmd++] = word->valuestring;
    start(cri, exec_method, &request.base, request.timeout ? request.timeout * 1000 + MARGIN_MS : 0,
          call);
}

void cri_start_stop(const struct cri *cri, const char *id, int64_t grace_seconds,
                    struct cri_long_call *call)
{
    Runtime__V1__StopContainerRequest request = RUNTIME__V1__STOP_CONTAINER_REQUEST__INIT;
    request.container_id = (char *)id;
    request.timeout = saturate_seconds(grace_seconds);
    start(cri, stop_method, &request.base, cri->timeout_ms + saturate_seconds(grace_seconds) * 1000,
          call);
}

void cri_long_call_cancel(struct cri_long_call *call)
{
    if (call->rpc)
        rpc_call_cancel(call->rpc);
}

void cri_long_call_clear(struct cri_long_call *call)
{
    rpc_call_free(call->rpc);
    error_free(call->failure);
    buf_free(&call->output);
}
