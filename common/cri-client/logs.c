/* Reads container logs for `kubectl logs`: parses CRI lines, joins partial ones and applies the
 * tail, since and byte limits. A follower waits in log_reader.c; when the log is rotated
 * (kubelet/garbage/logs.c) it drains the old file before it turns to the new one. */
#include "common/cri-client/logs.h"
#include "common/base/fiber.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"
#include "common/cri-client/log_rotation.h"
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#define CHUNK    (32 * 1024)
#define MAX_LINE (1024 * 1024) /* the runtime splits lines at 16 KB: what is longer is no log of ours */

bool log_line_parse(const char *line, size_t len, struct log_line *out)
{
    const char *end = line + len, *space = memchr(line, ' ', len);
    char text[TIME_TEXT_MAX + 16];
    if (!space || (size_t)(space - line) >= sizeof(text))
        return false;
    *out = (struct log_line){.timestamp = line, .timestamp_len = (size_t)(space - line)};
    memcpy(text, line, out->timestamp_len);
    text[out->timestamp_len] = '\0';
    if (!time_parse(text, &out->time_us))
        return false;
    const char *stream = space + 1;
    space = memchr(stream, ' ', (size_t)(end - stream));
    if (!space || space - stream != 6)
        return false;
    if (memcmp(stream, "stderr", 6) == 0)
        out->is_stderr = true;
    else if (memcmp(stream, "stdout", 6) != 0)
        return false;
    const char *tags = space + 1;
    space = memchr(tags, ' ', (size_t)(end - tags));
    const char *tags_end = space ? space : end;
    if (tags == tags_end)
        return false;
    out->partial = *tags == 'P' && (tags + 1 == tags_end || tags[1] == ':');
    if (!out->partial && *tags != 'F')
        return false;
    out->text = space ? space + 1 : end;
    out->len = (size_t)(end - out->text);
    return true;
}

static void emit(struct log_filter *f, const void *p, size_t n, struct buf *out)
{
    if (f->options.limit_bytes >= 0 && f->written + (int64_t)n >= f->options.limit_bytes) {
        n = (size_t)(f->options.limit_bytes - f->written);
        f->done = true;
    }
    buf_add(out, p, n);
    f->written += (int64_t)n;
}

/* Always with nine decimals, so that lines sort by time. The runtime leaves out trailing zeros. */
static void emit_timestamp(struct log_filter *f, const struct log_line *l, struct buf *out)
{
    enum { SECONDS_LEN = sizeof("2006-01-02T15:04:05") - 1, DECIMALS = 9 };
    const char *fraction = l->timestamp + SECONDS_LEN + (l->timestamp[SECONDS_LEN] == '.');
    int digits = (int)strspn(fraction, "0123456789"), zone = (int)(l->timestamp + l->timestamp_len - fraction) - digits;
    cleanup_free char *text = mem_printf("%.*s.%.*s%.*s%.*s", SECONDS_LEN, l->timestamp, digits, fraction,
                                         digits < DECIMALS ? DECIMALS - digits : 0, "000000000", zone, fraction + digits);
    emit(f, text, strlen(text), out);
}

size_t log_filter_feed(struct log_filter *f, const char *data, size_t len, struct buf *out)
{
    size_t used = 0;
    if (f->options.limit_bytes == 0)
        f->done = true;
    while (!f->done && used < len) {
        const char *line = data + used, *newline = memchr(line, '\n', len - used);
        if (!newline)
            break;
        used = (size_t)(newline - data) + 1;
        struct log_line l;
        if (!log_line_parse(line, (size_t)(newline - line), &l))
            continue; /* torn by a crash: skipped, as by Kubernetes */
        if ((f->options.since_us && l.time_us < f->options.since_us) ||
            (f->options.stream && (f->options.stream == 2) != l.is_stderr))
            continue;
        if (f->options.write_stderr && out->len && l.is_stderr != f->is_stderr)
            return (size_t)(line - data);
        f->is_stderr = l.is_stderr;
        if (f->options.timestamps && !f->open_line) {
            emit_timestamp(f, &l, out);
            if (!f->done)
                emit(f, " ", 1, out);
        }
        if (!f->done)
            emit(f, l.text, l.len, out);
        if (!f->done && !l.partial)
            emit(f, "\n", 1, out);
        f->open_line = l.partial;
    }
    return used;
}

/* A FIFO or a device in a log's place is not waited for. */
static int open_log(const char *path)
{
    struct stat st;
    int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0 || (fstat(fd, &st) == 0 && S_ISREG(st.st_mode)))
        return fd;
    close(fd);
    errno = EINVAL;
    return -1;
}

struct file_read {
    int fd;
    struct iovec into;
    off_t at;
    ssize_t result;
};

static void read_from_disk(void *arg)
{
    struct file_read *r = arg;
    r->result = preadv(r->fd, &r->into, 1, r->at);
}

/* As pread(). A fiber first lets the others run, and leaves waiting for the disk to a helper thread. */
static ssize_t read_at(int fd, void *out, size_t max, off_t at)
{
    struct file_read r = {fd, {out, max}, at, -1};
    if (fiber_current()) {
        fiber_wake(fiber_current());
        fiber_suspend(NULL, 0, INT64_MAX);
    }
    if (fiber_is_cancelled())
        return -1;
    ssize_t cached = preadv2(fd, &r.into, 1, at, RWF_NOWAIT);
    if (cached == (ssize_t)max)
        return cached;
    struct stat st;
    if (cached < 0 ? errno == EAGAIN : fstat(fd, &st) == 0 && at + cached < st.st_size)
        fiber_call_blocking(read_from_disk, &r, INT64_MAX);
    else if (cached < 0) /* the file system cannot tell */
        read_from_disk(&r);
    else
        r.result = cached;
    return r.result;
}

