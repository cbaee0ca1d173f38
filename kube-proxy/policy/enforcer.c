/* The sync loop of NetworkPolicies, on a thread of its own beside that of Services. Informers only
 * note what changed; the thread gives those objects to table.c and has writer.c write the result.
 * The kubelet's questions are answered on another thread, between two transactions. */
#include "kube-proxy/policy/enforcer.h"
#include <pthread.h>
#include <string.h>
#include "common/api/pod_view.h"
#include "common/program/component.h"
#include "common/client/informer.h"
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/client/object_feed.h"
#include "common/base/strmap.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"
#include "kube-proxy/kernel/conntrack.h"
#include "kube-proxy/policy/writer.h"
#include "kube-proxy/report.h"

enum {
    MIN_PAUSE_MS = 10,
    MAX_PAUSE_MS = 2000,
    LONG_SYNC_MS = 250,
    LOOK_MS = 1000,
    IDLE_MS = 10000,
    RETRY_CLOSED_MS = 5 * 60 * 1000,
    REPORTS_MAX = 20, /* closed policies of one namespace that get an Event at a time */
};
enum kind { POLICY, POD, NAMESPACE, KINDS };

struct enforcer {
    struct kube_client *client;
    char *node_name;
    struct informer *informers[KINDS];
    struct object_feed *pod_feed; /* owns informers[POD] */
    pthread_mutex_t state_lock;   /* for these three */
    struct policies *state;
    struct policy_writer *writer;
    struct strmap hashes; /* key of a policy -> its policy_query_hash */
    pthread_t thread;
    pthread_mutex_t lock; /* for what follows */
    pthread_cond_t changed;
    struct strmap dirty[KINDS]; /* keys; those of pods -> the new struct policy_pod, or NULL */
    bool stopping, synced_once;
    struct metric *duration, *failures;
};

/* --- what changed --- */

static void mark(struct enforcer *e, enum kind kind, const char *key)
{
    pthread_mutex_lock(&e->lock);
    strmap_put(&e->dirty[kind], key, e);
    pthread_cond_signal(&e->changed);
    pthread_mutex_unlock(&e->lock);
}

static void on_policy(void *userdata, enum informer_event event, const struct kube_object *old,
                      const struct kube_object *now)
{
    (void)event; /* every version counts: see policy_query_hash */
    mark(userdata, POLICY, now ? now->key : old->key);
}

static void on_pod(void *userdata, const char *key, const cJSON *json)
{
    struct enforcer *e = userdata;
    struct policy_pod *pod = json ? policy_pod_new(json, e->node_name) : NULL;
    pthread_mutex_lock(&e->lock);
    policy_pod_free(strmap_put(&e->dirty[POD], key, pod));
    pthread_cond_signal(&e->changed);
    pthread_mutex_unlock(&e->lock);
}

static void on_namespace(void *userdata, enum informer_event event, const struct kube_object *old,
                         const struct kube_object *now)
{
    if (event == INFORMER_UPDATED && json_equal_at(old->json, now->json, "metadata.labels"))
        return;
    mark(userdata, NAMESPACE, now ? now->key : old->key);
}

/* --- the informers --- */

static const char all_but_annotations[] = "* -metadata.annotations";

static void start_informer(struct enforcer *e, enum kind kind, const char *api_version,
                           const char *resource, informer_handler *handler, const char *fields)
{
    struct informer *i = informer_new(&(struct informer_options){
        .client = e->client, .api_version = api_version, .resource = resource, .fields = fields});
    informer_add_handler(i, handler, e);
    pthread_mutex_lock(&e->lock);
    e->informers[kind] = i;
    pthread_mutex_unlock(&e->lock);
    informer_start(i);
}

