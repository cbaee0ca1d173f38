/* Writes meta.k8s.io Tables and PartialObjectMetadata straight into a buffer. Metadata is copied
 * as text, and only the fields that a row shows are parsed. Built-in kinds fill the cells with
 * their row hook, custom resources from the JSONPaths of their additionalPrinterColumns. */
#include "apiserver/object/cells.h"
#include "apiserver/object/table.h"
#include <string.h>
#include "apiserver/structural/custom.h"
#include "apiserver/structural/structural.h"
#include "common/base/timefmt.h"
#include "common/json/json.h"

static const struct resource_column columns_default[] = {
    {"Name", "string", "name", "Name must be unique within a namespace.", 0},
    {"Created At", "date", "", "Time when the object was created.", 0},
    {NULL, NULL, NULL, NULL, 0},
};

bool table_parse_include(const char *text, enum table_include *out)
{
    if (!text || !*text || !strcmp(text, "Metadata"))
        *out = TABLE_INCLUDE_METADATA;
    else if (!strcmp(text, "Object"))
        *out = TABLE_INCLUDE_OBJECT;
    else if (!strcmp(text, "None"))
        *out = TABLE_INCLUDE_NONE;
    else
        return false;
    return true;
}

static void add_string(struct buf *b, const char *s)
{
    json_print_string(s, strlen(s), b);
}

static bool has_custom_columns(const struct table *t)
{
    const struct resource *r = t->resource;
    return !t->is_scale && schema_is_custom(r->type) && (!r->row || r->row == row_default);
}

static void choose_fields(struct table *t)
{
    const struct resource *r = t->resource;
    json_fields_add(&t->fields,
                    "metadata.name metadata.creationTimestamp metadata.deletionTimestamp");
    if (has_custom_columns(t)) {
        EACH (column, custom_of(r->type)->columns)
            jsonpath_add_fields(&t->fields, json_str_or(column, "jsonPath", ""));
    } else if (t->is_scale || (r->row && !r->row_fields)) {
        json_fields_add(&t->fields, "* -metadata.managedFields");
    } else if (r->row) {
        json_fields_add(&t->fields, r->row_fields);
    }
}

void table_open(struct table *t, const char *resource_version, const char *continue_token,
                int64_t remaining, struct buf *b)
{
    const struct resource_column *columns = t->omits_columns       ? NULL
                                            : t->is_scale          ? columns_scale
                                            : t->resource->columns ? t->resource->columns
                                                                   : columns_default;
    choose_fields(t);
    buf_printf(b, "{\"kind\":\"Table\",\"apiVersion\":\"meta.k8s.io/%s\",\"metadata\":{",
               t->meta_version);
    if (resource_version) {
        buf_adds(b, "\"resourceVersion\":");
        add_string(b, resource_version);
    }
    if (continue_token && *continue_token) {
        buf_adds(b, ",\"continue\":");
        add_string(b, continue_token);
    }
    if (remaining >= 0)
        buf_printf(b, ",\"remainingItemCount\":%lld", (long long)remaining);
    buf_adds(b, "},\"columnDefinitions\":[");
    for (const struct resource_column *c = columns; c && c->name; c++) {
        buf_adds(b, c == columns ? "{\"name\":" : ",{\"name\":");
        add_string(b, c->name);
        buf_adds(b, ",\"type\":");
        add_string(b, c->type);
        buf_adds(b, ",\"format\":");
        add_string(b, c->format ? c->format : "");
        buf_adds(b, ",\"description\":");
        add_string(b, c->description ? c->description : "");
        buf_printf(b, ",\"priority\":%d}", c->priority);
    }
    buf_adds(b, "],\"rows\":[");
}

void table_partial_metadata(const char *meta_version, struct json_slice object, struct buf *b)
{
    buf_adds(b, "{\"kind\":\"PartialObjectMetadata\",\"apiVersion\":\"meta.k8s.io/");
    buf_adds(b, meta_version);
    buf_adds(b, "\",\"metadata\":");
    struct json_slice metadata = json_slice_member(object, "metadata");
    if (metadata.at)
        buf_add(b, metadata.at, json_slice_length(metadata));
    else
        buf_adds(b, "{}");
    buf_addc(b, '}');
}

