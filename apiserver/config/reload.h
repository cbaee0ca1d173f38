/* Configuration that is replaced while requests use it. */
#pragma once
#include <pthread.h>
#include "apiserver/config/compiled.h"
#include "common/base/error.h"

/* Initialize the mutex; the rest is zero. */
struct config_slot {
    pthread_mutex_t mutex;
    struct compiled *current;
};
/* Held until compiled_release; NULL while the slot is empty. */
struct compiled *config_hold(struct config_slot *slot);
/* Takes `fresh`, which nobody holds yet. */
void config_replace(struct config_slot *slot, struct compiled *fresh);

/* Gives the file's text to `apply` now, and on a thread of its own whenever it has changed. A
 * change that is refused is logged, and counted in
 * apiserver_<what>_config_controller_automatic_reloads_total. The strings are borrowed for ever. */
bool config_follow(const char *what, const char *path,
                   bool (*apply)(const char *text, struct error **err), struct error **err);

/* The same for a configuration that is not one file. */
struct config_source {
    const char *what, *path;
    const char *plugin; /* a label of the metrics, or NULL */
    char *(*read)(const char *path, struct error **err);
    bool (*apply)(const struct config_source *source, const char *text, struct error **err);
};
/* The source is borrowed for ever. */
bool config_follow_source(const struct config_source *source, struct error **err);
