/* Validation of the metadata that all objects have, on create and on update, and the small checks
 * that the kinds share: names, labels, annotations, label selectors. A check adds its findings to
 * the field errors and goes on, so that the client hears of all mistakes at once. */
#include <stdlib.h>
#include <string.h>
#include "apiserver/validation/common.h"
#include "common/base/buf.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/strmap.h"

enum { ANNOTATIONS_MAX = 256 * 1024 };

const char *text_of(const cJSON *o, const char *name)
{
    const char *s = cJSON_GetStringValue(json_get(o, name));
    return s ? s : "";
}

void check_format(const char *text, const char *(*format)(const char *), const struct field_path *p,
                  struct field_errors *e)
{
    const char *why = format(text);
    if (why)
        field_invalid_str(e, p, text, "%s", why);
    if (why && !*text && (format == name_qualified || format == name_caseless_qualified))
        field_invalid_str(e, p, text, "%s", name_qualified("-")); /* Kubernetes names both faults */
}

void check_name(const char *name, const char *(*check)(const char *), const struct field_path *p,
                struct field_errors *e)
{
    if (*name)
        check_format(name, check, p, e);
    else
        field_required(e, p, "");
}

void check_non_negative(const cJSON *o, const char *name, const struct field_path *p,
                        struct field_errors *e)
{
    int64_t n = json_int(o, name, 0);
    if (n < 0)
        field_invalid_int(e, PATH_CHILD(p, name), n, NEGATIVE);
}

void check_int_or_port_name(const cJSON *v, const struct field_path *p, struct field_errors *e)
{
    if (cJSON_IsString(v)) {
        check_format(v->valuestring, name_port, p, e);
        return;
    }
    int64_t n = cJSON_IsNumber(v) ? json_number_int(v) : 0;
    if (n < 1 || n > 65535)
        field_invalid_int(e, p, n, NOT_A_PORT);
}

void check_immutable(const cJSON *now, const cJSON *old, const char *name,
                     const struct field_path *p, struct field_errors *e)
{
    const cJSON *a = json_get(now, name), *b = json_get(old, name);
    if (!(a == b || json_equal(a, b)))
        field_invalid(e, PATH_CHILD(p, name), a, IMMUTABLE);
}

void check_labels(const cJSON *labels, const struct field_path *p, struct field_errors *e)
{
    EACH (l, labels) {
        check_format(l->string, name_qualified, p, e);
        check_format(cJSON_IsString(l) ? l->valuestring : "", name_label_value, p, e);
    }
}

void check_annotations(const cJSON *annotations, const struct field_path *p, struct field_errors *e)
{
    size_t total = 0;
    EACH (a, annotations) {
        check_format(a->string, name_caseless_qualified, p, e);
        total += strlen(a->string) + (cJSON_IsString(a) ? strlen(a->valuestring) : 0);
    }
    if (total > ANNOTATIONS_MAX)
        field_too_long(e, p, ANNOTATIONS_MAX);
}

void check_label_requirements(const cJSON *list, bool any_operator, const struct field_path *p,
                              struct field_errors *e)
{
    int i = 0;
    EACH (x, list) {
        const struct field_path at = {p, NULL, NULL, i++};
        const char *op = text_of(x, "operator"), *key = text_of(x, "key");
        const cJSON *values = json_get(x, "values");
        bool has_values = values && values->child;
        if (!strcmp(op, "In") || !strcmp(op, "NotIn")) {
            if (!has_values)
                field_required(e, PATH_CHILD(&at, "values"),
                               "must be specified when `operator` is 'In' or 'NotIn'");
        } else if (!strcmp(op, "Exists") || !strcmp(op, "DoesNotExist")) {
            if (has_values)
                field_forbidden(
                    e, PATH_CHILD(&at, "values"),
                    "may not be specified when `operator` is 'Exists' or 'DoesNotExist'");
        } else if (!any_operator) {
            field_invalid_str(e, PATH_CHILD(&at, "operator"), op, "not a valid selector operator");
        }
        const char *why = name_qualified(key);
        if (why)
            field_invalid_str(e, PATH_CHILD(&at, "key"), key, "%s", why);
        int k = 0;
        EACH (v, values) {
            const struct field_path values_path = {&at, "values", NULL, 0};
            why = cJSON_IsString(v) ? name_label_value(v->valuestring) : NULL;
            if (why)
                field_invalid_str(e, PATH_INDEX(&values_path, k), v->valuestring, "%s", why);
            k++;
        }
    }
}

