/* The atomic writer behind configMap, secret, downwardAPI and projected volumes. Unless the content
 * is unchanged, it writes a new timestamped directory and renames "..data" to point there; then it
 * updates the visible links and removes old sets. Mount points that were made inside the
 * volume do not count as a change. */
#include "kubelet/files/atomic.h"
#include "common/base/buf.h"
#include "common/base/mem.h"
#include "common/linux/remove_tree.h"
#include "common/pod/volume_checks.h"
#include "kubelet/files/walk.h"
#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

bool payload_add(struct payload *p, const char *path, const void *data, size_t len, unsigned mode, struct error **err)
{
    return payload_add_owned(p, path, data, len, mode, 0, err);
}

bool payload_add_owned(struct payload *p, const char *path, const void *data, size_t len, unsigned mode, unsigned owner,
                       struct error **err)
{
    cleanup_free char *clean = volume_file_path(path, err);
    if (!clean)
        return false;
    path = clean;
    struct payload_file *f = NULL;
    for (size_t i = 0; i < p->count; i++)
        if (strcmp(p->items[i].path, path) == 0)
            f = &p->items[i];
    if (!f) {
        ARRAY_GROW(p->items, p->count);
        f = &p->items[p->count++];
        *f = (struct payload_file){.path = mem_strdup(path)};
    }
    free(f->data);
    f->data = mem_alloc(len + 1);
    if (len)
        memcpy(f->data, data, len);
    f->len = len;
    f->mode = mode & 0777;
    f->owner = owner;
    return true;
}

void payload_clear(struct payload *p)
{
    for (size_t i = 0; i < p->count; i++) {
        free(p->items[i].path);
        free(p->items[i].data);
    }
    free(p->items);
    *p = (struct payload){0};
}

static bool same_file(const char *path, const struct payload_file *f, long gid)
{
    struct stat st;
    if (lstat(path, &st) != 0 || !S_ISREG(st.st_mode) || (size_t)st.st_size != f->len)
        return false;
    if (gid >= 0 ? st.st_gid != (gid_t)gid : (st.st_mode & 0777) != f->mode)
        return false;
    cleanup_buf struct buf b = {0};
    return buf_read_file(&b, path, NULL) && b.len == f->len && memcmp(buf_str(&b), f->data, f->len) == 0;
}

static bool later(const struct timespec *a, const struct timespec *b)
{
    return a->tv_sec != b->tv_sec ? a->tv_sec > b->tv_sec : a->tv_nsec > b->tv_nsec;
}

/* Without those made after `written`: a runtime makes a file where a container mounts one below the volume. */
static size_t count_files(const char *dir, const struct timespec *written, int depth)
{
    size_t n = 0;
    DIR *d = depth < WALK_DEPTH_MAX ? opendir(dir) : NULL; /* a deeper set is written again each time */
    for (struct dirent *e; d && (e = readdir(d));) {
        if (strcmp(e->d_name, ".") == 0 || strcmp(e->d_name, "..") == 0)
            continue;
        cleanup_free char *path = mem_printf("%s/%s", dir, e->d_name);
        struct stat st;
        if (lstat(path, &st) == 0 && S_ISDIR(st.st_mode))
            n += count_files(path, written, depth + 1);
        else
            n += !later(&st.st_mtim, written);
    }
    if (d)
        closedir(d);
    return n;
}

static bool unchanged(const char *current, const char *data_link, const struct payload *p, long gid)
{
    for (size_t i = 0; i < p->count; i++) {
        cleanup_free char *path = mem_printf("%s/%s", current, p->items[i].path);
        if (!same_file(path, &p->items[i], gid))
            return false;
    }
    struct stat link; /* made when the set was complete */
    return lstat(data_link, &link) == 0 && count_files(current, &link.st_mtim, 0) == p->count;
}

