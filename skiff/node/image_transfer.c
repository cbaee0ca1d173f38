#include "skiff/node/image_transfer.h"
#include <fcntl.h>
#include "common/base/mem.h"
#include "common/base/text.h"
#include "skiff/base/console.h"
#include "skiff/base/files.h"
#include "skiff/base/process.h"
#include "skiff/node/containerd.h"
#include "skiff/node/image_archive.h"
#include "skiff/node/image_rebuild.h"
#include "skiff/node/inventory.h"
#include "skiff/node/runtime.h"
#include "skiff/node/services.h"

static const char *root_of(const cJSON *settings)
{
    return settings_text(settings, "containerd.root");
}

static char *archive_path(const cJSON *settings, const char *suffix)
{
    return mem_printf("%s/skiff-moved-images.tar%s", root_of(settings), suffix);
}

/* Appends the images whose content is complete to the command, and maps those that are only
 * unpacked to their digests. CRI adds the names "sha256:ID" by itself. */
static bool list_images(const struct machine *machine, const char *skipped, cJSON *command,
                        cJSON *unpacked, struct error **err)
{
    cleanup_free char *socket = containerd_socket(machine);
    cleanup_buf struct buf listing = {0};
    if (!process_run(ARGV("ctr", "--address", socket, "--namespace", "k8s.io", "images", "check",
                          "--snapshotter", runtime_current_snapshotter(machine)),
                     -1, &listing, err))
        return false;
    for (char *rest = listing.data, *line; (line = strsep(&rest, "\n"));) {
        char name[512], digest[160], status[16];
        if (sscanf(line, "%511s %*s %159s %15s", name, digest, status) != 3 || !strchr(name, '/') ||
            one_of(name, skipped))
            continue;
        if (same_text(status, "complete"))
            json_append_str(command, name);
        else if (same_text(status, "incomplete") && strstr(line, " true"))
            json_map_set_str(unpacked, name, digest);
        else if (one_of(status, "incomplete,unavailable"))
            console_warn("the image %s is incomplete, so it must be pulled or imported again",
                         name);
    }
    return true;
}

bool image_transfer_export(const struct machine *machine, const char *path, const char *skipped,
                           struct error **err)
{
    cleanup_free char *socket = containerd_socket(machine);
    cleanup_json cJSON *command = json_split_commas("ctr,--namespace,k8s.io,--address");
    json_append_str(command, socket);
    json_append_str(command, "images");
    json_append_str(command, "export");
    if (runtime_version_of("ctr") >= 2000) /* as in images.c */
        json_append_str(command, "--local");
    json_append_str(command, path);
    int words = cJSON_GetArraySize(command);
    cleanup_json cJSON *unpacked = cJSON_CreateObject();
    if (!list_images(machine, skipped, command, unpacked, err))
        return false;
    cleanup_free const char **argv = process_argv_of(command);
    return (cJSON_GetArraySize(command) == words || process_run(argv, -1, NULL, err)) &&
           (!unpacked->child || image_rebuild_append(machine, unpacked, path, err));
}

bool image_transfer_save(const struct machine *from, const struct machine *to, struct error **err)
{
    cleanup_free char *partial = archive_path(to->settings, ".new");
    cleanup_free char *archive = archive_path(to->settings, "");
    /* The user may have moved the directory already. */
    if (!inventory_has_containerd_data(root_of(from->settings)))
        return true;
    if (!services_pid(from, "containerd")) {
        console_warn("containerd is not running, so the images stay in %s",
                     root_of(from->settings));
        return true;
    }
    image_transfer_discard(to->settings);
    if (make_directories(root_of(to->settings), 0700, err) &&
        image_transfer_export(from, partial, "", err) &&
        (!file_exists(partial) ||
         (durable_sync_file_system(partial, err) && durable_rename(partial, archive, err))))
        return true;
    image_transfer_discard(to->settings);
    error_wrap(err, "containerd.root: copy the images to %s", root_of(to->settings));
    return false;
}

bool image_transfer_load(const struct machine *machine, struct error **err)
{
    cleanup_free char *path = archive_path(machine->settings, "");
    cleanup_close int archive = open(path, O_RDONLY | O_CLOEXEC);
    if (archive < 0)
        return true;
    cleanup_json cJSON *names = image_archive_import(machine, archive, NULL, err);
    if (!names)
        error_wrap(err, "containerd.root: %s", path);
    return names && tree_remove(path, NULL, err);
}

void image_transfer_discard(const cJSON *settings)
{
    cleanup_free char *partial = archive_path(settings, ".new");
    cleanup_free char *archive = archive_path(settings, "");
    cleanup_free char *part = archive_path(settings, ".new" IMAGE_REBUILD_SUFFIX);
    unlink(part);
    unlink(partial);
    unlink(archive);
}
