/* Removal works on directory descriptors, so that a link cannot lead it elsewhere, and never opens
 * "..". It keeps a fixed number of directories open: what is nested deeper is moved up into the
 * tree's own directory and removed from there, so time is linear and memory constant. */
#include "common/linux/remove_tree.h"
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <string.h>
#include <unistd.h>
#include "common/base/mem.h"
#include "common/linux/open_entry.h"

enum {
    DEPTH_MAX = 32,
    REFILLS_MAX = 1000, /* directories that were listed again and had more to remove */
};
#define MOVED_NAME ".removed-%lu"

struct level {
    DIR *listing;
    char *name;
    bool has_removed; /* since the listing began */
    bool is_repeated;
};

struct removal {
    const char *path;
    int parent; /* of the tree's own directory, which is levels[0] */
    struct level levels[DEPTH_MAX];
    size_t depth;
    unsigned long moved, revisited; /* numbers in MOVED_NAME */
    unsigned refills;
    bool is_gone, tolerates_mounts;
    struct buf mounts;     /* those that were tolerated, each path between two newlines */
    struct error *failure; /* the last one */
};

/* All entries that are named below are in this directory. */
static int current_directory(const struct removal *r)
{
    return r->depth ? dirfd(r->levels[r->depth - 1].listing) : r->parent;
}

static void note_mount(struct removal *r, const char *name)
{
    cleanup_buf struct buf line = {0};
    buf_printf(&line, "\n%s", r->path);
    for (size_t i = 1; i <= r->depth; i++)
        buf_printf(&line, "/%s", i < r->depth ? r->levels[i].name : name);
    buf_addc(&line, '\n');
    if (!strstr(buf_str(&r->mounts), line.data))
        buf_adds(&r->mounts, line.data + (r->mounts.len > 0));
}

/* Records why the entry stays, which is in errno. */
static void note_kept(struct removal *r, const char *name)
{
    int code = errno;
    bool is_mount = code == EXDEV || code == EBUSY;
    if (code == ENOENT) /* somebody else was quicker */
        return;
    if (is_mount && r->tolerates_mounts) {
        note_mount(r, name);
        return;
    }
    error_free(r->failure);
    r->failure = NULL;
    if (is_mount)
        error_setf(&r->failure, "%s is a mount point", name);
    else
        error_set_errno(&r->failure, code, "%s", name);
}

static void note_removed(struct removal *r)
{
    if (r->depth)
        r->levels[r->depth - 1].has_removed = true;
    else
        r->is_gone = true;
}

static bool move_to_top(struct removal *r, const char *name)
{
    char fresh[32];
    int moved;
    do {
        snprintf(fresh, sizeof(fresh), MOVED_NAME, r->moved++);
        moved = renameat(current_directory(r), name, dirfd(r->levels[0].listing), fresh);
    } while (moved != 0 && (errno == EEXIST || errno == ENOTEMPTY || errno == ENOTDIR));
    return moved == 0;
}

/* Removes a file, or enters a directory. */
static void remove_entry(struct removal *r, const char *name)
{
    if (unlinkat(current_directory(r), name, 0) == 0) {
        note_removed(r);
        return;
    }
    bool may_be_mount = !r->depth && r->tolerates_mounts;
    cleanup_close int fd =
        errno == EISDIR ? open_entry(current_directory(r), name, O_DIRECTORY, may_be_mount) : -1;
    DIR *listing = fd >= 0 && r->depth < DEPTH_MAX ? fdopendir(fd) : NULL;
    if (listing) {
        r->levels[r->depth++] = (struct level){.listing = listing, .name = mem_strdup(name)};
        fd = -1;
    } else if (fd >= 0 && r->depth == DEPTH_MAX && move_to_top(r, name)) {
        note_removed(r);
    } else {
        note_kept(r, name);
    }
}

/* At the end of a listing. It is repeated if need be, as it may miss entries while others go. */
static void leave_directory(struct removal *r)
{
    struct level *level = &r->levels[--r->depth];
    int code = unlinkat(current_directory(r), level->name, AT_REMOVEDIR) == 0 ? 0 : errno;
    r->refills += level->is_repeated && level->has_removed;
    if (code && level->has_removed && r->refills < REFILLS_MAX) {
        level->has_removed = false;
        level->is_repeated = true;
        rewinddir(level->listing);
        r->depth++;
        return;
    }
    errno = code;
    if (!code)
        note_removed(r);
    else if (code != ENOTEMPTY && !(code == EBUSY && !r->depth && r->tolerates_mounts))
        note_kept(r, level->name);
    closedir(level->listing);
    free(level->name);
}

/* Moved directories are found by their numbers. Listing the top again for each of them would take
 * quadratic time, because a directory that has been wide stays slow to list. */
static void remove_next(struct removal *r)
{
    if (r->depth == 1 && r->revisited < r->moved) {
        char name[32];
        snprintf(name, sizeof(name), MOVED_NAME, r->revisited++);
        remove_entry(r, name);
        return;
    }
    const struct dirent *entry = readdir(r->levels[r->depth - 1].listing);
    if (!entry)
        leave_directory(r);
    else if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0)
        remove_entry(r, entry->d_name);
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
    const char *name = basename(for_name);
    r->path = path;
    r->parent = parent;
    remove_entry(r, name);
    while (r->depth)
        remove_next(r);
    bool may_stay = r->tolerates_mounts && r->refills < REFILLS_MAX;
    bool ok = r->is_gone || (!r->failure &&
                             (may_stay || faccessat(parent, name, F_OK, AT_SYMLINK_NOFOLLOW) != 0));
    if (!ok)
        error_setf(err, "remove %s: %s", path,
                   r->failure ? error_message(r->failure) : "it is being written to");
    error_free(r->failure);
    return ok;
}

bool remove_tree(const char *path, struct error **err)
{
    return run_removal(&(struct removal){0}, path, err);
}

bool remove_tree_around_mounts(const char *path, struct buf *mounts, struct error **err)
{
    struct removal r = {.tolerates_mounts = true};
    bool ok = run_removal(&r, path, err);
    if (mounts && r.mounts.len)
        buf_adds(mounts, r.mounts.data + 1);
    buf_free(&r.mounts);
    return ok;
}