static bool write_payload_file(const char *dir, const struct payload_file *f, long gid, struct error **err)
{
    cleanup_free char *path = mem_printf("%s/%s", dir, f->path);
    cleanup_free char *parent = mem_strndup(path, (size_t)(strrchr(path, '/') - path));
    if (!make_directories(parent, 0755, err))
        return false;
    cleanup_close int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600);
    size_t done = 0;
    while (fd >= 0 && done < f->len) {
        ssize_t n = write(fd, f->data + done, f->len - done);
        if (n <= 0)
            break;
        done += (size_t)n;
    }
    unsigned mode = f->mode;
    if (gid >= 0)
        mode |= 0440; /* the group may read what was made for it */
    if (fd < 0 || done != f->len || fchmod(fd, mode) != 0 ||
        ((gid >= 0 || f->owner) && fchown(fd, f->owner ? f->owner : (uid_t)-1, (gid_t)gid) != 0)) {
        error_set_errno(err, errno, "write %s", path);
        return false;
    }
    return true;
}

static bool is_wanted(const struct payload *p, const char *top)
{
    size_t n = strlen(top);
    for (size_t i = 0; i < p->count; i++)
        if (strncmp(p->items[i].path, top, n) == 0 && (p->items[i].path[n] == '\0' || p->items[i].path[n] == '/'))
            return true;
    return false;
}

/* "..2026_12_22_15_04_05.123456789", or the link that was about to replace "..data". */
static bool is_old_set(const char *name, const char *current)
{
    return strcmp(name, "..data_tmp") == 0 ||
           (strncmp(name, "..", 2) == 0 && isdigit((unsigned char)name[2]) && strcmp(name, current) != 0);
}

static bool links_to_data(const char *path)
{
    char target[16];
    return readlink(path, target, sizeof(target)) > 7 && strncmp(target, "..data/", 7) == 0;
}

/* Links for what is new, and none for what is gone. Anything else is where a container has something mounted: it would
 * lose that if the place went. */
static bool update_links(const char *dir, const struct payload *p, const char *current, struct error **err)
{
    for (size_t i = 0; i < p->count; i++) {
        cleanup_free char *top = mem_strndup(p->items[i].path, strcspn(p->items[i].path, "/"));
        cleanup_free char *link = mem_printf("%s/%s", dir, top);
        cleanup_free char *target = mem_printf("..data/%s", top);
        if (symlink(target, link) != 0 && errno != EEXIST) {
            error_set_errno(err, errno, "link %s", link);
            return false;
        }
    }
    DIR *d = opendir(dir);
    for (struct dirent *e; d && (e = readdir(d));) {
        cleanup_free char *path = mem_printf("%s/%s", dir, e->d_name);
        if (is_old_set(e->d_name, current))
            remove_tree(path, NULL);
        else if (!is_wanted(p, e->d_name) && links_to_data(path))
            unlink(path);
    }
    if (d)
        closedir(d);
    return true;
}

bool atomic_write(const char *dir, const struct payload *p, long gid, bool *changed, struct error **err)
{
    if (changed)
        *changed = false;
    cleanup_free char *data_link = mem_printf("%s/..data", dir);
    char current_name[256] = "";
    ssize_t n = readlink(data_link, current_name, sizeof(current_name) - 1);
    current_name[n > 0 ? n : 0] = '\0';
    cleanup_free char *current = mem_printf("%s/%s", dir, current_name);
    if (n > 0 && unchanged(current, data_link, p, gid))
        return update_links(dir, p, current_name, err);

    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    struct tm tm;
    gmtime_r(&now.tv_sec, &tm);
    char name[64];
    size_t len = strftime(name, sizeof(name), "..%Y_%m_%d_%H_%M_%S.", &tm);
    snprintf(name + len, sizeof(name) - len, "%09ld", now.tv_nsec);
    cleanup_free char *fresh = mem_printf("%s/%s", dir, name);
    if (mkdir(fresh, 0755) != 0 || chmod(fresh, gid >= 0 ? S_ISGID | 0755 : 0755) != 0) {
        error_set_errno(err, errno, "mkdir %s", fresh);
        return false;
    }
    for (size_t i = 0; i < p->count; i++)
        if (!write_payload_file(fresh, &p->items[i], gid, err)) {
            remove_tree(fresh, NULL);
            return false;
        }
    cleanup_free char *tmp_link = mem_printf("%s/..data_tmp", dir);
    unlink(tmp_link);
    if (symlink(name, tmp_link) != 0 || rename(tmp_link, data_link) != 0) {
        error_set_errno(err, errno, "link %s", data_link);
        return false;
    }
    if (changed)
        *changed = true;
    return update_links(dir, p, name, err);
}
