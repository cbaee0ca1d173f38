/* The limitedResources of ResourceQuota's configuration. This collects the limited resource names
 * and scopes of a request, and removes those that a quota of its namespace covers. The request is
 * refused if any is left. resource_quota.c decides whether that quota has room. */
#include "apiserver/admission/limited_resources.h"
#include <string.h>
#include "apiserver/admission/builtin.h"
#include "common/api/quantity.h"
#include "common/api/quota.h"
#include "common/api/quota_usage.h"
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "common/base/text.h"
#include "common/json/json.h"
#include "common/json/json_index.h"

static cJSON *limited_resources; /* constant after the start; NULL if there are none */

struct uncovered {
    const struct admission_request *request;
    cJSON *names;  /* an object whose keys are resource names */
    cJSON *scopes; /* an array of scope selector requirements */
};

bool limited_resources_configure(const cJSON *configuration, struct error **err)
{
    const cJSON *list = json_get(configuration, "limitedResources");
    int index = 0;
    EACH (limited, list) {
        if (!*json_str_or(limited, "resource", "")) {
            error_setf(err, "limitedResources[%d].resource: Required value", index);
            return false;
        }
        index++;
    }
    limited_resources = index ? json_dup(list) : NULL;
    return true;
}

static bool is_positive(const cJSON *amount)
{
    struct quantity q;
    return quota_parse_amount(amount, &q) && q.nano > 0;
}

static void add_limited(struct uncovered *u, const cJSON *limited, const cJSON *usage)
{
    const struct resource *r = u->request->r;
    EACH (scope, json_get(limited, "matchScopes")) /* whichever resource the entry names */
        if (quota_scope_matches(scope, r->group, r->plural, u->request->object))
            cJSON_AddItemToArray(u->scopes, json_dup(scope));
    if (!same_text(json_str_or(limited, "apiGroup", ""), r->group) ||
        !same_text(json_str(limited, "resource"), r->plural))
        return;
    EACH (amount, usage) {
        bool is_limited = false;
        EACH (part, json_get(limited, "matchContains"))
            is_limited |= cJSON_IsString(part) && strstr(amount->string, part->valuestring);
        if (is_limited && is_positive(amount))
            cJSON_AddTrueToObject(u->names, amount->string);
    }
}

/* A quota covers a scope if it selects the object by any requirement of that name. */
static void cover_scope(struct uncovered *u, const cJSON *requirement)
{
    const struct resource *r = u->request->r;
    if (!quota_scope_matches(requirement, r->group, r->plural, u->request->object))
        return;
    for (cJSON *scope = u->scopes->child, *next; scope; scope = next) {
        next = scope->next;
        if (json_equal_at(scope, requirement, "scopeName"))
            cJSON_Delete(cJSON_DetachItemViaPointer(u->scopes, scope));
    }
}

static bool cover_with_quota(void *uncovered, const cJSON *quota)
{
    struct uncovered *u = uncovered;
    const struct resource *r = u->request->r;
    EACH (name, json_path(quota, "spec.scopes")) {
        cleanup_json cJSON *requirement = cJSON_CreateObject();
        json_set_str(requirement, "scopeName", cJSON_GetStringValue(name));
        json_set_str(requirement, "operator", "Exists");
        cover_scope(u, requirement);
    }
    EACH (requirement, json_path(quota, "spec.scopeSelector.matchExpressions"))
        cover_scope(u, requirement);
    if (!quota_in_scope(quota, r->group, r->plural, u->request->object))
        return true;
    cleanup_json_index struct json_index index = {0};
    for (cJSON *name = u->names->child, *next; name; name = next) {
        next = name->next;
        if (json_index_get(&index, json_path(quota, "status.hard"), name->string))
            cJSON_Delete(cJSON_DetachItemViaPointer(u->names, name));
    }
    return true;
}

static bool adds_usage(const struct admission_request *request, const cJSON *usage)
{
    cleanup_json cJSON *added = json_dup(usage), *before = cJSON_CreateObject();
    if (request->old)
        quota_add_usage(request->r->group, request->r->plural, request->old, before);
    quota_sum(added, before, usage, true);
    EACH (amount, added)
        if (is_positive(amount))
            return true;
    return false;
}

static void refuse_names(const struct uncovered *u, struct error **err)
{
    cleanup_free const char **names = NULL;
    size_t count = 0;
    EACH (name, u->names) {
        ARRAY_GROW(names, count);
        names[count++] = name->string;
    }
    array_sort(names, count, sizeof *names, text_compare);
    cleanup_buf struct buf why = {0};
    buf_adds(&why, "insufficient quota to consume: ");
    for (size_t i = 0; i < count; i++)
        if (!i || !same_text(names[i], names[i - 1]))
            buf_printf(&why, "%s%s", i ? "," : "", names[i]);
    admission_refuse(u->request, buf_str(&why), err);
}

static void refuse_scopes(const struct uncovered *u, struct error **err)
{
    cleanup_buf struct buf list = {0};
    EACH (scope, u->scopes) {
        const cJSON *values = json_get(scope, "values");
        buf_printf(&list, "%s{%s %s [", list.len ? " " : "", json_str_or(scope, "scopeName", ""),
                   json_str_or(scope, "operator", ""));
        EACH (value, values)
            buf_printf(&list, "%s%s", value == values->child ? "" : " ",
                       cJSON_IsString(value) ? value->valuestring : "");
        buf_adds(&list, "]}");
    }
    error_set(err, 500, "", "insufficient quota to match these scopes: [%s]", buf_str(&list));
}

bool limited_resources_validate(const struct admission_request *request, struct error **err)
{
    if (!limited_resources)
        return true;
    cleanup_json cJSON *usage = cJSON_CreateObject(), *names = cJSON_CreateObject(),
                       *scopes = cJSON_CreateArray();
    quota_add_usage(request->r->group, request->r->plural, request->object, usage);
    struct uncovered u = {request, names, scopes};
    EACH (limited, limited_resources)
        add_limited(&u, limited, usage);
    if ((!names->child && !scopes->child) || !adds_usage(request, usage))
        return true;
    admission_each(request->storage, "", "resourcequotas", request->ns, cover_with_quota, &u);
    if (names->child)
        refuse_names(&u, err);
    else if (scopes->child)
        refuse_scopes(&u, err);
    return !names->child && !scopes->child;
}
