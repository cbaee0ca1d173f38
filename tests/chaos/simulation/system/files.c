/* A file system in memory, behind libc's calls. A power cut may take each file and each directory
 * back to its last sync. */
#include <dirent.h>
#include <errno.h>
#include <stdarg.h>
#include <sys/statvfs.h>
#include "tests/chaos/simulation/system/system.h"

#define FIRST_FD (1 << 24) /* so that a call that is not simulated fails */

struct entry {
    char name[56];
    struct inode *inode;
};

/* Where a path leads. The directory is NULL if it does not exist. */
struct place {
    struct inode *directory;
    struct entry entry;
    size_t index;
};

static int fail_with(int error)
{
    errno = error;
    return -1;
}

static size_t count_entries(const struct inode *directory)
{
    return directory && directory->is_directory ? directory->data.len / sizeof(struct entry) : 0;
}

static struct entry *entries(const struct inode *directory)
{
    return (void *)directory->data.data;
}

static struct place resolve(struct inode *start, const char *path)
{
    struct place p = {.entry.inode = start};
    while (*(path += *path == '/')) {
        size_t len = (size_t)(strchrnul(path, '/') - path);
        if (len >= sizeof(p.entry.name))
            violation("the file name %s is too long", path);
        p = (struct place){.directory = p.entry.inode};
        memcpy(p.entry.name, path, len);
        path += len;
        size_t n = count_entries(p.directory);
        while (p.index < n && strcmp(entries(p.directory)[p.index].name, p.entry.name) != 0)
            p.index++;
        if (p.index < n)
            p.entry.inode = entries(p.directory)[p.index].inode;
    }
    return p;
}

static struct place resolve_at(int fd, const char *path)
{
    return resolve(fd == AT_FDCWD ? world.process->host->root : descriptor_of(fd)->inode, path);
}

static void link_inode(struct place *p, struct inode *inode)
{
    if (!p->entry.inode)
        buf_add(&p->directory->data, &p->entry, sizeof(p->entry));
    entries(p->directory)[p->index].inode = p->entry.inode = inode;
}

static void unlink_inode(const struct place *p)
{
    entries(p->directory)[p->index] = entries(p->directory)[count_entries(p->directory) - 1];
    p->directory->data.len -= sizeof(struct entry);
}

static struct inode *new_inode(bool is_directory)
{
    return mem_dup(&(struct inode){.is_directory = is_directory}, sizeof(struct inode));
}

static void copy_content(struct buf *to, const struct buf *from)
{
    buf_clear(to);
    buf_add(to, buf_str(from), from->len);
}

static void resize(struct buf *content, size_t len)
{
    if (len > content->len) {
        buf_reserve(content, len - content->len);
        memset(content->data + content->len, 0, len - content->len);
    }
    content->len = len;
}

/* --- for the simulation --- */
struct inode *file_find(struct host *host, const char *path)
{
    return resolve(host->root, path).entry.inode;
}

struct inode *file_create_durable(struct host *host, const char *path)
{
    struct place p = resolve(host->root, path);
    if (!p.entry.inode)
        link_inode(&p, new_inode(false));
    p.directory->writes_through = p.entry.inode->writes_through = true;
    return p.entry.inode;
}

struct inode *file_pick(const struct inode *directory)
{
    size_t n = count_entries(directory);
    return n ? entries(directory)[random_below((int64_t)n)].inode : NULL;
}

void inode_sync(struct inode *inode)
{
    copy_content(&inode->synced, &inode->data);
}

void disk_erase(struct host *host)
{
    host->root = new_inode(true);
}

void disk_lose_unsynced(struct inode *root)
{
    if (!root->writes_through && !one_in(3))
        copy_content(&root->data, &root->synced);
    else if (!root->writes_through)
        inode_sync(root);
    for (size_t i = 0; i < count_entries(root); i++)
        disk_lose_unsynced(entries(root)[i].inode);
}

int64_t disk_delay(const struct host *host)
{
    int64_t stall = host->disk_stalled_until - world.now;
    return world.sync_delay + random_delay(host->disk_latency) + (stall > 0 ? stall : 0);
}

bool disk_begin_write(void)
{
    struct process *p = world.process;
    if (p->writes_until_crash && --p->writes_until_crash == 0) {
        p->crash(p->host);
        abandon_event();
    }
    return p->host->disk_full_until <= world.now;
}

int descriptor_new(struct descriptor content)
{
    struct descriptor *all = world.process->descriptors;
    int i = 0;
    while (all[i].inode || all[i].socket)
        if (++i == DESCRIPTORS)
            violation("too many open files");
    all[i] = content;
    return FIRST_FD + i;
}

struct descriptor *descriptor_of(int fd)
{
    struct descriptor *all = world.process->descriptors;
    int i = fd - FIRST_FD;
    if (i < 0 || i >= DESCRIPTORS || !(all[i].inode || all[i].socket))
        violation("the file descriptor %d is not open", fd);
    return all + i;
}

/* --- names --- */
int __wrap_openat(int directory, const char *path, int flags, ...)
{
    struct place p = resolve_at(directory, path);
    if (!p.entry.inode && p.directory && (flags & O_CREAT))
        link_inode(&p, new_inode(false));
    if (!p.entry.inode)
        return fail_with(ENOENT);
    if (flags & O_TRUNC)
        resize(&p.entry.inode->data, 0);
    return descriptor_new((struct descriptor){.inode = p.entry.inode});
}

int __wrap_open(const char *path, int flags, ...)
{
    return __wrap_openat(AT_FDCWD, path, flags);
}

