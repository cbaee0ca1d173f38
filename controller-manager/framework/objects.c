/* The controllers' accessors for API objects as JSON, and pods made from templates. Templates are
 * hashed and compared as canonical JSON, so the order of members and nulls do not matter. The hash
 * has the form of Kubernetes' pod-template-hash, but not the same value. */
#include "controller-manager/framework/objects.h"
#include <stdlib.h>
#include <string.h>
#include "common/json/json.h"
#include "common/base/fnv.h"
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "common/base/text.h"
#include "common/base/timefmt.h"
#include "controller-manager/framework/template_compare.h"

/* Characters of Kubernetes' generated names: no vowels and no look-alikes, so that no words come
 * out. */
static const char safe_alphabet[] = "bcdfghjklmnpqrstvwxz2456789";

/* --- metadata --- */

static const cJSON *meta(const cJSON *o)
{
    return json_get(o, "metadata");
}

static const char *string_member(const cJSON *o, const char *key, const char *otherwise)
{
    const cJSON *item = json_get(o, key);
    return cJSON_IsString(item) ? item->valuestring : otherwise;
}

const char *meta_name(const cJSON *o)
{
    return string_member(meta(o), "name", "");
}

const char *meta_ns(const cJSON *o)
{
    return string_member(meta(o), "namespace", "");
}

const char *meta_uid(const cJSON *o)
{
    return string_member(meta(o), "uid", "");
}

const char *meta_annotation(const cJSON *o, const char *key)
{
    return json_map_str(json_get(meta(o), "annotations"), key);
}

void meta_set_annotation(cJSON *o, const char *key, const char *value)
{
    json_map_set_str(json_ensure_object(o, "metadata.annotations"), key, value);
}

void map_remove(cJSON *map, const char *key)
{
    cJSON *item = json_get(map, key);
    if (item)
        cJSON_Delete(cJSON_DetachItemViaPointer(map, item));
}

const cJSON *meta_labels(const cJSON *o)
{
    return json_get(meta(o), "labels");
}

int64_t json_time(const cJSON *o, const char *dotted, int64_t otherwise)
{
    const char *text = json_str(o, dotted);
    int64_t micros;
    return text && time_parse(text, &micros) ? micros / 1000000 : otherwise;
}

int64_t meta_created(const cJSON *o)
{
    return json_time(o, "metadata.creationTimestamp", 0);
}

bool meta_deleting(const cJSON *o)
{
    return cJSON_IsString(json_get(meta(o), "deletionTimestamp"));
}

bool meta_has_finalizer(const cJSON *o, const char *finalizer)
{
    return json_has_str(json_get(meta(o), "finalizers"), finalizer);
}

int64_t meta_generation(const cJSON *o)
{
    return json_int(meta(o), "generation", 0);
}

unsigned long long meta_version(const cJSON *o)
{
    return strtoull(string_member(meta(o), "resourceVersion", "0"), NULL, 10);
}

char *time_now_text(char out[40])
{
    return time_format(time_now_seconds(), out);
}

/* --- ownership --- */

const cJSON *controller_ref(const cJSON *o)
{
    const cJSON *ref;
    cJSON_ArrayForEach(
        ref, json_get(meta(o),
                      "ownerReferences")) if (cJSON_IsTrue(json_get(ref, "controller"))) return ref;
    return NULL;
}

const char *controller_uid(const cJSON *o)
{
    return string_member(controller_ref(o), "uid", NULL);
}

cJSON *controller_ref_new(const char *api_version, const char *kind, const cJSON *owner)
{
    cJSON *ref = cJSON_CreateObject();
    json_map_set_str(ref, "apiVersion", api_version);
    json_map_set_str(ref, "kind", kind);
    json_map_set_str(ref, "name", meta_name(owner));
    json_map_set_str(ref, "uid", meta_uid(owner));
    json_map_set(ref, "controller", cJSON_CreateTrue());
    json_map_set(ref, "blockOwnerDeletion", cJSON_CreateTrue());
    return ref;
}

char *children_index_value(const char *ns, const char *owner_uid)
{
    return owner_uid ? mem_printf("%s/%s", ns, owner_uid) : mem_strdup(ns);
}

void children_of(struct informer *children, const cJSON *owner, struct kube_object_list *out)
{
    cleanup_free char *value = children_index_value(meta_ns(owner), meta_uid(owner));
    informer_by_index(children, "controller", value, out);
}

void object_list_add(struct kube_object_list *l, struct kube_object *o)
{
    ARRAY_GROW(l->items, l->count);
    l->items[l->count++] = kube_object_ref(o);
}

/* --- conditions --- */

/* --- pods --- */

const char *pod_phase(const cJSON *pod)
{
    return string_member(json_get(pod, "status"), "phase", "");
}

bool pod_terminal(const cJSON *pod)
{
    const char *phase = pod_phase(pod);
    return strcmp(phase, "Succeeded") == 0 || strcmp(phase, "Failed") == 0;
}

bool pod_active(const cJSON *pod)
{
    return !pod_terminal(pod) && !meta_deleting(pod);
}

bool pod_ready(const cJSON *pod)
{
    return condition_is(pod, "Ready", "True");
}

bool pod_marked_for_deletion(const cJSON *pod)
{
    const cJSON *c = condition_of(pod, "DisruptionTarget");
    return strcmp(json_str_or(c, "status", ""), "True") == 0 &&
           strcmp(json_str_or(c, "reason", ""), "TerminationByKubelet") != 0;
}

