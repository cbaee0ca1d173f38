#include "kubelet/spec/env_file.h"
#include <errno.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>
#include "common/base/buf.h"
#include "common/base/mem.h"

#define BLANKS " \t\r"
enum { FILE_MAX = 1 << 20 };

static int line_of(const char *text, const char *at)
{
    int line = 1;
    for (; text < at; text++)
        line += *text == '\n';
    return line;
}

bool env_file_find(const char *text, const char *key, char **value, struct error **err)
{
    *value = NULL;
    for (const char *at = text; *(at += strspn(at, BLANKS "\n"));) {
        size_t length = strcspn(at, "=\n");
        if (*at == '#') {
            at += strcspn(at, "\n");
            continue;
        }
        bool is_pair = length && at[length] == '=' && strcspn(at, BLANKS "=") == length &&
                       at[length + 1] == '\'';
        const char *start = is_pair ? at + length + 2 : NULL;
        const char *end = start ? strchr(start, '\'') : NULL;
        const char *next = end ? end + 1 + strspn(end + 1, BLANKS) : NULL;
        if (!next || (*next && *next != '\n' && *next != '#')) {
            error_setf(err, "invalid environment variable format at line %d: expected NAME='value'",
                       line_of(text, at));
            return false;
        }
        if (strlen(key) == length && strncmp(at, key, length) == 0) {
            *value = mem_strndup(start, (size_t)(end - start));
            return true;
        }
        at = next;
    }
    return true;
}

/* A container has written the directory, so the file may be a link, a pipe or a device. */
static bool read_regular_file(const char *volume, const char *path, struct buf *text,
                              struct error **err)
{
    struct open_how how = {.flags = O_PATH | O_CLOEXEC,
                           .resolve = RESOLVE_IN_ROOT | RESOLVE_NO_MAGICLINKS};
    cleanup_close int root = open(volume, O_PATH | O_DIRECTORY | O_CLOEXEC);
    cleanup_close int found =
        root < 0 ? -1 : (int)syscall(SYS_openat2, root, path, &how, sizeof how);
    struct stat status;
    if (found < 0 || fstat(found, &status) != 0) {
        error_set_errno(err, errno, "open %s", path);
        return false;
    }
    if (!S_ISREG(status.st_mode) || status.st_size > FILE_MAX) {
        error_setf(err, "%s is not a regular file of at most %d MiB", path, FILE_MAX >> 20);
        return false;
    }
    cleanup_free char *reopened = mem_printf("/proc/self/fd/%d", found);
    /* Without O_NONBLOCK, a container's lease on the file would hold this thread. */
    cleanup_close int fd = open(reopened, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    cleanup_free char *bytes = mem_alloc((size_t)status.st_size + 1);
    ssize_t length = fd < 0 ? -1 : read(fd, bytes, (size_t)status.st_size);
    if (length < 0) {
        error_set_errno(err, errno, "read %s", path);
        return false;
    }
    buf_add(text, bytes, (size_t)length);
    return true;
}

bool env_file_read(const char *volume, const char *path, const char *key, char **value,
                   struct error **err)
{
    cleanup_buf struct buf text = {0};
    *value = NULL;
    return read_regular_file(volume, path, &text, err) &&
           env_file_find(buf_str(&text), key, value, err);
}