void check_label_selector(const cJSON *selector, const struct field_path *p, struct field_errors *e)
{
    check_labels(json_get(selector, "matchLabels"), PATH_CHILD(p, "matchLabels"), e);
    check_label_requirements(json_get(selector, "matchExpressions"), false,
                             PATH_CHILD(p, "matchExpressions"), e);
}

/* Of GROUP/VERSION or VERSION; "" when it is neither. */
static const char *version_of(const char *api_version)
{
    const char *slash = strchr(api_version, '/');
    return !slash ? api_version : strchr(slash + 1, '/') ? "" : slash + 1;
}

static void check_owners(const cJSON *owners, const struct field_path *p, struct field_errors *e)
{
    static const char *const required[] = {"kind", "name", "uid"};
    const char *controller = NULL;
    int i = 0;
    EACH (o, owners) {
        const struct field_path at = {p, NULL, NULL, i++};
        const char *version = text_of(o, "apiVersion");
        if (!*version_of(version))
            field_invalid_str(e, PATH_CHILD(&at, "apiVersion"), version,
                              "version must not be empty");
        for (size_t k = 0; k < ARRAY_LEN(required); k++)
            if (!*text_of(o, required[k]))
                field_invalid_str(e, PATH_CHILD(&at, required[k]), "", "must not be empty");
        if (!strcmp(version, "v1") && !strcmp(text_of(o, "kind"), "Event"))
            field_invalid_str(e, &at, "/v1, Kind=Event",
                              "/v1, Kind=Event is disallowed from being an owner");
        if (!json_bool(o, "controller", false))
            continue;
        if (controller)
            field_invalid(
                e, p, owners,
                "Only one reference can have Controller set to true. Found \"true\" in references "
                "for %s and %s",
                controller, text_of(o, "name"));
        controller = text_of(o, "name");
    }
}

void check_finalizer_names(const cJSON *finalizers, const struct field_path *p,
                           struct field_errors *e)
{
    int i = 0;
    EACH (f, finalizers) {
        const char *s = cJSON_IsString(f) ? f->valuestring : "";
        if (!strchr(s, '/') && !one_of(s, "kubernetes,orphan,foregroundDeletion"))
            field_invalid_str(
                e, PATH_INDEX(p, i), s,
                "name is neither a standard finalizer name nor is it fully qualified");
        i++;
    }
}

static void check_finalizers(const cJSON *finalizers, const struct field_path *p,
                             struct field_errors *e)
{
    EACH (f, finalizers)
        check_format(cJSON_IsString(f) ? f->valuestring : "", name_qualified, p, e);
    if (json_has_str(finalizers, "orphan") && json_has_str(finalizers, "foregroundDeletion"))
        field_invalid(e, p, finalizers,
                      "finalizer orphan and foregroundDeletion cannot be both set");
}

static void check_meta_update(const cJSON *now, const cJSON *old, const struct field_path *p,
                              struct field_errors *e)
{
    static const char *const fixed[] = {"name",
                                        "namespace",
                                        "uid",
                                        "creationTimestamp",
                                        "deletionTimestamp",
                                        "deletionGracePeriodSeconds"};
    for (size_t i = 0; i < ARRAY_LEN(fixed); i++)
        check_immutable(now, old, fixed[i], p, e);
    if (json_int(now, "generation", 0) < json_int(old, "generation", 0))
        field_invalid_int(e, PATH_CHILD(p, "generation"), json_int(now, "generation", 0),
                          "must not be decremented");
    if (!json_get(old, "deletionTimestamp"))
        return;
    cleanup_buf struct buf added = {0};
    cleanup_strmap struct strmap before = {0};
    EACH (f, json_get(old, "finalizers")) {
        if (cJSON_IsString(f))
            strmap_add(&before, f->valuestring);
    }
    EACH (f, json_get(now, "finalizers")) {
        if (cJSON_IsString(f) && !strmap_has(&before, f->valuestring))
            buf_printf(&added, "%s\"%s\"", added.len ? ", " : "", f->valuestring);
    }
    if (added.len)
        field_forbidden(
            e, PATH_CHILD(p, "finalizers"),
            "no new finalizers can be added if the object is being deleted, found new finalizers "
            "[]string{%s}",
            buf_str(&added));
}

