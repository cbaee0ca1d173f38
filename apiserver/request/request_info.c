/* From method and URL to Kubernetes' RequestInfo. routes.c reads the path; this file adds the verb
 * and the selectors. Only the syntax counts; the resource need not be served. A list or watch that
 * selects metadata.name gets that name, so that RBAC's resourceNames apply to it. */
#include <string.h>

#include "apiserver/request/query.h"
#include "apiserver/request/request.h"
#include "common/api/selector.h"
#include "common/base/mem.h"
#include "common/base/text.h"

static const char *verb_of_method(const char *method)
{
    static const char *const verbs[][2] = {{"GET", "get"},     {"HEAD", "get"},
                                           {"POST", "create"}, {"PUT", "update"},
                                           {"PATCH", "patch"}, {"DELETE", "delete"}};
    for (size_t i = 0; i < ARRAY_LEN(verbs); i++)
        if (!strcmp(verbs[i][0], method))
            return verbs[i][1];
    return "";
}

static char *lower(char *s)
{
    for (char *p = s; *p; p++)
        if (*p >= 'A' && *p <= 'Z')
            *p |= 0x20;
    return s;
}

/* The name that the selector demands. NULL if it demands none, or different ones, of which
 * another server might use the one that was not authorized. */
static char *single_name(const char *field_selector)
{
    struct field_selector s = {0};
    const char *name = NULL;
    bool is_ambiguous = false;
    if (!field_selector_parse(field_selector, &s, NULL))
        return NULL;
    for (int i = 0; i < s.count; i++) {
        if (!s.terms[i].equals || !same_text(s.terms[i].field, "metadata.name"))
            continue;
        is_ambiguous |= name && !same_text(name, s.terms[i].value);
        name = s.terms[i].value;
    }
    char *copy = is_ambiguous ? NULL : mem_strdup(name);
    field_selector_clear(&s);
    return copy;
}

struct request_line request_line_of(const struct httpd_request *http)
{
    struct request_line line = {.method = httpd_method(http), .path = httpd_path(http)};
    if (*httpd_query_string(http)) {
        line.watch = httpd_query(http, "watch");
        line.field_selector = httpd_query(http, "fieldSelector");
        line.label_selector = httpd_query(http, "labelSelector");
    }
    return line;
}

/* Copies the text to *next, which then points behind the copy. */
static char *append(char **next, const char *text)
{
    char *copy = *next;
    *next = stpcpy(copy, text) + 1;
    return copy;
}

/* Of the old paths that name their verb, only GET of a watch without a subresource is served. */
static void set_verb_of_path(struct request_info *info, const char *verb, const char *method)
{
    info->verb = verb;
    if (!same_text(verb, "watch") || *info->subresource)
        info->route = ROUTE_NONE;
    else if (info->route != ROUTE_NONE && !same_text(method, "GET"))
        info->route = ROUTE_WRONG_METHOD;
}

static void set_verb_of_method(struct request_info *info, const struct request_line *line)
{
    info->verb = verb_of_method(line->method);
    if (!*info->name && same_text(info->verb, "get")) {
        info->verb = query_is_true(line->watch) ? "watch" : "list";
        info->selected_name = single_name(line->field_selector);
        if (info->selected_name)
            info->name = info->selected_name;
    } else if (!*info->name && same_text(info->verb, "delete")) {
        info->verb = "deletecollection";
    }
}

void request_info_parse(struct request_line line, struct request_info *out)
{
    const char *fields = line.field_selector ? line.field_selector : "";
    const char *labels = line.label_selector ? line.label_selector : "";
    char *next = mem_alloc(2 * strlen(line.path) + strlen(line.method) + strlen(fields) +
                           strlen(labels) + 5);
    *out = (struct request_info){.prefix = "",
                                 .group = "",
                                 .version = "",
                                 .ns = "",
                                 .resource = "",
                                 .subresource = "",
                                 .name = "",
                                 .rest = "",
                                 .field_selector = "",
                                 .label_selector = "",
                                 .memory = next};
    out->path = append(&next, line.path);
    const char *verb_of_path = routes_match(out, append(&next, line.path));
    if (!out->is_resource)
        out->verb = lower(append(&next, line.method));
    else if (verb_of_path)
        set_verb_of_path(out, verb_of_path, line.method);
    else
        set_verb_of_method(out, &line);
    if ((*fields || *labels) && out->is_resource &&
        one_of(out->verb, "list,watch,deletecollection")) {
        out->field_selector = append(&next, fields);
        out->label_selector = append(&next, labels);
    }
}

void request_info_clear(struct request_info *i)
{
    free(i->memory);
    free(i->selected_name);
    i->memory = i->selected_name = NULL;
}

enum resource_verb request_verb(const char *verb)
{
    static const struct {
        const char *name;
        enum resource_verb verb;
    } verbs[] = {{"create", VERB_CREATE}, {"get", VERB_GET},
                 {"list", VERB_LIST},     {"watch", VERB_WATCH},
                 {"update", VERB_UPDATE}, {"patch", VERB_PATCH},
                 {"delete", VERB_DELETE}, {"deletecollection", VERB_DELETECOLLECTION}};
    for (size_t i = 0; i < ARRAY_LEN(verbs); i++)
        if (!strcmp(verbs[i].name, verb))
            return verbs[i].verb;
    return 0;
}

bool request_is_stream(const struct request_info *i)
{
    if (!*i->subresource)
        return false;
    const struct resource *r = resource_find(i->group, i->version, i->resource);
    const struct subresource *sub = r ? resource_subresource(r, i->subresource) : NULL;
    /* Of an aggregated API there is no descriptor: Kubernetes goes by these names. */
    return sub ? sub->long_running : one_of(i->subresource, "log,exec,attach,portforward,proxy");
}
