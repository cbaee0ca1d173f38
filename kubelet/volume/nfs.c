/* NFS volumes. Any system call on a share may block for as long as its server is down, so such
 * calls are left to child processes with a deadline. Whether a share is mounted is always read from
 * the mount table. https://kubernetes.io/docs/concepts/storage/volumes/#nfs */
#include <fnmatch.h>
#include <inttypes.h>
#include <stdatomic.h>
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/strmap.h"
#include "common/base/text.h"
#include "common/json/json.h"
#include "common/linux/child.h"
#include "kubelet/files/mounts.h"
#include "kubelet/spec/spec.h"
#include "kubelet/volume/type.h"

/* The reason of the error when the server does not answer in time. */
#define NFS_TIMEOUT "Timeout"

enum {
    MOUNT_TIMEOUT_MS = 60000, /* the pod retries with a back-off */
    USAGE_TIMEOUT_MS = 10000,
    WAITING_MAX = 128, /* half of the threads that sync pods */
};

/* Returns what child_run() does. */
static int run_for_share(const cJSON *volume, const char *const *argv, int64_t timeout_ms,
                         struct buf *output, struct error **err)
{
    static atomic_int waiting;
    const struct child_command command = {.argv = argv,
                                          .timeout_ms = timeout_ms,
                                          .out.buffer = output,
                                          .err.buffer = output,
                                          .own_session = true};
    cleanup_error struct error *failure = NULL;
    bool is_admitted = atomic_fetch_add(&waiting, 1) < WAITING_MAX;
    int code = is_admitted ? child_run(&command, &failure) : CHILD_ABORTED;
    atomic_fetch_sub(&waiting, 1);
    while (output->len && output->data[output->len - 1] == '\n')
        output->data[--output->len] = '\0';
    if (!is_admitted)
        error_set(err, 0, NFS_TIMEOUT, "too many pods are waiting for NFS servers");
    else if (code == CHILD_TIMED_OUT)
        error_set(err, 0, NFS_TIMEOUT, "the NFS server %s does not answer: %s",
                  json_str_or(volume, "nfs.server", ""), error_message(failure));
    else if (code != 0)
        error_setf(err, "%s", output->len ? output->data : error_message(failure));
    return code;
}

/* The API accepts any text as the server, but mount.nfs must not take it for an option. */
static char *format_source(const cJSON *volume, struct error **err)
{
    const char *server = json_str_or(volume, "nfs.server", "");
    if (fnmatch("[[:alnum:]:[]*", server, 0) != 0 || strpbrk(server, ",/ \t\n")) {
        error_setf(err, "the NFS server \"%s\" is not a host name or an IP address", server);
        return NULL;
    }
    bool needs_brackets = *server != '[' && strchr(server, ':');
    return mem_printf(needs_brackets ? "[%s]:%s" : "%s:%s", server,
                      json_str_or(volume, "nfs.path", ""));
}

/* Later options win. The kubelet does the retrying, so that each failure becomes an event. With
 * "bg", mount.nfs would report success and mount the share at some later time. */
static char *format_options(const cJSON *volume)
{
    struct buf options = {0};
    buf_adds(&options, "retry=0");
    const cJSON *option;
    cJSON_ArrayForEach (option, json_get(volume, VOLUME_MOUNT_OPTIONS))
        if (cJSON_IsString(option) && *option->valuestring)
            buf_printf(&options, ",%s", option->valuestring);
    buf_adds(&options, json_bool(volume, "nfs.readOnly", false) ? ",fg,ro" : ",fg");
    return buf_take(&options);
}

static bool require_mount(const char *dir, const cJSON *volume, struct error **err)
{
    if (mounted_at(dir))
        return true;
    error_setf(err, "the NFS volume \"%s\" is not mounted", json_str_or(volume, "name", ""));
    return false;
}

static bool setup_nfs(const struct pod_volume *v, struct error **err)
{
    const char *dir = v->dir;
    const cJSON *volume = v->resolved;
    if (mounted_at(dir))
        return true;
    cleanup_free char *source = format_source(volume, err), *options = format_options(volume);
    if (!source || !make_directories(dir, 0750, err))
        return false;
    cleanup_buf struct buf output = {0};
    int code = run_for_share(volume, ARGV("mount.nfs", source, dir, "-o", options),
                             MOUNT_TIMEOUT_MS, &output, err);
    if (code == CHILD_NOT_STARTED)
        error_wrap(err, "install the package nfs-common or nfs-utils on this node");
    else if (code != 0)
        error_wrap(err, "mount %s", source);
    return code == 0 && require_mount(dir, volume, err);
}

/* Asks the server how full the share is. Fails if it is not mounted. */
static bool read_usage(const char *dir, const cJSON *volume, struct fs_usage *usage,
                       struct error **err)
{
    cleanup_buf struct buf output = {0};
    if (!require_mount(dir, volume, err) ||
        run_for_share(volume, ARGV("stat", "-f", "-c", "%S %b %f %a %c %d", dir), USAGE_TIMEOUT_MS,
                      &output, err) != 0)
        return false;
    uint64_t block, blocks, unused, available;
    if (sscanf(buf_str(&output), "%" SCNu64 "%" SCNu64 "%" SCNu64 "%" SCNu64 "%" SCNu64 "%" SCNu64,
               &block, &blocks, &unused, &available, &usage->inodes, &usage->inodes_free) != 6) {
        error_setf(err, "unexpected output of stat: %s", buf_str(&output));
        return false;
    }
    usage->capacity = blocks * block;
    usage->available = available * block;
    usage->used = (blocks - unused) * block;
    usage->inodes_used = usage->inodes - usage->inodes_free;
    return true;
}

/* A refusal is an answer too: the share may be closed to root and open to the container's user. */
static bool check_share(const char *dir, const cJSON *volume, struct error **err)
{
    struct fs_usage usage;
    cleanup_error struct error *failure = NULL;
    if (read_usage(dir, volume, &usage, &failure))
        return true;
    if (!error_is(failure, NFS_TIMEOUT))
        return require_mount(dir, volume, err);
    error_setf(err, "%s", error_message(failure));
    return false;
}

/* Fails if a container would hang on the share, or write to the node's disk instead. */
static char *mount_source(const struct pod_volume *v, struct error **err)
{
    return check_share(v->dir, v->resolved, err) ? mem_strdup(v->dir) : NULL;
}

static bool poll_usage(const struct pod_volume *v, struct strmap *silent_servers,
                       struct volume_usage *out)
{
    const char *server = json_str_or(v->resolved, "nfs.server", "");
    cleanup_error struct error *failure = NULL;
    if (strmap_has(silent_servers, server))
        return false;
    if (read_usage(v->dir, v->resolved, &out->fs, &failure))
        return true;
    if (error_is(failure, NFS_TIMEOUT)) {
        log_warn("No statistics of a volume", "dir", v->dir, "err", error_message(failure));
        strmap_add(silent_servers, server);
    }
    return false;
}

const struct volume_type nfs_volume_type = {
    .field = "nfs",
    .plugin = "kubernetes.io~nfs",
    /* One of the pod's PersistentVolumes may have the same name, and be another share. */
    .inline_directory = "kubernetes.io~nfs-inline",
    .can_be_persistent = true,
    .read_only_field = "nfs.readOnly",
    .setup = setup_nfs,
    .may_block = true,
    .mount_source = mount_source,
    .poll_usage = poll_usage,
};
