/* The kubelet listens on the socket itself and hands each connection to gRPC. So gRPC's server and
 * its polling thread exist only on nodes where a client has connected, and the others do not pay
 * for them. */
#include "kubelet/cri/rpc_server.h"
#include <grpc/byte_buffer.h>
#include <grpc/byte_buffer_reader.h>
#include <grpc/grpc.h>
#include <grpc/grpc_posix.h>
#include <grpc/grpc_security.h>
#include <poll.h>
#include "common/http/httpd.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"
#include "cri-client/rpc_message.h"

enum { CLIENT_TIMEOUT_MS = 5000 }; /* a slower client's call is cancelled, for the others' sake */

struct rpc_server {
    int listener;
    const struct rpc_method *methods;
    void *userdata;
    grpc_server *grpc;
    grpc_server_credentials *credentials;
    grpc_completion_queue *queue;
};

static grpc_event wait_for_event(struct rpc_server *s)
{
    return grpc_completion_queue_next(s->queue, gpr_inf_future(GPR_CLOCK_MONOTONIC), NULL);
}

static bool run_batch(struct rpc_server *s, grpc_call *call, const grpc_op *ops, size_t count)
{
    if (grpc_call_start_batch(call, ops, count, s, NULL) != GRPC_CALL_OK)
        return false;
    gpr_timespec deadline = gpr_time_add(gpr_now(GPR_CLOCK_MONOTONIC),
                                         gpr_time_from_millis(CLIENT_TIMEOUT_MS, GPR_TIMESPAN));
    grpc_event event = grpc_completion_queue_next(s->queue, deadline, NULL);
    if (event.type != GRPC_QUEUE_TIMEOUT)
        return event.success;
    grpc_call_cancel(call, NULL);
    wait_for_event(s);
    return false;
}

static ProtobufCMessage *unpack(grpc_byte_buffer *bytes, const ProtobufCMessageDescriptor *type)
{
    grpc_byte_buffer_reader reader;
    if (!bytes || !grpc_byte_buffer_reader_init(&reader, bytes))
        return NULL;
    grpc_slice all = grpc_byte_buffer_reader_readall(&reader);
    ProtobufCMessage *message =
        protobuf_c_message_unpack(type, NULL, GRPC_SLICE_LENGTH(all), GRPC_SLICE_START_PTR(all));
    grpc_slice_unref(all);
    grpc_byte_buffer_reader_destroy(&reader);
    return message;
}

static grpc_status_code dispatch(const struct rpc_server *s, grpc_slice name,
                                 grpc_byte_buffer *bytes, struct buf *response, struct error **err)
{
    const struct rpc_method *m = s->methods;
    while (m->name && grpc_slice_str_cmp(name, m->name) != 0)
        m++;
    if (!m->name) {
        error_setf(err, "unknown method");
        return GRPC_STATUS_UNIMPLEMENTED;
    }
    cleanup_message ProtobufCMessage *request = unpack(bytes, m->request_type);
    if (!request) {
        error_setf(err, "the request is malformed");
        return GRPC_STATUS_INVALID_ARGUMENT;
    }
    return m->handle(s->userdata, request, response, err) ? GRPC_STATUS_OK : GRPC_STATUS_UNKNOWN;
}

static void answer_call(struct rpc_server *s, grpc_call *call, grpc_slice method)
{
    grpc_byte_buffer *received = NULL;
    const grpc_op receive = {.op = GRPC_OP_RECV_MESSAGE,
                             .data.recv_message.recv_message = &received};
    if (!run_batch(s, call, &receive, 1)) {
        grpc_byte_buffer_destroy(received);
        return;
    }
    cleanup_buf struct buf response = {0};
    cleanup_error struct error *failure = NULL;
    grpc_status_code status = dispatch(s, method, received, &response, &failure);
    grpc_slice details = grpc_slice_from_copied_string(failure ? error_message(failure) : "");
    grpc_slice body = grpc_slice_from_copied_buffer(buf_str(&response), response.len);
    grpc_byte_buffer *sent = grpc_raw_byte_buffer_create(&body, 1);
    int cancelled = 0;
    const grpc_op ops[] = {
        {.op = GRPC_OP_SEND_INITIAL_METADATA},
        {.op = GRPC_OP_RECV_CLOSE_ON_SERVER, .data.recv_close_on_server.cancelled = &cancelled},
        {.op = GRPC_OP_SEND_STATUS_FROM_SERVER,
         .data.send_status_from_server = {.status = status, .status_details = &details}},
        {.op = GRPC_OP_SEND_MESSAGE, .data.send_message.send_message = sent},
    };
    run_batch(s, call, ops, ARRAY_LEN(ops) - (status != GRPC_STATUS_OK));
    grpc_byte_buffer_destroy(sent);
    grpc_byte_buffer_destroy(received);
    grpc_slice_unref(body);
    grpc_slice_unref(details);
}

static void *answer_calls(void *server)
{
    struct rpc_server *s = server;
    for (;;) {
        grpc_call *call = NULL;
        grpc_call_details details;
        grpc_metadata_array headers;
        grpc_call_details_init(&details);
        grpc_metadata_array_init(&headers);
        if (grpc_server_request_call(s->grpc, &call, &details, &headers, s->queue, s->queue, s) !=
            GRPC_CALL_OK)
            return NULL;
        if (wait_for_event(s).success)
            answer_call(s, call, details.method);
        grpc_metadata_array_destroy(&headers);
        grpc_call_details_destroy(&details);
        if (call)
            grpc_call_unref(call);
    }
}

static void start_grpc(struct rpc_server *s)
{
    grpc_init();
    s->credentials = grpc_insecure_server_credentials_create();
    s->queue = grpc_completion_queue_create_for_next(NULL);
    s->grpc = grpc_server_create(NULL, NULL);
    grpc_server_register_completion_queue(s->grpc, s->queue, NULL);
    grpc_server_start(s->grpc);
    cleanup_error struct error *failure = NULL;
    while (!thread_start_detached(answer_calls, s, failure ? NULL : &failure)) {
        log_error("Cannot start a gRPC server; will retry", "err", error_message(failure));
        time_sleep_ms(CLIENT_TIMEOUT_MS);
    }
}

static void *accept_connections(void *server)
{
    struct rpc_server *s = server;
    for (;;) {
        poll(&(struct pollfd){.fd = s->listener, .events = POLLIN}, 1, -1);
        int fd = accept4(s->listener, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
        if (fd < 0) {
            time_sleep_ms(100); /* the process may be out of descriptors */
            continue;
        }
        if (!s->grpc)
            start_grpc(s);
        grpc_server_add_channel_from_fd(s->grpc, fd, s->credentials);
    }
    return NULL;
}

bool rpc_serve(const char *path, const struct rpc_method *methods, void *userdata,
               struct error **err)
{
    cleanup_free char *address = mem_printf("unix://%s", path);
    int port, listener = httpd_listen(address, &port, err);
    if (listener < 0)
        return false;
    struct rpc_server *s = mem_alloc(sizeof *s);
    *s = (struct rpc_server){.listener = listener, .methods = methods, .userdata = userdata};
    if (thread_start_detached(accept_connections, s, err))
        return true;
    close(listener);
    free(s);
    return false;
}
