/* resource.k8s.io/v1beta1 differs from v1 in two places: a device's fields are inside `basic`, and
 * a request's fields are not inside `exactly`. */
#include "apiserver/kinds/dra.h"
#include "apiserver/kinds/kind.h"

static void move_members(cJSON *from, cJSON *to, const char *except)
{
    for (cJSON *member = cJSON_IsObject(from) ? from->child : NULL, *next; member; member = next) {
        next = member->next;
        if (!one_of(member->string, except))
            cJSON_AddItemToArray(to, cJSON_DetachItemViaPointer(from, member));
    }
}

static void flatten(cJSON *object, const char *name)
{
    cleanup_json cJSON *inner = cJSON_DetachItemViaPointer(object, json_get(object, name));
    move_members(inner, object, "");
}

static cJSON *requests_of(const cJSON *object)
{
    cJSON *of_claim = json_path(object, "spec.devices.requests");
    return of_claim ? of_claim : json_path(object, "spec.spec.devices.requests");
}

static cJSON *devices_of(const cJSON *object)
{
    cJSON *devices = json_path(object, "spec.devices");
    return cJSON_IsArray(devices) ? devices : NULL;
}

static cJSON *convert_to_v1(const struct resource *to, const cJSON *object)
{
    (void)to;
    cJSON *copy = json_dup(object);
    json_map_set_str(copy, "apiVersion", "resource.k8s.io/v1");
    EACH (device, devices_of(copy))
        flatten(device, "basic");
    EACH (request, requests_of(copy)) {
        if (!cJSON_IsObject(request))
            continue;
        if (!*text_of(request, "deviceClassName"))
            json_remove(request, "deviceClassName");
        cJSON *exactly = json_ensure_object(request, "exactly");
        move_members(request, exactly, "name,firstAvailable,exactly");
        if (!exactly->child)
            json_remove(request, "exactly");
    }
    return copy;
}

static cJSON *convert_from_v1(const struct resource *to, const cJSON *object)
{
    (void)to;
    cJSON *copy = json_dup(object);
    json_map_set_str(copy, "apiVersion", "resource.k8s.io/v1beta1");
    EACH (device, devices_of(copy))
        if (cJSON_IsObject(device))
            move_members(device, json_ensure_object(device, "basic"), "name,basic");
    EACH (request, requests_of(copy)) {
        flatten(request, "exactly");
        if (cJSON_IsObject(request) && !json_get(request, "deviceClassName"))
            json_map_set_str(request, "deviceClassName", "");
    }
    return copy;
}

void dra_use_v1beta1(struct resource *r)
{
    r->from_stored = convert_from_v1;
    r->to_stored = convert_to_v1;
    r->validate_as_stored = true;
}