int64_t pod_available_in(const cJSON *pod, int64_t min_ready_seconds, int64_t now)
{
    const cJSON *c = condition_of(pod, "Ready");
    if (!c || strcmp(string_member(c, "status", ""), "True") != 0)
        return -1;
    if (min_ready_seconds <= 0)
        return 0;
    int64_t since = json_time(c, "lastTransitionTime", now);
    int64_t left = since + min_ready_seconds - now;
    return left > 0 ? left : 0;
}

bool pod_available(const cJSON *pod, int64_t min_ready_seconds, int64_t now)
{
    return pod_available_in(pod, min_ready_seconds, now) == 0;
}

cJSON *pod_from_template(const cJSON *owner, const char *api_version, const char *kind)
{
    return pod_from_any_template(json_path(owner, "spec.template"), owner, api_version, kind);
}

cJSON *pod_from_any_template(const cJSON *template, const cJSON *owner, const char *api_version,
                             const char *kind)
{
    cJSON *pod = cJSON_CreateObject();
    json_map_set_str(pod, "apiVersion", "v1");
    json_map_set_str(pod, "kind", "Pod");
    cJSON *m = json_ensure_object(pod, "metadata");
    enum { LONGEST_NAME = 253 };
    cleanup_free char *prefix = mem_printf(strlen(meta_name(owner)) < LONGEST_NAME ? "%s-" : "%s", meta_name(owner));
    json_map_set_str(m, "generateName", prefix);
    json_map_set_str(m, "namespace", meta_ns(owner));
    static const char *const copied[] = {"labels", "annotations", "finalizers"};
    for (size_t i = 0; i < ARRAY_LEN(copied); i++) {
        const cJSON *from = json_get(meta(template), copied[i]);
        if (from && !cJSON_IsNull(from))
            json_map_set(m, copied[i], json_dup(from));
    }
    cJSON_AddItemToArray(json_ensure_array(pod, "metadata.ownerReferences"),
                         controller_ref_new(api_version, kind, owner));
    const cJSON *spec = json_get(template, "spec");
    json_map_set(pod, "spec", spec ? json_dup(spec) : cJSON_CreateObject());
    return pod;
}

/* --- pod templates --- */

static void print_canonical(const cJSON *o, struct buf *b)
{
    if (cJSON_IsObject(o)) {
        int n = cJSON_GetArraySize(o), used = 0;
        cleanup_free const cJSON **members = mem_alloc(((size_t)n + 1) * sizeof(*members));
        const cJSON *c;
        cJSON_ArrayForEach(c, o) if (!cJSON_IsNull(c) && c->string) members[used++] = c;
        array_sort(members, (size_t)used, sizeof(*members), json_compare_keys);
        buf_addc(b, '{');
        for (int i = 0; i < used; i++) {
            if (i)
                buf_addc(b, ',');
            json_print_string(members[i]->string, strlen(members[i]->string), b);
            buf_addc(b, ':');
            print_canonical(members[i], b);
        }
        buf_addc(b, '}');
    } else if (cJSON_IsArray(o)) {
        const cJSON *c;
        bool first = true;
        buf_addc(b, '[');
        cJSON_ArrayForEach(c, o)
        {
            if (!first)
                buf_addc(b, ',');
            first = false;
            print_canonical(c, b);
        }
        buf_addc(b, ']');
    } else {
        json_print(o, b);
    }
}

char *json_canonical_text(const cJSON *o)
{
    struct buf b = {0};
    print_canonical(o, &b);
    return buf_take(&b);
}

char *pod_template_hash(const cJSON *pod_template, int64_t collision_count)
{
    cleanup_free char *text = json_canonical_text(pod_template);
    uint32_t h = fnv32(FNV32_START, text, strlen(text));
    if (collision_count >= 0) {
        uint64_t n = (uint64_t)collision_count;
        unsigned char bytes[8];
        for (int i = 0; i < 8; i++)
            bytes[i] = (unsigned char)(n >> (8 * i));
        h = fnv32(h, bytes, sizeof(bytes));
    }
    char *out = mem_printf("%u", h);
    for (char *p = out; *p; p++)
        *p = safe_alphabet[(unsigned char)*p % (sizeof(safe_alphabet) - 1)];
    return out;
}

static cJSON *without_hash(const cJSON *pod_template)
{
    cJSON *copy = json_dup(pod_template);
    cJSON *m = json_get(copy, "metadata");
    cJSON *labels = json_get(m, "labels");
    map_remove(labels, "pod-template-hash");
    static const char *const maps[] = {"labels", "annotations"};
    for (size_t i = 0; i < ARRAY_LEN(maps); i++) {
        cJSON *map = json_get(m, maps[i]);
        if (map && !map->child)
            cJSON_Delete(cJSON_DetachItemViaPointer(m, map));
    }
    return copy;
}

bool pod_template_equal(const cJSON *a, const cJSON *b)
{
    cleanup_json cJSON *x = without_hash(a);
    cleanup_json cJSON *y = without_hash(b);
    return templates_equivalent(x, y);
}

bool int_or_percent(const cJSON *value, int64_t total, bool round_up, int64_t *out)
{
    *out = 0;
    if (!value || cJSON_IsNull(value))
        return true;
    if (cJSON_IsNumber(value)) {
        *out = json_number_int(value);
        return true;
    }
    if (!cJSON_IsString(value))
        return false;
    char *end;
    long percent = strtol(value->valuestring, &end, 10);
    if (end == value->valuestring || strcmp(end, "%") != 0 || percent < 0 || percent > 1000000)
        return false;
    *out = (percent * total + (round_up ? 99 : 0)) / 100;
    return true;
}
