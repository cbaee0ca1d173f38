/* Reads are cached for the length of one diagnosis, so a thousand pods that wait for the same
 * thing cost the requests of one. What the user may not read is remembered for a note, and the
 * diagnosis goes on with less. */
#include "tools/flow/diagnosis/inquiry.h"
#include "common/api/selector.h"
#include "common/client/kube_path.h"

enum { COLLECTOR_TIMEOUT_MS = 4000 }; /* the diagnosis also works without a collector */

static cJSON *ask_for_path(struct inquiry *inquiry, const char *path, int timeout_ms)
{
    const char *node = strstr(path, PATH_ON_NODE);
    cleanup_free char *sent = mem_strndup(path, strcspn(path, PATH_ON_NODE));
    cleanup_error struct error *err = NULL;
    cJSON *body =
        api_request(inquiry->api, &(struct api_call){.path = sent, .timeout_ms = timeout_ms}, &err);
    mask_learn(&inquiry->mask, sent, body);
    cJSON *response = cJSON_CreateObject();
    cJSON *item;
    cJSON_ArrayForEach (item, json_get(body, "items"))
        set_kind_from_list(item, body);
    if (body) {
        json_set(response, "body", body);
    } else {
        json_set_int(response, "code", err->code);
        json_set_bool(response, "notJSON", error_is(err, "NotJSON"));
        json_set_str(response, "message", err->message);
        inquiry->api_is_failing |= !timeout_ms && !err->code;
    }
    strmap_put(&inquiry->responses, node && !body && path_is_unanswered(err) ? node : path,
               response);
    return response;
}

static cJSON *read_for_path(void *context, const char *path, int timeout_ms, struct error **err)
{
    struct inquiry *inquiry = context;
    const cJSON *response = strmap_get(&inquiry->responses, path);
    if (!response)
        response = strmap_get(&inquiry->responses, strstr(path, PATH_ON_NODE));
    if (!response && !inquiry->api_is_failing)
        response = ask_for_path(inquiry, path, timeout_ms);
    const cJSON *body = json_get(response, "body");
    if (body)
        return cJSON_CreateObjectReference(cJSON_IsObject(body) ? body->child : NULL);
    error_set(err, (int)json_int(response, "code", 0),
              json_bool(response, "notJSON", false) ? "NotJSON" : "", "%s",
              json_str_or(response, "message", "the API server does not answer"));
    return NULL;
}

void inquiry_init(struct inquiry *inquiry, struct api *api, const struct kinds *kinds)
{
    *inquiry = (struct inquiry){.api = api,
                                .kinds = kinds,
                                .now = api_now(api),
                                .reader = {.get = read_for_path, .context = inquiry, .api = api},
                                .hints = cJSON_CreateArray(),
                                .checked = cJSON_CreateArray(),
                                .requests = cJSON_CreateArray(),
                                .findings = cJSON_CreateArray(),
                                .notes = cJSON_CreateArray()};
}

void inquiry_clear(struct inquiry *inquiry)
{
    mask_clear(&inquiry->mask);
    strmap_clear(&inquiry->events, free_json);
    strmap_clear(&inquiry->answers, free_json);
    strmap_clear(&inquiry->responses, free_json);
    strmap_clear(&inquiry->logs, free);
    strmap_clear(&inquiry->done, NULL);
    strmap_clear(&inquiry->causes, NULL);

    strmap_clear(&inquiry->missing, NULL);
    strmap_clear(&inquiry->unreadable, NULL);
    strmap_clear(&inquiry->examined, NULL);
    strmap_clear(&inquiry->backends, NULL);
    strmap_clear(&inquiry->controllers, NULL);
    strmap_clear(&inquiry->folded, NULL);
    strmap_clear(&inquiry->untested, NULL);
    cJSON_Delete(inquiry->hints);
    cJSON_Delete(inquiry->checked);
    cJSON_Delete(inquiry->requests);
    cJSON_Delete(inquiry->findings);
    cJSON_Delete(inquiry->notes);
}

/* --- reading --- */

