/* VolumeBinding: a node fits if it can reach the pod's bound volumes and each WaitForFirstConsumer
 * claim can be matched or provisioned there. The choice for the winning node becomes a plan, which
 * is assumed in the cache at once and carried out by volume_plan.c. */
#include "scheduler/volumes.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "common/api/quantity.h"
#include "common/base/text.h"
#include "common/base/timefmt.h"
#include "common/api/volumes.h"
#include "common/program/features.h"
#include "scheduler/cache/node_matcher.h"
#include "scheduler/plugins/storage_capacity.h"

#define NO_PROVISIONER "kubernetes.io/no-provisioner"
#define HOSTNAME       "kubernetes.io/hostname"
#define NO_VOLUME      "node(s) didn't find available persistent volumes to bind"
#define NO_CAPACITY    "node(s) did not have enough free storage"

/* --- the pod's claims --- */

static const char unbound_immediate[] = "pod has unbound immediate PersistentVolumeClaims";

void volume_state_free(struct volume_state *s)
{
    for (size_t i = 0; s && i < s->count; i++) {
        kube_object_unref(s->items[i].claim);
        kube_object_unref(s->items[i].volume);
        kube_object_unref(s->items[i].class);
        kube_object_list_clear(&s->items[i].candidates);
    }
}

/* Returns why the claim cannot be used, or NULL. */
static const char *look_up_claim(struct cycle *c, const struct pod_claim *named,
                                 struct wanted_claim *w)
{
    struct arena *a = &c->arena;
    w->claim = informer_get(c->owners->claims, named->key);
    if (!w->claim && named->ephemeral)
        return arena_printf(
            a, "waiting for ephemeral volume controller to create the persistentvolumeclaim \"%s\"",
            named->name);
    if (!w->claim)
        return arena_printf(a, "persistentvolumeclaim \"%s\" not found", named->name);
    const cJSON *claim = w->claim->json;
    cleanup_json cJSON *pod = named->ephemeral ? pod_info_identity(c->pod) : NULL;
    if (pod && !claim_is_of_pod(claim, pod))
        return arena_printf(a, "PVC %s was not created for pod %s (pod is not owner)", named->key,
                            c->pod->key);
    const char *volume = json_str_or(claim, "spec.volumeName", "");
    if (same_text(json_str_or(claim, "status.phase", ""), "Lost"))
        return arena_printf(
            a, "persistentvolumeclaim \"%s\" bound to non-existent persistentvolume \"%s\"",
            named->name, volume);
    if (json_str(claim, "metadata.deletionTimestamp"))
        return arena_printf(a, "persistentvolumeclaim \"%s\" is being deleted", named->name);
    w->size = quantity_text_value(json_str(claim, "spec.resources.requests.storage"));
    if (claim_is_bound(claim)) {
        w->volume = informer_get(c->owners->volumes, volume);
        return NULL;
    }
    const char *class = volume_class(claim, NULL);
    w->class = *class && !*volume ? informer_get(c->owners->classes, class) : NULL;
    if (w->class &&
        same_text(json_str_or(w->class->json, "volumeBindingMode", ""), "WaitForFirstConsumer"))
        return NULL;
    return unbound_immediate;
}

/* Returns why the pod cannot be scheduled anywhere, or NULL. Of several reasons, kube-scheduler
 * names a missing claim first, and an unbound one last. */
static const char *look_up_claims(struct cycle *c, struct volume_state *s)
{
    const char *reasons[3] = {0};
    for (const struct pod_claim *named = c->pod->extras->claims;
         s->count < c->pod->extras->claim_count; named++) {
        struct wanted_claim w = {.is_ephemeral = named->ephemeral};
        const char *why = look_up_claim(c, named, &w);
        int rank = !w.claim && !named->ephemeral ? 0 : why != unbound_immediate ? 1 : 2;
        reasons[rank] = reasons[rank] ? reasons[rank] : why;
        size_t at = s->count++;
        for (; at && s->items[at - 1].size > w.size; at--)
            s->items[at] = s->items[at - 1];
        s->items[at] = w;
    }
    return reasons[0] ? reasons[0] : reasons[1] ? reasons[1] : reasons[2];
}

struct volume_state *cycle_volumes(struct cycle *c)
{
    const struct pod_extras *extras = c->pod->extras;
    if (!c->volumes && extras->claim_count && c->owners->claims) {
        c->volumes = arena_alloc(&c->arena, sizeof *c->volumes);
        c->volumes->items = CYCLE_ARRAY(c, struct wanted_claim, extras->claim_count);
        c->rejected = look_up_claims(c, c->volumes);
        c->rejected_until = EVENT_CLAIM | EVENT_STORAGE_CLASS;
    }
    return c->rejected ? NULL : c->volumes;
}

