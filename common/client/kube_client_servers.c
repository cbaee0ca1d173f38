/* One thread decides which API server a client uses. It checks the current server's readiness
 * periodically, and at once when a request fails; only a check notices a server that hangs or is
 * powered off while the client merely watches. If the server is not ready, the thread moves the
 * client to the first other one that is, and interrupts what still waits for the old one. The
 * client stays there until that server fails too. While no other server is known, nothing is
 * sent. */
#include "common/client/kube_client_servers.h"
#include <string.h>
#include <sys/eventfd.h>
#include "common/json/json.h"
#include "common/base/adaptive_timeout.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"
#include "common/linux/host_address.h"

enum {
    CHECK_PERIOD_MS = 2000,
    QUICK_CHECK_MS = 500,    /* the first try of each alternative */
    CHECK_TIMEOUT_MS = 3000, /* at least */
    CHECK_GAP_MS = 200,      /* between two checks, however many requests fail */
    SERVERS_MAX = 64,
};

struct kube_servers {
    char *first_url, *file;
    bool (*is_ready)(void *userdata, const char *url, int timeout_ms, int stop_fd);
    void (*moved)(void *userdata);
    void *userdata;
    bool monitored;
    pthread_t thread;
    int stop_fd;
    struct adaptive_timeout timeout;
    char *own_url; /* was found to have an address of this machine, or NULL */

    pthread_mutex_t lock; /* guards the members below */
    pthread_cond_t changed;
    struct kube_server *current; /* replaced by the monitoring thread only */
    uint64_t checks_started, checks_finished;
    bool check_requested, stopping;
};

static struct kube_server *server_new(const char *url, bool can_move)
{
    struct kube_server *server = mem_alloc(sizeof *server);
    server->references = 1;
    server->url = mem_strdup(url);
    server->abandoned_fd = can_move ? eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK) : -1;
    return server;
}

void kube_server_release(struct kube_server **server)
{
    struct kube_server *released = *server;
    *server = NULL;
    if (!released || atomic_fetch_sub(&released->references, 1) > 1)
        return;
    if (released->abandoned_fd >= 0)
        close(released->abandoned_fd);
    free(released->url);
    free(released);
}

struct kube_server *kube_servers_current(struct kube_servers *s)
{
    pthread_mutex_lock(&s->lock);
    struct kube_server *server = s->current;
    atomic_fetch_add(&server->references, 1);
    pthread_mutex_unlock(&s->lock);
    return server;
}

/* The URL on a line of the file, trimmed in place, or NULL. It must have the scheme of the
 * kubeconfig's server, so that the file cannot make the client send a token without TLS. */
static const char *url_on_line(const struct kube_servers *s, char *line)
{
    line += strspn(line, " \t");
    size_t len = strcspn(line, " \t"), scheme_len = strcspn(s->first_url, ":") + strlen("://");
    while (len && line[len - 1] == '/')
        len--;
    line[len] = '\0';
    return len > scheme_len && strncmp(line, s->first_url, scheme_len) == 0 ? line : NULL;
}

/* The servers other than the current one, in the order in which to try them: the kubeconfig's, then
 * the file's in random order, which spreads the clients of a failed server over the others. */
static cJSON *list_alternatives(const struct kube_servers *s, const char *current)
{
    cJSON *urls = cJSON_CreateArray();
    cleanup_buf struct buf text = {0};
    char *rest = s->file && buf_read_file(&text, s->file, NULL) ? text.data : NULL;
    unsigned seed = (unsigned)time_now_micros();
    for (int count = 0; rest && count < SERVERS_MAX;) {
        const char *url = url_on_line(s, strsep(&rest, "\r\n"));
        if (url && strcmp(url, s->first_url) != 0 && strcmp(url, current) != 0 &&
            !json_has_str(urls, url))
            json_array_insert(urls, rand_r(&seed) % ++count, cJSON_CreateString(url));
    }
    if (strcmp(s->first_url, current) != 0)
        json_array_insert(urls, 0, cJSON_CreateString(s->first_url));
    return urls;
}

bool kube_server_is_local(const char *url)
{
    return strstr(url, "://127.0.0.1:") || strstr(url, "://[::1]:");
}

cJSON *kube_servers_all(const struct kube_servers *s)
{
    return list_alternatives(s, "");
}

static void move_to(struct kube_servers *s, const char *url)
{
    cleanup_kube_server struct kube_server *old = s->current;
    log_info("The API server is not ready; switching to another", "from", old->url, "to", url);
    struct kube_server *next = server_new(url, true);
    pthread_mutex_lock(&s->lock);
    s->current = next;
    atomic_store(&old->abandoned, true);
    pthread_mutex_unlock(&s->lock);
    if (old->abandoned_fd >= 0)
        eventfd_write(old->abandoned_fd, 1);
    s->moved(s->userdata);
}

/* Raises *longest_ms to the time that the check took. */
static bool check_server(struct kube_servers *s, const char *url, int64_t *longest_ms)
{
    int64_t began_ms = time_monotonic_ms();
    int timeout_ms = adaptive_timeout_ms(&s->timeout, CHECK_TIMEOUT_MS);
    bool is_ready = s->is_ready(s->userdata, url, timeout_ms, s->stop_fd);
    int64_t took_ms = time_monotonic_ms() - began_ms;
    if (is_ready)
        adaptive_timeout_record(&s->timeout, took_ms);
    *longest_ms = MAX(*longest_ms, took_ms);
    return is_ready;
}

