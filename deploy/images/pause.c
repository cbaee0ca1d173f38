/* Holds a pod's namespaces: sleeps until it is told to end, and reaps what is left to it when pods share a
 * pid namespace. */
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

static void exit_on_signal(int sig)
{
    (void)sig;
    _exit(0);
}

static void reap(int sig)
{
    (void)sig;
    while (waitpid(-1, NULL, WNOHANG) > 0)
        ;
}

int main(void)
{
    sigaction(SIGINT, &(struct sigaction){.sa_handler = exit_on_signal}, NULL);
    sigaction(SIGTERM, &(struct sigaction){.sa_handler = exit_on_signal}, NULL);
    sigaction(SIGCHLD, &(struct sigaction){.sa_handler = reap, .sa_flags = SA_NOCLDSTOP}, NULL);
    for (;;)
        pause();
}
