/* Reading, changing and printing cJSON trees; the parser is in json_parse.c. Printing
 * and comparing are our own because the trees hold two things that cJSON does not know: the exact
 * digits of numbers that do not fit a double, and U+0000 within strings. */
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "common/base/text.h"
#include "common/base/utf8.h"
#include "common/json/json_arena.h"
#include "common/json/json_lanes.h"
#include "common/json/json_trimmed.h"
#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/base/whole_number.h"

/* For changes, which do not depend on what a trimmed tree has lost. */
static inline cJSON *find_member(const cJSON *o, const char *key)
{
    if (!o || !(o->type & cJSON_Object))
        return NULL;
    for (cJSON *c = o->child; c; c = c->next)
        if (c->string && same_text(c->string, key))
            return c;
    return NULL;
}

cJSON *json_get(const cJSON *o, const char *key)
{
    cJSON *member = find_member(o, key);
    if (!member && json_is_trimmed(o))
        json_check_name(o, key, strlen(key));
    return member;
}

static cJSON *get_n(const cJSON *o, const char *key, size_t n)
{
    if (!o || !(o->type & cJSON_Object))
        return NULL;
    for (cJSON *c = o->child; c; c = c->next)
        if (c->string && *c->string == *key && !strncmp(c->string, key, n) && c->string[n] == '\0')
            return c;
    return NULL;
}

cJSON *json_path(const cJSON *o, const char *dotted)
{
    const cJSON *at = o;
    while (at) {
        const char *dot = strchrnul(dotted, '.');
        const cJSON *parent = at;
        at = get_n(parent, dotted, (size_t)(dot - dotted));
        if (!at && json_is_trimmed(parent))
            json_check_name(parent, dotted, (size_t)(dot - dotted));
        if (!*dot)
            return (cJSON *)at;
        dotted = dot + 1;
    }
    return NULL;
}

const char *json_str(const cJSON *o, const char *dotted)
{
    return cJSON_GetStringValue(json_path(o, dotted));
}

const char *json_str_or(const cJSON *o, const char *dotted, const char *otherwise)
{
    const char *s = json_str(o, dotted);
    return s ? s : otherwise;
}

int64_t json_int(const cJSON *o, const char *dotted, int64_t otherwise)
{
    const cJSON *v = json_path(o, dotted);
    return cJSON_IsNumber(v) ? json_number_int(v) : otherwise;
}

bool json_bool(const cJSON *o, const char *dotted, bool otherwise)
{
    const cJSON *v = json_path(o, dotted);
    return cJSON_IsBool(v) ? cJSON_IsTrue(v) : otherwise;
}

const char *json_map_str(const cJSON *map, const char *key)
{
    return cJSON_GetStringValue(json_get(map, key));
}

void json_map_set(cJSON *map, const char *key, cJSON *item)
{
    cJSON *old = find_member(map, key);
    if (old) {
        json_set_key(item, key);
        cJSON_ReplaceItemViaPointer(map, old, item);
    } else {
        cJSON_AddItemToObject(map, key, item);
    }
}

void json_map_set_str(cJSON *map, const char *key, const char *value)
{
    if (value)
        json_map_set(map, key, cJSON_CreateString(value));
    else
        cJSON_Delete(cJSON_DetachItemViaPointer(map, find_member(map, key)));
}

/* The object that holds the last part of a dotted path; *last is that part. */
static cJSON *parent_of(cJSON *o, const char *dotted, const char **last, bool make)
{
    for (;;) {
        const char *dot = strchr(dotted, '.');
        if (!dot) {
            *last = dotted;
            return o;
        }
        cJSON *next = get_n(o, dotted, (size_t)(dot - dotted));
        if (!cJSON_IsObject(next)) {
            if (!make)
                return NULL;
            cleanup_free char *key = mem_strndup(dotted, (size_t)(dot - dotted));
            next = cJSON_CreateObject();
            json_map_set(o, key, next);
        }
        o = next;
        dotted = dot + 1;
    }
}

void json_set(cJSON *o, const char *dotted, cJSON *item)
{
    const char *last;
    cJSON *parent = parent_of(o, dotted, &last, true);
    json_map_set(parent, last, item);
}

