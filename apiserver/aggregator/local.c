#include "apiserver/aggregator/local.h"
#include <string.h>
#include "apiserver/aggregator/availability.h"
#include "apiserver/object/metadata.h"
#include "apiserver/storage/cacher.h"
#include "common/api/conditions.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/strmap.h"

#define MANAGED_LABEL    "kube-aggregator.kubernetes.io/automanaged"
#define ALWAYS_AVAILABLE "Local APIServices are always available"

int local_group_priority(const char *group)
{
    static const struct {
        const char *group;
        int priority;
    } priorities[] = {
        {"", 18000},
        {"apiregistration.k8s.io", 18000},
        {"apps", 17800},
        {"events.k8s.io", 17750},
        {"authentication.k8s.io", 17700},
        {"authorization.k8s.io", 17600},
        {"autoscaling", 17500},
        {"batch", 17400},
        {"certificates.k8s.io", 17300},
        {"networking.k8s.io", 17200},
        {"policy", 17100},
        {"rbac.authorization.k8s.io", 17000},
        {"storage.k8s.io", 16800},
        {"admissionregistration.k8s.io", 16700},
        {"apiextensions.k8s.io", 16700},
        {"scheduling.k8s.io", 16600},
        {"coordination.k8s.io", 16500},
        {"node.k8s.io", 16300},
        {"discovery.k8s.io", 16200},
        {"resource.k8s.io", 16200},
        {"flowcontrol.apiserver.k8s.io", 16100},
    };
    for (size_t i = 0; i < ARRAY_LEN(priorities); i++)
        if (!strcmp(priorities[i].group, group))
            return priorities[i].priority;
    return 15800;
}

void local_apiservice_report(struct storage *storage, const cJSON *apiservice)
{
    apiservice_report(storage, apiservice, "Local", ALWAYS_AVAILABLE);
}

/* Kubernetes has no APIService of its aggregator. That of metrics is left to metrics-server, whose
 * chart Helm would not install over an object of ours. */
static bool is_registered(const struct resource *r)
{
    return strcmp(r->group, "apiregistration.k8s.io") != 0 &&
           strcmp(r->group, "metrics.k8s.io") != 0;
}

static bool ensure_apiservice(struct storage *storage, const struct resource *r, const char *name,
                              struct error **err)
{
    cleanup_stored struct stored *s =
        cache_get(storage_cache(storage, apiservice_resource()), "", name);
    if (s)
        return true;
    cleanup_json cJSON *o = meta_new_object("apiregistration.k8s.io/v1", "APIService", NULL, name);
    json_map_set_str(json_ensure_object(o, "metadata.labels"), MANAGED_LABEL,
                     r->origin ? "true" : "onstart");
    json_set_str(o, "spec.group", *r->group ? r->group : NULL);
    json_set_str(o, "spec.version", r->version);
    json_set_int(o, "spec.groupPriorityMinimum",
                 r->origin ? CUSTOM_GROUP_PRIORITY : local_group_priority(r->group));
    json_set_int(o, "spec.versionPriority",
                 r->origin ? CUSTOM_VERSION_PRIORITY : BUILTIN_VERSION_PRIORITY);
    condition_set(conditions_ensure(o), "Available", "True", "Local", ALWAYS_AVAILABLE);
    cleanup_error struct error *why = NULL;
    stored_unref(storage_create(storage, apiservice_resource(), o, NULL, NULL, 0, &why));
    if (!why || error_is(why, "AlreadyExists"))
        return true;
    error_setf(err, "create the APIService %s: %s", name, why->message);
    return false;
}

/* Another apiserver may serve a definition a moment before this one does. name: "v1.example.com".
 */
static bool is_defined(struct storage *storage, const char *name)
{
    const char *dot_group = strchrnul(name, '.');
    cleanup_free char *version = mem_strndup(name, (size_t)(dot_group - name));
    cleanup_cache_walk struct cache_walk walk;
    cache_walk_start(&walk, storage_cache(storage, resource_find("apiextensions.k8s.io", "v1",
                                                                 "customresourcedefinitions")));
    for (const struct stored *s; (s = cache_walk_next(&walk));) {
        if (strcmp(strchrnul(s->name, '.'), dot_group) != 0)
            continue;
        cleanup_json cJSON *definition = json_parse(s->json, s->len, NULL);
        const cJSON *v;
        cJSON_ArrayForEach (v, json_path(definition, "spec.versions")) {
            if (json_bool(v, "served", false) && !strcmp(json_str_or(v, "name", ""), version))
                return true;
        }
    }
    return false;
}

bool local_apiservices_sync(struct storage *storage, struct error **err)
{
    cleanup_resource_list const struct resource_list *all = resource_all();
    cleanup_strmap struct strmap served = {0};
    for (size_t i = 0; i < all->count; i++) {
        const struct resource *r = all->items[i];
        cleanup_free char *name = mem_printf("%s.%s", r->version, r->group);
        if (!is_registered(r) || strmap_has(&served, name))
            continue;
        strmap_add(&served, name);
        if (!ensure_apiservice(storage, r, name, err))
            return false;
    }
    /* Built-in ones are removed only at the start: another apiserver may serve more versions. */
    static atomic_flag has_synced = ATOMIC_FLAG_INIT;
    bool is_first = !atomic_flag_test_and_set(&has_synced);
    cleanup_cache_walk struct cache_walk walk;
    cache_walk_start(&walk, storage_cache(storage, apiservice_resource()));
    for (const struct stored *s; (s = cache_walk_next(&walk));)
        if ((stored_has_label(s, MANAGED_LABEL, "true") ||
             (is_first && stored_has_label(s, MANAGED_LABEL, "onstart"))) &&
            !strmap_has(&served, s->name) && !is_defined(storage, s->name))
            stored_unref(storage_delete(storage, apiservice_resource(), "", s->name, s->uid,
                                        s->revision, NULL, 0, NULL));
    return true;
}