/* --- volumes for claims that wait ---
 * Volumes are indexed as "claim NAMESPACE/NAME" if they name a claim. Free ones are indexed as
 * "CLASS on HOST" if they are tied to hosts, as local volumes are, and otherwise as "CLASS". */

#define VOLUME_INDEX "candidates"

static const cJSON *hosts_of(const cJSON *volume)
{
    const cJSON *terms = json_path(volume, "spec.nodeAffinity.required.nodeSelectorTerms"), *e;
    if (cJSON_GetArraySize(terms) != 1)
        return NULL;
    cJSON_ArrayForEach (e, json_get(terms->child, "matchExpressions"))
        if (same_text(json_str_or(e, "key", ""), HOSTNAME) &&
            same_text(json_str_or(e, "operator", ""), "In"))
            return json_get(e, "values");
    return NULL;
}

static void index_volume(const cJSON *volume, void (*add)(void *, const char *), void *context)
{
    const cJSON *claim = json_path(volume, "spec.claimRef"), *hosts = hosts_of(volume), *host;
    if (claim) {
        cleanup_free char *value = mem_printf("claim %s/%s", json_str_or(claim, "namespace", ""),
                                              json_str_or(claim, "name", ""));
        add(context, value);
        return;
    }
    if (!hosts)
        add(context, volume_class(volume, NULL));
    cJSON_ArrayForEach (host, hosts) {
        cleanup_free char *value = mem_printf("%s on %s", volume_class(volume, NULL),
                                              cJSON_IsString(host) ? host->valuestring : "");
        add(context, value);
    }
}

void volume_binding_add_index(struct informer *volumes)
{
    informer_add_index(volumes, VOLUME_INDEX, index_volume);
}

struct ranked_volume {
    struct kube_object *volume;
    int64_t size;
};

static int compare_sizes(const void *a, const void *b)
{
    const struct ranked_volume *x = a, *y = b;
    return x->size != y->size ? (x->size > y->size) - (x->size < y->size)
                              : strcmp(x->volume->name, y->volume->name);
}

/* The volumes that name the claim, then the free ones of its class from the smallest up. */
static void find_candidates(struct cycle *c, struct wanted_claim *w)
{
    struct kube_object_list named = {0}, unused = {0};
    informer_by_index(c->owners->volumes, VOLUME_INDEX,
                      arena_printf(&c->arena, "claim %s", w->claim->key), &named);
    informer_by_index(c->owners->volumes, VOLUME_INDEX, w->class->name, &unused);
    size_t count = named.count + unused.count;
    struct ranked_volume *ranked = CYCLE_ARRAY(c, struct ranked_volume, count);
    for (size_t i = 0; i < count; i++) {
        ranked[i].volume = i < named.count ? named.items[i] : unused.items[i - named.count];
        const char *size = json_str(ranked[i].volume->json, "spec.capacity.storage");
        ranked[i].size = i < named.count ? -1 : quantity_text_value(size);
    }
    array_sort(ranked, count, sizeof *ranked, compare_sizes);
    w->candidates.items = mem_alloc((count + 1) * sizeof(struct kube_object *));
    /* As in Kubernetes, a volume that names the claim is taken even if it lacks its access modes.
     */
    cleanup_json cJSON *any_mode = named.count ? json_dup(w->claim->json) : NULL;
    if (any_mode)
        json_remove(any_mode, "spec.accessModes");
    for (size_t i = 0; i < count; i++) {
        const struct kube_object_list one = {&ranked[i].volume, 1};
        if (volume_best(&one, i < named.count ? any_mode : w->claim->json, false, NULL, NULL))
            w->candidates.items[w->candidates.count++] = ranked[i].volume;
        else
            kube_object_unref(ranked[i].volume);
    }
    free(named.items);
    free(unused.items);
    w->has_candidates = true;
}

struct choice {
    const struct cache *cache;
    const struct node_info *node;
    const char *claim;                     /* its key */
    const struct kube_object_list *chosen; /* for the pod's earlier claims; items may be NULL */
};

static bool is_usable(void *choice, const struct kube_object *volume)
{
    const struct choice *x = choice;
    const char *taken_by = strmap_get(&x->cache->assumed_volumes, volume->name);
    if (taken_by && !same_text(taken_by, x->claim))
        return false;
    for (size_t i = 0; i < x->chosen->count; i++)
        if (x->chosen->items[i] && same_text(x->chosen->items[i]->name, volume->name))
            return false;
    return volume_fits_node(volume->json, x->node->labels, x->node->name);
}

