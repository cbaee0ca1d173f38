#include "tools/skiff/node/image_repair.h"
#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "tools/skiff/base/files.h"
#include "tools/skiff/base/process.h"
#include "tools/skiff/node/containerd.h"
#include "tools/skiff/node/layers.h"

/* Has a file for each blob that has been read since the boot, so that repeated repairs are quick.
 */
#define VERIFIED_DIR RUN_DIR "/verified-blobs"

/* containerd must confirm it, in case it keeps its blobs elsewhere. */
static bool is_missing(const char *socket, const char *digest)
{
    cleanup_buf struct buf messages = {0};
    const struct child_command get = {.argv = ARGV(CTR(socket), "content", "get", digest),
                                      .timeout_ms = 60000,
                                      .err.buffer = &messages};
    return child_run(&get, NULL) > 0 && strstr(buf_str(&messages), "not found");
}

static bool has_wrong_digest(int blob, const char *hex)
{
    struct stat status;
    cleanup_free char *marker = mem_printf(VERIFIED_DIR "/%s", hex), *verified = file_text(marker);
    if (fstat(blob, &status) != 0)
        return false;
    cleanup_free char *stamp =
        mem_printf("%jd.%ld", (intmax_t)status.st_ctim.tv_sec, status.st_ctim.tv_nsec);
    cleanup_buf struct buf sum = {0};
    if ((verified && same_text(verified, stamp)) ||
        !process_run(ARGV("sha256sum"), blob, &sum, NULL))
        return false;
    if (!strstr(buf_str(&sum), hex))
        return true;
    file_write(marker, stamp, 0600, NULL);
    return false;
}

static void forget_if_damaged(const struct machine *machine, const char *socket, const char *digest)
{
    const char *hex = text_after(digest, "sha256:");
    if (!hex)
        return;
    cleanup_free char *blobs = containerd_blobs(machine), *path = mem_printf("%s/%s", blobs, hex);
    cleanup_close int blob = open(path, O_RDONLY | O_CLOEXEC);
    if (blob < 0 ? errno != ENOENT || !is_missing(socket, digest) : !has_wrong_digest(blob, hex))
        return;
    unlink(path); /* until its next garbage collection, containerd would adopt the file again */
    cleanup_error struct error *err = NULL;
    if (process_run(ARGV(CTR(socket), "content", "delete", digest), -1, NULL, &err))
        log_info("Removed a missing or damaged blob", "digest", digest);
    else
        log_warn("Could not remove a damaged blob", "digest", digest, "err", error_message(err));
}

bool image_repair(const struct machine *machine, struct error **err)
{
    /* containerd keeps its database open when the directory goes. The files may all be intact. */
    cleanup_free char *database = containerd_database(machine);
    if (!file_exists(database)) {
        error_setf(err, "%s has no database; it has been moved, or its disk is missing",
                   settings_text(machine->settings, "containerd.root"));
        return false;
    }
    cleanup_free char *socket = containerd_socket(machine);
    cleanup_buf struct buf digests = {0};
    if (!process_run(ARGV(CTR(socket), "content", "list", "--quiet"), -1, &digests, err))
        return false;
    for (char *rest = digests.data, *line; (line = strsep(&rest, "\n"));)
        forget_if_damaged(machine, socket, line);
    return layers_repair(machine, err);
}