/* False when stopping. */
static bool watch_pods(struct enforcer *e)
{
    start_informer(e, NAMESPACE, "v1", "namespaces", on_namespace, "metadata.labels");
    const struct informer_options pods = {.client = e->client,
                                          .api_version = POD_VIEW_API_VERSION,
                                          .resource = "pods",
                                          .fields = POD_VIEW_FIELDS};
    e->pod_feed = object_feed_new(&pods, on_pod, e);
    pthread_mutex_lock(&e->lock);
    e->informers[POD] = object_feed_informer(e->pod_feed);
    pthread_mutex_unlock(&e->lock);
    informer_start(e->informers[POD]);
    return informer_wait_synced(e->informers[NAMESPACE]) && informer_wait_synced(e->informers[POD]);
}

/* --- bringing it to the kernel --- */

static void update_policy(struct enforcer *e, const char *key)
{
    cleanup_object struct kube_object *o = informer_get(e->informers[POLICY], key);
    policies_set_policy(e->state, key, o ? policy_parse_closed(o->json) : NULL);
    if (o)
        strmap_at(&e->hashes, key)->number = (int64_t)policy_query_hash(o->name, o->resource_version);
    else
        strmap_remove(&e->hashes, key);
}

static void apply_changed_objects(struct enforcer *e, struct strmap changed[KINDS])
{
    STRMAP_EACH (h, &changed[POLICY])
        update_policy(e, h->key);
    STRMAP_EACH (h, &changed[NAMESPACE]) {
        cleanup_object struct kube_object *o = informer_get(e->informers[NAMESPACE], h->key);
        const cJSON *labels = o ? json_path(o->json, "metadata.labels") : NULL;
        policies_set_namespace(e->state, h->key, labels ? json_dup(labels) : NULL);
    }
    STRMAP_EACH (h, &changed[POD]) {
        policies_set_pod(e->state, h->key, h->value);
        h->value = NULL;
    }
}

static void clear_changes(struct strmap changed[KINDS])
{
    STRMAP_EACH (h, &changed[POD])
        policy_pod_free(h->value);
    for (int k = 0; k < KINDS; k++)
        strmap_clear(&changed[k], NULL);
}

struct reporter {
    struct enforcer *enforcer;
    struct strmap counts; /* namespace -> its closed policies so far */
};

static void report_closed(void *userdata, const char *key, const char *reason)
{
    struct reporter *r = userdata;
    cleanup_object struct kube_object *o = informer_get(r->enforcer->informers[POLICY], key);
    if (!o || strmap_count(&r->counts, o->ns, 1) > REPORTS_MAX)
        return;
    cleanup_json cJSON *object = cJSON_CreateObject();
    json_set_str(object, "apiVersion", "networking.k8s.io/v1");
    json_set_str(object, "kind", "NetworkPolicy");
    json_set_str(object, "metadata.namespace", o->ns);
    json_set_str(object, "metadata.name", o->name);
    json_set_str(object, "metadata.uid", o->uid);
    report_warning(object, "PolicyClosed",
                   "On node %s the policy isolates its pods and allows nothing: %s",
                   r->enforcer->node_name, reason);
}

/* Under the state's lock. must_report: also if the closed policies are the same as before. */
static bool program(struct enforcer *e, struct policy_write write, bool must_report)
{
    cleanup_error struct error *err = NULL;
    bool ok = policy_writer_run(e->writer, &write, &err);
    report_result(REPORT_POLICIES, err);
    if (!ok) {
        log_error("Could not program the NetworkPolicies", "err", error_message(err));
        metric_add(e->failures, "", 1);
    } else if (write.was_touched || must_report) {
        struct reporter reporter = {.enforcer = e};
        policies_each_closed(e->state, report_closed, &reporter);
        strmap_clear(&reporter.counts, NULL);
    }
    return ok;
}

static bool anything_dirty(const struct enforcer *e)
{
    return e->dirty[POLICY].count || e->dirty[POD].count || e->dirty[NAMESPACE].count;
}

