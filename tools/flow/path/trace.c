/* Reads are cached for the life of a trace, so that every hop sees the same objects and nobody has
 * to free them. A read that is forbidden becomes a note. Any other failure is kept and ends the
 * reading, because a path computed from a part of the objects would name a wrong cause. */
#include "tools/flow/path/trace.h"
#include <stdarg.h>
#include <string.h>
#include "common/json/json.h"
#include "common/client/kube_client.h"
#include "common/base/mem.h"

#define DETAILS_MAX     8
#define LIST_LENGTH_MAX 240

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
    kube_query(&path, "labelSelector", label_selector);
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
    const struct phrase *note = SAY("forbidden/list", ARG(resource, resource),
                                    ARG(isPartial, items != NULL), ARG(namespace, ns ? ns : t->ns));
    (!items && same_text(resource, "networkpolicies") ? trace_doubt : trace_note)(t, note);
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

void trace_note(struct trace *t, const struct phrase *phrase)
{
    phrase_append(t->notes, phrase);
}

void trace_doubt(struct trace *t, const struct phrase *phrase)
{
    cleanup_json cJSON *doubt = phrase_json(phrase);
    if (!t->doubt)
        t->doubt = json_dup(doubt);
    else if (!json_equal(t->doubt, doubt))
        trace_note(t, phrase);
}

cJSON *hop_add(struct trace *t, const char *role, const char *kind, const cJSON *object)
{
    cJSON *hop = cJSON_CreateObject();
    json_set_str(hop, "role", role);
    json_set_str(hop, "state", "ok");
    if (object)
        json_set(hop, "object", reference_by_name(kind, namespace_of(object), name_of(object)));
    cJSON_AddItemToArray(t->hops, hop);
    return hop;
}

void hop_say(cJSON *hop, const struct phrase *phrase)
{
    json_set(hop, "text", phrase_json(phrase));
    advise(hop, phrase);
}

void hop_break(cJSON *hop, const struct phrase *phrase)
{
    hop_mark(hop, "broken", phrase);
    phrase_set_cause(hop, "cause", phrase);
}

void hop_mark(cJSON *hop, const char *state, const struct phrase *phrase)
{
    json_set_str(hop, "state", state);
    evidence_demote(hop);
    hop_say(hop, phrase);
}

void hop_detail(cJSON *hop, const struct phrase *phrase)
{
    bool is_full = cJSON_GetArraySize(json_get(hop, "details")) >= DETAILS_MAX;
    add_detail(hop, is_full ? SAY("and-more") : phrase);
}

void list_add(struct buf *list, const char *format, ...)
{
    if (list->len > LIST_LENGTH_MAX) {
        if (strcmp(list->data + list->len - 3, "...") != 0)
            buf_adds(list, ", ...");
        return;
    }
    char text[LIST_LENGTH_MAX];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    buf_printf(list, "%s%s", list->len ? ", " : "", text);
}
