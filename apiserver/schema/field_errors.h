/* What is wrong with an object, field by field, in Kubernetes' words. */
#pragma once
#include <cjson/cJSON.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include "common/base/error.h"

enum field_error_type {
    FIELD_INVALID,
    FIELD_REQUIRED,
    FIELD_NOT_SUPPORTED,
    FIELD_FORBIDDEN,
    FIELD_DUPLICATE,
    FIELD_TOO_LONG,
    FIELD_TOO_MANY,
    FIELD_NOT_FOUND,
    FIELD_INTERNAL,
    FIELD_TYPE_INVALID,
};
struct field_error {
    enum field_error_type type;
    char *field; /* "spec.containers[0].name" */
    char *body;  /* 'Invalid value: "x": must be ...' */
};
/* Zero-initialized is empty. */
struct field_errors {
    struct field_error *items;
    size_t count;
    char **warnings; /* what is wrong and may stay so, since it was before */
    size_t warning_count;
    size_t bytes; /* of the text of all errors */
    size_t steps; /* field_errors_charge() */
};
/* True when the list takes no more errors: it has 1,000 of them or 1 MiB of text, or the steps are
 * used up. A full list is never empty, so an expensive check may be skipped. */
bool field_errors_full(const struct field_errors *e);
/* Counts work that may be far larger than the input that caused it, such as compiling an
 * expression. A step takes up to about 10 ns. Past the limit, it adds an error at the path. */
enum { VALIDATION_STEPS_MAX = 100000000 };
struct field_path;
void field_errors_charge(struct field_errors *e, const struct field_path *p, size_t steps);
/* All of `from`, which is empty then: as errors, or as warnings. */
void field_errors_move(struct field_errors *from, struct field_errors *to);
void field_errors_warn(struct field_errors *from, struct field_errors *to);
/* Removes the errors that `known` has too. */
void field_errors_subtract(struct field_errors *e, const struct field_errors *known);
void field_errors_clear(struct field_errors *e);
#define cleanup_field_errors __attribute__((cleanup(field_errors_clear)))

/* A path is a chain on the stack: PATH(child, parent, "name"), so that a path costs nothing until
 * something is wrong. */
struct field_path {
    const struct field_path *parent;
    const char *name; /* NULL: an index or a key */
    const char *key;  /* "[key]" */
    int index;        /* "[3]" when name and key are NULL */
};
#define PATH_ROOT(member)        (&(const struct field_path){NULL, (member), NULL, 0})
#define PATH_CHILD(path, member) (&(const struct field_path){(path), (member), NULL, 0})
#define PATH_INDEX(path, i)      (&(const struct field_path){(path), NULL, NULL, (i)})
#define PATH_KEY(path, k)        (&(const struct field_path){(path), NULL, (k), 0})
char *field_path_text(const struct field_path *p); /* caller frees; cut behind 4 KiB */

/* bad: the value, which is shown as JSON. */
void field_invalid(struct field_errors *e, const struct field_path *p, const cJSON *bad,
                   const char *fmt, ...) __attribute__((format(printf, 4, 5)));
void field_invalid_str(struct field_errors *e, const struct field_path *p, const char *bad,
                       const char *fmt, ...) __attribute__((format(printf, 4, 5)));
void field_invalid_int(struct field_errors *e, const struct field_path *p, int64_t bad,
                       const char *fmt, ...) __attribute__((format(printf, 4, 5)));
/* The same for a value of the wrong type. */
void field_type_invalid(struct field_errors *e, const struct field_path *p, const char *bad,
                        const char *fmt, ...) __attribute__((format(printf, 4, 5)));
/* bad is shown as it is. */
void field_invalid_bare(struct field_errors *e, const struct field_path *p, const char *bad,
                        const char *detail);
void field_required(struct field_errors *e, const struct field_path *p,
                    const char *detail); /* detail "" for none */
/* supported: comma-separated, shown quoted. */
void field_not_supported(struct field_errors *e, const struct field_path *p, const char *bad,
                         const char *supported);
/* The same, of any type. */
void field_not_supported_value(struct field_errors *e, const struct field_path *p, const cJSON *bad,
                               const char *supported);
/* bad is none of the values in the list supported, which may be of any type. */
void field_not_one_of(struct field_errors *e, const struct field_path *p, const cJSON *bad,
                      const cJSON *supported);
void field_forbidden(struct field_errors *e, const struct field_path *p, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
void field_duplicate(struct field_errors *e, const struct field_path *p, const cJSON *bad);
void field_duplicate_str(struct field_errors *e, const struct field_path *p, const char *bad);
void field_too_long(struct field_errors *e, const struct field_path *p, int max_bytes);
void field_too_many(struct field_errors *e, const struct field_path *p, int actual, int max);
void field_internal(struct field_errors *e, const struct field_path *p, const char *detail);
/* reason: "FieldValueForbidden", ...; "" for an invalid value. bad: NULL is not shown. */
void field_error_for_reason(struct field_errors *e, const struct field_path *p, const char *reason,
                            const cJSON *bad, const char *detail);
void field_not_found(struct field_errors *e, const struct field_path *p, const char *bad);

/* All errors in one line, for the caller to free. */
char *field_errors_text(const struct field_errors *e);
/* 422 Invalid: 'Deployment.apps "web" is invalid: <errors>', with details.causes. False (err alone
 * is untouched: true) when there are none: returns true if e is empty. kind and group may be ""
 * (patches): then the text starts with ' "" is invalid'. */
bool field_errors_check(const struct field_errors *e, const char *group, const char *kind,
                        const char *name, struct error **err);