void json_set_str(cJSON *o, const char *dotted, const char *value)
{
    if (value)
        json_set(o, dotted, cJSON_CreateString(value));
    else
        json_remove(o, dotted);
}

void json_set_int(cJSON *o, const char *dotted, int64_t value)
{
    json_set(o, dotted, json_create_number(value));
}

void json_set_bool(cJSON *o, const char *dotted, bool value)
{
    json_set(o, dotted, cJSON_CreateBool(value));
}

void json_remove(cJSON *o, const char *dotted)
{
    const char *last;
    cJSON *parent = parent_of(o, dotted, &last, false);
    cJSON *item = find_member(parent, last);
    if (item)
        cJSON_Delete(cJSON_DetachItemViaPointer(parent, item));
}

cJSON *json_ensure_object(cJSON *o, const char *dotted)
{
    cJSON *at = json_path(o, dotted);
    if (!cJSON_IsObject(at)) {
        at = cJSON_CreateObject();
        json_set(o, dotted, at);
    }
    return at;
}

cJSON *json_ensure_array(cJSON *o, const char *dotted)
{
    cJSON *at = json_path(o, dotted);
    if (!cJSON_IsArray(at)) {
        at = cJSON_CreateArray();
        json_set(o, dotted, at);
    }
    return at;
}

bool json_has_str(const cJSON *array, const char *text)
{
    const cJSON *m;
    cJSON_ArrayForEach(m, array)
    {
        if (cJSON_IsString(m) && strcmp(m->valuestring, text) == 0)
            return true;
    }
    return false;
}

void json_keep_only(cJSON *o, const char *const *names)
{
    for (cJSON *m = cJSON_IsObject(o) ? o->child : NULL, *next; m; m = next) {
        next = m->next;
        bool keep = false;
        for (const char *const *n = names; *n && !keep; n++)
            keep = strcmp(m->string, *n) == 0;
        if (!keep)
            cJSON_Delete(cJSON_DetachItemViaPointer(o, m));
    }
}

void json_trim_to(cJSON *o, const char *names)
{
    for (cJSON *m = cJSON_IsObject(o) ? o->child : NULL, *next; m; m = next) {
        next = m->next;
        if (!one_of(m->string, names))
            cJSON_Delete(cJSON_DetachItemViaPointer(o, m));
    }
    json_mark_trimmed(o, true, names);
}

/* --- numbers --- */
#define EXACT_BELOW 0x1p53 /* every whole number up to here is a double */

cJSON *json_create_number(int64_t value)
{
    cJSON *v = cJSON_CreateNumber((double)value);
    if (fabs(v->valuedouble) >= EXACT_BELOW)
        v->valuestring = mem_printf("%" PRId64, value);
    return v;
}

int64_t json_number_int(const cJSON *v)
{
    if (!cJSON_IsNumber(v) || isnan(v->valuedouble))
        return 0;
    if (v->valuestring && !strpbrk(v->valuestring, ".eE"))
        return strtoll(v->valuestring, NULL, 10); /* the nearest that there is */
    return v->valuedouble >= 0x1p63 ? INT64_MAX : v->valuedouble <= -0x1p63 ? INT64_MIN : (int64_t)v->valuedouble;
}

static char *dup_text(const char *text)
{
    size_t size = text ? strlen(text) + 1 : 0;
    return size ? memcpy(json_arena_alloc(size), text, size) : NULL;
}

cJSON *json_dup(const cJSON *o)
{
    if (!o)
        return NULL;
    cJSON *copy = json_arena_alloc(sizeof *o), *last = NULL;
    *copy = *o;
    copy->next = copy->prev = copy->child = NULL;
    copy->type &= ~cJSON_IsReference;
    if (o->valuestring)
        copy->valuestring = dup_text(o->valuestring);
    if (!(o->type & cJSON_StringIsConst))
        copy->string = dup_text(o->string);
    for (const cJSON *child = o->child; child; child = child->next) {
        cJSON *member = json_dup(child);
        member->prev = last;
        *(last ? &last->next : &copy->child) = member;
        copy->child->prev = last = member;
    }
    return copy;
}

size_t json_plain_length(const char *text, size_t len)
{
    return (size_t)(json_skip_plain(text, text + len) - text);
}

