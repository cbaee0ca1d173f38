/* The admission chain: one table of the plug-ins, in Kubernetes' order, with the operations and
 * resources that each one sees. The mutating steps run first, and once more if a policy or a
 * webhook has changed the object; then the validating ones. The first refusal ends the request. */
#include <stdlib.h>
#include "apiserver/admission/builtin.h"
#include "apiserver/admission/plugins.h"
#include "apiserver/admission/policy.h"
#include "apiserver/admission/webhook.h"
#include "common/json/json.h"
#include "common/base/mem.h"

enum {
    CREATE = ADMISSION_CREATE,
    UPDATE = ADMISSION_UPDATE,
    DELETE = ADMISSION_DELETE,
    ALL = CREATE | UPDATE | DELETE | ADMISSION_CONNECT,
};

static const struct link {
    enum admission_plugin plugin;
    unsigned operations;
    admission_step *mutate, *validate; /* each may be NULL */
    const char *resources;             /* for admission_concerns(); NULL: all */
} chain[] = {
    {NAMESPACE_AUTO_PROVISION, CREATE, namespace_provision_mutate, NULL, NULL},
    {NAMESPACE_LIFECYCLE, CREATE | DELETE, namespace_lifecycle_mutate, NULL, NULL},
    {NAMESPACE_EXISTS, CREATE | UPDATE | DELETE, NULL, namespace_exists_validate, NULL},
    {LIMIT_POD_HARD_ANTI_AFFINITY_TOPOLOGY, CREATE | UPDATE, NULL, anti_affinity_topology_validate,
     "pods"},
    {LIMIT_RANGER, CREATE, limit_ranger_mutate, limit_ranger_validate, "pods"},
    {LIMIT_RANGER, UPDATE, limit_ranger_mutate, limit_ranger_validate, "pods/resize"},
    {LIMIT_RANGER, CREATE | UPDATE, NULL, limit_ranger_validate, "persistentvolumeclaims"},
    {SERVICE_ACCOUNT, CREATE, service_account_mutate, mountable_secrets_validate, "pods"},
    {SERVICE_ACCOUNT, UPDATE, NULL, mountable_secrets_validate, "pods/ephemeralcontainers"},
    {NODE_RESTRICTION, CREATE | UPDATE | DELETE, node_restriction_mutate, NULL, NULL},
    {TAINT_NODES_BY_CONDITION, CREATE, taint_new_nodes_mutate, NULL, "nodes"},
    {ALWAYS_PULL_IMAGES, CREATE | UPDATE, always_pull_images_mutate, NULL,
     "pods,pods/ephemeralcontainers,pods/resize"},
    {IMAGE_POLICY_WEBHOOK, CREATE | UPDATE, NULL, image_policy_validate,
     "pods,pods/ephemeralcontainers"},
    {POD_SECURITY, CREATE | UPDATE, NULL, pod_security_validate,
     "*,pods/ephemeralcontainers,pods/resize"},
    {POD_NODE_SELECTOR, CREATE, node_selector_mutate, node_selector_validate, "pods"},
    {PRIORITY, CREATE, priority_mutate, NULL, "pods"},
    {PRIORITY, UPDATE, priority_keep_mutate, NULL, "pods"},
    {PRIORITY, CREATE | UPDATE, NULL, priority_validate, "priorityclasses.scheduling.k8s.io"},
    {DEFAULT_TOLERATION_SECONDS, CREATE | UPDATE, default_tolerations_mutate, NULL, "pods"},
    {POD_TOLERATION_RESTRICTION, CREATE | UPDATE, toleration_restriction_mutate,
     toleration_restriction_validate, "pods"},
    {EVENT_RATE_LIMIT, CREATE | UPDATE, NULL, event_rate_limit_validate,
     "events,events.events.k8s.io"},
    {EXTENDED_RESOURCE_TOLERATION, CREATE | UPDATE, extended_resources_mutate, NULL, "pods"},
    {DEFAULT_STORAGE_CLASS, CREATE, default_storage_class_mutate, NULL, "persistentvolumeclaims"},
    {STORAGE_OBJECT_IN_USE_PROTECTION, CREATE, storage_object_protection_mutate, NULL,
     "persistentvolumeclaims,persistentvolumes,volumeattributesclasses.storage.k8s.io"},
    {OWNER_REFERENCES_PERMISSION_ENFORCEMENT, CREATE | UPDATE, NULL, owner_references_validate,
     NULL},
    {PERSISTENT_VOLUME_CLAIM_RESIZE, UPDATE, NULL, claim_resize_validate, "persistentvolumeclaims"},
    {RUNTIME_CLASS, CREATE, runtime_class_mutate, NULL, "pods"},
    {CERTIFICATE_APPROVAL, UPDATE, NULL, certificate_approval_validate,
     CERTIFICATE_REQUESTS "/approval"},
    {CERTIFICATE_SIGNING, UPDATE, NULL, certificate_signing_validate,
     CERTIFICATE_REQUESTS "/status"},
    {CLUSTER_TRUST_BUNDLE_ATTEST, CREATE | UPDATE, NULL, trust_bundle_attest_validate,
     "clustertrustbundles.certificates.k8s.io"},
    {CERTIFICATE_SUBJECT_RESTRICTION, CREATE, NULL, certificate_subject_validate,
     CERTIFICATE_REQUESTS},
    {DEFAULT_INGRESS_CLASS, CREATE, default_ingress_class_mutate, NULL,
     "ingresses.networking.k8s.io"},
    {DENY_SERVICE_EXTERNAL_IPS, CREATE | UPDATE, NULL, deny_external_ips_validate, "services"},
    {POD_TOPOLOGY_LABELS, CREATE, topology_labels_mutate, NULL, "pods,pods/binding"},
    {NODE_DECLARED_FEATURE_VALIDATOR, UPDATE, NULL, declared_features_validate, "pods/resize"},
    {POD_RESIZE_VALIDATOR, UPDATE, NULL, pod_resize_validate, "pods/resize"},
    /* Policies and webhooks see what all others have made of the object. */
    {MUTATING_ADMISSION_POLICY, ALL, mutating_policies_mutate, NULL, NULL},
    {MUTATING_ADMISSION_WEBHOOK, ALL, mutating_webhooks_mutate, NULL, NULL},
    {VALIDATING_ADMISSION_POLICY, ALL, NULL, validating_policies_validate, NULL},
    {VALIDATING_ADMISSION_WEBHOOK, ALL, NULL, validating_webhooks_validate, NULL},
    {RESOURCE_QUOTA, CREATE, NULL, resource_quota_validate, "*"},
    {RESOURCE_QUOTA, UPDATE, NULL, resource_quota_validate,
     "services,persistentvolumeclaims,persistentvolumeclaims/status,pods,pods/resize"},
    {ALWAYS_DENY, ALL, always_deny, NULL, NULL},
};

