/* Local PersistentVolumes: directories of this node, bind-mounted into pods. Those of
 * skiff.dev/local-path are created at their first mount, and removed only when no pod has them and
 * the API shows the volume as Released with the reclaim policy Delete.
 * https://kubernetes.io/docs/concepts/storage/volumes/#local */
#include "common/linux/durable.h"
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "common/base/text.h"
#include "common/api/volumes.h"
#include "common/linux/remove_tree.h"
#include "kubelet/files/mounts.h"
#include "common/linux/disks.h"
#include "kubelet/volume/type.h"
#include "kubelet/volume/volume.h"
#include <dirent.h>
#include <errno.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

bool bind_mounted(const char *from, const char *to)
{
    struct stat a, b;
    return stat(from, &a) == 0 && stat(to, &b) == 0 && a.st_dev == b.st_dev && a.st_ino == b.st_ino;
}

#define DISKS_RECORD "%s/volume-disks"

bool volume_check_disk(const struct volume_node *n, const char *path, struct error **err)
{
    cleanup_free char *record = mem_printf(DISKS_RECORD, n->root_dir);
    if (disks_check(record, path, err))
        return true;
    error_wrap(err, VOLUME_DATA_MISSING);
    return false;
}

void volume_remember_disk(const struct volume_node *n, const char *path)
{
    cleanup_free char *record = mem_printf(DISKS_RECORD, n->root_dir);
    disks_remember(record, path);
}

/* Made for anybody who may have it mounted, as an emptyDir. */
static bool make_ours(const char *path, struct error **err)
{
    if (access(path, F_OK) == 0)
        return true;
    if (!make_directories(path, 0777, err))
        return false;
    if (chmod(path, 0777) != 0) {
        error_set_errno(err, errno, "chmod %s", path);
        return false;
    }
    return true;
}

/* Binds a local volume's directory to dir. *mounted: it was not before. */
static bool local_volume_setup(const struct volume_node *n, const char *dir, const cJSON *volume, bool *mounted, struct error **err)
{
    const char *path = json_str_or(volume, "local.path", "");
    *mounted = false;
    if (!bind_mounted(path, dir) && !volume_check_disk(n, path, err))
        return false;
    if (json_bool(volume, VOLUME_OURS, false)) {
        bool there = access(path, F_OK) == 0;
        /* The pod's own mount point shows an earlier use even before the API knows of it. */
        if (!there && (json_bool(volume, VOLUME_CREATED, false) || access(dir, F_OK) == 0)) {
            error_setf(err, VOLUME_DATA_MISSING ": %s is missing. Mount its disk or restore it; to start with an empty "
                            "volume, create it with `mkdir -p -m 777`", path);
            return false;
        }
        /* What the application syncs in a new volume must not be lost with the volume's directory. */
        if (!make_ours(path, err) || (!there && !durable_sync_name(path, err)))
            return false;
        if (!there && n->local_changed)
            n->local_changed(n->userdata);
    }
    struct stat st;
    if (stat(path, &st) != 0) {
        error_setf(err, "path \"%s\" does not exist", path);
        return false;
    }
    if (!S_ISDIR(st.st_mode)) {
        error_setf(err, "path \"%s\" is not a directory", path);
        return false;
    }
    volume_remember_disk(n, path);
    if (!make_directories(dir, 0750, err))
        return false;
    if (bind_mounted(path, dir))
        return true;
    if (mount(path, dir, NULL, MS_BIND | MS_REC, NULL) != 0) {
        error_set_errno(err, errno, "bind %s to %s", path, dir);
        return false;
    }
    if (!apply_mount_options(dir, json_get(volume, VOLUME_MOUNT_OPTIONS), err)) {
        umount2(dir, MNT_DETACH);
        return false;
    }
    *mounted = true;
    return true;
}

static bool check_device(const char *path, struct error **err)
{
    struct stat st;
    if (stat(path, &st) == 0 && S_ISBLK(st.st_mode))
        return true;
    error_setf(err, "%s is not a block device", path);
    return false;
}

