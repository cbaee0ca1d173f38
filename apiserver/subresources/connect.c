#include "apiserver/subresources/connect.h"
#include "apiserver/request/query.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/pod/port_list.h"

enum { VALUES_MAX = 4096 };

static void add_values(cJSON *options, const struct httpd_request *http, const char *name)
{
    cleanup_free const char **values = mem_alloc(VALUES_MAX * sizeof *values);
    size_t n = httpd_query_all(http, name, values, VALUES_MAX);
    for (size_t i = 0; i < n && i < VALUES_MAX; i++)
        json_append_str(json_ensure_array(options, name), values[i]);
}

bool connect_add_ports(cJSON *options, const struct httpd_request *http, struct error **err)
{
    size_t n = httpd_query_all(http, "ports", NULL, 0);
    cleanup_free const char **values = mem_alloc((n + 1) * sizeof *values);
    httpd_query_all(http, "ports", values, n);
    for (size_t i = 0; i < n; i++)
        if (!port_list_append(json_ensure_array(options, "ports"), values[i], err)) {
            error_wrap(err, "cannot convert to []int32");
            return false;
        }
    return true;
}

static bool add_option(cJSON *options, const struct httpd_request *http,
                       const struct schema_field *f, struct error **err)
{
    if (same_text(f->name, "ports"))
        return connect_add_ports(options, http, err);
    const char *text = httpd_query(http, f->name);
    if (f->shape == SCHEMA_LIST)
        add_values(options, http, f->name);
    else if (f->value == SCHEMA_BOOL && query_bool(http, f->name))
        cJSON_AddTrueToObject(options, f->name);
    else if (f->value == SCHEMA_STRING && text && *text)
        json_map_set_str(options, f->name, text);
    return true;
}

bool admit_connection(struct write *w, const char *path, struct error **err)
{
    if (httpd_query(w->req->http, "dryRun")) {
        api_error_bad_request(err, "dryRun is not supported");
        return false;
    }
    const struct schema_type *type = write_body_type(w);
    cleanup_json cJSON *options = cJSON_CreateObject();
    json_map_set_str(options, "kind", type->name);
    json_map_set_str(options, "apiVersion", type->version);
    if (path && *path)
        json_map_set_str(options, "path", path);
    for (size_t i = 0; !path && i < type->field_count; i++)
        if (!add_option(options, w->req->http, &type->fields[i], err))
            return false;
    return write_admit(w, ADMISSION_CONNECT, type, options, err);
}
