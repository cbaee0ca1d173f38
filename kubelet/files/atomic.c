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

enum { PAYLOAD_MIB_MAX = 64 }; /* a pod can name one large key any number of times */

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
    struct strmap_entry *place = strmap_at(&p->places, path);
    if (!place->number) {
        ARRAY_GROW(p->items, p->count);
        p->items[p->count++] = (struct payload_file){.path = mem_strdup(path)};
        place->number = (int64_t)p->count;
    }
    struct payload_file *f = &p->items[place->number - 1];
    p->bytes += len - f->len;
    if (p->bytes > (size_t)PAYLOAD_MIB_MAX << 20) {
        error_setf(err, "the volume's files are larger than the limit of %d MiB", PAYLOAD_MIB_MAX);
        return false;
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
    strmap_clear(&p->places, NULL);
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

struct file_count {
    struct timespec written;
    size_t files;
};

/* Without those made after `written`: a runtime makes a file where a container mounts one below the volume. */
static void count_file(const struct walk_entry *entry, void *userdata)
{
    struct file_count *count = userdata;
    const struct statx_timestamp *made = &entry->status.stx_mtime;
    bool is_later = made->tv_sec != count->written.tv_sec ? made->tv_sec > count->written.tv_sec
                                                          : (long)made->tv_nsec > count->written.tv_nsec;
    count->files += !S_ISDIR(entry->status.stx_mode) && !is_later;
}

static bool unchanged(const char *current, const char *data_link, const struct payload *p, long gid)
{
    for (size_t i = 0; i < p->count; i++) {
        cleanup_free char *path = mem_printf("%s/%s", current, p->items[i].path);
        if (!same_file(path, &p->items[i], gid))
            return false;
    }
    struct stat link; /* made when the set was complete */
    if (lstat(data_link, &link) != 0)
        return false;
    struct file_count count = {link.st_mtim, 0};
    return walk_tree(current, WALK_ALL, count_file, &count, NULL) && count.files == p->count;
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
    cleanup_strmap struct strmap wanted = {0};
    for (size_t i = 0; i < p->count; i++) {
        cleanup_free char *top = mem_strndup(p->items[i].path, strcspn(p->items[i].path, "/"));
        strmap_add(&wanted, top);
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
        else if (!strmap_has(&wanted, e->d_name) && links_to_data(path))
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
