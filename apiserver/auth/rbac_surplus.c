/* Release skiff.7 and earlier granted more than Kubernetes does, and their programs need some of
 * it. When all living apiservers are newer, and so the controller-managers beside them, the user
 * system:kube-controller-manager leaves the controllers' bindings, and the roles lose the former
 * rules. When all Nodes are newer too, kube-proxy loses the right to read whole pods.
 * A rule is removed only if it is exactly as Skiff wrote it. */
#include "apiserver/auth/rbac_surplus.h"
#include "apiserver/auth/rbac_bootstrap.h"
#include "apiserver/storage/cacher.h"
#include "apiserver/storage/keys.h"
#include "apiserver/storage/shown.h"
#include "common/api/controller_accounts.h"
#include "common/api/pod_view.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/names.h"
#include "common/base/strmap.h"
#include "common/base/text.h"
#include "common/json/json.h"

#define RBAC_GROUP  "rbac.authorization.k8s.io"
#define CONTROLLER  "system:controller:"
#define POLICY_ROLE "skiff:network-policy"
/* Only earlier releases create this role, so its binding says that the first removal is due. It
 * goes last: what an administrator adds afterwards stays, and a rollback makes the removal due
 * again. */
#define RETIRED CONTROLLER "service-ip-controller"
enum { ANNOUNCEMENT_SECONDS = 15 };

struct former_rule {
    const char *role;
    struct rbac_rule_text rule;
};

static const struct former_rule former_rules[] = {
    {"system:kube-aggregator", RULE(READ, "discovery.k8s.io", "endpointslices")},
    {"system:kube-controller-manager", RULE("create", "coordination.k8s.io", "leasecandidates")},
    {"system:node", RULE("delete,patch,update", "", "nodes")},
    {CONTROLLER "attachdetach-controller",
     RULE("create,delete,get,list,patch,watch", "storage.k8s.io", "volumeattachments")},
    {CONTROLLER "disruption-controller", RULE(READ, "", "pods")},
    {CONTROLLER "endpointslice-controller",
     RULE("create", "discovery.k8s.io", "endpointslices/restricted")},
    {CONTROLLER "endpointslicemirroring-controller",
     RULE("create", "discovery.k8s.io", "endpointslices/restricted")},
    {CONTROLLER "node-certificate-approver",
     RULE(READ, "certificates.k8s.io", "certificatesigningrequests")},
    {CONTROLLER "persistent-volume-binder",
     RULE("create,delete,get,update", "", "endpoints,services")},
    {CONTROLLER "persistent-volume-binder", RULE("get,list", "", "secrets")},
    {CONTROLLER "persistent-volume-binder", RULE(READ, "", "nodes")},
    {CONTROLLER "pod-garbage-collector", RULE("patch,update", "", "pods/status")},
    {CONTROLLER "statefulset-controller",
     RULE("create,delete,get,list,patch,update,watch", "", "persistentvolumeclaims")},
    {CONTROLLER "storage-version-migrator-controller",
     RULE("get", "storagemigration.k8s.io", "storageversionmigrations")},
    {CONTROLLER "storage-version-migrator-controller",
     RULE("update", "apiextensions.k8s.io", "customresourcedefinitions/status")},
    {RETIRED, RULE("create,delete,get,list,watch", "networking.k8s.io", "ipaddresses")},
    {RETIRED, RULE(READ, "", "services")},
    {RETIRED, EVENTS},
    {0},
};
static const struct former_rule reading_pods[] = {
    {POLICY_ROLE, RULE("list,watch", "", "namespaces,pods")},
    {0},
};

struct removal {
    struct storage *storage;
    const struct former_rule *rules;
    const cJSON *wanted; /* today's default object; NULL for RETIRED */
    struct storage_update update;
    struct error *error; /* the first */
};

/* --- one object --- */

/* Takes the item. A second equal one is not Skiff's. */
static bool remove_item(cJSON *array, cJSON *taken)
{
    cleanup_json cJSON *unwanted = taken;
    cJSON *item;
    cJSON_ArrayForEach (item, array)
        if (json_equal(item, unwanted)) {
            cJSON_Delete(cJSON_DetachItemViaPointer(array, item));
            return true;
        }
    return false;
}

static bool remove_subject(cJSON *binding, const char *kind, const char *field, const char *value,
                           const char *name)
{
    cJSON *subject = cJSON_CreateObject();
    json_set_str(subject, "kind", kind);
    json_set_str(subject, field, value);
    json_set_str(subject, "name", name);
    return remove_item(json_get(binding, "subjects"), subject);
}

/* Returns whether it has changed the role or binding, which may be NULL. */
static bool strip(cJSON *object, const struct former_rule *rules)
{
    const char *name = json_str_or(object, "metadata.name", "");
    bool changed = false;
    if (!rbac_is_reconciled(object))
        return false;
    for (; rules->role; rules++)
        if (same_text(rules->role, name))
            changed |= remove_item(json_get(object, "rules"), rbac_rule_object(&rules->rule));
    if (text_after(name, CONTROLLER) && !same_text(name, CONTROLLER "cloud-provider"))
        changed |= remove_subject(object, "User", "apiGroup", RBAC_GROUP, CONTROLLER_MANAGER_USER);
    if (same_text(name, RETIRED))
        changed |= remove_subject(object, "ServiceAccount", "namespace", "kube-system",
                                  text_after(RETIRED, CONTROLLER));
    return changed;
}

