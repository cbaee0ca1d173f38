/* Values of annotations, read as ingress-nginx' users write them. Each reader makes of the text
 * what nginx' Lua gets, or returns NULL: it is not such a value. */
#pragma once
#include <cjson/cJSON.h>
#include <stdbool.h>
#include <stdint.h>
#include "common/base/address.h"

#define INGRESS_PATH_MAX  2048
#define INGRESS_BODY_SIZE (1 << 20) /* the default of proxy-body-size, as in router.lua */

/* A path as a client may send it: begins with '/', printable ASCII without blanks, quotes,
 * backslashes or braces. */
bool ingress_path_valid(const char *path);
/* Text that may stand in a header: printable ASCII. */
bool ingress_text_valid(const char *text);
/* Does the * of a CORS origin, if it has one, stand for whole labels or for the port? */
bool ingress_origin_wildcard_valid(const char *origin);
/* Is a VALUE_REWRITE a redirect? nginx decides that by how it begins. */
bool rewrite_target_is_url(const char *target);

enum value_kind {
    VALUE_FLAG,    /* true, false, in the spellings of Go's ParseBool; on and off */
    VALUE_SECONDS, /* "60", "60s", "1m": milliseconds */
    VALUE_SIZE,    /* "8m", "10MB", "0": bytes */
    VALUE_NUMBER,  /* from least to most */
    VALUE_CHOICE,  /* one of the names in `choices`, whatever its case: the name as it is there */
    VALUE_TEXT,    /* ingress_text_valid() */
    VALUE_NAME,    /* of a header, a cookie or a query's parameter */
    VALUE_NAMES,   /* several, joined by commas: a list */
    VALUE_RANGES,  /* addresses and ranges, joined by commas or blanks: [[first address in
                      hexadecimal, bits],
                      ...] */
    VALUE_CODES,   /* status codes of errors, joined by commas: [404, ...] */
    VALUE_ORIGINS, /* origins such as https://example.com, joined by commas: a list */
    VALUE_URL, /* http:// or https://, a host, anything; may name variables: "https://$host/check"
                */
    VALUE_TARGET,  /* VALUE_URL, or a path */
    VALUE_REWRITE, /* a URL or a path, either of which may begin with a variable */
    VALUE_REGEX,
    VALUE_PATH, /* ingress_path_valid() */
    /* What nginx compares with an application's text: a text that may name variables; or "~" or
       "~*" and an expression. */
    VALUE_PATTERN,
    VALUE_PATTERNS,    /* several, joined by commas, each perhaps in quotes: a list */
    VALUE_REPLACEMENT, /* VALUE_PATTERN, a blank, and what takes its place: [pattern, text]; "off":
                          false */
    VALUE_CIPHERS,     /* see cipher_list_read() */
    VALUE_CURVES,      /* elliptic curves that every OpenSSL 3 has, joined by colons: a text */
    VALUE_PROTOCOLS,   /* TLS versions, among them 1.2 or 1.3: ["TLSv1.2", ...] */
    VALUE_REFERENCE,   /* the name of an object, or its namespace, a slash and its name */
};
struct value_form {
    enum value_kind kind;
    int64_t least, most;
    const char *choices; /* joined by commas */
    const char *strict;  /* the value that allows the least, for use in place of an invalid one */
};
cJSON *annotation_value(const struct value_form *form, const char *text);
/* The first address of an item of VALUE_RANGES. Returns the length of its prefix. */
int ingress_range_read(const cJSON *range, struct address *first);
bool ingress_ranges_have(const cJSON *ranges, const struct address *address);
/* The origins of a VALUE_ORIGINS that are valid; perhaps none. */
cJSON *annotation_valid_origins(const char *text);
/* What a value of this form looks like, for "... is not ...". Returns out. */
const char *value_form_text(const struct value_form *form, char *out, size_t size);