/* On a cluster's only control plane, the one alternative is the same server at the machine's own
 * address. */
static bool is_only_own_address(struct kube_servers *s, const cJSON *alternatives)
{
    const char *current = s->current->url;
    const char *url = alternatives->child->valuestring, *port = strrchr(url, ':');
    const char *host = strstr(url, "://");
    if (alternatives->child->next || !kube_server_is_local(current) || !host || port <= host ||
        strcmp(port, strrchr(current, ':')) != 0)
        return false;
    if (s->own_url && same_text(url, s->own_url))
        return true;
    host += strspn(host, ":/");
    host += *host == '[';
    cleanup_free char *text = mem_strndup(host, (size_t)(port - host) - (port[-1] == ']'));
    struct address address;
    cleanup_free char *interface =
        address_parse(text, &address) ? host_interface_of(&address, true) : NULL;
    free(s->own_url);
    s->own_url = interface ? mem_strdup(url) : NULL;
    return interface != NULL;
}

static void check_servers(struct kube_servers *s, bool is_requested)
{
    cleanup_json cJSON *alternatives = list_alternatives(s, s->current->url);
    int64_t longest_ms = 0;
    if (!alternatives->child || (!is_requested && is_only_own_address(s, alternatives)) ||
        check_server(s, s->current->url, &longest_ms))
        return;
    /* One of them may be the same dead machine under another address. */
    for (const cJSON *url = alternatives->child; url && alternatives->child->next;
         url = url->next) {
        if (s->is_ready(s->userdata, url->valuestring, QUICK_CHECK_MS, s->stop_fd)) {
            move_to(s, url->valuestring);
            return;
        }
    }
    for (const cJSON *url = alternatives->child; url; url = url->next) {
        if (check_server(s, url->valuestring, &longest_ms)) {
            move_to(s, url->valuestring);
            return;
        }
    }
    /* One silent server is probably dead. If none is ready, they may all be slow. */
    adaptive_timeout_record(&s->timeout, longest_ms);
}

static void *monitor_servers(void *servers)
{
    struct kube_servers *s = servers;
    pthread_mutex_lock(&s->lock);
    while (!s->stopping) {
        bool is_requested = s->check_requested;
        s->check_requested = false;
        s->checks_started++;
        pthread_mutex_unlock(&s->lock);
        check_servers(s, is_requested);
        pthread_mutex_lock(&s->lock);
        s->checks_finished++;
        pthread_cond_broadcast(&s->changed);
        int64_t soon = time_monotonic_ms() + CHECK_GAP_MS,
                regular = time_next_tick_ms(CHECK_PERIOD_MS);
        while (!s->stopping &&
               thread_cond_wait_until(&s->changed, &s->lock, s->check_requested ? soon : regular))
            continue;
    }
    pthread_mutex_unlock(&s->lock);
    return NULL;
}

bool kube_servers_fail_over(struct kube_servers *s, const struct kube_server *failed,
                            int64_t deadline_ms)
{
    if (!s->monitored)
        return false;
    cleanup_json cJSON *alternatives = deadline_ms ? list_alternatives(s, failed->url) : NULL;
    if (!cJSON_GetArraySize(alternatives))
        deadline_ms = 0; /* no check could find another server */
    pthread_mutex_lock(&s->lock);
    /* A check that is already running may have seen the server before it failed. */
    uint64_t awaited = s->checks_started + 1;
    if (s->current == failed && !s->check_requested) {
        s->check_requested = true;
        pthread_cond_broadcast(&s->changed);
    }
    while (deadline_ms && s->current == failed && s->checks_finished < awaited &&
           thread_cond_wait_until(&s->changed, &s->lock, deadline_ms))
        continue;
    bool moved = s->current != failed;
    pthread_mutex_unlock(&s->lock);
    return moved;
}

struct kube_servers *kube_servers_new(const struct kube_servers_options *o)
{
    struct kube_servers *s = mem_alloc(sizeof *s);
    *s = (struct kube_servers){.first_url = mem_strdup(o->first_url),
                               .file = mem_strdup(o->file),
                               .is_ready = o->is_ready,
                               .moved = o->moved,
                               .userdata = o->userdata,
                               .stop_fd = o->file ? eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK) : -1,
                               .lock = PTHREAD_MUTEX_INITIALIZER,
                               .current = server_new(o->first_url, o->file != NULL)};
    thread_cond_init(&s->changed);
    s->monitored = o->file && thread_start(&s->thread, monitor_servers, s);
    if (o->file && !s->monitored)
        log_error("Cannot start the thread that switches between API servers");
    return s;
}

void kube_servers_free(struct kube_servers *s)
{
    if (!s)
        return;
    if (s->monitored) {
        pthread_mutex_lock(&s->lock);
        s->stopping = true;
        pthread_cond_broadcast(&s->changed);
        pthread_mutex_unlock(&s->lock);
        eventfd_write(s->stop_fd, 1);
        pthread_join(s->thread, NULL);
    }
    if (s->stop_fd >= 0)
        close(s->stop_fd);
    kube_server_release(&s->current);
    pthread_cond_destroy(&s->changed);
    pthread_mutex_destroy(&s->lock);
    free(s->first_url);
    free(s->file);
    free(s->own_url);
    free(s);
}
