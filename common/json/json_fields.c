#include "common/json/json_fields.h"
#include <string.h>
#include "common/base/buf.h"
#include "common/base/mem.h"
#include "common/json/json_trimmed.h"

const struct json_fields *json_fields_find(const struct json_fields *fields, const char *name,
                                           size_t len)
{
    for (size_t i = 0; i < fields->child_count; i++) {
        const char *known = fields->children[i].name;
        if (fields->children[i].name_len == len && *known == *name && !memcmp(known, name, len))
            return &fields->children[i];
    }
    return NULL;
}

static struct json_fields *ensure_child(struct json_fields *fields, const char *name, size_t len)
{
    const struct json_fields *known = json_fields_find(fields, name, len);
    if (known)
        return fields->children + (known - fields->children);
    ARRAY_GROW(fields->children, fields->child_count);
    struct json_fields *child = &fields->children[fields->child_count++];
    *child =
        (struct json_fields){.name = mem_strndup(name, len), .name_len = len, .keep = fields->keep};
    return child;
}

/* Entries that only lead to longer paths inherit the decision. */
static void decide(struct json_fields *fields, bool keep)
{
    fields->keep = keep;
    for (size_t i = 0; i < fields->child_count; i++)
        if (!fields->children[i].decided)
            decide(&fields->children[i], keep);
}

static void choose_marks(struct json_fields *fields)
{
    cleanup_buf struct buf exceptions = {0};
    for (size_t i = 0; json_checks_trimmed && i < fields->child_count; i++) {
        struct json_fields *child = &fields->children[i];
        choose_marks(child);
        if ((child->keep || child->child_count) != fields->keep)
            buf_printf(&exceptions, "%s%s", exceptions.len ? "," : "", child->name);
    }
    fields->mark = exceptions.len ? json_trimmed_mark(!fields->keep, buf_str(&exceptions)) : 0;
}

void json_fields_add(struct json_fields *fields, const char *paths)
{
    while (*(paths += strspn(paths, " "))) {
        bool keep = *paths != '-', as_text = *paths == '=', names_only = *paths == '#';
        paths += !keep || as_text || names_only;
        struct json_fields *at = fields;
        while (*paths && *paths != ' ') {
            size_t len = strcspn(paths, ". ");
            if (len && *paths != '*')
                at = ensure_child(at, paths, len);
            paths += len + (paths[len] == '.');
        }
        at->decided = true;
        at->as_text = as_text;
        at->names_only = names_only;
        decide(at, keep);
    }
    choose_marks(fields);
}

void json_fields_add_below(struct json_fields *fields, const char *name,
                           const struct json_fields *below)
{
    struct json_fields *child = ensure_child(fields, name, strlen(name));
    child->keep = below->keep;
    child->decided = below->decided;
    child->as_text = below->as_text;
    child->names_only = below->names_only;
    for (size_t i = 0; i < below->child_count; i++)
        json_fields_add_below(child, below->children[i].name, &below->children[i]);
    choose_marks(fields);
}

void json_fields_clear(struct json_fields *fields)
{
    for (size_t i = 0; i < fields->child_count; i++)
        json_fields_clear(&fields->children[i]);
    free(fields->children);
    free(fields->name);
    *fields = (struct json_fields){0};
}
