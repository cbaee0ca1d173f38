/* Each request has a thread of its own, so a request that hangs does not delay the next. There are
 * enough slots for all that can be under way before the first times out. The results go into a
 * log, from which outage.c computes the downtime. */
#include "tools/skiff/chaos/monitor.h"
#include "common/base/mem.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"
#include "common/http/libcurl.h"

enum { TIMEOUT_MS = 5000, QUIET_MS = 1500, SLOTS = 64 };

struct request {
    struct monitor *monitor;
    int64_t began_ms; /* 0 if the slot is free */
};

struct monitor {
    const struct test_cluster *cluster;
    const char *url; /* NULL for the API */
    const struct libcurl *curl;
    pthread_t thread;

    pthread_mutex_t lock;
    bool is_stopping;
    struct request requests[SLOTS];
    int64_t success_ms, failure_ms; /* the latest */
    struct outage_log log;
};

static size_t discard_body(const char *bytes, size_t size, size_t count, void *userdata)
{
    (void)bytes, (void)userdata;
    return size * count;
}

static bool ask_url(const struct monitor *monitor, struct error **err)
{
    const struct libcurl *curl = monitor->curl;
    CURL *easy = curl->easy_init();
    curl->easy_setopt(easy, CURLOPT_URL, monitor->url);
    curl->easy_setopt(easy, CURLOPT_USERAGENT, "skiff-chaos");
    curl->easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
    curl->easy_setopt(easy, CURLOPT_NOPROXY, "*");
    curl->easy_setopt(easy, CURLOPT_TIMEOUT_MS, (long)TIMEOUT_MS * monitor->cluster->slowness);
    curl->easy_setopt(easy, CURLOPT_WRITEFUNCTION, discard_body);
    /* It sends no secret, and a test cluster's certificates are seldom from a known CA. */
    curl->easy_setopt(easy, CURLOPT_SSL_VERIFYPEER, 0L);
    curl->easy_setopt(easy, CURLOPT_SSL_VERIFYHOST, 0L);
    CURLcode result = curl->easy_perform(easy);
    long status = 0;
    curl->easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &status);
    curl->easy_cleanup(easy);
    if (result != CURLE_OK)
        error_setf(err, "%s", curl->easy_strerror(result));
    else if (status >= 400)
        error_setf(err, "status %ld", status);
    return result == CURLE_OK && status < 400;
}

/* A list without a resource version needs the store's majority. */
static bool ask_api(const struct monitor *monitor, struct error **err)
{
    cleanup_json cJSON *list =
        kube_request_timeout(monitor->cluster->client, "GET", "/api/v1/namespaces?limit=1", NULL,
                             NULL, TIMEOUT_MS * monitor->cluster->slowness, err);
    return list != NULL;
}

static void *send_request(void *argument)
{
    struct request *request = argument;
    struct monitor *monitor = request->monitor;
    cleanup_error struct error *err = NULL;
    bool has_succeeded = monitor->url ? ask_url(monitor, &err) : ask_api(monitor, &err);
    pthread_mutex_lock(&monitor->lock);
    int64_t now = time_monotonic_ms();
    outage_log_add(&monitor->log, request->began_ms, now,
                   has_succeeded ? NULL : error_message(err));
    *(has_succeeded ? &monitor->success_ms : &monitor->failure_ms) = now;
    request->began_ms = 0;
    pthread_mutex_unlock(&monitor->lock);
    return NULL;
}

/* Under the lock. */
static bool has_request_from(const struct monitor *monitor, int64_t before_ms)
{
    for (const struct request *r = monitor->requests; r < monitor->requests + SLOTS; r++)
        if (r->began_ms && r->began_ms < before_ms)
            return true;
    return false;
}

static void *send_requests(void *argument)
{
    struct monitor *monitor = argument;
    for (bool goes_on = true; goes_on;
         time_sleep_ms((int64_t)OUTAGE_INTERVAL_MS * monitor->cluster->slowness)) {
        pthread_mutex_lock(&monitor->lock);
        struct request *request = monitor->requests;
        while (request < monitor->requests + SLOTS && request->began_ms)
            request++;
        if (!monitor->is_stopping && request < monitor->requests + SLOTS) {
            *request = (struct request){monitor, time_monotonic_ms()};
            if (!thread_start_detached(send_request, request, NULL))
                request->began_ms = 0;
        }
        goes_on = !monitor->is_stopping || has_request_from(monitor, INT64_MAX);
        pthread_mutex_unlock(&monitor->lock);
    }
    return NULL;
}

static struct monitor *start(struct monitor settings, struct error **err)
{
    struct monitor *monitor = mem_dup(&settings, sizeof settings);
    pthread_mutex_init(&monitor->lock, NULL);
    monitor->log = (struct outage_log){.slowness = monitor->cluster->slowness,
                                       .since_ms = time_monotonic_ms()};
    if (thread_start(&monitor->thread, send_requests, monitor))
        return monitor;
    error_setf(err, "cannot start a thread");
    free(monitor);
    return NULL;
}

struct monitor *monitor_start_api(const struct test_cluster *cluster, struct error **err)
{
    return start((struct monitor){.cluster = cluster}, err);
}

struct monitor *monitor_start_probe(const struct test_cluster *cluster, const char *url,
                                    struct error **err)
{
    const struct libcurl *curl = libcurl_load(err);
    return curl ? start((struct monitor){.cluster = cluster, .url = url, .curl = curl}, err) : NULL;
}

void monitor_reset(struct monitor *monitor)
{
    if (!monitor)
        return;
    pthread_mutex_lock(&monitor->lock);
    outage_log_restart(&monitor->log, time_monotonic_ms());
    pthread_mutex_unlock(&monitor->lock);
}

struct outage monitor_read(struct monitor *monitor)
{
    if (!monitor)
        return (struct outage){0};
    pthread_mutex_lock(&monitor->lock);
    struct outage outage = outage_log_sum_up(&monitor->log, time_monotonic_ms());
    pthread_mutex_unlock(&monitor->lock);
    return outage;
}

bool monitor_is_quiet(struct monitor *monitor, int64_t since_ms)
{
    if (!monitor)
        return true;
    pthread_mutex_lock(&monitor->lock);
    bool is_quiet = !has_request_from(monitor, since_ms) && monitor->success_ms > since_ms &&
                    monitor->success_ms - monitor->failure_ms >= QUIET_MS;
    pthread_mutex_unlock(&monitor->lock);
    return is_quiet;
}

void monitor_stop(struct monitor *monitor)
{
    if (!monitor)
        return;
    pthread_mutex_lock(&monitor->lock);
    monitor->is_stopping = true;
    pthread_mutex_unlock(&monitor->lock);
    pthread_join(monitor->thread, NULL);
    pthread_mutex_destroy(&monitor->lock);
    outage_log_clear(&monitor->log);
    free(monitor);
}