int __wrap_mkostemp(char *pattern, int flags)
{
    for (char *p = pattern + strlen(pattern) - 6; *p; p++)
        *p = (char)('a' + random_below(26));
    return __wrap_open(pattern, O_CREAT);
}

int __wrap_close(int fd)
{
    struct descriptor *d = descriptor_of(fd);
    if (d->socket)
        socket_release(d->socket);
    *d = (struct descriptor){0};
    return 0;
}

int __wrap_access(const char *path, int mode)
{
    return resolve_at(AT_FDCWD, path).entry.inode ? 0 : fail_with(ENOENT);
}

int __wrap_mkdir(const char *path, mode_t mode)
{
    struct place p = resolve_at(AT_FDCWD, path);
    if (p.entry.inode || !p.directory)
        return fail_with(p.entry.inode ? EEXIST : ENOENT);
    link_inode(&p, new_inode(true));
    return 0;
}

int __wrap_unlinkat(int directory, const char *path, int flags)
{
    struct place p = resolve_at(directory, path);
    if (!p.entry.inode)
        return fail_with(ENOENT);
    unlink_inode(&p);
    return 0;
}

int __wrap_unlink(const char *path)
{
    return __wrap_unlinkat(AT_FDCWD, path, 0);
}

bool __wrap_remove_tree(const char *path, struct error **err)
{
    __wrap_unlink(path);
    return true;
}

int __wrap_renameat(int old_directory, const char *old_path, int directory, const char *path)
{
    disk_begin_write();
    struct place from = resolve_at(old_directory, old_path), to = resolve_at(directory, path);
    if (!from.entry.inode || !to.directory)
        return fail_with(ENOENT);
    link_inode(&to, from.entry.inode);
    unlink_inode(&from);
    return 0;
}

int __wrap_rename(const char *from, const char *to)
{
    return __wrap_renameat(AT_FDCWD, from, AT_FDCWD, to);
}

/* Entries are listed from the last to the first, so the caller may remove the current one. */
struct listing {
    int fd;
    size_t left;
    struct dirent current;
};

struct listing *__wrap_opendir(const char *path)
{
    int fd = __wrap_open(path, O_RDONLY);
    if (fd < 0)
        return NULL;
    struct listing listing = {.fd = fd, .left = count_entries(descriptor_of(fd)->inode)};
    return mem_dup(&listing, sizeof(listing));
}

struct dirent *__wrap_readdir(struct listing *l)
{
    if (l->left == 0)
        return NULL;
    strcpy(l->current.d_name, entries(descriptor_of(l->fd)->inode)[--l->left].name);
    return &l->current;
}

int __wrap_dirfd(const struct listing *l)
{
    return l->fd;
}

int __wrap_closedir(struct listing *l)
{
    return __wrap_close(l->fd);
}

/* --- content --- */
ssize_t __wrap_pread(int fd, void *out, size_t len, off_t offset)
{
    const struct buf *content = &descriptor_of(fd)->inode->data;
    if ((size_t)offset >= content->len)
        return 0;
    len = MIN(len, content->len - (size_t)offset);
    memcpy(out, content->data + offset, len);
    return (ssize_t)len;
}

ssize_t __wrap_read(int fd, void *out, size_t len)
{
    ssize_t n = __wrap_pread(fd, out, len, (off_t)descriptor_of(fd)->offset);
    descriptor_of(fd)->offset += (size_t)n;
    return n;
}

ssize_t __wrap___pread_chk(int fd, void *out, size_t len, off_t offset, size_t capacity)
{
    return __wrap_pread(fd, out, len, offset);
}

ssize_t __wrap___read_chk(int fd, void *out, size_t len, size_t capacity)
{
    return __wrap_read(fd, out, len);
}

ssize_t __wrap_pwrite(int fd, const void *data, size_t len, off_t offset)
{
    struct buf *content = &descriptor_of(fd)->inode->data;
    if (!disk_begin_write())
        return fail_with(ENOSPC);
    resize(content, MAX(content->len, (size_t)offset + len));
    memcpy(content->data + offset, data, len);
    return (ssize_t)len;
}

ssize_t __wrap_write(int fd, const void *data, size_t len)
{
    ssize_t n = __wrap_pwrite(fd, data, len, (off_t)descriptor_of(fd)->offset);
    descriptor_of(fd)->offset += (size_t)MAX(n, 0);
    return n;
}

int __wrap_ftruncate(int fd, off_t len)
{
    resize(&descriptor_of(fd)->inode->data, (size_t)len);
    return 0;
}

int __wrap_fsync(int fd)
{
    struct inode *inode = descriptor_of(fd)->inode;
    thread_sleep(disk_delay(world.process->host));
    disk_begin_write();
    inode_sync(inode);
    return 0;
}

int __wrap_fdatasync(int fd)
{
    return __wrap_fsync(fd);
}

int __wrap_fstat(int fd, struct stat *out)
{
    *out = (struct stat){.st_size = (off_t)descriptor_of(fd)->inode->data.len};
    return 0;
}

void *__wrap_mmap(void *address, size_t len, int protection, int flags, int fd, off_t offset)
{
    return mem_dup(descriptor_of(fd)->inode->data.data + offset, len);
}

int __wrap_statvfs(const char *path, struct statvfs *out)
{
    *out = (struct statvfs){.f_frsize = 4096, .f_blocks = 1 << 24, .f_bavail = 1 << 23};
    return 0;
}

int __wrap_fallocate(int fd, int mode, off_t offset, off_t len)
{
    return fail_with(EOPNOTSUPP);
}

int __wrap_fchmod(int fd, mode_t mode)
{
    return 0;
}

int __wrap_flock(int fd, int operation)
{
    return 0; /* a host has only one process */
}
