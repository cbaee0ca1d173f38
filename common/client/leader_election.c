/* One thread tries to acquire the Lease, then renews it until it is stopped, another holder appears
 * or the renew deadline passes; it never campaigns a second time. Updates carry the resourceVersion
 * last seen, so only one of two candidates wins.
 * An adaptive lease can be shorter than the renew deadline. Its holder then outlives it, but writes
 * nothing (write_gate.h) until a renewal has shown that nobody took over.
 * https://kubernetes.io/docs/concepts/architecture/leases/#leader-election */
#include "common/client/leader_election.h"
#include <fcntl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>
#include "common/json/json.h"
#include "common/base/adaptive_timeout.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/client/kube_client_internal.h"
#include "common/client/recorder.h"
#include "common/trace/span_export.h"
#include "common/base/text.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"
#include "common/client/retry.h"

/* Every renewal is a flush to the store's disk. A leader without rivals may renew later, and
 * its lease and deadline are longer by the same time. Rivals announce themselves in an annotation,
 * which the leader removes now and then to see whether they are still there. */
#define RIVAL_ANNOTATION "skiff.io/has-rival"
#define FORGET_RIVAL_MS  600000
#define RENEWAL_TICK_MS  10000 /* then, the Leases of a machine share a commit of its file system */

#define SHORTEST_LEASE_MS 3000 /* see safe_ms() */
#define LEASE_TIMEOUTS    3    /* an adaptive lease, in adaptive time-outs of a renewal */
#define LAST_CHANCE_MS    1000 /* see may_take_over() */

struct leader_election {
    struct kube_client *client;
    char *ns, *name, *identity, *path, *collection;
    struct recorder *recorder; /* NULL: nobody is told */
    int lease_duration_ms, renew_deadline_ms, retry_period_ms;
    void (*started)(void *);
    void (*lost)(void *);
    void *userdata;
    pthread_t thread;
    bool running;
    pthread_mutex_t lock;
    pthread_cond_t wake;
    bool stop;
    atomic_bool leader;
    /* The thread's own: the lease as last seen, and since when it has looked like that. */
    cJSON *observed;
    int64_t observed_ms;
    unsigned seed;
    int alone_extra_ms;
    int extra_ms;           /* 0 or alone_extra_ms, for the next renewal */
    int64_t rival_since_ms; /* when the annotation was first seen; 0 if it is absent */
    int64_t alone_since_ms;
    int min_lease_ms;      /* 0: the lease is not adaptive */
    int lease_ms;          /* for the next renewal, without extra_ms; whole seconds if adaptive */
    int64_t rival_seen_ms; /* when the annotation was last seen; 0: never */
    struct adaptive_timeout renewals;
    int64_t last_chance_ms;  /* the end of the holder's; 0: it has not been given one */
    struct write_gate *gate; /* NULL: writes are not guarded */
    int64_t safe_until_ms;   /* by the gate's clock */
};

/* Whoever sets this variable promises that only one candidate with this name runs at a time. */
static const char *instance_name(void)
{
    const char *name = getenv("SKIFF_LEADER_INSTANCE");
    return name && *name ? name : NULL;
}

/* A holder with our instance's name has ended, so there is no need to wait for its lease. */
static bool is_predecessor(const char *holder)
{
    const char *rest = instance_name() ? text_after(holder, instance_name()) : NULL;
    return rest && *rest == '_';
}

char *leader_election_identity(void)
{
    char host[256] = "unknown";
    gethostname(host, sizeof(host) - 1);
    unsigned char u[16];
    if (getrandom(u, sizeof(u), 0) != sizeof(u)) {
        int64_t now = time_now_micros() ^ ((int64_t)getpid() << 40);
        memcpy(u, &now, sizeof(now));
        memset(u + 8, 0, 8);
    }
    char uuid[37];
    uuid_text(u, uuid);
    return mem_printf("%s_%s", instance_name() ? instance_name() : host, uuid);
}

/* Takes the lease document. The clock starts anew when holder or renewal differ from what was seen before. */
static void observe(struct leader_election *e, cJSON *lease)
{
    if (!e->observed || !json_equal(json_get(e->observed, "spec"), json_get(lease, "spec"))) {
        e->observed_ms = time_monotonic_ms();
        e->last_chance_ms = 0;
    }
    cJSON_Delete(e->observed);
    e->observed = lease;
}