/* resource: NULL for the collector, whose absence is no failure. */
static cJSON *read_once(struct inquiry *inquiry, const struct api_call *call, const char *resource)
{
    const struct strmap_entry *known = strmap_find(&inquiry->answers, call->path);
    if (known || inquiry->api_is_failing)
        return known ? known->value : NULL;
    cleanup_error struct error *err = NULL;
    cJSON *answer = api_request(inquiry->api, call, &err);
    mask_learn(&inquiry->mask, call->path, answer);
    strmap_put(&inquiry->answers, call->path, answer);
    if (answer || !resource)
        return answer;
    if (err->code == 404)
        strmap_add(&inquiry->missing, call->path);
    else if (err->code == 403)
        strmap_at(&inquiry->unreadable, resource)->number |= !error_is(err, NOT_RECORDED);
    else
        add_doubt(inquiry, SAY("cannot-read", ARG(resource, resource), ARG(message, err->message)));
    inquiry->api_is_failing = err->code == 0;
    return NULL;
}

const cJSON *inquiry_read(struct inquiry *inquiry, const char *path)
{
    return read_once(inquiry, &(struct api_call){.path = path, .timeout_ms = COLLECTOR_TIMEOUT_MS},
                     NULL);
}

const cJSON *inquiry_read_optional(struct inquiry *inquiry, const char *path)
{
    return read_once(
        inquiry,
        &(struct api_call){.path = path, .timeout_ms = COLLECTOR_TIMEOUT_MS, .is_optional = true},
        NULL);
}

bool is_secret(const struct kind *kind)
{
    return !*kind->group && same_text(kind->resource, "secrets");
}

const cJSON *inquiry_get(struct inquiry *inquiry, const char *type, const char *namespace,
                         const char *name, bool *missing)
{
    const struct kind *kind = *name ? kinds_resolve(inquiry->kinds, type, NULL) : NULL;
    return inquiry_get_kind(inquiry, kind, namespace, name, missing);
}

const struct kind *inquiry_kind_of(const struct inquiry *inquiry, const cJSON *object)
{
    return kinds_find(inquiry->kinds, json_str_or(object, "apiVersion", ""), kind_of(object));
}

const cJSON *inquiry_get_kind(struct inquiry *inquiry, const struct kind *kind,
                              const char *namespace, const char *name, bool *missing)
{
    if (missing)
        *missing = false;
    if (!kind || !*name)
        return NULL;
    cleanup_free char *path = kind_path(kind, namespace, name);
    struct api_call call = {.path = path};
    if (is_secret(kind))
        call.accept = ONLY_METADATA;
    cJSON *object = read_once(inquiry, &call, kind->resource);
    if (field_is(object, "kind", "PartialObjectMetadata")) {
        json_set_str(object, "kind", kind->name);
        json_set_str(object, "apiVersion", kind->api_version);
    }
    if (missing)
        *missing = strmap_has(&inquiry->missing, path);
    return object;
}

const cJSON *inquiry_list_kind(struct inquiry *inquiry, const struct kind *kind,
                               const char *namespace, const char *query)
{
    cleanup_free char *collection = kind_path(kind, namespace, NULL);
    cleanup_free char *path = mem_printf("%s%s", collection, query ? query : "");
    struct api_call call = {.path = path};
    if (is_secret(kind))
        call.accept = "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1";
    bool is_new = !strmap_has(&inquiry->answers, path);
    cJSON *list = read_once(inquiry, &call, kind->resource);
    cJSON *items = cJSON_IsObject(list) ? json_ensure_array(list, "items") : NULL;
    for (cJSON *item = items && is_new ? items->child : NULL; item; item = item->next) {
        json_set_str(item, "kind", kind->name);
        json_set_str(item, "apiVersion", kind->api_version);
    }
    return items;
}

const cJSON *inquiry_list(struct inquiry *inquiry, const char *type, const char *namespace,
                          const char *query)
{
    const struct kind *kind = kinds_resolve(inquiry->kinds, type, NULL);
    return kind ? inquiry_list_kind(inquiry, kind, namespace, query) : NULL;
}

const cJSON *inquiry_custom_objects(struct inquiry *inquiry, const char *namespace)
{
    enum { KINDS_MAX = 200 };
    cleanup_free char *key = mem_printf("custom %s", namespace);
    struct strmap_entry *all = strmap_at(&inquiry->answers, key);
    if (all->value)
        return all->value;
    all->value = cJSON_CreateArray();
    cJSON *item;
    for (size_t i = 0, count = 0; i < inquiry->kinds->count; i++) {
        const struct kind *kind = &inquiry->kinds->items[i];
        if (group_is_custom(kind->group) && kind->listable && (!*namespace || kind->namespaced) &&
            kind == kinds_find(inquiry->kinds, kind->api_version, kind->name) &&
            count++ < KINDS_MAX)
            cJSON_ArrayForEach (item, inquiry_list_kind(inquiry, kind, namespace, NULL))
                cJSON_AddItemReferenceToArray(all->value, item);
    }
    return all->value;
}

