/* APIServices. */
#include <string.h>
#include "apiserver/kinds/kind.h"
#include "common/api/conditions.h"

static const struct resource_column columns_apiservice[] = {
    COL_NAME,
    COL("Service", "Service that serves the group version."),
    COL("Available", "Whether it can be used."),
    COL_AGE,
    COL_END,
};

static void row_apiservice(const cJSON *o, cJSON *cells)
{
    const cJSON *service = json_path(o, "spec.service"), *c = condition_of(o, "Available");
    const char *status = json_str_or(c, "status", "Unknown");
    cleanup_buf struct buf b = {0}, available = {0};
    if (service)
        buf_printf(&b, "%s/%s", json_str_or(service, "namespace", ""),
                   json_str_or(service, "name", ""));
    buf_adds(&available, status);
    if (strcmp(status, "True") != 0 && json_str(c, "reason"))
        buf_printf(&available, " (%s)", json_str(c, "reason"));
    cell_name(cells, o);
    cell_str(cells, service ? buf_str(&b) : "Local");
    cell_str(cells, buf_str(&available));
    cell_created(cells, o);
}

static void validate_apiservice(const cJSON *object, const cJSON *old,
                                const struct subresource *sub, struct field_errors *e)
{
    (void)old, (void)sub;
    const struct field_path *spec_path = PATH_ROOT("spec");
    const cJSON *spec = json_get(object, "spec"), *skip = json_get(spec, "insecureSkipTLSVerify");
    const char *group = text_of(spec, "group"), *version = text_of(spec, "version"),
               *name = json_str_or(object, "metadata.name", "");
    cleanup_free char *wanted = mem_printf("%s.%s", version, group);
    if (strcmp(name, wanted) != 0)
        field_invalid_str(e, PATH_CHILD(PATH_ROOT("metadata"), "name"), name,
                          "must be `spec.version+\".\"+spec.group`: \"%s\"", wanted);
    if (!*group && strcmp(version, "v1") != 0)
        field_required(e, PATH_CHILD(spec_path, "group"),
                       "only v1 may have an empty group and it better be legacy kube");
    check_format(version, name_dns1035_label, PATH_CHILD(spec_path, "version"), e);
    bool trusted = *text_of(spec, "caBundle"), local = !json_get(spec, "service");
    if (local && trusted)
        field_invalid_str(e, PATH_CHILD(spec_path, "caBundle"), "",
                          "local APIServices may not have a caBundle");
    if (cJSON_IsTrue(skip) && (local || trusted))
        field_invalid(e, PATH_CHILD(spec_path, "insecureSkipTLSVerify"), skip,
                      local ? "local APIServices may not have insecureSkipTLSVerify"
                            : "may not be true if caBundle is present");
}

static void default_apiservice(cJSON *o)
{
    default_int(json_path(o, "spec.service"), "port", 443);
}

static struct resource resource_apiservices = {
    .group = "apiregistration.k8s.io",
    .version = "v1",
    .kind = "APIService",
    .plural = "apiservices",
    .singular = "apiservice",
    .categories = NAMES("api-extensions"),
    .verbs = VERBS_ALL,
    .subresources = SUBRESOURCES(SUB_STATUS),
    .storage_prefix = "apiregistration.k8s.io/apiservices",
    .columns = columns_apiservice,
    .row = row_apiservice,
    .has_status = true,
    .prepare = workload_prepare,
    .validate = validate_apiservice,
    .needs_resource_version = true,
    .any_finalizers = true,
    .status_keeps = "metadata",
    .set_defaults = default_apiservice,
    .defaults_stored = true,
};

struct resource *const kinds_apiregistration[] = {&resource_apiservices, NULL};