static bool has_rival(const cJSON *lease)
{
    return json_get(json_path(lease, "metadata.annotations"), RIVAL_ANNOTATION) != NULL;
}

/* The annotation's value is the time, so that each announcement is a write to the store. */
static bool announce_rival(struct leader_election *e, int64_t deadline_ms)
{
    int64_t timeout_ms = deadline_ms - time_monotonic_ms();
    if (timeout_ms < 1)
        return false;
    char now[TIME_TEXT_MAX];
    cleanup_json cJSON *lease = json_dup(e->observed);
    json_map_set_str(json_ensure_object(lease, "metadata.annotations"), RIVAL_ANNOTATION,
                     time_format_micro(time_now_micros(), now));
    cleanup_error struct error *err = NULL;
    cleanup_json cJSON *answer = kube_request_urgent(e->client, "PUT", e->path, lease, (int)timeout_ms, &err);
    return answer != NULL;
}

/* When another's lease ends, unless it is renewed. */
static int64_t expiry_ms(const struct leader_election *e)
{
    return e->observed_ms + json_int(e->observed, "spec.leaseDurationSeconds", 0) * 1000;
}

/* A holder cannot renew while the store accepts no writes. So before a short lease ends, a candidate
 * tries a write of its own, and gives the holder a last chance from the time when that succeeded. */
static bool may_take_over(struct leader_election *e, int64_t deadline_ms)
{
    int64_t began_ms = time_monotonic_ms();
    if (e->min_lease_ms && !e->last_chance_ms && began_ms >= expiry_ms(e) - LAST_CHANCE_MS) {
        if (announce_rival(e, deadline_ms)) {
            int64_t now = time_monotonic_ms();
            e->last_chance_ms = now + MIN(MAX(2 * (now - began_ms), LAST_CHANCE_MS), e->lease_duration_ms);
        }
        return false;
    }
    if (began_ms >= MAX(expiry_ms(e), e->last_chance_ms))
        return true;
    if ((e->alone_extra_ms || e->min_lease_ms) && !has_rival(e->observed))
        announce_rival(e, deadline_ms);
    return false;
}

static bool is_lease_short(const struct leader_election *e)
{
    return e->min_lease_ms && e->rival_seen_ms && time_monotonic_ms() - e->rival_seen_ms <= e->lease_duration_ms;
}

static int wanted_lease_ms(const struct leader_election *e)
{
    if (!is_lease_short(e))
        return e->lease_duration_ms;
    int ms = MAX(LEASE_TIMEOUTS * adaptive_timeout_ms(&e->renewals, 0), e->min_lease_ms);
    return MIN((ms + 999) / 1000 * 1000, e->lease_duration_ms);
}

static void choose_pace(struct leader_election *e, cJSON *lease)
{
    int64_t now = time_monotonic_ms();
    bool rival = has_rival(lease), leads = atomic_load(&e->leader);
    if (rival)
        e->rival_seen_ms = now;
    if (rival || !leads)
        e->alone_since_ms = now;
    if (!rival || !e->rival_since_ms)
        e->rival_since_ms = rival ? now : 0;
    /* A new leader may be the only candidate that is left. */
    if (rival && (now - e->rival_since_ms > FORGET_RIVAL_MS || (e->min_lease_ms && !leads)))
        cJSON_DeleteItemFromObjectCaseSensitive(json_path(lease, "metadata.annotations"), RIVAL_ANNOTATION);
    e->extra_ms = now - e->alone_since_ms > e->lease_duration_ms ? e->alone_extra_ms : 0;
    e->lease_ms = wanted_lease_ms(e);
}

static void fill_spec(struct leader_election *e, cJSON *lease, bool same_holder)
{
    choose_pace(e, lease);
    char now[TIME_TEXT_MAX];
    time_format_micro(time_now_micros(), now);
    json_set_str(lease, "spec.holderIdentity", e->identity);
    json_set_int(lease, "spec.leaseDurationSeconds", (e->lease_ms + e->extra_ms + 999) / 1000);
    json_set_str(lease, "spec.renewTime", now);
    if (!same_holder) {
        json_set_str(lease, "spec.acquireTime", now);
        json_set_int(lease, "spec.leaseTransitions", json_int(lease, "spec.leaseTransitions", -1) + 1);
    }
}

/* How long after sending a renewal nobody else can lead. client-go compares renewal times in whole
 * seconds, so its candidates may count from up to a second earlier. */
