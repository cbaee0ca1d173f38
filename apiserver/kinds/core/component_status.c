/* componentstatuses: how the scheduler and controller-manager of this host, and the store, are at
 * the moment of the question. Nothing is stored. */
#include <string.h>
#include "apiserver/backend/backend.h"
#include "apiserver/kinds/kind.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/api/selector.h"

/* A late answer only shows as unhealthy in this response. */
enum { ANSWER_MS = 5000, ANSWER_BYTES_MAX = 4096 };

static const struct component {
    const char *name, *url; /* url NULL: the store */
} components[] = {
    {"scheduler", "https://127.0.0.1:10259/healthz"},
    {"controller-manager", "https://127.0.0.1:10257/healthz"},
    {"etcd-0", NULL},
};

static bool is_healthy(const struct component *c, struct storage *storage, struct error **err)
{
    if (!c->url)
        return storage_healthy(storage, err);
    struct http_request q = {
        .method = "GET", .url = c->url, .timeout_ms = ANSWER_MS, .body_max = ANSWER_BYTES_MAX};
    cleanup_http_response struct http_response r = {0};
    if (!http_exchange(backend_others()->http, &q, &r, err)) {
        error_wrap(err, "Get \"%s\"", c->url);
        return false;
    }
    if (r.status != 200)
        error_setf(err, "HTTP probe failed with statuscode: %d", r.status);
    return r.status == 200;
}

static cJSON *new_object(const char *kind)
{
    cJSON *o = cJSON_CreateObject();
    json_set_str(o, "kind", kind);
    json_set_str(o, "apiVersion", "v1");
    json_ensure_object(o, "metadata");
    return o;
}

static cJSON *component_status(const struct component *c, struct storage *storage)
{
    cleanup_error struct error *err = NULL;
    bool healthy = is_healthy(c, storage, &err);
    cJSON *o = new_object("ComponentStatus"), *condition = cJSON_CreateObject();
    json_set_str(o, "metadata.name", c->name);
    json_set_str(condition, "type", "Healthy");
    json_set_str(condition, "status", healthy ? "True" : "False");
    json_set_str(condition, "message", healthy ? "ok" : error_message(err));
    cJSON_AddItemToArray(json_ensure_array(o, "conditions"), condition);
    return o;
}

/* They have no labels. */
static bool selects_unlabelled(const char *text, struct error **err)
{
    if (!*text)
        return true;
    struct label_selector *selector = label_selector_parse(text, err);
    bool selects = selector && label_selector_matches_flat(selector, (const char *[]){NULL});
    label_selector_free(selector);
    return selects;
}

static void read_component_statuses(struct write *w)
{
    cleanup_error struct error *err = NULL;
    bool single = !strcmp(w->req->info.verb, "get");
    bool selected = single || selects_unlabelled(w->req->info.label_selector, &err);
    cleanup_json cJSON *list = new_object("ComponentStatusList");
    cJSON *items = json_ensure_array(list, "items");
    for (size_t i = 0; selected && i < ARRAY_LEN(components); i++)
        if (!*w->name || !strcmp(w->name, components[i].name))
            cJSON_AddItemToArray(items, component_status(&components[i], w->req->storage));
    if (single && !items->child)
        api_error_not_found(&err, w->r, w->name);
    if (err)
        api_reply_error(w->req, err);
    else
        api_reply_json(w->req, 200, single ? items->child : list);
}

static void row_component_status(const cJSON *o, cJSON *cells)
{
    const cJSON *condition = cJSON_GetArrayItem(json_get(o, "conditions"), 0);
    const char *texts[] = {
        json_str_or(o, "metadata.name", ""),
        !strcmp(json_str_or(condition, "status", ""), "True") ? "Healthy" : "Unhealthy",
        json_str_or(condition, "message", ""), json_str_or(condition, "error", "")};
    for (size_t i = 0; i < ARRAY_LEN(texts); i++)
        cJSON_AddItemToArray(cells, cJSON_CreateString(texts[i]));
}

static const struct resource_column columns[] = {
    COL_NAME,
    COL("Status", "Whether the component is healthy."),
    COL("Message", "What it answered."),
    COL("Error", "Why it could not be asked."),
    COL_END,
};
static struct resource resources[] = {
    {.group = "",
     .version = "v1",
     .kind = "ComponentStatus",
     .plural = "componentstatuses",
     .singular = "componentstatus",
     .short_names = NAMES("cs"),
     .verbs = VERB_GET | VERB_LIST,
     .columns = columns,
     .row = row_component_status,
     .deprecation = "v1 ComponentStatus is deprecated in v1.19+",
     .read = read_component_statuses},
};
struct resource *const kinds_core_component_status[] = {&resources[0], NULL};
