/* The history of StatefulSets and DaemonSets.
 *
 * A revision's name is made of its template's hash. So whoever was stopped after writing one finds
 * it again under the same name, and no template is written down twice. Numbers only grow: to go
 * back to an old template is to give its revision the greatest number. */
#include "controller-manager/workloads/history.h"
#include <stdlib.h>
#include <string.h>
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "controller-manager/framework/objects.h"
#include "controller-manager/framework/requests.h"
#include "controller-manager/framework/pod_index.h"
#include "controller-manager/framework/template_compare.h"

#define API_VERSION "apps/v1"
#define RESOURCE    "controllerrevisions"

enum { LONGEST_LABEL = 63 };
enum { LONGEST_PREFIX = 223 }; /* of a revision's name, whose last part is a hash */

/* --- what feeds the queue --- */

static bool is_of_present_statefulset(const struct history *h, const cJSON *revision)
{
    struct informer *owners =
        manager_find_informer(h->controller->manager, API_VERSION, h->resource);
    cleanup_object struct kube_object *owner = known_controller(owners, "StatefulSet", revision);
    return owner != NULL;
}

static void on_revision(void *userdata, enum informer_event event, const struct kube_object *old,
                        const struct kube_object *new_object)
{
    const struct history *h = userdata;
    const struct kube_object *states[] = {old, new_object};
    if (event == INFORMER_DELETED && is_of_present_statefulset(h, old->json))
        return; /* as in Kubernetes, the next sync notices it */
    /* By the owner's name alone: its successor of the same name may adopt what it left behind. */
    for (size_t i = 0; i < ARRAY_LEN(states); i++) {
        const cJSON *ref = states[i] ? controller_ref(states[i]->json) : NULL;
        if (!ref || strcmp(json_str_or(ref, "kind", ""), h->kind) != 0)
            continue;
        cleanup_free char *key = mem_printf("%s/%s", states[i]->ns, json_str_or(ref, "name", ""));
        workqueue_add(h->controller->queue, key);
    }
}

void history_init(struct history *h, struct controller *c, const char *kind, const char *resource,
                  const char *hash_label)
{
    *h = (struct history){.controller = c,
                          .revisions = manager_informer(c->manager, API_VERSION, RESOURCE),
                          .written = expectations_new(),
                          .kind = kind,
                          .resource = resource,
                          .hash_label = hash_label};
    manager_index(c->manager, h->revisions, "controller", index_controller);
    informer_add_handler(h->revisions, on_revision, h);
}

void history_clear(struct history *h)
{
    expectations_free(h->written);
}

/* --- one revision --- */

const cJSON *revision_template(const cJSON *revision)
{
    return json_path(revision, "data.spec.template");
}

const char *revision_hash(const struct history *h, const cJSON *revision)
{
    const char *hash = json_map_str(meta_labels(revision), h->hash_label),
               *dash = strrchr(meta_name(revision), '-');
    return hash ? hash : dash ? dash + 1 : "";
}

/* A strategic merge patch that puts the template in the place of any other. */
static cJSON *patch_of(const cJSON *owner)
{
    cJSON *patch = cJSON_CreateObject();
    const cJSON *template = json_path(owner, "spec.template");
    json_set(patch, "spec.template", template ? json_dup(template) : cJSON_CreateObject());
    json_set_str(patch, "spec.template.$patch", "replace");
    /* kubectl compares texts whose members are sorted to find out whether there is anything to
     * undo. */
    cleanup_free char *text = json_canonical_text(patch);
    cJSON_Delete(patch);
    return json_parse(text, strlen(text), NULL);
}

static bool has_patch(const cJSON *revision, const cJSON *patch)
{
    return templates_equivalent(json_get(revision, "data"), patch);
}

