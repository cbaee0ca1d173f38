/* The environment in which expressions of admission are compiled. `object`, `oldObject` and
 * `params` are dynamic; `request` and `namespaceObject` have the fields that Kubernetes declares,
 * and `variables` those that the policy has defined so far. Mutations also make Objects and
 * JSONPatches. https://kubernetes.io/docs/reference/access-authn-authz/validating-admission-policy/
 */
#include "apiserver/validation/expressions.h"
#include <string.h>
#include "apiserver/schema/field_errors.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/program/features.h"

/* --- types --- */

static const struct cel_type strings_type = CEL_LIST_TYPE(cel_string_type);
static const struct cel_type labels_type = CEL_STRING_MAP_TYPE(cel_string_type);
static const struct cel_type extra_type = CEL_STRING_MAP_TYPE(strings_type);
static const struct cel_schema dyn = {.type = &cel_dyn_type}, boolean = {.type = &cel_bool_type},
                               integer = {.type = &cel_int_type},
                               string = {.type = &cel_string_type},
                               timestamp = {.type = &cel_timestamp_type},
                               strings = {.type = &strings_type}, labels = {.type = &labels_type},
                               extra = {.type = &extra_type};

CEL_STRUCT(gvk, "kubernetes.GroupVersionKind", CEL_FIELD("group", string),
           CEL_FIELD("kind", string), CEL_FIELD("version", string));
CEL_STRUCT(gvr, "kubernetes.GroupVersionResource", CEL_FIELD("group", string),
           CEL_FIELD("resource", string), CEL_FIELD("version", string));
CEL_STRUCT(user, "kubernetes.UserInfo", CEL_FIELD("extra", extra), CEL_FIELD("groups", strings),
           CEL_FIELD("uid", string), CEL_FIELD("username", string));
CEL_STRUCT(request, "kubernetes.AdmissionRequest", CEL_FIELD("dryRun", boolean),
           CEL_FIELD("kind", gvk), CEL_FIELD("name", string), CEL_FIELD("namespace", string),
           CEL_FIELD("operation", string), CEL_FIELD("options", dyn), CEL_FIELD("requestKind", gvk),
           CEL_FIELD("requestResource", gvr), CEL_FIELD("requestSubResource", string),
           CEL_FIELD("resource", gvr), CEL_FIELD("subResource", string),
           CEL_FIELD("userInfo", user));

CEL_STRUCT(condition, "kubernetes.NamespaceCondition", CEL_FIELD("lastTransitionTime", timestamp),
           CEL_FIELD("message", string), CEL_FIELD("reason", string), CEL_FIELD("status", string),
           CEL_FIELD("type", string));
static const struct cel_type conditions_type = CEL_LIST_TYPE(condition_type);
static const struct cel_schema conditions = {.type = &conditions_type};
CEL_STRUCT(namespace_status, "kubernetes.NamespaceStatus", CEL_FIELD("conditions", conditions),
           CEL_FIELD("phase", string));
CEL_STRUCT(namespace_spec, "kubernetes.NamespaceSpec", CEL_FIELD("finalizers", strings));
CEL_STRUCT(namespace_metadata, "kubernetes.NamespaceMetadata", CEL_FIELD("UID", string),
           CEL_FIELD("annotations", labels), CEL_FIELD("creationTimestamp", timestamp),
           CEL_FIELD("deletionGracePeriodSeconds", integer),
           CEL_FIELD("deletionTimestamp", timestamp), CEL_FIELD("finalizers", strings),
           CEL_FIELD("generateName", string), CEL_FIELD("generation", integer),
           CEL_FIELD("labels", labels), CEL_FIELD("name", string), CEL_FIELD("namespace", string),
           CEL_FIELD("resourceVersion", string));
CEL_STRUCT(namespace_object, "kubernetes.Namespace", CEL_FIELD("metadata", namespace_metadata),
           CEL_FIELD("spec", namespace_spec), CEL_FIELD("status", namespace_status));

CEL_STRUCT(operation, "JSONPatch", CEL_FIELD("from", string), CEL_FIELD("op", string),
           CEL_FIELD("path", string), CEL_FIELD("value", dyn));
