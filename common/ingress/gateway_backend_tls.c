/* BackendTLSPolicies: which one applies to each backend, and their statuses. A policy for a port
 * wins over one for the whole Service, and the older of two for the same target wins. An invalid
 * policy still applies, so that its backend is never reached without TLS. */
#include "common/base/mem.h"
#include "common/base/spelling.h"
#include "common/base/text.h"
#include "common/ingress/gateway_internal.h"
#include "common/ingress/model.h"
#include "common/ingress/names.h"
#include "common/json/json.h"

enum { ANCESTORS_MAX = 16 }; /* the API's limit */

struct verdict {
    const char *reason; /* NULL if the condition is true */
    char *message;
};

struct policy {
    const cJSON *object;
    const char *ns;
    cJSON *settings; /* see gateway_outcome.backend_tls */
    struct verdict accepted, resolved;
    struct strmap gateways; /* those with a route to a target: "namespace/name" -> struct gateway */
};

/* The first reason counts. Takes the message. */
static void deny(struct verdict *v, const char *reason, char *message)
{
    if (v->reason)
        free(message);
    else
        *v = (struct verdict){reason, message};
}

/* --- which Gateways use which Services --- */

struct service_use {
    struct strmap backends, gateways;
};

void backend_tls_note_use(struct translation *t, const struct gateway *g, const char *backend)
{
    if (!t->in->tls_policies.count)
        return;
    cleanup_free char *service = mem_strndup(backend, (size_t)(strrchr(backend, '/') - backend));
    cleanup_free char *gateway = mem_printf("%s/%s", g->ns, g->name);
    struct strmap_entry *entry = strmap_at(&t->service_uses, service);
    if (!entry->value)
        entry->value = mem_alloc(sizeof(struct service_use));
    struct service_use *use = entry->value;
    strmap_add(&use->backends, backend);
    strmap_put(&use->gateways, gateway, g);
}

static void free_service_use(void *value)
{
    struct service_use *use = value;
    strmap_clear(&use->backends, NULL);
    strmap_clear(&use->gateways, NULL);
    free(use);
}

/* --- one policy --- */

static void add_ca(const struct gateway_input *in, struct policy *p, const cJSON *ref,
                   struct buf *bundle)
{
    const char *kind = json_str_or(ref, "kind", "");
    if (*json_str_or(ref, "group", "") || !one_of(kind, "ConfigMap,Secret")) {
        deny(&p->resolved, "InvalidKind",
             mem_strdup("CA certificates are read from ConfigMaps and Secrets only"));
        return;
    }
    cleanup_free char *key = mem_printf("%s/%s", p->ns, json_str_or(ref, "name", ""));
    cleanup_error struct error *err = NULL;
    const char *pem = in->ca_bundle(in->ctx, same_text(kind, "Secret"), key, &err);
    if (pem)
        buf_printf(bundle, "%s\n", pem);
    else
        deny(&p->resolved, "InvalidCACertificateRef",
             mem_printf("%s \"%.320s\": %s", kind, key, error_message(err)));
}

static cJSON *read_validation(const struct gateway_input *in, struct policy *p)
{
    const cJSON *ref, *validation = json_path(p->object, "spec.validation");
    const char *hostname = json_str_or(validation, "hostname", ""),
               *well_known = json_str_or(validation, "wellKnownCACertificates", "");
    cleanup_buf struct buf bundle = {0};
    cJSON_ArrayForEach (ref, json_get(validation, "caCertificateRefs"))
        add_ca(in, p, ref, &bundle);
    cJSON *settings = cJSON_CreateObject();
    if (cJSON_GetArraySize(json_path(p->object, "spec.options"))) {
        deny(&p->accepted, "Invalid", mem_strdup("options are not supported"));
    } else if (!*hostname || *hostname == '*' || !ingress_host_valid(hostname)) {
        deny(&p->accepted, "Invalid", mem_strdup("the hostname is not a DNS name"));
    } else if (*well_known && !same_text(well_known, "System")) {
        deny(&p->accepted, "Invalid", mem_strdup("wellKnownCACertificates must be System"));
    } else if (!*well_known && !bundle.len) {
        deny(&p->accepted, "NoValidCACertificate", mem_strdup("no CA certificate can be used"));
    } else {
        const cJSON *names = json_get(validation, "subjectAltNames");
        json_set_str(settings, "hostname", hostname);
        json_set_str(settings, "ca", bundle.data);
        if (cJSON_GetArraySize(names))
            json_set(settings, "names", json_dup(names));
    }
    return settings;
}

static bool has_port_named(const cJSON *service, const char *name)
{
    const cJSON *port = model_service_port(service, name);
    return port && (!*name || same_text(json_str_or(port, "name", ""), name));
}

/* winners: "namespace/service/port name" -> struct policy. The name is empty for all ports, and "?"
 * for one that the Service does not have. */
