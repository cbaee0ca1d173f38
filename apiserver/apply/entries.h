/* The entries of metadata.managedFields, decoded: one set of fields for each manager. */
#pragma once
#include <cjson/cJSON.h>
#include <stdbool.h>
#include "apiserver/apply/fieldset.h"

struct entry {
    char *manager, *api_version, *subresource;
    char *time;   /* "" if the entry has none */
    bool applied; /* the operation is Apply, not Update */
    struct fieldset *set;
    /* NULL, or the fields as text, borrowed from the list (unparsed.h). The set is then empty. */
    const char *unparsed;
};
struct entries {
    struct entry *items;
    size_t count;
};
void entries_clear(struct entries *m);
#define cleanup_entries __attribute__((cleanup(entries_clear)))

/* Decodes a managedFields list, which may be NULL. If any entry is malformed, the result has none.
 */
void entries_read(struct entries *m, const cJSON *list);
/* Adds an entry with an empty set. This moves the other entries. */
struct entry *entries_append(struct entries *m, const char *manager, bool applied,
                             const char *api_version, const char *subresource);
/* The same, unless there is such an entry already. */
struct entry *entries_ensure(struct entries *m, const char *manager, bool applied,
                             const char *api_version, const char *subresource);
/* Joins the sets of a manager that is listed twice. Reorders the entries. */
void entries_merge_duplicates(struct entries *m);
/* Moves unparsed fields into the set. If they are malformed, it stays empty. */
void entry_parse(struct entry *e);
void entry_set_time(struct entry *e, const char *time);
/* Sets the object's managedFields. Drops the entries without fields, and merges the oldest Update
 * entries if there are too many. as_text: see unparsed.h. */
void entries_write(struct entries *m, cJSON *object, bool as_text);
/* Whether two managedFields lists have the same entries, whatever their times and order. */
bool entries_equal_but_for_times(const cJSON *a, const cJSON *b);
