/* The versions in which objects are stored and shown.
 *
 * A stored custom resource is first pruned and defaulted by the schema of the version that it is
 * stored in. Converting it, from or to the store, only prunes by the schema of the new version. */
#include <string.h>
#include "apiserver/object/resource.h"
#include "apiserver/structural/custom.h"
#include "common/json/json.h"

static bool is_in_version(const struct resource *r, const cJSON *object)
{
    const char *slash = strrchr(json_str_or(object, "apiVersion", ""), '/');
    return slash && !strcmp(slash + 1, r->version);
}

void resource_read_custom(const struct resource *r, cJSON *stored)
{
    for (size_t i = 0; i < r->origin->version_count; i++)
        if (is_in_version(r->origin->versions[i], stored))
            custom_read_stored(r->origin->versions[i]->type, stored);
}

/* Takes the object. */
static cJSON *convert_custom(const struct resource *to, cJSON *object, bool prune,
                             struct error **err)
{
    if (!to->convert(to, &object, 1, err)) {
        cJSON_Delete(object);
        return NULL;
    }
    if (prune)
        custom_prune(to->type, object);
    return object;
}

cJSON *resource_from_stored(const struct resource *r, const cJSON *stored, struct error **err)
{
    if (!r->convert)
        return r->from_stored ? r->from_stored(r, stored) : json_dup(stored);
    cJSON *object = json_dup(stored);
    resource_read_custom(r, object);
    return !object || is_in_version(r, object) ? object : convert_custom(r, object, true, err);
}

cJSON *resource_to_stored(const struct resource *r, const cJSON *object, struct error **err)
{
    if (r->convert)
        return convert_custom(resource_stored(r), json_dup(object), true, err);
    return r->to_stored ? r->to_stored(resource_stored(r), object) : json_dup(object);
}

const cJSON *resource_shown(const struct resource *r, const cJSON *stored, cJSON **made,
                            struct error **err)
{
    return resource_converts(r) ? *made = resource_from_stored(r, stored, err) : stored;
}

cJSON *resource_convert(const struct resource *from, const struct resource *to, const cJSON *object,
                        struct error **err)
{
    if (to->convert)
        return convert_custom(to, json_dup(object), false, err);
    cleanup_json cJSON *stored = resource_to_stored(from, object, err);
    return stored ? resource_from_stored(to, stored, err) : NULL;
}
