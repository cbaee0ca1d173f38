/* The objects that a binding gives its policy as parameters, from the watch cache or from an
 * aggregated API. */
#include <stdlib.h>
#include <string.h>
#include "apiserver/admission/policy.h"
#include "apiserver/admission/remote_kinds.h"
#include "apiserver/admission/view.h"
#include "apiserver/storage/deferred.h"
#include "apiserver/storage/shown.h"
#include "common/json/json.h"

static bool add_param(const struct resource *r, const struct stored *s, cJSON *found,
                      struct error **err)
{
    cJSON *object = stored_view(r, s, err);
    return object && cJSON_AddItemToArray(found, object);
}

static bool add_named(struct storage *storage, const struct resource *r, const char *ns,
                      const char *name, cJSON *found, struct error **err)
{
    cleanup_error struct error *why = NULL;
    cleanup_stored struct stored *s = storage_seen(storage, resource_stored(r), ns, name, &why);
    if (s)
        return add_param(r, s, found, err);
    if (error_is(why, "NotFound"))
        return true;
    error_setf(err, "%s", error_message(why));
    return false;
}

static bool add_selected_from_store(struct storage *storage, const struct resource *r,
                                    const char *ns, const struct label_selector *selector,
                                    cJSON *found, struct error **err)
{
    struct stored **items = NULL;
    size_t count = 0;
    bool ok = storage_list(storage, resource_stored(r), ns, &items, &count, NULL, err);
    for (size_t i = 0; i < count; i++) {
        if (ok && label_selector_matches_flat(selector, items[i]->labels))
            ok = add_param(r, items[i], found, err);
        stored_unref(items[i]);
    }
    free(items);
    return ok;
}

static bool add_selected(struct storage *storage, const struct resource *r, const char *ns,
                         const struct label_selector *selector, cJSON *found, struct error **err)
{
    struct cache *c = storage_cache(storage, resource_stored(r));
    if (!c || !selector)
        return true;
    if (cache_is_loading(c))
        return add_selected_from_store(storage, r, ns, selector, found, err);
    cleanup_buf struct buf prefix = {0};
    cache_prefix(c, ns, &prefix);
    uint64_t revision;
    struct tree_root *root = cache_snapshot(c, &revision);
    struct tree_cursor cursor;
    const struct stored *s;
    bool ok = true;
    tree_seek(&cursor, root, buf_str(&prefix), false);
    while (ok && (s = tree_next(&cursor)) && !strncmp(s->key, buf_str(&prefix), prefix.len))
        ok = !label_selector_matches_flat(selector, s->labels) || add_param(r, s, found, err);
    tree_root_unref(root);
    return ok;
}

static bool add_remote(const struct resource *r, const char *ns, const char *name,
                       const struct label_selector *selector, cJSON *found, struct error **err)
{
    cleanup_json cJSON *objects = remote_kinds_list(r, ns, name, err);
    const cJSON *object;
    cJSON_ArrayForEach (object, objects)
        if (*name ||
            (selector && label_selector_matches(selector, json_path(object, "metadata.labels"))))
            cJSON_AddItemToArray(found, json_dup(object));
    return objects != NULL;
}

bool policy_params_collect(const struct admission_request *a, const struct resource *r,
                           const struct policy_binding *binding, cJSON *found, struct error **err)
{
    const cJSON *ref = binding->param_ref;
    const char *name = json_str_or(ref, "name", ""), *ns = json_str_or(ref, "namespace", "");
    if (r->namespaced && !*ns)
        ns = view_namespace(a);
    if (r->namespaced != (*ns != 0)) {
        error_setf(
            err, r->namespaced
                     ? "cannot use namespaced paramRef in policy binding that matches "
                       "cluster-scoped resources"
                     : "paramRef.namespace must not be provided for a cluster-scoped `paramKind`");
        return false;
    }
    const struct label_selector *selector = binding->param_selector;
    bool ok = resource_is_remote(r) ? add_remote(r, ns, name, selector, found, err)
              : *name               ? add_named(a->storage, r, ns, name, found, err)
                                    : add_selected(a->storage, r, ns, selector, found, err);
    if (!ok)
        return false;
    if (found->child || strcmp(json_str_or(ref, "parameterNotFoundAction", ""), "Deny") != 0)
        return true;
    error_setf(err, "no params found for policy binding with `Deny` parameterNotFoundAction");
    return false;
}
