#include "skiff/temporary/faults.h"
#include <fcntl.h>
#include <inttypes.h>
#include <sys/stat.h>
#include "common/base/mem.h"
#include "common/base/number.h"
#include "common/base/timefmt.h"
#include "common/testing/fault_rules.h"
#include "common/testing/variables.h"

enum { SHOWN_FAULTS = 20, RANDOM_SEEDS = 1000000 };

static bool prepare_log(struct temporary_faults *faults, const char *path, struct error **err)
{
    struct stat status;
    cleanup_close int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0666);
    if (fd < 0 || fstat(fd, &status) != 0 ||
        (S_ISREG(status.st_mode) && !(faults->log = realpath(path, NULL))))
        error_set_errno(err, errno, "open %s", path);
    else if (!faults->log)
        error_setf(err, "--fault-log must name a regular file; --verbose prints the faults");
    else
        faults->log_start = status.st_size;
    return faults->log != NULL;
}

bool temporary_faults_read(struct temporary_faults *faults, const char *setting, const char *seed,
                           const char *log, struct error **err)
{
    faults->rules = fault_rules_read(setting, err);
    struct fault_rules *rules = faults->rules ? fault_rules_parse(faults->rules, NULL, err) : NULL;
    if (!rules) {
        error_wrap(err, "--faults %s", setting);
        return false;
    }
    fault_rules_free(rules);
    faults->seed = time_now_micros() % RANDOM_SEEDS;
    if (seed && !number_parse(seed, 0, INT64_MAX, &faults->seed)) {
        error_setf(err, "--seed must be a whole number, and not negative");
        return false;
    }
    return !log || prepare_log(faults, log, err);
}

bool temporary_faults_install(struct temporary_faults *faults,
                              const struct temporary_directory *directory, cJSON *variables,
                              struct error **err)
{
    cleanup_free char *path = mem_printf("%s/faults.yaml", directory->path),
                      *seed = mem_printf("%" PRId64, faults->seed);
    if (!faults->log)
        faults->log = mem_printf("%s/faults.log", directory->path);
    json_set_str(variables, VARIABLE_FAULTS, path);
    json_set_str(variables, VARIABLE_SEED, seed);
    json_set_str(variables, VARIABLE_FAULT_LOG, faults->log);
    return temporary_directory_write(directory, "faults", ".yaml", faults->rules, err);
}

void temporary_faults_report(const struct temporary_faults *faults, bool has_failed)
{
    char *last[SHOWN_FAULTS] = {0};
    cleanup_free char *line = NULL;
    size_t count = 0, capacity = 0;
    cleanup_fclose FILE *log = fopen(faults->log, "re");
    if (!log || fseeko(log, faults->log_start, SEEK_SET) != 0) {
        fprintf(stderr, "skiff: cannot read the faults of --seed %" PRId64 " from %s\n",
                faults->seed, faults->log);
        return;
    }
    for (; getline(&line, &capacity, log) > 0; count++) {
        free(last[count % SHOWN_FAULTS]);
        last[count % SHOWN_FAULTS] = mem_strdup(line);
    }
    fprintf(stderr, "skiff: the command %s under %zu fault%s, with --seed %" PRId64 "%s\n",
            has_failed ? "failed" : "passed", count, count == 1 ? "" : "s", faults->seed,
            !has_failed || !count  ? ""
            : count > SHOWN_FAULTS ? ". The last were:"
                                   : ":");
    for (size_t i = count; i < count + SHOWN_FAULTS; i++) {
        if (has_failed && last[i % SHOWN_FAULTS])
            fprintf(stderr, "  %s", last[i % SHOWN_FAULTS]);
        free(last[i % SHOWN_FAULTS]);
    }
}

void temporary_faults_clear(struct temporary_faults *faults)
{
    free(faults->rules);
    free(faults->log);
}