static void claim_target(const struct translation *t, struct policy *p, const cJSON *ref,
                         struct strmap *winners)
{
    const char *section = json_str_or(ref, "sectionName", "");
    cleanup_free char *key = mem_printf("%s/%s", p->ns, json_str_or(ref, "name", ""));
    const struct service_use *use = strmap_get(&t->service_uses, key);
    const char *group = json_str_or(ref, "group", ""), *kind = json_str_or(ref, "kind", "");
    if (!use || strchr(group, '.') || spelling_distance(kind, "Service") > 2)
        return;
    if (*group || !same_text(kind, "Service"))
        deny(&p->accepted, "Invalid",
             mem_strdup("a target must have the group \"\" and the kind Service"));
    STRMAP_EACH (gateway, &use->gateways)
        strmap_put(&p->gateways, gateway->key, gateway->value);
    cleanup_free char *target = mem_printf("%s/%s", key, section);
    const struct policy *winner = strmap_get(winners, target);
    if (!winner)
        strmap_put(winners, target, p);
    else if (winner != p)
        deny(&p->accepted, "Conflicted",
             mem_printf("the policy \"%s\" has the same target",
                        json_str_or(winner->object, "metadata.name", "")));
    cleanup_object struct kube_object *service = t->in->service(t->in->ctx, key);
    if (!service || !has_port_named(service->json, section)) {
        deny(&p->accepted, "TargetNotFound",
             mem_printf("Service \"%s\" has no port \"%.253s\"", key, section));
        cleanup_free char *unknown_port = mem_printf("%s/?", key);
        strmap_put(winners, unknown_port, p);
    }
}

static void add_verdict(cJSON *conditions, const struct policy *p, const char *type,
                        const struct verdict *v)
{
    add_condition(conditions, p->object, type, !v->reason, v->reason ? v->reason : type,
                  v->message);
}

static cJSON *ancestor_status(const struct translation *t, const struct policy *p,
                              const struct gateway *g)
{
    cJSON *status = cJSON_CreateObject(),
          *conditions = cJSON_AddArrayToObject(status, "conditions");
    json_set_str(status, "ancestorRef.group", GATEWAY_GROUP);
    json_set_str(status, "ancestorRef.kind", "Gateway");
    json_set_str(status, "ancestorRef.namespace", g->ns);
    json_set_str(status, "ancestorRef.name", g->name);
    json_set_str(status, "controllerName", t->in->controller_name);
    add_verdict(conditions, p, "Accepted", &p->accepted);
    add_verdict(conditions, p, "ResolvedRefs", &p->resolved);
    return status;
}

static void add_policy_status(struct translation *t, const struct policy *p)
{
    cJSON *status = cJSON_CreateObject(), *ancestors = cJSON_AddArrayToObject(status, "ancestors");
    bool had_ours = copy_foreign_statuses(t, json_path(p->object, "status.ancestors"), ancestors);
    STRMAP_EACH (gateway, &p->gateways)
        if (cJSON_GetArraySize(ancestors) < ANCESTORS_MAX)
            cJSON_AddItemToArray(ancestors, ancestor_status(t, p, gateway->value));
    if (had_ours || p->gateways.count)
        add_status(t->out, p->object, "backendtlspolicies", status);
    else
        cJSON_Delete(status);
}

/* --- all policies --- */

static void secure_backends(struct translation *t, const char *key, const struct service_use *use,
                            const struct strmap *winners)
{
    cleanup_object struct kube_object *service = t->in->service(t->in->ctx, key);
    cleanup_free char *all_ports = mem_printf("%s/", key), *unknown_port = mem_printf("%s/?", key);
    STRMAP_EACH (backend, &use->backends) {
        const cJSON *port =
            model_service_port(service ? service->json : NULL, backend->key + strlen(all_ports));
        cleanup_free char *one_port = mem_printf("%s/%s", key, json_str_or(port, "name", ""));
        const struct policy *p =
            strmap_get(winners, strmap_has(winners, one_port) ? one_port : all_ports);
        if (p)
            cJSON_AddItemToObject(t->out->backend_tls, backend->key, json_dup(p->settings));
        else if (strmap_has(winners, unknown_port)) /* it may have been meant for this one */
            cJSON_AddObjectToObject(t->out->backend_tls, backend->key);
    }
}

void backend_tls_apply(struct translation *t)
{
    size_t count = t->in->tls_policies.count;
    cleanup_free const cJSON **objects = by_age(&t->in->tls_policies);
    cleanup_free struct policy *policies = mem_alloc((count + 1) * sizeof *policies);
    cleanup_strmap struct strmap winners = {0};
    for (size_t i = 0; i < count; i++) {
        struct policy *p = &policies[i];
        const cJSON *ref;
        p->object = objects[i];
        p->ns = json_str_or(p->object, "metadata.namespace", "");
        cJSON_ArrayForEach (ref, json_path(p->object, "spec.targetRefs"))
            claim_target(t, p, ref, &winners);
        if (p->gateways.count)
            p->settings = read_validation(t->in, p);
        add_policy_status(t, p);
    }
    STRMAP_EACH (service, &t->service_uses)
        secure_backends(t, service->key, service->value, &winners);
    for (size_t i = 0; i < count; i++) {
        cJSON_Delete(policies[i].settings);
        free(policies[i].accepted.message);
        free(policies[i].resolved.message);
        strmap_clear(&policies[i].gateways, NULL);
    }
    strmap_clear(&t->service_uses, free_service_use);
}
