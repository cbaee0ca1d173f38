/* What all controllers run on: shared informers and recorders, and a work queue with worker threads
 * for each. First every controller is set up, then the informers start, and workers only when all
 * caches have synced. A key whose sync fails is queued again with back-off. */
#include "controller-manager/framework/controller.h"
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include "common/json/json.h"
#include "common/json/json_arena.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/pace.h"
#include "common/trace/span_step.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"
#include "common/base/text.h"
#include "controller-manager/framework/cached_fields.h"
#include "controller-manager/framework/accounts.h"
#include "controller-manager/framework/names.h"
#include "controller-manager/framework/objects.h"
#include "controller-manager/framework/creation_pace.h"
#include "controller-manager/framework/steps.h"

enum {
    MAX_INDEXES = 12,
    RETRY_BASE_MS = 5,
    RETRY_MAX_MS = 30000,
    PARALLEL = 4
};

struct shared_informer {
    char *api_version, *resource;
    struct informer *informer;
    const char *indexes[MAX_INDEXES]; /* literals */
    int index_count;
};

struct component_recorder {
    char *component;
    struct recorder *recorder;
};

struct manager {
    struct manager_options options;
    size_t controller_count;
    struct controller *in_setup;
    struct shared_informer *informers; /* unchanging after setup */
    size_t informer_count;
    struct component_recorder *recorders;
    size_t recorder_count;
    pthread_t starter;
    bool started;
    atomic_bool running, stopping;
    struct controller controllers[];
};

void manager_default_options(struct manager_options *o)
{
    *o = (struct manager_options){
        .controllers = "*",
        .node_cidr_mask_size = 24,
        .cluster_signing_duration_ms = (int64_t)365 * 24 * 3600 * 1000,
        .csr_clean_period_ms = 3600000,
        .node_cidr_mask_size_ipv6 = 64,
        .node_monitor_period_ms = 5000,
        .node_monitor_grace_period_ms = 50000,
        .node_startup_grace_period_ms = 60000,
        .node_eviction_rate = 0.1,
        .unhealthy_zone_threshold = 0.55,
        .secondary_eviction_rate = 0.01,
        .large_zone_nodes = 50,
        .terminated_pod_gc_threshold = 12500,
        .pod_gc_period_ms = 20000,
        .pod_gc_quarantine_ms = 40000,
        .force_detach_ms = 360000,
        .namespace_settle_ms = 5000,
        .discovery_period_ms = 30000,
        .autoscaler = {.sync_period_ms = 15000,
                       .downscale_stabilization_ms = 300000,
                       .cpu_initialization_ms = 300000,
                       .initial_readiness_ms = 30000,
                       .tolerance = 0.1},
        .legacy_token_clean_up_ms = (int64_t)365 * 24 * 3600 * 1000,
    };
}

const struct manager_options *manager_config(const struct manager *m)
{
    return &m->options;
}

bool manager_stopping(const struct manager *m)
{
    return atomic_load(&m->stopping);
}

bool manager_running(const struct manager *m)
{
    return atomic_load(&m->running);
}

/* --- shared informers --- */

struct informer *manager_find_informer(struct manager *m, const char *api_version,
                                       const char *resource)
{
    for (size_t i = 0; i < m->informer_count; i++)
        if (strcmp(m->informers[i].api_version, api_version) == 0 &&
            strcmp(m->informers[i].resource, resource) == 0)
            return m->informers[i].informer;
    return NULL;
}

static struct informer *note_need(struct controller *c, struct informer *i, const char *resource)
{
    const char *except = c->type->works_without;
    if (!except || !(same_text(except, "*") || one_of(resource, except))) {
        ARRAY_GROW(c->needed, c->needed_count);
        c->needed[c->needed_count++] = i;
    }
    return i;
}

