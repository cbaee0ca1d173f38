/* A depth-first walk with a stack of its own. In a deep tree most directories on the way down are
 * closed, and opened again by name from the nearest open one above. Going up by ".." could leave
 * the tree, and on a bind mount costs the kernel a step for each level. The open directories are
 * spaced at doubling distances, so n entries take at most about n log n steps. */
#include "kubelet/files/walk.h"
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <string.h>
#include "common/base/buf.h"
#include "common/base/mem.h"
#include "common/linux/open_entry.h"

enum {
    DEPTH_MAX = 1 << 20,
    PATH_MIB_MAX = 16,
    ENTRIES_MAX = 100000000, /* ends the walk of a tree that keeps growing */
    OPEN_AT_TOP = 64,
    OPEN_AT_BOTTOM = 8,
};
enum { BEING_LISTED = -1, FULLY_LISTED = -2 };

struct level {
    DIR *listing;   /* NULL while it is closed */
    long position;  /* where the listing goes on, or one of the above */
    uint32_t name;  /* offset in `names` */
    uint32_t inode; /* its low bits */
};

struct walk {
    enum walk_order order;
    walk_visitor *visit;
    void *userdata;
    struct level *levels; /* the root comes first */
    size_t depth, capacity;
    size_t reopening; /* the next level to open again, or 0 */
    struct buf names; /* each with its NUL */
    size_t entries;
    struct error *failure;
};

/* Where to store a failure. It replaces an earlier one, unless that is certain to recur. */
static struct error **failure_of(struct walk *w)
{
    if (!error_is(w->failure, WALK_TOO_LARGE)) {
        error_free(w->failure);
        w->failure = NULL;
    }
    return w->failure ? NULL : &w->failure;
}

/* Whether errno says that the entry was deleted or replaced, or is a mount point. */
static bool is_out_of_tree(void)
{
    return errno == ENOENT || errno == ENOTDIR || errno == ELOOP || errno == EXDEV;
}

static void note_errno(struct walk *w, const char *name)
{
    int code = errno;
    if (!is_out_of_tree())
        error_set_errno(failure_of(w), code, "read %s", name);
}

/* Takes the descriptor, which may be -1. */
static DIR *open_listing(int fd)
{
    DIR *listing = fd < 0 ? NULL : fdopendir(fd);
    if (fd >= 0 && !listing)
        close(fd);
    return listing;
}

static const char *next_name(struct walk *w, DIR *listing)
{
    const struct dirent *entry;
    while (errno = 0, (entry = readdir(listing)))
        if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0)
            return entry->d_name;
    if (errno)
        note_errno(w, "a directory");
    return NULL;
}

/* Call it when this level was opened. A level whose number is a multiple of 2^k stays open until
 * the walk is 2^(k+1) levels below it. */
static void close_distant_levels(struct walk *w, size_t opened)
{
    for (size_t distance = OPEN_AT_BOTTOM; distance + OPEN_AT_TOP <= opened; distance *= 2) {
        size_t number = opened - distance;
        struct level *level = &w->levels[number];
        if (!level->listing || number % distance == 0)
            continue;
        if (level->position == BEING_LISTED) {
            long position = telldir(level->listing);
            level->position = next_name(w, level->listing) ? position : FULLY_LISTED;
        }
        closedir(level->listing);
        level->listing = NULL;
    }
}

static void push_level(struct walk *w, DIR *listing, const char *name, uint64_t inode)
{
    ARRAY_RESERVE(w->levels, w->depth, w->capacity);
    w->levels[w->depth++] =
        (struct level){listing, BEING_LISTED, (uint32_t)w->names.len, (uint32_t)inode};
    buf_add(&w->names, name, strlen(name) + 1);
    close_distant_levels(w, w->depth - 1);
}

static void pop_levels(struct walk *w, size_t depth)
{
    while (w->depth > depth) {
        const struct level *level = &w->levels[--w->depth];
        if (level->listing)
            closedir(level->listing);
        w->names.len = level->name;
    }
}

