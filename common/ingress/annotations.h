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
    char *closed;   /* why nothing may be served: a rule of access that is not understood; NULL: all
                       is well */
    bool use_regex; /* also when a rewrite has $1 to $9 */
};
/* defaults: those of all Ingresses, or NULL. What is wrong or unknown is told in warnings, a line
 * each, and has no effect, but for two kinds: a rule of access closes the Ingress, and
 * configuration (…-snippet) or a rewrite that is no path refuse it: false. */
bool ingress_settings_read(const cJSON *ingress, const struct ingress_settings *defaults,
                           struct ingress_settings *out, struct buf *warnings, struct error **err);
/* The settings among the members of the ConfigMap's data. What isn't one of them is left to the
 * caller: see ingress_setting_known. */
void ingress_settings_read_global(const cJSON *data, struct ingress_settings *out,
                                  struct buf *warnings);
bool ingress_setting_known(const char *name);
/* The first reason is kept. */
void ingress_settings_close(struct ingress_settings *s, const char *why);
void ingress_settings_clear(struct ingress_settings *s);

/* Shorthands for the document. */
bool ingress_setting_flag(const struct ingress_settings *s, const char *name);
const char *ingress_setting_text(const struct ingress_settings *s,
                                 const char *name); /* NULL: not set */