const cJSON *inquiry_pods(struct inquiry *inquiry, const char *namespace, const cJSON *selector)
{
    struct label_selector *parsed = selector ? label_selector_from_json(selector, NULL) : NULL;
    if (!parsed)
        return NULL;
    cleanup_free char *text = label_selector_text(parsed);
    label_selector_free(parsed);
    cleanup_buf struct buf query = {0};
    kube_query(&query, "labelSelector", text);
    return inquiry_list(inquiry, "pods", namespace, query.data);
}

const cJSON *inquiry_pods_of(struct inquiry *inquiry, const cJSON *object)
{
    return inquiry_pods(inquiry, namespace_of(object), json_path(object, "spec.selector"));
}

const cJSON *inquiry_pods_on(struct inquiry *inquiry, const char *node)
{
    cleanup_buf struct buf query = {0};
    kube_query_field(&query, "spec.nodeName", node);
    return inquiry_list(inquiry, "pods", NULL, query.data);
}

const cJSON *inquiry_steps(struct inquiry *inquiry, const struct kind *kind, const char *namespace,
                           const char *name)
{
    cleanup_free char *path = kind ? kind_history_path(kind, namespace, name) : NULL;
    return path ? json_get(inquiry_read(inquiry, path), "steps") : NULL;
}

int64_t event_time(const cJSON *event)
{
    static const char *const paths[] = {"series.lastObservedTime", "lastTimestamp", "eventTime",
                                        "metadata.creationTimestamp"};
    int64_t seconds = 0;
    for (size_t i = 0; i < ARRAY_LEN(paths) && !seconds; i++)
        seconds = seconds_at(event, paths[i]);
    return seconds;
}

static void index_events(struct inquiry *inquiry, const char *namespace)
{
    if (!strmap_add(&inquiry->events, namespace))
        return;
    cJSON *event;
    cJSON_ArrayForEach (event, inquiry_list(inquiry, "events", namespace, NULL)) {
        cleanup_free char *key = mem_printf("/%s", json_str_or(event, "involvedObject.uid", ""));
        struct strmap_entry *entry = strmap_at(&inquiry->events, key);
        if (!entry->value)
            entry->value = cJSON_CreateArray();
        cJSON_AddItemReferenceToArray(entry->value, event);
    }
}

static bool event_matches(const cJSON *event, const struct event_filter *filter)
{
    cleanup_free char *field = filter->container ? mem_printf("{%s}", filter->container) : NULL;
    return (!filter->reasons || field_is(event, "reason", filter->reasons)) &&
           (!filter->warnings_only || field_is(event, "type", "Warning")) &&
           (!filter->containing ||
            strcasestr(json_str_or(event, "message", ""), filter->containing)) &&
           (!field || strstr(json_str_or(event, "involvedObject.fieldPath", ""), field));
}

const cJSON *inquiry_event(struct inquiry *inquiry, const cJSON *object, struct event_filter filter)
{
    index_events(inquiry, *namespace_of(object) ? namespace_of(object) : "default");
    cleanup_free char *key = mem_printf("/%s", json_str_or(object, "metadata.uid", "none"));
    const cJSON *events = strmap_get(&inquiry->events, key), *event, *newest = NULL;
    cJSON_ArrayForEach (event, events)
        if (event_matches(event, &filter) && revision_of(event) >= revision_of(newest))
            newest = event;
    return newest;
}

/* --- objects --- */

int64_t inquiry_age(struct inquiry *inquiry, const cJSON *object, const char *path)
{
    int64_t at = seconds_at(object, path);
    return at ? inquiry->now - at : 0;
}

int64_t inquiry_age_of_spec(struct inquiry *inquiry, const cJSON *object)
{
    int64_t age = inquiry_age(inquiry, object, "metadata.creationTimestamp");
    const cJSON *entry;
    cJSON_ArrayForEach (entry, json_path(object, "metadata.managedFields"))
        if (json_str(entry, "time") && !field_is(entry, "subresource", "status") &&
            inquiry_age(inquiry, entry, "time") < age)
            age = inquiry_age(inquiry, entry, "time");
    return age;
}
