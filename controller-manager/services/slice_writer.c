/* Carries out the plan of slices.c, and decides what a slice's metadata is. An update keeps the
 * annotations, finalizers and owners that others have added, unless the slice is mirrored or is
 * reused in place of a new one. */
#include "controller-manager/services/slice_writer.h"
#include <stdlib.h>
#include <string.h>
#include "common/api/improvement.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "controller-manager/framework/objects.h"
#include "controller-manager/framework/requests.h"
#include "controller-manager/services/port_order.h"
#include "controller-manager/services/service_changes.h"

#define API "discovery.k8s.io/v1"

static bool written(struct slice_writer *w, cJSON *answer_taken, struct error *e_taken,
                    const char *verb, struct error **err)
{
    cleanup_json cJSON *answer = answer_taken;
    cleanup_error struct error *e = e_taken;
    if (answer) {
        expectations_wrote(w->expectations, w->key, meta_version(answer));
        w->mark += version_mark(meta_version(answer));
        return true;
    }
    if (refused_by_namespace_end(e))
        return true;
    error_move(err, e);
    e = NULL;
    error_wrap(err, "failed to %s EndpointSlice for Service %s", verb, w->key);
    return false;
}

bool slice_edit_starts_sync(const cJSON *old, const cJSON *slice)
{
    return meta_generation(old) != meta_generation(slice) || !json_equal(meta_labels(old), meta_labels(slice));
}

void slice_report_replacement(struct recorder *recorder, const cJSON *service, const cJSON *slice)
{
    recorder_event(recorder, service, "Warning", REASON_DIFFERS_FROM_KUBERNETES,
                   "Going on without EndpointSlice %s, which is being deleted or was relabelled. Kubernetes "
                   "stops updating this Service's EndpointSlices while that one exists",
                   meta_name(slice));
}

bool slice_is_relabelled(const cJSON *old, const cJSON *slice)
{
    const cJSON *before = meta_labels(old), *now = meta_labels(slice);
    return !json_equal(json_get(before, SLICE_SERVICE_LABEL), json_get(now, SLICE_SERVICE_LABEL)) ||
           !json_equal(json_get(before, SLICE_MANAGER_LABEL), json_get(now, SLICE_MANAGER_LABEL));
}

bool slice_is_owned(const struct slice_writer *w, const cJSON *slice)
{
    const cJSON *ref;
    cJSON_ArrayForEach (ref, json_path(slice, "metadata.ownerReferences"))
        if (json_equal_at(ref, w->owner, "uid"))
            return true;
    return false;
}

/* Metadata without anything that others have added to an existing slice. */
static void reset_metadata(const struct slice_writer *w, cJSON *slice, const cJSON *old)
{
    cleanup_free char *prefix = mem_printf("%s-", w->service);
    json_map_set(slice, "metadata", cJSON_CreateObject());
    json_set_str(slice, "metadata.generateName", prefix);
    json_set_str(slice, "metadata.namespace", w->ns);
    cJSON_AddItemToArray(json_ensure_array(slice, "metadata.ownerReferences"), json_dup(w->owner));
    if (w->mirrored_annotations && w->mirrored_annotations->child)
        json_set(slice, "metadata.annotations", json_dup(w->mirrored_annotations));
    if (old) {
        json_set_str(slice, "metadata.name", meta_name(old));
        json_set_str(slice, "metadata.uid", meta_uid(old));
        json_set_str(slice, "metadata.resourceVersion", json_str(old, "metadata.resourceVersion"));
    }
}

/* Kubernetes does not recognize its own slices if they have no ports, and so reuses them in each sync. */
static bool is_portless(const cJSON *slice)
{
    return !cJSON_GetArraySize(json_get(slice, "ports")) && cJSON_GetArraySize(json_get(slice, "endpoints"));
}

static cJSON *build_slice(const struct slice_writer *w, const struct slice_change *ch)
{
    cJSON *slice = ch->old ? json_dup(ch->old) : cJSON_CreateObject();
    json_map_set_str(slice, "apiVersion", API);
    json_map_set_str(slice, "kind", "EndpointSlice");
    if (!ch->old || ch->is_reused || w->mirrored_annotations || is_portless(ch->old))
        reset_metadata(w, slice, ch->old);
    json_set(slice, "metadata.labels", json_dup(w->labels));
    if (w->trigger)
        meta_set_annotation(slice, TRIGGER_TIME_ANNOTATION, w->trigger);
    else
        map_remove(json_path(slice, "metadata.annotations"), TRIGGER_TIME_ANNOTATION);
    json_map_set_str(slice, "addressType", w->family);
    if (ch->endpoints) {
        json_map_set(slice, "endpoints", json_dup(ch->endpoints));
        json_map_set(slice, "ports", json_dup(ch->ports));
        sort_slice_ports(json_get(slice, "ports"));
    }
    return slice;
}

static bool create_slice(struct slice_writer *w, const struct slice_change *ch, struct error **err)
{
    cleanup_json cJSON *slice = build_slice(w, ch);
    cleanup_free char *path = kube_path_new(API, "endpointslices", w->ns, NULL, NULL);
    struct error *e = NULL;
    cJSON *answer = kube_create(w->client, path, slice, &e);
    return written(w, answer, e, "create", err);
}

static bool update_slice(struct slice_writer *w, const struct slice_change *ch, struct error **err)
{
    cleanup_json cJSON *slice = build_slice(w, ch);
    struct error *e = NULL;
    w->mark -= version_mark(meta_version(slice));
    cJSON *answer = update_object(w->client, API, "endpointslices", slice, &e);
    return written(w, answer, e, "update", err);
}

