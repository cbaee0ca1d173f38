#include "etcd-lite/base/damage.h"
#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "common/base/mem.h"
#include "common/base/text.h"

#define VARIABLE   "SKIFF_STORE_DAMAGE="
#define REASON_MAX 1024

static char program[PATH_MAX];
static char assignment[sizeof(VARIABLE) + REASON_MAX] = VARIABLE;
static char **arguments, **environment;
static atomic_bool enabled;

const char *damage_init(char **argv)
{
    const char *reason = NULL;
    size_t n = 0;
    while (environ[n])
        n++;
    environment = mem_alloc((n + 2) * sizeof(char *));
    char **next = environment;
    *next++ = assignment;
    for (size_t i = 0; i < n; i++) {
        if (text_after(environ[i], VARIABLE))
            reason = text_after(environ[i], VARIABLE);
        else
            *next++ = environ[i];
    }
    arguments = argv;
    if (readlink("/proc/self/exe", program, sizeof(program) - 1) < 0)
        *program = '\0';
    return reason;
}

static void on_bus_error(int number)
{
    damage_restart("a data file cannot be read from the disk");
    raise(number);
}

void damage_enable_restart(void)
{
    atomic_store(&enabled, true);
    struct sigaction action = {.sa_handler = on_bus_error, .sa_flags = (int)SA_RESETHAND};
    sigaction(SIGBUS, &action, NULL);
}

void damage_restart(const char *reason)
{
    static atomic_flag restarting = ATOMIC_FLAG_INIT;
    if (!atomic_load(&enabled))
        return;
    while (atomic_flag_test_and_set(&restarting))
        sleep(1); /* until the other thread's execve() ends this one, or fails */
    stpncpy(assignment + strlen(VARIABLE), reason, REASON_MAX);
    sigset_t none, before;
    sigemptyset(&none);
    pthread_sigmask(SIG_SETMASK, &none, &before);
    execve(program, arguments, environment);
    if (errno == EACCES) /* The store's user may not enter the program's directory. */
        execve("/proc/self/exe", arguments, environment);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    atomic_flag_clear(&restarting);
}

bool damage_is_cause(const struct error *e)
{
    int code = e ? e->errno_value : 0;
    return code == 0 || code == ENOENT || code == EIO || code == EBADMSG || code == EUCLEAN;
}
