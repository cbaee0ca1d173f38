/* v2 and v3 say the same in different places. v2 lists an operation's media types once and has the
 * body among its parameters; v3 repeats the schema for each media type of the body and of each
 * response. */
#include "apiserver/openapi/operation.h"
#include <ctype.h>
#include "apiserver/openapi/parameters.h"
#include "common/base/mem.h"

void operation_add_words(struct buf *out, const char *name)
{
    for (const char *c = name; *c && !same_text(c, ".k8s.io"); c++) {
        bool initial = c == name || strchr(".-", c[-1]);
        if (!strchr(".-", *c))
            buf_addc(out, (char)(initial ? toupper((unsigned char)*c) : *c));
    }
}

char *operation_title(const char *group, const char *version)
{
    struct buf title = {0};
    operation_add_words(&title, *group ? group : "core");
    operation_add_words(&title, version);
    return buf_take(&title);
}

char *operation_tag(const char *group, const char *version)
{
    cleanup_free char *title = operation_title(group, "");
    title[0] = (char)tolower((unsigned char)title[0]);
    return mem_printf("%s%s%s", title, *version ? "_" : "", version);
}

static void add_schema(struct document *d, const struct schema_type *type)
{
    json_key(&d->w, "schema");
    if (type)
        document_add_ref(d, type);
    else
        json_bare(&d->w, "{\"type\":\"string\"}");
}

static void add_content(struct document *d, const char *media, const struct schema_type *type)
{
    if (d->v2) {
        add_schema(d, type);
        return;
    }
    json_begin_member(&d->w, "content", '{');
    cleanup_free char *copy = mem_strdup(media);
    for (char *rest = copy; rest;) {
        json_begin_member(&d->w, strsep(&rest, ","), '{');
        add_schema(d, type);
        json_end(&d->w, '}');
    }
    json_end(&d->w, '}');
}

static void add_body(struct document *d, const struct operation *op)
{
    json_begin(&d->w, '{');
    if (d->v2) {
        json_member(&d->w, "name", "body");
        json_member(&d->w, "in", "body");
    }
    json_bare_member(&d->w, "required", same_text(op->method, "delete") ? NULL : "true");
    add_content(d, op->consumes, op->body);
    json_end(&d->w, '}');
}

static void add_inputs(struct document *d, const struct operation *op)
{
    if (op->parameters || (d->v2 && op->body)) {
        json_begin_member(&d->w, "parameters", '[');
        if (d->v2 && op->body)
            add_body(d, op);
        document_add_parameters(d, op->parameters);
        json_end(&d->w, ']');
    }
    if (!d->v2 && op->body) {
        json_key(&d->w, "requestBody");
        add_body(d, op);
    }
}

static void add_response(struct document *d, const struct operation *op, const char *code,
                         const char *description)
{
    json_begin_member(&d->w, code, '{');
    json_member(&d->w, "description", description);
    if (code[0] == '2')
        add_content(d, op->produces, op->response);
    json_end(&d->w, '}');
}

void document_add_operation(struct document *d, const struct operation *op)
{
    struct json_writer *w = &d->w;
    json_begin_member(w, op->method, '{');
    json_list_member(w, "tags", op->tag);
    json_member(w, "description", op->description);
    json_member(w, "operationId", op->id);
    if (d->v2) {
        json_list_member(w, "consumes", op->consumes);
        json_list_member(w, "produces", op->produces);
        json_list_member(w, "schemes", "https");
    }
    add_inputs(d, op);
    json_begin_member(w, "responses", '{');
    add_response(d, op, "200", "OK");
    if (op->responses & RESPONDS_CREATED)
        add_response(d, op, "201", "Created");
    if (op->responses & RESPONDS_ACCEPTED)
        add_response(d, op, "202", "Accepted");
    add_response(d, op, "401", "Unauthorized");
    json_end(w, '}');
    if (op->action) {
        json_member(w, "x-kubernetes-action", op->action);
        json_key(w, "x-kubernetes-group-version-kind");
        document_add_gvk(d, op->group, op->version, op->kind);
    }
    json_end(w, '}');
}
