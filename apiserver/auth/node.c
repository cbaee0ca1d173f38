/* The node authorizer: what a kubelet (system:node:<name> in group system:nodes) may do.
 * https://kubernetes.io/docs/reference/access-authn-authz/node/
 *
 * Writes are limited to the kubelet's own node and lease here, and to pods of its node by the write
 * path (admission/node_restriction.c), which sees the stored pod. */
#include <string.h>
#include "apiserver/auth/auth.h"
#include "common/api/selector.h"
#include "common/base/text.h"

const char *auth_node_name(const struct api_user *u)
{
    if (!u->name || strncmp(u->name, NODE_USER_PREFIX, sizeof NODE_USER_PREFIX - 1) != 0)
        return NULL;
    const char *name = u->name + sizeof NODE_USER_PREFIX - 1;
    return *name && api_user_in_group(u, GROUP_NODES) ? name : NULL;
}

/* Which objects of a resource. What the write path sees better (the name of a new object, the node
 * of the pod whose status is written) is left to NodeRestriction. */
enum scope { ANY, OWN_NODE, OWN_CSINODE, OWN_LEASE, OF_NODE, PODS_OF_NODE, SELECTED_BY_NODE };
static const struct {
    const char *group, *resource, *subresource, *verbs;
    enum scope scope;
} rules[] = {
    {"", "nodes", "", "create", ANY},
    {"", "nodes", "", "get,list,watch,update,patch", OWN_NODE},
    {"", "nodes", "status", "update,patch", OWN_NODE},
    {"", "pods", "", "create,delete", ANY},
    {"", "pods", "", "get", OF_NODE},
    {"", "pods", "", "list,watch", PODS_OF_NODE},
    {"", "pods", "status", "update,patch", ANY},
    {"", "pods", "eviction", "create", ANY},
    {"", "services", "", "get,list,watch", ANY},
    {"", "endpoints", "", "get", ANY},
    {"", "events", "", "create,update,patch", ANY},
    {"events.k8s.io", "events", "", "create,update,patch", ANY},
    {"coordination.k8s.io", "leases", "", "create,get,update,patch,delete", OWN_LEASE},
    /* One object at a time: a list or watch limited to one name counts as one. */
    {"", "configmaps", "", "get,list,watch", OF_NODE},
    {"", "secrets", "", "get,list,watch", OF_NODE},
    {"", "persistentvolumeclaims", "", "get", OF_NODE},
    {"", "persistentvolumeclaims", "status", "update,patch", OF_NODE},
    {"", "persistentvolumes", "", "get", OF_NODE},
    {"", "serviceaccounts", "", "get", OF_NODE},
    {"", "serviceaccounts", "token", "create", OF_NODE},
    {"node.k8s.io", "runtimeclasses", "", "get,list,watch", ANY},
    {"storage.k8s.io", "csidrivers", "", "get,list,watch", ANY},
    {"storage.k8s.io", "volumeattachments", "", "get", OF_NODE},
    {"storage.k8s.io", "csinodes", "", "get,create,update,patch,delete", OWN_CSINODE},
    {"resource.k8s.io", "resourceclaims", "", "get", OF_NODE},
    {"resource.k8s.io", "resourceslices", "", "create", ANY},
    {"resource.k8s.io", "resourceslices", "", "get,update,patch,delete", OF_NODE},
    {"resource.k8s.io", "resourceslices", "", "list,watch,deletecollection", SELECTED_BY_NODE},
    {"certificates.k8s.io", "certificatesigningrequests", "", "create,get,list,watch", ANY},
    {"certificates.k8s.io", "clustertrustbundles", "", "get,list,watch", ANY},
    {"certificates.k8s.io", "podcertificaterequests", "", "create", ANY},
    {"certificates.k8s.io", "podcertificaterequests", "", "get", OF_NODE},
    {"certificates.k8s.io", "podcertificaterequests", "", "list,watch", SELECTED_BY_NODE},
    {"authentication.k8s.io", "tokenreviews", "", "create", ANY},
    {"authorization.k8s.io", "subjectaccessreviews", "", "create", ANY},
    {"authorization.k8s.io", "localsubjectaccessreviews", "", "create", ANY},
};

