/* The audit log's file and its rotation.
 *
 * A full audit.log becomes audit-2026-11-24T10-26-08.123.log, as in Kubernetes. Old files are
 * compressed and removed on a thread of their own, since requests may be waiting for the writer.
 * A file that another program deletes or renames is begun anew. */
#include <fcntl.h>
#include <sys/stat.h>
#include <zlib.h>
#include "apiserver/audit/audit_internal.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"
#include "common/base/broker.h"

#define STAMP "%Y-%m-%dT%H-%M-%S"
enum { NAME_CHECK_MS = 1000 };

struct audit_log {
    const struct audit_options *options;
    char *folder, *stem;
    const char *extension;
    int fd;       /* -1: to be opened */
    bool regular; /* no device, pipe or link such as /dev/stdout: only then is it rotated */
    int64_t rotated_ms, next_name_check_ms;
    pthread_t cleaner;
    bool cleaning;
};

static bool open_file(struct audit_log *log, struct error **err)
{
    const char *path = log->options->log_path;
    log->fd = broker_append(path);
    if (log->fd < 0) {
        int cause = errno;
        error_set_errno(err, cause, "open %s", path);
        errno = cause;
        return false;
    }
    log->regular = broker_is_regular(path) == 0;
    return true;
}

/* A deletion is noticed at once. Looking the name up may need the broker, and a renamed file loses
 * no events meanwhile. */
static bool has_lost_its_name(struct audit_log *log)
{
    struct stat own, named;
    if (!log->folder || fstat(log->fd, &own) != 0 || !S_ISREG(own.st_mode))
        return false;
    if (own.st_nlink == 0)
        return true;
    if (time_monotonic_ms() < log->next_name_check_ms)
        return false;
    log->next_name_check_ms = time_monotonic_ms() + NAME_CHECK_MS;
    if (broker_stat(log->options->log_path, &named) != 0)
        return errno == ENOENT;
    return named.st_ino != own.st_ino || named.st_dev != own.st_dev;
}

/* --- old files --- */

/* When it was rotated; 0 when the file is no backup of this log. */
static time_t backup_time(const struct audit_log *log, const char *name, bool *compressed)
{
    struct tm tm = {0};
    const char *rest = text_after(name, log->stem);
    rest = rest ? strptime(rest, "-" STAMP ".", &tm) : NULL;
    rest = rest && strspn(rest, "0123456789") == 3 ? text_after(rest + 3, log->extension) : NULL;
    *compressed = rest && !strcmp(rest, ".gz");
    return rest && (!*rest || *compressed) ? timegm(&tm) : 0;
}

static bool copy_compressed(int from, int to)
{
    gzFile out = gzdopen(fcntl(to, F_DUPFD_CLOEXEC, 0), "wb");
    if (!out)
        return false;
    char block[16384];
    ssize_t n;
    do
        n = read(from, block, sizeof block);
    while (n > 0 && gzwrite(out, block, (unsigned)n) == n);
    return gzclose(out) == Z_OK && n == 0 && !fsync(to);
}

static void compress_backup(const char *path)
{
    cleanup_free char *packed = mem_printf("%s.gz", path),
                      *partial = mem_printf("%s.gz.part", path);
    cleanup_close int from = broker_open(path);
    cleanup_close int to = broker_append(partial);
    bool ok = from >= 0 && to >= 0 && !ftruncate(to, 0) && copy_compressed(from, to) &&
              !broker_rename(partial, packed);
    if (!ok)
        log_error("Cannot compress an audit log", "file", path, "errno", log_int(errno));
    broker_unlink(ok ? path : partial);
}

static void *clean_backups(void *arg)
{
    const struct audit_log *log = arg;
    const struct audit_options *o = log->options;
    size_t count = 0;
    char **files = broker_list(log->folder);
    while (files && files[count])
        count++;
    int64_t backups = 0;
    while (count > 0) {
        cleanup_free char *name = files[--count];
        bool compressed;
        time_t rotated = backup_time(log, name, &compressed);
        if (!rotated)
            continue;
        cleanup_free char *path = mem_printf("%s%s", log->folder, name);
        if ((o->log_max_backups && ++backups > o->log_max_backups) ||
            (o->log_max_days && (time_now_seconds() - rotated) / 86400 >= o->log_max_days))
            broker_unlink(path);
        else if (o->log_compress && !compressed)
            compress_backup(path);
    }
    free(files);
    return NULL;
}

