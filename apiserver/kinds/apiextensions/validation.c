/* Validation of CustomResourceDefinitions: group, names, versions, columns and conversion. Group,
 * scope, plural and kind are immutable once the definition is Established. Schemas are checked in
 * structural_schema.c; conflicts with the names of other definitions are found later, by
 * crd/names.c. */
#include <string.h>
#include "apiserver/kinds/apiextensions/structural_schema.h"
#include "apiserver/object/group_names.h"
#include "apiserver/object/resource.h"
#include "apiserver/validation/common.h"
#include "common/api/conditions.h"
#include "common/json/json.h"
#include "common/json/json_index.h"
#include "common/base/mem.h"
#include "common/base/strmap.h"

#define APPROVAL "api-approved.kubernetes.io"

/* --- versions --- */
static void check_columns(const cJSON *columns, const struct field_path *p, struct field_errors *e)
{
    int i = 0;
    EACH (c, columns) {
        const struct field_path at = {p, NULL, NULL, i++};
        const char *type = text_of(c, "type"), *path = text_of(c, "jsonPath");
        if (!*text_of(c, "name"))
            field_required(e, PATH_CHILD(&at, "name"), "");
        if (!*type)
            field_required(e, PATH_CHILD(&at, "type"),
                           "must be one of boolean,date,integer,number,string");
        else if (!one_of(type, "integer,number,string,boolean,date"))
            field_invalid_str(e, PATH_CHILD(&at, "type"), type,
                              "must be one of boolean,date,integer,number,string");
        if (!*path)
            field_required(e, PATH_CHILD(&at, "JSONPath"), "");
        else if (*path != '.')
            field_invalid_str(e, PATH_CHILD(&at, "JSONPath"), path,
                              "must be a simple json path starting with .");
    }
}

static void check_scale_path(const cJSON *scale, const char *member, const char *below,
                             bool required, const struct field_path *p, struct field_errors *e)
{
    const char *path = text_of(scale, member);
    size_t n = strlen(below);
    if (!*path) {
        if (required)
            field_required(e, PATH_CHILD(p, member), "");
        return;
    }
    bool ok = !strncmp(path, below, n);
    if (!strcmp(member, "labelSelectorPath"))
        ok |= !strncmp(path, ".spec.", 6);
    if (!ok)
        field_invalid_str(e, PATH_CHILD(p, member), path,
                          strcmp(member, "labelSelectorPath")
                              ? "should be a json path under %.*s"
                              : "should be a json path under either .spec or %.*s",
                          (int)n - 1, below);
}

/* The schema of the field that a path like ".spec.color" names; NULL: there is none. */
static const cJSON *field_schema(const cJSON *schema, const char *path)
{
    while (schema && *path == '.') {
        size_t n = strcspn(++path, ".[");
        cleanup_free char *name = mem_strndup(path, n);
        const cJSON *own = json_get(json_get(schema, "properties"), name),
                    *more = json_get(schema, "additionalProperties");
        schema = own ? own : cJSON_IsObject(more) ? more : NULL;
        path += n;
    }
    return *path ? NULL : schema;
}

static void check_selectable_fields(const cJSON *fields, const cJSON *schema,
                                    const struct field_path *p, struct field_errors *e)
{
    enum { FIELDS_MAX = 8 };
    cleanup_strmap struct strmap seen = {0};
    int i = 0, count = 0;
    EACH (f, fields) {
        const char *path = text_of(f, "jsonPath");
        const cJSON *found = *path == '.' ? field_schema(schema, path) : NULL;
        const struct field_path item = {p, NULL, NULL, i++}, at = {&item, "jsonPath", NULL, 0};
        const bool again = strmap_has(&seen, path);
        strmap_add(&seen, path);
        count += !again;
        if (!*path)
            field_required(e, &at, "");
        else if (!found)
            field_invalid_str(e, &at, path, "is an invalid path: does not refer to a valid field");
        else if (again)
            field_duplicate_str(e, &at, path);
        else if (!strncmp(path, ".metadata", 9) && (!path[9] || path[9] == '.'))
            field_invalid_str(e, &at, path, "must not point to fields in metadata");
        else if (!one_of(text_of(found, "type"), "string,boolean,integer"))
            field_invalid_str(
                e, &at, path,
                "must point to a field of type string, boolean or integer. Enum string fields and strings "
                "with formats are allowed.");
    }
    if (count > FIELDS_MAX)
        field_too_many(e, p, count, FIELDS_MAX);
}