bool slice_delete(struct slice_writer *w, const cJSON *slice, struct error **err)
{
    cleanup_free char *path =
        kube_path_new(API, "endpointslices", meta_ns(slice), meta_name(slice), NULL);
    cleanup_free char *key = mem_printf("%s/%s", meta_ns(slice), meta_name(slice));
    struct error *e = NULL;
    w->mark -= version_mark(meta_version(slice));
    if (delete_observed(w->client, path, slice, (struct deletion){0}, &e)) {
        expectations_deleted(w->expectations, w->key, key, meta_uid(slice));
        return true;
    }
    return written(w, NULL, e, "delete", err);
}

/* As in Kubernetes, the headless label alone does not get a slice with endpoints written. */
static bool has_wanted_labels(const struct slice_writer *w, const struct slice_change *ch)
{
    if (json_equal(meta_labels(ch->old), w->labels))
        return true;
    cleanup_json cJSON *have = json_dup(meta_labels(ch->old)), *wanted = json_dup(w->labels);
    map_remove(have, HEADLESS_LABEL);
    map_remove(wanted, HEADLESS_LABEL);
    return !ch->is_reused && !w->mirrored_annotations && !is_portless(ch->old) && json_equal(have, wanted);
}

static bool has_wanted_annotations(const struct slice_writer *w, const cJSON *slice)
{
    const cJSON *annotations = json_path(slice, "metadata.annotations"), *wanted = w->mirrored_annotations;
    int count = cJSON_GetArraySize(annotations);
    if (!wanted)
        return !is_portless(slice) || count == (meta_annotation(slice, TRIGGER_TIME_ANNOTATION) != NULL);
    return wanted->child ? json_equal(annotations, wanted) : !count;
}

static bool is_current(const struct slice_writer *w, const struct slice_change *ch)
{
    return has_wanted_labels(w, ch) && has_wanted_annotations(w, ch->old) &&
           (!controller_ref(ch->old) || slice_is_owned(w, ch->old));
}

static bool apply_change(struct slice_writer *w, const struct slice_change *ch, struct error **err)
{
    switch (ch->action) {
    case SLICE_CREATE:
        return w->is_owner_deleted || create_slice(w, ch, err);
    case SLICE_UPDATE:
        return update_slice(w, ch, err);
    case SLICE_DELETE:
        return slice_delete(w, ch->old, err);
    case SLICE_KEEP:
        break;
    }
    return !ch->old || is_current(w, ch) || update_slice(w, ch, err);
}

static const cJSON *without_hints(const cJSON *slice, cJSON *copies)
{
    cJSON *copy = json_dup(slice), *endpoint;
    cJSON_ArrayForEach (endpoint, json_get(copy, "endpoints"))
        json_remove(endpoint, "hints");
    cJSON_AddItemToArray(copies, copy);
    return copy;
}

/* The caller frees the items. */
static struct json_list slices_of_family(const struct slice_writer *w, const struct kube_object_list *slices)
{
    struct json_list found = {.items = mem_alloc((slices->count + 1) * sizeof(*found.items))};
    for (size_t i = 0; i < slices->count; i++)
        if (strcmp(json_str_or(slices->items[i]->json, "addressType", ""), w->family) == 0 &&
            (w->mirrored_annotations || !meta_deleting(slices->items[i]->json)))
            found.items[found.count++] = slices->items[i]->json;
    return found;
}

struct json_list slices_unchanged(const struct slice_writer *w, const struct kube_object_list *slices,
                                  const struct slice_endpoint *wanted, size_t count)
{
    struct json_list all = slices_of_family(w, slices);
    cleanup_json cJSON *copies = cJSON_CreateArray();
    cleanup_free const cJSON **bare = mem_alloc((all.count + 1) * sizeof(*bare));
    for (size_t i = 0; i < all.count; i++)
        bare[i] = without_hints(all.items[i], copies);
    cleanup_slice_plan struct slice_plan plan = slices_plan(bare, all.count, wanted, count, MAX_ENDPOINTS_PER_SLICE);
    size_t kept = 0;
    for (size_t i = 0; i < all.count; i++)
        for (const struct slice_change *ch = plan.changes; ch < plan.changes + plan.count; ch++)
            if (ch->old == bare[i] && ch->action == SLICE_KEEP && is_current(w, ch))
                all.items[kept++] = all.items[i];
    all.count = kept;
    return all;
}

bool slices_write(struct slice_writer *w, const struct kube_object_list *slices,
                  struct slice_endpoint *wanted, size_t count, struct error **err)
{
    struct json_list all = slices_of_family(w, slices);
    cleanup_free const cJSON **existing = all.items;
    /* As in Kubernetes, hints that others have added to a mirrored slice stay until its next update. */
    cleanup_json cJSON *copies = cJSON_CreateArray();
    for (size_t i = 0; w->mirrored_annotations && i < all.count; i++)
        existing[i] = without_hints(existing[i], copies);
    cleanup_slice_plan struct slice_plan plan =
        slices_plan(existing, all.count, wanted, count,
                    w->mirrored_annotations ? MAX_MIRRORED_PER_SLICE : MAX_ENDPOINTS_PER_SLICE);
    bool ok = true;
    for (size_t i = 0; ok && i < plan.count; i++)
        ok = apply_change(w, &plan.changes[i], err);
    for (size_t i = 0; i < count; i++)
        cJSON_Delete(wanted[i].endpoint);
    return ok;
}