static void check_metadata(const cJSON *meta, const char *(*check)(const char *), bool named,
                           bool namespaced, const struct field_path *p, struct field_errors *e)
{
    const char *name = text_of(meta, "name"), *prefix = text_of(meta, "generateName"),
               *ns = text_of(meta, "namespace");
    const char *why = *prefix ? name_prefix(check, prefix) : NULL;
    if (why)
        field_invalid_str(e, PATH_CHILD(p, "generateName"), prefix, "%s", why);
    if (!*name && named)
        field_required(e, PATH_CHILD(p, "name"), "name or generateName is required");
    else if (*name && (why = check(name)))
        field_invalid_str(e, PATH_CHILD(p, "name"), name, "%s", why);
    if (namespaced)
        check_name(ns, name_dns_label, PATH_CHILD(p, "namespace"), e);
    else if (*ns)
        field_forbidden(e, PATH_CHILD(p, "namespace"), "not allowed on this type");
    check_non_negative(meta, "generation", p, e);
    check_labels(json_get(meta, "labels"), PATH_CHILD(p, "labels"), e);
    check_annotations(json_get(meta, "annotations"), PATH_CHILD(p, "annotations"), e);
    check_owners(json_get(meta, "ownerReferences"), PATH_CHILD(p, "ownerReferences"), e);
    check_finalizers(json_get(meta, "finalizers"), PATH_CHILD(p, "finalizers"), e);
}

void check_embedded_metadata(const cJSON *meta, const struct field_path *p, struct field_errors *e)
{
    check_metadata(meta, name_path_segment, false, *text_of(meta, "namespace"), p, e);
}

void validate_object_meta(const struct schema_type *t, const cJSON *object, const cJSON *old,
                          bool namespaced, struct field_errors *e)
{
    const struct field_path *p = PATH_ROOT("metadata");
    const cJSON *meta = json_get(object, "metadata");
    const char *(*check)(const char *) = schema_rules_of(t->rules)->format;
    if (!check)
        check = schema_is_custom(t) ? name_dns_subdomain : name_path_segment;
    check_metadata(meta, check, true, namespaced, p, e);
    if (old)
        check_meta_update(meta, json_get(old, "metadata"), p, e);
}

void check_kind_name(const char *kind, const struct field_path *p, struct field_errors *e)
{
    cleanup_free char *lower = mem_strdup(kind);
    for (char *c = lower; *c; c++)
        *c = (char)(*c >= 'A' && *c <= 'Z' ? *c - 'A' + 'a' : *c);
    const char *why = name_dns1035_label(lower);
    if (why)
        field_invalid_str(e, p, kind, "may have mixed case, but should otherwise match: %s", why);
}

/* Objects that are made from a template get only its labels and annotations. */
void check_template_metadata(const cJSON *meta, const struct field_path *p, struct field_errors *e)
{
    check_labels(json_get(meta, "labels"), PATH_CHILD(p, "labels"), e);
    check_annotations(json_get(meta, "annotations"), PATH_CHILD(p, "annotations"), e);
    check_unset(
        meta,
        "name,generateName,namespace,selfLink,uid,resourceVersion,generation,creationTimestamp,"
        "deletionTimestamp,deletionGracePeriodSeconds,ownerReferences,finalizers,managedFields",
        "cannot be set", p, e);
}