static int safe_ms(const struct leader_election *e)
{
    return e->extra_ms + (e->lease_ms < e->lease_duration_ms ? e->lease_ms * 3 / 5 : e->renew_deadline_ms);
}

static void set_safe_until(struct leader_election *e, int64_t until_ms)
{
    e->safe_until_ms = until_ms;
    if (e->gate)
        write_gate_open_until(e->gate, until_ms);
}

/* Writes a lease that fill_spec() has made ours. */
static bool write_lease(struct leader_election *e, bool exists, const cJSON *lease, int64_t deadline_ms,
                        struct error **err)
{
    int64_t until_ms = write_gate_now_ms() + safe_ms(e), left = deadline_ms - time_monotonic_ms();
    if (until_ms < e->safe_until_ms) /* a shorter lease may be stored even if no answer comes */
        set_safe_until(e, until_ms);
    cJSON *answer = kube_request_urgent(e->client, exists ? "PUT" : "POST", exists ? e->path : e->collection,
                                        lease, left > 1 ? (int)left : 1, err);
    if (!answer)
        return false;
    observe(e, answer);
    /* The fence makes each write to the store a little longer, and a leader without rivals needs none. */
    const char *revision = e->extra_ms ? "0" : json_str_or(answer, "metadata.resourceVersion", "0");
    if (e->gate)
        write_gate_set_revision(e->gate, strtoull(revision, NULL, 10));
    set_safe_until(e, until_ms);
    return true;
}

/* One attempt to take or renew the lease, within timeout_ms. True when it is ours. */
static bool try_acquire(struct leader_election *e, int timeout_ms)
{
    int64_t deadline = time_monotonic_ms() + timeout_ms;
    cleanup_error struct error *err = NULL;
    bool ours = e->observed && !strcmp(json_str_or(e->observed, "spec.holderIdentity", ""), e->identity);
    /* As leader we know the lease: renew without reading it first. */
    if (ours && atomic_load(&e->leader)) {
        cleanup_json cJSON *lease = json_dup(e->observed);
        fill_spec(e, lease, true);
        if (write_lease(e, true, lease, deadline, &err))
            return true;
        if (err->code != 409 && err->code != 404) {
            log_debug(2, "Cannot renew the lease", "lease", e->name, "error", err->message);
            return false;
        }
        error_free(err);
        err = NULL;
    }
    int left = (int)(deadline - time_monotonic_ms());
    cJSON *seen = kube_request_urgent(e->client, "GET", e->path, NULL, left > 1 ? left : 1, &err);
    if (!seen && err->code != 404) {
        log_debug(2, "Cannot read the lease", "lease", e->name, "error", err->message);
        return false;
    }
    bool exists = seen != NULL;
    cleanup_json cJSON *lease = NULL;
    if (exists) {
        observe(e, seen);
        const char *holder = json_str_or(seen, "spec.holderIdentity", "");
        ours = !strcmp(holder, e->identity);
        if (!ours && atomic_load(&e->leader))
            return false; /* even if it is free again: another has led meanwhile */
        if (*holder && !ours && !is_predecessor(holder) && !may_take_over(e, deadline))
            return false;
        lease = json_dup(seen);
        fill_spec(e, lease, ours);
    } else {
        lease = cJSON_CreateObject();
        json_set_str(lease, "apiVersion", "coordination.k8s.io/v1");
        json_set_str(lease, "kind", "Lease");
        json_set_str(lease, "metadata.name", e->name);
        json_set_str(lease, "metadata.namespace", e->ns);
        fill_spec(e, lease, false);
    }
    error_free(err);
    err = NULL;
    if (write_lease(e, exists, lease, deadline, &err))
        return true;
    log_debug(2, "Cannot take the lease", "lease", e->name, "error", err->message);
    return false;
}

/* Waits; false when asked to stop. */
static bool pause_ms(struct leader_election *e, int64_t ms)
{
    int64_t until = time_monotonic_ms() + ms;
    pthread_mutex_lock(&e->lock);
    while (!e->stop && time_monotonic_ms() < until)
        thread_cond_wait_until(&e->wake, &e->lock, until);
    bool stop = e->stop;
    pthread_mutex_unlock(&e->lock);
    return !stop;
}

static void record_leader_event(struct leader_election *e, const char *what)
{
    if (e->recorder)
        recorder_event(e->recorder, e->observed, "Normal", "LeaderElection", "%s %s", e->identity, what);
}

