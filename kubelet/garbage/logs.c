/* Rotates the log of a running container: drops the oldest files, compresses the others, renames
 * the log and tells the runtime to open a new one. If the runtime fails to, the rename is undone.
 * https://kubernetes.io/docs/concepts/cluster-administration/logging/#log-rotation */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <zlib.h>
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/base/text_match.h"
#include "kubelet/files/log_directory.h"
#include "kubelet/garbage/garbage.h"
#include "kubelet/pod/pod.h"

/* --- files beside the log: "<name>.20261124-102608", then with ".gz" --- */

/* To <file>.gz by way of <file>.tmp, so that a crash leaves one whole form of it. */
static bool compress_file(const char *file, struct error **err)
{
    cleanup_free char *temporary = mem_printf("%s.tmp", file);
    cleanup_free char *final = mem_printf("%s.gz", file);
    cleanup_close int in = open(file, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    int out = in < 0 ? -1 : open(temporary, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0640);
    gzFile gz = out >= 0 ? gzdopen(out, "wb1") : NULL;
    if (!gz) {
        error_set_errno(err, errno, "compress %s", file);
        if (out >= 0)
            close(out);
        return false;
    }
    enum { PIECE = 64 * 1024 };
    cleanup_free char *bytes = mem_alloc(PIECE);
    ssize_t n;
    bool ok = true;
    while (ok && (n = read(in, bytes, PIECE)) != 0)
        ok = n > 0 && gzwrite(gz, bytes, (unsigned)n) == (int)n;
    ok = gzclose(gz) == Z_OK && ok;
    if (!ok || rename(temporary, final) != 0) {
        error_set_errno(err, errno, "compress %s", file);
        unlink(temporary);
        return false;
    }
    unlink(file);
    return true;
}

static void remove_oldest(char **files, size_t *count, size_t keep)
{
    size_t gone = *count > keep ? *count - keep : 0;
    for (size_t i = 0; i < gone; i++) {
        unlink(files[i]);
        free(files[i]);
    }
    memmove(files, files + gone, (*count - gone) * sizeof(*files));
    *count -= gone;
}

static bool move_aside(const char *path, bool (*reopen)(void *userdata, struct error **err),
                       void *userdata, struct error **err)
{
    char stamp[32];
    struct tm t;
    time_t now = time(NULL);
    localtime_r(&now, &t);
    strftime(stamp, sizeof(stamp), "%Y%m%d-%H%M%S", &t);
    cleanup_free char *aside = mem_printf("%s.%s", path, stamp);
    struct stat st;
    if (lstat(aside, &st) == 0) {
        error_setf(err, "%s is there already",
                   aside); /* twice in one second: the next look does it */
        return false;
    }
    if (rename(path, aside) != 0) {
        error_set_errno(err, errno, "rename %s", path);
        return false;
    }
    if (reopen(userdata, err))
        return true;
    if (rename(aside, path) !=
        0) /* the runtime goes on writing to the old one, under its old name */
        log_warn("Could not put a log back", "path", path, "err", strerror(errno));
    return false;
}

/* 0 if there is no such file. */
static int64_t file_identity(const char *path)
{
    struct stat st;
    return stat(path, &st) == 0 ? (int64_t)(st.st_ino ^ (uint64_t)st.st_dev << 32) : 0;
}

bool log_reopen_if_replaced(const char *path, int64_t *identity,
                            bool (*reopen)(void *userdata, struct error **err), void *userdata,
                            struct error **err)
{
    int64_t present = file_identity(path);
    if (!present || (*identity && *identity != present)) {
        cleanup_free char *directory = mem_strndup(path, (size_t)(strrchr(path, '/') - path));
        if (!log_directory_create(directory, err) || !reopen(userdata, err))
            return false;
        present = file_identity(path);
    }
    *identity = present;
    return true;
}

bool log_rotate(const char *path, int64_t max_size, int64_t max_files,
                bool (*reopen)(void *userdata, struct error **err), void *userdata,
                struct error **err)
{
    enum { FLOOD_BYTES = 64 << 20 };
    struct stat st;
    if (stat(path, &st) != 0 || st.st_size < max_size)
        return false;
    size_t count;
    char **files = log_directory_rotated(path, &count);
    /* Room for the one that is rotated now, beside the one that is begun. */
    if (count)
        remove_oldest(files, &count, max_files > 2 ? (size_t)max_files - 2 : 0);
    for (size_t i = 0; i < count; i++) {
        cleanup_error struct error *failure = NULL;
        /* Compressing what a flood has left would let the next file, and other pods' logs, grow even larger. */
        bool is_flood = stat(files[i], &st) == 0 && st.st_size - FLOOD_BYTES > max_size;
        if (!is_flood && !text_ends_with(files[i], ".gz") && !compress_file(files[i], &failure))
            log_warn("Could not compress a log", "path", files[i], "err", error_message(failure));
        free(files[i]);
    }
    free(files);
    return move_aside(path, reopen, userdata, err);
}
