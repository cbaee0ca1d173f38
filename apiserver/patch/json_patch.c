/* JSON patch, RFC 6902, over JSON pointers, RFC 6901. Operations change the document in place and
 * in order; if one fails, the whole document is discarded. As in Kubernetes, and against the RFC,
 * "replace" adds a missing member and "test" takes a missing value for null. */
#include "apiserver/patch/kinds.h"
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include "apiserver/patch/patch.h"
#include "common/buf.h"
#include "common/json.h"
#include "common/mem.h"
#include "common/text.h"

enum {
    OPERATIONS_MAX = 10000,
    COPIED_BYTES_MAX = 3 * 1024 * 1024, /* "copy" may not blow a document up */
};

/* The next token of a pointer, unescaped (malloc'd); NULL at its end or when it is malformed. */
static char *next_token(const char **pointer)
{
    const char *p = *pointer;
    if (*p != '/')
        return NULL;
    p++;
    size_t n = strcspn(p, "/");
    char *token = mem_strndup(p, n), *w = token;
    for (const char *r = token; *r; r++) {
        if (*r == '~' && (r[1] == '0' || r[1] == '1'))
            *w++ = *++r == '0' ? '~' : '/';
        else
            *w++ = *r;
    }
    *w = '\0';
    *pointer = p + n;
    return token;
}

/* An array index; -1 when it is none. "-" is the place after the last when `end` allows it. */
static int array_index(const cJSON *array, const char *token, bool end)
{
    int size = cJSON_GetArraySize(array);
    if (end && !strcmp(token, "-"))
        return size;
    if (!*token || strlen(token) > 9 || strspn(token, "0123456789") != strlen(token) ||
        (token[0] == '0' && token[1]))
        return -1;
    int i = atoi(token);
    return i < size + (end ? 1 : 0) ? i : -1;
}

static cJSON *child_by_token(cJSON *at, const char *token)
{
    if (cJSON_IsObject(at))
        return json_get(at, token);
    if (cJSON_IsArray(at)) {
        int i = array_index(at, token, false);
        return i < 0 ? NULL : cJSON_GetArrayItem(at, i);
    }
    return NULL;
}

/* Follows all but the last token; that one goes to *last (malloc'd). NULL when the way breaks off. */
static cJSON *parent_of(cJSON *doc, const char *pointer, char **last)
{
    cJSON *at = doc;
    char *token = next_token(&pointer);
    while (token && *pointer) {
        at = child_by_token(at, token);
        free(token);
        token = at ? next_token(&pointer) : NULL;
    }
    if (!token)
        return NULL;
    *last = token;
    return at;
}

static cJSON *find_by_pointer(cJSON *doc, const char *pointer)
{
    if (!*pointer)
        return doc;
    cleanup_free char *last = NULL;
    cJSON *parent = parent_of(doc, pointer, &last);
    return parent ? child_by_token(parent, last) : NULL;
}

/* Takes value, also on failure. */
static bool add_at_pointer(cJSON **doc, const char *pointer, cJSON *value)
{
    if (!*pointer) {
        cJSON_Delete(*doc);
        *doc = value;
        return true;
    }
    cleanup_free char *last = NULL;
    cJSON *parent = parent_of(*doc, pointer, &last);
    if (cJSON_IsObject(parent)) {
        json_map_set(parent, last, value);
        return true;
    }
    int i = cJSON_IsArray(parent) ? array_index(parent, last, true) : -1;
    if (i < 0) {
        cJSON_Delete(value);
        return false;
    }
    json_array_insert(parent, i, value);
    return true;
}

/* Takes the value out; NULL when there is none. */
static cJSON *detach_at_pointer(cJSON *doc, const char *pointer)
{
    cleanup_free char *last = NULL;
    cJSON *parent = parent_of(doc, pointer, &last);
    cJSON *v = parent ? child_by_token(parent, last) : NULL;
    if (!v)
        return NULL;
    cJSON_DetachItemViaPointer(parent, v);
    json_set_key(v, NULL);
    return v;
}

