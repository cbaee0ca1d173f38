/* Volumes that are images. The runtime keeps the image's layers as a snapshot of the volume's own,
 * which is mounted here, read-only.
 * https://kubernetes.io/docs/concepts/storage/volumes/#image */
#include "common/base/buf.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "kubelet/cri/cri.h"
#include "kubelet/files/mounts.h"
#include "kubelet/volume/type.h"
#include "kubelet/volume/volume.h"
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/statvfs.h>
#include <unistd.h>

/* Below the pod's directory: a link for each volume, named after it, to the image's id. It is there
 * before the snapshot and goes after it, so that nothing is left whenever we are killed. */
#define RECORDS "image-volumes"

/* Programs in it may run, as in Kubernetes since 1.36. */
#define READ_ONLY (MS_RDONLY | MS_NODEV | MS_NOSUID)

/* Caller frees; NULL: it is no link, or gone. */
static char *link_target(const char *path)
{
    char target[256];
    ssize_t len = readlink(path, target, sizeof(target));
    return len > 0 ? mem_strndup(target, (size_t)len) : NULL;
}

bool volume_is_image(const cJSON *volume)
{
    return json_get(volume, "image") != NULL;
}

static char *snapshot_of(const char *uid, const char *volume)
{
    return mem_printf("volume-%s-%s", uid, volume);
}

/* --- up --- */

/* All mount options must fit into a page, which the paths of many layers do not: then each is named
 * by a descriptor. */
static char *with_short_layers(const char *options, int **fds, size_t *count)
{
    struct buf out = {0};
    const char *p = strstr(options, "lowerdir=");
    p = p ? p + strlen("lowerdir=") : options + strlen(options);
    buf_add(&out, options, (size_t)(p - options));
    while (*p && *p != ',') {
        size_t len = strcspn(p, ":,");
        cleanup_free char *layer = mem_strndup(p, len);
        ARRAY_GROW(*fds, *count);
        (*fds)[*count] = open(layer, O_PATH | O_DIRECTORY | O_CLOEXEC);
        buf_printf(&out, "/proc/self/fd/%d%.1s", (*fds)[(*count)++], p[len] == ':' ? ":" : "");
        p += len + (p[len] == ':');
    }
    buf_adds(&out, p);
    return buf_take(&out);
}

static bool mount_view(const struct image_view *v, const char *dir, struct error **err)
{
    enum { LONGEST = 4000 };
    bool bind = strcmp(v->type, "bind") == 0, ok;
    int *fds = NULL;
    size_t count = 0;
    cleanup_free char *options = strlen(v->options) > LONGEST
                                     ? with_short_layers(v->options, &fds, &count)
                                     : mem_strdup(v->options);
    if (bind) /* the kernel heeds other flags only afterwards */
        ok = mount(v->source, dir, NULL, MS_BIND, NULL) == 0 &&
             mount(NULL, dir, NULL, MS_BIND | MS_REMOUNT | READ_ONLY, NULL) == 0;
    else
        ok = mount(v->source, dir, v->type, READ_ONLY, options) == 0;
    if (!ok)
        error_set_errno(err, errno, "mount %s %s on %s", v->type, v->source, dir);
    while (count)
        close(fds[--count]);
    free(fds);
    return ok;
}

/* A bind that can be written to is one that we were about to finish. */
static bool is_complete(const char *dir)
{
    struct statvfs fs;
    return mounted_at(dir) && statvfs(dir, &fs) == 0 && (fs.f_flag & ST_RDONLY);
}

/* What the link of a volume says, caller frees; NULL: there is none. */
static char *image_of(const struct volume_node *n, const cJSON *pod, const char *volume)
{
    cleanup_free char *pod_dir = volumes_pod_dir(n, json_str_or(pod, "metadata.uid", ""));
    cleanup_free char *link = mem_printf("%s/" RECORDS "/%s", pod_dir, volume);
    return link_target(link);
}

