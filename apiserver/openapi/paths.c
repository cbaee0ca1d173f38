/* The paths of resources in an OpenAPI document, derived from their verbs and subresources. Every
 * reference to a type is noted in the document, so paths are written first and schemas.c then
 * defines the types that they use. As in Kubernetes, the parameters that all operations of a path
 * share belong to the path. */
#include "apiserver/crd/custom.h"
#include "apiserver/openapi/groups.h"
#include "apiserver/openapi/operation.h"
#include "apiserver/openapi/parameters.h"
#include "common/base/mem.h"

#define WATCH_MEDIA                                                                                \
    OBJECT_MEDIA ",application/json;stream=watch," PROTOBUF_MEDIA_TYPE ";stream=watch"
#define PLAIN_PATCHES "application/json-patch+json,application/merge-patch+json"
#define APPLY_PATCH   "application/apply-patch+yaml"

enum {
    LISTING = PARAMETERS_SELECT | PARAMETERS_WATCH,
    WRITING = PARAMETER_DRY_RUN | PARAMETERS_WRITE,
    DELETING = PARAMETER_DRY_RUN | PARAMETERS_DELETE,
    COLLECTION_VERBS = VERB_LIST | VERB_CREATE | VERB_DELETECOLLECTION,
};

static const struct action {
    const char *method, *name, *word;
    unsigned verb, parameters, custom_parameters, responses;
} actions[] = {
    {"get", "list", "list", VERB_LIST, LISTING, LISTING, 0},
    {"get", "get", "read", VERB_GET, 0, PARAMETER_VERSION, 0},
    {"get", "watch", "watch", VERB_WATCH, LISTING, 0, 0},
    {"put", "put", "replace", VERB_UPDATE, WRITING, WRITING, RESPONDS_CREATED},
    {"post", "post", "create", VERB_CREATE, WRITING, WRITING, RESPONDS_CREATED | RESPONDS_ACCEPTED},
    {"delete", "delete", "delete", VERB_DELETE, DELETING, DELETING, RESPONDS_ACCEPTED},
    {"delete", "deletecollection", "delete", VERB_DELETECOLLECTION, DELETING | PARAMETERS_SELECT,
     LISTING, 0},
    {"patch", "patch", "patch", VERB_PATCH, WRITING | PARAMETER_FORCE, WRITING | PARAMETER_FORCE,
     RESPONDS_CREATED},
};

struct route {
    const struct resource *r;
    const struct subresource *sub; /* or NULL */
    unsigned verbs;
    unsigned parameters; /* those in the path */
};

static const struct schema_type *meta_type(const char *name)
{
    return schema_find_type("meta.k8s.io", "v1", name);
}

static const struct schema_type *object_type(const struct route *route)
{
    const struct subresource *sub = route->sub;
    return sub && sub->kind ? schema_find(sub->group, sub->version, sub->kind) : route->r->type;
}

static const struct schema_type *response_type(const struct route *route, unsigned verb)
{
    const struct resource *r = route->r;
    if (verb == VERB_LIST) {
        cleanup_free char *list = resource_list_kind(r);
        return r->origin ? &custom_of(r->type)->list : schema_find(r->group, r->version, list);
    }
    if (verb == VERB_DELETECOLLECTION || (verb == VERB_DELETE && !r->returns_deleted))
        return meta_type("Status");
    return verb == VERB_WATCH ? meta_type("WatchEvent") : object_type(route);
}

static const struct schema_type *body_type(const struct route *route, unsigned verb)
{
    if (verb == VERB_DELETE || (verb == VERB_DELETECOLLECTION && !route->r->origin))
        return meta_type("DeleteOptions");
    if (verb == VERB_PATCH)
        return meta_type("Patch");
    return verb & (VERB_CREATE | VERB_UPDATE) ? object_type(route) : NULL;
}

/* Completes an operation with its names, such as the ID "listCoreV1PodForAllNamespaces". */
static void add_named(struct document *d, const struct route *route, const struct operation *op,
                      const char *word, const char *qualifier)
{
    const struct resource *r = route->r;
    bool in_namespace = route->parameters & PARAMETER_NAMESPACE;
    const char *sub = route->sub ? route->sub->name : "";
    cleanup_free char *title = operation_title(r->group, r->version);
    cleanup_free char *tag = operation_tag(r->group, r->version);
    cleanup_free char *description = mem_printf("%s %s%s%s", word, r->kind, *sub ? " " : "", sub);
    cleanup_buf struct buf id = {0};
    buf_printf(&id, "%s%s", word, title);
    operation_add_words(&id, qualifier);
    buf_printf(&id, "%s%s", in_namespace ? "Namespaced" : "", r->kind);
    operation_add_words(&id, sub);
    buf_printf(&id, "%s%s%s", same_text(op->action, "watchlist") ? "List" : "",
               r->namespaced && !in_namespace ? "ForAllNamespaces" : "",
               route->parameters & PARAMETER_PATH ? "WithPath" : "");
    struct operation named = *op;
    named.id = id.data, named.tag = tag, named.description = description;
    named.group = r->group, named.version = r->version, named.kind = r->kind;
    if (route->sub && !r->origin)
        subresource_kind(r, route->sub, &named.group, &named.version, &named.kind);
    document_add_operation(d, &named);
}

