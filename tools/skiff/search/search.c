/* The test first runs without faults, which also shows how long it usually takes. It does so again
 * after each failure, so that a flaky test or a damaged application is not blamed on the faults.
 * A failure that does not shrink to something reliable is kept while further seeds are tried. */
#include "tools/skiff/search/search.h"
#include <inttypes.h>
#include <string.h>
#include "common/base/mem.h"
#include "common/base/shell_quote.h"
#include "common/base/timefmt.h"
#include "common/testing/rule_file.h"
#include "tools/skiff/base/files.h"
#include "tools/skiff/search/reduction.h"

enum {
    RANDOM_SEEDS = 1000000,
    PROGRESS_MS = 5000,
    PROGRESS_LINES_MAX = 30,
    REDUCTIONS_MAX = 3,
    DESCRIBED_MAX = 4,
    /* A command has hung after this many times its usual time, and a minute. */
    HANG_FACTOR = 10,
    HANG_EXTRA_MS = 60000,
};

struct search {
    struct trials trials;
    const struct search_options *options;
    int64_t began_ms, reported_ms, passed_seeds, faults;
    int status, reductions; /* of the failures so far */
    int64_t failed_seed;
    struct reduction best;
    struct buf failure_log;
};

int64_t search_random_seed(void)
{
    return time_now_micros() % RANDOM_SEEDS;
}

static const char *plural(int64_t count)
{
    return count == 1 ? "" : "s";
}

/* Returns the exit status, which is 0 also if the trials have ended. */
static int run_without_faults(struct trials *trials)
{
    cleanup_json cJSON *none = cJSON_CreateArray();
    cleanup_outcome struct outcome outcome = {0};
    if (!trials_run(trials, none, &outcome))
        return 0;
    trials_say("without faults it %s in %.1f s", outcome.status ? "fails" : "passes",
               (double)trials->last_ms / 1000);
    return outcome.status;
}

static void keep_log(struct search *search)
{
    buf_free(&search->failure_log);
    search->failure_log = search->trials.failure_log;
    search->trials.failure_log = (struct buf){0};
}

/* Returns whether more seeds should be tried. */
static bool examine_failure(struct search *search, const struct outcome *failure)
{
    struct trials *trials = &search->trials;
    int count = cJSON_GetArraySize(failure->faults);
    trials_say("seed %" PRId64 " fails under %d fault%s", trials->seed, count, plural(count));
    if (!search->best.rules) {
        search->status = failure->status;
        search->failed_seed = trials->seed;
        keep_log(search);
    }
    if (run_without_faults(trials)) {
        trials_say("the faults cannot be shrunk. %s", trials->experiment->damage_advice);
        return false;
    }
    struct reduction found = reduce_failure(trials, failure, search->options->budget_ms);
    if (!found.rules && !trials->final_status)
        trials_say("the failure did not come again");
    reduction_keep_better(&search->best, found);
    if (search->best.rules && search->best.seed == trials->seed && trials->failure_log.len) {
        search->status = failure->status;
        keep_log(search);
    }
    return !reduction_is_reliable(&search->best) && ++search->reductions < REDUCTIONS_MAX;
}

static bool try_seed(struct search *search)
{
    cleanup_outcome struct outcome outcome = {0};
    if (!trials_run(&search->trials, NULL, &outcome))
        return false;
    if (outcome.status)
        return examine_failure(search, &outcome);
    search->passed_seeds++;
    search->faults += cJSON_GetArraySize(outcome.faults);
    int64_t now = time_monotonic_ms();
    int64_t quiet_ms = now - search->reported_ms;
    if (quiet_ms >= PROGRESS_MS && quiet_ms >= search->options->budget_ms / PROGRESS_LINES_MAX) {
        search->reported_ms = now;
        trials_say("%" PRId64 " seed%s passed, after %" PRId64 " of %" PRId64 " s",
                   search->passed_seeds, plural(search->passed_seeds),
                   (now - search->began_ms) / 1000, search->options->budget_ms / 1000);
    }
    return true;
}