static cJSON *new_revision(const struct history *h, const cJSON *owner, const cJSON *patch,
                           int64_t number, int64_t collision_count)
{
    cleanup_free char *hash = pod_template_hash(patch, collision_count);
    cleanup_free char *name = mem_printf("%.*s-%s", LONGEST_PREFIX, meta_name(owner), hash);
    const cJSON *labels = json_path(owner, "spec.template.metadata.labels"),
                *annotations = json_path(owner, "metadata.annotations");
    cJSON *revision = cJSON_CreateObject();
    json_map_set_str(revision, "apiVersion", API_VERSION);
    json_map_set_str(revision, "kind", "ControllerRevision");
    json_set_str(revision, "metadata.name", name);
    json_set_str(revision, "metadata.namespace", meta_ns(owner));
    json_set(revision, "metadata.labels", labels ? json_dup(labels) : cJSON_CreateObject());
    json_map_set_str(json_path(revision, "metadata.labels"), h->hash_label, hash);
    if (annotations)
        json_set(revision, "metadata.annotations", json_dup(annotations));
    cJSON_AddItemToArray(json_ensure_array(revision, "metadata.ownerReferences"),
                         controller_ref_new(API_VERSION, h->kind, owner));
    json_map_set(revision, "data", json_dup(patch));
    json_set_int(revision, "revision", number);
    return revision;
}

/* --- all of one owner --- */

void revisions_clear(struct revisions *r)
{
    for (size_t i = 0; i < r->count; i++)
        cJSON_Delete(r->items[i]);
    free(r->items);
    *r = (struct revisions){0};
}

static void add_revision(struct revisions *r, cJSON *revision_taken)
{
    ARRAY_GROW(r->items, r->count);
    r->items[r->count++] = revision_taken;
}

const cJSON *revisions_find(const struct revisions *r, const char *name)
{
    for (size_t i = 0; i < r->count; i++)
        if (strcmp(meta_name(r->items[i]), name) == 0)
            return r->items[i];
    return NULL;
}

static int by_number(const void *pa, const void *pb)
{
    const cJSON *a = *(cJSON *const *)pa, *b = *(cJSON *const *)pb;
    int64_t na = json_int(a, "revision", 0), nb = json_int(b, "revision", 0);
    int64_t ta = meta_created(a), tb = meta_created(b);
    if (na != nb)
        return na < nb ? -1 : 1;
    return ta != tb ? (ta < tb ? -1 : 1) : strcmp(meta_name(a), meta_name(b));
}

static bool is_orphan(const cJSON *revision)
{
    return !controller_ref(revision);
}

/* A DaemonSet's revision without a hash gets its name as one. */
static bool add_missing_hashes(const struct history *h, const char *owner_key, struct revisions *r,
                               struct error **err)
{
    for (size_t i = 0; i < r->count; i++) {
        if (json_map_str(meta_labels(r->items[i]), h->hash_label) ||
            strlen(meta_name(r->items[i])) > LONGEST_LABEL)
            continue;
        json_map_set_str(json_ensure_object(r->items[i], "metadata.labels"), h->hash_label,
                         meta_name(r->items[i]));
        cJSON *answer =
            update_object(h->controller->client, API_VERSION, RESOURCE, r->items[i], err);
        if (!answer)
            return false;
        cJSON_Delete(r->items[i]);
        r->items[i] = answer;
        expectations_wrote(h->written, owner_key, meta_version(answer));
    }
    return true;
}

static bool claim_revisions(const struct history *h, const struct kube_object *owner,
                            const struct label_selector *selector, struct revisions *out,
                            struct error **err)
{
    bool of_daemons = strcmp(h->kind, "DaemonSet") == 0; /* a StatefulSet releases no revision */
    const struct claim claim = {.client = h->controller->client,
                                .owner = owner->json,
                                .owner_api_version = API_VERSION,
                                .owner_kind = h->kind,
                                .owner_resource = h->resource,
                                .child_api_version = API_VERSION,
                                .child_resource = RESOURCE,
                                .selector = selector,
                                .eligible = of_daemons ? NULL : is_orphan};
    cleanup_objects struct kube_object_list found = {0};
    if (!claim_children(&claim, h->revisions, &found, err))
        return false;
    for (size_t i = 0; i < found.count; i++)
        add_revision(out, json_dup(found.items[i]->json));
    array_sort(out->items, out->count, sizeof(*out->items), by_number);
    return !of_daemons || add_missing_hashes(h, owner->key, out, err);
}

