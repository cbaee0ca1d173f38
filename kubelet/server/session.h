/* Requests that last as long as a client or a pod's program wants. Each runs on a fiber
 * (common/base/fiber.h), and counts against a limit that the node's namespaces share. */
#pragma once
#include "common/http/httpd.h"

struct pod;

enum session_kind {
    SESSION_STREAM, /* exec, attach, port-forward and /run */
    SESSION_LOG,
};

/* Calls run(argument) on a fiber; it must answer the request. The fiber is cancelled if the client
 * leaves before that, and some seconds after the pod has ended. The pod's lock
 * must not be held. Returns false if the request was refused instead. */
bool session_start(enum session_kind kind, struct pod *pod, struct httpd_request *request,
                   void (*run)(void *), void *argument);
/* The caller's session only has output left to deliver, so the end of its pod no longer ends it. */
void session_outlive_pod(void);