static int64_t candidate_pause_ms(struct leader_election *e, int64_t began_ms)
{
    /* Up to 1.2 times more by chance, as client-go: candidates must not move in step. */
    double jitter = 1.0 + 1.2 * (double)rand_r(&e->seed) / RAND_MAX;
    /* At boot the API comes up a moment later than its clients. */
    if (!e->observed)
        return (int64_t)(retry_pause_when_unreachable(e->client, began_ms, e->retry_period_ms / 8) * jitter);
    if (!e->min_lease_ms)
        return (int64_t)(e->retry_period_ms * jitter);
    int64_t pause = (int64_t)(MIN(e->min_lease_ms / 12, e->retry_period_ms) * jitter);
    int64_t next_step_ms = e->last_chance_ms ? MAX(expiry_ms(e), e->last_chance_ms) : expiry_ms(e) - LAST_CHANCE_MS;
    int64_t left = next_step_ms - time_monotonic_ms();
    return left > 0 && left < pause ? left : pause;
}

/* The apiserver answers from its cache. A late answer only keeps the longer lease for a while. */
static bool has_rival_appeared(struct leader_election *e)
{
    cleanup_error struct error *err = NULL;
    cleanup_free char *cached = mem_printf("%s?resourceVersion=0", e->path);
    cleanup_json cJSON *seen = kube_request_urgent(e->client, "GET", cached, NULL, e->retry_period_ms, &err);
    return has_rival(seen);
}

/* Waits until the next renewal is due; false when asked to stop. */
static bool wait_for_renewal(struct leader_election *e, bool has_renewed)
{
    if (is_lease_short(e)) {
        int pause = !has_renewed ? e->min_lease_ms / 12 : wanted_lease_ms(e) > e->lease_ms ? 0 : e->lease_ms / 3;
        return pause_ms(e, MIN(pause, e->retry_period_ms));
    }
    int64_t due_ms = time_monotonic_ms() + e->retry_period_ms + (has_renewed ? e->extra_ms : 0);
    if (has_renewed && e->extra_ms >= RENEWAL_TICK_MS)
        due_ms -= due_ms % RENEWAL_TICK_MS;
    while (e->min_lease_ms && due_ms - time_monotonic_ms() > 2 * (int64_t)e->retry_period_ms) {
        if (!pause_ms(e, time_until_tick_ms(e->retry_period_ms)))
            return false;
        if (has_rival_appeared(e))
            return true;
    }
    return pause_ms(e, due_ms - time_monotonic_ms());
}

/* One outage at most doubles an adaptive lease, so that it is soon short again. */
static void note_renewal_time(struct leader_election *e, int64_t took_ms)
{
    int lease_ms = is_lease_short(e) ? e->lease_ms : e->min_lease_ms;
    adaptive_timeout_record(&e->renewals, MIN(took_ms, lease_ms / LEASE_TIMEOUTS));
}

static void *acquire_and_renew(void *arg)
{
    struct leader_election *e = arg;
    span_export_set_leader(false);
    log_info("Trying to become leader", "lease", e->name, "identity", e->identity);
    for (int64_t began_ms = time_monotonic_ms(); !try_acquire(e, e->renew_deadline_ms);)
        if (!pause_ms(e, candidate_pause_ms(e, began_ms)))
            return NULL;
    int64_t renewed = e->observed_ms;
    pthread_mutex_lock(&e->lock);
    bool stop = e->stop;
    atomic_store(&e->leader, true);
    pthread_mutex_unlock(&e->lock);
    if (stop)
        return NULL;
    span_export_set_leader(true);
    log_info("Became leader", "lease", e->name, "identity", e->identity);
    record_leader_event(e, "became leader");
    e->started(e->userdata);
    int64_t trying_since = 0;
    for (bool ok = true; wait_for_renewal(e, ok);) {
        int64_t now = time_monotonic_ms(), left = renewed + e->renew_deadline_ms - now;
        if (ok)
            trying_since = now;
        /* An attempt that hangs leaves room for one more before the deadline. */
        int64_t timeout = left > e->renew_deadline_ms / 2 ? e->renew_deadline_ms / 2 : left;
        ok = left > 0 && try_acquire(e, timeout > 1 ? (int)timeout : 1);
        if (ok) {
            note_renewal_time(e, time_monotonic_ms() - trying_since);
            renewed = now + e->extra_ms; /* never later than the next attempt, which may shorten the lease */
            continue;
        }
        const char *holder = json_str_or(e->observed, "spec.holderIdentity", "");
        if (strcmp(holder, e->identity) || time_monotonic_ms() >= renewed + e->renew_deadline_ms) {
            set_safe_until(e, 0);
            atomic_store(&e->leader, false);
            span_export_set_leader(false);
            log_error("Lost leadership", "lease", e->name, "holder", holder);
            e->lost(e->userdata);
            return NULL;
        }
    }
    return NULL;
}

