/* DeleteOptions, from the body of a request or from its query. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include "apiserver/request/query.h"
#include "apiserver/schema/schema.h"
#include "apiserver/write/unsafe_delete.h"
#include "apiserver/write/write.h"
#include "common/base/mem.h"
#include "common/json/json.h"

void delete_options_clear(struct delete_options *o)
{
    free(o->uid);
    free(o->resource_version);
    free(o->propagation);
    *o = (struct delete_options){.orphan_dependents = -1};
}

static bool invalid_options(struct field_errors *errors, struct error **err)
{
    return field_errors_check(errors, "meta.k8s.io", "DeleteOptions", "", err);
}

static bool check_options(const struct delete_options *o, struct error **err)
{
    cleanup_field_errors struct field_errors errors = {0};
    if (o->propagation && o->orphan_dependents >= 0)
        field_invalid_str(&errors, PATH_ROOT("propagationPolicy"), o->propagation,
                          "orphanDependents and deletionPropagation cannot be both set");
    if (o->propagation && !one_of(o->propagation, "Foreground,Background,Orphan"))
        field_not_supported(&errors, PATH_ROOT("propagationPolicy"), o->propagation,
                            "Foreground,Background,Orphan,nil");
    return invalid_options(&errors, err);
}

static bool from_body(const cJSON *body, struct delete_options *o, struct error **err)
{
    const cJSON *grace = json_get(body, "gracePeriodSeconds");
    o->has_grace = cJSON_IsNumber(grace);
    o->grace = json_int(body, "gracePeriodSeconds", 0);
    o->uid = mem_strdup(json_str(body, "preconditions.uid"));
    o->resource_version = mem_strdup(json_str(body, "preconditions.resourceVersion"));
    o->propagation = mem_strdup(json_str(body, "propagationPolicy"));
    if (cJSON_IsBool(json_get(body, "orphanDependents")))
        o->orphan_dependents = json_bool(body, "orphanDependents", false);
    o->is_unsafe = json_bool(body, UNSAFE_DELETE_OPTION, false);
    const cJSON *dry;
    cJSON_ArrayForEach (dry, json_get(body, "dryRun")) {
        if (cJSON_IsString(dry) && !strcmp(dry->valuestring, "All")) {
            o->dry_run = true;
            continue;
        }
        cleanup_field_errors struct field_errors errors = {0};
        field_not_supported(&errors, PATH_ROOT("dryRun"),
                            cJSON_IsString(dry) ? dry->valuestring : "", "All");
        return invalid_options(&errors, err);
    }
    return true;
}

static bool from_query(const char *(*get)(void *, const char *), void *ctx,
                       struct delete_options *o, struct error **err)
{
    const char *grace = get(ctx, "gracePeriodSeconds");
    if (grace) {
        char *end;
        errno = 0;
        o->grace = strtoll(grace, &end, 10);
        if (!*grace || *end || errno) {
            api_error_bad_request(err, "strconv.ParseInt: parsing \"%s\": invalid syntax", grace);
            return false;
        }
        o->has_grace = true;
    }
    const char *propagation = get(ctx, "propagationPolicy");
    o->propagation = mem_strdup(propagation);
    o->uid = mem_strdup(get(ctx, "uid"));
    o->resource_version = mem_strdup(get(ctx, "resourceVersion"));
    const char *orphan = get(ctx, "orphanDependents");
    if (orphan)
        o->orphan_dependents = query_is_true(orphan);
    const char *unsafe = get(ctx, UNSAFE_DELETE_OPTION);
    o->is_unsafe = unsafe && *unsafe && query_is_true(unsafe);
    return true;
}

bool delete_options_from_json(const cJSON *body, struct delete_options *out, struct error **err)
{
    *out = (struct delete_options){.orphan_dependents = -1};
    if (from_body(body, out, err) && check_options(out, err))
        return true;
    delete_options_clear(out);
    return false;
}

bool delete_options_from_query(const char *(*get)(void *ctx, const char *name), void *ctx,
                               struct delete_options *out, struct error **err)
{
    *out = (struct delete_options){.orphan_dependents = -1};
    if (from_query(get, ctx, out, err) && check_options(out, err))
        return true;
    delete_options_clear(out);
    return false;
}

static const char *query_parameter(void *ctx, const char *name)
{
    return httpd_query(ctx, name);
}

bool delete_options_of_request(struct write *w, struct delete_options *out, struct error **err)
{
    size_t len = 0;
    httpd_body(w->req->http, &len);
    if (len == 0)
        return delete_options_from_query(query_parameter, w->req->http, out, err);
    enum field_validation asked = w->field_validation;
    w->field_validation = FIELD_VALIDATION_IGNORE;
    cleanup_json cJSON *body = write_decode(w, schema_find("", "v1", "DeleteOptions"), err);
    w->field_validation = asked;
    return body && delete_options_from_json(body, out, err);
}