static bool setup_local(const struct pod_volume *v, struct error **err)
{
    if (json_bool(v->resolved, VOLUME_BLOCK, false))
        return check_device(json_str_or(v->resolved, "local.path", ""), err);
    bool mounted;
    if (!local_volume_setup(v->node, v->dir, v->resolved, &mounted, err))
        return false;
    int64_t gid = json_int(v->pod, "spec.securityContext.fsGroup", -1);
    return !mounted || gid < 0 || json_bool(v->resolved, VOLUME_READONLY, false) ||
           volume_give_to_group(v->dir, v->pod, gid, err);
}

static char *device_path(const struct pod_volume *v)
{
    return mem_strdup(json_str_or(v->resolved, "local.path", ""));
}

const struct volume_type local_volume_type = {
    .field = "local",
    .plugin = "kubernetes.io~local-volume",
    .can_be_persistent = true,
    .setup = setup_local,
    .device_path = device_path,
};

/* --- those that we make --- */

static bool is_ours(const char *name)
{
    return strncmp(name, "pvc-", 4) == 0;
}

static size_t list_ours(const char *root, char ***names)
{
    DIR *d = opendir(root);
    size_t count = 0;
    *names = NULL;
    for (struct dirent *e; d && (e = readdir(d));) {
        if (!is_ours(e->d_name))
            continue;
        ARRAY_GROW(*names, count);
        (*names)[count++] = mem_strdup(e->d_name);
    }
    if (d)
        closedir(d);
    array_sort(*names, count, sizeof(**names), text_compare);
    return count;
}

cJSON *local_volumes_in_use(void)
{
    char **names;
    size_t count = list_ours(LOCAL_VOLUMES_DIR, &names);
    cJSON *list = cJSON_CreateArray();
    for (size_t i = 0; i < count; i++) {
        cleanup_free char *text = mem_printf(LOCAL_VOLUME_IN_USE "%s", names[i]);
        cJSON_AddItemToArray(list, cJSON_CreateString(text));
        free(names[i]);
    }
    free(names);
    return list;
}

/* Is it bound into a pod's directory? */
static bool is_mounted(const struct volume_node *n, const char *name)
{
    cleanup_free char *pods = mem_printf("%s/pods", n->root_dir);
    DIR *d = opendir(pods);
    bool found = false;
    for (struct dirent *e; d && !found && (e = readdir(d));) {
        cleanup_free char *dir = mem_printf("%s/%s/volumes/%s/%s", pods, e->d_name, local_volume_type.plugin, name);
        found = e->d_name[0] != '.' && access(dir, F_OK) == 0;
    }
    if (d)
        closedir(d);
    return found;
}

void local_volumes_collect(const struct volume_node *n)
{
    char **names;
    size_t count = list_ours(LOCAL_VOLUMES_DIR, &names);
    bool changed = false;
    if (count)
        volume_remember_disk(n, LOCAL_VOLUMES_DIR);
    for (size_t i = 0; i < count; i++) {
        if (!is_mounted(n, names[i])) {
            cleanup_free char *path = mem_printf("/api/v1/persistentvolumes/%s", names[i]);
            cleanup_json cJSON *pv = n->api->request(n->api->userdata, "GET", path, NULL, NULL, NULL);
            /* Only what the API says to be given up: a volume that it does not know may be one that somebody wants to keep. */
            bool goes = pv && strcmp(json_str_or(pv, "status.phase", ""), "Released") == 0 &&
                        strcmp(json_str_or(pv, "spec.persistentVolumeReclaimPolicy", "Retain"), "Delete") == 0 &&
                        strcmp(json_str_or(pv, "spec.local.path", ""), "") != 0;
            cleanup_free char *dir = mem_printf(LOCAL_VOLUMES_DIR "/%s", names[i]);
            cleanup_error struct error *failure = NULL;
            if (goes && strcmp(json_str_or(pv, "spec.local.path", ""), dir) == 0) {
                if (remove_tree(dir, &failure)) {
                    log_info("Removed the directory of a released volume", "volume", names[i]);
                    changed = true;
                } else {
                    log_warn("Could not remove the directory of a released volume", "volume", names[i], "err",
                             error_message(failure));
                }
            }
        }
        free(names[i]);
    }
    free(names);
    if (changed && n->local_changed)
        n->local_changed(n->userdata);
}
