/* Supervises nginx: a thread starts the master process when it is first needed, waits for its end
 * and starts it again, with backoff.
 * That thread reaps every child of this process. A new nginx has no documents, so each
 * start counts a generation, by which the controller knows to post them all again. */
#include "addons/ingress-controller/nginx.h"
#include <errno.h>
#include <glob.h>
#include <pthread.h>
#include <signal.h>
#include <spawn.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>
#include "common/base/backoff.h"
#include "common/base/buf.h"
#include "common/http/http_client.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"
#include "addons/ingress-controller/key_pair.h"
#include "addons/ingress-controller/listeners.h"

#define RESPAWN_MS      200
#define RESPAWN_MAX_MS  10000
#define POST_TIMEOUT_MS 10000 /* to a local socket; a sync that fails is retried */

struct nginx {
    char *program, *configuration, *run_dir, *socket, *directives;
    char *http_path, *server_path; /* of what nginx_configure() has written */
    struct listeners listeners;
    int wake_fd; /* ends the wait for a first connection */
    struct http_client *http;
    void (*restarted)(void *userdata);
    void *userdata;
    pthread_t supervisor;
    pthread_mutex_t lock;
    pthread_cond_t changed;
    pid_t pid; /* 0 while it does not run */
    bool configured, stopping;
    atomic_bool is_wanted;
    atomic_uint generation;
};

/* Not a member, because the status port still serves after nginx_stop(). */
static atomic_bool is_dormant;

/* After a master that was killed its workers may still be there, with the sockets; they are told to
 * go. */
static void remove_sockets(const struct nginx *n)
{
    cleanup_free char *pattern = mem_printf("%s/*.sock", n->run_dir);
    glob_t found;
    if (glob(pattern, 0, NULL, &found) != 0)
        return;
    for (size_t i = 0; i < found.gl_pathc; i++)
        unlink(found.gl_pathv[i]);
    globfree(&found);
}

/* This process' environment, and which listening socket nginx has already: it looks there in
 * updates of itself. Caller frees the array. */
static char **environment_with(char *listeners)
{
    size_t count = 0, n = 0;
    while (environ[count])
        count++;
    char **all = mem_alloc((count + 2) * sizeof(*all));
    for (size_t i = 0; i < count; i++)
        if (strncmp(environ[i], "NGINX=", 6) != 0)
            all[n++] = environ[i];
    all[n++] = listeners;
    all[n] = NULL;
    return all;
}

/* Returns the process id, or -1. `option` may be NULL. */
static pid_t run_nginx(const struct nginx *n, const char *option)
{
    cleanup_free char *listeners = listeners_variable(&n->listeners);
    cleanup_free char **environment = environment_with(listeners);
    const char *argv[] = {"nginx", "-e", "stderr", "-c", n->configuration, "-g", n->directives, option, NULL};
    pid_t pid = fork();
    if (pid < 0)
        log_error("Cannot start nginx", "err", strerror(errno));
    if (pid != 0)
        return pid;
    sigset_t none;
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
    signal(SIGPIPE, SIG_DFL);
    prctl(PR_SET_PDEATHSIG, SIGTERM);
    setpgid(0, 0);
    listeners_inherit(&n->listeners);
    execve(n->program, (char **)argv, environment);
    _exit(127);
}

static bool spawn(struct nginx *n)
{
    remove_sockets(n);
    pid_t pid = run_nginx(n, NULL);
    if (pid < 0)
        return false;
    pthread_mutex_lock(&n->lock);
    n->pid = pid;
    atomic_fetch_add(&n->generation, 1);
    if (n->stopping) /* nginx_stop() has found no process to end */
        kill(pid, SIGKILL);
    pthread_mutex_unlock(&n->lock);
    log_info("Started nginx", "pid", log_int(pid));
    return true;
}

/* Also reaps what a dead master left behind: in a pod this is process 1. */
static int wait_for_end(pid_t pid)
{
    for (;;) {
        int status;
        pid_t ended = waitpid(-1, &status, 0);
        if (ended == pid)
            return status;
        if (ended < 0 && errno != EINTR)
            return 0;
    }
}

