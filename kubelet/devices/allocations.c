/* Records are written to pods/<uid>/allocations.json before the pod's sandbox is made, so they
 * survive restarts and end with the pod's directory. An init container has ended before the next
 * container starts, so later containers of its pod get its devices and CPUs first.
 * https://kubernetes.io/docs/concepts/policy/node-resource-managers/ */
#include "kubelet/devices/allocations.h"
#include <dirent.h>
#include <pthread.h>
#include <string.h>
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/api/quantity.h"
#include "common/linux/file_fault.h"

struct allocations {
    struct allocations_options options;
    pthread_mutex_t choosing; /* held while one pod is served, also during calls to plugins */
    pthread_mutex_t lock;     /* guards records */
    cJSON *records;           /* by pod UID */
};

static char *record_path(const struct allocations *all, const char *pod_uid)
{
    return mem_printf("%s/pods/%s/allocations.json", all->options.root_dir, pod_uid);
}

/* A record that cannot be read is not missing: its devices and CPUs would be given out twice. */
static bool read_records(struct allocations *all, struct error **err)
{
    cleanup_free char *pods = mem_printf("%s/pods", all->options.root_dir);
    struct dirent **entries = NULL;
    int count = scandir(pods, &entries, NULL, NULL), code = count < 0 ? errno : 0;
    for (int i = 0; i < count; free(entries[i++])) {
        cleanup_free char *path = record_path(all, entries[i]->d_name);
        cleanup_buf struct buf text = {0};
        cleanup_error struct error *failure = NULL;
        cJSON *record = buf_read_file(&text, path, &failure)
                            ? json_parse(buf_str(&text), text.len, NULL)
                            : NULL;
        if (record)
            json_map_set(all->records, entries[i]->d_name, record);
        else if (failure && file_error_is_fault(failure->errno_value))
            code = failure->errno_value;
    }
    free(entries);
    if (file_error_is_fault(code))
        error_set_errno(err, code, "read the pods' allocations in %s", pods);
    return !file_error_is_fault(code);
}

struct allocations *allocations_new(const struct allocations_options *o, struct error **err)
{
    struct allocations *all = mem_alloc(sizeof *all);
    *all = (struct allocations){*o, PTHREAD_MUTEX_INITIALIZER, PTHREAD_MUTEX_INITIALIZER,
                                cJSON_CreateObject()};
    if (read_records(all, err))
        return all;
    cJSON_Delete(all->records);
    free(all);
    return NULL;
}

cJSON *allocations_of(struct allocations *all, const char *pod_uid)
{
    if (!all)
        return NULL;
    pthread_mutex_lock(&all->lock);
    const cJSON *record = json_get(all->records, pod_uid);
    cJSON *copy = record ? json_dup(record) : NULL;
    pthread_mutex_unlock(&all->lock);
    return copy;
}

cJSON *allocations_holders(struct allocations *all)
{
    cJSON *uids = cJSON_CreateArray();
    if (!all)
        return uids;
    const cJSON *record;
    pthread_mutex_lock(&all->lock);
    cJSON_ArrayForEach (record, all->records)
        json_append_str(uids, record->string);
    pthread_mutex_unlock(&all->lock);
    return uids;
}

void allocations_release(struct allocations *all, const char *pod_uid)
{
    if (!all)
        return;
    pthread_mutex_lock(&all->lock);
    cleanup_json cJSON *record = cJSON_DetachItemFromObjectCaseSensitive(all->records, pod_uid);
    pthread_mutex_unlock(&all->lock);
    if (record)
        all->options.changed(all->options.userdata);
}

/* --- what is free --- */

static void remove_cpus(cpu_set_t *from, const cpu_set_t *cpus)
{
    cpu_set_t common;
    CPU_AND(&common, from, cpus);
    CPU_XOR(from, from, &common);
}

static void find_shared_cpus(struct allocations *all, cpu_set_t *out)
{
    *out = all->options.topology->online;
    const cJSON *record, *grants;
    pthread_mutex_lock(&all->lock);
    cJSON_ArrayForEach (record, all->records)
        cJSON_ArrayForEach (grants, record) {
            cpu_set_t own;
            if (cpus_parse(json_str_or(grants, "cpu.cpus", ""), &own))
                remove_cpus(out, &own);
        }
    pthread_mutex_unlock(&all->lock);
}

