/* Which policies a write concerns, through which bindings and with which parameters. */
#include <string.h>
#include "apiserver/admission/policy.h"
#include "apiserver/admission/remote_kinds.h"
#include "apiserver/apply/unparsed.h"
#include "common/json/json.h"
#include "common/base/mem.h"

static void add_invocation(struct invocations *list, struct invocation v)
{
    ARRAY_RESERVE(list->items, list->count, list->capacity);
    list->items[list->count++] = v;
}

static void add_misconfigured(struct invocations *list, struct invocation v,
                              const struct error *why)
{
    if (v.policy->ignores_failures)
        return;
    v.misconfigured = mem_printf("failed to configure %s: %s", v.binding ? "binding" : "policy",
                                 error_message(why));
    add_invocation(list, v);
}

/* params: the resource of the policy's paramKind, or NULL. */
static void match_binding(struct admission_request *a, struct invocation v,
                          const struct resource *params, struct invocations *out)
{
    cleanup_error struct error *why = NULL;
    const struct resource *named;
    if (!match_request(&v.binding->match, a, out->served, &named, &why)) {
        add_misconfigured(out, v, why);
    } else if (named && (!params || !v.binding->param_ref)) {
        add_invocation(out, v);
    } else if (named) {
        cleanup_json cJSON *found = cJSON_CreateArray();
        if (!policy_params_collect(a, params, v.binding, found, &why))
            add_misconfigured(out, v, why);
        while (!why && found->child) {
            v.params = cJSON_DetachItemViaPointer(found, found->child);
            add_invocation(out, v);
        }
    }
}

static void match_policy(struct admission_request *a, const struct policy *p,
                         const struct policy_binding *bindings, size_t count,
                         struct invocations *out)
{
    cleanup_error struct error *why = NULL;
    struct invocation v = {.policy = p};
    if (match_request(&p->match, a, out->served, &v.shown, &why) && !v.shown)
        return;
    cleanup_arena struct arena arena = {0};
    const struct resource *params = remote_kinds_resolve(&arena, out->served, p->param_kind);
    if (!why && p->param_kind && !params) {
        const char *version = json_str_or(p->param_kind, "apiVersion", "");
        error_setf(&why, "failed to find resource referenced by paramKind: '%s%s, Kind=%s'",
                   strchr(version, '/') ? "" : "/", version,
                   json_str_or(p->param_kind, "kind", ""));
    }
    if (why) {
        add_misconfigured(out, v, why);
        return;
    }
    for (v.binding = bindings; v.binding < bindings + count; v.binding++)
        match_binding(a, v, params, out);
}

/* Policies and bindings are exempt, or a bad one could never be mended. */
static bool is_exempt(const struct resource *r)
{
    return !strcmp(r->group, POLICY_GROUP) && strstr(r->kind, "AdmissionPolicy");
}

static void match_all(struct admission_request *a, const struct policy_list *policies,
                      const struct binding_list *bindings, struct invocations *out)
{
    if (!policies || !bindings)
        return;
    if (!out->served)
        out->served = resource_all();
    const struct policy_binding *b = bindings->items, *end = b + bindings->count;
    for (size_t i = 0; i < policies->count; i++) {
        const struct policy *p = &policies->items[i];
        while (b < end && strcmp(b->policy_name, p->name) < 0)
            b++;
        const struct policy_binding *first = b;
        while (b < end && !strcmp(b->policy_name, p->name))
            b++;
        if (b > first)
            match_policy(a, p, first, (size_t)(b - first), out);
    }
}

void invocations_find(struct admission_request *a, bool mutating, struct invocations *out)
{
    out->from_files = static_policies_hold(mutating);
    if (out->from_files)
        match_all(a, out->from_files->policies, out->from_files->bindings, out);
    out->bindings = policy_bindings_hold(mutating);
    out->policies = out->bindings && !is_exempt(a->r) ? policies_hold(mutating) : NULL;
    match_all(a, out->policies, out->bindings, out);
    if (out->count) {
        unparsed_sets_expand(a->object);
        unparsed_sets_expand(a->old);
    }
}

void invocations_clear(struct invocations *list)
{
    for (size_t i = 0; i < list->count; i++) {
        cJSON_Delete(list->items[i].params);
        free(list->items[i].misconfigured);
    }
    free(list->items);
    compiled_release((struct compiled *)list->policies);
    compiled_release((struct compiled *)list->bindings);
    compiled_release((struct compiled *)list->from_files);
    if (list->served)
        resource_list_release(list->served);
}