static char *describe_rules(const struct search *search)
{
    struct buf text = {0};
    int count = cJSON_GetArraySize(search->best.rules);
    buf_adds(&text, "It fails when ");
    for (int i = 0; i < count && i < DESCRIBED_MAX; i++) {
        buf_adds(&text, i ? ", and " : "");
        search->trials.experiment->describe(cJSON_GetArrayItem(search->best.rules, i), &text);
    }
    if (count > DESCRIBED_MAX)
        buf_printf(&text, ", with %d more faults", count - DESCRIBED_MAX);
    buf_addc(&text, '.');
    return buf_take(&text);
}

static char *choose_path(const struct search *search)
{
    if (search->options->path)
        return mem_strdup(search->options->path);
    char *path = mem_printf("faults-%" PRId64 ".yaml", search->best.seed);
    for (int number = 2; access(path, F_OK) == 0; number++) {
        free(path);
        path = mem_printf("faults-%" PRId64 "-%d.yaml", search->best.seed, number);
    }
    return path;
}

static void report_rules(const struct search *search, struct error **err)
{
    cleanup_free char *sentence = describe_rules(search), *path = choose_path(search);
    cleanup_free char *rules = rule_file_print(search->best.rules, search->best.seed);
    cleanup_free char *text = mem_printf("# %s\n%s", sentence, rules);
    trials_say("%s", sentence);
    if (!buf_write_file_atomic(path, text, strlen(text), 0644, err)) {
        fputs(rules, stderr);
        return;
    }
    if (search->best.runs)
        trials_say("%s reproduced the failure %d time%s in %d. To run it:", path,
                   search->best.failures, plural(search->best.failures), search->best.runs);
    else
        trials_say("%s has the fewest faults so far. To run it:", path);
    cleanup_free char *quoted = shell_quote(path);
    fprintf(stderr, "  %s --faults %s%s\n", search->options->command_start, quoted,
            search->options->command_end);
}

static int report(struct search *search, struct error **err)
{
    const struct trials *trials = &search->trials;
    fwrite(buf_str(&search->failure_log), 1, search->failure_log.len, stderr);
    if (search->best.rules)
        report_rules(search, err);
    else if (search->status)
        trials_say("it has failed with --seed %" PRId64
                   ", but no rules were found that repeat that",
                   search->failed_seed);
    else if (search->passed_seeds)
        trials_say("no failure in %" PRId64 " seed%s from %" PRId64 ", under %" PRId64 " fault%s",
                   search->passed_seeds, plural(search->passed_seeds), search->options->first_seed,
                   search->faults, plural(search->faults));
    if (trials->error && !*err)
        error_setf(err, "%s", error_message(trials->error));
    if (trials->final_status || search->status)
        return trials->final_status ? trials->final_status : search->status;
    return search->faults ? 0 : STATUS_NOT_TESTED;
}

int search_run(const struct experiment *experiment, const struct search_options *options,
               struct error **err)
{
    struct search search = {.trials = {.experiment = experiment,
                                       .seed = options->first_seed,
                                       .shows_output = options->shows_output},
                            .options = options};
    struct trials *trials = &search.trials;
    int status = trials_begin(trials, err) ? run_without_faults(trials) : STATUS_NOT_TESTED;
    if (status) {
        fwrite(buf_str(&trials->failure_log), 1, trials->failure_log.len, stderr);
        trials_say("the test must pass without faults before a search can mean anything");
    } else {
        experiment->command->limit_ms = HANG_FACTOR * trials->last_ms + HANG_EXTRA_MS;
        search.began_ms = search.reported_ms = time_monotonic_ms();
        while (try_seed(&search) && time_monotonic_ms() - search.began_ms < options->budget_ms)
            trials->seed = trials->seed < INT64_MAX ? trials->seed + 1 : 0;
        status = report(&search, err);
    }
    cJSON_Delete(search.best.rules);
    buf_free(&search.failure_log);
    trials_end(trials);
    return status;
}