char *allocations_shared_cpus(struct allocations *all)
{
    if (!all || !all->options.topology)
        return NULL;
    cpu_set_t shared;
    find_shared_cpus(all, &shared);
    return cpus_format(&shared);
}

cJSON *allocations_allocatable(struct allocations *all, cpu_set_t *cpus)
{
    CPU_ZERO(cpus);
    if (all && all->options.topology) {
        *cpus = all->options.topology->online;
        remove_cpus(cpus, &all->options.reserved_cpus);
    }
    return all ? device_plugins_healthy(all->options.plugins) : NULL;
}

static void remove_id(cJSON *ids, const char *id)
{
    cJSON *item = ids ? ids->child : NULL;
    while (item && strcmp(item->valuestring, id) != 0)
        item = item->next;
    if (item)
        cJSON_Delete(cJSON_DetachItemViaPointer(ids, item));
}

/* {resource: IDs} of the healthy devices that no pod has. */
static cJSON *find_free_devices(struct allocations *all)
{
    cJSON *free_ids = device_plugins_healthy(all->options.plugins);
    const cJSON *record, *grants, *grant, *id;
    pthread_mutex_lock(&all->lock);
    cJSON_ArrayForEach (record, all->records)
        cJSON_ArrayForEach (grants, record)
            cJSON_ArrayForEach (grant, grants)
                cJSON_ArrayForEach (id, json_get(grant, "ids"))
                    if (cJSON_IsString(id))
                        remove_id(json_get(free_ids, grant->string), id->valuestring);
    pthread_mutex_unlock(&all->lock);
    return free_ids;
}

/* --- choosing --- */

/* What one pod's containers can get: what is free, and what its init containers had. */
struct supply {
    cJSON *free_ids, *reusable_ids;
    cpu_set_t free_cpus, reusable_cpus;
};

static int exclusive_cpu_count(const struct allocations *all, const cJSON *pod,
                               const cJSON *container)
{
    int64_t milli = container_resource(container, false, "cpu");
    bool exclusive = all->options.topology && milli > 0 && milli % 1000 == 0 &&
                     !strcmp(pod_qos_class(pod), "Guaranteed");
    return !exclusive ? 0 : milli / 1000 > CPU_SETSIZE ? CPU_SETSIZE + 1 : (int)(milli / 1000);
}

static int64_t device_count(const struct allocations *all, const cJSON *pod, const cJSON *limit)
{
    const cJSON *mapping; /* a DRA driver may have taken a plugin's resource over */
    cJSON_ArrayForEach (mapping,
                        json_path(pod, "status.extendedResourceClaimStatus.requestMappings"))
        if (!strcmp(json_str_or(mapping, "resourceName", ""), limit->string))
            return 0;
    return strchr(limit->string, '/') && device_plugins_own(all->options.plugins, limit->string)
               ? quantity_text_value(cJSON_GetStringValue(limit))
               : 0;
}

static cJSON *grant_cpus(const struct allocations *all, struct supply *s, int count, bool is_init,
                         struct error **err)
{
    cpu_set_t taken;
    CPU_ZERO(&taken);
    int reusable = CPU_COUNT(&s->reusable_cpus), reused = reusable < count ? reusable : count;
    cpus_take(all->options.topology, &s->reusable_cpus, reused, &taken);
    if (!cpus_take(all->options.topology, &s->free_cpus, count - reused, &taken)) {
        error_setf(err, "not enough cpus available to satisfy request: requested=%d, available=%d",
                   count, reused + CPU_COUNT(&s->free_cpus));
        return NULL;
    }
    if (is_init)
        CPU_OR(&s->reusable_cpus, &s->reusable_cpus, &taken);
    cleanup_free char *text = cpus_format(&taken);
    cJSON *grant = cJSON_CreateObject();
    json_set_str(grant, "cpus", text);
    return grant;
}

/* Moves IDs from the front of `from` until `to` has count of them. */
static void fill_ids(cJSON *to, cJSON *from, int count)
{
    for (int missing = count - cJSON_GetArraySize(to); missing > 0 && from && from->child;
         missing--)
        cJSON_AddItemToArray(to, cJSON_DetachItemViaPointer(from, from->child));
}

