/* Custom resources: descriptors and schema nodes made at run time from a CustomResourceDefinition,
 * freed together when nobody holds any of the resources (resource_hold). */
#pragma once
#include <cjson/cJSON.h>
#include "apiserver/object/resource.h"
#include "apiserver/schema/decode.h"
#include "apiserver/schema/field_errors.h"
#include "apiserver/schema/schema.h"
#include "apiserver/structural/custom.h"

/* What one state of a definition brings about. */
struct custom {
    struct resource_origin origin; /* first: a resource's origin is one of these */
    cJSON *definition;             /* strings of the descriptors lie in it */
    struct conversion *conversion; /* NULL: versions differ in their apiVersion alone */
    struct arena arena;            /* all else that they are made of */
    struct rules **rules;          /* each version's, or NULL */
    size_t rules_count;
    const char *newest; /* of the versions that are served and not deprecated, or NULL */
    size_t count;
    const struct resource *stored;   /* whose form is stored; NULL: the definition has none */
    const struct resource *served[]; /* of all served versions */
};
/* Held by the caller. deleting: nothing new may be made. */
struct custom *custom_build(const cJSON *crd, bool deleting);
void custom_release(struct custom *c); /* may be NULL */
