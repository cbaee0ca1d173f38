/* The Container Runtime Interface as the kubelet uses it: typed calls, plain C results. */
#pragma once
#include <cjson/cJSON.h>
#include <stdbool.h>
#include <stdint.h>
#include "common/base/buf.h"
#include "common/base/error.h"
#include "common/pod/runtime.h"
#include "common/cri-client/runtime.pb-c.h"

typedef Runtime__V1__PodSandboxConfig cri_sandbox_config;
typedef Runtime__V1__ContainerConfig cri_container_config;
typedef Runtime__V1__LinuxContainerResources cri_resources;
typedef Runtime__V1__AuthConfig cri_auth;

/* One call: request and answer as protobuf messages. The answer is the caller's
 * (protobuf_c_message_free_unpacked). Tests put a fake runtime here. */
struct cri {
    bool (*call)(void *userdata, const char *method, const ProtobufCMessage *request,
                 const ProtobufCMessageDescriptor *answer_type, int64_t timeout_ms,
                 ProtobufCMessage **answer, struct error **err);
    void *userdata;
    int64_t timeout_ms; /* --runtime-request-timeout */
};
/* Over gRPC. Never freed before the process ends. */
struct rpc_client;
struct cri cri_over_rpc(struct rpc_client *client, int64_t timeout_ms);
/* The client that was given to cri_over_rpc(), or NULL for another implementation. */
struct rpc_client *cri_rpc_client(const struct cri *c);

/* A method's short form "RuntimeService/Version" is sent as "/runtime.v1.RuntimeService/Version".
 * One that begins with a slash is of containerd's own API, and about what CRI has there. */

/* --- labels and annotations that mark what is ours, as Kubernetes' tools expect them --- */
#define CRI_LABEL_POD_NAME                "io.kubernetes.pod.name"
#define CRI_LABEL_POD_NAMESPACE           "io.kubernetes.pod.namespace"
#define CRI_LABEL_POD_UID                 "io.kubernetes.pod.uid"
#define CRI_LABEL_CONTAINER_NAME          "io.kubernetes.container.name"
#define CRI_ANNOTATION_HASH               "io.kubernetes.container.hash"
#define CRI_ANNOTATION_RESTARTS           "io.kubernetes.container.restartCount"
#define CRI_ANNOTATION_TERMINATION_PATH   "io.kubernetes.container.terminationMessagePath"
#define CRI_ANNOTATION_TERMINATION_POLICY "io.kubernetes.container.terminationMessagePolicy"
#define CRI_ANNOTATION_GRACE              "io.kubernetes.pod.terminationGracePeriod"

void runtime_container_clear(struct runtime_container *c);
void runtime_sandbox_clear(struct runtime_sandbox *s);
void runtime_containers_clear(struct runtime_containers *l);
void runtime_sandboxes_clear(struct runtime_sandboxes *l);
#define cleanup_runtime_containers __attribute__((cleanup(runtime_containers_clear)))
#define cleanup_runtime_sandboxes  __attribute__((cleanup(runtime_sandboxes_clear)))

/* "containerd", "1.6.20"; the caller frees both. */
bool cri_version(const struct cri *c, char **name, char **version, struct error **err);
/* Who makes the control groups: "systemd" or "cgroupfs" as the runtime says, *driver NULL when it
 * does not tell. Not owned. */
bool cri_cgroup_driver(const struct cri *c, const char **driver, struct error **err);
/* Does it give containers their CDI devices? containerd ignores them before 1.7.2, and before 2
 * unless it is told otherwise. */
bool cri_supports_cdi(const struct cri *c, bool *supported, struct error **err);
/* true = asked; *not_ready stays NULL when runtime and network are ready, otherwise says why
 * (caller frees). strict_groups: can it give a process just the groups that the pod names?
 * *handlers is the Node's status.runtimeHandlers (caller frees), or NULL if it reports none. */
bool cri_status(const struct cri *c, char **runtime_not_ready, char **network_not_ready,
                bool *strict_groups, cJSON **handlers, struct error **err);

/* Only those that carry a pod uid label; pod_uid NULL: all pods. Newest first. */
bool cri_list_sandboxes(const struct cri *c, const char *pod_uid, struct runtime_sandboxes *out,
                        struct error **err);
bool cri_list_containers(const struct cri *c, const char *pod_uid, struct runtime_containers *out,
                         struct error **err);
/* Complete what a listing gave. */
bool cri_sandbox_status(const struct cri *c, struct runtime_sandbox *s, struct error **err);
bool cri_container_status(const struct cri *c, struct runtime_container *k, struct error **err);

bool cri_run_sandbox(const struct cri *c, cri_sandbox_config *config, const char *handler,
                     char **id, struct error **err);
