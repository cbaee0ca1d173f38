/* Parses the chosen fields of a JSON document and skips the others, which is several times as fast
 * as parsing them. */
#pragma once
#include <cjson/cJSON.h>
#include <stdbool.h>
#include <stddef.h>
#include "common/base/error.h"

/* A tree of field names. It does not change once it is built, so threads can share it. */
struct json_fields {
    char *name;
    size_t name_len;
    bool decided;    /* a path ends here */
    bool keep;       /* applies to the members that have no entry in `children` */
    bool as_text;    /* the value becomes one cJSON_Raw node */
    bool names_only; /* the values of its members become null */
    int mark;        /* of the objects that are parsed with it; see json_trimmed.h */
    struct json_fields *children;
    size_t child_count;
};

/* Adds dotted paths, separated by spaces, to a zero-initialized or earlier choice:
 * "metadata spec.containers.name -metadata.annotations". A path keeps the field with everything
 * below it, "-path" leaves it out, and "*" keeps the whole document. The longest matching path
 * decides. A path that leads through an array applies to each element. "=path" keeps the
 * field as text, for a tree that is printed again without looking into it. "#path" keeps only
 * the names of an object's members. */
void json_fields_add(struct json_fields *fields, const char *paths);
/* Applies a copy of another choice to one member. */
void json_fields_add_below(struct json_fields *fields, const char *name,
                           const struct json_fields *below);
void json_fields_clear(struct json_fields *fields);
/* The entry for a member, or NULL. */
const struct json_fields *json_fields_find(const struct json_fields *fields, const char *name,
                                           size_t len);

/* Like json_parse(). The syntax of what is skipped is not checked, apart from its brackets. */
cJSON *json_parse_fields(const char *text, size_t len, const struct json_fields *fields,
                         struct error **err);
