/* store-simulation: runs schedules in child processes, so that a crash costs only its own seed. */
#include <inttypes.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <sys/wait.h>
#include "common/program/component.h"
#include "tests/chaos/simulation/simulation.h"

#define SEEDS_PER_CHILD 200 /* crashed members leak what shared libraries have allocated */
#define CPU_SECONDS     30  /* for one schedule */

void *__real_mmap(void *address, size_t len, int protection, int flags, int fd, off_t offset);

/* Shared with the children. */
static struct progress {
    int64_t seed, simulated;
    uint64_t fingerprint, counters[COUNTERS];
} * progress;
uint64_t *counters;
static bool slow;

static void run_seeds(int64_t end, bool verbose)
{
    for (; progress->seed < end; progress->seed++) {
        setitimer(ITIMER_VIRTUAL, &(struct itimerval){.it_value.tv_sec = CPU_SECONDS}, NULL);
        schedule_run((uint64_t)progress->seed, slow, verbose);
        progress->fingerprint ^= world.fingerprint;
        progress->simulated += world.now;
    }
}

/* False if a seed has failed; it is then skipped. */
static bool run_child(int64_t end, bool verbose)
{
    pid_t child = fork();
    if (child == 0) {
        run_seeds(end, verbose);
        _exit(0);
    }
    int status = -1;
    if (child < 0 || waitpid(child, &status, 0) < 0)
        perror("cannot run a child process");
    if (status == 0)
        return true;
    if (!WIFEXITED(status) || WEXITSTATUS(status) != VIOLATION_STATUS)
        printf("seed %" PRId64 ": crashed: %s\n", progress->seed,
               WIFSIGNALED(status) ? strsignal(WTERMSIG(status)) : "see above");
    progress->seed++;
    return false;
}

static void print_summary(int64_t schedules, int64_t failed)
{
    static const char *const names[COUNTERS] = {"answered requests",
                                                "faults",
                                                "crashes",
                                                "elections",
                                                "truncated logs",
                                                "saved snapshots",
                                                "installed snapshots",
                                                "membership changes",
                                                "repairs"};
    for (int i = 0; i < COUNTERS; i++)
        printf("%" PRIu64 " %s, ", counters[i], names[i]);
    printf("%" PRId64 " simulated seconds\n", progress->simulated / SECOND);
    printf("%" PRId64 " schedules, %" PRId64 " failed, fingerprint %016" PRIx64 "\n", schedules,
           failed, progress->fingerprint);
}

int main(int argc, char **argv)
{
    int64_t first = 1, count = 1, max_failures = 10, failed = 0;
    bool verbose = false;
    const struct flag flags[] = {
        {"seed", FLAG_INT, &first, "The seed of the first schedule"},
        {"schedules", FLAG_INT, &count, "How many consecutive seeds to run"},
        {"max-failures", FLAG_INT, &max_failures, "Stop when this many schedules have failed"},
        {"slow", FLAG_BOOL, &slow, "Use slow networks, disks and processors throughout"},
        {"trace", FLAG_BOOL, &verbose, "Print faults, logs, Raft messages and answers"},
        {0}};
    cleanup_error struct error *e = NULL;
    if (component_parse_flags(argc, argv, flags, "Runs the store in a simulation.", &e)) {
        if (first < 0 || count < 1 || max_failures < 1 || count > INT64_MAX - first)
            error_setf(&e, "--seed, --schedules or --max-failures is out of range");
    } else if (!e) {
        return 0;
    }
    progress = __real_mmap(NULL, sizeof(*progress), PROT_READ | PROT_WRITE,
                           MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (e || progress == MAP_FAILED) {
        fprintf(stderr, "%s\n", e ? error_message(e) : "out of memory");
        return 2;
    }
    setvbuf(stdout, NULL, _IOLBF, 0);
    counters = progress->counters;
    progress->seed = first;
    for (int64_t left; (left = first + count - progress->seed) > 0 && failed < max_failures;)
        failed += !run_child(progress->seed + MIN(left, SEEDS_PER_CHILD), verbose);
    print_summary(progress->seed - first, failed);
    return failed > 0;
}
