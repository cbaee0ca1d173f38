/* Arithmetic on resource lists, and a pod's effective requests. CPU, memory, ephemeral storage and
 * pods have fields of their own; every other resource is a named scalar in a sorted list, zero when
 * absent. Sums saturate, so that a huge request cannot wrap around and fit. */
#include "scheduler/records/resources.h"
#include <stdlib.h>
#include <string.h>
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/api/quantity.h"
#include "common/base/strmap.h"

#define DEFAULT_CPU    100
#define DEFAULT_MEMORY (INT64_C(200) << 20)

/* Sets *index to where the name is, or belongs. */
static bool find_scalar(const struct resources *r, const char *name, size_t *index)
{
    size_t low = 0, high = r->scalar_count;
    while (low < high) {
        *index = low + (high - low) / 2;
        int order = strcmp(r->scalars[*index].name, name);
        if (!order)
            return true;
        if (order < 0)
            low = *index + 1;
        else
            high = *index;
    }
    *index = low;
    return false;
}

static int64_t *scalar_at(struct resources *r, const char *name)
{
    size_t i;
    if (!find_scalar(r, name, &i)) {
        ARRAY_GROW(r->scalars, r->scalar_count);
        memmove(&r->scalars[i + 1], &r->scalars[i], (r->scalar_count++ - i) * sizeof(*r->scalars));
        r->scalars[i] = (struct scalar){mem_strdup(name), 0};
    }
    return &r->scalars[i].value;
}

static int64_t not_negative(int64_t amount)
{
    return amount < 0 ? 0 : amount;
}

void resources_from_json(struct resources *r, const cJSON *list)
{
    const cJSON *item;
    cJSON_ArrayForEach (item, list) {
        /* The API writes quantities as strings, but clients may send numbers. */
        char number[32];
        const char *text = item->valuestring;
        if (!item->string)
            return; /* no map */
        if (cJSON_IsNumber(item)) {
            snprintf(number, sizeof(number), "%.15g", item->valuedouble);
            text = number;
        } else if (!cJSON_IsString(item)) {
            continue;
        }
        const char *name = item->string;
        if (!strcmp(name, "cpu"))
            r->cpu = not_negative(quantity_text_milli(text));
        else if (!strcmp(name, "memory"))
            r->memory = not_negative(quantity_text_value(text));
        else if (!strcmp(name, "ephemeral-storage"))
            r->ephemeral_storage = not_negative(quantity_text_value(text));
        else if (!strcmp(name, "pods"))
            r->pods = not_negative(quantity_text_value(text));
        else
            *scalar_at(r, name) = not_negative(quantity_text_value(text));
    }
}

void resources_add(struct resources *r, const struct resources *other)
{
    r->cpu = saturating_add(r->cpu, other->cpu);
    r->memory = saturating_add(r->memory, other->memory);
    r->ephemeral_storage = saturating_add(r->ephemeral_storage, other->ephemeral_storage);
    r->pods = saturating_add(r->pods, other->pods);
    for (size_t i = 0; i < other->scalar_count; i++) {
        int64_t *v = scalar_at(r, other->scalars[i].name);
        *v = saturating_add(*v, other->scalars[i].value);
    }
}

#define RAISE(to, from)                                                                            \
    do {                                                                                           \
        if ((from) > (to))                                                                         \
            (to) = (from);                                                                         \
    } while (0)

void resources_max(struct resources *r, const struct resources *other)
{
    RAISE(r->cpu, other->cpu);
    RAISE(r->memory, other->memory);
    RAISE(r->ephemeral_storage, other->ephemeral_storage);
    RAISE(r->pods, other->pods);
    for (size_t i = 0; i < other->scalar_count; i++) {
        int64_t *v = scalar_at(r, other->scalars[i].name);
        RAISE(*v, other->scalars[i].value);
    }
}

int64_t resources_scalar(const struct resources *r, const char *name)
{
    size_t i;
    return find_scalar(r, name, &i) ? r->scalars[i].value : 0;
}

bool resources_subtract(struct resources *r, const struct resources *other)
{
    bool is_exact = r->cpu < INT64_MAX && r->memory < INT64_MAX && r->ephemeral_storage < INT64_MAX;
    r->cpu -= other->cpu;
    r->memory -= other->memory;
    r->ephemeral_storage -= other->ephemeral_storage;
    r->pods -= other->pods;
    if (!other->scalar_count)
        return is_exact;
    size_t kept = 0;
    for (size_t i = 0; i < r->scalar_count; i++) {
        struct scalar s = r->scalars[i];
        is_exact &= s.value < INT64_MAX;
        s.value -= resources_scalar(other, s.name);
        if (s.value)
            r->scalars[kept++] = s;
        else
            free(s.name);
    }
    r->scalar_count = kept;
    return is_exact;
}

void resources_clear(struct resources *r)
{
    for (size_t i = 0; i < r->scalar_count; i++)
        free(r->scalars[i].name);
    free(r->scalars);
    *r = (struct resources){0};
}