static const struct cel_type operations_type = CEL_LIST_TYPE(operation_type);
static const struct cel_schema any_fields = {.type = &cel_dyn_type, .items = &dyn};
static const struct cel_type object_type = {
    .kind = CEL_KIND_STRUCT, .name = "Object", .schema = &any_fields};

/* JSONPatch, Object, and the parts of an object by their path: Object.spec.containers. */
static const struct cel_type *find_patch_type(struct arena *a, const char *name)
{
    if (!strcmp(name, operation_type.name))
        return &operation_type;
    if (strcmp(name, "Object") != 0 && strncmp(name, "Object.", strlen("Object.")) != 0)
        return NULL;
    struct cel_type *t = arena_dup(a, &object_type, sizeof object_type);
    t->name = arena_strndup(a, name, strlen(name));
    return t;
}

/* --- compiling --- */

static const struct {
    const char *member;
    const struct cel_type *result; /* NULL: any */
    const char *result_name;
} uses[] = {
    [EXPRESSION_CONDITION] = {"expression", &cel_bool_type, "bool"},
    [EXPRESSION_VARIABLE] = {"expression", NULL, NULL},
    [EXPRESSION_VALIDATION] = {"expression", &cel_bool_type, "bool"},
    [EXPRESSION_MESSAGE] = {"messageExpression", &cel_string_type, "string"},
    [EXPRESSION_ANNOTATION] = {"valueExpression", &cel_string_type, "one of [string null_type]"},
    [EXPRESSION_APPLY] = {"expression", &object_type, "Object"},
    [EXPRESSION_JSON_PATCH] = {"expression", &operations_type, "list(JSONPatch)"},
};

const char *expression_member(enum expression_use use)
{
    return uses[use].member;
}

unsigned new_expression_features(void)
{
    return version_reached(35) ? 0 : CEL_NO_LIST_EXTENSIONS;
}

struct cel_program *expression_program(const struct expression_scope *scope,
                                       enum expression_use use, const char *text,
                                       struct error **err)
{
    const struct cel_variable hidden = {"", &cel_dyn_type};
    const struct cel_type *object = scope->object ? scope->object : &cel_dyn_type;
    struct cel_variable inputs[INPUT_COUNT] = {
        [INPUT_OBJECT] = {"object", object},
        [INPUT_OLD_OBJECT] = {"oldObject", object},
        [INPUT_REQUEST] = {"request", &request_type},
        [INPUT_NAMESPACE] = {"namespaceObject", &namespace_object_type},
        [INPUT_PARAMS] = scope->params ? (struct cel_variable){"params", scope->params} : hidden,
        [INPUT_AUTHORIZER] = {"authorizer", &cel_authorizer_type},
        [INPUT_REQUEST_RESOURCE] = {"authorizer.requestResource", &cel_resource_check_type},
        [INPUT_VARIABLES] = hidden,
    };
    if (use == EXPRESSION_MESSAGE)
        inputs[INPUT_AUTHORIZER] = inputs[INPUT_REQUEST_RESOURCE] = hidden;
    if (scope->variable_types && use != EXPRESSION_CONDITION)
        inputs[INPUT_VARIABLES] = (struct cel_variable){"variables", scope->variable_types->type};
    struct cel_env env = {
        .features = scope->features, .variables = inputs, .variable_count = INPUT_COUNT};
    if (use == EXPRESSION_APPLY || use == EXPRESSION_JSON_PATCH) {
        env.features |= CEL_JSONPATCH;
        env.find_type = find_patch_type;
    }
    return cel_compile(&env, text, err);
}

struct expression expression_compile(const struct expression_scope *scope, enum expression_use use,
                                     const cJSON *item)
{
    struct expression x = {
        .use = use, .item = item, .text = json_str_or(item, uses[use].member, "")};
    x.program = expression_program(scope, use, x.text, &x.mistake);
    if (!x.program) {
        error_wrap(&x.mistake, "%s failed",
                   error_is(x.mistake, CEL_CANNOT_RUN) ? "program instantiation" : "compilation");
        return x;
    }
    const struct cel_type *t = cel_program_type(x.program);
    if (!uses[use].result || cel_type_equal(t, uses[use].result) ||
        (use == EXPRESSION_ANNOTATION && t->kind == CEL_KIND_NULL))
        return x;
    cleanup_buf struct buf name = {0};
    cel_add_type(&name, t);
    error_setf(&x.mistake, "must evaluate to %s but got %s", uses[use].result_name,
               t->param_count ? buf_str(&name) : t->name);
    cel_program_free(x.program);
    x.program = NULL;
    return x;
}

