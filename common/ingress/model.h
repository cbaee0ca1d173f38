/* All Ingresses together, as the documents that nginx gets. */
#pragma once
#include "common/client/informer.h"
#include "common/ingress/ingress.h"

/* Told of each path and host that an older Ingress has already. holder NULL: i is a canary, and no
 * other Ingress has what it would take a share of. */
typedef void model_conflict(void *ctx, const struct ingress *i, const char *what,
                            const struct ingress *holder);
/* Sorts by age: the older one keeps what two want. Rejected ones come last. */
void model_sort(struct ingress **ingresses, size_t count);
/* {"servers": {HOST: {"tls": bool, "locations": [...], "client": number}}, "ingresses": [...],
 * "redirects": {HOST: HOST}}: locations in the order in which they are tried, each with the number
 * (from 1 on) of its Ingress; likewise "client" tells whose auth-tls-... hold for the host. A
 * canary has no locations: those of the others name it. A server may also have an "app-root", and a
 * "root": a location without a backend, for requests that no other location matches. */
cJSON *model_routes(struct ingress *const *ingresses, size_t count, model_conflict *conflict,
                    void *ctx);

/* The Service's port with this name or number; its first for "". NULL: it has no such port. */
const cJSON *model_service_port(const cJSON *service, const char *wanted);
/* After a port's number, selects the UDP port. Otherwise the TCP port is preferred. */
#define MODEL_UDP_SUFFIX ":UDP"
/* The endpoints of a backend: [["10.244.0.7", 8080], ...], or {"external": "example.com:80"}.
 * service NULL: none. */
cJSON *model_endpoints(const char *backend_key, const cJSON *service,
                       const struct kube_object_list *slices);