/* Opens one more of the levels that lead to the closed level `wanted`. */
static void reopen_toward(struct walk *w, size_t wanted)
{
    size_t number = w->reopening ? w->reopening : wanted;
    while (!w->levels[number - 1].listing)
        number--;
    struct level *level = &w->levels[number];
    const char *name = w->names.data + level->name;
    int parent = dirfd(w->levels[number - 1].listing);
    level->listing = open_listing(open_entry(parent, name, O_DIRECTORY, false));
    struct stat status;
    bool is_open = level->listing && fstat(dirfd(level->listing), &status) == 0;
    if (is_open && (uint32_t)status.st_ino == level->inode) {
        w->reopening = number < wanted ? number + 1 : 0;
        close_distant_levels(w, number);
        return;
    }
    if (is_open || is_out_of_tree())
        error_set(failure_of(w), 0, WALK_MOVED,
                  "directories more than %d levels deep are being moved", OPEN_AT_TOP);
    else
        note_errno(w, name);
    w->reopening = 0;
    pop_levels(w, number);
}

static void enter_directory(struct walk *w, const struct walk_entry *entry)
{
    if (w->depth == DEPTH_MAX || w->names.len > (size_t)PATH_MIB_MAX << 20) {
        error_set(failure_of(w), 0, WALK_TOO_LARGE,
                  "it is more than %d levels deep, or has a path of more than %d MiB", DEPTH_MAX,
                  PATH_MIB_MAX);
        return;
    }
    DIR *listing = open_listing(open_entry(entry->directory, entry->name, O_DIRECTORY, false));
    if (listing)
        push_level(w, listing, entry->name, entry->status.stx_ino);
    else
        note_errno(w, entry->name);
}

static void visit_next(struct walk *w, struct level *level)
{
    if (level->position != BEING_LISTED)
        seekdir(level->listing, level->position);
    struct walk_entry entry = {.directory = dirfd(level->listing),
                               .name = next_name(w, level->listing)};
    level->position = entry.name ? BEING_LISTED : FULLY_LISTED;
    if (!entry.name)
        return;
    if (++w->entries > ENTRIES_MAX) {
        error_set(failure_of(w), 0, WALK_TOO_LARGE, "it has more than %d files", ENTRIES_MAX);
        pop_levels(w, 0);
        return;
    }
    /* The server of a file system that is mounted on the entry is not asked. */
    const int flags = AT_SYMLINK_NOFOLLOW | AT_NO_AUTOMOUNT | AT_STATX_DONT_SYNC;
    if (statx(entry.directory, entry.name, flags, STATX_BASIC_STATS, &entry.status) != 0) {
        note_errno(w, entry.name);
        return;
    }
    if (entry.status.stx_attributes & STATX_ATTR_MOUNT_ROOT)
        return;
    if (w->order == WALK_ALL)
        w->visit(&entry, w->userdata);
    if (S_ISDIR(entry.status.stx_mode))
        enter_directory(w, &entry);
}

static void leave_directory(struct walk *w)
{
    size_t number = w->depth - 1;
    if (number && w->order == WALK_EMPTIED_DIRECTORIES) {
        if (!w->levels[number - 1].listing) {
            reopen_toward(w, number - 1);
            return;
        }
        w->visit(&(struct walk_entry){.directory = dirfd(w->levels[number - 1].listing),
                                      .name = w->names.data + w->levels[number].name},
                 w->userdata);
    }
    pop_levels(w, number);
}

struct walk *walk_begin(const char *path, enum walk_order order, walk_visitor *visit,
                        void *userdata)
{
    struct walk *w = mem_alloc(sizeof(*w));
    *w = (struct walk){.order = order, .visit = visit, .userdata = userdata};
    DIR *listing = open_listing(open(path, O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
    if (listing)
        push_level(w, listing, "", 0);
    else
        note_errno(w, path);
    return w;
}

bool walk_continue(struct walk *w, size_t *steps)
{
    for (; w->depth && *steps; --*steps) {
        struct level *level = &w->levels[w->depth - 1];
        if (level->position == FULLY_LISTED)
            leave_directory(w);
        else if (!level->listing)
            reopen_toward(w, w->depth - 1);
        else
            visit_next(w, level);
    }
    return !w->depth;
}

bool walk_end(struct walk *w, struct error **err)
{
    bool ok = !w->failure;
    pop_levels(w, 0);
    error_move(err, w->failure);
    free(w->levels);
    buf_free(&w->names);
    free(w);
    return ok;
}

bool walk_tree(const char *path, enum walk_order order, walk_visitor *visit, void *userdata,
               struct error **err)
{
    struct walk *w = walk_begin(path, order, visit, userdata);
    walk_continue(w, &(size_t){SIZE_MAX});
    return walk_end(w, err);
}
