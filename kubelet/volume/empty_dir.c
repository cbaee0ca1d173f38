/* emptyDir volumes: on the node's disk, in memory or in huge pages.
 * https://kubernetes.io/docs/concepts/storage/volumes/#emptydir */
#include <errno.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>
#include "common/api/quantity.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/json/json.h"
#include "kubelet/files/mounts.h"
#include "kubelet/volume/type.h"
#include "kubelet/volume/volume.h"

#define PLUGIN "kubernetes.io~empty-dir"

char *empty_dir_volumes_path(const struct volume_node *n, const char *uid)
{
    cleanup_free char *pod_dir = volumes_pod_dir(n, uid);
    return mem_printf("%s/volumes/" PLUGIN, pod_dir);
}

static bool mount_huge_pages(const char *dir, const cJSON *pod, const char *medium,
                             struct error **err)
{
    cleanup_free char *option = volume_huge_page_option(pod, medium, err);
    if (!option)
        return false;
    if (!is_mount_point(dir) && mount("nodev", dir, "hugetlbfs", 0, option) != 0) {
        error_set_errno(err, errno, "mount hugetlbfs on %s", dir);
        return false;
    }
    return true;
}

/* A tmpfs counts as the pod's memory, so the pod's limit and the node's allocatable memory bound
 * its size too. Returns bytes, or 0 if no bound is known. */
static int64_t size_in_memory(const struct downward_source *downward, int64_t size_limit)
{
    struct pod_resources r;
    pod_effective_resources(downward->pod, &r);
    const int64_t bounds[] = {downward->allocatable_memory, r.memory_limit, size_limit};
    int64_t size = 0;
    for (size_t i = 0; i < ARRAY_LEN(bounds); i++)
        if (bounds[i] > 0 && (!size || bounds[i] < size))
            size = bounds[i];
    return size;
}

bool empty_dir_create(const struct pod_volume *v, const char *medium, int64_t size_limit,
                      struct error **err)
{
    const char *dir = v->dir;
    bool is_tmpfs = same_text(medium, "Memory"), is_huge = *medium && !is_tmpfs;
    if (!volume_check_medium(v->pod, medium, err))
        return false;
    if (v->is_starting)
        rmdir(dir); /* if it is empty, an earlier attempt may not have set its permissions */
    if (*medium ? is_mount_point(dir) : access(dir, F_OK) == 0)
        return true;
    if (!make_directories(dir, 0777, err) ||
        (is_tmpfs && !mount_tmpfs(dir, size_in_memory(v->downward, size_limit), err)) ||
        (is_huge && !mount_huge_pages(dir, v->pod, medium, err)))
        return false;
    if (chmod(dir, is_tmpfs ? S_ISVTX | 0777 : 0777) != 0) {
        error_set_errno(err, errno, "chmod %s", dir);
        return false;
    }
    int64_t gid = json_int(v->pod, "spec.securityContext.fsGroup", -1);
    return gid < 0 || apply_fs_group(dir, gid, err);
}

static bool setup_empty_dir(const struct pod_volume *v, struct error **err)
{
    return empty_dir_create(v, json_str_or(v->resolved, "emptyDir.medium", ""),
                            quantity_text_value(json_str(v->resolved, "emptyDir.sizeLimit")), err);
}

const struct volume_type empty_dir_volume_type = {
    .field = "emptyDir",
    .plugin = PLUGIN,
    .size_limit_field = "emptyDir.sizeLimit",
    .eviction_name = "EmptyDir",
    .setup = setup_empty_dir,
};
