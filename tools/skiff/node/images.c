/* Imports the bundled images with ctr, one after the other, because they share a layer.
 * A label on each image holds the stamp of its archive. It is set last, so an import that was
 * interrupted is repeated. */
#include "tools/skiff/node/images.h"
#include <string.h>
#include "common/base/mem.h"
#include "tools/skiff/base/console.h"
#include "tools/skiff/base/files.h"
#include "tools/skiff/base/process.h"
#include "common/base/text.h"
#include "tools/skiff/machine/kind_node.h"
#include "tools/skiff/node/bundled_archive.h"
#include "tools/skiff/node/containerd.h"
#include "tools/skiff/node/image_repair.h"
#include "tools/skiff/node/runtime.h"
#include "common/base/timefmt.h"
#include "tools/skiff/base/timeline.h"

#define STAMP_LABEL   "skiff.dev/stamp"
#define COMMON_IMAGES PAUSE_IMAGE ",skiff.local/dns:1,skiff.local/ingress-controller:1"

static const struct image {
    const char *file, *name;
    const char *addon; /* the setting that turns it on; NULL: always needed */
} images[] = {
    {"pause", PAUSE_IMAGE, NULL},
    {"node_programs", NODE_PROGRAMS_IMAGE, NULL},
    {"dns", "skiff.local/dns:1", "addons.dns"},
    {"ingress_controller", "skiff.local/ingress-controller:1", "addons.ingress"},
};

const char *images_bundled_names(void)
{
    return kind_node_is_this_machine() ? COMMON_IMAGES "," NODE_PROGRAMS_IMAGE : COMMON_IMAGES;
}

static char *find_file(const char *file, const char *suffix)
{
    cleanup_free char *relative = mem_printf("images/%s%s", file, suffix);
    return paths_find_shipped(relative);
}

char *images_stamp(const char *file)
{
    cleanup_free char *path = find_file(file, ".stamp");
    cleanup_free char *text = path ? file_text(path) : NULL;
    return text ? mem_strndup(text, strcspn(text, "\n")) : mem_strdup("");
}

static bool import_image(const struct machine *machine, const char *socket,
                         const struct image *image, const char *label, bool skips_known_blobs,
                         struct error **err)
{
    cleanup_free char *path = find_file(image->file, ".tar");
    if (!path)
        path = find_file(image->file, ".tar.gz");
    cleanup_free char *blobs = containerd_blobs(machine);
    cleanup_close int archive =
        path ? bundled_archive_open(path, skips_known_blobs ? blobs : NULL) : -1;
    if (archive < 0) {
        error_setf(err, "the archive of %s is missing or damaged; install Skiff again",
                   image->name);
        return false;
    }
    /* By default ctr 2 uses the transfer service, which unpacks only for overlayfs. */
    static _Atomic int ctr_version;
    if (!ctr_version)
        ctr_version = runtime_version_of("ctr");
    bool needs_local = ctr_version >= 2000;
    return process_run(ARGV(CTR(socket), "images", "import", "--snapshotter",
                            runtime_current_snapshotter(machine), needs_local ? "--local" : "-",
                            needs_local ? "-" : NULL),
                       archive, NULL, err) &&
           process_run(ARGV(CTR(socket), "images", "label", image->name, label, PINNED_LABEL), -1,
                       NULL, err);
}

struct listing {
    const char *socket;
    struct buf text;
};

static bool list_images(void *argument, struct error **err)
{
    struct listing *listing = argument;
    if (!file_exists(listing->socket)) { /* ctr would wait a second before it tries again */
        error_setf(err, "containerd has not created %s", listing->socket);
        return false;
    }
    buf_clear(&listing->text);
    return process_run(ARGV(CTR(listing->socket), "images", "list"), -1, &listing->text, err);
}

static bool is_wanted(const struct machine *machine, const struct image *image, enum image_set set)
{
    if (image->addon)
        return set == IMAGES_OF_ADDONS && settings_bool(machine->settings, image->addon);
    return set == IMAGES_OF_NODE && one_of(image->name, images_bundled_names());
}

static bool import_if_missing(const struct machine *machine, const struct image *image,
                              const struct listing *present, struct error **err)
{
    cleanup_free char *stamp = images_stamp(image->file);
    cleanup_free char *label = mem_printf(STAMP_LABEL "=%s", stamp);
    if (*stamp && strstr(buf_str(&present->text), label))
        return true;
    int64_t began_us = time_now_micros();
    /* A blob's file may belong to another namespace, or be collected meanwhile. */
    bool ok = import_image(machine, present->socket, image, label, true, NULL) ||
              import_image(machine, present->socket, image, label, false, err);
    timeline_add("import-image", image->name, began_us, ok);
    return ok;
}

bool images_import(const struct machine *machine, enum image_set set, struct error **err)
{
    cleanup_free char *socket = containerd_socket(machine);
    struct listing present = {.socket = socket};
    bool ok = wait_until(machine_timeout_ms(machine), list_images, &present, err);
    for (size_t i = 0; ok && i < ARRAY_LEN(images); i++)
        if (is_wanted(machine, &images[i], set))
            ok = import_if_missing(machine, &images[i], &present, err);
    buf_free(&present.text);
    return ok;
}

bool images_import_one(const struct machine *machine, const char *name, struct error **err)
{
    for (size_t i = 0; i < ARRAY_LEN(images); i++) {
        if (strcmp(images[i].name, name) != 0)
            continue;
        cleanup_free char *socket = containerd_socket(machine);
        cleanup_free char *stamp = images_stamp(images[i].file);
        cleanup_free char *label = mem_printf(STAMP_LABEL "=%s", stamp);
        if (import_image(machine, socket, &images[i], label, false, NULL))
            return true;
        image_repair(machine, NULL);
        return import_image(machine, socket, &images[i], label, false, err);
    }
    error_setf(err, "%s does not come with Skiff; these images do: %s", name,
               images_bundled_names());
    return false;
}