static struct informer *shared_informer(struct manager *m, const char *api_version,
                                        const char *resource, bool metadata_only)
{
    struct informer *i = manager_find_informer(m, api_version, resource);
    if (i)
        return i;
    struct informer_options options = {.client = m->options.client,
                                       .api_version = api_version,
                                       .resource = resource,
                                       .metadata_only = metadata_only,
                                       .consistent = true,
                                       .optional = true,
                                       .shares_json = true};
    choose_cached_fields(&options);
    i = informer_new(&options);
    ARRAY_GROW(m->informers, m->informer_count);
    m->informers[m->informer_count++] = (struct shared_informer){
        .api_version = mem_strdup(api_version), .resource = mem_strdup(resource), .informer = i};
    return i;
}

struct informer *manager_informer(struct manager *m, const char *api_version, const char *resource)
{
    return note_need(m->in_setup, shared_informer(m, api_version, resource, false), resource);
}

struct informer *manager_metadata_informer(struct manager *m, const char *api_version,
                                           const char *resource)
{
    return note_need(m->in_setup, shared_informer(m, api_version, resource, true), resource);
}

struct informer *manager_informer_at(struct manager *m, size_t i, const char **api_version,
                                     const char **resource)
{
    if (i >= m->informer_count)
        return NULL;
    *api_version = m->informers[i].api_version;
    *resource = m->informers[i].resource;
    return m->informers[i].informer;
}

void manager_index(struct manager *m, struct informer *i, const char *index_name,
                   informer_index_fn *fn)
{
    for (size_t n = 0; n < m->informer_count; n++) {
        struct shared_informer *s = &m->informers[n];
        if (s->informer != i)
            continue;
        for (int x = 0; x < s->index_count; x++)
            if (strcmp(s->indexes[x], index_name) == 0)
                return;
        if (s->index_count == MAX_INDEXES)
            abort(); /* raise MAX_INDEXES */
        s->indexes[s->index_count++] = index_name;
        informer_add_index(i, index_name, fn);
    }
}

struct recorder *manager_recorder(struct manager *m, const char *component)
{
    for (size_t i = 0; i < m->recorder_count; i++)
        if (strcmp(m->recorders[i].component, component) == 0)
            return m->recorders[i].recorder;
    ARRAY_GROW(m->recorders, m->recorder_count);
    struct component_recorder *r = &m->recorders[m->recorder_count++];
    r->component = mem_strdup(component);
    r->recorder = recorder_new(m->in_setup->client, component, NULL);
    return r->recorder;
}

struct controller *manager_controller(struct manager *m, const char *name)
{
    for (size_t i = 0; i < m->controller_count; i++)
        if (strcmp(m->controllers[i].type->name, name) == 0)
            return &m->controllers[i];
    return NULL;
}

void controller_enqueue_object(void *userdata, enum informer_event event,
                               const struct kube_object *old, const struct kube_object *new_object)
{
    struct controller *c = userdata;
    (void)event;
    workqueue_add(c->queue, new_object ? new_object->key : old->key);
}

/* --- life --- */

static int workers_of(const struct controller_type *type, const struct worker_count *counts)
{
    for (; counts && counts->controller; counts++)
        if (!strcmp(counts->controller, type->name))
            return (int)counts->count;
    return type->workers;
}

struct manager *manager_new(const struct manager_options *o,
                            const struct controller_type *const *types)
{
    size_t count = 0;
    while (types[count])
        count++;
    struct manager *m = mem_alloc(sizeof(*m) + count * sizeof(struct controller));
    m->options = *o;
    for (size_t i = 0; i < count; i++) {
        const struct controller_type *type = types[i];
        if (!controller_is_chosen(o->controllers, type->part_of ? type->part_of : type->name))
            continue;
        struct kube_client *own = o->use_service_accounts ? account_client_new(o->client, type) : NULL;
        m->controllers[m->controller_count++] =
            (struct controller){.type = type,
                                .manager = m,
                                .client = own ? own : o->client,
                                .creations = creation_pace_new(),
                                .workers = workers_of(type, o->worker_counts),
                                .queue = workqueue_new(type->queue, RETRY_BASE_MS, RETRY_MAX_MS)};
    }
    for (size_t i = 0; i < m->controller_count; i++) {
        m->in_setup = &m->controllers[i];
        m->in_setup->type->setup(m->in_setup);
    }
    return m;
}

