/* A gRPC server on a Unix socket that only this user can open. */
#pragma once
#include <protobuf-c/protobuf-c.h>
#include "common/base/buf.h"
#include "common/base/error.h"

struct rpc_method {
    const char *name; /* "/v1.Service/Method"; NULL ends a table */
    const ProtobufCMessageDescriptor *request_type;
    /* Appends the packed response. Calls come one at a time, on the server's thread. The error
     * codes 404 and 412 become NOT_FOUND and FAILED_PRECONDITION. */
    bool (*handle)(void *userdata, const void *request, struct buf *response, struct error **err);
};

/* Serves until the process ends. The arguments other than path must last as long. */
bool rpc_serve(const char *path, const struct rpc_method *methods, void *userdata,
               struct error **err);

struct rpc_response_stream;
/* A method whose request is empty and whose response is a stream. Each call has its own thread. */
struct rpc_streaming_method {
    const char *name;
    void (*handle)(void *userdata, struct rpc_response_stream *stream, struct error **err);
};
/* Like rpc_serve(), with one such method. */
bool rpc_serve_streaming(const char *path, const struct rpc_method *methods,
                         const struct rpc_streaming_method *streaming, void *userdata,
                         struct error **err);
/* Blocks. A client that does not take the message within a few seconds loses its stream. */
void rpc_response_send(struct rpc_response_stream *stream, const ProtobufCMessage *message);
bool rpc_response_is_open(struct rpc_response_stream *stream);
