#include "kubelet/files/remove.h"
#include "common/mem.h"
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

/* Each level costs a descriptor and some stack: what is nested deeper moves up to the top of the
 * tree first. */
enum { DEPTH_MAX = 32 };

struct removal {
    int top; /* the tree's own directory */
    unsigned moved;
    struct error *failure; /* the last one */
};

static bool fails(struct removal *r, const char *name)
{
    int code = errno;
    error_free(r->failure);
    r->failure = NULL;
    if (code == EXDEV || code == EBUSY)
        error_setf(&r->failure, "%s is a mount point", name);
    else
        error_set_errno(&r->failure, code, "%s", name);
    return false;
}

static int open_on_same_mount(int parent, const char *name)
{
    struct open_how how = {.flags = O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC,
                           .resolve = RESOLVE_BENEATH | RESOLVE_NO_XDEV | RESOLVE_NO_SYMLINKS};
    return (int)syscall(SYS_openat2, parent, name, &how, sizeof(how));
}

static bool move_to_top(struct removal *r, int parent, const char *name)
{
    char fresh[32];
    int moved;
    do {
        snprintf(fresh, sizeof(fresh), ".removed-%u", r->moved++);
        moved = renameat(parent, name, r->top, fresh);
    } while (moved != 0 && (errno == EEXIST || errno == ENOTEMPTY || errno == ENOTDIR));
    return moved == 0 || fails(r, name);
}

static bool remove_entry(struct removal *r, int parent, const char *name, unsigned depth);

/* Takes the descriptor. */
static void empty_directory(struct removal *r, int fd, unsigned depth)
{
    DIR *d = fdopendir(fd);
    size_t removed;
    do { /* again, as a listing may miss entries while others go or move to the top */
        removed = 0;
        rewinddir(d);
        for (struct dirent *e; (e = readdir(d));)
            if (strcmp(e->d_name, ".") != 0 && strcmp(e->d_name, "..") != 0)
                removed += remove_entry(r, fd, e->d_name, depth + 1);
    } while (removed);
    closedir(d);
}

static bool remove_entry(struct removal *r, int parent, const char *name, unsigned depth)
{
    if (unlinkat(parent, name, 0) == 0)
        return true;
    if (errno == ENOENT) /* somebody else was quicker */
        return false;
    if (errno != EISDIR)
        return fails(r, name);
    int fd = open_on_same_mount(parent, name);
    if (fd < 0)
        return fails(r, name);
    if (depth == DEPTH_MAX) {
        close(fd);
        return move_to_top(r, parent, name);
    }
    if (depth == 0)
        r->top = fd;
    empty_directory(r, fd, depth);
    return unlinkat(parent, name, AT_REMOVEDIR) == 0 || (errno != ENOTEMPTY && fails(r, name));
}

bool remove_tree(const char *path, struct error **err)
{
    const char *slash = strrchr(path, '/');
    cleanup_free char *parent =
        !slash ? mem_strdup(".") : mem_strndup(path, (size_t)(slash - path) + 1);
    cleanup_close int dir = open(parent, O_PATH | O_DIRECTORY | O_CLOEXEC);
    struct removal r = {.top = -1};
    if (dir < 0 && errno != ENOENT)
        fails(&r, parent);
    bool gone = dir < 0 ? !r.failure
                        : remove_entry(&r, dir, slash ? slash + 1 : path, 0) ||
                              (!r.failure && faccessat(dir, slash ? slash + 1 : path, F_OK,
                                                       AT_SYMLINK_NOFOLLOW) != 0);
    if (!gone)
        error_setf(err, "remove %s: %s", path,
                   r.failure ? error_message(r.failure) : "it is being written to");
    error_free(r.failure);
    return gone;
}