void controller_batch_after_write(struct controller *c, const char *key, int64_t began_ms)
{
    enum { WRITE_TIMES = 4 };
    workqueue_hold(c->queue, key, WRITE_TIMES * (time_monotonic_ms() - began_ms));
}

/* A sync builds what it wants and compares it with what is there. From malloc, those short-lived
 * nodes would be scattered over the holes between cached objects. The arena is used until the first
 * response has been read. */
static bool reconcile(struct controller *c, const char *key, struct error **err)
{
    json_arena_enter();
    bool done = c->type->reconcile(c, key, err);
    json_arena_leave();
    return done;
}

/* Objects that cannot be read may still exist, so a controller must not act on their absence. */
static void wait_for_resources(const struct controller *c)
{
    for (size_t i = 0; i < c->needed_count; i++)
        informer_wait_served(c->needed[i]);
}

static void run_worker(void *p)
{
    struct controller *c = p;
    char name[16] = {0};
    strncpy(name, c->type->name, sizeof(name) - 1);
    pthread_setname_np(pthread_self(), name);
    char *key;
    wait_for_resources(c);
    for (;;) {
        if (!workqueue_depth(c->queue))
            thread_release_stack();
        if (!(key = workqueue_get(c->queue)))
            return;
        cleanup_free char *owned = key;
        (void)owned;
        cleanup_error struct error *e = NULL;
        wait_for_resources(c);
        struct pace pace = pace_begin();
        if (manager_stopping(c->manager)) {
            /* nothing more is begun */
        } else if (reconcile(c, key, &e)) {
            workqueue_forget(c->queue, key);
        } else {
            /* Conflicts are daily business: the cache was a little behind. */
            if (!e || kube_error_is(e, "Conflict"))
                log_debug(2, "Error syncing, will retry", "controller", c->type->name, "key", key,
                          "err", error_message(e));
            else
                log_warn("Error syncing, will retry", "controller", c->type->name, "key", key,
                         "err", error_message(e));
            workqueue_add_rate_limited(c->queue, key);
        }
        controller_describe_step(c, key, e);
        workqueue_hold(c->queue, key, pace_pause_ms(pace));
        workqueue_done(c->queue, key);
    }
}

static void *start_all(void *p)
{
    struct manager *m = p;
    for (size_t i = 0; i < m->informer_count; i++)
        informer_start(m->informers[i].informer);
    for (size_t i = 0; i < m->informer_count; i++)
        if (!informer_wait_synced(m->informers[i].informer))
            return NULL;
    for (size_t i = 0; i < m->controller_count && !manager_stopping(m); i++) {
        struct controller *c = &m->controllers[i];
        workqueue_mark_backlog(c->queue);
        if (c->type->start)
            c->type->start(c);
        enum { WORKER_IDLE_MS = 2000 };
        const struct workqueue_workers workers = {
            .run = run_worker, .context = c, .max = c->workers, .idle_ms = WORKER_IDLE_MS};
        workqueue_start_workers(c->queue, &workers);
    }
    atomic_store(&m->running, true);
    log_info("Started controllers", "count", log_int((long long)m->controller_count));
    for (size_t i = 0; i < m->controller_count && !manager_stopping(m); i++)
        if (m->options.use_service_accounts)
            account_create(&m->controllers[i]);
    return NULL;
}

void manager_start(struct manager *m)
{
    if (!thread_start(&m->starter, start_all, m))
        abort();
    m->started = true;
}

void manager_stop(struct manager *m)
{
    atomic_store(&m->stopping, true);
    for (size_t i = 0; i < m->informer_count; i++)
        informer_stop(m->informers[i].informer);
    for (size_t i = 0; i < m->controller_count; i++)
        workqueue_shut_down(m->controllers[i].queue);
    for (size_t i = 0; i < m->controller_count; i++)
        if (m->controllers[i].type->stop)
            m->controllers[i].type->stop(&m->controllers[i]);
    if (m->started)
        pthread_join(m->starter, NULL);
    m->started = false;
    for (size_t i = 0; i < m->controller_count; i++)
        workqueue_join_workers(m->controllers[i].queue);
    atomic_store(&m->running, false);
}

