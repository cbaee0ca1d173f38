/* Shared by the files of the Gateway API only. */
#pragma once
#include "common/ingress/gateway.h"
#include "common/ingress/http_rule.h"

struct gateway;
struct listener {
    const struct gateway *of;
    const cJSON *json;
    const char *name, *host; /* host: "" is any */
    bool https, takes_routes;
    int port;
    int own_port; /* in the controller's pods, for this Gateway alone; 0: none (yet) */
    char *secret; /* HTTPS: "namespace/name" of the certificate */
    /* Why it does not serve; NULL reasons: it does. */
    const char *unaccepted, *unresolved, *conflict;
    char *message; /* of the first of them */
    int attached;  /* routes */
};
struct gateway {
    const cJSON *object;
    bool refused;              /* parameters that are not understood */
    bool address_unsupported;  /* spec.addresses asks for what cannot be given here */
    const char *asked_address; /* the last that it names; NULL: any will do */
    int asked_count;
    const char *ns, *name;
    struct listener *listeners;
    size_t count;
};
/* One match of one route at one host of one listener. */
struct route_entry {
    const struct listener *listener;
    char *host;
    cJSON *match; /* owned by its rule */
    int rule;     /* its number in the document */
    size_t age;   /* the route's place among all, the oldest first */
    size_t order; /* within the route */
};
struct route_rules {
    struct http_rule *rules;
    size_t count;
};
struct translation {
    const struct gateway_input *in;
    struct gateway_outcome *out;
    struct gateway *gateways; /* the older first */
    size_t gateway_count;
    struct route_entry *entries;
    size_t entry_count;
    struct route_rules *routes; /* what entries' matches belong to */
    size_t route_count;
};

bool listener_serves(const struct listener *l);
/* By a ReferenceGrant, or because it is the same namespace. */
bool reference_granted(const struct gateway_input *in, const char *from_kind, const char *from_ns,
                       const char *to_kind, const char *to_ns, const char *to_name);
void add_condition(cJSON *conditions, const cJSON *object, const char *type, bool status,
                   const char *reason, const char *message);
/* Takes status. */
void add_status(struct gateway_outcome *o, const cJSON *object, const char *resource,
                cJSON *status);
/* The references to the objects of a list, the oldest first, then by name; caller frees. */
const cJSON **by_age(const struct kube_object_list *list);
/* Routes to listeners: entries, and the routes' statuses. */
void attach_routes(struct translation *t);