static bool plugin_applies(const struct link *l, const struct admission_request *a)
{
    return (l->operations & a->operation) && admission_runs(l->plugin) &&
           (!l->resources || admission_concerns(a, l->resources));
}

static bool mutate_once(struct admission_request *a, struct error **err)
{
    for (size_t i = 0; i < ARRAY_LEN(chain); i++)
        if (chain[i].mutate && plugin_applies(&chain[i], a) && !chain[i].mutate(a, err))
            return false;
    return true;
}

bool admission_mutate(struct admission_request *a, struct error **err)
{
    if (!mutate_once(a, err))
        return false;
    if (!a->changed)
        return true;
    a->again = true;
    return mutate_once(a, err);
}

/* A name that the server has generated, or that a mutating step has chosen, is known by now. */
static void adopt_object_name(struct admission_request *a)
{
    if ((*a->name && !a->name_is_late) || a->operation != ADMISSION_CREATE)
        return;
    free(a->object_name);
    a->object_name = mem_strdup(json_str_or(a->object, "metadata.name", ""));
    a->name = a->object_name;
    a->name_is_late = true;
}

bool admission_validate(struct admission_request *a, struct error **err)
{
    adopt_object_name(a);
    if (!policy_params_authorize(a, err) || !pod_certificate_signing_authorize(a, err) ||
        !claim_status_authorize(a, err) ||
        !admin_access_authorize(a, err)) /* no plug-ins: they cannot be disabled */
        return false;
    for (size_t i = 0; i < ARRAY_LEN(chain); i++)
        if (chain[i].validate && plugin_applies(&chain[i], a) && !chain[i].validate(a, err))
            return false;
    return true;
}