void json_print_string(const char *text, size_t len, struct buf *b)
{
    const unsigned char *s = (const unsigned char *)text;
    buf_reserve(b, len + 2);
    size_t i = json_plain_length(text, len);
    char *end = b->data + b->len;
    *end++ = '"';
    end = i ? mempcpy(end, text, i) : end;
    if (i == len)
        *end++ = '"';
    *end = '\0';
    b->len = (size_t)(end - b->data);
    if (i == len)
        return;
    size_t plain = i; /* start of the run that can be copied as it is */
    while ((i += json_plain_length(text + i, len - i)) < len) {
        unsigned char c = s[i];
        size_t sequence = utf8_length(text + i, len - i);
        if (sequence > 1) {
            i += sequence;
            continue;
        }
        buf_add(b, s + plain, i - plain);
        if (c == 0xc0 && i + 1 < len && s[i + 1] == 0x80) {
            buf_adds(b, "\\u0000");
            plain = i += 2;
            continue;
        }
        switch (c) {
        case '"':
            buf_adds(b, "\\\"");
            break;
        case '\\':
            buf_adds(b, "\\\\");
            break;
        case '\n':
            buf_adds(b, "\\n");
            break;
        case '\r':
            buf_adds(b, "\\r");
            break;
        case '\t':
            buf_adds(b, "\\t");
            break;
        default:
            if (sequence == 0)
                buf_adds(b, "\xef\xbf\xbd");
            else if (c == 0x7f)
                buf_addc(b, (char)c);
            else
                buf_printf(b, "\\u%04x", c);
        }
        plain = ++i;
    }
    buf_add(b, s + plain, len - plain);
    buf_addc(b, '"');
}

char *json_text_of_bytes(const void *bytes, size_t len)
{
    const char *at = bytes, *end = at + len;
    struct buf b = {0};
    buf_reserve(&b, len + 1);
    for (const char *nul; (nul = memchr(at, 0, (size_t)(end - at))); at = nul + 1) {
        buf_add(&b, at, (size_t)(nul - at));
        buf_adds(&b, JSON_NUL);
    }
    buf_add(&b, at, (size_t)(end - at));
    return buf_take(&b);
}

void json_add_bytes_of_text(struct buf *b, const char *text)
{
    for (const char *nul; (nul = strstr(text, JSON_NUL)); text = nul + strlen(JSON_NUL)) {
        buf_add(b, text, (size_t)(nul - text));
        buf_addc(b, 0);
    }
    buf_adds(b, text);
}

static void print_number(const cJSON *v, struct buf *b)
{
    double d = v->valuedouble;
    if (v->valuestring) {
        buf_adds(b, v->valuestring);
    } else if (isnan(d) || isinf(d)) {
        buf_adds(b, "null");
    } else if (is_whole_number(d) && fabs(d) < 9.2e18) {
        if (d < 0)
            buf_addc(b, '-');
        buf_add_uint(b, (uint64_t)fabs(d));
    } else {
        char text[32];
        for (int digits = 15; digits <= 17; digits++) {
            snprintf(text, sizeof(text), "%.*g", digits, d);
            if (strtod(text, NULL) == d)
                break;
        }
        buf_adds(b, text);
    }
}

/* The functions below leave out the buffer's final NUL, which json_print() adds once. */
static inline void print_char(char c, struct buf *b)
{
    if (b->len + 2 > b->cap)
        buf_reserve(b, 1);
    b->data[b->len++] = c;
}

/* Nearly all strings are short and need no escapes: those are checked and copied in one pass. */
static void print_text(const char *text, struct buf *b)
{
    enum { SHORT = 48 };
    if (b->len + SHORT + 3 <= b->cap) {
        char *out = b->data + b->len;
        size_t n = 0;
        for (signed char c; n < SHORT && (c = (signed char)text[n]) >= ' ' && c != '"' && c != '\\';)
            out[++n] = c;
        if (!text[n]) {
            out[0] = out[n + 1] = '"';
            b->len += n + 2;
            return;
        }
    }
    json_print_string(text, strlen(text), b);
}