static void take_preferred(const struct allocations *all, const char *resource, cJSON *free_ids,
                           int count, cJSON *ids)
{
    cleanup_json cJSON *available = json_dup(free_ids);
    const cJSON *id;
    cJSON_ArrayForEach (id, ids)
        json_append_str(available, id->valuestring);
    cleanup_json cJSON *preferred =
        device_plugin_prefer(all->options.plugins, resource, available, ids, count);
    cJSON_ArrayForEach (id, preferred) {
        if (cJSON_GetArraySize(ids) < count && json_has_str(free_ids, id->valuestring)) {
            json_append_str(ids, id->valuestring);
            remove_id(free_ids, id->valuestring);
        }
    }
}

static cJSON *grant_devices(const struct allocations *all, struct supply *s, const char *resource,
                            int64_t count, bool is_init, struct error **err)
{
    cJSON *free_ids = json_get(s->free_ids, resource);
    if (!json_get(s->reusable_ids, resource))
        json_map_set(s->reusable_ids, resource, cJSON_CreateArray());
    cJSON *reusable = json_get(s->reusable_ids, resource);
    int available = cJSON_GetArraySize(free_ids) + cJSON_GetArraySize(reusable);
    cleanup_json cJSON *healthy = device_plugins_healthy(all->options.plugins);
    if (!cJSON_GetArraySize(json_get(healthy, resource))) {
        error_setf(err, "no healthy devices present; cannot allocate unhealthy devices %s",
                   resource);
        return NULL;
    }
    if (count > available) {
        error_setf(err,
                   "requested number of devices unavailable for %s. Requested: %lld, Available: %d",
                   resource, (long long)count, available);
        return NULL;
    }
    cleanup_json cJSON *ids = cJSON_CreateArray();
    fill_ids(ids, reusable, (int)count);
    if (cJSON_GetArraySize(ids) < count)
        take_preferred(all, resource, free_ids, (int)count, ids);
    fill_ids(ids, free_ids, (int)count);
    const cJSON *id;
    cJSON_ArrayForEach (id, ids)
        if (is_init)
            json_append_str(reusable, id->valuestring);
    cJSON *grant = device_plugin_allocate(all->options.plugins, resource, ids, err);
    if (!grant)
        error_wrap(err, "%s", resource);
    return grant;
}

static bool grant_container(const struct allocations *all, struct supply *s, const cJSON *pod,
                            const struct pod_container *c, cJSON *grants, struct error **err)
{
    bool is_init = c->kind == CONTAINER_INIT;
    int cpus = exclusive_cpu_count(all, pod, c->spec);
    cJSON *grant = NULL;
    if (cpus && !(grant = grant_cpus(all, s, cpus, is_init, err)))
        return false;
    if (grant)
        json_map_set(grants, "cpu", grant);
    const cJSON *limit;
    cJSON_ArrayForEach (limit, json_path(c->spec, "resources.limits")) {
        int64_t count = device_count(all, pod, limit);
        if (count <= 0)
            continue;
        if (!(grant = grant_devices(all, s, limit->string, count, is_init, err)))
            return false;
        json_map_set(grants, limit->string, grant);
    }
    return true;
}

static bool allocate_pod(struct allocations *all, const cJSON *pod,
                         const struct pod_container_list *containers, struct error **err)
{
    cleanup_json cJSON *free_ids = find_free_devices(all), *reusable_ids = cJSON_CreateObject();
    struct supply supply = {.free_ids = free_ids, .reusable_ids = reusable_ids};
    if (all->options.topology) {
        find_shared_cpus(all, &supply.free_cpus);
        remove_cpus(&supply.free_cpus, &all->options.reserved_cpus);
    }
    cleanup_json cJSON *record = cJSON_CreateObject();
    for (size_t i = 0; i < containers->count; i++) {
        cJSON *grants = cJSON_CreateObject();
        json_map_set(record, containers->items[i].name, grants);
        if (!grant_container(all, &supply, pod, &containers->items[i], grants, err)) {
            error_set_reason(*err, ALLOCATION_REFUSED);
            return false;
        }
    }
    const char *uid = json_str_or(pod, "metadata.uid", "");
    cleanup_free char *path = record_path(all, uid), *text = json_text(record);
    if (!buf_write_file_atomic(path, text, strlen(text), 0600, err))
        return false;
    pthread_mutex_lock(&all->lock);
    json_map_set(all->records, uid, json_dup(record));
    pthread_mutex_unlock(&all->lock);
    return true;
}

