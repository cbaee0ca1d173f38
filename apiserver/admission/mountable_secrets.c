/* The validating half of the ServiceAccount plugin. A ServiceAccount with the annotation
 * kubernetes.io/enforce-mountable-secrets limits its pods to the Secrets that it lists. A mirror
 * pod has no ServiceAccount, so it may use no Secret and no token.
 * https://kubernetes.io/docs/reference/labels-annotations-taints/#enforce-mountable-secrets */
#include "apiserver/admission/builtin.h"
#include "apiserver/auth/pod_references.h"
#include "common/base/mem.h"
#include "common/base/strmap.h"
#include "common/base/text.h"
#include "common/json/json.h"

#define ENFORCE    "enforce-mountable-secrets"
#define NOT_LISTED "is not allowed because service account %s does not reference that "

struct references {
    bool has_secret, has_token;
};

static void note_reference(void *context, const char *resource, const char *name)
{
    struct references *found = context;
    found->has_secret |= same_text(resource, "secrets") && *name;
    found->has_token |= same_text(resource, "serviceaccounts");
}

/* The functions check_*() return why the pod is refused, or NULL. */
static const char *check_mirror_pod(const cJSON *pod)
{
    if (*json_str_or(pod, "spec.serviceAccountName", ""))
        return "a mirror pod may not reference service accounts";
    struct references found = {0};
    pod_visit_references(pod, note_reference, &found);
    if (found.has_secret)
        return "a mirror pod may not reference secrets";
    return found.has_token ? "a mirror pod may not use ServiceAccountToken volume projections"
                           : NULL;
}

struct account {
    const char *name;
    struct strmap secrets, pull_secrets;
};

static void collect_names(const cJSON *list, struct strmap *names)
{
    const cJSON *entry;
    cJSON_ArrayForEach (entry, list)
        strmap_add(names, json_str_or(entry, "name", ""));
}

static char *check_containers(const struct account *account, const cJSON *containers,
                              const char *kind)
{
    const cJSON *container, *item;
    cJSON_ArrayForEach (container, containers) {
        const char *name = json_str_or(container, "name", "");
        cJSON_ArrayForEach (item, json_get(container, "env")) {
            const char *secret = json_str(item, "valueFrom.secretKeyRef.name");
            if (secret && !strmap_has(&account->secrets, secret))
                return mem_printf(
                    "%s %s with envVar %s referencing secret.secretName=\"%s\" " NOT_LISTED
                    "secret",
                    kind, name, json_str_or(item, "name", ""), secret, account->name);
        }
        cJSON_ArrayForEach (item, json_get(container, "envFrom")) {
            const char *secret = json_str(item, "secretRef.name");
            if (secret && !strmap_has(&account->secrets, secret))
                return mem_printf(
                    "%s %s with envFrom referencing secret.secretName=\"%s\" " NOT_LISTED "secret",
                    kind, name, secret, account->name);
        }
    }
    return NULL;
}

/* As in Kubernetes, projected and CSI volumes are not checked. */
static char *check_new_pod(const struct account *account, const cJSON *spec)
{
    const cJSON *item;
    cJSON_ArrayForEach (item, json_get(spec, "volumes")) {
        const char *secret = json_str(item, "secret.secretName");
        if (secret && !strmap_has(&account->secrets, secret))
            return mem_printf("volume with secret.secretName=\"%s\" " NOT_LISTED "secret", secret,
                              account->name);
    }
    char *why = check_containers(account, json_get(spec, "initContainers"), "init container");
    if (why || (why = check_containers(account, json_get(spec, "containers"), "container")))
        return why;
    int index = 0;
    cJSON_ArrayForEach (item, json_get(spec, "imagePullSecrets")) {
        const char *secret = json_str(item, "name");
        if (secret && !strmap_has(&account->pull_secrets, secret))
            return mem_printf("imagePullSecrets[%d].name=\"%s\" " NOT_LISTED "imagePullSecret",
                              index, secret, account->name);
        index++;
    }
    return NULL;
}

static char *check_pod(struct admission_request *a)
{
    const cJSON *spec = json_get(a->object, "spec");
    const char *name = json_str_or(spec, "serviceAccountName", "");
    if (!*name)
        return mem_printf("no service account specified for pod %s/%s", a->ns, a->name);
    cleanup_error struct error *failure = NULL;
    cleanup_stored struct stored *stored =
        storage_seen(a->storage, resource_find("", "v1", "serviceaccounts"), a->ns, name, &failure);
    if (stored && !strstr(stored->json, ENFORCE))
        return NULL;
    cleanup_json cJSON *account = stored ? json_parse(stored->json, stored->len, &failure) : NULL;
    if (!account)
        return mem_printf("error looking up service account %s/%s: %s", a->ns, name,
                          error_message(failure));
    const char *enforce =
        json_map_str(json_path(account, "metadata.annotations"), "kubernetes.io/" ENFORCE);
    if (!enforce || !one_of(enforce, "1,t,T,true,True,TRUE"))
        return NULL;
    struct account allowed = {.name = name};
    collect_names(json_get(account, "secrets"), &allowed.secrets);
    collect_names(json_get(account, "imagePullSecrets"), &allowed.pull_secrets);
    char *why = *a->sub ? check_containers(&allowed, json_get(spec, "ephemeralContainers"),
                                           "ephemeral container")
                        : check_new_pod(&allowed, spec);
    strmap_clear(&allowed.secrets, NULL);
    strmap_clear(&allowed.pull_secrets, NULL);
    return why;
}

bool mountable_secrets_validate(struct admission_request *a, struct error **err)
{
    bool is_mirror =
        json_map_str(json_path(a->object, "metadata.annotations"), "kubernetes.io/config.mirror");
    cleanup_free char *why = is_mirror ? mem_strdup(check_mirror_pod(a->object)) : check_pod(a);
    return !why || admission_refuse(a, why, err);
}
