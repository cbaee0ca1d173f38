/* One check of a container over the network: TCP, HTTP or gRPC, with Kubernetes' messages. One
 * thread runs all checks, so a server that hangs costs only a socket.
 * https://kubernetes.io/docs/concepts/configuration/liveness-readiness-startup-probes/ */
#pragma once
#include <cjson/cJSON.h>
#include <stdbool.h>
#include <stdint.h>
#include "common/base/buf.h"
#include "common/base/error.h"

/* WARNING is a success that deserves an event. UNKNOWN means that the check itself failed, which
 * says nothing about the container. */
enum check_result { CHECK_SUCCESS, CHECK_WARNING, CHECK_FAILURE, CHECK_UNKNOWN };

struct check;

struct check *check_new_tcp(const char *host, int port);
/* From an HTTPGetAction; fails if the container lacks the named port. `version` is for the
 * User-Agent, such as "1.36". For a hook every response is a success, and HTTPS falls back to HTTP.
 */
struct check *check_new_http(const cJSON *action, const cJSON *container, const char *pod_ip,
                             const char *version, bool is_hook, struct error **err);
struct check *check_new_grpc(const char *ip, int port, const char *service);

/* Calls `done` once, on any thread, possibly before it returns; `done` must not block. timeout_ms
 * 0: no limit. Lookups of host names count against the share of `namespace`. */
void check_start(struct check *check, const char *namespace, int64_t timeout_ms,
                 void (*done)(void *userdata), void *userdata);
/* Makes a started check end soon as UNKNOWN, unless it has ended. */
void check_cancel(struct check *check);
/* After `done` was called. *message is the response's body or what went wrong, and lives as long
 * as the check. */
enum check_result check_result(const struct check *check, const char **message);
/* After `done` was called: the host and port of an HTTPS hook that fell back to HTTP, or NULL. */
const char *check_fallback_peer(const struct check *check);
/* Before the start, or after `done` was called. Accepts NULL. */
void check_free(struct check *check);