/* Kubernetes speaks of a schema that all versions have in common as spec.validation, and judges it
 * once. */
static bool have_one_schema(const cJSON *versions)
{
    const cJSON *first = json_path(versions->child, "schema.openAPIV3Schema");
    EACH (v, versions) {
        const cJSON *schema = json_path(v, "schema.openAPIV3Schema");
        if (!schema || !json_equal(schema, first))
            return false;
    }
    return true;
}

static void check_printable(const char *text, const struct field_path *p, struct field_errors *e)
{
    size_t at = 0;
    while ((unsigned char)text[at] >= ' ' && text[at] != 0x7f)
        at++;
    if (text[at])
        field_invalid_str(
            e, p, text,
            "must only contain printable UTF-8 characters; non-printable character found at index %zu",
            at);
}

/* old: the version of this name before, or NULL. */
static void check_version(const cJSON *v, const cJSON *old, bool one_schema,
                          const struct field_path *p, struct field_errors *e)
{
    const cJSON *root = json_path(v, "schema.openAPIV3Schema"),
                *scale = json_path(v, "subresources.scale");
    const struct field_path own = {p, "schema", NULL, 0}, common = {SPEC, "validation", NULL, 0},
                            sub = {p, "subresources", NULL, 0};
    const struct field_path *schema = one_schema ? &common : &own;
    bool unchanged = old && json_equal(root, json_path(old, "schema.openAPIV3Schema"));
    check_name(text_of(v, "name"), name_dns1035_label, PATH_CHILD(p, "name"), e);
    if (!root)
        field_required(e, PATH_CHILD(schema, "openAPIV3Schema"), "");
    else if (!one_schema || !v->prev->next) /* the first */
        validate_structural_schema(root, json_path(v, "subresources.status"), unchanged,
                                   PATH_CHILD(schema, "openAPIV3Schema"), e);
    if (json_get(v, "selectableFields"))
        check_selectable_fields(json_get(v, "selectableFields"), root,
                                PATH_CHILD(p, "selectableFields"), e);
    check_columns(json_get(v, "additionalPrinterColumns"),
                  PATH_CHILD(p, "additionalPrinterColumns"), e);
    if (*text_of(v, "deprecationWarning") && !json_bool(v, "deprecated", false))
        field_invalid_str(e, PATH_CHILD(p, "deprecationWarning"), text_of(v, "deprecationWarning"),
                          "can only be set for deprecated versions");
    if (json_get(v, "deprecationWarning") && !*text_of(v, "deprecationWarning"))
        field_invalid_str(e, PATH_CHILD(p, "deprecationWarning"), "",
                          "must not be an empty string");
    check_printable(text_of(v, "deprecationWarning"), PATH_CHILD(p, "deprecationWarning"), e);
    if (!scale)
        return;
    const struct field_path at = {&sub, "scale", NULL, 0};
    check_scale_path(scale, "specReplicasPath", ".spec.", true, &at, e);
    check_scale_path(scale, "statusReplicasPath", ".status.", true, &at, e);
    check_scale_path(scale, "labelSelectorPath", ".status.", false, &at, e);
}

