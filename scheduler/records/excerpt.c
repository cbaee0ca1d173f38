#include "scheduler/records/excerpt.h"
#include <string.h>
#include "common/json/json.h"
#include "common/json/json_trimmed.h"

enum { ALL_COPIES = (1 << EXCERPT_COPIES) - 1, USUAL_SIZE = 1000 };

static void emit(struct excerpt *e, unsigned copies, const char *text, size_t len)
{
    for (int i = 0; i < EXCERPT_COPIES; i++)
        if (copies & 1u << i)
            buf_add(&e->copies[i], text, len);
}

/* Skips white space, and returns the next character or 0 at the end. */
static char peek(struct json_slice *s)
{
    while (s->at < s->end && json_is_space(*s->at))
        s->at++;
    return s->at < s->end ? *s->at : '\0';
}

static bool accept_char(struct json_slice *s, char c)
{
    if (peek(s) != c)
        return false;
    s->at++;
    return true;
}

static const struct excerpt_field *find_field(const struct excerpt_field *f,
                                              const struct json_slice *quoted)
{
    struct json_slice name = json_slice_string(quoted);
    for (; f->name; f++)
        if (name.at < name.end && *f->name == *name.at && json_slice_is(&name, f->name))
            return f;
    return NULL;
}

static void take_value(struct excerpt *e, struct json_slice *s, const struct excerpt_field *fields,
                       unsigned copies, bool in_array);

static void take_members(struct excerpt *e, struct json_slice *s,
                         const struct excerpt_field *fields, unsigned copies)
{
    unsigned begun = 0; /* the copies that have a member already */
    emit(e, copies, "{", 1);
    while (peek(s) == '"') {
        struct json_slice name = {.at = s->at};
        json_skip_value(s);
        name.end = s->at;
        if (!accept_char(s, ':'))
            break;
        peek(s);
        const struct excerpt_field *f = find_field(fields, &name);
        const char *value = s->at;
        if (f) {
            unsigned to = copies & f->copies;
            emit(e, to & begun, ",", 1);
            emit(e, to, name.at, (size_t)(name.end - name.at));
            emit(e, to, ":", 1);
            begun |= to;
            take_value(e, s, f->members, to, false);
            if (f->slice)
                e->slices[f->slice] = (struct json_slice){value, s->at};
        } else {
            json_skip_value(s);
        }
        if (!accept_char(s, ','))
            break;
    }
    accept_char(s, '}');
    emit(e, copies, "}", 1);
}

static void take_value(struct excerpt *e, struct json_slice *s, const struct excerpt_field *fields,
                       unsigned copies, bool in_array)
{
    if (fields && accept_char(s, '{')) {
        take_members(e, s, fields, copies);
    } else if (fields && !in_array && accept_char(s, '[')) {
        emit(e, copies, "[", 1);
        for (take_value(e, s, fields, copies, true); accept_char(s, ',');) {
            emit(e, copies, ",", 1);
            take_value(e, s, fields, copies, true);
        }
        accept_char(s, ']');
        emit(e, copies, "]", 1);
    } else {
        const char *value = s->at;
        json_skip_value(s);
        emit(e, copies, value, (size_t)(s->at - value));
    }
}

void excerpt_take(struct excerpt *e, const char *text, size_t len,
                  const struct excerpt_field *fields)
{
    struct json_slice s = {text, text + len};
    for (int i = 0; i < EXCERPT_COPIES; i++)
        buf_reserve(&e->copies[i], USUAL_SIZE);
    take_value(e, &s, fields, ALL_COPIES, true);
}

void excerpt_mark(cJSON *tree, const struct excerpt_field *fields, int copy)
{
    if (!json_checks_trimmed || !tree || !fields)
        return;
    if (cJSON_IsArray(tree)) {
        for (cJSON *item = tree->child; item; item = item->next)
            excerpt_mark(item, fields, copy);
        return;
    }
    cleanup_buf struct buf names = {0};
    for (const struct excerpt_field *f = fields; f->name; f++) {
        if (!(f->copies & 1u << copy))
            continue;
        buf_printf(&names, "%s%s", names.len ? "," : "", f->name);
        excerpt_mark(json_get(tree, f->name), f->members, copy);
    }
    json_mark_trimmed(tree, true, buf_str(&names));
}

void excerpt_clear(struct excerpt *e)
{
    for (int i = 0; i < EXCERPT_COPIES; i++)
        buf_free(&e->copies[i]);
}
