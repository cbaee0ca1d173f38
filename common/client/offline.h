/* Lets a node's programs work while the API is unreachable, also after a reboot. Every informer of
 * the process saves its objects, and delivers them as a list when it has failed for some time. The
 * first real list then corrects whatever has changed. */
#pragma once
#include "common/client/saved_map.h"

struct offline_options {
    const char *directory;
    /* A JSON file that describes the node's present state. The objects are delivered again whenever
     * it changes. Without one, only an informer that has never listed gets them. */
    const char *context_file;
    /* May change a saved object before it is delivered. Returns false to leave it out. */
    bool (*adapt)(const char *resource, cJSON *object, const cJSON *context);
};
/* Call it before the first informer is created. Of the informers for one resource, only one may be
 * without a `saved_subset`. */
bool offline_enable(const struct offline_options *options, struct error **err);
/* Whether the process has given up waiting for the API. Always false unless enabled. */
bool offline_is_active(void);
/* A map in the directory that is flushed in the background, and lives as long as the process.
 * NULL unless enabled. */
struct saved_map *offline_open_map(const char *name);
/* Writes all changes now. Does nothing unless enabled. */
void offline_flush(void);

/* --- for an informer's thread; all but the last accept NULL --- */
struct offline_copy;
/* subset: see informer_options.saved_subset. NULL unless enabled. */
struct offline_copy *offline_copy_new(const char *resource, const char *subset);
void offline_copy_free(struct offline_copy *copy);
void offline_copy_begin_list(struct offline_copy *copy);
void offline_copy_add_item(struct offline_copy *copy, const char *kind, const char *text,
                           size_t len);
void offline_copy_end_list(struct offline_copy *copy);
void offline_copy_add_event(struct offline_copy *copy, const char *line, size_t len);
/* Notes that a request failed; only a list ends that state. Returns the texts of the objects to
 * deliver as a new array, or NULL if there is nothing new. */
cJSON *offline_copy_note_failure(struct offline_copy *copy, const struct error *failure);
