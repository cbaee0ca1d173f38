/* The only record of a pod's range is the file pods/<uid>/userns, in the format of Kubernetes'
 * kubelet, so that either kubelet can take over the other's pods. An allocation reads all these
 * files. Ranges are compared as intervals, so pods keep theirs when the settings change. */
#include "kubelet/pod/user_namespace.h"
#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <pthread.h>
#include <pwd.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>
#include "common/linux/durable.h"
#include "common/linux/id_map.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/linux/file_fault.h"

#define OWNER "kubelet" /* the user whose subordinate IDs are for pods */

/* The kernel does not accept the last 32-bit number as an ID. */
static bool is_valid(int64_t first, int64_t count)
{
    return first > 0 && count > 0 && first < UINT32_MAX && count <= UINT32_MAX - first;
}

/* --- the IDs that pods may have --- */

static bool is_owner(const char *name)
{
    if (strcmp(name, OWNER) == 0)
        return true;
    char *end, strings[4096];
    unsigned long uid = strtoul(name, &end, 10);
    struct passwd entry, *found = NULL;
    return *name && !*end && getpwnam_r(OWNER, &entry, strings, sizeof strings, &found) == 0 &&
           found && found->pw_uid == uid;
}

/* Returns -1 unless the whole text is a number. */
static int64_t parse_id(const char *text)
{
    char *end = NULL;
    int64_t id = text ? strtoll(text, &end, 10) : -1;
    return end && end != text && !*end ? id : -1;
}

/* Leaves *range empty if the file has no line for the owner. */
static bool read_subordinate_ids(const char *dir, const char *name, struct id_range *range,
                                 struct error **err)
{
    cleanup_free char *path = mem_printf("%s/%s", dir, name);
    cleanup_buf struct buf text = {0};
    if (file_may_exist(path) && !buf_read_file(&text, path, err))
        return false;
    char *rest = text.data;
    for (char *line; (line = strsep(&rest, "\n"));) {
        if (!is_owner(strsep(&line, ":")))
            continue;
        int64_t first = parse_id(strsep(&line, ":")), count = parse_id(line);
        if (range->count || !is_valid(first, count)) {
            error_setf(err, "%s must have only one line for the user " OWNER ", with a valid range",
                       path);
            return false;
        }
        *range = (struct id_range){(uint32_t)first, (uint32_t)count};
    }
    return true;
}

static bool read_pool(const struct user_namespace_options *options, struct id_range *pool,
                      struct error **err)
{
    uint32_t size = options->ids_per_pod;
    struct id_range users = {0}, groups = {0};
    if (!read_subordinate_ids(options->etc_dir, "subuid", &users, err) ||
        !read_subordinate_ids(options->etc_dir, "subgid", &groups, err))
        return false;
    if (users.first != groups.first || users.count != groups.count) {
        error_setf(err, "the user " OWNER " must have the same range in subuid and subgid");
        return false;
    }
    if (users.first % size || users.count % size) {
        error_setf(err,
                   "the start and the length of the subordinate IDs of the user " OWNER
                   " must be multiples of %" PRIu32,
                   size);
        return false;
    }
    *pool = users.count ? users : (struct id_range){size, UINT32_MAX - size};
    return true;
}

/* --- the pods' records --- */

static char *record_path(const struct user_namespace_options *options, const char *pod_uid)
{
    return mem_printf("%s/pods/%s/userns", options->root_dir, pod_uid);
}

/* Leaves *range empty if there is no record. A pod's directory may be removed at any time. */
static bool read_record(const char *path, struct id_range *range, struct error **err)
{
    *range = (struct id_range){0};
    cleanup_buf struct buf text = {0};
    if (!buf_read_file(&text, path, NULL) && !file_may_exist(path))
        return true;
    cleanup_json cJSON *record = json_parse(buf_str(&text), text.len, NULL);
    const cJSON *users = json_get(record, "uidMappings"), *mapping = cJSON_GetArrayItem(users, 0);
    int64_t first = json_int(mapping, "hostId", 0), count = json_int(mapping, "length", 0);
    if (cJSON_GetArraySize(users) != 1 || json_int(mapping, "containerId", 0) != 0 ||
        !json_equal(users, json_get(record, "gidMappings")) || !is_valid(first, count)) {
        error_setf(err, "invalid user namespace mappings file %s", path);
        return false;
    }
    *range = (struct id_range){(uint32_t)first, (uint32_t)count};
    return true;
}

