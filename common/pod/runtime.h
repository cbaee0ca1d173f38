/* What a container runtime reports about a pod's sandboxes and containers. */
#pragma once
#include <cjson/cJSON.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum container_state { CONTAINER_CREATED, CONTAINER_RUNNING, CONTAINER_EXITED, CONTAINER_UNKNOWN };
struct runtime_container {
    char *id, *sandbox_id, *name;
    char *pod_uid, *pod_name, *pod_namespace;
    char *image, *image_ref;
    enum container_state state;
    int64_t created_at, started_at,
        finished_at; /* ns since 1970; the last two only after cri_container_status */
    int exit_code;
    char *reason, *message, *log_path;
    char *termination_path; /* on the host, of the termination message; NULL if none */
    char *termination_policy;
    cJSON *user; /* the ContainerUser of the API; NULL if the runtime reports none */
    uint64_t hash;
    int restart_count;
    int64_t grace_seconds; /* the pod's, when the container was created */
    bool has_status;       /* cri_container_status has filled it in */
};
struct runtime_sandbox {
    char *id, *pod_uid, *pod_name, *pod_namespace, *handler;
    bool ready;
    uint32_t attempt;
    int64_t created_at;
    char *ip; /* comma-joined, first is primary; only after cri_sandbox_status */
    bool host_network;
    bool has_status;
};
struct runtime_containers {
    struct runtime_container *items;
    size_t count;
};
struct runtime_sandboxes {
    struct runtime_sandbox *items;
    size_t count;
};
