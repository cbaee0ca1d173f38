/* The directories of the provisioner skiff.dev/local-path. Each is created at its first mount, and
 * is listed in the Node's status.volumesInUse for as long as it exists. It is removed only when no
 * pod has it and the API shows that its volume was given up. */
#include <errno.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/stat.h>
#include "common/api/volumes.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/strmap.h"
#include "common/base/text.h"
#include "common/client/kube_client.h"
#include "common/client/offline.h"
#include "common/json/json.h"
#include "common/linux/durable.h"
#include "common/linux/file_fault.h"
#include "common/linux/remove_tree.h"
#include "kubelet/files/volume_dirs.h"
#include "kubelet/volume/local.h"

/* The name of the volume at this path, or NULL if something else is there. */
static const char *volume_name(const cJSON *path)
{
    const char *name = strrchr(path->valuestring, '/') + 1;
    return text_after(name, "pvc-") ? name : NULL;
}

/* A volume must be open to whichever user its pod runs as, so only its parent can keep the node's
 * other users out. A parent that also holds their files is not ours to close. */
static void close_parent(void)
{
    static atomic_flag has_warned = ATOMIC_FLAG_INIT;
    struct stat st;
    cleanup_json cJSON *paths = cJSON_CreateArray();
    if (stat(LOCAL_VOLUMES_DIR, &st) != 0 || !(st.st_mode & S_IRWXO) ||
        !volume_dirs_list(LOCAL_VOLUMES_DIR, paths, NULL))
        return;
    bool is_shared = false;
    const cJSON *path;
    cJSON_ArrayForEach (path, paths)
        is_shared |=
            !volume_name(path) && !same_text(path->valuestring, LOCAL_VOLUMES_DIR "/lost+found");
    if ((is_shared || chmod(LOCAL_VOLUMES_DIR, st.st_mode & 07770) != 0) &&
        !atomic_flag_test_and_set(&has_warned))
        log_warn(
            "All users of this node can read and change its volumes; run `chmod o=` on the directory",
            "directory", LOCAL_VOLUMES_DIR);
}

bool local_path_create(const struct pod_volume *v, const char *path, struct error **err)
{
    if (access(path, F_OK) == 0)
        return true;
    /* The pod's own mount point shows an earlier use even before the API knows of it. */
    if (errno != ENOENT || json_bool(v->resolved, VOLUME_CREATED, false) ||
        file_may_exist(v->dir)) {
        error_setf(err,
                   VOLUME_DATA_MISSING
                   ": %s is missing. Mount its disk or restore it; to start with an empty "
                   "volume, create it with `mkdir -p -m 777`",
                   path);
        return false;
    }
    /* It gets its name only with its permissions. What the application syncs in it must not be lost
     * with the name. */
    const char *name = strrchr(path, '/');
    cleanup_free char *unfinished =
        name ? mem_printf("%.*s/.new-%s", (int)(name - path), path, name + 1) : mem_strdup(path);
    if (!make_directories(unfinished, 0700, err))
        return false;
    close_parent();
    if (chmod(unfinished, 0777) != 0 || rename(unfinished, path) != 0) {
        error_set_errno(err, errno, "create %s", path);
        return false;
    }
    if (v->node->local_changed)
        v->node->local_changed(v->node->userdata);
    return durable_sync_name(path, err);
}

bool local_path_in_use(const struct volume_node *n, cJSON *names, struct error **err)
{
    cleanup_json cJSON *paths = cJSON_CreateArray();
    if (!volume_dirs_list(LOCAL_VOLUMES_DIR, paths, err))
        return false;
    const cJSON *path;
    cJSON_ArrayForEach (path, paths) {
        cleanup_free char *name =
            volume_name(path) ? mem_printf(LOCAL_VOLUME_IN_USE "%s", volume_name(path)) : NULL;
        if (name)
            json_append_str(names, name);
    }
    return volume_check_disk(n, LOCAL_VOLUMES_DIR, err);
}

/* Asks the API. A volume that it does not know may be one that somebody wants to keep. The phase
 * lags behind the claimRef, which an administrator clears or edits to use the volume again. */
static bool is_given_up(const struct volume_node *n, const char *name, const char *path)
{
    cleanup_free char *url = kube_path_new("v1", "persistentvolumes", NULL, name, NULL);
    cleanup_json cJSON *pv = n->api->request(n->api->userdata, "GET", url, NULL, NULL, NULL);
    return !offline_is_active() && volume_is_deleted_with_claim(pv, LOCAL_PROVISIONER) &&
           same_text(json_str_or(pv, "status.phase", ""), "Released") &&
           same_text(json_str_or(pv, "spec.local.path", ""), path);
}

static bool is_unused(const struct volume_node *n, const char *name, const char *path)
{
    struct local_users users;
    return local_volume_find_users(n, name, path, NULL, &users, NULL) && !users.has_name &&
           !users.is_mounted;
}

/* Returns whether the directory was removed. */
static bool remove_if_given_up(const struct volume_node *n, const char *name, const char *path)
{
    cleanup_volume_lock struct volume_lock *lock = local_volume_lock(path, 0, NULL);
    if (!lock || !is_given_up(n, name, path) || !is_unused(n, name, path))
        return false;
    cleanup_error struct error *failure = NULL;
    if (!remove_tree(path, &failure)) {
        log_warn("Could not remove the directory of a released volume", "volume", name, "err",
                 error_message(failure));
        return false;
    }
    log_info("Removed the directory of a released volume", "volume", name);
    return true;
}

void local_path_collect(const struct volume_node *n)
{
    cleanup_json cJSON *paths = cJSON_CreateArray(), *of_pods = cJSON_CreateArray();
    if (!volume_dirs_list(LOCAL_VOLUMES_DIR, paths, NULL) || !paths->child ||
        !volume_dirs_of_pods(n->root_dir, LOCAL_PLUGIN, of_pods, NULL))
        return;
    cleanup_strmap struct strmap mounted = {0}; /* the API need not be asked about these */
    const cJSON *path;
    cJSON_ArrayForEach (path, of_pods)
        if (volume_name(path))
            strmap_add(&mounted, volume_name(path));
    bool has_volumes = false, has_changed = false;
    cJSON_ArrayForEach (path, paths) {
        const char *name = volume_name(path);
        if (name && !has_volumes) {
            has_volumes = true;
            volume_remember_disk(n, LOCAL_VOLUMES_DIR);
            close_parent();
        }
        if (name && !strmap_has(&mounted, name))
            has_changed |= remove_if_given_up(n, name, path->valuestring);
    }
    if (has_changed && n->local_changed)
        n->local_changed(n->userdata);
}