int64_t log_tail_offset(int fd, int64_t lines)
{
    off_t end = lseek(fd, 0, SEEK_END);
    if (lines < 0 || end <= 0)
        return 0;
    if (lines == 0)
        return end;
    char block[CHUNK];
    off_t at = end;
    int64_t found = 0;
    while (at > 0) {
        size_t n = at < (off_t)sizeof(block) ? (size_t)at : sizeof(block);
        at -= (off_t)n;
        if (read_at(fd, block, n, at) != (ssize_t)n)
            return 0;
        for (size_t i = n; i-- > 0;) {
            if (block[i] != '\n' || at + (off_t)i == end - 1) /* the last line's own end does not begin one */
                continue;
            if (++found == lines)
                return at + (off_t)i + 1;
        }
    }
    return 0;
}

void logs_tail(const char *path, int64_t lines, size_t max_bytes, struct buf *out)
{
    cleanup_close int fd = path && *path ? open_log(path) : -1;
    if (fd < 0)
        return;
    struct log_filter f = {.options = {.tail_lines = lines, .limit_bytes = -1}};
    int64_t at = log_tail_offset(fd, lines), end = lseek(fd, 0, SEEK_END);
    int64_t window = (int64_t)(4 * max_bytes) + 4096; /* with what the runtime puts before each line */
    if (end - at > window)
        at = end - window; /* long lines: only their end matters */
    cleanup_buf struct buf raw = {0}, text = {0};
    buf_reserve(&raw, (size_t)(end - at));
    ssize_t n = pread(fd, raw.data, (size_t)(end - at), at);
    if (n > 0)
        log_filter_feed(&f, raw.data, (size_t)n, &text);
    size_t skip = text.len > max_bytes ? text.len - max_bytes : 0;
    if (text.len)
        buf_add(out, text.data + skip, text.len - skip);
}

/* --- followers --- */

/* Reads from *at to the end of the file; false when the reader left, the limit was reached or it was cancelled, and with
 * an error when the file cannot be read. */
static bool pump(struct log_reader *r, int fd, off_t *at, struct log_filter *f, struct buf *rest,
                 bool (*write_out)(void *, const void *, size_t), void *userdata, struct error **err)
{
    for (;;) {
        if (log_reader_wait(r, 0, 0) & LOG_CANCELLED)
            return false;
        buf_reserve(rest, CHUNK);
        ssize_t n = read_at(fd, rest->data + rest->len, CHUNK, *at);
        if (n < 0 && !fiber_is_cancelled())
            error_setf(err, "failed to read the log file");
        if (n <= 0) {
            if (!rest->len) /* a follower may be idle for long */
                buf_free(rest);
            return n == 0;
        }
        *at += n;
        rest->len += (size_t)n;
        rest->data[rest->len] = '\0';
        size_t used = 0, step;
        do {
            cleanup_buf struct buf out = {0};
            used += step = log_filter_feed(f, rest->data + used, rest->len - used, &out);
            bool apart = f->is_stderr && f->options.write_stderr;
            if (out.len && !(apart ? f->options.write_stderr : write_out)(userdata, out.data, out.len))
                return false;
        } while (step);
        memmove(rest->data, rest->data + used, rest->len - used);
        rest->len -= used;
        if (rest->len > MAX_LINE)
            rest->len = 0;
        if (f->done)
            return false;
    }
}

/* The file was moved away and a new one stands in its place (rotation). */
static bool was_rotated(int fd, const char *path)
{
    struct stat a, b;
    return fstat(fd, &a) == 0 && stat(path, &b) == 0 && (a.st_ino != b.st_ino || a.st_dev != b.st_dev);
}

bool logs_read(struct log_reader *r, const char *path, const char *container_id, const struct log_options *o,
               bool (*still_running)(void *userdata), bool (*write_out)(void *userdata, const void *p, size_t n),
               void *userdata, struct error **err)
{
    cleanup_close int fd = open_log(path);
    if (fd < 0) {
        error_set_errno(err, errno, "failed to try resolving symlinks in path \"%s\"", path);
        return false;
    }
    struct log_filter f = {.options = *o};
    cleanup_buf struct buf rest = {0};
    off_t at = log_tail_offset(fd, o->tail_lines);
    enum { CLOSE_WAIT_MS = 500, RECHECK_MS = 5000 };
    if (o->follow)
        log_reader_watch(r, path, container_id);
    bool ended = !o->follow || !still_running(userdata);
    struct error *failure = NULL;
    while (pump(r, fd, &at, &f, &rest, write_out, userdata, &failure) && o->follow) {
        int next = was_rotated(fd, path) ? open_log(path) : -1;
        if (next >= 0 && !log_rotation_find_next(fd, path, &next, &failure))
            break;
        if (next >= 0) {
            /* A line may still be on its way into the old file: the runtime closes it when it has none left. */
            log_reader_wait(r, LOG_CLOSED | LOG_ENDED, ended ? 0 : CLOSE_WAIT_MS);
            bool more = pump(r, fd, &at, &f, &rest, write_out, userdata, &failure);
            close(fd);
            fd = next;
            at = 0;
            rest.len = 0;
            if (!more)
                break;
            log_reader_watch(r, path, container_id);
        } else if (ended) {
            break;
        } else {
            unsigned events = log_reader_wait(r, LOG_CHANGED | LOG_ENDED, RECHECK_MS);
            /* A container can also disappear without anybody having seen it exit. */
            ended = (events & LOG_ENDED) || (!(events & LOG_CHANGED) && !still_running(userdata));
        }
    }
    error_move(err, failure);
    return !failure;
}