static cJSON *without_surplus(void *userdata, cJSON *current, const struct stored *stored,
                              struct error **err)
{
    (void)stored, (void)err;
    struct removal *removal = userdata;
    cleanup_json cJSON *object = json_dup(current);
    if (!strip(object, removal->rules))
        return NULL;
    rbac_add_missing_rules(object, removal->wanted); /* what a former rule has covered */
    removal->update.delete_instead = !removal->wanted &&
                                     !cJSON_GetArraySize(json_get(object, "rules")) &&
                                     !cJSON_GetArraySize(json_get(object, "subjects"));
    return json_dup(object);
}

/* The cached object's revision if it has a surplus, and otherwise 0. */
static uint64_t find_surplus(const struct removal *removal, const char *kind, const char *ns,
                             const char *name)
{
    const struct resource *r = resource_find_kind(RBAC_GROUP, "v1", kind);
    cleanup_stored struct stored *s = cache_get(storage_cache(removal->storage, r), ns, name);
    cleanup_json cJSON *object = s ? json_parse(s->json, s->len, NULL) : NULL;
    return object && strip(object, removal->rules) ? s->revision : 0;
}

static void reduce(struct removal *removal, const char *kind, const char *ns, const char *name)
{
    if (removal->error || !find_surplus(removal, kind, ns, name))
        return;
    removal->update = (struct storage_update){.change = without_surplus, .userdata = removal};
    stored_unref(storage_update(removal->storage, resource_find_kind(RBAC_GROUP, "v1", kind), ns,
                                name, &removal->update, &removal->error));
}

static void reduce_default(void *ctx, cJSON *object_taken)
{
    cleanup_json cJSON *wanted = object_taken;
    struct removal *removal = ctx;
    const char *name = json_str(wanted, "metadata.name");
    removal->wanted = wanted;
    if (removal->rules == former_rules || same_text(name, POLICY_ROLE))
        reduce(removal, json_str(wanted, "kind"), json_str_or(wanted, "metadata.namespace", ""),
               name);
    removal->wanted = NULL;
}

/* --- who may still need it --- */

/* Each newer apiserver announces itself beside its lease. The key names the revision of RETIRED's
 * binding, so that it does not count for an earlier release that has started at that address. */
static bool apiservers_are_upgraded(struct removal *removal, const char *address, uint64_t revision)
{
    cleanup_free char *prefix = mem_printf("upgraded-%llu-", (unsigned long long)revision);
    cleanup_free char *own = mem_printf(APISERVER_LEASES "%s%s", prefix, address ? address : "");
    if (!storage_put_ttl(removal->storage, own, "{}", ANNOUNCEMENT_SECONDS, NULL, &removal->error))
        return false;
    char **keys = storage_keys(removal->storage, APISERVER_LEASES, &removal->error);
    cleanup_strmap struct strmap present = {0};
    for (char **key = keys; key && *key; key++)
        strmap_add(&present, *key);
    bool all = keys != NULL;
    for (char **key = keys; all && *key; key++) {
        cleanup_free char *announcement = mem_printf("%s%s", prefix, *key);
        all = !is_ip(*key, 0) || strmap_has(&present, announcement);
    }
    text_list_free(keys);
    return all;
}

static bool nodes_are_upgraded(struct storage *storage)
{
    const struct resource *r = resource_find("", "v1", "nodes");
    struct cache *nodes = storage_cache(storage, r);
    if (cache_count(nodes, NULL) < 0 || !cache_readable(nodes, "", "", NULL))
        return false;
    cleanup_cache_walk struct cache_walk walk;
    cache_walk_start(&walk, nodes);
    for (const struct stored *s; (s = cache_walk_next(&walk));) {
        cleanup_json cJSON *node = stored_view(r, s, NULL);
        if (!json_get(json_path(node, "metadata.annotations"), NODE_RELEASE_ANNOTATION))
            return false;
    }
    return true;
}

void rbac_remove_surplus(struct storage *storage, const char *address)
{
    struct removal removal = {.storage = storage, .rules = former_rules};
    uint64_t revision = find_surplus(&removal, "ClusterRoleBinding", "", RETIRED);
    bool are_upgraded = !revision || apiservers_are_upgraded(&removal, address, revision);
    if (revision && are_upgraded) {
        log_info("Removing the rights that only earlier releases' control planes need");
        rbac_policy_objects(reduce_default, &removal);
        reduce(&removal, "ClusterRole", "", RETIRED);
        reduce(&removal, "ClusterRoleBinding", "", RETIRED);
    }
    removal.rules = reading_pods;
    if (are_upgraded && find_surplus(&removal, "ClusterRole", "", POLICY_ROLE) &&
        nodes_are_upgraded(storage)) {
        log_info("Removing kube-proxy's right to read whole pods");
        rbac_policy_objects(reduce_default, &removal);
    }
    if (removal.error)
        log_warn("Cannot reduce the default roles; will retry", "err", removal.error->message);
    error_free(removal.error);
}
