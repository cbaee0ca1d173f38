/* What the strategies of several kinds with a controller share. */
#include <stdio.h>
#include <string.h>
#include "apiserver/kinds/strategy.h"
#include "apiserver/schema/schema.h"
#include "common/json/json.h"
#include "common/base/mem.h"

/* An empty status with the numbers and structs that are always written. */
static cJSON *new_status(const cJSON *object)
{
    cJSON *status = cJSON_CreateObject();
    const struct schema_type *t = schema_find_api_version(json_str_or(object, "apiVersion", ""),
                                                          json_str_or(object, "kind", ""));
    const struct schema_field *f = schema_field(t, "status");
    for (uint16_t i = 0; f && f->type && i < f->type->field_count; i++) {
        const struct schema_field *n = &f->type->fields[i];
        if ((n->value == SCHEMA_INT32 || n->value == SCHEMA_INT64) && n->shape == SCHEMA_ONE &&
            (n->flags & SCHEMA_ALWAYS))
            json_set_int(status, n->name, 0);
        else if (n->value == SCHEMA_MESSAGE && (n->flags & SCHEMA_VALUE))
            json_ensure_object(status, n->name);
    }
    return status;
}

/* A create starts with an empty status, whatever the client sent. */
bool workload_prepare(cJSON *object, const cJSON *old, const struct subresource *sub,
                      struct error **err)
{
    (void)sub;
    (void)err;
    if (!old)
        json_map_set(object, "status", new_status(object));
    return true;
}

const char *replicaset_field_default(const char *path)
{
    return !strcmp(path, "status.replicas") ? "0" : "";
}

void copy_field(cJSON *object, const cJSON *from, const char *path)
{
    const cJSON *value = json_path(from, path);
    if (value)
        json_set(object, path, json_dup(value));
    else
        json_remove(object, path);
}

/* The name, uid and resourceVersion that were asked for stay: they are checked later. */
static void restore_metadata(cJSON *object, const cJSON *old)
{
    static const char *const members[] = {"labels", "annotations", "finalizers", "ownerReferences",
                                          "generateName"};
    for (size_t i = 0; i < ARRAY_LEN(members); i++)
        copy_field(json_ensure_object(object, "metadata"), json_get(old, "metadata"), members[i]);
}

static cJSON *confine_to_path(const struct resource *r, cJSON *asked, const cJSON *old,
                              const char *path)
{
    cJSON *merged = cJSON_CreateObject();
    EACH (member, old) {
        bool is_asked = same_text(member->string, "metadata") || same_text(member->string, path);
        cJSON_AddItemToArray(
            merged, is_asked ? cJSON_DetachItemFromObjectCaseSensitive(asked, member->string)
                             : json_dup(member));
    }
    if (!json_get(old, path)) /* it is new, or lies deeper */
        copy_field(merged, asked, path);
    if (r->status_keeps && same_text(r->status_keeps, "metadata"))
        restore_metadata(merged, old);
    else if (r->status_keeps)
        copy_field(merged, old, r->status_keeps);
    cJSON_Delete(asked);
    return merged;
}

cJSON *confine_to_status(const struct resource *r, cJSON *asked, const cJSON *old)
{
    return confine_to_path(r, asked, old, "status");
}

cJSON *confine_to_conditions(const struct resource *r, cJSON *asked, const cJSON *old)
{
    return confine_to_path(r, asked, old, "status.conditions");
}
