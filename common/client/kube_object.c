#include "common/client/kube_object.h"
#include <string.h>
#include "common/json/json.h"
#include "common/json/json_packed.h"
#include "common/json/json_shared.h"
#include "common/base/mem.h"

static const char *text_member(const cJSON *object, const char *name)
{
    const char *text = json_map_str(object, name);
    return text ? text : "";
}

static void read_identity(struct kube_object *o)
{
    const cJSON *metadata = json_get(o->json, "metadata");
    o->ns = text_member(metadata, "namespace");
    o->name = text_member(metadata, "name");
    o->uid = text_member(metadata, "uid");
    o->resource_version = text_member(metadata, "resourceVersion");
    o->key = mem_realloc(NULL, strlen(o->ns) + strlen(o->name) + sizeof "/");
    stpcpy(*o->ns ? stpcpy(stpcpy(o->key, o->ns), "/") : o->key, o->name);
}

static struct kube_object *wrap_object(cJSON *json, bool shared)
{
    struct kube_object *o = mem_alloc(sizeof(*o));
    o->refs = 1;
    o->shared = shared;
    json_remove(json, "metadata.managedFields");
    o->json = shared ? json_shared_new(json) : json;
    if (shared)
        cJSON_Delete(json);
    read_identity(o);
    return o;
}

struct kube_object *kube_object_unpack(struct json_packed *packed)
{
    struct kube_object *o =
        mem_realloc(NULL, sizeof *o + json_unpacked_nodes(packed) * sizeof(cJSON));
    *o = (struct kube_object){.refs = 1, .packed = json_packed_ref(packed)};
    o->json = json_unpack(packed, (cJSON *)(o + 1));
    read_identity(o);
    return o;
}

struct kube_object *kube_object_new(cJSON *json)
{
    return wrap_object(json, false);
}

struct kube_object *kube_object_new_shared(cJSON *json)
{
    return wrap_object(json, true);
}

struct kube_object *kube_object_ref(struct kube_object *o)
{
    if (o)
        __atomic_add_fetch(&o->refs, 1, __ATOMIC_RELAXED);
    return o;
}

void kube_object_unref(struct kube_object *o)
{
    if (!o || __atomic_sub_fetch(&o->refs, 1, __ATOMIC_ACQ_REL) > 0)
        return;
    if (o->packed)
        json_packed_unref(o->packed);
    else if (o->shared)
        json_shared_free(o->json);
    else
        cJSON_Delete(o->json);
    free(o->key);
    free(o);
}

bool kube_object_went_back(const struct kube_object *old, const struct kube_object *new_object)
{
    return old && new_object &&
           strtoull(new_object->resource_version, NULL, 10) <
               strtoull(old->resource_version, NULL, 10);
}

void kube_object_cleanup(struct kube_object **o)
{
    kube_object_unref(*o);
}

void kube_object_list_clear(struct kube_object_list *l)
{
    for (size_t i = 0; i < l->count; i++)
        kube_object_unref(l->items[i]);
    free(l->items);
    *l = (struct kube_object_list){0};
}
