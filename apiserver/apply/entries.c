/* Reads and writes metadata.managedFields in the form and order that Kubernetes uses. An entry is
 * known by its manager, operation, apiVersion and subresource. Clients may write the list
 * themselves, so it can be malformed or name a manager twice. */
#include "apiserver/apply/entries.h"
#include <string.h>
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/sort.h"

/* Kubernetes keeps this many Update entries, and merges older ones into one for each version. */
enum { UPDATERS_MAX = 10 };
enum { USUAL_TEXT_BYTES = 8 << 10 }; /* most sets are printed without moving their buffer */
#define ANCIENT "ancient-changes"

static void entry_clear(struct entry *e)
{
    free(e->manager);
    free(e->api_version);
    free(e->subresource);
    free(e->time);
    fieldset_free(e->set);
}

void entries_clear(struct entries *m)
{
    for (size_t i = 0; i < m->count; i++)
        entry_clear(&m->items[i]);
    free(m->items);
    *m = (struct entries){0};
}

static struct entry *append_entry(struct entries *m, const char *manager, bool applied,
                                  const char *api_version, const char *subresource,
                                  const char *time, struct fieldset *set)
{
    ARRAY_GROW(m->items, m->count);
    m->items[m->count] = (struct entry){.manager = mem_strdup(manager),
                                        .applied = applied,
                                        .api_version = mem_strdup(api_version),
                                        .subresource = mem_strdup(subresource),
                                        .time = mem_strdup(time),
                                        .set = set};
    return &m->items[m->count++];
}

struct entry *entries_append(struct entries *m, const char *manager, bool applied,
                             const char *api_version, const char *subresource)
{
    return append_entry(m, manager, applied, api_version, subresource, "", fieldset_new());
}

struct entry *entries_ensure(struct entries *m, const char *manager, bool applied,
                             const char *api_version, const char *subresource)
{
    for (size_t i = 0; i < m->count; i++) {
        struct entry *e = &m->items[i];
        if (e->applied == applied && !strcmp(e->manager, manager) &&
            !strcmp(e->api_version, api_version) && !strcmp(e->subresource, subresource))
            return e;
    }
    return entries_append(m, manager, applied, api_version, subresource);
}

void entry_parse(struct entry *e)
{
    cleanup_json cJSON *fields =
        e->unparsed ? json_parse(e->unparsed, strlen(e->unparsed), NULL) : NULL;
    struct fieldset *set = fields ? fieldset_from_json(fields) : NULL;
    e->unparsed = NULL;
    if (set) {
        fieldset_free(e->set);
        e->set = set;
    }
}

static void add_fields_of(struct entry *to, struct entry *from)
{
    entry_parse(to);
    entry_parse(from);
    fieldset_add(to->set, from->set);
}

void entry_set_time(struct entry *e, const char *time)
{
    char *copy = mem_strdup(time);
    free(e->time);
    e->time = copy;
}

static int compare_identities(const void *a, const void *b)
{
    const struct entry *x = a, *y = b;
    int order = strcmp(x->manager, y->manager);
    if (!order)
        order = y->applied - x->applied;
    if (!order)
        order = strcmp(x->api_version, y->api_version);
    return order ? order : strcmp(x->subresource, y->subresource);
}

void entries_merge_duplicates(struct entries *m)
{
    if (m->count < 2)
        return;
    array_sort(m->items, m->count, sizeof *m->items, compare_identities);
    size_t kept = 1;
    for (size_t i = 1; i < m->count; i++) {
        if (compare_identities(&m->items[kept - 1], &m->items[i]) != 0) {
            m->items[kept++] = m->items[i];
            continue;
        }
        add_fields_of(&m->items[kept - 1], &m->items[i]);
        entry_clear(&m->items[i]);
    }
    m->count = kept;
}

static bool read_entry(struct entries *m, const cJSON *e)
{
    const char *operation = json_str_or(e, "operation", ""),
               *api_version = json_str_or(e, "apiVersion", "");
    bool applied = !strcmp(operation, "Apply");
    if ((!applied && strcmp(operation, "Update") != 0) || !*api_version ||
        strcmp(json_str_or(e, "fieldsType", ""), "FieldsV1") != 0)
        return false;
    const cJSON *fields = json_get(e, "fieldsV1");
    const char *unparsed = cJSON_IsRaw(fields) ? fields->valuestring : NULL;
    struct fieldset *set = fields && !unparsed ? fieldset_from_json(fields) : fieldset_new();
    if (!set)
        return false;
    struct entry *added =
        append_entry(m, json_str_or(e, "manager", ""), applied, api_version,
                     json_str_or(e, "subresource", ""), json_str_or(e, "time", ""), set);
    added->unparsed = unparsed;
    return true;
}