/* False: it is to stop instead. */
static bool wait_until_configured(struct nginx *n)
{
    pthread_mutex_lock(&n->lock);
    while (!n->configured && !n->stopping)
        pthread_cond_wait(&n->changed, &n->lock);
    bool goes_on = !n->stopping;
    pthread_mutex_unlock(&n->lock);
    return goes_on;
}

static bool passes_test(const struct nginx *n)
{
    remove_sockets(n);
    pid_t pid = run_nginx(n, "-qt");
    return pid > 0 && wait_for_end(pid) == 0;
}

/* False: it is to stop instead. An nginx that fails its test is started at once, so that its errors
 * are logged and the pod does not become ready. */
static bool wait_until_needed(struct nginx *n)
{
    pthread_mutex_lock(&n->lock);
    const struct listeners listeners = n->listeners;
    pthread_mutex_unlock(&n->lock);
    if (!atomic_load(&n->is_wanted) && passes_test(n)) {
        atomic_store(&is_dormant, true);
        n->restarted(n->userdata);
        listeners_wait(&listeners, n->wake_fd);
    }
    pthread_mutex_lock(&n->lock);
    bool goes_on = !n->stopping;
    pthread_mutex_unlock(&n->lock);
    if (goes_on)
        atomic_store(&is_dormant, false);
    return goes_on;
}

static void *supervise(void *arg)
{
    struct nginx *n = arg;
    int64_t delay_ms = RESPAWN_MS;
    if (!wait_until_configured(n) || !wait_until_needed(n))
        return NULL;
    for (;;) {
        int64_t began = time_monotonic_ms();
        if (spawn(n)) {
            n->restarted(n->userdata);
            int status = wait_for_end(n->pid);
            kill(-n->pid, SIGQUIT); /* workers without a master: they finish what they have, and
                                       free the ports */
            log_warn("nginx ended", "status",
                     log_int(WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status)));
        }
        delay_ms = time_monotonic_ms() - began > 10000 ? RESPAWN_MS
                                                       : backoff_double(delay_ms, RESPAWN_MAX_MS);
        pthread_mutex_lock(&n->lock);
        n->pid = 0;
        pthread_cond_broadcast(&n->changed);
        int64_t until = time_monotonic_ms() + delay_ms;
        while (!n->stopping && time_monotonic_ms() < until)
            thread_cond_wait_until(&n->changed, &n->lock, until);
        bool stop = n->stopping;
        pthread_mutex_unlock(&n->lock);
        if (stop)
            return NULL;
    }
}

static void nginx_free(struct nginx *n)
{
    pthread_mutex_destroy(&n->lock);
    pthread_cond_destroy(&n->changed);
    http_client_free(n->http);
    listeners_close(&n->listeners);
    if (n->wake_fd >= 0)
        close(n->wake_fd);
    free(n->program);
    free(n->configuration);
    free(n->run_dir);
    free(n->socket);
    free(n->directives);
    free(n->http_path);
    free(n->server_path);
    free(n);
}

/* Writes a file unless it has this text; *changed is set when it hadn't. */
static bool write_changed(const char *path, const char *text, bool *changed, struct error **err)
{
    cleanup_buf struct buf before = {0};
    if (buf_read_file(&before, path, NULL) && !strcmp(buf_str(&before), text))
        return true;
    *changed = true;
    return buf_write_file_atomic(path, text, strlen(text), 0600, err);
}

bool nginx_configure(struct nginx *n, const char *http, const char *server, struct error **err)
{
    bool changed = false;
    if (!write_changed(n->http_path, http, &changed, err) ||
        !write_changed(n->server_path, server, &changed, err))
        return false;
    pthread_mutex_lock(&n->lock);
    if (changed && n->pid) {
        log_info("Reloading the nginx configuration");
        kill(n->pid, SIGHUP);
    }
    if (!n->configured)
        pthread_cond_broadcast(&n->changed);
    n->configured = true;
    pthread_mutex_unlock(&n->lock);
    return true;
}

