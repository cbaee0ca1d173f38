/* The part of `skiff test` in injecting faults: it checks the rules, and reports what happened. */
#pragma once
#include "common/json/json.h"
#include "skiff/temporary/directory.h"

struct temporary_faults {
    char *rules; /* their text; NULL without faults */
    int64_t seed;
    char *log;
    off_t log_start; /* what is before it comes from earlier runs */
};

/* `seed` and `log` may be NULL. */
bool temporary_faults_read(struct temporary_faults *faults, const char *setting, const char *seed,
                           const char *log, struct error **err);
/* Writes the rules to the directory, and adds the variables that turn them on. */
bool temporary_faults_install(struct temporary_faults *faults,
                              const struct temporary_directory *directory, cJSON *variables,
                              struct error **err);
/* Prints the seed and the number of faults, and after a failure the last of them. */
void temporary_faults_report(const struct temporary_faults *faults, bool has_failed);
void temporary_faults_clear(struct temporary_faults *faults);
