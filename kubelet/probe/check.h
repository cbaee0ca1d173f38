/* One look at a container: HTTP, TCP or a command, with Kubernetes' messages.
 * https://kubernetes.io/docs/concepts/configuration/liveness-readiness-startup-probes/ */
#pragma once
#include <cjson/cJSON.h>
#include <stdbool.h>
#include <stdint.h>
#include "common/base/buf.h"
#include "common/base/error.h"

/* WARNING: a success that somebody should hear of. UNKNOWN: the look itself failed, which says
 * nothing of the container. */
enum check_result { CHECK_SUCCESS, CHECK_WARNING, CHECK_FAILURE, CHECK_UNKNOWN };

struct check_http {
    char *url;
    char *host;         /* "10.244.0.5:8080" */
    struct buf headers; /* lines of http_add_header() */
    bool any_status;    /* every response is a success, as for a hook */
};
/* From an HTTPGetAction; named ports are looked up in the container. */
bool check_http_from_json(const cJSON *http, const cJSON *container, const char *pod_ip,
                          struct check_http *out, struct error **err);
void check_http_clear(struct check_http *c);
/* message: the answer's body or what went wrong is appended. version: "1.36", for the User-Agent.
 */
enum check_result check_http(const struct check_http *c, int64_t timeout_ms, const char *version,
                             struct buf *message);

enum check_result check_tcp(const char *host, int port, int64_t timeout_ms, struct buf *message);

struct check_argv {
    const char **items; /* point into the JSON */
    size_t count;
};
void check_argv_from_json(const cJSON *command, struct check_argv *out);
void check_argv_clear(struct check_argv *a);