static void print_value(const cJSON *o, struct buf *b)
{
    switch (o ? o->type & 0xff : cJSON_NULL) {
    case cJSON_False:
        buf_adds(b, "false");
        break;
    case cJSON_True:
        buf_adds(b, "true");
        break;
    case cJSON_Number:
        print_number(o, b);
        break;
    case cJSON_String:
        print_text(o->valuestring, b);
        break;
    case cJSON_Raw:
        buf_adds(b, o->valuestring);
        break;
    case cJSON_Array:
        print_char('[', b);
        for (const cJSON *c = o->child; c; c = c->next) {
            print_value(c, b);
            if (c->next)
                print_char(',', b);
        }
        print_char(']', b);
        break;
    case cJSON_Object:
        print_char('{', b);
        for (const cJSON *c = o->child; c; c = c->next) {
            print_text(c->string, b);
            print_char(':', b);
            print_value(c, b);
            if (c->next)
                print_char(',', b);
        }
        print_char('}', b);
        break;
    default:
        buf_adds(b, "null");
    }
}

void json_print(const cJSON *o, struct buf *b)
{
    print_value(o, b);
    b->data[b->len] = '\0';
}

void json_print_sorted(const cJSON *o, struct buf *b)
{
    if (!cJSON_IsArray(o) && !cJSON_IsObject(o)) {
        json_print(o, b);
        return;
    }
    bool object = cJSON_IsObject(o);
    size_t n = 0;
    cleanup_free const cJSON **members = mem_alloc(((size_t)cJSON_GetArraySize(o) + 1) * sizeof *members);
    for (const cJSON *m = o->child; m; m = m->next)
        members[n++] = m;
    if (object)
        array_sort(members, n, sizeof *members, json_compare_keys);
    buf_addc(b, object ? '{' : '[');
    for (size_t i = 0; i < n; i++) {
        if (i)
            buf_addc(b, ',');
        if (object) {
            json_print_string(members[i]->string, strlen(members[i]->string), b);
            buf_addc(b, ':');
        }
        json_print_sorted(members[i], b);
    }
    buf_addc(b, object ? '}' : ']');
}

char *json_text(const cJSON *o)
{
    struct buf b = {0};
    json_print(o, &b);
    return buf_take(&b);
}

void json_cleanup(cJSON **o)
{
    cJSON_Delete(*o);
    *o = NULL;
}

void json_array_insert(cJSON *array, int index, cJSON *item)
{
    if (!cJSON_IsArray(array)) {
        cJSON_Delete(item);
        return;
    }
    cJSON *next = cJSON_GetArrayItem(array, index);
    if (!next) {
        cJSON_AddItemToArray(array, item);
        return;
    }
    /* The first element's prev is the last element, whose next is NULL. */
    item->next = next;
    item->prev = next->prev;
    if (next == array->child)
        array->child = item;
    else
        next->prev->next = item;
    next->prev = item;
}

void json_append_str(cJSON *array, const char *text)
{
    cJSON_AddItemToArray(array, cJSON_CreateString(text));
}

cJSON *json_split_commas(const char *text)
{
    cJSON *parts = cJSON_CreateArray();
    cleanup_free char *copy = mem_strdup(text);
    char *rest = copy;
    for (const char *part; (part = strsep(&rest, ","));)
        if (*part)
            json_append_str(parts, part);
    return parts;
}

void json_omit_empty(cJSON *o)
{
    for (cJSON *m = o ? o->child : NULL, *next; m; m = next) {
        next = m->next;
        bool container = cJSON_IsArray(m) || cJSON_IsObject(m);
        if (container ? !m->child : cJSON_IsString(m) && !*m->valuestring)
            cJSON_Delete(cJSON_DetachItemViaPointer(o, m));
    }
}

bool json_equal_at(const cJSON *a, const cJSON *b, const char *dotted)
{
    return json_equal(json_path(a, dotted), json_path(b, dotted));
}

void json_set_nonzero(cJSON *o, const char *dotted, int64_t value)
{
    if (value)
        json_set_int(o, dotted, value);
    else
        json_remove(o, dotted);
}

int json_compare_keys(const void *a, const void *b)
{
    return strcmp((*(const cJSON *const *)a)->string, (*(const cJSON *const *)b)->string);
}