void entries_read(struct entries *m, const cJSON *list)
{
    *m = (struct entries){0};
    const cJSON *e;
    cJSON_ArrayForEach (e, list) {
        if (!read_entry(m, e)) {
            entries_clear(m);
            return;
        }
    }
    entries_merge_duplicates(m);
}

/* Appliers first, then by time, then by name. */
static int compare_entries(const void *a, const void *b)
{
    const struct entry *x = a, *y = b;
    int order = y->applied - x->applied;
    if (!order)
        order = strcmp(x->time, y->time);
    return order ? order : compare_identities(a, b);
}

static void drop_empty_and_sort(struct entries *m)
{
    size_t kept = 0;
    for (size_t i = 0; i < m->count; i++) {
        if (!m->items[i].unparsed && fieldset_empty(m->items[i].set))
            entry_clear(&m->items[i]);
        else
            m->items[kept++] = m->items[i];
    }
    m->count = kept;
    if (kept > 1)
        array_sort(m->items, m->count, sizeof *m->items, compare_entries);
}

/* The entries must be sorted. Only sets of the same version can be merged. */
static void merge_oldest_updaters(struct entries *m)
{
    size_t first = 0;
    while (first < m->count && m->items[first].applied)
        first++;
    size_t updaters = m->count - first;
    if (updaters <= UPDATERS_MAX)
        return;
    for (size_t i = first + 1; i < m->count && updaters > UPDATERS_MAX; i++) {
        struct entry *e = &m->items[i], *oldest = &m->items[first];
        while (strcmp(oldest->api_version, e->api_version) != 0)
            oldest++;
        if (oldest == e)
            continue;
        free(oldest->manager);
        oldest->manager = mem_strdup(ANCIENT);
        *oldest->subresource = '\0';
        entry_set_time(oldest, e->time);
        add_fields_of(oldest, e);
        fieldset_free(e->set);
        e->set = fieldset_new();
        updaters--;
    }
    entries_merge_duplicates(m);
    drop_empty_and_sort(m);
}

static cJSON *fields_of(const struct entry *e, bool as_text)
{
    if (e->unparsed)
        return cJSON_CreateRaw(e->unparsed);
    if (!as_text)
        return fieldset_to_json(e->set);
    cleanup_buf struct buf text = {0};
    buf_reserve(&text, USUAL_TEXT_BYTES);
    fieldset_print(e->set, &text);
    return cJSON_CreateRaw(text.data);
}

void entries_write(struct entries *m, cJSON *object, bool as_text)
{
    drop_empty_and_sort(m);
    merge_oldest_updaters(m);
    if (!m->count) {
        json_remove(object, "metadata.managedFields");
        return;
    }
    cJSON *list = cJSON_CreateArray();
    for (size_t i = 0; i < m->count; i++) {
        const struct entry *e = &m->items[i];
        cJSON *out = cJSON_CreateObject();
        json_map_set_str(out, "manager", e->manager);
        json_map_set_str(out, "operation", e->applied ? "Apply" : "Update");
        json_map_set_str(out, "apiVersion", e->api_version);
        if (*e->time)
            json_map_set_str(out, "time", e->time);
        json_map_set_str(out, "fieldsType", "FieldsV1");
        cJSON_AddItemToObject(out, "fieldsV1", fields_of(e, as_text));
        if (*e->subresource)
            json_map_set_str(out, "subresource", e->subresource);
        cJSON_AddItemToArray(list, out);
    }
    json_set(object, "metadata.managedFields", list);
}

static bool same_entry(const cJSON *a, const cJSON *b)
{
    static const char *const members[] = {"manager", "operation", "apiVersion", "subresource",
                                          "fieldsV1"};
    for (size_t i = 0; i < ARRAY_LEN(members); i++)
        if (!json_equal_at(a, b, members[i]))
            return false;
    return true;
}

bool entries_equal_but_for_times(const cJSON *a, const cJSON *b)
{
    if (cJSON_GetArraySize(a) != cJSON_GetArraySize(b))
        return false;
    /* A new time moves one entry, so each search goes on from the last match, and wraps around. */
    const cJSON *entry, *other = b ? b->child : NULL;
    cJSON_ArrayForEach (entry, a) {
        const cJSON *start = other;
        while (other && !same_entry(entry, other)) {
            other = other->next ? other->next : b->child;
            if (other == start)
                return false;
        }
    }
    return true;
}
