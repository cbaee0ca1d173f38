/* Reads are cached for the life of a trace, so that every hop sees the same objects and nobody has
 * to free them. A read that is forbidden becomes a note. Any other failure is kept and ends the
 * reading, because a path computed from a part of the objects would name a wrong cause. */
#include "flow/path/trace.h"
#include <stdarg.h>
#include <string.h>
#include "common/json/json.h"
#include "common/client/kube_client.h"
#include "common/base/mem.h"

#define DETAILS_MAX     8
#define LIST_LENGTH_MAX 240

/* Declares `text`: the function's format and variable arguments, printed. */
#define FORMAT_TEXT(format)                                                                        \
    va_list arguments;                                                                             \
    va_start(arguments, format);                                                                   \
    cleanup_free char *text = format_text(format, arguments);                                      \
    va_end(arguments)

static __attribute__((format(printf, 1, 0))) char *format_text(const char *format,
                                                               va_list arguments)
{
    char *text = NULL;
    if (vasprintf(&text, format, arguments) < 0)
        abort();
    return text;
}

/* Returns the response, or the HTTP status as a number. */
static const cJSON *read_path(struct trace *t, const char *path)
{
    cJSON *response = json_get(t->responses, path);
    if (response)
        return response;
    cleanup_error struct error *err = NULL;
    if (!t->failure)
        response = t->query->get(t->query->context, path, 0, &err);
    if (!response)
        response = json_create_number(err ? err->code : 0);
    if (err && err->code != 403 && err->code != 404) {
        t->failure = err;
        err = NULL;
    }
    json_map_set(t->responses, path, response);
    return response;
}

static const cJSON *read_list(struct trace *t, const char *api_version, const char *resource,
                              const char *ns, const char *label_selector)
{
    static const cJSON none = {.type = cJSON_Array};
    cleanup_buf struct buf path = {0};
    kube_path(&path, api_version, resource, ns, NULL, NULL);
    if (label_selector) {
        buf_adds(&path, "?labelSelector=");
        buf_add_urlencoded(&path, label_selector);
    }
    const cJSON *response = read_path(t, path.data), *items = json_get(response, "items");
    if (json_number_int(response) == 403)
        return NULL;
    return cJSON_IsArray(items) ? items : &none;
}

const cJSON *trace_list(struct trace *t, const char *api_version, const char *resource,
                        const char *ns, const char *label_selector)
{
    const cJSON *items = read_list(t, api_version, resource, ns, label_selector);
    if (items)
        return items;
    if (!ns) {
        t->partial = true;
        items = read_list(t, api_version, resource, t->ns, label_selector);
    }
    if (items)
        trace_note(t, "You may not list %s in all namespaces, so only \"%s\" was searched.",
                   resource, t->ns);
    else
        (same_text(resource, "networkpolicies") ? trace_doubt : trace_note)(
            t, "You may not list %s in the namespace \"%s\".", resource, ns ? ns : t->ns);
    return items;
}

const cJSON *trace_list_cluster(struct trace *t, const char *api_version, const char *resource)
{
    return read_list(t, api_version, resource, NULL, NULL);
}

const cJSON *trace_get(struct trace *t, const char *resource, const char *ns, const char *name,
                       bool *forbidden)
{
    cleanup_free char *path = kube_path_new("v1", resource, ns, name, NULL);
    const cJSON *response = read_path(t, path);
    if (forbidden)
        *forbidden = json_number_int(response) == 403;
    return cJSON_IsObject(response) ? response : NULL;
}

void trace_note(struct trace *t, const char *format, ...)
{
    FORMAT_TEXT(format);
    if (!json_has_str(t->notes, text))
        json_append_str(t->notes, text);
}

void trace_doubt(struct trace *t, const char *format, ...)
{
    FORMAT_TEXT(format);
    if (t->doubt && !same_text(t->doubt, text))
        trace_note(t, "%s", text);
    else if (!t->doubt)
        t->doubt = mem_strdup(text);
}

cJSON *hop_add(struct trace *t, const char *role, const char *kind, const cJSON *object)
{
    cJSON *hop = cJSON_CreateObject();
    json_set_str(hop, "role", role);
    json_set_str(hop, "state", "ok");
    if (object) {
        json_set_str(hop, "object.kind", kind);
        json_set_str(hop, "object.namespace", json_str(object, "metadata.namespace"));
        json_set_str(hop, "object.name", name_of(object));
    }
    cJSON_AddItemToArray(t->hops, hop);
    return hop;
}

void hop_say(cJSON *hop, const char *format, ...)
{
    FORMAT_TEXT(format);
    json_set_str(hop, "text", text);
}

void hop_break(cJSON *hop, const char *cause, const char *format, ...)
{
    FORMAT_TEXT(format);
    json_set_str(hop, "state", "broken");
    json_set_str(hop, "cause", cause);
    json_set_str(hop, "text", text);
}

void hop_mark(cJSON *hop, const char *state, const char *format, ...)
{
    FORMAT_TEXT(format);
    json_set_str(hop, "state", state);
    json_set_str(hop, "text", text);
}

void hop_advise(cJSON *hop, const char *format, ...)
{
    FORMAT_TEXT(format);
    json_set_str(hop, "advice", text);
}

void hop_detail(cJSON *hop, const char *format, ...)
{
    FORMAT_TEXT(format);
    cJSON *details = json_ensure_array(hop, "details");
    int count = cJSON_GetArraySize(details);
    if (count <= DETAILS_MAX && !json_has_str(details, text))
        json_append_str(details, count < DETAILS_MAX ? text : "(and more)");
}

void list_add(struct buf *list, const char *format, ...)
{
    if (list->len > LIST_LENGTH_MAX) {
        if (strcmp(list->data + list->len - 3, "...") != 0)
            buf_adds(list, ", ...");
        return;
    }
    FORMAT_TEXT(format);
    buf_printf(list, "%s%s", list->len ? ", " : "", text);
}
