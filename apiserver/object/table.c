/* Writes meta.k8s.io Tables and PartialObjectMetadata straight into a buffer; only the cells of one
 * row exist as a JSON tree at a time. Built-in kinds fill them with their row hook, custom
 * resources from the JSONPaths of their additionalPrinterColumns. */
#include "apiserver/object/cells.h"
#include "apiserver/object/table.h"
#include <string.h>
#include "apiserver/structural/custom.h"
#include "apiserver/structural/structural.h"
#include "common/base/timefmt.h"
#include "common/json/json.h"
#include "common/base/mem.h"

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

static void open_with_columns(struct buf *b, const struct resource_column *columns,
                              const char *meta_version, const char *resource_version,
                              const char *continue_token, int64_t remaining)
{
    buf_printf(b, "{\"kind\":\"Table\",\"apiVersion\":\"meta.k8s.io/%s\",\"metadata\":{",
               meta_version);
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

void table_open(struct buf *b, const struct resource *r, const char *meta_version,
                const char *resource_version, const char *continue_token, int64_t remaining,
                bool with_columns)
{
    const struct resource_column *columns = r->columns ? r->columns : columns_default;
    open_with_columns(b, with_columns ? columns : NULL, meta_version, resource_version,
                      continue_token, remaining);
}

void table_partial_metadata(struct buf *b, const char *meta_version, const cJSON *object)
{
    buf_printf(
        b, "{\"kind\":\"PartialObjectMetadata\",\"apiVersion\":\"meta.k8s.io/%s\",\"metadata\":",
        meta_version);
    const cJSON *metadata = json_get(object, "metadata");
    if (metadata)
        json_print(metadata, b);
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
    const cJSON *v = jsonpath_find(object, json_str_or(column, "jsonPath", ""));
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
    cJSON_ArrayForEach (c, list)
        add_cell(cells, object, c);
    if (!cJSON_GetArraySize(list))
        cell_created(cells, object);
}

static void add_row(struct buf *b, const struct resource *r, void (*row)(const cJSON *, cJSON *),
                    const char *meta_version, const cJSON *object, const char *text, size_t len,
                    enum table_include include)
{
    cleanup_json cJSON *cells = cJSON_CreateArray();
    if (schema_is_custom(r->type) && row == row_default)
        custom_row(r->type, object, cells);
    else
        row(object, cells);
    buf_adds(b, "{\"cells\":");
    json_print(cells, b);
    const char *conditions = r->row_conditions ? r->row_conditions(object) : NULL;
    if (conditions)
        buf_printf(b, ",\"conditions\":%s", conditions);
    buf_adds(b, ",\"object\":");
    if (include == TABLE_INCLUDE_NONE)
        buf_adds(b, "null");
    else if (include == TABLE_INCLUDE_METADATA)
        table_partial_metadata(b, meta_version, object);
    else if (text)
        buf_add(b, text, len);
    else
        json_print(object, b);
    buf_addc(b, '}');
}

void table_row(struct buf *b, const struct resource *r, const char *meta_version,
               const cJSON *object, const char *text, size_t len, enum table_include include,
               bool first)
{
    if (!first)
        buf_addc(b, ',');
    add_row(b, r, r->row ? r->row : row_default, meta_version, object, text, len, include);
}

void table_close(struct buf *b)
{
    buf_adds(b, "]}\n");
}

void table_one(struct buf *b, const struct resource *r, const char *meta_version,
               const cJSON *object, enum table_include include)
{
    bool scale = !strcmp(json_str_or(object, "kind", ""), "Scale") && strcmp(r->kind, "Scale") != 0;
    const char *version = json_str(object, "metadata.resourceVersion");
    if (scale)
        open_with_columns(b, columns_scale, meta_version, version, NULL, -1);
    else
        table_open(b, r, meta_version, version, NULL, -1, true);
    add_row(b, r,
            scale    ? row_scale
            : r->row ? r->row
                     : row_default,
            meta_version, object, NULL, 0, include);
    table_close(b);
}