static void check_versions(const cJSON *versions, const cJSON *old, struct field_errors *e)
{
    const struct field_path list = {SPEC, "versions", NULL, 0};
    int i = 0, stored = 0;
    bool unique = true, one_schema = versions && versions->child && have_one_schema(versions);
    cleanup_strmap struct strmap names = {0};
    cleanup_json_index struct json_index index = {0};
    EACH (v, versions) {
        unique &= strmap_add(&names, text_of(v, "name"));
        stored += json_bool(v, "storage", false);
        check_version(v, json_index_find(&index, old, "name", text_of(v, "name")), one_schema,
                      PATH_INDEX(&list, i++), e);
    }
    if (!unique)
        field_invalid(e, &list, versions, "must contain unique version names");
    if (stored != 1)
        field_invalid(e, &list, versions,
                      "must have exactly one version marked as storage version");
}

static void check_stored_versions(const cJSON *object, struct field_errors *e)
{
    const struct field_path list = {PATH_ROOT("status"), "storedVersions", NULL, 0};
    const cJSON *versions = json_path(object, "spec.versions"),
                *stored = json_path(object, "status.storedVersions"), *v;
    cleanup_json_index struct json_index index = {0};
    int i = 0;
    EACH (s, stored) {
        const char *name = cJSON_IsString(s) ? s->valuestring : "";
        if (!json_index_find(&index, versions, "name", name))
            field_invalid_str(
                e, PATH_INDEX(&list, i), name,
                "missing from spec.versions; %s was previously a storage version, and must remain in spec.versions "
                "until a storage migration ensures no data remains persisted in %s and removes %s from "
                "status.storedVersions",
                name, name, name);
        i++;
    }
    cJSON_ArrayForEach (v, versions) {
        if (!json_bool(v, "storage", false))
            continue;
        if (!json_index_find(&index, stored, NULL, text_of(v, "name")))
            field_invalid(e, &list, stored, "must have the storage version %s", text_of(v, "name"));
    }
}

/* --- the definition --- */
static void check_names(const cJSON *names, struct field_errors *e)
{
    const struct field_path at = {SPEC, "names", NULL, 0}, shorts = {&at, "shortNames", NULL, 0},
                            categories = {&at, "categories", NULL, 0};
    const char *kind = text_of(names, "kind"), *list = text_of(names, "listKind");
    check_name(text_of(names, "plural"), name_dns1035_label, PATH_CHILD(&at, "plural"), e);
    check_name(text_of(names, "singular"), name_dns1035_label, PATH_CHILD(&at, "singular"), e);
    if (!*kind) {
        field_required(e, PATH_CHILD(&at, "kind"), "");
    } else {
        check_kind_name(kind, PATH_CHILD(&at, "kind"), e);
        check_kind_name(list, PATH_CHILD(&at, "listKind"), e);
        if (!strcmp(kind, list))
            field_invalid_str(e, PATH_CHILD(&at, "listKind"), list,
                              "kind and listKind may not be the same");
    }
    int i = 0;
    EACH (s, json_get(names, "shortNames"))
        check_name(cJSON_IsString(s) ? s->valuestring : "", name_dns1035_label,
                   PATH_INDEX(&shorts, i++), e);
    i = 0;
    EACH (s, json_get(names, "categories"))
        check_name(cJSON_IsString(s) ? s->valuestring : "", name_dns1035_label,
                   PATH_INDEX(&categories, i++), e);
}

static void check_approval(const cJSON *object, const char *group, struct field_errors *e)
{
    const struct field_path annotations = {PATH_ROOT("metadata"), "annotations", NULL, 0};
    const char *approval = json_map_str(json_path(object, "metadata.annotations"), APPROVAL);
    if (!api_group_is_protected(group))
        return;
    if (!approval || !*approval)
        field_required(e, PATH_KEY(&annotations, APPROVAL),
                       "protected groups must have approval annotation \"" APPROVAL
                       "\", see https://github.com/kubernetes/enhancements/pull/1111");
    else if (strncmp(approval, "unapproved", 10) != 0 && !strstr(approval, "://"))
        field_invalid_str(e, PATH_KEY(&annotations, APPROVAL), approval,
                          "protected groups must have approval annotation \"" APPROVAL
                          "\" with either a URL or a reason starting with \"unapproved\", see "
                          "https://github.com/kubernetes/enhancements/pull/1111");
}

