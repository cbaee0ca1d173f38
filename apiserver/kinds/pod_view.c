#include "apiserver/kinds/pod_view.h"
#include "apiserver/object/resource.h"
#include "common/api/pod_view.h"
#include "common/base/mem.h"
#include "common/json/json.h"
#include "common/json/json_fields.h"

static struct json_fields shown_fields;

static cJSON *show_pod(const struct resource *shown, const cJSON *pod)
{
    cleanup_buf struct buf text = {0};
    json_print(pod, &text);
    cJSON *view = json_parse_fields(text.data, text.len, &shown_fields, NULL);
    if (view) {
        json_set_str(view, "kind", shown->kind);
        json_set_str(view, "apiVersion", POD_VIEW_API_VERSION);
    }
    return view;
}

void pod_view_register(void)
{
    static struct resource view = {.group = POD_VIEW_GROUP,
                                   .version = "v1",
                                   .kind = "Pod",
                                   .plural = "pods",
                                   .singular = "pod",
                                   .namespaced = true,
                                   .verbs = VERB_LIST | VERB_WATCH,
                                   .from_stored = show_pod,
                                   .hidden = true};
    json_fields_add(&shown_fields, POD_VIEW_FIELDS);
    resource_register(&view);
    /* It is served, but stays out of discovery, where tools would find every pod twice. */
    view.hidden = false;
    view.stored_as = resource_find("", "v1", "pods");
    view.storage_prefix = view.stored_as->storage_prefix;
    view.type = view.stored_as->type;
}