struct nginx *nginx_start(const struct nginx_options *o, struct error **err)
{
    cleanup_free char *certificate = mem_printf("%s/default.crt", o->run_dir),
                      *key = mem_printf("%s/default.key", o->run_dir);
    if (!key_pair_write_default(certificate, key, err))
        return NULL;
    struct nginx *n = mem_alloc(sizeof(*n));
    n->http = http_client_new(NULL, 0, 0);
    n->program = mem_strdup(o->program);
    n->configuration = mem_strdup(o->configuration);
    n->run_dir = mem_strdup(o->run_dir);
    n->socket = mem_printf("%s/control.sock", o->run_dir);
    n->http_path = mem_printf("%s/http.conf", o->run_dir);
    n->server_path = mem_printf("%s/server.conf", o->run_dir);
    n->directives = mem_printf("daemon off; worker_processes %d;", o->workers);
    n->restarted = o->restarted;
    n->userdata = o->userdata;
    pthread_mutex_init(&n->lock, NULL);
    thread_cond_init(&n->changed);
    n->wake_fd = eventfd(0, EFD_CLOEXEC);
    if (!listeners_open(&n->listeners, err)) {
        nginx_free(n);
        return NULL;
    }
    if (access(n->program, X_OK) < 0) {
        error_set_errno(err, errno, "%s", n->program);
        nginx_free(n);
        return NULL;
    }
    if (n->wake_fd < 0 || !thread_start(&n->supervisor, supervise, n)) {
        error_setf(err, "cannot start a thread");
        nginx_free(n);
        return NULL;
    }
    return n;
}

void nginx_demand(struct nginx *n)
{
    if (!atomic_exchange(&n->is_wanted, true))
        eventfd_write(n->wake_fd, 1);
}

bool nginx_is_dormant(void)
{
    return atomic_load(&is_dormant);
}

unsigned nginx_generation(const struct nginx *n)
{
    return atomic_load(&n->generation);
}

int nginx_tls_listener(const struct nginx *n, bool ipv6)
{
    return n->listeners.fds[ipv6 ? SOCKET_TLS6 : SOCKET_TLS4];
}

bool nginx_post(struct nginx *n, const char *name, const char *json, size_t len, struct error **err)
{
    cleanup_free char *url = mem_printf("http://nginx/configuration/%s", name);
    struct http_request q = {.method = "POST",
                             .url = url,
                             .unix_socket = n->socket,
                             .headers = "Content-Type: application/json\r\n",
                             .body = json,
                             .body_len = len,
                             .timeout_ms = POST_TIMEOUT_MS};
    cleanup_http_response struct http_response r = {0};
    cleanup_error struct error *why = NULL;
    if (!http_exchange(n->http, &q, &r, &why))
        error_setf(err, "giving %s to nginx: %s", name, error_message(why));
    else if (r.status != 204)
        error_setf(err, "giving %s (%zu bytes) to nginx: it answered %d", name, len, r.status);
    return !why && r.status == 204;
}

void nginx_stop(struct nginx *n, int64_t grace_ms)
{
    if (!n)
        return;
    int64_t until = time_monotonic_ms() + grace_ms;
    pthread_mutex_lock(&n->lock);
    n->stopping = true;
    eventfd_write(n->wake_fd, 1);
    listeners_close(&n->listeners); /* else clients would wait there for nobody */
    if (n->pid)
        kill(n->pid, SIGQUIT);
    pthread_cond_broadcast(&n->changed);
    while (n->pid && time_monotonic_ms() < until)
        thread_cond_wait_until(&n->changed, &n->lock, until);
    if (n->pid)
        kill(-n->pid, SIGKILL);
    pthread_mutex_unlock(&n->lock);
    pthread_join(n->supervisor, NULL);
    nginx_free(n);
}
