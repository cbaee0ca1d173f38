/* One rule of a Gateway API HTTPRoute, checked and taken apart: data for nginx' Lua. Nothing here
 * knows the API or nginx. https://gateway-api.sigs.k8s.io/reference/spec/#httprouterule */
#pragma once
#include <cjson/cJSON.h>
#include <stdbool.h>
#include <stdint.h>
#include "common/base/error.h"

enum { HTTP_MIRRORS_MAX = 4 }; /* nginx/site.conf has a location for each */

/* What a rule's references are looked up with. Each says why not: reason is one of the condition
 * ResolvedRefs. */
struct http_rule_lookup {
    /* May something in namespace `from` refer to this Service, and is it there with this port? h2c:
     * wants it HTTP/2 without TLS? */
    bool (*service)(void *ctx, const char *from, const char *ns, const char *name, int port,
                    bool *h2c, const char **reason, struct error **err);
    void *ctx;
};

struct http_rule {
    /* {"backends": [["namespace/service/port", weight, FILTERS], ...], "total": sum of weights,
     * "timeouts": {...}, "h2c": {BACKEND: true}}, and the rule's own FILTERS: {"request": {...},
     * "response": "...", "redirect": {...}, "rewrite": {...}, "cors": {...}, "mirrors": [...]}. A
     * backend that cannot be asked is "": 500. */
    cJSON *document;
    /* [{"type": "exact"|"prefix"|"regex", "path": ..., "length": ..., "method": ..., "headers":
     * [[name, value, is it an expression], ...], "query": the same}, ...]; never empty. */
    cJSON *matches;
    const char
        *unresolved; /* the condition's reason if a reference could not be resolved; else NULL */
    struct error *unresolved_why; /* the first one's */
};
/* False: something in it is wrong or not supported, and the rule is not served. */
bool http_rule_read(const cJSON *rule, const char *ns, const struct http_rule_lookup *lookup,
                    struct http_rule *out, struct error **err);
/* For a rule that could not be read: one with its matches that answers 500, so that its requests do
 * not reach a less specific rule without its filters. False if the matches are invalid. */
bool http_rule_read_broken(const cJSON *rule, bool is_grpc, struct http_rule *out);
/* http_rule_read() for a GRPCRoute. The document also has "grpc": true. */
bool grpc_rule_read(const cJSON *rule, const char *ns, const struct http_rule_lookup *lookup,
                    struct http_rule *out, struct error **err);
void http_rule_clear(struct http_rule *r);
/* May somebody set this header? Not those that frame a message: whoever could change them could
 * smuggle a request into another's connection. */
bool http_header_settable(const char *name, const char *value);
/* A duration of the Gateway API (GEP-2257): "10s", "1h30m", "500ms", "0s". */
bool http_rule_duration(const char *text, int64_t *ms);
