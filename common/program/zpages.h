/* /flagz and /statusz: the flags and the version of a running component. */
#pragma once
#include "common/program/component.h"

struct httpd_request;

/* Copies the flags' present values. Call it before any server starts. The strings are borrowed for
 * ever; `paths` are the component's other pages, sorted and joined by commas. */
void zpages_start(const char *component, const struct flag *flags, const char *paths);
/* Is this one of the two paths, and is its feature gate on? */
bool zpages_has(const char *path);
/* As Go prints it: 500ms, 1m30s, 1h0m0s. */
void zpages_print_duration(long long ms, struct buf *out);

struct zpage {
    int status;
    const char *content_type;
    const char *warning; /* for the header Warning, or NULL */
    struct buf body;     /* the caller frees it */
};
/* For a path that zpages_has(). `accept` is the request's header, or NULL. */
struct zpage zpage_render(const char *path, const char *accept);
/* Sends the page and frees its body. */
void zpage_reply(struct zpage *page, struct httpd_request *request);