/* Returns whether the kernel has the state. */
static bool sync_policies(struct enforcer *e, struct strmap changed[KINDS], bool retry_closed)
{
    bool has_changes = changed[POLICY].count || changed[POD].count || changed[NAMESPACE].count;
    int64_t began = time_now_micros();
    pthread_mutex_lock(&e->state_lock);
    bool ok = !has_changes && !retry_closed && policy_writer_is_current(e->writer);
    if (!ok) {
        apply_changed_objects(e, changed);
        if (retry_closed)
            policies_retry_closed(e->state);
        ok = program(e, (struct policy_write){0}, retry_closed);
        metric_observe(e->duration, "", (double)(time_now_micros() - began) / 1e6);
    }
    pthread_mutex_unlock(&e->state_lock);
    return ok;
}

/* Under the lock. The kubelet's questions wait for a transaction and time out, so after a long one
 * they get as much time as it took. */
static void pause_after(struct enforcer *e, int64_t began_ms)
{
    int64_t now = time_monotonic_ms(), took = now - began_ms;
    int64_t pause = took < MAX_PAUSE_MS ? took : MAX_PAUSE_MS;
    int64_t until = now + (took < LONG_SYNC_MS ? MIN_PAUSE_MS : pause);
    while (!e->stopping && time_monotonic_ms() < until)
        thread_cond_wait_until(&e->changed, &e->lock, until);
}

static void *enforce(void *arg)
{
    struct enforcer *e = arg;
    if (!informer_wait_synced(e->informers[POLICY]))
        return NULL;
    int64_t look = time_monotonic_ms(), retry_closed = look + RETRY_CLOSED_MS;
    pthread_mutex_lock(&e->lock);
    while (!e->stopping) {
        if (!anything_dirty(e) && time_monotonic_ms() < look) {
            thread_cond_wait_until(&e->changed, &e->lock, look);
            continue;
        }
        bool go_on = true;
        /* Without the pods' list a policy would let nobody through. */
        if (e->dirty[POLICY].count && !e->informers[POD]) {
            pthread_mutex_unlock(&e->lock);
            go_on = watch_pods(e);
            pthread_mutex_lock(&e->lock);
        }
        struct strmap changed[KINDS];
        memcpy(changed, e->dirty, sizeof changed);
        memset(e->dirty, 0, sizeof e->dirty);
        pthread_mutex_unlock(&e->lock);
        int64_t began = time_monotonic_ms();
        bool ok = go_on && sync_policies(e, changed, began >= retry_closed);
        if (began >= retry_closed)
            retry_closed = began + RETRY_CLOSED_MS;
        look = time_monotonic_ms() + (ok && policies_none(e->state) ? IDLE_MS : LOOK_MS);
        clear_changes(changed);
        if (time_monotonic_ms() - began >= LONG_SYNC_MS)
            mem_release_heap(); /* libnftables needs kilobytes for each rule */
        pthread_mutex_lock(&e->lock);
        e->synced_once |= ok;
        pause_after(e, began);
    }
    pthread_mutex_unlock(&e->lock);
    return NULL;
}

/* --- the kubelet's questions --- */

static uint64_t hash_of_namespace(const struct enforcer *e, const char *pod_key)
{
    size_t length = strcspn(pod_key, "/") + 1;
    uint64_t sum = 0;
    STRMAP_EACH (h, &e->hashes)
        if (strncmp(h->key, pod_key, length) == 0)
            sum += (uint64_t)h->number;
    return sum;
}

static bool has_address(const struct policy_pod *pod, const struct address *ip)
{
    for (size_t i = 0; i < pod->address_count; i++)
        if (address_equal(&pod->addresses[i], ip))
            return true;
    return false;
}

