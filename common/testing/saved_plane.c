/* The store's backup is not compressed and begins at a fixed offset, so the store can map it. */
#include "common/testing/saved_plane.h"
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/linux/durable.h"
#include "common/program/component.h"
#include "common/tls/sha256.h"

#define MAGIC "skiff-snapshot "
enum { FORMAT = 1, HASH_LINE_SIZE = 65, HASH_OFFSET = SNAPSHOT_HEAD_SIZE - HASH_LINE_SIZE };

/* Returns the first bytes of a regular file as a string, which the caller frees. */
static char *read_head(const char *path, struct stat *status, struct error **err)
{
    cleanup_close int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    char *head = mem_alloc(SNAPSHOT_HEAD_SIZE + 1);
    if (fd < 0 || fstat(fd, status) != 0 ||
        (S_ISREG(status->st_mode) && read(fd, head, SNAPSHOT_HEAD_SIZE) < 0))
        error_set_errno(err, errno, "cannot read the snapshot %s", path);
    else if (!text_after(head, MAGIC))
        error_setf(err, "%s is not a snapshot from `skiff test --save`", path);
    else
        return head;
    free(head);
    return NULL;
}

static bool check_release(const char *path, const char *head, struct error **err)
{
    int format = 0;
    char release[64] = "";
    if (sscanf(head, MAGIC "%9d %63[-+.0-9a-z]", &format, release) < 2 ||
        (format <= FORMAT && strverscmp(release, SKIFF_VERSION) <= 0))
        return true;
    error_setf(err,
               "the snapshot %s is from a newer release, %s with format %d; this is " SKIFF_VERSION
               ". Upgrade Skiff, or save it again",
               path, release, format);
    return false;
}

static cJSON *parse_manifest(char *head)
{
    if (strlen(head) != SNAPSHOT_HEAD_SIZE)
        return NULL;
    cleanup_free char *written = mem_strdup(head + HASH_OFFSET);
    head[HASH_OFFSET] = '\0';
    cleanup_free char *hash = sha256_hex(head), *expected = mem_printf("%s\n", hash);
    const char *text = strchrnul(head, '\n');
    return same_text(written, expected) ? json_parse(text, strlen(text), NULL) : NULL;
}

cJSON *saved_plane_read(const char *path, struct error **err)
{
    struct stat status;
    cleanup_free char *head = read_head(path, &status, err);
    if (!head || !check_release(path, head, err))
        return NULL;
    cJSON *manifest = parse_manifest(head);
    if (!json_str(manifest, "caCertificate") || !json_str(manifest, "caKey") ||
        !json_str(manifest, "signingKey"))
        error_setf(err, "the snapshot %s is damaged: its header does not match its hash", path);
    else if (json_int(manifest, "size", 0) != status.st_size)
        error_setf(err, "the snapshot %s is damaged: it has %lld bytes instead of %lld", path,
                   (long long)status.st_size, (long long)json_int(manifest, "size", 0));
    else
        return manifest;
    cJSON_Delete(manifest);
    return NULL;
}

/* A link is kept, and its target is replaced. */
static char *resolve(const char *path)
{
    char *real = realpath(path, NULL);
    return real ? real : mem_strdup(path);
}

bool saved_plane_check_target(const char *path, struct error **err)
{
    struct stat status;
    cleanup_free char *target = resolve(path), *head = read_head(target, &status, NULL);
    /* mktemp leaves an empty file. */
    if (!head && lstat(target, &status) == 0 && (!S_ISREG(status.st_mode) || status.st_size))
        error_setf(err, "%s exists and is not a snapshot, so it is not replaced", path);
    else if (!*path || path[strlen(path) - 1] == '/')
        error_setf(err, "\"%s\" is not the name of a file", path);
    else if (access(dirname(target), W_OK | X_OK) != 0)
        error_set_errno(err, errno, "cannot write %s", path);
    else
        return true;
    return false;
}

/* Sets errno. */
static bool write_content(int fd, const cJSON *manifest, const char *store)
{
    struct stat status;
    cleanup_close int source = open(store, O_RDONLY | O_CLOEXEC);
    if (source < 0 || fstat(source, &status) != 0)
        return false;
    cleanup_json cJSON *complete = json_dup(manifest);
    json_set_int(complete, "size", SNAPSHOT_HEAD_SIZE + status.st_size);
    cleanup_free char *json = json_text(complete),
                      *text = mem_printf(MAGIC "%d " SKIFF_VERSION "\n%s", FORMAT, json);
    cleanup_free char *head = mem_printf("%-*s\n", HASH_OFFSET - 1, text), *hash = sha256_hex(head);
    errno = E2BIG;
    if (dprintf(fd, "%s%s\n", head, hash) != SNAPSHOT_HEAD_SIZE)
        return false;
    for (off_t at = 0; at < status.st_size;)
        if (sendfile(fd, source, &at, (size_t)(status.st_size - at)) <= 0)
            return false;
    return fsync(fd) == 0;
}

bool saved_plane_write(const char *path, const cJSON *manifest, const char *store,
                       struct error **err)
{
    cleanup_free char *target = resolve(path), *draft = mem_printf("%s.incomplete-XXXXXX", target);
    cleanup_close int fd = mkostemp(draft, O_CLOEXEC);
    if (fd < 0 || !write_content(fd, manifest, store))
        error_set_errno(err, errno, "cannot write %s", path);
    else if (saved_plane_check_target(target, err) && durable_rename(draft, target, err))
        return true;
    if (fd >= 0)
        unlink(draft);
    return false;
}
