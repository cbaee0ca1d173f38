/* One element of an Accept header (RFC 9110 section 12.5.1), with Kubernetes' parameters. */
#pragma once

struct media_range {
    const char *type;
    const char *kind, *group, *version; /* as=, g= and v=; "" if absent */
    double quality;
};
/* Changes the text, into which the result points. */
struct media_range media_range_parse(char *text);
