/* Fills in the rules of ClusterRoles that gather those of others ("admin", "edit", "view"):
 * https://kubernetes.io/docs/reference/access-authn-authz/rbac/#aggregated-clusterroles */
#include <stdlib.h>
#include <string.h>
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "common/base/text.h"
#include "common/api/selector.h"
#include "controller-manager/framework/controller.h"
#include "controller-manager/framework/objects.h"
#include "controller-manager/framework/requests.h"

#define API "rbac.authorization.k8s.io/v1"

struct aggregation {
    struct informer *roles;
};

static int compare_names(const void *a, const void *b)
{
    const struct kube_object *const *x = a, *const *y = b;
    return strcmp((*x)->name, (*y)->name);
}

static bool among(const cJSON *rule, const cJSON *rules)
{
    const cJSON *r;
    cJSON_ArrayForEach(r, rules) if (json_equal(r, rule)) return true;
    return false;
}

/* The rules of all roles that one of the selectors finds, in the order of their names; each once.
 */
static cJSON *gather_rules(struct aggregation *s, const cJSON *role)
{
    cleanup_objects struct kube_object_list all = {0};
    informer_list(s->roles, &all);
    array_sort(all.items, all.count, sizeof *all.items, compare_names);
    cJSON *rules = cJSON_CreateArray();
    const cJSON *selector, *rule;
    cJSON_ArrayForEach(selector, json_path(role, "aggregationRule.clusterRoleSelectors"))
    {
        struct label_selector *parsed = label_selector_from_json(selector, NULL);
        for (size_t i = 0; parsed && i < all.count; i++) {
            const cJSON *o = all.items[i]->json;
            if (!strcmp(all.items[i]->name, json_str_or(role, "metadata.name", "")) ||
                !label_selector_matches(parsed, json_path(o, "metadata.labels")))
                continue;
            cJSON_ArrayForEach(rule, json_get(o, "rules")) if (!among(rule, rules))
                cJSON_AddItemToArray(rules, json_dup(rule));
        }
        label_selector_free(parsed);
    }
    return rules;
}

/* Kubernetes applies the rules, so where it gathers none, it removes only those that it wrote. */
static bool has_rules_of_a_user(const cJSON *live)
{
    const cJSON *entry;
    cJSON_ArrayForEach (entry, json_path(live, "metadata.managedFields"))
        if (json_get(json_get(entry, "fieldsV1"), "f:rules") &&
            one_of(json_str_or(entry, "manager", ""),
                   "kube-apiserver,kube-controller-manager,clusterrole-aggregation-controller"))
            return false;
    return json_path(live, "metadata.managedFields") != NULL;
}

static bool sync_cluster_role(struct controller *c, const char *key, struct error **err)
{
    struct aggregation *s = c->state;
    cleanup_object struct kube_object *role = informer_get(s->roles, key);
    if (!role || !json_get(role->json, "aggregationRule"))
        return true;
    cleanup_json cJSON *rules = gather_rules(s, role->json);
    const cJSON *have = json_get(role->json, "rules");
    if (json_equal(rules, have) || (!cJSON_GetArraySize(rules) && !cJSON_GetArraySize(have)))
        return true;
    cleanup_json cJSON *wanted = json_dup(role->json);
    json_map_set(wanted, "rules", json_dup(rules));
    cleanup_free char *path = kube_path_new(API, "clusterroles", NULL, key, NULL);
    cleanup_json cJSON *live = NULL;
    if (!rules->child && !read_live(c->client, path, role->uid, &live, err))
        return false;
    if (has_rules_of_a_user(live))
        return true;
    cleanup_error struct error *e = NULL;
    cleanup_json cJSON *answer = kube_update(c->client, path, wanted, &e);
    return write_settled(answer, &e, "NotFound", err);
}

/* Whatever changed may be gathered by any of them, also by a chain of them: each is looked at. */
static void on_role(void *userdata, enum informer_event event, const struct kube_object *old,
                    const struct kube_object *new_object)
{
    struct controller *c = userdata;
    struct aggregation *s = c->state;
    (void)event;
    (void)old;
    (void)new_object;
    cleanup_objects struct kube_object_list all = {0};
    informer_list(s->roles, &all);
    for (size_t i = 0; i < all.count; i++)
        if (json_get(all.items[i]->json, "aggregationRule"))
            workqueue_add(c->queue, all.items[i]->key);
}

static void setup_role_aggregation(struct controller *c)
{
    struct aggregation *s = mem_alloc(sizeof(*s));
    c->state = s;
    s->roles = manager_informer(c->manager, API, "clusterroles");
    informer_add_handler(s->roles, on_role, c);
}

const struct controller_type clusterrole_aggregation_controller = {
    .name = "clusterrole-aggregation-controller",
    .queue = "ClusterRoleAggregator",
    .workers = 1,
    .setup = setup_role_aggregation,
    .reconcile = sync_cluster_role,
    .free_state = controller_free_state};
