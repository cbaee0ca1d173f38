/* The state of one path while it is traced: its reads of the API, and the hops found so far. */
#pragma once
#include "common/base/buf.h"
#include "flow/client/objects.h"
#include "flow/path/query.h"
#include "flow/client/url.h"

#define PRINTF_LIKE(position) __attribute__((format(printf, position, (position) + 1)))

struct trace {
    const struct path_query *query;
    struct url url;
    const char *ns;      /* the client's namespace */
    const cJSON *client; /* the pod that sends the request to the next hop; NULL if unknown */
    bool from_outside;   /* the next hop is reached from outside the pod network */
    bool partial;        /* some list could not be read in all namespaces */
    cJSON *hops, *notes;
    char *doubt;           /* the first thing that could not be checked */
    const char *pod_path;  /* the path that the pod is asked for; NULL if it is not known */
    const char *prefix;    /* of the Ingress rule, if it is passed on to the pod */
    bool pod_gets_tls;     /* the ingress controller speaks HTTPS to the pod */
    bool is_routed;        /* the request passes the ingress controller */
    cJSON *responses;      /* by path; null where there was none */
    struct error *failure; /* the first read that failed for a reason other than 403 or 404 */
};

/* The objects of a namespace, as an array that belongs to the trace. With ns NULL, those of all
 * namespaces or, if that is forbidden, of the client's. Returns NULL, and adds a note, if the user
 * may not list them. A kind that the cluster does not have has no objects. */
const cJSON *trace_list(struct trace *t, const char *api_version, const char *resource,
                        const char *ns, const char *label_selector);
/* The same for cluster-scoped kinds, without a note. */
const cJSON *trace_list_cluster(struct trace *t, const char *api_version, const char *resource);
/* An object of the core API that belongs to the trace, or NULL. Sets *forbidden, if given. */
const cJSON *trace_get(struct trace *t, const char *resource, const char *ns, const char *name,
                       bool *forbidden);
/* Records what the trace could not find out. A repeated note is ignored. */
void trace_note(struct trace *t, const char *format, ...) PRINTF_LIKE(2);

/* The same for something that keeps a working path from being called verified. */
void trace_doubt(struct trace *t, const char *format, ...) PRINTF_LIKE(2);

/* Appends a hop in the state "ok". `kind` and `object` may be NULL. */
cJSON *hop_add(struct trace *t, const char *role, const char *kind, const cJSON *object);
void hop_say(cJSON *hop, const char *format, ...) PRINTF_LIKE(2);
/* These two also set the hop's state. */
void hop_break(cJSON *hop, const char *cause, const char *format, ...) PRINTF_LIKE(3);
void hop_mark(cJSON *hop, const char *state, const char *format, ...) PRINTF_LIKE(3);
void hop_advise(cJSON *hop, const char *format, ...) PRINTF_LIKE(2);
/* A hop keeps only its first few details. */
void hop_detail(cJSON *hop, const char *format, ...) PRINTF_LIKE(2);

/* Appends to a list separated by commas, which is cut short when it gets long. */
void list_add(struct buf *list, const char *format, ...) PRINTF_LIKE(2);
