/* Copies the few fields of a large JSON object that matter, in one pass and without building a
 * tree. Equal excerpts have equal text, which is how identical pods and unchanged nodes are
 * recognized. The input is not validated; malformed input gives a malformed excerpt. */
#pragma once
#include <cjson/cJSON.h>
#include "common/base/buf.h"
#include "common/json/json_skim.h"

enum { EXCERPT_COPIES = 2 };

/* A table of fields ends with a NULL name. It applies to an object, or to each one of an array. */
struct excerpt_field {
    const char *name;
    unsigned copies;                     /* bit i: the field belongs in copy i */
    int slice;                           /* where its value's position is noted; 0: nowhere */
    const struct excerpt_field *members; /* NULL: the whole value */
};

struct excerpt {
    struct buf copies[EXCERPT_COPIES];
    struct json_slice *slices; /* the caller's; those of absent fields are left alone */
};

void excerpt_take(struct excerpt *e, const char *text, size_t len,
                  const struct excerpt_field *fields);
/* Marks a parsed copy with the fields that it can have (json_trimmed.h). */
void excerpt_mark(cJSON *tree, const struct excerpt_field *fields, int copy);
void excerpt_clear(struct excerpt *e);
#define cleanup_excerpt __attribute__((cleanup(excerpt_clear)))
