#include "apiserver/object/defaults.h"
#include "apiserver/schema/defaults.h"
#include "apiserver/structural/custom.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/strmap.h"

void drop_repeated_owners(cJSON *object, bool is_mutated, void (*warn)(void *, const char *),
                          void *context)
{
    cJSON *owners = json_path(object, "metadata.ownerReferences");
    if (cJSON_GetArraySize(owners) < 2)
        return;
    cleanup_strmap struct strmap seen = {0};
    cleanup_buf struct buf uids = {0};
    for (cJSON *o = owners->child, *next; o; o = next) {
        next = o->next;
        cleanup_buf struct buf text = {0};
        json_print_sorted(o, &text);
        if (strmap_add(&seen, buf_str(&text)))
            continue;
        buf_printf(&uids, ", %s", json_str_or(o, "uid", ""));
        cJSON_Delete(cJSON_DetachItemViaPointer(owners, o));
    }
    if (!uids.len || !warn)
        return;
    cleanup_free char *text = mem_printf(
        ".metadata.ownerReferences contains duplicate entries%s; API server dedups owner "
        "references in 1.20+, and may reject such requests as early as 1.24; please fix "
        "your requests; duplicate UID(s) observed: %s",
        is_mutated ? " after mutating admission happens" : "", uids.data + strlen(", "));
    warn(context, text);
}

void default_whole_object(const struct resource *r, cJSON *object)
{
    drop_repeated_owners(object, false, NULL, NULL);
    if (schema_is_custom(r->type))
        custom_default(r->type, object);
    else if (r->set_defaults)
        r->set_defaults(object);
    else if (r->type)
        schema_default(r->type, object);
}