bool admission_has_mutators(void)
{
    struct compiled *lists[] = {(struct compiled *)webhooks_hold(true),
                                (struct compiled *)policy_bindings_hold(true),
                                (struct compiled *)static_policies_hold(true)};
    bool has_any = false;
    for (size_t i = 0; i < ARRAY_LEN(lists); i++) {
        has_any |= lists[i] != NULL;
        compiled_release(lists[i]);
    }
    return has_any;
}

bool admission_call_webhooks(struct admission_request *a, struct error **err)
{
    if (admission_runs(MUTATING_ADMISSION_WEBHOOK) && !mutating_webhooks_mutate(a, err))
        return false;
    a->again = a->changed;
    return (!a->again || mutating_webhooks_mutate(a, err)) &&
           (!admission_runs(VALIDATING_ADMISSION_WEBHOOK) || validating_webhooks_validate(a, err));
}

/* --- for plug-ins --- */

/* What follows the separator and the part in name; name itself for an empty part; else NULL. */
static const char *skip_part(const char *name, char separator, const char *part)
{
    return !name || !*part ? name : *name == separator ? text_after(name + 1, part) : NULL;
}

bool admission_concerns(const struct admission_request *a, const char *resources)
{
    for (const char *name = resources; name; name = strchr(name, ',')) {
        name += *name == ',';
        const char *rest =
            *name == '*' ? name + 1 : skip_part(text_after(name, a->r->plural), '.', a->r->group);
        if (rest && text_after(rest, "/*"))
            return true;
        rest = skip_part(rest, '/', a->sub);
        if (rest && (!*rest || *rest == ','))
            return true;
    }
    return false;
}

void admission_clear(struct admission_request *a)
{
    free(a->object_name);
    webhook_rounds_free(a->rounds);
    json_cleanup(&a->reinvoked);
    stored_unref(a->home);
    json_cleanup(&a->options);
}

const struct stored *admission_require_home(struct admission_request *a, struct error **err)
{
    if (!a->home)
        a->home = storage_seen(a->storage, resource_find("", "v1", "namespaces"), "", a->ns, err);
    return a->home;
}

const struct stored *admission_home(struct admission_request *a)
{
    return *a->ns ? admission_require_home(a, NULL) : NULL;
}

cJSON *admission_parse_home(struct admission_request *a, struct error **err)
{
    const struct stored *ns = admission_require_home(a, err);
    return ns ? json_parse(ns->json, ns->len, err) : NULL;
}

const cJSON *admission_options(struct admission_request *a)
{
    if (!a->options && a->operation != ADMISSION_CONNECT)
        a->options = a->make_options(a->ctx, a->operation);
    return a->options;
}

const char *admission_object_name(const struct admission_request *a)
{
    const cJSON *meta = json_get(a->object ? a->object : a->old, "metadata");
    const char *name = json_str_or(meta, "name", "");
    return *name ? name : json_str_or(meta, "generateName", a->name);
}

void admission_warn(const struct admission_request *a, const char *text)
{
    a->warn(a->ctx, text);
}

bool admission_refuse(const struct admission_request *a, const char *why, struct error **err)
{
    api_error_forbidden(err, a->r, admission_object_name(a), why);
    return false;
}
