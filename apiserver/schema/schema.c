/* Look-ups in the schema tables. */
#include "apiserver/schema/schema.h"
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include "apiserver/schema/schema_internal.h"
#include "common/base/mem.h"
#include "common/base/sort.h"

size_t schema_type_count(void)
{
    return schema_types_count;
}

const struct schema_type *schema_type_at(size_t i)
{
    return i < schema_types_count ? &schema_types[i] : NULL;
}

const struct schema_rules *schema_rules_of(uint16_t number)
{
    return &schema_rule_table[number];
}

struct key {
    const char *group, *version, *name;
};

static int compare_type(const void *key, const void *element)
{
    const struct key *k = key;
    const struct schema_type *t = element;
    int c = strcmp(k->group, t->group);
    if (!c)
        c = strcmp(k->version, t->version);
    return c ? c : strcmp(k->name, t->name);
}

const struct schema_type *schema_find_type(const char *group, const char *version, const char *name)
{
    struct key k = {group, version, name};
    return array_search(&k, schema_types, schema_types_count, sizeof *schema_types, compare_type);
}

const struct schema_type *schema_find(const char *group, const char *version, const char *kind)
{
    const struct schema_type *t = schema_find_type(group, version, kind);
    if (!t)
        t = schema_find_type("meta.k8s.io", "v1", kind);
    return t && (t->flags & SCHEMA_IS_KIND) ? t : NULL;
}

const struct schema_type *schema_find_for_request(const char *api_version, const char *kind)
{
    /* client-go's Evict() still sends it. */
    bool is_old_eviction = !strcmp(kind, "Eviction") && !strcmp(api_version, "policy/v1beta1");
    return schema_find_api_version(is_old_eviction ? "policy/v1" : api_version, kind);
}

const struct schema_type *schema_find_api_version(const char *api_version, const char *kind)
{
    const char *slash = strchr(api_version, '/');
    if (!slash)
        return schema_find("", api_version, kind);
    char group[128];
    size_t n = (size_t)(slash - api_version);
    if (n >= sizeof group)
        return NULL;
    memcpy(group, api_version, n);
    group[n] = '\0';
    return schema_find(group, slash + 1, kind);
}

static int compare_field(const void *key, const void *element)
{
    return strcmp(key, ((const struct schema_field *)element)->name);
}

/* A write looks up each member of its object several times. Names are shared (json_keys.c), so the
 * two addresses find the position that the last search had. It is only a guess, and is checked. */
static atomic_uchar *last_position(const struct schema_type *t, const char *name)
{
    enum { BITS = 12 };
    static atomic_uchar positions[1 << BITS];
    uint64_t both = (uint64_t)(uintptr_t)t << 16 ^ (uintptr_t)name;
    return &positions[both * 0x9e3779b97f4a7c15 >> (64 - BITS)];
}

const struct schema_field *schema_field(const struct schema_type *t, const char *json_name)
{
    if (!t || !json_name || !t->field_count)
        return NULL;
    atomic_uchar *last = last_position(t, json_name);
    size_t guess = atomic_load_explicit(last, memory_order_relaxed);
    if (guess < t->field_count && !strcmp(t->fields[guess].name, json_name))
        return &t->fields[guess];
    const struct schema_field *field =
        array_search(json_name, t->fields, t->field_count, sizeof *t->fields, compare_field);
    if (field)
        atomic_store_explicit(last, (unsigned char)(field - t->fields), memory_order_relaxed);
    return field;
}

char *group_version_text(const char *group, const char *version)
{
    return mem_printf("%s%s%s", group, *group ? "/" : "", version);
}