static bool needs_allocation(const struct allocations *all, const cJSON *pod,
                             const struct pod_container_list *containers)
{
    for (size_t i = 0; i < containers->count; i++) {
        const cJSON *spec = containers->items[i].spec, *limit;
        if (exclusive_cpu_count(all, pod, spec))
            return true;
        cJSON_ArrayForEach (limit, json_path(spec, "resources.limits"))
            if (device_count(all, pod, limit) > 0)
                return true;
    }
    return false;
}

/* After a reboot, a pod waits until the plugins have found its devices again. */
static bool check_devices_healthy(struct allocations *all, const cJSON *record, struct error **err)
{
    cleanup_json cJSON *healthy = device_plugins_healthy(all->options.plugins);
    const cJSON *grants, *grant, *id;
    cJSON_ArrayForEach (grants, record)
        cJSON_ArrayForEach (grant, grants)
            cJSON_ArrayForEach (id, json_get(grant, "ids")) {
                if (!cJSON_IsString(id) ||
                    json_has_str(json_get(healthy, grant->string), id->valuestring))
                    continue;
                error_setf(err, "the device %s of %s is not healthy, or its plugin is not running",
                           id->valuestring, grant->string);
                return false;
            }
    return true;
}

bool allocations_ensure(struct allocations *all, const cJSON *pod, struct error **err)
{
    if (!all)
        return true;
    cleanup_json cJSON *record = allocations_of(all, json_str_or(pod, "metadata.uid", ""));
    if (record)
        return check_devices_healthy(all, record, err);
    cleanup_pod_containers struct pod_container_list containers = {0};
    pod_containers(pod, &containers);
    if (!needs_allocation(all, pod, &containers))
        return true;
    pthread_mutex_lock(&all->choosing);
    bool ok = allocate_pod(all, pod, &containers, err);
    pthread_mutex_unlock(&all->choosing);
    if (ok)
        all->options.changed(all->options.userdata);
    return ok;
}

/* --- starting a container --- */

static bool is_mounted(const struct translate_mounts *mounts, const char *path)
{
    for (size_t i = 0; i < mounts->count; i++)
        if (!strcmp(mounts->items[i].container_path, path))
            return true;
    return false;
}

static void inject_paths(const cJSON *paths, bool devices, struct translate_mounts *mounts)
{
    const cJSON *path;
    cJSON_ArrayForEach (path, paths) {
        const char *target = json_str_or(path, "container", "");
        if (is_mounted(mounts, target))
            continue;
        translate_mounts_add(mounts, json_str_or(path, "host", ""), target,
                             json_bool(path, "readOnly", false), NULL);
        mounts->items[mounts->count - 1].device = devices;
        mounts->items[mounts->count - 1].permissions = json_str(path, "permissions");
    }
}

bool allocations_inject(struct allocations *all, const cJSON *grants, struct env_list *env,
                        struct translate_mounts *mounts, cJSON *cdi, cJSON *annotations,
                        struct error **err)
{
    const cJSON *grant, *item;
    cJSON_ArrayForEach (grant, grants) {
        if (json_bool(grant, "preStart", false) &&
            !device_plugin_pre_start(all->options.plugins, grant->string, json_get(grant, "ids"),
                                     err)) {
            error_wrap(err, "device plugin PreStartContainer rpc failed for %s", grant->string);
            return false;
        }
        cJSON_ArrayForEach (item, json_get(grant, "envs"))
            if (cJSON_IsString(item) && !env_get(env, item->string))
                env_set(env, item->string, item->valuestring);
        cJSON_ArrayForEach (item, json_get(grant, "annotations"))
            json_map_set(annotations, item->string, json_dup(item));
        cJSON_ArrayForEach (item, json_get(grant, "cdi"))
            if (cJSON_IsString(item) && !json_has_str(cdi, item->valuestring))
                json_append_str(cdi, item->valuestring);
        inject_paths(json_get(grant, "mounts"), false, mounts);
        inject_paths(json_get(grant, "devices"), true, mounts);
    }
    return true;
}
