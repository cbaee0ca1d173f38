/* Records the images' names, and imports the images from containerd's former content store.
 * That store's directory is an OCI image layout without its index. Each image is imported
 * from an archive of its own, so that a damaged file costs only the images that need it. */
#include "tools/skiff/node/salvage.h"
#include <sys/stat.h>
#include "common/base/mem.h"
#include "common/base/text.h"
#include "tools/skiff/base/console.h"
#include "tools/skiff/base/files.h"
#include "tools/skiff/base/json_file.h"
#include "tools/skiff/base/process.h"
#include "tools/skiff/node/containerd.h"
#include "tools/skiff/node/image_archive.h"
#include "tools/skiff/node/images.h"

/* The names that begin with this one are among those that `skiff reset` deletes. */
#define CONTENT "io.containerd.content.v1.content"
#define PENDING "salvaged"
/* A map from digest to {mediaType, names, pinned}. The last has some of the names. */
#define NAMES_FILE "skiff-image-names"

enum { LIST_TIMEOUT_MS = 30000, DEPTH_MAX = 4 };

static char *path_in_root(const struct machine *machine, const char *name)
{
    return mem_printf("%s/%s", settings_text(machine->settings, "containerd.root"), name);
}

void salvage_record_images(const struct machine *machine)
{
    static struct timespec handled;
    cleanup_free char *database = containerd_database(machine);
    cleanup_free char *socket = containerd_socket(machine);
    cleanup_buf struct buf listing = {0};
    struct stat status;
    if (stat(database, &status) != 0 ||
        (status.st_mtim.tv_sec == handled.tv_sec && status.st_mtim.tv_nsec == handled.tv_nsec) ||
        !file_exists(socket) ||
        !process_run_within(LIST_TIMEOUT_MS, ARGV(CTR(socket), "images", "list"), -1, &listing,
                            NULL))
        return;
    cleanup_json cJSON *images = cJSON_CreateObject();
    for (char *rest = listing.data, *line; (line = strsep(&rest, "\n"));) {
        char name[1024], type[128], digest[160];
        /* CRI gives each image the first kind of name again, and ctr the second. */
        if (sscanf(line, "%1023s %127s %159s", name, type, digest) != 3 ||
            !text_after(digest, "sha256:") || text_after(name, "sha256:") ||
            text_after(name, "import-2") || one_of(name, images_bundled_names()))
            continue;
        cJSON *image = json_ensure_object(images, digest);
        json_set_str(image, "mediaType", type);
        json_append_str(json_ensure_array(image, "names"), name);
        if (strstr(line, PINNED_LABEL))
            json_append_str(json_ensure_array(image, "pinned"), name);
    }
    cleanup_free char *path = path_in_root(machine, CONTENT "/" NAMES_FILE);
    if (json_file_write(path, images, NULL))
        handled = status.st_mtim;
}

bool salvage_set_aside(const struct machine *machine, struct error **err)
{
    cleanup_free char *content = path_in_root(machine, CONTENT);
    cleanup_free char *aside = file_unused_name(content, PENDING);
    return !file_exists(content) || durable_rename(content, aside, err);
}

/* The oldest directory that has been set aside, or NULL. The caller frees it. */
static char *next_pending(const struct machine *machine)
{
    cleanup_names char **names =
        directory_names(settings_text(machine->settings, "containerd.root"));
    for (char **name = names; *name; name++)
        if (text_after(*name, CONTENT "." PENDING))
            return path_in_root(machine, *name);
    return NULL;
}

bool salvage_is_pending(const struct machine *machine)
{
    cleanup_free char *directory = next_pending(machine);
    return directory != NULL;
}

/* Appends the file of this digest to the command, and if it is an index or a manifest, those that
 * it names. The files of other platforms were never downloaded. Returns its size, or -1. */
static int64_t add_files(const char *directory, const char *digest, int depth, cJSON *command)
{
    const char *hash = text_after(digest, "sha256:");
    if (!hash || !*hash || hash[strspn(hash, "0123456789abcdef")])
        return -1;
    cleanup_free char *member = mem_printf("blobs/sha256/%s", hash);
    cleanup_free char *path = mem_printf("%s/%s", directory, member);
    struct stat status;
    if (stat(path, &status) != 0)
        return -1;
    if (!json_has_str(command, member))
        json_append_str(command, member);
    cleanup_json cJSON *document = depth < DEPTH_MAX ? json_file_read(path) : NULL;
    const cJSON *item;
    cJSON_ArrayForEach (item, json_get(document, "manifests"))
        add_files(directory, json_str_or(item, "digest", ""), depth + 1, command);
    cJSON_ArrayForEach (item, json_get(document, "layers"))
        add_files(directory, json_str_or(item, "digest", ""), DEPTH_MAX, command);
    add_files(directory, json_str_or(document, "config.digest", ""), DEPTH_MAX, command);
    return status.st_size;
}

