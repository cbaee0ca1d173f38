/* Removal works on directory descriptors, so that a link cannot lead it elsewhere.
 * Device numbers do not reveal a bind mount within one file system, so directories are opened with
 * RESOLVE_NO_XDEV, which refuses to enter any mount. */
#include "common/linux/remove_tree.h"
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <linux/openat2.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>
#include "common/base/mem.h"

/* Each level costs a descriptor and some stack: what is nested deeper moves up to the top of the
 * tree first. */
enum { DEPTH_MAX = 32 };

struct removal {
    int top; /* the tree's own directory */
    unsigned moved;
    bool tolerates_mounts;
    struct buf mounts;     /* those that were tolerated, each path between two newlines */
    struct error *failure; /* the last one */
};

struct entry {
    int parent;
    const char *name, *path;
    unsigned depth;
};

/* Records why the entry stays, which is in errno. Returns false. */
static bool keep_entry(struct removal *r, const struct entry *entry)
{
    int code = errno;
    bool is_mount = code == EXDEV || code == EBUSY;
    if (is_mount && r->tolerates_mounts) {
        cleanup_free char *line = mem_printf("\n%s\n", entry->path);
        if (!strstr(buf_str(&r->mounts), line))
            buf_adds(&r->mounts, line + (r->mounts.len > 0));
        return false;
    }
    error_free(r->failure);
    r->failure = NULL;
    if (is_mount)
        error_setf(&r->failure, "%s is a mount point", entry->name);
    else
        error_set_errno(&r->failure, code, "%s", entry->name);
    return false;
}

static long mount_id(int fd)
{
    cleanup_free char *path = mem_printf("/proc/self/fdinfo/%d", fd);
    cleanup_buf struct buf info = {0};
    const char *line = buf_read_file(&info, path, NULL) ? strstr(buf_str(&info), "mnt_id:") : NULL;
    return line ? strtol(line + strlen("mnt_id:"), NULL, 10) : -1;
}

/* systemd's RestrictSUIDSGID takes openat2() away. This way may block on a mount that hangs. */
static int open_without_openat2(const struct entry *entry, int flags, bool may_be_mount)
{
    int fd = openat(entry->parent, entry->name, flags);
    if (fd < 0 || may_be_mount)
        return fd;
    long mount = mount_id(fd);
    if (mount >= 0 && mount == mount_id(entry->parent))
        return fd;
    close(fd);
    errno = mount < 0 ? ENOSYS : EXDEV;
    return -1;
}

static int open_directory(const struct entry *entry, bool may_be_mount)
{
    struct open_how how = {.flags = O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC,
                           .resolve = RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS |
                                      (may_be_mount ? 0 : RESOLVE_NO_XDEV)};
    int fd = (int)syscall(SYS_openat2, entry->parent, entry->name, &how, sizeof(how));
    bool is_filtered = fd < 0 && (errno == ENOSYS || errno == EPERM); /* EPERM: systemd 247 */
    return is_filtered ? open_without_openat2(entry, (int)how.flags, may_be_mount) : fd;
}

static bool move_to_top(struct removal *r, const struct entry *entry)
{
    char fresh[32];
    int moved;
    do {
        snprintf(fresh, sizeof(fresh), ".removed-%u", r->moved++);
        moved = renameat(entry->parent, entry->name, r->top, fresh);
    } while (moved != 0 && (errno == EEXIST || errno == ENOTEMPTY || errno == ENOTDIR));
    return moved == 0 || keep_entry(r, entry);
}

static bool remove_entry(struct removal *r, const struct entry *entry);

/* Takes the descriptor. */
static void empty_directory(struct removal *r, int fd, const struct entry *directory)
{
    DIR *listing = fdopendir(fd);
    if (!listing) {
        keep_entry(r, directory);
        close(fd);
        return;
    }
    size_t removed;
    do { /* again, as a listing may miss entries while others go or move to the top */
        removed = 0;
        rewinddir(listing);
        for (const struct dirent *e; (e = readdir(listing));) {
            if (strcmp(e->d_name, ".") == 0 || strcmp(e->d_name, "..") == 0)
                continue;
            cleanup_free char *path = mem_printf("%s/%s", directory->path, e->d_name);
            removed += remove_entry(r, &(struct entry){fd, e->d_name, path, directory->depth + 1});
        }
    } while (removed);
    closedir(listing);
}

/* Returns whether this call took the entry out of its directory. */
static bool remove_entry(struct removal *r, const struct entry *entry)
{
    if (unlinkat(entry->parent, entry->name, 0) == 0)
        return true;
    if (errno == ENOENT) /* somebody else was quicker */
        return false;
    if (errno != EISDIR)
        return keep_entry(r, entry);
    bool may_be_mount = entry->depth == 0 && r->tolerates_mounts;
    int fd = open_directory(entry, may_be_mount);
    if (fd < 0)
        return keep_entry(r, entry);
    if (entry->depth == DEPTH_MAX) {
        close(fd);
        return move_to_top(r, entry);
    }
    if (entry->depth == 0)
        r->top = fd;
    empty_directory(r, fd, entry);
    if (unlinkat(entry->parent, entry->name, AT_REMOVEDIR) == 0)
        return true;
    return errno != ENOTEMPTY && !(errno == EBUSY && may_be_mount) && keep_entry(r, entry);
}

static bool run_removal(struct removal *r, const char *path, struct error **err)
{
    cleanup_free char *for_parent = mem_strdup(path), *for_name = mem_strdup(path);
    cleanup_close int parent = open(dirname(for_parent), O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (!*path || (parent < 0 && errno == ENOENT)) /* basename() would turn "" into "." */
        return true;
    if (parent < 0) {
        error_set_errno(err, errno, "remove %s", path);
        return false;
    }
    struct entry top = {parent, basename(for_name), path, 0};
    bool ok = remove_entry(r, &top) ||
              (!r->failure && (r->tolerates_mounts ||
                               faccessat(parent, top.name, F_OK, AT_SYMLINK_NOFOLLOW) != 0));
    if (!ok)
        error_setf(err, "remove %s: %s", path,
                   r->failure ? error_message(r->failure) : "it is being written to");
    error_free(r->failure);
    return ok;
}

bool remove_tree(const char *path, struct error **err)
{
    return run_removal(&(struct removal){.top = -1}, path, err);
}

bool remove_tree_around_mounts(const char *path, struct buf *mounts, struct error **err)
{
    struct removal r = {.top = -1, .tolerates_mounts = true};
    bool ok = run_removal(&r, path, err);
    if (mounts && r.mounts.len)
        buf_adds(mounts, r.mounts.data + 1);
    buf_free(&r.mounts);
    return ok;
}