/* A reference to the best existing volume for the claim on this node, or NULL. */
static struct kube_object *choose_volume(struct cycle *c, struct wanted_claim *w,
                                         const struct node_info *n,
                                         const struct kube_object_list *chosen)
{
    if (!w->has_candidates)
        find_candidates(c, w);
    struct choice choice = {c->cache, n, w->claim->key, chosen};
    struct kube_object *best[2] = {0};
    struct kube_object_list finalists = {.items = best};
    for (size_t i = 0; i < w->candidates.count && !finalists.count; i++)
        if (is_usable(&choice, w->candidates.items[i]))
            best[finalists.count++] = w->candidates.items[i];
    if (best[0] && json_path(best[0]->json, "spec.claimRef"))
        return kube_object_ref(best[0]);

    const char *host = json_map_str(n->labels, HOSTNAME);
    cleanup_free char *value = mem_printf("%s on %s", w->class->name, host ? host : "");
    cleanup_objects struct kube_object_list local = {0};
    informer_by_index(c->owners->volumes, VOLUME_INDEX, value, &local);
    best[finalists.count] = volume_best(&local, w->claim->json, false, is_usable, &choice);
    finalists.count += best[finalists.count] != NULL;
    if (finalists.count == 2)
        return kube_object_ref(volume_best(&finalists, w->claim->json, false, NULL, NULL));
    return finalists.count ? kube_object_ref(best[0]) : NULL;
}

static bool can_provision_on(const struct wanted_claim *w, const struct node_info *n)
{
    return w->can_provision && (!w->selected_node || same_text(w->selected_node, n->name)) &&
           node_matcher_matches(w->nodes, n);
}

/* Returns why the claims that wait cannot all be satisfied on the node, or NULL. `chosen` gets an
 * item for each claim: its volume, or NULL. With `any_way`, existing volumes are not searched where
 * provisioning will do. */
static const char *choose_volumes(struct cycle *c, const struct node_info *n, bool any_way,
                                  struct kube_object_list *chosen)
{
    for (size_t i = 0; i < c->volumes->count; i++) {
        struct wanted_claim *w = &c->volumes->items[i];
        struct kube_object *volume = NULL;
        if (w->class) {
            const char *assumed = strmap_get(&c->cache->assumed_claims, w->claim->key);
            if (assumed && !same_text(assumed, n->name))
                return NO_VOLUME; /* decided a moment ago, for another pod that shares the claim */
            bool is_allowed = can_provision_on(w, n);
            bool provisions = is_allowed && storage_capacity_fits(w->capacity, n);
            /* A claim that is being provisioned gets no existing volume. */
            volume =
                (provisions && any_way) || w->selected_node ? NULL : choose_volume(c, w, n, chosen);
            if (!volume && !provisions)
                return is_allowed ? NO_CAPACITY : NO_VOLUME;
        }
        if (volume || !any_way) {
            ARRAY_GROW(chosen->items, chosen->count);
            chosen->items[chosen->count++] = volume;
        }
    }
    return NULL;
}

/* --- the plugin --- */

static bool pre_filter(struct cycle *c)
{
    struct volume_state *s = cycle_volumes(c);
    if (!s)
        return false;
    s->binds = true;
    for (struct wanted_claim *w = s->items; w < s->items + s->count; w++) {
        if (w->volume)
            w->nodes =
                node_matcher_of_selector(&c->arena, c->cache, NULL,
                                         json_path(w->volume->json, "spec.nodeAffinity.required"));
        if (!w->class)
            continue;
        const cJSON *topologies = json_get(w->class->json, "allowedTopologies");
        if (cJSON_GetArraySize(topologies))
            w->nodes = node_matcher_new(&c->arena, c->cache, NULL, topologies);
        w->can_provision =
            !same_text(json_str_or(w->class->json, "provisioner", ""), NO_PROVISIONER);
        w->capacity = storage_capacity_find(c, w->claim->json, w->class);
        w->selected_node =
            json_map_str(json_path(w->claim->json, "metadata.annotations"), CLAIM_SELECTED_NODE);
    }
    return true;
}

/* Returns why the node cannot use the volumes of the bound claims, or NULL. */
static const char *check_bound_volumes(const struct volume_state *s, const struct node_info *n)
{
    for (const struct wanted_claim *w = s->items; w < s->items + s->count; w++) {
        if (!w->class && !w->volume)
            return "node(s) unavailable due to one or more pvc(s) bound to non-existent pv(s)";
        if (!w->class && !node_matcher_matches(w->nodes, n))
            return "node(s) didn't match PersistentVolume's node affinity";
    }
    return NULL;
}