/* The paths are those of the first version of this API, as Kubernetes tells them. */
static void check_conversion(const cJSON *conversion, bool established, struct field_errors *e)
{
    const struct field_path at = {SPEC, "conversion", NULL, 0},
                            client = {&at, "webhookClientConfig", NULL, 0},
                            versions = {&at, "conversionReviewVersions", NULL, 0};
    const char *strategy = text_of(conversion, "strategy");
    const cJSON *webhook = json_get(conversion, "webhook"),
                *config = json_get(webhook, "clientConfig");
    if (!strcmp(strategy, "Webhook")) {
        if (config) {
            check_client_config(config, &client, e);
            if (established) /* until then a placeholder may stand there */
                check_ca_bundle(text_of(config, "caBundle"), PATH_CHILD(&client, "caBundle"), e);
        } else {
            field_required(e, &client, "required when strategy is set to Webhook");
        }
        check_review_versions(json_get(webhook, "conversionReviewVersions"), "", &versions, e);
        return;
    }
    static const char why[] = "should not be set when strategy is not set to Webhook";
    if (config)
        field_forbidden(e, &client, "%s", why);
    if (cJSON_GetArraySize(json_get(webhook, "conversionReviewVersions")))
        field_forbidden(e, &versions, "%s", why);
}

void validate_customresourcedefinition(const cJSON *object, const cJSON *old,
                                       const struct subresource *sub, struct field_errors *e)
{
    if (subresource_is_status(sub))
        return;
    if (old)
        check_stored_versions(object, e);
    const cJSON *spec = json_get(object, "spec"), *names = json_get(spec, "names");
    const char *group = text_of(spec, "group"), *plural = text_of(names, "plural"),
               *scope = text_of(spec, "scope"), *name = json_str_or(object, "metadata.name", "");
    cleanup_free char *wanted = mem_printf("%s.%s", plural, group);
    if (strcmp(name, wanted) != 0)
        field_invalid_str(e, PATH_CHILD(PATH_ROOT("metadata"), "name"), name,
                          "must be spec.names.plural+\".\"+spec.group");
    check_approval(object, group, e);
    if (!*group)
        field_required(e, PATH_CHILD(SPEC, "group"), "");
    else if (name_dns_subdomain(group))
        field_invalid_str(e, PATH_CHILD(SPEC, "group"), group, "%s", name_dns_subdomain(group));
    else if (!strchr(group, '.'))
        field_invalid_str(e, PATH_CHILD(SPEC, "group"), group,
                          "should be a domain with at least one dot");
    if (!*scope)
        field_required(e, PATH_CHILD(SPEC, "scope"), "");
    else if (!one_of(scope, "Cluster,Namespaced"))
        field_not_supported(e, PATH_CHILD(SPEC, "scope"), scope, "Cluster,Namespaced");
    check_versions(json_get(spec, "versions"), json_path(old, "spec.versions"), e);
    if (json_bool(spec, "preserveUnknownFields", false))
        field_invalid(e, PATH_CHILD(SPEC, "preserveUnknownFields"),
                      json_get(spec, "preserveUnknownFields"),
                      "cannot set to true, set x-kubernetes-preserve-unknown-fields to true in "
                      "spec.versions[*].schema instead");
    check_names(names, e);
    check_conversion(json_get(spec, "conversion"), condition_is(old, "Established", "True"), e);
    if (!old || !condition_is(old, "Established", "True"))
        return;
    const cJSON *before = json_get(old, "spec");
    const struct field_path at = {SPEC, "names", NULL, 0};
    check_immutable(spec, before, "group", SPEC, e);
    check_immutable(spec, before, "scope", SPEC, e);
    check_immutable(names, json_get(before, "names"), "plural", &at, e);
    check_immutable(names, json_get(before, "names"), "kind", &at, e);
}
