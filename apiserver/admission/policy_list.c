/* All validating and mutating admission policies and their bindings, read and compiled when they
 * change, so that no request compiles CEL. A list is reference-counted and owns the objects that
 * its entries point into; an empty one is NULL. Bindings are sorted by policy, then by name. */
#include <string.h>
#include "apiserver/admission/policy.h"
#include "apiserver/config/reload.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/sort.h"

static struct expressions compile_mutations(const struct expression_scope *scope, const cJSON *list)
{
    struct expressions out = expressions_reserve(list);
    const cJSON *m;
    cJSON_ArrayForEach (m, list) {
        out.items[out.count++] =
            !strcmp(json_str_or(m, "patchType", ""), "JSONPatch")
                ? expression_compile(scope, EXPRESSION_JSON_PATCH, json_get(m, "jsonPatch"))
                : expression_compile(scope, EXPRESSION_APPLY, json_get(m, "applyConfiguration"));
    }
    return out;
}

void policy_compile(const cJSON *object, struct policy *p)
{
    const cJSON *spec = json_get(object, "spec"), *validations = json_get(spec, "validations");
    struct expression_scope *scope = &p->scope;
    p->name = json_str_or(object, "metadata.name", "");
    p->param_kind = json_get(spec, "paramKind");
    p->match = match_of_policy(spec);
    p->ignores_failures = !strcmp(json_str_or(spec, "failurePolicy", ""), "Ignore");
    p->reinvoked = !strcmp(json_str_or(spec, "reinvocationPolicy", ""), "IfNeeded");
    expression_scope_declare(scope, spec);
    p->conditions =
        expressions_compile(scope, EXPRESSION_CONDITION, json_get(spec, "matchConditions"));
    p->validations = expressions_compile(scope, EXPRESSION_VALIDATION, validations);
    p->messages = expressions_compile(scope, EXPRESSION_MESSAGE, validations);
    p->annotations =
        expressions_compile(scope, EXPRESSION_ANNOTATION, json_get(spec, "auditAnnotations"));
    p->mutations = compile_mutations(scope, json_get(spec, "mutations"));
}

void policy_clear(struct policy *p)
{
    match_clear(&p->match);
    expressions_clear(&p->conditions);
    expressions_clear(&p->validations);
    expressions_clear(&p->messages);
    expressions_clear(&p->annotations);
    expressions_clear(&p->mutations);
    expression_scope_clear(&p->scope);
}

static void free_policies(struct compiled *c)
{
    struct policy_list *l = (struct policy_list *)c;
    for (size_t i = 0; i < l->count; i++)
        policy_clear(&l->items[i]);
    cJSON_Delete(l->objects);
    free(l);
}

static struct compiled *compile_policies(cJSON *objects)
{
    if (!objects->child) {
        cJSON_Delete(objects);
        return NULL;
    }
    struct policy_list *l =
        mem_alloc(sizeof *l + (size_t)cJSON_GetArraySize(objects) * sizeof *l->items);
    *l = (struct policy_list){.compiled = {1, free_policies}, .objects = objects};
    const cJSON *object;
    cJSON_ArrayForEach (object, objects)
        policy_compile(object, &l->items[l->count++]);
    return &l->compiled;
}

static struct policy_binding read_binding(const cJSON *object)
{
    const cJSON *spec = json_get(object, "spec");
    return (struct policy_binding){
        .name = json_str_or(object, "metadata.name", ""),
        .policy_name = json_str_or(spec, "policyName", ""),
        .match = match_of_binding(spec),
        .param_ref = json_get(spec, "paramRef"),
        .param_selector = label_selector_from_json(json_path(spec, "paramRef.selector"), NULL),
        .actions = json_get(spec, "validationActions"),
    };
}

static void free_bindings(struct compiled *c)
{
    struct binding_list *l = (struct binding_list *)c;
    for (size_t i = 0; i < l->count; i++) {
        match_clear(&l->items[i].match);
        label_selector_free(l->items[i].param_selector);
    }
    cJSON_Delete(l->objects);
    free(l);
}

static int compare_bindings(const void *a, const void *b)
{
    const struct policy_binding *x = a, *y = b;
    int order = strcmp(x->policy_name, y->policy_name);
    return order ? order : strcmp(x->name, y->name);
}

static struct compiled *compile_bindings(cJSON *objects)
{
    if (!objects->child) {
        cJSON_Delete(objects);
        return NULL;
    }
    struct binding_list *l =
        mem_alloc(sizeof *l + (size_t)cJSON_GetArraySize(objects) * sizeof *l->items);
    *l = (struct binding_list){.compiled = {1, free_bindings}, .objects = objects};
    const cJSON *object;
    cJSON_ArrayForEach (object, objects)
        l->items[l->count++] = read_binding(object);
    array_sort(l->items, l->count, sizeof *l->items, compare_bindings);
    return &l->compiled;
}

/* Both by whether they mutate. */
static struct followed policies[] = {
    {.group = POLICY_GROUP, .plural = "validatingadmissionpolicies", .compile = compile_policies},
    {.group = POLICY_GROUP, .plural = "mutatingadmissionpolicies", .compile = compile_policies},
};
static struct followed bindings[] = {
    {.group = POLICY_GROUP,
     .plural = "validatingadmissionpolicybindings",
     .compile = compile_bindings},
    {.group = POLICY_GROUP,
     .plural = "mutatingadmissionpolicybindings",
     .compile = compile_bindings},
};

void policies_start(struct storage *storage)
{
    for (size_t i = 0; i < ARRAY_LEN(policies); i++) {
        followed_start(&policies[i], storage);
        followed_start(&bindings[i], storage);
    }
}

struct policy_list *policies_hold(bool mutating)
{
    return (struct policy_list *)followed_hold(&policies[mutating]);
}

struct binding_list *policy_bindings_hold(bool mutating)
{
    return (struct binding_list *)followed_hold(&bindings[mutating]);
}

static struct config_slot from_files[] = {{.mutex = PTHREAD_MUTEX_INITIALIZER},
                                          {.mutex = PTHREAD_MUTEX_INITIALIZER}};
static atomic_bool has_files; /* spares other servers the lock */

static void free_static(struct compiled *c)
{
    struct static_policies *s = (struct static_policies *)c;
    compiled_release((struct compiled *)s->policies);
    compiled_release((struct compiled *)s->bindings);
    free(s);
}

void policies_set_static(bool mutating, const cJSON *policy_objects, const cJSON *binding_objects)
{
    struct static_policies *s = mem_alloc(sizeof *s);
    s->compiled.free = free_static;
    s->policies = (struct policy_list *)compile_policies(json_dup(policy_objects));
    s->bindings = (struct binding_list *)compile_bindings(json_dup(binding_objects));
    config_replace(&from_files[mutating], &s->compiled);
    has_files = true;
}

struct static_policies *static_policies_hold(bool mutating)
{
    return has_files ? (struct static_policies *)config_hold(&from_files[mutating]) : NULL;
}