bool resources_equal(const struct resources *a, const struct resources *b)
{
    if (a->cpu != b->cpu || a->memory != b->memory ||
        a->ephemeral_storage != b->ephemeral_storage || a->pods != b->pods ||
        a->scalar_count != b->scalar_count)
        return false;
    for (size_t i = 0; i < a->scalar_count; i++)
        if (resources_scalar(b, a->scalars[i].name) != a->scalars[i].value)
            return false;
    return true;
}

bool container_is_sidecar(const cJSON *init_container)
{
    return !strcmp(json_str_or(init_container, "restartPolicy", ""), "Always");
}

/* What the kubelet reports about the resources of a pod's containers. */
struct resize {
    struct strmap statuses; /* by container name; only those that report resources */
    bool infeasible;        /* the spec will never be applied */
};

static void resize_from_status(struct resize *resize, const cJSON *status)
{
    static const char *const lists[] = {"containerStatuses", "initContainerStatuses"};
    const cJSON *item;
    for (size_t i = 0; i < ARRAY_LEN(lists); i++)
        cJSON_ArrayForEach (item, json_get(status, lists[i]))
            if (cJSON_IsObject(json_get(item, "resources")))
                strmap_put(&resize->statuses, json_str_or(item, "name", ""), item);
    cJSON_ArrayForEach (item, json_get(status, "conditions"))
        resize->infeasible |= !strcmp(json_str_or(item, "reason", ""), "Infeasible");
}

/* While a container or a whole pod is being resized, it holds the larger of its old and new
 * requests. */
static void held_requests(struct resources *r, const cJSON *requests, const cJSON *status,
                          const struct resize *resize, bool nonzero)
{
    const cJSON *lists[] = {
        status && resize->infeasible ? NULL : requests,
        json_path(status, "resources.requests"),
        json_get(status, "allocatedResources"),
    };
    bool has_cpu = false, has_memory = false;
    for (size_t i = 0; i < ARRAY_LEN(lists); i++) {
        struct resources listed = {0};
        resources_from_json(&listed, lists[i]);
        resources_max(r, &listed);
        resources_clear(&listed);
        has_cpu |= json_get(lists[i], "cpu") != NULL;
        has_memory |= json_get(lists[i], "memory") != NULL;
    }
    if (nonzero && !has_cpu)
        r->cpu = DEFAULT_CPU;
    if (nonzero && !has_memory)
        r->memory = DEFAULT_MEMORY;
}

static void container_requests(struct resources *r, const cJSON *container,
                               const struct resize *resize, bool nonzero)
{
    held_requests(r, json_path(container, "resources.requests"),
                  strmap_get(&resize->statuses, json_str(container, "name")), resize, nonzero);
}

void resources_of_pod(struct resources *r, const cJSON *pod, bool nonzero)
{
    const cJSON *spec = json_get(pod, "spec"), *container;
    struct resize resize = {0};
    resize_from_status(&resize, json_get(pod, "status"));
    cJSON_ArrayForEach (container, json_get(spec, "containers")) {
        struct resources one = {0};
        container_requests(&one, container, &resize, nonzero);
        resources_add(r, &one);
        resources_clear(&one);
    }
    /* Init containers run one after the other, beside the sidecars started before them. */
    struct resources sidecars = {0}, peak = {0};
    cJSON_ArrayForEach (container, json_get(spec, "initContainers")) {
        struct resources one = {0};
        container_requests(&one, container, &resize, nonzero);
        if (container_is_sidecar(container)) {
            resources_add(r, &one);
            resources_add(&sidecars, &one);
            resources_max(&peak, &sidecars);
        } else {
            resources_add(&one, &sidecars);
            resources_max(&peak, &one);
        }
        resources_clear(&one);
    }
    resources_max(r, &peak);
    resources_clear(&peak);
    resources_clear(&sidecars);
    strmap_clear(&resize.statuses, NULL);

    /* Requests of the pod as a whole replace the containers' sums, for the resources that it names.
     */
    const cJSON *pod_level = json_path(spec, "resources.requests");
    if (pod_level) {
        const cJSON *pod_status =
            json_path(pod, "status.resources") ? json_get(pod, "status") : NULL;
        struct resources whole = {0};
        held_requests(&whole, pod_level, pod_status, &resize, false);
        if (json_get(pod_level, "cpu"))
            r->cpu = whole.cpu;
        if (json_get(pod_level, "memory"))
            r->memory = whole.memory;
        for (size_t i = 0; i < whole.scalar_count; i++)
            if (json_get(pod_level, whole.scalars[i].name))
                *scalar_at(r, whole.scalars[i].name) = whole.scalars[i].value;
        resources_clear(&whole);
    }
    struct resources overhead = {0};
    resources_from_json(&overhead, json_get(spec, "overhead"));
    resources_add(r, &overhead);
    resources_clear(&overhead);
    r->pods = 1;
}