bool leader_election_check_times(int64_t lease_ms, int64_t renew_ms, int64_t retry_ms, struct error **err)
{
    if (lease_ms > renew_ms && renew_ms > retry_ms && retry_ms > 0)
        return true;
    error_setf(err, "leader election needs lease duration > renew deadline > retry period > 0");
    return false;
}

bool leader_election_check_min_lease(int64_t min_ms, int64_t lease_duration_ms, struct error **err)
{
    if (!min_ms || (min_ms >= SHORTEST_LEASE_MS && min_ms <= lease_duration_ms))
        return true;
    error_setf(err, "--leader-elect-min-lease-duration must be 0, or between %ds and --leader-elect-lease-duration",
               SHORTEST_LEASE_MS / 1000);
    return false;
}

struct leader_election *leader_election_start(const struct leader_election_options *o,
                                              void (*started)(void *), void (*lost)(void *), void *userdata)
{
    struct leader_election *e = mem_alloc(sizeof(*e));
    e->client = o->client;
    e->ns = mem_strdup(o->ns);
    e->name = mem_strdup(o->name);
    e->identity = mem_strdup(o->identity);
    e->path = kube_path_new("coordination.k8s.io/v1", "leases", o->ns, o->name, NULL);
    e->collection = kube_path_new("coordination.k8s.io/v1", "leases", o->ns, NULL, NULL);
    e->lease_duration_ms = o->lease_duration_ms;
    e->renew_deadline_ms = o->renew_deadline_ms;
    e->retry_period_ms = o->retry_period_ms;
    e->alone_extra_ms = !o->alone_extra_ms && instance_name() ? LEADER_ALONE_EXTRA_MS : o->alone_extra_ms;
    e->min_lease_ms = o->min_lease_duration_ms;
    e->gate = o->guards_writes ? o->client->gate : NULL;
    if (e->gate)
        write_gate_set_lease(e->gate, o->ns, o->name);
    e->started = started;
    e->lost = lost;
    e->userdata = userdata;
    e->recorder = o->component ? recorder_new(o->client, o->component, NULL) : NULL;
    e->seed = (unsigned)time_now_micros() ^ (unsigned)getpid();
    pthread_mutex_init(&e->lock, NULL);
    thread_cond_init(&e->wake);
    e->running = thread_start(&e->thread, acquire_and_renew, e);
    return e;
}

bool leader_election_is_leader(const struct leader_election *e)
{
    return atomic_load(&e->leader);
}

void leader_election_release(struct leader_election *e)
{
    if (!e)
        return;
    pthread_mutex_lock(&e->lock);
    e->stop = true;
    pthread_cond_broadcast(&e->wake);
    pthread_mutex_unlock(&e->lock);
    if (e->running)
        pthread_join(e->thread, NULL);
    if (atomic_load(&e->leader) && e->observed) {
        cleanup_json cJSON *lease = json_dup(e->observed);
        fill_spec(e, lease, true);
        json_set_str(lease, "spec.holderIdentity", "");
        json_set_int(lease, "spec.leaseDurationSeconds", 1);
        cleanup_error struct error *err = NULL;
        /* The process is stopping. If this takes too long, the lease just expires. */
        cleanup_json cJSON *answer = kube_request_urgent(e->client, "PUT", e->path, lease, 3000, &err);
        if (!answer)
            log_warn("Cannot release the lease", "lease", e->name, "error", error_message(err));
        if (e->gate) { /* for the event; the caller has stopped its work */
            write_gate_set_revision(e->gate, 0);
            write_gate_open_until(e->gate, INT64_MAX);
        }
        record_leader_event(e, "stopped leading");
        if (e->recorder)
            recorder_flush(e->recorder, 1000);
    }
    recorder_free(e->recorder);
    cJSON_Delete(e->observed);
    pthread_mutex_destroy(&e->lock);
    pthread_cond_destroy(&e->wake);
    free(e->ns);
    free(e->name);
    free(e->identity);
    free(e->path);
    free(e->collection);
    free(e);
}
