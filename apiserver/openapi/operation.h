/* One operation of an OpenAPI document, v2 or v3. Inside apiserver/openapi/. */
#pragma once
#include "apiserver/openapi/document.h"
#include "apiserver/schema/protobuf.h"

#define TEXT_MEDIA   "application/json,application/yaml"
#define OBJECT_MEDIA TEXT_MEDIA "," PROTOBUF_MEDIA_TYPE

enum { RESPONDS_CREATED = 1, RESPONDS_ACCEPTED = 2 };

struct operation {
    const char *method, *id, *tag, *description;
    const char *consumes, *produces;    /* media types, joined by commas; consumes may be NULL */
    const struct schema_type *body;     /* or NULL */
    const struct schema_type *response; /* NULL: a string */
    unsigned parameters;                /* parameters.h */
    unsigned responses;                 /* beside 200 and 401 */
    const char *action, *group, *version, *kind; /* NULL unless it is about a resource */
};

/* Adds a member to the open object of a path. */
void document_add_operation(struct document *d, const struct operation *op);
/* "RbacAuthorizationV1", as in an operation's ID. The version may be "". The caller frees. */
char *operation_title(const char *group, const char *version);
/* "rbacAuthorization_v1", likewise. */
char *operation_tag(const char *group, const char *version);
/* Appends the words of a name with capital initials, and without its dots and dashes. */
void operation_add_words(struct buf *out, const char *name);