/* copied: how many bytes operations have copied so far. */
static bool json_patch_apply_one(cJSON **doc, const cJSON *op, size_t *copied)
{
    const char *name = json_str(op, "op"), *path = json_str(op, "path"), *from = json_str(op, "from");
    const cJSON *value = json_get(op, "value");
    if (!name || !path)
        return false;
    if (!strcmp(name, "add"))
        return value && add_at_pointer(doc, path, json_dup(value));
    if (!strcmp(name, "remove")) {
        cJSON *v = detach_at_pointer(*doc, path);
        cJSON_Delete(v);
        return v != NULL;
    }
    if (!strcmp(name, "replace")) {
        if (!value)
            return false;
        if (!*path)
            return add_at_pointer(doc, path, json_dup(value));
        cleanup_free char *last = NULL;
        cJSON *parent = parent_of(*doc, path, &last);
        cJSON *old = parent ? child_by_token(parent, last) : NULL;
        if (!old) /* against the RFC, Kubernetes adds a member that is missing */
            return cJSON_IsObject(parent) && add_at_pointer(doc, path, json_dup(value));
        cJSON *fresh = json_dup(value);
        json_set_key(fresh, old->string);
        return cJSON_ReplaceItemViaPointer(parent, old, fresh);
    }
    if (!strcmp(name, "test")) {
        const cJSON *v = find_by_pointer(*doc, path);
        if (!v || cJSON_IsNull(v))
            return !value || cJSON_IsNull(value);
        return value && json_equal(v, value);
    }
    if (!from)
        return false;
    if (!strcmp(name, "move")) {
        size_t n = strlen(from);
        if (!strncmp(path, from, n) && path[n] == '/')
            return false; /* into itself */
        cJSON *v = detach_at_pointer(*doc, from);
        return v && add_at_pointer(doc, path, v);
    }
    if (!strcmp(name, "copy")) {
        const cJSON *v = find_by_pointer(*doc, from);
        if (!v)
            return false;
        cleanup_free char *text = json_text(v);
        *copied += strlen(text);
        if (*copied > COPIED_BYTES_MAX)
            return false;
        cJSON *dup = json_dup(v);
        json_set_key(dup, NULL);
        return add_at_pointer(doc, path, dup);
    }
    return false;
}

cJSON *json_patch_apply(cJSON *doc, const cJSON *patch, struct error **err)
{
    size_t copied = 0;
    if (!cJSON_IsArray(patch)) {
        const char *what = cJSON_IsObject(patch)   ? "object"
                           : cJSON_IsString(patch) ? "string"
                           : cJSON_IsNumber(patch) ? "number"
                                                   : "bool";
        error_set(err, 400, "BadRequest",
                  "error decoding patch: json: cannot unmarshal %s into Go value of type jsonpatch.Patch",
                  what);
        cJSON_Delete(doc);
        return NULL;
    }
    int n = cJSON_GetArraySize(patch);
    if (n > OPERATIONS_MAX) {
        error_set(err, 413, "RequestEntityTooLarge",
                  "Request entity too large: The allowed maximum operations in a JSON patch is %d, got %d",
                  OPERATIONS_MAX, n);
        cJSON_Delete(doc);
        return NULL;
    }
    for (const cJSON *op = patch->child; op; op = op->next) {
        if (!json_patch_apply_one(&doc, op, &copied)) {
            patch_error_unprocessable(err);
            cJSON_Delete(doc);
            return NULL;
        }
    }
    return doc;
}

static bool has_parent(cJSON *doc, const char *pointer)
{
    cleanup_free char *last = NULL;
    return !*pointer || parent_of(doc, pointer, &last);
}

static void explain_failure(cJSON *doc, const cJSON *operation, struct error **err)
{
    const char *op = json_str_or(operation, "op", ""), *path = json_str_or(operation, "path", "");
    bool parent = has_parent(doc, path);
    if (!one_of(op, "add,remove,replace,move,copy,test"))
        error_setf(err, "Unexpected kind: %.200s", op);
    else if (!strcmp(op, "test") && parent)
        error_set(err, 0, PATCH_TEST_FAILED, "testing value %.200s failed: test failed", path);
    else if (!strcmp(op, "test"))
        error_setf(err, "test operation does not apply: is missing path: %.200s: missing value", path);
    else if (!strcmp(op, "remove") && parent && *path)
        error_setf(err, "error in remove for path: '%.200s': Unable to remove nonexistent key: %.200s: missing value", path,
                   strrchr(path, '/') + 1);
    else if (!strcmp(op, "replace"))
        error_setf(err, "replace operation does not apply: doc is missing %s: %.200s: missing value", parent ? "key" : "path", path);
    else
        error_setf(err, "%s operation does not apply: doc is missing path: \"%.200s\": missing value", op, path);
}

cJSON *json_patch_explained(const cJSON *target, const cJSON *patch, struct error **err)
{
    if (!cJSON_IsArray(patch)) {
        error_setf(err, "json: cannot unmarshal the patch into Go value of type jsonpatch.Patch");
        return NULL;
    }
    cJSON *doc = json_dup(target);
    size_t copied = 0;
    for (const cJSON *op = patch->child; op; op = op->next) {
        if (!json_patch_apply_one(&doc, op, &copied)) {
            explain_failure(doc, op, err);
            cJSON_Delete(doc);
            return NULL;
        }
    }
    return doc;
}
