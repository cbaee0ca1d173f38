/* The annotations of ingress-nginx that are understood:
 * https://kubernetes.github.io/ingress-nginx/user-guide/nginx-configuration/annotations/
 * Most keys of its ConfigMap are the same settings, for all Ingresses. */
#pragma once
#include <cjson/cJSON.h>
#include <stdbool.h>
#include "common/base/buf.h"
#include "common/base/error.h"

struct ingress_settings {
    /* What nginx' Lua gets: a member for each annotation that is set, by its name, as
     * annotation_value() makes it. */
    cJSON *document;
    cJSON *problems; /* see setting_results */
    bool protects;   /* it asks for an access rule, whether or not that can be enforced */
    char *closed;   /* why nothing may be served: a rule of access that is not understood; NULL: all
                       is well */
    bool use_regex; /* also when a rewrite has $1 to $9 */
};
/* The member of `problems` that closes only Ingresses with rules about the client's address. */
#define INGRESS_CLIENT_ADDRESS "client-address"

/* defaults: those of all Ingresses, or NULL. A mistake gives a line in warnings or closes the
 * Ingress, as setting.h says. Configuration (…-snippet) or a rewrite that is no path refuses it:
 * false. `out` is filled in either way. */
bool ingress_settings_read(const cJSON *ingress, const struct ingress_settings *defaults,
                           struct ingress_settings *out, struct buf *warnings, struct error **err);
/* The annotation whose default a key of the ConfigMap sets, or (similar) may have been meant to. */
const struct setting *ingress_setting_of_key(const char *key, bool similar);
/* An access rule among the annotations of `other` that `s` lacks or has otherwise, or NULL. */
const char *ingress_settings_lacking(const struct ingress_settings *s, const cJSON *other);
/* The first reason is kept. */
void ingress_settings_close(struct ingress_settings *s, const char *why);
void ingress_settings_clear(struct ingress_settings *s);

/* proxy-ssl-name, or NULL if the backend may have any name by which the Ingress knows it. */
const char *ingress_backend_name(const struct ingress_settings *s);

/* Shorthands for the document. */
bool ingress_setting_flag(const struct ingress_settings *s, const char *name);
const char *ingress_setting_text(const struct ingress_settings *s,
                                 const char *name); /* NULL: not set */