bool image_volume_mounted(const struct volume_node *n, const cJSON *pod, const cJSON *volume)
{
    cleanup_free char *dir = volume_directory(n, pod, volume);
    cleanup_free char *recorded = image_of(n, pod, json_str_or(volume, "name", ""));
    return n->runtime_mounts_images ? recorded != NULL : is_complete(dir);
}

static bool mount_by_runtime(const struct pod_volume *v, const char *subpath, const char *path,
                             struct translate_mounts *out, struct error **err)
{
    const char *volume = json_str_or(v->resolved, "name", "");
    char *image = image_of(v->node, v->pod, volume);
    if (!image) {
        error_setf(err, "the image of volume \"%s\" is not there yet", volume);
        return false;
    }
    translate_mounts_add(out, "", path, true, NULL);
    struct translate_mount *m = &out->items[out->count - 1];
    m->image = image;
    m->image_sub_path = mem_strdup(subpath ? subpath : "");
    return true;
}

static bool record(const char *pod_dir, const char *volume, const char *image, struct error **err)
{
    cleanup_free char *dir = mem_printf("%s/" RECORDS, pod_dir);
    cleanup_free char *link = mem_printf("%s/%s", dir, volume);
    if (!make_directories(dir, 0750, err))
        return false;
    unlink(link); /* of a try that failed */
    if (symlink(image, link) == 0)
        return true;
    error_set_errno(err, errno, "create %s", link);
    return false;
}

bool image_volume_setup(const struct volume_node *n, const cJSON *pod, const cJSON *volume,
                        const char *image, struct error **err)
{
    const char *uid = json_str_or(pod, "metadata.uid", ""), *name = json_str_or(volume, "name", "");
    cleanup_free char *dir = volume_directory(n, pod, volume);
    cleanup_free char *pod_dir = volumes_pod_dir(n, uid);
    cleanup_free char *snapshot = snapshot_of(uid, name);
    cleanup_image_view struct image_view view = {0};
    if (n->runtime_mounts_images)
        return record(pod_dir, name, image, err);
    if (is_complete(dir))
        return true;
    umount2(dir, MNT_DETACH);
    return make_directories(dir, 0755, err) && record(pod_dir, name, image, err) &&
           cri_view_image(n->cri, image, snapshot, &view, err) && mount_view(&view, dir, err);
}

/* --- down --- */

static bool remove_snapshots(const struct volume_node *n, const char *uid, struct error **err)
{
    cleanup_free char *pod_dir = volumes_pod_dir(n, uid);
    cleanup_free char *records = mem_printf("%s/" RECORDS, pod_dir);
    DIR *d = opendir(records);
    bool ok = true;
    for (struct dirent *e; d && ok && (e = readdir(d));) {
        cleanup_free char *snapshot = snapshot_of(uid, e->d_name);
        ok = e->d_name[0] == '.' || n->runtime_mounts_images ||
             cri_remove_view(n->cri, snapshot, err);
    }
    if (d)
        closedir(d);
    return ok;
}

char **image_volumes_in_use(const struct volume_node *n)
{
    cleanup_free char *pattern = mem_printf("%s/pods/*/" RECORDS "/*", n->root_dir);
    glob_t found = {0};
    glob(pattern, GLOB_NOSORT, NULL, &found);
    char **images = mem_alloc((found.gl_pathc + 1) * sizeof(*images));
    size_t count = 0;
    for (size_t i = 0; i < found.gl_pathc; i++) {
        char *image = link_target(found.gl_pathv[i]);
        if (image) /* its pod may have ended just now */
            images[count++] = image;
    }
    globfree(&found);
    return images;
}

/* There is no `setup`: pod/image.c pulls the image and then calls image_volume_setup(). */
const struct volume_type image_volume_type = {
    .field = "image",
    .plugin = "kubernetes.io~image",
    .always_read_only = true,
    .keeps_ids = true, /* an overlay cannot be ID-mapped */
    .mount_by_runtime = mount_by_runtime,
    .has_no_usage = true,
    .after_unmount = remove_snapshots,
};