static bool write_record(const char *path, struct id_range range, struct error **err)
{
    cleanup_free char *dir = mem_strndup(path, (size_t)(strrchr(path, '/') - path));
    cleanup_free char *mapping =
        mem_printf("[{\"hostId\":%" PRIu32 ",\"containerId\":0,\"length\":%" PRIu32 "}]",
                   range.first, range.count);
    cleanup_free char *text =
        mem_printf("{\"uidMappings\":%s,\"gidMappings\":%s}", mapping, mapping);
    return make_directories(dir, 0750, err) && durable_write(path, text, strlen(text), 0600, err);
}

/* --- allocation: the pool is divided into slots of ids_per_pod --- */

static bool mark_taken_slots(const struct user_namespace_options *options, struct id_range pool,
                             bool *taken, struct error **err)
{
    cleanup_free char *pods = mem_printf("%s/pods", options->root_dir);
    DIR *dir = opendir(pods);
    if (!dir) {
        error_set_errno(err, errno, "read %s", pods);
        return false;
    }
    int64_t size = options->ids_per_pod;
    bool ok = true;
    for (const struct dirent *entry; ok && (entry = readdir(dir));) {
        cleanup_free char *path = record_path(options, entry->d_name);
        struct id_range used;
        ok = read_record(path, &used, err);
        int64_t from = (int64_t)used.first - pool.first, to = from + used.count;
        for (int64_t slot = from < 0 ? 0 : from / size;
             slot < pool.count / size && slot * size < to; slot++)
            taken[slot] = true;
    }
    closedir(dir);
    return ok;
}

static bool find_free_range(const struct user_namespace_options *options, struct id_range *range,
                            struct error **err)
{
    struct id_range pool;
    if (!read_pool(options, &pool, err))
        return false;
    uint32_t size = options->ids_per_pod, slots = pool.count / size, start;
    cleanup_free bool *taken = mem_alloc(slots + 1);
    if (!mark_taken_slots(options, pool, taken, err))
        return false;
    /* A random start makes it unlikely that a pod inherits what the kernel keeps for a former
     * pod's users, such as keyrings. */
    if (getrandom(&start, sizeof start, GRND_NONBLOCK) != sizeof start)
        start = 0;
    for (uint32_t i = 0; i < slots; i++) {
        uint32_t slot = (start % slots + i) % slots;
        if (!taken[slot]) {
            *range = (struct id_range){pool.first + slot * size, size};
            return true;
        }
    }
    error_setf(err, "could not find an empty slot to allocate a user namespace");
    return false;
}

bool user_namespace_ensure(const struct user_namespace_options *options, const char *pod_uid,
                           struct id_range *range, struct error **err)
{
    static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
    cleanup_free char *path = record_path(options, pod_uid);
    pthread_mutex_lock(&lock);
    bool ok = read_record(path, range, err);
    if (ok && !range->count)
        ok = find_free_range(options, range, err) && write_record(path, *range, err);
    pthread_mutex_unlock(&lock);
    if (!ok)
        error_wrap(err, "create user namespace");
    return ok;
}

/* --- pods that use the node's IDs --- */

static bool check_id(const char *map, const char *field, const cJSON *id, struct error **err)
{
    if (!cJSON_IsNumber(id) || id_map_count_from(map, (uint32_t)id->valueint))
        return true;
    error_setf(
        err,
        "%s %d does not exist on this rootless node; use an ID below %" PRIu32
        ", or give the user who runs the node more IDs in the computer's /etc/subuid and /etc/subgid",
        field, id->valueint, id_map_count_from(map, 0));
    return false;
}

bool user_namespace_check_ids(const cJSON *owner, struct error **err)
{
    if (!json_bool(owner, "hostUsers", true) && id_map_is_partial()) {
        error_setf(err,
                   "hostUsers: false needs ID-mapped mounts, which a rootless node may not create");
        return false;
    }
    const cJSON *group, *context = json_get(owner, "securityContext");
    cJSON_ArrayForEach (group, json_get(context, "supplementalGroups"))
        if (!check_id(ID_MAP_GROUPS, "supplemental group", group, err))
            return false;
    return check_id(ID_MAP_USERS, "runAsUser", json_get(context, "runAsUser"), err) &&
           check_id(ID_MAP_GROUPS, "runAsGroup", json_get(context, "runAsGroup"), err) &&
           check_id(ID_MAP_GROUPS, "fsGroup", json_get(context, "fsGroup"), err);
}
