/* What containerd sends, in pieces of any size: frames are the same whatever the pieces, and
 * whatever their messages hold can be read. The numbers and lists of paths that the kernel and the
 * snapshotter give go along. */
#include <assert.h>
#include <stdint.h>
#include <string.h>
#include "common/base/mem.h"
#include "runtime/containerd-shim/bootstrap.h"
#include "runtime/containerd-shim/metrics.h"
#include "runtime/containerd-shim/metrics_v2.pb-c.h"
#include "runtime/containerd-shim/rootfs.h"
#include "runtime/containerd-shim/runtime.h"

static void read_message(const ProtobufCMessageDescriptor *type, const uint8_t *data, size_t len)
{
    ProtobufCMessage *m = protobuf_c_message_unpack(type, NULL, len, data);
    if (!m)
        return;
    cleanup_buf struct buf again = {0};
    ttrpc_pack(&again, m);
    if (type == &shim__create_request__descriptor) {
        struct runtime r = {0};
        runtime_configure(&r, "k8s.io", ((Shim__CreateRequest *)m)->options);
        assert(*r.program && strstr(r.root, "k8s.io"));
        free(r.program);
        free(r.root);
    }
    protobuf_c_message_free_unpacked(m, NULL);
}

static void read_frame(const struct ttrpc_frame *f)
{
    static const ProtobufCMessageDescriptor *const types[] = {
        &shim__create_request__descriptor,  &shim__exec_request__descriptor,
        &shim__process_request__descriptor, &shim__container_request__descriptor,
        &shim__kill_request__descriptor,    &shim__resize_request__descriptor,
        &shim__close_iorequest__descriptor, &shim__update_request__descriptor};
    read_message(&shim__response__descriptor, f->data, f->len);
    Shim__Request *r = shim__request__unpack(NULL, f->len, f->data);
    for (size_t i = 0; r && i < ARRAY_LEN(types); i++)
        read_message(types[i], r->payload.data, r->payload.len);
    if (r)
        shim__request__free_unpacked(r, NULL);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    size_t at = 0;
    struct ttrpc_frame whole, part;
    ssize_t len;
    while ((len = ttrpc_parse(data + at, size - at, &whole)) > 0) {
        assert((size_t)len <= size - at && whole.data + whole.len == data + at + len);
        assert(ttrpc_parse(data + at, (size_t)len - 1, &part) == 0);
        read_frame(&whole);
        at += (size_t)len;
    }
    /* Without frames around them, too: mutations get further that way. */
    read_frame(&(struct ttrpc_frame){.data = data, .len = size});

    shim__bootstrap_params__free_unpacked(bootstrap_parse(data, size), NULL);

    cleanup_free char *text = mem_strndup((const char *)data, size);
    MetricsV2__Memory memory = METRICS_V2__MEMORY__INIT;
    metrics_parse(&memory.base, text);
    char *folder, *shorter;
    if (rootfs_shorten(text, &folder, &shorter)) {
        assert(strlen(shorter) < strlen(text) && !strncmp(text, folder, strlen(folder)));
        free(folder);
        free(shorter);
    }
    return 0;
}