static void choose_media(const struct route *route, unsigned verb, struct operation *op)
{
    if (route->r->origin) {
        op->consumes = verb == VERB_PATCH ? PLAIN_PATCHES "," APPLY_PATCH : TEXT_MEDIA;
        op->produces = TEXT_MEDIA;
        return;
    }
    op->consumes = verb == VERB_PATCH ? PLAIN_PATCHES
                       ",application/strategic-merge-patch+json," APPLY_PATCH
                                      : "*/*";
    op->produces = verb & (VERB_LIST | VERB_WATCH) ? WATCH_MEDIA : OBJECT_MEDIA;
    if (route->sub && route->sub->options) {
        op->produces = "text/plain," OBJECT_MEDIA;
        op->response = NULL;
    }
}

/* Returns the parameters that they share. */
static unsigned add_actions(struct document *d, const struct route *route)
{
    bool custom = route->r->origin;
    unsigned shared = ~0U;
    for (const struct action *a = actions; a < actions + ARRAY_LEN(actions); a++)
        if (route->verbs & a->verb)
            shared &= custom ? a->custom_parameters : a->parameters;
    for (const struct action *a = actions; a < actions + ARRAY_LEN(actions); a++) {
        if (!(route->verbs & a->verb))
            continue;
        bool watches_list = a->verb == VERB_WATCH && !(route->parameters & PARAMETER_NAME);
        struct operation op = {
            .method = a->method,
            .action = watches_list ? "watchlist" : a->name,
            .body = body_type(route, a->verb),
            .response = response_type(route, a->verb),
            .parameters = (custom ? a->custom_parameters : a->parameters) & ~shared,
            .responses = custom && a->verb == VERB_PATCH ? 0 : a->responses,
        };
        choose_media(route, a->verb, &op);
        add_named(d, route, &op, a->word, a->verb == VERB_DELETECOLLECTION ? "collection" : "");
    }
    return shared | PARAMETER_PRETTY;
}

/* exec, attach and portforward take the first two methods, and proxy takes all. */
static void add_connections(struct document *d, const struct route *route)
{
    static const char *const methods[] = {"get",     "post", "put",  "delete",
                                          "options", "head", "patch"};
    for (size_t i = 0; i < (route->verbs & VERB_PATCH ? ARRAY_LEN(methods) : 2); i++) {
        struct operation op = {
            .method = methods[i], .action = "connect", .consumes = "*/*", .produces = "*/*"};
        add_named(d, route, &op, "connect", methods[i]);
    }
}

static void add_route(struct document *d, const struct resource *r, const struct subresource *sub,
                      unsigned verbs, unsigned parameters)
{
    const struct route route = {r, sub, verbs, parameters};
    if (!verbs)
        return;
    cleanup_free char *base = document_name(r->group, r->version);
    cleanup_free char *path =
        mem_printf("/%s/%s%s%s%s%s%s%s", base, verbs == VERB_WATCH ? "watch/" : "",
                   parameters & PARAMETER_NAMESPACE ? "namespaces/{namespace}/" : "", r->plural,
                   parameters & PARAMETER_NAME ? "/{name}" : "", sub ? "/" : "",
                   sub ? sub->name : "", parameters & PARAMETER_PATH ? "/{path}" : "");
    json_begin_member(&d->w, path, '{');
    const char *options = sub ? sub->options : NULL;
    if (sub && sub->kind && sub->long_running) {
        add_connections(d, &route);
        options = sub->kind;
    } else {
        parameters |= add_actions(d, &route);
    }
    json_begin_member(&d->w, "parameters", '[');
    document_add_parameters(d, parameters);
    document_add_options(d, options ? schema_find(r->group, r->version, options) : NULL);
    json_end(&d->w, ']');
    json_end(&d->w, '}');
}

static void add_resource(struct document *d, const struct resource *r)
{
    unsigned scope = r->namespaced ? PARAMETER_NAMESPACE : 0, item = scope | PARAMETER_NAME;
    unsigned watch = r->origin ? 0 : r->verbs & VERB_WATCH;
    add_route(d, r, NULL, r->verbs & COLLECTION_VERBS, scope);
    add_route(d, r, NULL, r->verbs & ~(unsigned)(COLLECTION_VERBS | VERB_WATCH), item);
    add_route(d, r, NULL, watch, scope);
    add_route(d, r, NULL, watch, item);
    if (r->namespaced) {
        add_route(d, r, NULL, r->verbs & VERB_LIST, 0);
        add_route(d, r, NULL, watch, 0);
    }
    for (const struct subresource *sub = r->subresources; sub && sub->name; sub++) {
        add_route(d, r, sub, sub->verbs, item);
        if (same_text(sub->name, "proxy"))
            add_route(d, r, sub, sub->verbs, item | PARAMETER_PATH);
    }
}

void document_add_paths(struct document *d, const char *group, const char *version)
{
    size_t count;
    cleanup_free const struct resource **resources =
        group_version_resources(d->all, group, version, &count);
    for (size_t i = 0; i < count; i++)
        add_resource(d, resources[i]);
}