/* The revision gets the greatest number, and its place at the end. */
static bool move_up(const struct history *h, const char *owner_key, struct revisions *r, size_t i,
                    struct error **err)
{
    cJSON *moved = r->items[i];
    json_set_int(moved, "revision", json_int(r->items[r->count - 1], "revision", 0) + 1);
    cJSON *answer = update_object(h->controller->client, API_VERSION, RESOURCE, moved, err);
    if (!answer)
        return false;
    cJSON_Delete(moved);
    memmove(&r->items[i], &r->items[i + 1], (r->count - 1 - i) * sizeof(*r->items));
    r->items[r->count - 1] = answer;
    expectations_wrote(h->written, owner_key, meta_version(answer));
    return true;
}

static bool create_revision(const struct history *h, const struct kube_object *owner,
                            const cJSON *patch, struct revisions *r, struct error **err)
{
    cleanup_free char *collection = kube_path_new(API_VERSION, RESOURCE, owner->ns, NULL, NULL);
    int64_t number = r->count ? json_int(r->items[r->count - 1], "revision", 0) + 1 : 1;
    for (;; r->collision_count++) {
        cleanup_json cJSON *wanted =
            new_revision(h, owner->json, patch, number, r->collision_count);
        cleanup_error struct error *e = NULL;
        cJSON *created = kube_create(h->controller->client, collection, wanted, &e);
        if (created) {
            add_revision(r, created);
            expectations_wrote(h->written, owner->key, meta_version(created));
            return true;
        }
        if (!kube_error_is(e, "AlreadyExists"))
            return write_settled(false, &e, NULL, err);
        /* Our own, whose creation nobody told us of; or what a deleted owner of this name leaves
         * behind: as good until it goes. */
        cleanup_free char *path =
            kube_path_new(API_VERSION, RESOURCE, owner->ns, meta_name(wanted), NULL);
        cJSON *existing = kube_get(h->controller->client, path, err);
        if (!existing)
            return false;
        if (has_patch(existing, patch)) {
            add_revision(r, existing);
            return true;
        }
        cJSON_Delete(existing);
    }
}

bool history_settled(const struct history *h, const char *owner_key)
{
    return expectations_met(h->written, owner_key, h->revisions);
}

bool history_sync(const struct history *h, const struct kube_object *owner,
                  const struct label_selector *selector, struct revisions *out, struct error **err)
{
    out->collision_count = json_int(owner->json, "status.collisionCount", 0);
    if (!claim_revisions(h, owner, selector, out, err))
        return false;
    cleanup_json cJSON *patch = patch_of(owner->json);
    size_t i = out->count;
    while (i > 0 && !has_patch(out->items[i - 1], patch))
        i--;
    bool known = i > 0, newest = known && i == out->count;
    if (!newest && !(known ? move_up(h, owner->key, out, i - 1, err)
                           : create_revision(h, owner, patch, out, err)))
        return false;
    out->newest = out->items[out->count - 1];
    return true;
}

bool history_truncate(const struct history *h, const struct revisions *r, int64_t limit,
                      bool count_living, bool (*live)(void *ctx, const cJSON *revision), void *ctx,
                      struct error **err)
{
    cleanup_free cJSON **idle = mem_alloc((r->count + 1) * sizeof(*idle));
    size_t n = 0;
    for (size_t i = 0; i < r->count; i++)
        if (r->items[i] != r->newest && !live(ctx, r->items[i]))
            idle[n++] = r->items[i];
    int64_t surplus = (int64_t)(count_living && r->count ? r->count - 1 : n) - limit;
    for (size_t i = 0; limit >= 0 && i < n && (int64_t)i < surplus; i++) {
        cleanup_free char *path =
            kube_path_new(API_VERSION, RESOURCE, meta_ns(idle[i]), meta_name(idle[i]), NULL);
        if (!delete_observed(h->controller->client, path, idle[i], (struct deletion){0}, err))
            return false;
    }
    return true;
}