void manager_free(struct manager *m)
{
    if (!m)
        return;
    for (size_t i = 0; i < m->informer_count; i++)
        informer_join(m->informers[i].informer);
    for (size_t i = 0; i < m->informer_count; i++) {
        informer_free(m->informers[i].informer);
        free(m->informers[i].api_version);
        free(m->informers[i].resource);
    }
    for (size_t i = m->controller_count; i-- > 0;)
        if (m->controllers[i].type->free_state)
            m->controllers[i].type->free_state(&m->controllers[i]);
    for (size_t i = 0; i < m->recorder_count; i++) {
        recorder_free(m->recorders[i].recorder);
        free(m->recorders[i].component);
    }
    for (size_t i = 0; i < m->controller_count; i++) {
        free(m->controllers[i].needed);
        creation_pace_free(m->controllers[i].creations);
        workqueue_free(m->controllers[i].queue);
        if (m->controllers[i].client != m->options.client)
            kube_client_free(m->controllers[i].client);
    }
    free(m->informers);
    free(m->recorders);
    free(m);
}

/* --- several requests at a time --- */

struct parallel {
    int count;
    atomic_int next, succeeded;
    bool (*fn)(void *ctx, int i, struct error **err);
    void *ctx;
    pthread_mutex_t lock;
    struct error *first;
    struct step *step;
};

static void *parallel_worker(void *p)
{
    struct parallel *x = p;
    step_set_current(x->step);
    int i;
    while ((i = atomic_fetch_add(&x->next, 1)) < x->count) {
        struct error *e = NULL;
        if (x->fn(x->ctx, i, &e)) {
            atomic_fetch_add(&x->succeeded, 1);
            continue;
        }
        pthread_mutex_lock(&x->lock);
        error_move(x->first ? NULL : &x->first, e);
        pthread_mutex_unlock(&x->lock);
    }
    return NULL;
}

static int parallel_range(int count, bool (*fn)(void *ctx, int i, struct error **err), void *ctx,
                          struct error **first)
{
    struct parallel x = {.count = count, .fn = fn, .ctx = ctx, .lock = PTHREAD_MUTEX_INITIALIZER};
    x.step = step_current();
    pthread_t threads[PARALLEL - 1];
    int helpers = count - 1 < PARALLEL - 1 ? count - 1 : PARALLEL - 1, running = 0;
    for (int i = 0; i < helpers; i++)
        if (thread_start(&threads[running], parallel_worker, &x))
            running++;
    parallel_worker(&x);
    for (int i = 0; i < running; i++)
        pthread_join(threads[i], NULL);
    pthread_mutex_destroy(&x.lock);
    if (x.first)
        error_move(*first ? NULL : first, x.first);
    return atomic_load(&x.succeeded);
}

int run_parallel(int count, bool (*fn)(void *ctx, int i, struct error **err), void *ctx,
                 struct error **err)
{
    struct error *first = NULL;
    int done = count > 0 ? parallel_range(count, fn, ctx, &first) : 0;
    if (first)
        error_move(err, first);
    return done;
}

struct offset_call {
    bool (*fn)(void *ctx, int i, struct error **err);
    void *ctx;
    int offset;
};

static bool call_at_offset(void *ctx, int i, struct error **err)
{
    const struct offset_call *o = ctx;
    return o->fn(o->ctx, o->offset + i, err);
}

int run_slow_start(int count, bool (*fn)(void *ctx, int i, struct error **err), void *ctx,
                   struct error **err)
{
    struct error *first = NULL;
    int done = 0;
    for (int batch = 1, at = 0; at < count && !first; batch *= 2) {
        int size = batch < count - at ? batch : count - at;
        struct offset_call o = {.fn = fn, .ctx = ctx, .offset = at};
        int succeeded = parallel_range(size, call_at_offset, &o, &first);
        done += succeeded;
        if (succeeded < size)
            break;
        at += size;
    }
    if (first)
        error_move(err, first);
    return done;
}

void controller_free_state(struct controller *c)
{
    free(c->state);
}