static void add_text_cell(cJSON *cells, const cJSON *v)
{
    cleanup_buf struct buf text = {0};
    if (cJSON_IsString(v))
        buf_adds(&text, v->valuestring);
    else if (cJSON_IsNull(v))
        buf_adds(&text, "<no value>");
    else
        json_print_sorted(v, &text);
    cell_str(cells, buf_str(&text));
}

static void add_date_cell(cJSON *cells, const char *text)
{
    int64_t micros;
    if (*text && !time_parse(text, &micros))
        cell_str(cells, "<invalid>");
    else
        cell_age(cells, text);
}

/* A value that is not of the column's type has an empty cell. */
static void add_cell(cJSON *cells, const cJSON *object, const cJSON *column)
{
    const char *type = json_str_or(column, "type", "string");
    cleanup_json cJSON *literals = NULL;
    const cJSON *v = jsonpath_find(object, json_str_or(column, "jsonPath", ""), &literals);
    if (v && !strcmp(type, "string")) {
        add_text_cell(cells, v);
    } else if (v && cJSON_IsString(v) && !strcmp(type, "date")) {
        add_date_cell(cells, v->valuestring);
    } else if (cJSON_IsNumber(v) && !strcmp(type, "integer")) {
        cJSON_AddItemToArray(cells, json_create_number(json_number_int(v)));
    } else if ((cJSON_IsBool(v) && !strcmp(type, "boolean")) ||
               (cJSON_IsNumber(v) && !strcmp(type, "number"))) {
        cJSON_AddItemToArray(cells, json_dup(v));
    } else {
        cJSON_AddItemToArray(cells, cJSON_CreateNull());
    }
}

static void custom_row(const struct schema_type *t, const cJSON *object, cJSON *cells)
{
    const cJSON *list = custom_of(t)->columns, *c;
    cell_name(cells, object);
    cJSON_ArrayForEach (c, list) {
        if (c == custom_of(t)->malformed_column)
            break;
        add_cell(cells, object, c);
    }
    if (!cJSON_GetArraySize(list))
        cell_created(cells, object);
}

void table_row(struct table *t, struct json_slice object, struct buf *b)
{
    const struct resource *r = t->resource;
    cleanup_json cJSON *fields =
        json_parse_fields(object.at, json_slice_length(object), &t->fields, NULL);
    cleanup_json cJSON *cells = cJSON_CreateArray();
    if (has_custom_columns(t))
        custom_row(r->type, fields, cells);
    else
        (t->is_scale ? row_scale : r->row ? r->row : row_default)(fields, cells);
    buf_adds(b, t->has_rows ? ",{\"cells\":" : "{\"cells\":");
    t->has_rows = true;
    json_print(cells, b);
    const char *conditions = r->row_conditions ? r->row_conditions(fields) : NULL;
    if (conditions)
        buf_printf(b, ",\"conditions\":%s", conditions);
    buf_adds(b, ",\"object\":");
    if (t->include == TABLE_INCLUDE_NONE)
        buf_adds(b, "null");
    else if (t->include == TABLE_INCLUDE_METADATA)
        table_partial_metadata(t->meta_version, object, b);
    else
        buf_add(b, object.at, json_slice_length(object));
    buf_addc(b, '}');
}

void table_close(struct table *t, struct buf *b)
{
    json_fields_clear(&t->fields);
    buf_adds(b, "]}");
}

void table_one(struct table t, struct json_slice object, struct buf *b)
{
    struct json_slice kind = json_slice_member(object, "kind"),
                      metadata = json_slice_member(object, "metadata"),
                      version = json_slice_member(metadata, "resourceVersion");
    t.is_scale = json_slice_is(&kind, "\"Scale\"") && strcmp(t.resource->kind, "Scale") != 0;
    cleanup_json cJSON *text =
        version.at ? json_parse(version.at, json_slice_length(version), NULL) : NULL;
    table_open(&t, cJSON_GetStringValue(text), NULL, -1, b);
    table_row(&t, object, b);
    table_close(&t, b);
}
