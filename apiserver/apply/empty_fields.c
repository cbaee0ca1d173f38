#include "apiserver/apply/empty_fields.h"
#include <string.h>
#include "apiserver/apply/zeros.h"
#include "common/json/json.h"

struct walk {
    enum { FIND, ADD, ADD_NULLS, DROP_NULLS } action;
    bool stored;
    const cJSON *frozen; /* a struct that gets only nulls */
};

/* Returns true if the action is FIND and the field has to be written. */
static bool visit_field(struct walk walk, const struct schema_field *field, cJSON *object)
{
    cJSON *value = json_get(object, field->name);
    if (value && !(walk.stored && zeros_is_empty_list(field, value)))
        return false;
    const cJSON *zero = zeros_value(field);
    if (walk.action == ADD || (walk.action == ADD_NULLS && cJSON_IsNull(zero)))
        json_map_set(object, field->name, json_dup(zero));
    return walk.action == FIND;
}

static void drop_null_members(const struct schema_type *type, cJSON *object)
{
    for (cJSON *member = object->child, *next; member; member = next) {
        next = member->next;
        const struct schema_field *field =
            member->type & cJSON_NULL ? schema_field(type, member->string) : NULL;
        if (field && field->flags & SCHEMA_ALWAYS)
            cJSON_Delete(cJSON_DetachItemViaPointer(object, member));
    }
}

static bool visit_struct(struct walk walk, const struct schema_type *type, cJSON *object)
{
    if (!type || schema_is_custom(type) || !cJSON_IsObject(object))
        return false;
    if (object == walk.frozen)
        walk = (struct walk){.action = ADD_NULLS};
    if (walk.action == DROP_NULLS)
        drop_null_members(type, object);
    for (size_t i = 0; walk.action != DROP_NULLS && i < type->field_count; i++)
        if (type->fields[i].flags & SCHEMA_ALWAYS && visit_field(walk, &type->fields[i], object))
            return true;
    EACH (member, object) {
        const struct schema_field *field =
            member->type & (cJSON_Object | cJSON_Array) ? schema_field(type, member->string) : NULL;
        if (!field || !field->type)
            continue;
        if (field->shape == SCHEMA_ONE) {
            if (visit_struct(walk, field->type, member))
                return true;
            continue;
        }
        EACH (item, member)
            if (visit_struct(walk, field->type, item))
                return true;
    }
    return false;
}

static const cJSON *complete_view(bool stored, const struct schema_type *type, const cJSON *object,
                                  cJSON **copy)
{
    if (!visit_struct((struct walk){.action = FIND, .stored = stored}, type, (cJSON *)object))
        return object;
    if (!*copy)
        *copy = json_dup(object);
    visit_struct((struct walk){.action = ADD, .stored = stored}, type, *copy);
    return *copy;
}

void empty_fields_add(const struct schema_type *type, cJSON *object)
{
    visit_struct((struct walk){.action = ADD}, type, object);
}

const cJSON *empty_fields_view(const struct schema_type *type, const cJSON *object, cJSON **copy)
{
    return complete_view(false, type, object, copy);
}

/* Earlier releases stored pod templates without the empty fields. Their controllers, which still
 * run while a cluster is upgraded, would take any addition but null for a new template and replace
 * the pods. So a template keeps its form until somebody changes it. */
void empty_fields_add_stored(const struct schema_type *type, cJSON *object, const cJSON *old)
{
    struct walk walk = {.action = ADD, .stored = true};
    if (type && strcmp(type->group, "apps") == 0 && json_equal_at(object, old, "spec.template"))
        walk.frozen = json_path(object, "spec.template");
    visit_struct(walk, type, object);
}

const cJSON *empty_fields_view_stored(const struct schema_type *type, const cJSON *object,
                                      cJSON **copy)
{
    return complete_view(true, type, object, copy);
}

void empty_fields_drop_nulls(const struct schema_type *type, cJSON *object)
{
    visit_struct((struct walk){.action = DROP_NULLS}, type, object);
}
