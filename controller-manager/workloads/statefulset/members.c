/* A short record of each pod of each StatefulSet, with a reference to the pod that it describes.
 * Cached objects never change, so a pod is unchanged while the informer gives the same pointer.
 * What is known depends on the set's spec too, and is dropped when that changes. */
#include "controller-manager/workloads/statefulset/members.h"
#include <pthread.h>
#include <string.h>
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "common/base/strmap.h"
#include "common/base/timefmt.h"
#include "common/json/json.h"
#include "controller-manager/framework/objects.h"
#include "controller-manager/workloads/statefulset/pod.h"

struct known_pod {
    struct kube_object *pod;
    struct member member;
    uint64_t last_sync;
};

struct known_set {
    struct kube_object *set;
    uint64_t syncs;
    struct strmap pods;           /* by name */
    struct strmap changed_claims; /* the names of their pods; under the lock */
};

struct stateful_members {
    struct informer *pods;
    pthread_mutex_t lock;
    struct strmap sets; /* by key */
};

static void known_pod_free(void *known)
{
    if (known)
        kube_object_unref(((struct known_pod *)known)->pod);
    free(known);
}

static void known_set_free(void *p)
{
    struct known_set *known = p;
    if (!known)
        return;
    kube_object_unref(known->set);
    strmap_clear(&known->pods, known_pod_free);
    strmap_clear(&known->changed_claims, NULL);
    free(known);
}

struct stateful_members *stateful_members_new(struct informer *pods)
{
    struct stateful_members *members = mem_alloc(sizeof *members);
    members->pods = pods;
    pthread_mutex_init(&members->lock, NULL);
    return members;
}

void stateful_members_free(struct stateful_members *members)
{
    strmap_clear(&members->sets, known_set_free);
    pthread_mutex_destroy(&members->lock);
    free(members);
}

void stateful_members_forget(struct stateful_members *members, const char *set_key)
{
    pthread_mutex_lock(&members->lock);
    struct known_set *known = strmap_remove(&members->sets, set_key);
    pthread_mutex_unlock(&members->lock);
    known_set_free(known);
}

/* A claim is named TEMPLATE-POD, and both parts may contain dashes. */
void stateful_members_claim_changed(struct stateful_members *members,
                                    const struct kube_object *claim)
{
    for (const char *dash = strchr(claim->name, '-'); dash; dash = strchr(dash + 1, '-')) {
        cleanup_free char *set = stateful_set_of_pod_name(dash + 1);
        cleanup_free char *key = set ? mem_printf("%s/%s", claim->ns, set) : NULL;
        pthread_mutex_lock(&members->lock);
        struct known_set *known = strmap_get(&members->sets, key);
        if (known)
            strmap_add(&known->changed_claims, dash + 1);
        pthread_mutex_unlock(&members->lock);
    }
}

static bool has_same_spec(const struct kube_object *before, const struct kube_object *set)
{
    return before && strcmp(before->uid, set->uid) == 0 &&
           json_equal_at(before->json, set->json, "spec");
}

/* Returns what still holds about the set's pods. */
static struct known_set *begin_sync(struct stateful_members *members, const struct kube_object *set)
{
    pthread_mutex_lock(&members->lock);
    struct strmap_entry *entry = strmap_at(&members->sets, set->key);
    if (!entry->value)
        entry->value = mem_alloc(sizeof(struct known_set));
    struct known_set *known = entry->value;
    cleanup_strmap struct strmap changed = known->changed_claims;
    known->changed_claims = (struct strmap){0};
    pthread_mutex_unlock(&members->lock);

    if (!has_same_spec(known->set, set))
        strmap_clear(&known->pods, known_pod_free);
    STRMAP_EACH (pod, &changed)
        known_pod_free(strmap_remove(&known->pods, pod->key));
    kube_object_unref(known->set);
    known->set = kube_object_ref((struct kube_object *)set);
    known->syncs++;
    return known;
}

static bool is_member(const cJSON *set, const cJSON *pod)
{
    return stateful_ordinal(set, pod) >= 0;
}

static bool all_match(const struct known_set *known, const struct claim *claim,
                      const struct kube_object_list *pods)
{
    for (size_t i = 0; i < pods->count; i++) {
        const struct kube_object *pod = pods->items[i];
        const struct known_pod *before = strmap_get(&known->pods, pod->name);
        if ((!before || before->pod != pod) && !claim_matches(claim, pod->json))
            return false;
    }
    return true;
}

static struct member describe(struct known_set *known, const struct stateful_control *control,
                              struct kube_object *pod)
{
    const cJSON *set = control->set->json, *json = pod->json;
    struct known_pod *entry = strmap_get(&known->pods, pod->name);
    bool changed = !entry || entry->pod != pod;
    if (changed) {
        entry = mem_alloc(sizeof *entry);
        known_pod_free(strmap_put(&known->pods, pod->name, entry));
        entry->pod = kube_object_ref(pod);
        entry->member =
            (struct member){.ordinal = stateful_ordinal(set, json),
                            .pod = json,
                            .revision = stateful_revision(json),
                            .ending = meta_deleting(json),
                            .terminal = pod_terminal(json),
                            .ready = strcmp(pod_phase(json), "Running") == 0 && pod_ready(json)};
    }
    struct member *member = &entry->member;
    if (changed || member->available_in > 0)
        member->available_in =
            pod_available_in(json, json_int(set, "spec.minReadySeconds", 0), time_now_seconds());
    if (!member->settled)
        member->settled = stateful_pod_settled(control, json, member->ordinal);
    entry->last_sync = known->syncs;
    return *member;
}

static int lowest_first(const void *pa, const void *pb)
{
    const struct member *a = pa, *b = pb;
    return a->ordinal < b->ordinal ? -1 : a->ordinal > b->ordinal;
}

bool stateful_members_list(struct stateful_members *members, const struct stateful_control *control,
                           const struct label_selector *selector, struct member_list *out,
                           struct error **err)
{
    const struct claim claim = {.client = control->client,
                                .owner = control->set->json,
                                .owner_api_version = "apps/v1",
                                .owner_kind = "StatefulSet",
                                .owner_resource = "statefulsets",
                                .child_api_version = "v1",
                                .child_resource = "pods",
                                .selector = selector,
                                .belongs = is_member};
    struct known_set *known = begin_sync(members, control->set);
    /* Orphans first: a pod that is adopted between the two lookups is in the second. */
    bool may_adopt = claim_has_orphans(&claim, members->pods);
    cleanup_objects struct kube_object_list pods = {0};
    children_of(members->pods, control->set->json, &pods);
    if (may_adopt || !all_match(known, &claim, &pods)) {
        kube_object_list_clear(&pods);
        if (!claim_children(&claim, members->pods, &pods, err))
            return false;
    }
    *out = (struct member_list){.items = mem_alloc(pods.count * sizeof *out->items)};
    for (size_t i = 0; i < pods.count; i++) {
        /* A pod that lost its owner during claim_children() is listed twice. */
        const struct known_pod *seen = strmap_get(&known->pods, pods.items[i]->name);
        if (!seen || seen->last_sync != known->syncs)
            out->items[out->count++] = describe(known, control, pods.items[i]);
    }
    array_sort(out->items, out->count, sizeof *out->items, lowest_first);
    if (known->pods.count == out->count)
        return true;
    STRMAP_EACH (entry, &known->pods) {
        if (((struct known_pod *)entry->value)->last_sync != known->syncs)
            known_pod_free(strmap_remove(&known->pods, entry->key));
    }
    return true;
}