static bool write_index(const char *directory, const cJSON *image, int64_t size, struct error **err)
{
    cleanup_json cJSON *index = cJSON_CreateObject();
    json_set_int(index, "schemaVersion", 2);
    const cJSON *name;
    cJSON_ArrayForEach (name, json_get(image, "names")) {
        cJSON *entry = cJSON_CreateObject();
        json_set_str(entry, "mediaType", json_str(image, "mediaType"));
        json_set_str(entry, "digest", image->string);
        json_set_int(entry, "size", size);
        json_map_set(json_ensure_object(entry, "annotations"), "io.containerd.image.name",
                     json_dup(name));
        cJSON_AddItemToArray(json_ensure_array(index, "manifests"), entry);
    }
    cleanup_free char *path = mem_printf("%s/index.json", directory);
    cleanup_free char *layout = mem_printf("%s/oci-layout", directory);
    return json_file_write(path, index, err) &&
           file_write(layout, "{\"imageLayoutVersion\":\"1.0.0\"}", 0600, err);
}

static bool import_image(const struct machine *machine, const char *directory, const cJSON *image,
                         struct error **err)
{
    cleanup_free char *archive = mem_printf("%s/image.tar", directory);
    cleanup_json cJSON *command = cJSON_CreateStringArray(
        ARGV("tar", "-cf", archive, "-C", directory, "oci-layout", "index.json"), 7);
    int64_t size = add_files(directory, image->string, 0, command);
    cleanup_free const char **argv = process_argv_of(command);
    if (size < 0)
        error_setf(err, "its manifest is missing");
    bool ok = size >= 0 && write_index(directory, image, size, err) &&
              process_run(argv, -1, NULL, err) && image_archive_restore(machine, archive, err);
    unlink(archive);
    cleanup_free char *socket = containerd_socket(machine);
    const cJSON *name;
    cJSON_ArrayForEach (name, json_get(image, "pinned"))
        ok =
            ok && process_run(ARGV(CTR(socket), "images", "label", name->valuestring, PINNED_LABEL),
                              -1, NULL, err);
    return ok;
}

/* Deletes the files that containerd has again, and returns whether those were all. */
static bool delete_imported_files(const struct machine *machine, const char *directory)
{
    cleanup_free char *old = mem_printf("%s/blobs/sha256", directory);
    cleanup_free char *new = containerd_blobs(machine);
    cleanup_names char **names = directory_names(old);
    bool all = true;
    for (char **name = names; *name; name++) {
        cleanup_free char *original = mem_printf("%s/%s", old, *name);
        cleanup_free char *copy = mem_printf("%s/%s", new, *name);
        all &= file_exists(copy) && unlink(original) == 0;
    }
    return all;
}

static bool import_directory(const struct machine *machine, const char *directory, cJSON *known,
                             struct error **err)
{
    cleanup_free char *list = mem_printf("%s/" NAMES_FILE, directory);
    cleanup_json cJSON *images = json_file_read(list);
    bool is_complete = true;
    const cJSON *image, *name;
    cJSON_ArrayForEach (image, images) {
        cleanup_error struct error *failure = NULL;
        is_complete &= import_image(machine, directory, image, &failure);
        cJSON_ArrayForEach (name, json_get(image, "names")) {
            cJSON_AddItemToArray(known, json_dup(name));
            if (failure && cJSON_IsString(name))
                console_warn("%s is lost or damaged; pull or import it again: %s",
                             name->valuestring, error_message(failure));
        }
    }
    cleanup_free char *content = path_in_root(machine, CONTENT);
    cleanup_free char *kept = file_unused_name(content, "former");
    if (!durable_sync_file_system(directory, err) || !durable_rename(directory, kept, err))
        return false;
    if (is_complete && delete_imported_files(machine, kept))
        return tree_remove(kept, NULL, err);
    console_warn("files of images that were not imported stay in %s, which you can delete", kept);
    return true;
}

bool salvage_import(const struct machine *machine, cJSON *known, struct error **err)
{
    for (;;) {
        cleanup_free char *directory = next_pending(machine);
        if (!directory)
            return true;
        if (!import_directory(machine, directory, known, err))
            return false;
    }
}
