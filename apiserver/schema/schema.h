/* The schema: what is known of every API type, as data. The built-in types are const tables, made
 * at build time by apiserver/tools/mkschema.c from the *.schema files in this folder (format.md
 * says how these read); types made at run time (custom resources) are the same structs. Decoding,
 * defaulting, validation, strategic merge patch and OpenAPI all read it. */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct cJSON;
struct error;
struct strict_errors;

enum schema_value {
    SCHEMA_STRING,
    SCHEMA_BOOL,
    SCHEMA_INT32,
    SCHEMA_INT64,
    SCHEMA_DOUBLE,
    SCHEMA_BYTES,     /* base64 text */
    SCHEMA_TIME,      /* metav1.Time: RFC 3339, seconds */
    SCHEMA_MICROTIME, /* metav1.MicroTime */
    SCHEMA_DURATION,  /* metav1.Duration: "1h3m" */
    SCHEMA_QUANTITY,  /* "100m", also written as a number */
    SCHEMA_INT_OR_STRING,
    SCHEMA_RAW,       /* runtime.RawExtension: any object, kept as it is */
    SCHEMA_ANY,       /* any JSON value */
    SCHEMA_FIELDS_V1, /* managedFields' field set: any object */
    SCHEMA_MESSAGE,   /* field->type says which */
    /* JSONSchemaProps' unions: a schema, or ... */
    SCHEMA_PROPS_OR_ARRAY,
    SCHEMA_PROPS_OR_BOOL,
    SCHEMA_PROPS_OR_STRINGS,
};
enum schema_shape { SCHEMA_ONE, SCHEMA_LIST, SCHEMA_MAP, SCHEMA_MAP_OF_LISTS };
enum schema_list_type {
    SCHEMA_LIST_UNSET,
    SCHEMA_LIST_ATOMIC,
    SCHEMA_LIST_SET,
    SCHEMA_LIST_MAP,
    SCHEMA_MAP_ATOMIC,
    SCHEMA_MAP_GRANULAR /* although the field's type is atomic */
};
/* field->patch */
enum { SCHEMA_PATCH_MERGE = 1, SCHEMA_PATCH_RETAIN_KEYS = 2, SCHEMA_PATCH_REPLACE = 4 };
/* field->flags. Required: OpenAPI's "required". Keep zero: false, 0 or "" is written when it was
 * given (a pointer in Go, or no omitempty). Value: a struct by value: always written, as {} when
 * empty. Deduced: server-side apply sees objects in it as maps, though no schema says what they
 * are. Nested: what this list or map of a custom resource has in it are lists or maps themselves:
 * schema_element(). Always: Go writes the field even when it is not set, so field ownership treats
 * an absent one as its zero value. Any scalar: server-side apply takes a number or a boolean for
 * this string too, and leaves it to validation. */
enum {
    SCHEMA_REQUIRED = 1,
    SCHEMA_KEEP_ZERO = 2,
    SCHEMA_VALUE = 4,
    SCHEMA_DEDUCED = 8,
    SCHEMA_NESTED = 16,
    SCHEMA_ALWAYS = 32,
    SCHEMA_ANY_SCALAR = 64
};
/* type->flags. A kind has apiVersion and kind; a list is a kind with ListMeta and items; preserve
 * unknown: members that are no fields stay; custom: a custom resource, whose definition decides
 * (structural/); unknown deduced: unknown members are as fields that are deduced; atomic:
 * server-side apply owns and replaces a value of this type as a whole. */
enum {
    SCHEMA_IS_KIND = 1,
    SCHEMA_IS_LIST = 2,
    SCHEMA_PRESERVE_UNKNOWN = 4,
    SCHEMA_IS_CUSTOM = 8,
    SCHEMA_UNKNOWN_DEDUCED = 16,
    SCHEMA_ATOMIC = 32
};

struct field_path;
struct field_errors;
/* A rule that no data says: adds what is wrong with value, which stands at path. */
typedef void schema_check_fn(const struct cJSON *value, const struct field_path *path,
                             struct field_errors *errors);
/* schema_rules.flags. The smallest value is itself too small; what is wrong with an item is said of
 * the whole list. */
enum { SCHEMA_ABOVE_MIN = 1, SCHEMA_NAMES_LIST = 2 };
/* What a field allows, judged by validation/rules.c. Those of a list or a map are about each of its
 * values, but for needed, immutable, max_items, key_format, and check of a map. Of a type: check is
 * about an object of it, format about its name. */