static bool is_related(const struct auth_attributes *a, const char *node, struct buf *reason)
{
    if (!*a->name)
        buf_adds(reason, "No Object name found");
    else if (node_graph_has(node, a->resource, a->ns, a->name))
        return true;
    else
        buf_printf(reason, "no relationship found between node '%s' and this object", node);
    return false;
}

/* Does the request's field selector leave only objects whose `field` is the node? */
static bool selects_node(const struct auth_attributes *a, const char *field, const char *node)
{
    struct field_selector s;
    bool found = false;
    if (!a->field_selector || !field_selector_parse(a->field_selector, &s, NULL))
        return false;
    for (int i = 0; i < s.count; i++)
        found |= s.terms[i].equals && !strcmp(s.terms[i].field, field) &&
                 !strcmp(s.terms[i].value, node);
    field_selector_clear(&s);
    return found;
}

static bool is_own_lease(const struct auth_attributes *a, const char *node, struct buf *reason)
{
    if (strcmp(a->ns, "kube-node-lease") != 0) {
        buf_adds(reason, "can only access leases in the \"kube-node-lease\" system namespace");
        return false;
    }
    bool own = !strcmp(a->verb, "create") || !strcmp(a->name, node);
    if (!own)
        buf_adds(reason, "can only access node lease with the same name as the requesting node");
    return own;
}

static bool in_scope(enum scope scope, const struct auth_attributes *a, const char *node,
                     struct buf *reason)
{
    bool own = !strcmp(a->name, node);
    switch (scope) {
    case ANY:
        return true;
    case OWN_NODE:
        if (!own && !*a->name)
            buf_printf(reason, "node '%s' cannot read all nodes, only its own Node object", node);
        else if (!own)
            buf_printf(reason, "node '%s' cannot %s '%s', only its own Node object", node,
                       one_of(a->verb, "update,patch") ? a->verb : "read", a->name);
        return own;
    case OWN_CSINODE:
        own |= !strcmp(a->verb, "create");
        if (!own)
            buf_adds(reason, "can only access CSINode with the same name as the requesting node");
        return own;
    case OWN_LEASE:
        return is_own_lease(a, node, reason);
    case OF_NODE:
        return is_related(a, node, reason);
    case PODS_OF_NODE:
        if (selects_node(a, "spec.nodeName", node))
            return true;
        if (*a->name)
            return is_related(a, node, reason);
        buf_adds(reason, "can only list/watch pods with spec.nodeName field selector");
        return false;
    case SELECTED_BY_NODE:
        if (selects_node(a, "spec.nodeName", node))
            return true;
        buf_printf(reason, "can only list/watch%s %s with nodeName field selector",
                   same_text(a->resource, "resourceslices") ? "/deletecollection" : "", a->resource);
        return false;
    }
    return false;
}

static bool depends_on_pods(enum scope scope, const struct auth_attributes *a)
{
    return *a->name && (scope == OF_NODE || scope == PODS_OF_NODE);
}

bool node_authorize(const struct auth_attributes *a, bool may_wait, struct buf *reason, struct error **err)
{
    const char *node = auth_node_name(a->user);
    if (!node || !a->is_resource)
        return false;
    for (size_t i = 0; i < sizeof rules / sizeof *rules; i++)
        if (!strcmp(rules[i].group, a->group) && !strcmp(rules[i].resource, a->resource) &&
            !strcmp(rules[i].subresource, a->subresource) && one_of(a->verb, rules[i].verbs))
            return (!depends_on_pods(rules[i].scope, a) || node_graph_is_ready(may_wait, err)) &&
                   in_scope(rules[i].scope, a, node, reason);
    return false;
}