static enum verdict filter(struct cycle *c, struct node_info *n)
{
    cleanup_objects struct kube_object_list chosen = {0};
    const char *refusals[] = {check_bound_volumes(c->volumes, n),
                              choose_volumes(c, n, true, &chosen)};
    enum verdict verdict = VERDICT_FITS;
    for (size_t i = 0; i < ARRAY_LEN(refusals); i++)
        if (refusals[i])
            verdict = cycle_refuse(c, VERDICT_UNRESOLVABLE, refusals[i]);
    return verdict;
}

/* --- the score: how much of a node's storage the waiting claims would take (KEP-4049) --- */

struct class_usage {
    const char *class;
    double requested, capacity; /* bytes */
};

/* Sums up the existing volumes that were chosen, or else the published capacities, which the claims
 * of a class share. Returns the number of classes. */
static size_t sum_by_class(const struct cycle *c, const struct node_info *n,
                           const struct kube_object_list *chosen, bool existing,
                           struct class_usage *usage)
{
    size_t count = 0;
    for (size_t i = 0; i < chosen->count; i++) {
        const struct wanted_claim *w = &c->volumes->items[i];
        if (existing ? !chosen->items[i] : !w->capacity)
            continue;
        struct class_usage *u = usage;
        while (u < usage + count && !same_text(u->class, w->class->name))
            u++;
        if (u == usage + count)
            usage[count++] = (struct class_usage){.class = w->class->name};
        u->requested += (double)w->size;
        if (existing)
            u->capacity += (double)quantity_text_value(
                json_str(chosen->items[i]->json, "spec.capacity.storage"));
        else
            u->capacity = (double)storage_capacity_bytes(w->capacity, n);
    }
    return count;
}

static int64_t score_node(struct cycle *c, const struct node_info *n, struct class_usage *usage)
{
    cleanup_objects struct kube_object_list chosen = {0};
    if (choose_volumes(c, n, false, &chosen) != NULL)
        return 0;
    size_t count = sum_by_class(c, n, &chosen, true, usage);
    if (!count)
        count = sum_by_class(c, n, &chosen, false, usage);
    int64_t sum = 0, classes = (int64_t)count;
    for (const struct class_usage *u = usage; u < usage + count; u++) {
        bool has_room = u->requested >= 0 && u->requested < u->capacity;
        sum +=
            c->profile->volume_shape[has_room ? (int)(u->requested * UTILIZATION_MAX / u->capacity)
                                              : UTILIZATION_MAX];
    }
    return classes ? (2 * sum + classes) / (2 * classes) : 0;
}

static bool score(struct cycle *c, int64_t *scores)
{
    if (!c->volumes || !c->volumes->binds || !feature_enabled(FEATURE_StorageCapacityScoring))
        return false;
    bool waits = false;
    for (size_t i = 0; i < c->volumes->count; i++)
        waits |= c->volumes->items[i].class != NULL;
    struct class_usage *usage = CYCLE_ARRAY(c, struct class_usage, c->volumes->count);
    for (size_t i = 0; waits && i < c->node_count; i++)
        scores[i] = score_node(c, c->nodes[i], usage);
    return waits;
}

const struct plugin plugin_volume_binding = {
    .name = "VolumeBinding",
    .events = EVENT_VOLUME | EVENT_CLAIM | EVENT_STORAGE_CLASS | EVENT_NODE_ADD | EVENT_NODE_LABEL,
    .pre_filter = pre_filter,
    .filter = filter,
    .weight = 1,
    .score = score,
};

/* --- after the decision --- */

static void add_step(struct volume_plan *plan, struct cache *cache, const char *claim,
                     const struct kube_object *volume, const char *node)
{
    ARRAY_GROW(plan->steps, plan->count);
    plan->steps[plan->count++] = (struct volume_step){
        .claim = mem_strdup(claim), .volume = volume ? mem_strdup(volume->name) : NULL};
    free(strmap_put(&cache->assumed_claims, claim, mem_strdup(node)));
    if (volume)
        free(strmap_put(&cache->assumed_volumes, volume->name, mem_strdup(claim)));
}

bool volume_plan_new(struct cycle *c, const struct node_info *n, struct volume_plan **out)
{
    *out = NULL;
    if (!c->volumes || !c->volumes->binds)
        return true;
    cleanup_objects struct kube_object_list chosen = {0};
    if (choose_volumes(c, n, false, &chosen) != NULL)
        return false;
    struct volume_plan plan = {.deadline_ms = time_monotonic_ms() + c->profile->volume_timeout_ms};
    for (size_t i = 0; i < c->volumes->count; i++)
        if (c->volumes->items[i].class)
            add_step(&plan, c->cache, c->volumes->items[i].claim->key, chosen.items[i], n->name);
    if (plan.count)
        *out = mem_dup(&plan, sizeof plan);
    return true;
}
