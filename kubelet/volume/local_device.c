/* A local volume with volumeMode Filesystem whose path is a block device. Each pod has a mount of
 * its own, and the kernel shares the file system between them. */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/json/json.h"
#include "common/linux/child.h"
#include "kubelet/volume/local.h"

enum {
    TIMEOUT_MS = 60 * 60 * 1000, /* formatting or repairing a large disk takes long */
    BLKID_FOUND_NOTHING = 2,
    FSCK_ERRORS_LEFT = 4,
};

/* Returns what child_run() does. */
static int run(const char *const *argv, struct buf *output, struct error **err)
{
    const struct child_command command = {
        .argv = argv, .timeout_ms = TIMEOUT_MS, .out.buffer = output, .err.buffer = output};
    cleanup_error struct error *failure = NULL;
    int code = child_run(&command, &failure);
    while (output->len && output->data[output->len - 1] == '\n')
        output->data[--output->len] = '\0';
    if (code != 0)
        error_setf(err, "%s: %s", argv[0], output->len ? output->data : error_message(failure));
    return code;
}

/* blkid also finds nothing on a device that it cannot read. O_EXCL fails if it is in use. */
static bool check_readable(const char *path, struct error **err)
{
    enum { LENGTH = 1 << 20 };
    cleanup_close int fd = open(path, O_RDONLY | O_EXCL | O_CLOEXEC);
    cleanup_free char *start = mem_alloc(LENGTH);
    ssize_t length = fd < 0 ? -1 : read(fd, start, LENGTH);
    if (length != LENGTH)
        error_set_errno(err, length < 0 ? errno : EIO, "read %s", path);
    return length == LENGTH;
}

/* Formats only a device without any signature: of a file system, partition table, RAID or LUKS. */
static bool prepare_device(const char *path, const char *type, bool is_read_only,
                           struct error **err)
{
    cleanup_buf struct buf found = {0}, output = {0};
    struct error *failure = NULL;
    int code = run(ARGV("blkid", "-p", "-s", "TYPE", "-s", "PTTYPE", "-o", "value", path), &found,
                   &failure);
    bool is_blank = code == BLKID_FOUND_NOTHING && !found.len;
    if (code != 0 && !is_blank) {
        error_move(err, failure);
        return false;
    }
    error_free(failure);
    if (!is_blank) {
        if (is_read_only || strcmp(buf_str(&found), type) != 0 ||
            run(ARGV("fsck", "-a", path), &output, NULL) != FSCK_ERRORS_LEFT)
            return true; /* whether it can be used is for mount to say */
        error_setf(err, "'fsck' found errors on device %s but could not correct them: %s", path,
                   buf_str(&output));
        return false;
    }
    if (is_read_only) {
        error_setf(err,
                   "cannot mount unformatted disk %s as we are manipulating it in read-only mode",
                   path);
        return false;
    }
    if (!check_readable(path, err))
        return false;
    log_info("Formatting the blank device of a local volume", "device", path, "type", type);
    cleanup_free char *program = mem_printf("mkfs.%s", type);
    bool has_reserve = strncmp(type, "ext", 3) == 0; /* 5 % for root, of no use in a volume */
    return run(has_reserve ? ARGV(program, "-m0", path) : ARGV(program, path), &output, err) == 0;
}

bool local_device_mount(const struct pod_volume *v, const char *path, bool is_mounted_elsewhere,
                        struct error **err)
{
    const char *type = json_str_or(v->resolved, "local.fsType", "");
    type = *type ? type : "ext4";
    if (*path != '/' || type[strspn(type, "abcdefghijklmnopqrstuvwxyz0123456789")]) {
        error_setf(err, "cannot mount \"%s\" with the fsType \"%s\"", path, type);
        return false;
    }
    const cJSON *options = json_get(v->resolved, VOLUME_MOUNT_OPTIONS), *option;
    bool is_read_only =
        json_bool(v->resolved, VOLUME_READONLY, false) || json_has_str(options, "ro");
    if (!is_mounted_elsewhere && !prepare_device(path, type, is_read_only, err))
        return false;
    cleanup_buf struct buf list = {0}, output = {0};
    buf_adds(&list, "defaults");
    cJSON_ArrayForEach (option, options)
        if (cJSON_IsString(option) && *option->valuestring)
            buf_printf(&list, ",%s", option->valuestring);
    /* All mounts of a file system agree on this; the container's own mount is read-only anyway. */
    if (is_read_only && !is_mounted_elsewhere)
        buf_adds(&list, ",ro");
    return run(ARGV("mount", "-t", type, "-o", list.data, path, v->dir), &output, err) == 0;
}

bool local_device_grow(const struct pod_volume *v, const char *path, struct error **err)
{
    const char *type = json_str_or(v->resolved, "local.fsType", "");
    cleanup_buf struct buf output = {0};
    if (!*type || strncmp(type, "ext", 3) == 0)
        return run(ARGV("resize2fs", path), &output, err) == 0;
    if (strcmp(type, "xfs") == 0)
        return run(ARGV("xfs_growfs", "-d", v->dir), &output, err) == 0;
    if (strcmp(type, "btrfs") == 0)
        return run(ARGV("btrfs", "filesystem", "resize", "max", v->dir), &output, err) == 0;
    return true;
}