void expression_clear(struct expression *x)
{
    cel_program_free(x->program);
    error_free(x->mistake);
}

struct expressions expressions_reserve(const cJSON *list)
{
    size_t room = (size_t)cJSON_GetArraySize(list) + 1;
    return (struct expressions){.items = mem_alloc(room * sizeof(struct expression))};
}

struct expressions expressions_compile(const struct expression_scope *scope,
                                       enum expression_use use, const cJSON *list)
{
    struct expressions out = expressions_reserve(list);
    const cJSON *item;
    cJSON_ArrayForEach (item, list)
        out.items[out.count++] = expression_compile(scope, use, item);
    return out;
}

void expressions_clear(struct expressions *list)
{
    for (size_t i = 0; i < list->count; i++)
        expression_clear(&list->items[i]);
    free(list->items);
}

/* --- variables --- */

/* Of a variable's type later expressions know scalars, lists and maps; all else is dyn. */
static const struct cel_type *declared_type(struct arena *a, const struct cel_type *t, int depth)
{
    enum { DEPTH_MAX = 8 }; /* each variable may wrap the one before it */
    if (t->kind == CEL_KIND_LIST && depth < DEPTH_MAX)
        return cel_list_of(a, declared_type(a, t->params[0], depth + 1));
    if (t->kind == CEL_KIND_MAP && depth < DEPTH_MAX)
        return cel_map_of(a, declared_type(a, t->params[0], depth + 1),
                          declared_type(a, t->params[1], depth + 1));
    return t->kind >= CEL_KIND_NULL && t->kind <= CEL_KIND_TIMESTAMP ? t : &cel_dyn_type;
}

/* Keeps the fields sorted. Of two variables with one name the later counts. */
static void declare_variable(struct expression_scope *scope, struct cel_field *fields,
                             const struct expression *x)
{
    const char *name = json_str_or(x->item, "name", "");
    struct cel_schema *value = arena_alloc(&scope->arena, sizeof *value);
    value->type =
        x->program ? declared_type(&scope->arena, cel_program_type(x->program), 0) : &cel_dyn_type;
    uint32_t count = scope->variable_types->field_count, at = 0;
    for (uint32_t end = count; at < end;) {
        uint32_t middle = at + (end - at) / 2;
        if (strcmp(fields[middle].name, name) < 0)
            at = middle + 1;
        else
            end = middle;
    }
    scope->steps += cel_compile_steps(x->program, x->text) + (count - at) / 4;
    if (at == count || strcmp(fields[at].name, name) != 0) {
        memmove(fields + at + 1, fields + at, (count - at) * sizeof *fields);
        scope->variable_types->field_count++;
    }
    fields[at] = (struct cel_field){name, name, value};
}

void expression_scope_declare(struct expression_scope *scope, const cJSON *spec)
{
    const cJSON *list = json_get(spec, "variables"), *item;
    struct arena *a = &scope->arena;
    if (!scope->params && json_get(spec, "paramKind"))
        scope->params = &cel_dyn_type;
    if (!cJSON_GetArraySize(list) && !json_get(spec, "mutations"))
        return;
    struct cel_field *fields =
        arena_alloc(a, sizeof *fields * ((size_t)cJSON_GetArraySize(list) + 1));
    struct cel_schema *s = arena_alloc(a, sizeof *s);
    const struct cel_type t = {
        .kind = CEL_KIND_STRUCT, .name = "kubernetes.variables", .schema = s};
    *s = (struct cel_schema){.type = arena_dup(a, &t, sizeof t), .fields = fields};
    scope->variable_types = s;
    scope->variables = expressions_reserve(list);
    cJSON_ArrayForEach (item, list) {
        if (scope->steps > VALIDATION_STEPS_MAX)
            break; /* validation refuses such a policy */
        struct expression *x = &scope->variables.items[scope->variables.count++];
        *x = expression_compile(scope, EXPRESSION_VARIABLE, item);
        declare_variable(scope, fields, x);
    }
}

void expression_scope_clear(struct expression_scope *scope)
{
    expressions_clear(&scope->variables);
    arena_free(&scope->arena);
}