/* Under the state's lock. */
static bool is_in_force(struct enforcer *e, const struct policy_query *query,
                        const struct address *ips, size_t count, struct error **why)
{
    const struct policy_pod *pod = policies_local_pod(e->state, query->pod);
    bool known = pod && (!query->uid || strcmp(pod->uid, query->uid) == 0);
    for (size_t i = 0; known && i < count; i++)
        known = has_address(pod, &ips[i]);
    if (!policy_writer_is_current(e->writer))
        error_setf(why, "kube-proxy has not written its rules yet");
    else if (query->knows_policies && query->policies != hash_of_namespace(e, query->pod))
        error_setf(why, "kube-proxy does not have the namespace's latest NetworkPolicies yet");
    else if (!policies_none(e->state) && !known)
        error_setf(why, "kube-proxy has not seen the pod's address yet, or another pod still has it");
    /* A new sandbox may have the same address, and then nothing has changed in the API. */
    else if (!program(e, (struct policy_write){.read_ports = true}, false))
        error_setf(why, "kube-proxy could not write the rules for the pod's interface");
    else
        return true;
    return false;
}

bool enforcer_admit_pod(struct enforcer *e, const struct policy_query *query, struct error **why)
{
    struct address ips[2];
    size_t count = 0;
    cleanup_json cJSON *texts = json_split_commas(query->ips);
    const cJSON *text;
    cJSON_ArrayForEach(text, texts)
    {
        /* The API shows one address of each family. */
        if (count < ARRAY_LEN(ips) && address_parse(text->valuestring, &ips[count]) &&
            (count == 0 || ips[1].family != ips[0].family))
            count++;
    }
    pthread_mutex_lock(&e->state_lock);
    bool ok = is_in_force(e, query, ips, count, why), has_policies = !policies_none(e->state);
    pthread_mutex_unlock(&e->state_lock);
    /* Policies let established connections pass. */
    for (size_t i = 0; ok && has_policies && i < count; i++)
        ok = conntrack_forget_address(&ips[i], why);
    return ok;
}

/* --- the outside --- */

struct enforcer *enforcer_start(struct kube_client *client, const char *node_name,
                                struct error **err)
{
    struct policies *state = policies_new();
    struct policy_writer *writer = policy_writer_new(state, err);
    if (!writer) {
        policies_free(state);
        return NULL;
    }
    struct enforcer *e = mem_alloc(sizeof *e);
    e->client = client;
    e->node_name = mem_strdup(node_name);
    e->state = state;
    e->writer = writer;
    e->duration =
        metric_new(METRIC_HISTOGRAM, "kubeproxy_sync_network_policies_duration_seconds",
                   "Latency of bringing NetworkPolicies to nftables in seconds", "", NULL);
    e->failures = metric_new(METRIC_COUNTER, "kubeproxy_sync_network_policies_failures_total",
                             "Cumulative NetworkPolicy sync failures", "", NULL);
    pthread_mutex_init(&e->lock, NULL);
    pthread_mutex_init(&e->state_lock, NULL);
    thread_cond_init(&e->changed);
    start_informer(e, POLICY, "networking.k8s.io/v1", "networkpolicies", on_policy, all_but_annotations);
    pthread_create(&e->thread, NULL, enforce, e);
    return e;
}

bool enforcer_ready(struct enforcer *e)
{
    pthread_mutex_lock(&e->lock);
    bool ready = e->synced_once;
    pthread_mutex_unlock(&e->lock);
    return ready;
}

void enforcer_stop(struct enforcer *e)
{
    pthread_mutex_lock(&e->lock);
    e->stopping = true;
    for (int k = 0; k < KINDS; k++)
        if (e->informers[k])
            informer_stop(e->informers[k]);
    pthread_cond_signal(&e->changed);
    pthread_mutex_unlock(&e->lock);
    pthread_join(e->thread, NULL);
    informer_free(e->informers[POLICY]);
    informer_free(e->informers[NAMESPACE]);
    object_feed_free(e->pod_feed);
    clear_changes(e->dirty);
    policy_writer_free(e->writer);
    policies_free(e->state);
    strmap_clear(&e->hashes, NULL);
    pthread_mutex_destroy(&e->state_lock);
    pthread_cond_destroy(&e->changed);
    pthread_mutex_destroy(&e->lock);
    free(e->node_name);
    free(e);
}