struct schema_rules {
    const char *values; /* allowed ones, "A,B", as answers list them; NULL: any. An empty one comes
                           first: ",A" */
    const char *published;         /* those of OpenAPI; NULL: none */
    const char *published_default; /* in OpenAPI v3, if it is not the real one; or "none" */
    const char *unions;            /* of a type, in OpenAPI: "discriminator:field,field" */
    const char *needed;            /* it may not be empty: what the answer adds; NULL: it may */
    const char *immutable; /* it may not change: "" for Kubernetes' common words, else those of the
                              answer; NULL: it may */
    const char *says;   /* what the answer says of a wrong value; NULL: Kubernetes' common words */
    const char *one_of; /* of the fields with this rule an object has one; "volume type": what they
                           are called */
    const char *unique; /* in which member the items of a list differ; "": in the list's keys, or
                           altogether */
    const char *path;   /* where answers see the field, from the object that has it: "name", ".",
                           "../name"; NULL: by its name */
    const char *(*format)(const char *text),
        *(*key_format)(const char *key); /* NULL, or what is wrong (names.h) */
    schema_check_fn *check;
    int64_t min, max;               /* INT64_MIN, INT64_MAX: no bound */
    uint32_t max_length, max_items; /* 0: any. Lengths are bytes */
    uint8_t published_atomic;       /* the last version that publishes it as an atomic list */
    uint8_t flags;
};

struct schema_type;
struct schema_field {
    const char *name;               /* in JSON */
    const struct schema_type *type; /* of SCHEMA_MESSAGE and the unions, else NULL */
    const char *description;        /* or NULL */
    const char *list_keys;          /* "containerPort,protocol" of a list of type map, else NULL */
    const char *merge_key;     /* strategic merge patch; NULL for scalars and where there is none */
    const char *default_value; /* JSON text, or NULL */
    const char *go_type; /* as Go's messages name the type ("v1.Protocol"); NULL: the plain one */
    uint16_t number;     /* protobuf */
    uint8_t inlined[2];  /* protobuf numbers of the messages around it that JSON does not show,
                            outermost  first; 0 ends */
    uint8_t value, shape, list_type, patch, flags;
    /* Overrides SCHEMA_REQUIRED in OpenAPI: 36 is from 1.36 on, and -36 is up to 1.36. */
    int8_t required_in;
    uint16_t rules;       /* schema_rules_of() */
    uint16_t gate;        /* an enum feature */
    uint8_t since, until; /* the first and last minor version that has the field; 0: no bound */
};
struct schema_type {
    const char *group;   /* "" for core, "apps", "meta.k8s.io" */
    const char *version; /* "v1" */
    const char
        *package;     /* "io.k8s.api.core.v1": with "." and the name that of OpenAPI's definition */
    const char *name; /* "Pod", "PodSpec" */
    const char *description; /* or NULL */
    const struct schema_field
        *fields;           /* sorted by name (strcmp); apiVersion and kind are not among them */
    const uint8_t *judged; /* places + 1 in fields of those that have rules or lead to some, as
                              declared, ended by 0; or NULL */
    uint16_t field_count;
    uint16_t rules; /* of the type itself; schema_rules_of() */
    uint8_t flags;
    /* Takes the place of schema_decode(); NULL for built-in types. */
    bool (*decode)(const struct schema_type *t, struct cJSON *object, struct strict_errors *strict,
                   struct error **err);
};
/* How each value of a list or a map looks where it is a list or a map itself, else NULL: the one
 * field of the field's type. */
static inline const struct schema_field *schema_element(const struct schema_field *f)
{
    return f->flags & SCHEMA_NESTED ? f->type->fields : NULL;
}
/* By the number in a field or a type; 0 is no rule. */
const struct schema_rules *schema_rules_of(uint16_t number);
/* NULL is no custom type. */
static inline bool schema_is_custom(const struct schema_type *t)
{
    return t && (t->flags & SCHEMA_IS_CUSTOM);
}

/* "v1" or "apps/v1", for the caller to free. */
char *group_version_text(const char *group, const char *version);
/* The type of a kind: schema_find("apps", "v1", "Deployment"). NULL when there is none. Kinds that
 * every group has (DeleteOptions, Status, ...) are found under any group. */
const struct schema_type *schema_find(const char *group, const char *version, const char *kind);
/* The same by apiVersion: "v1", "apps/v1". */
const struct schema_type *schema_find_api_version(const char *api_version, const char *kind);
/* The same for the body of a request, which may have an older version with the same fields. */
const struct schema_type *schema_find_for_request(const char *api_version, const char *kind);
/* Any type, kind or not, in its own group. */
const struct schema_type *schema_find_type(const char *group, const char *version,
                                           const char *name);
/* NULL when the type has no such field. Case-sensitive. */
const struct schema_field *schema_field(const struct schema_type *t, const char *json_name);
/* All built-in types, ordered by group, version, name. */
size_t schema_type_count(void);
const struct schema_type *schema_type_at(size_t i);

/* The members or elements of a value, which may be NULL. */
#define EACH(element, list)                                                                        \
    for (cJSON *element = (list) ? (list)->child : NULL; element; element = element->next)
