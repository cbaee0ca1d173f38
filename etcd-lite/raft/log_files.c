/* Lists and changes the files of the log. An operation that is repeated finds what its earlier
 * attempt has done: a file that is gone counts as removed, or as renamed if its new name exists.
 * Every other error is reported, and never taken for a missing file. */
#include "etcd-lite/raft/log_files.h"
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "common/base/text.h"
#include "etcd-lite/base/data_dir.h"

struct log_name log_closed_name(uint64_t first, uint64_t last)
{
    struct log_name name;
    snprintf(name.text, sizeof(name.text), "%016" PRIu64 "-%016" PRIu64, first, last);
    return name;
}

struct log_name log_open_name(uint64_t first)
{
    struct log_name name;
    snprintf(name.text, sizeof(name.text), "open-%llu", OPEN_POSITION_BASE + first);
    return name;
}

static bool has_file(struct dirent *const *entries, int n, const char *name)
{
    for (int i = 0; i < n; i++)
        if (strcmp(entries[i]->d_name, name) == 0)
            return true;
    return false;
}

/* Returns false for a name that is not listed. */
static bool parse_name(const char *name, struct dirent *const *entries, int n, struct log_file *f)
{
    int end = 0;
    *f = (struct log_file){.kind = LOG_UNFINISHED};
    if (strlen(name) + sizeof(".meta") > sizeof(f->name.text))
        return false;
    strcpy(f->name.text, name);
    if (sscanf(name, "open-%llu%n", &f->number, &end) == 1 && !name[end]) {
        f->kind = LOG_OPEN;
        return true;
    }
    if (sscanf(name, "%llu-%llu%n", &f->first, &f->last, &end) == 2 && !name[end]) {
        f->kind = LOG_CLOSED;
        return true;
    }
    if (sscanf(name, "snapshot-%llu-%llu-%llu%n", &f->term, &f->index, &f->time, &end) != 3)
        return text_after(name, "tmp-") && strcmp(name, SPARE_SEGMENT) != 0;
    cleanup_free char *other = mem_printf(name[end] ? "%.*s" : "%.*s.meta", end, name);
    if (name[end])
        return strcmp(name + end, ".meta") == 0 && !has_file(entries, n, other);
    if (has_file(entries, n, other))
        f->kind = LOG_SNAPSHOT;
    return true;
}

static int compare_files(const void *a, const void *b)
{
    const struct log_file *x = a, *y = b;
    const unsigned long long keys[][2] = {
        {x->kind, y->kind}, {x->first, y->first}, {x->last, y->last}, {x->number, y->number},
        {x->term, y->term}, {x->index, y->index}, {x->time, y->time}};
    for (size_t i = 0; i < ARRAY_LEN(keys); i++)
        if (keys[i][0] != keys[i][1])
            return keys[i][0] < keys[i][1] ? -1 : 1;
    return 0;
}

bool log_list(const char *dir, struct log_listing *out, struct error **err)
{
    struct dirent **entries = NULL;
    int n = scandir(dir, &entries, NULL, NULL);
    *out = (struct log_listing){0};
    if (n < 0) {
        error_set_errno(err, errno, "cannot list %s", dir);
        return false;
    }
    out->files = mem_alloc(((size_t)n + 1) * sizeof(*out->files));
    for (int i = 0; i < n; i++)
        out->n += parse_name(entries[i]->d_name, entries, n, &out->files[out->n]);
    for (int i = 0; i < n; i++)
        free(entries[i]);
    free(entries);
    array_sort(out->files, out->n, sizeof(*out->files), compare_files);
    return true;
}

void log_listing_clear(struct log_listing *listing)
{
    free(listing->files);
    *listing = (struct log_listing){0};
}

bool log_read_file(const char *dir, const char *name, struct buf *out, struct error **err)
{
    cleanup_free char *path = mem_printf("%s/%s", dir, name);
    return buf_read_file(out, path, err);
}

/* After a failed fsync the kernel may have dropped the data, so each attempt writes all of it. */
bool log_write_file(const char *dir, const char *name, const struct buf *content,
                    struct error **err)
{
    cleanup_free char *temporary = mem_printf("%s/tmp-%s", dir, name),
                      *path = mem_printf("%s/%s", dir, name);
    cleanup_close int fd = open(temporary, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (fd >= 0 && data_dir_write_at(fd, content->data, content->len, 0) && fsync(fd) == 0 &&
        rename(temporary, path) == 0)
        return true;
    error_set_errno(err, errno, "cannot write %s", path);
    unlink(temporary);
    return false;
}

bool log_rename(const char *dir, const char *from, const char *to, struct error **err)
{
    cleanup_free char *old = mem_printf("%s/%s", dir, from), *new = mem_printf("%s/%s", dir, to);
    if (rename(old, new) == 0 || (errno == ENOENT && access(new, F_OK) == 0))
        return true;
    error_set_errno(err, errno, "cannot rename %s to %s", old, to);
    return false;
}

bool log_remove(const char *dir, const char *name, struct error **err)
{
    cleanup_free char *path = mem_printf("%s/%s", dir, name);
    if (unlink(path) == 0 || errno == ENOENT)
        return true;
    error_set_errno(err, errno, "cannot remove %s", path);
    return false;
}

/* The file is missing if an earlier attempt has renamed it. */
static bool cut_file(const char *dir, const char *name, size_t bytes, struct error **err)
{
    cleanup_free char *path = mem_printf("%s/%s", dir, name);
    cleanup_close int fd = open(path, O_WRONLY | O_CLOEXEC);
    if (fd < 0 ? errno == ENOENT : ftruncate(fd, (off_t)bytes) == 0 && fsync(fd) == 0)
        return true;
    error_set_errno(err, errno, "cannot truncate %s", path);
    return false;
}

bool log_take_step(const char *dir, const struct log_step *step, struct error **err)
{
    const char *name = step->name.text;
    if (!step->bytes)
        return log_remove(dir, name, err) && data_dir_sync(dir, err);
    return cut_file(dir, name, step->bytes, err) &&
           log_rename(dir, name, log_closed_name(step->first, step->last).text, err) &&
           data_dir_sync(dir, err);
}