bool cri_stop_sandbox(const struct cri *c, const char *id, struct error **err);
bool cri_remove_sandbox(const struct cri *c, const char *id, struct error **err);
bool cri_create_container(const struct cri *c, const char *sandbox_id, cri_container_config *config,
                          cri_sandbox_config *sandbox_config, char **id, struct error **err);
bool cri_start_container(const struct cri *c, const char *id, struct error **err);
/* Blocks, so it is only for short grace periods; see long_call.h. */
bool cri_stop_container(const struct cri *c, const char *id, int64_t grace_seconds,
                        struct error **err);
/* When a kubelet dies during StartContainer, containerd may run the container's task and yet tell
 * of a start that failed. Nothing in CRI ends that task, and the container cannot be removed.
 * Harmless where there is none, or another runtime. */
void cri_end_forgotten_task(const struct cri *c, const char *id);
bool cri_remove_container(const struct cri *c, const char *id, struct error **err);
bool cri_update_resources(const struct cri *c, const char *id, cri_resources *resources,
                          struct error **err);
/* Appends a command's stdout, then its stderr, at most `max` bytes of each. */
void cri_read_exec_response(const Runtime__V1__ExecSyncResponse *answer, size_t max,
                            struct buf *output, int *exit_code);

/* Streams: *url (caller frees) is where the runtime's own server waits for the client, for a short
 * while. */
struct cri_stream {
    bool in, out, err, tty;
};
bool cri_exec(const struct cri *c, const char *id, const char *const *argv, size_t argc,
              const struct cri_stream *s, char **url, struct error **err);
bool cri_attach(const struct cri *c, const char *id, const struct cri_stream *s, char **url,
                struct error **err);
bool cri_port_forward(const struct cri *c, const char *sandbox_id, const int32_t *ports,
                      size_t count, char **url, struct error **err);

/* *ref: the image's id, NULL when it is absent. Caller frees. */
bool cri_image_status(const struct cri *c, const char *image, char **ref, struct error **err);
/* The user that the image runs as: a number (*uid >= 0), or a name in *username (caller frees), ""
 * for root. */
bool cri_image_user(const struct cri *c, const char *image, int64_t *uid, char **username,
                    struct error **err);
bool cri_pull_image(const struct cri *c, const char *image, cri_auth *auth,
                    cri_sandbox_config *sandbox, char **ref, struct error **err);
/* The answer as it came, for the node's image list; free with
 * runtime__v1__list_images_response__free_unpacked. */
/* timeout_ms 0: that of other calls. */
Runtime__V1__ListImagesResponse *cri_list_images(const struct cri *c, int64_t timeout_ms,
                                                 struct error **err);
/* Used bytes of the image store and a path on its file system (caller frees). */
bool cri_image_fs(const struct cri *c, uint64_t *used, char **mountpoint, struct error **err);

bool cri_remove_image(const struct cri *c, const char *image, struct error **err);
/* The log file was moved away: the runtime is to begin a new one. */
bool cri_reopen_log(const struct cri *c, const char *container_id, struct error **err);

/* --- an image's file system, by containerd's own API --- */
/* The name of containerd's snapshotter, which the caller frees. */
char *cri_snapshotter(const struct cri *c, struct error **err);
struct image_view {
    char *type, *source, *options; /* as mount(2) takes them; a "bind" is to be made read-only */
};
void image_view_clear(struct image_view *v);
#define cleanup_image_view __attribute__((cleanup(image_view_clear)))
/* Keeps the image's layers under this key, whatever becomes of the image, until cri_remove_view().
 * What the key had is let go of. image: its id. */
bool cri_view_image(const struct cri *c, const char *image, const char *key, struct image_view *out,
                    struct error **err);
/* True if there is none, too. */
bool cri_remove_view(const struct cri *c, const char *key, struct error **err);

/* What a container wrote above its image. */
struct writable_layer {
    char *id; /* of the container */
    uint64_t bytes, inodes;
};
/* Of all containers; free with writable_layers_free. */
bool cri_list_writable_layers(const struct cri *c, struct writable_layer **out, size_t *count,
                              struct error **err);
void writable_layers_free(struct writable_layer *l, size_t count);

/* --- events --- */
/* Calls changed(container or sandbox id, whether it ended) whenever one starts, stops or goes away,
 * until rpc_client_stop(). lost() is called when events may have been missed (connection lost; then
 * it reconnects) and, at least once a second, where the runtime has no events at all: then list
 * again. Runs on a thread of its own. */
/* containerd: is the runtime containerd? */
void cri_events_start(struct rpc_client *client, bool containerd,
                      void (*changed)(void *userdata, const char *id, bool ended),
                      void (*lost)(void *userdata), void *userdata);
void cri_events_stop(void); /* waits for the thread */
