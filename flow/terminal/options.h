/* The command line of `kubectl flow`. */
#pragma once
#include "flow/client/kubeconfig.h"

/* The strings point into argv. */
struct options {
    struct kubeconfig_flags connection;
    cJSON *as_groups;
    int timeout_ms;
    const char *arguments[2]; /* KIND/NAME, or KIND and NAME */
    size_t argument_count;
    const char *output; /* "json", or NULL for text */
    bool watch, all, help, version;
};
/* Flags may stand anywhere, as with kubectl. Call options_clear() whatever it returns. */
bool options_parse(int argc, char **argv, struct options *out, struct error **err);
void options_clear(struct options *options);
extern const char options_help[];
