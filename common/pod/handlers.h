/* What a container's spec alone says about its probes and lifecycle hooks. */
#pragma once
#include <cjson/cJSON.h>
#include "common/base/error.h"

enum probe_kind { PROBE_STARTUP, PROBE_LIVENESS, PROBE_READINESS };
const char *probe_field(enum probe_kind k); /* "startupProbe" */
const char *probe_title(enum probe_kind k); /* "Startup" */

/* -1 if it is neither a number nor a named port of the container. */
int handler_find_port(const cJSON *port, const cJSON *container);
/* The same with an error, for an action of the type "httpGet" or "tcpSocket". */
int handler_port(const cJSON *action, const char *type, const cJSON *container, struct error **err);

/* Fails if a probe can never be run, because its port does not exist. It may be NULL. */
bool probe_check(const cJSON *probe, const cJSON *container, struct error **err);
/* The same for a hook. The API accepts one with tcpSocket, but as in Kubernetes it fails. */
bool hook_check(const cJSON *hook, const cJSON *container, struct error **err);