static void start_cleaner(struct audit_log *log)
{
    if (log->cleaning)
        pthread_join(log->cleaner, NULL);
    log->cleaning = thread_start(&log->cleaner, clean_backups, log);
}

/* --- writing --- */

/* A file that cannot be renamed goes on growing: that loses no events. */
static bool rotate_file(struct audit_log *log, struct error **err)
{
    int64_t now = time_now_micros() / 1000;
    log->rotated_ms = now > log->rotated_ms ? now : log->rotated_ms + 1;
    time_t seconds = log->rotated_ms / 1000;
    struct tm tm;
    char stamp[TIME_TEXT_MAX];
    strftime(stamp, sizeof stamp, STAMP, gmtime_r(&seconds, &tm));
    cleanup_free char *backup = mem_printf("%s%s-%s.%03d%s", log->folder, log->stem, stamp,
                                           (int)(log->rotated_ms % 1000), log->extension);
    if (!broker_rename(log->options->log_path, backup))
        start_cleaner(log);
    close(log->fd);
    log->fd = -1;
    return open_file(log, err);
}

static bool write_whole(int fd, const char *bytes, size_t len)
{
    for (size_t done = 0; done < len;) {
        ssize_t n = write(fd, bytes + done, len - done);
        if (n < 0 && errno != EINTR)
            return false;
        done += n > 0 ? (size_t)n : 0;
    }
    return true;
}

bool audit_log_write(void *target, const struct buf *lines, struct error **err)
{
    struct audit_log *log = target;
    if (log->fd >= 0 && has_lost_its_name(log)) {
        close(log->fd);
        log->fd = -1;
    }
    if (log->fd < 0 && !open_file(log, err))
        return false;
    int64_t megabytes = log->options->log_max_megabytes;
    off_t size = log->regular ? lseek(log->fd, 0, SEEK_END) : -1;
    if (size > 0 && megabytes && (size + (off_t)lines->len) >> 20 >= megabytes) {
        if (!rotate_file(log, err))
            return false;
        size = lseek(log->fd, 0, SEEK_END);
    }
    if (write_whole(log->fd, lines->data, lines->len))
        return true;
    error_set_errno(err, errno, "write %s", log->options->log_path);
    if (size >= 0 && ftruncate(log->fd, size))
        error_wrap(err, "half an event may be left");
    return false;
}

struct audit_log *audit_log_open(const struct audit_options *o, struct error **err)
{
    struct audit_log *log = mem_alloc(sizeof *log);
    *log = (struct audit_log){.options = o, .fd = STDOUT_FILENO};
    if (!strcmp(o->log_path, "-"))
        return log;
    const char *name = basename(o->log_path), *dot = strrchr(name, '.');
    log->fd = -1;
    log->folder = name > o->log_path ? mem_strndup(o->log_path, (size_t)(name - o->log_path))
                                     : mem_strdup("./");
    log->extension = dot ? dot : "";
    log->stem = mem_strndup(name, strlen(name) - strlen(log->extension));
    cleanup_error struct error *failure = NULL;
    if (!open_file(log, &failure) && errno != ENOSPC && errno != EDQUOT) {
        error_setf(err, "%s", error_message(failure));
        audit_log_close(log);
        return NULL;
    }
    if (failure) /* as when the disk fills up later: the mode decides what becomes of requests */
        log_error("Cannot write the audit log until there is space", "err", error_message(failure));
    start_cleaner(log);
    return log;
}

void audit_log_close(struct audit_log *log)
{
    if (!log)
        return;
    if (log->cleaning)
        pthread_join(log->cleaner, NULL);
    if (log->folder && log->fd >= 0)
        close(log->fd);
    free(log->folder);
    free(log->stem);
    free(log);
}
