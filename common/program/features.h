/* The Kubernetes version that this process emulates, and its feature gates. Without a call of
 * features_configure(), it is the newest version with its default gates. */
#pragma once
#include "common/program/component.h"

/* Versions are named by their minor number. */
enum { OLDEST_MINOR = KUBERNETES_MINOR - 3 };

enum feature {
    FEATURE_NONE, /* always enabled */
#define GATE(name, ...) FEATURE_##name,
#include "common/program/feature_gates.def"
#undef GATE
    FEATURE_COUNT
};

extern struct feature_flags {
    char *version, *gates;
    char *gates_of_file; /* of a configuration file; `gates` overrides them one by one */
    bool keeps_patch;    /* for tests: 1.35.4 is reported as such, and not as 1.35.0 */
} feature_flags;

#define FEATURE_FLAGS                                                                              \
    {"emulated-version", FLAG_STRING, &feature_flags.version,                                      \
     "Kubernetes version to behave as, such as 1.35: the newest or one of the three before it"},   \
    {                                                                                              \
        "feature-gates", FLAG_STRINGS, &feature_flags.gates,                                       \
            "Kubernetes' feature gates, as comma-separated NAME=true or NAME=false"                \
    }

/* Applies feature_flags, before any thread starts. Logs a warning about the gates that cannot do
 * what they say. */
bool features_configure(struct error **err);

/* Reads "1.35", also with "kube=" or "v" before it, or a patch version after it. Returns the minor
 * version, or 0 with an error if Skiff does not emulate it. */
int emulated_version_parse(const char *text, struct error **err);
int emulated_minor(void);
const char *emulated_version(void); /* "v1.35.0" */
/* Is the emulated version this one or a later one? 0 is never reached. */
bool version_reached(int since);

bool feature_enabled(enum feature feature);
const char *feature_name(enum feature feature);
/* Does Skiff lack what this gate turns on? */
bool feature_is_missing(enum feature feature);
/* Appends the metric kubernetes_feature_enabled, if features_configure() has been called. */
void features_write_metrics(struct buf *out);
