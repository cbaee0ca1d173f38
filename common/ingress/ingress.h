/* One Ingress, checked and taken apart. Everything here is about values: nothing knows the API or
 * nginx. */
#pragma once
#include <cjson/cJSON.h>
#include <stdbool.h>
#include <stddef.h>
#include "common/base/buf.h"
#include "common/base/error.h"
#include "common/ingress/annotations.h"
#include "common/ingress/names.h"

enum path_kind {
    PATH_EXACT,
    PATH_PREFIX,
    PATH_REGEX,
    PATH_DEFAULT, /* where no path of the host matches */
    PATH_HOST     /* no backend: the oldest Ingress' annotations apply where nothing else matches */
};
struct ingress_location {
    char *host;    /* lower case; "*.example.com" has a wildcard; "" is any host */
    char *path;    /* as written */
    size_t length; /* of the path; PATH_PREFIX: without the slashes at its end */
    enum path_kind kind;
    /* What the path matches on a host whose paths are regular expressions; NULL: it is not a valid
     * expression. A PATH_REGEX always has one. */
    char *expression;
    char *backend; /* "namespace/service/port", the port as the Ingress names it; or NULL */
    bool alias;    /* a copy for a server-alias of the Ingress' first host */
    const struct ingress *of;
};
struct ingress_tls {
    char *host;
    char *secret; /* "namespace/name"; NULL: the default certificate */
};
struct ingress {
    char *key;           /* "namespace/name" */
    const cJSON *object; /* borrowed */
    struct ingress_settings settings;
    bool canary;           /* takes a share of what an Ingress beside it has */
    char *default_backend; /* asked instead of a Service without endpoints, and for pages of errors;
                              NULL: none */
    char *auth_backend;    /* the Service that auth-url names; NULL: it is no Service's address */
    char *mirror_backend;  /* the same for mirror-target */
    struct ingress_location *locations;
    size_t location_count;
    /* Hosts that are more than a name: "app.*" or an expression, as nginx finds them. Their
     * requests are those of the first rule's host. Owned. */
    cJSON *patterns;
    struct ingress_tls *tls;
    size_t tls_count;
};
/* NULL: something in it is wrong, and nothing of it may be served. object must outlive the result.
 * defaults: see ingress_settings_read(). */
struct ingress *ingress_new(const cJSON *object, const struct ingress_settings *defaults,
                            struct buf *warnings, struct error **err);
/* For an object that ingress_new() refuses: an Ingress whose paths answer 404, so that no other one
 * serves them without its access rules. NULL if it has none. */
struct ingress *ingress_new_rejected(const cJSON *object, const struct ingress_settings *defaults);
void ingress_free(struct ingress *i);
/* Says so where nothing has the pages that the Ingress wants instead of an application's errors.
 * others: somebody has pages for all Ingresses. */
void ingress_warn_without_pages(const struct ingress *i, bool others, struct buf *warnings);
/* Does rewrite-target apply? As in ingress-nginx, a target that equals the path has no effect. */
bool ingress_location_rewrites(const struct ingress_location *l);
/* Calls add for each backend that requests may go to. */
void ingress_each_backend(const struct ingress *i, void (*add)(void *ctx, const char *backend),
                          void *ctx);
