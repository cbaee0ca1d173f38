/* The sync loop of NetworkPolicies, on a thread of its own beside that of Services. Informers only
 * note what changed; the thread gives those objects to table.c and runs the one nftables
 * transaction that results. At the start, after a failure, and when somebody has removed the table,
 * it is written whole. */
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
#include "kube-proxy/kernel/nft.h"
#include "kube-proxy/policy/table.h"
#include "kube-proxy/kernel/table_query.h"

enum { MIN_SYNC_MS = 10, RETRY_MS = 1000, LOOK_MS = 1000, IDLE_MS = 10000 };
enum kind { POLICY, POD, NAMESPACE, KINDS };

struct enforcer {
    struct kube_client *client;
    char *node_name;
    struct informer *informers[KINDS];
    struct object_feed *pod_feed; /* owns informers[POD] */
    struct nft *nft; /* the thread's */
    pthread_mutex_t state_lock; /* the thread changes these four under it */
    struct policies *state;
    struct strmap hashes; /* key of a policy -> its policy_query_hash */
    uint64_t table_handle;        /* when the whole table was last written or removed */
    bool table_there, programmed; /* programmed: the kernel has the state */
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
    cleanup_error struct error *err = NULL;
    struct policy *policy = o ? policy_parse(o->json, &err) : NULL;
    if (err)
        log_error("Ignoring an invalid NetworkPolicy", "networkPolicy", key, "err",
                  error_message(err));
    policies_set_policy(e->state, key, policy);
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

static bool program(struct enforcer *e, bool everything)
{
    cleanup_buf struct buf commands = {0};
    cleanup_error struct error *err = NULL;
    bool wanted = !policies_none(e->state);
    everything |= wanted != e->table_there;
    if (everything)
        policies_take_all(e->state, &commands);
    else
        policies_take_changes(e->state, &commands);
    if (commands.len == 0)
        return true;
    log_debug(5, "Running nftables transaction", "commands", buf_str(&commands));
    if (!nft_run(e->nft, buf_str(&commands), &err)) {
        log_error("Could not program the NetworkPolicies", "err", error_message(err));
        metric_add(e->failures, "", 1);
        return false;
    }
    e->table_there = wanted;
    if (everything)
        e->table_handle = table_handle(AF_UNSPEC, POLICY_TABLE_NAME);
    return true;
}

static bool table_was_removed(struct enforcer *e)
{
    /* Another handle means that a saved ruleset has brought back an earlier table. */
    return table_handle(AF_UNSPEC, POLICY_TABLE_NAME) != e->table_handle ||
           (e->table_there && !table_has_rules(AF_UNSPEC, POLICY_TABLE_NAME, "always"));
}

static bool anything_dirty(const struct enforcer *e)
{
    return e->dirty[POLICY].count || e->dirty[POD].count || e->dirty[NAMESPACE].count;
}

static void *enforce(void *arg)
{
    struct enforcer *e = arg;
    if (!informer_wait_synced(e->informers[POLICY]))
        return NULL;
    bool everything = true; /* also what an earlier process left */
    int64_t look = time_monotonic_ms();
    pthread_mutex_lock(&e->lock);
    while (!e->stopping) {
        if (!anything_dirty(e) && time_monotonic_ms() < look) {
            thread_cond_wait_until(&e->changed, &e->lock, look);
            continue;
        }
        if (!anything_dirty(e) && !everything && !table_was_removed(e)) {
            look = time_monotonic_ms() + (e->table_there ? LOOK_MS : IDLE_MS);
            continue;
        }
        struct strmap changed[KINDS];
        bool go_on = true;
        /* Without the pods' list a policy would let nobody through. */
        if (e->dirty[POLICY].count && !e->informers[POD]) {
            pthread_mutex_unlock(&e->lock);
            go_on = watch_pods(e);
            pthread_mutex_lock(&e->lock);
        }
        memcpy(changed, e->dirty, sizeof changed);
        memset(e->dirty, 0, sizeof e->dirty);
        pthread_mutex_unlock(&e->lock);
        if (go_on) {
            int64_t began = time_now_micros();
            pthread_mutex_lock(&e->state_lock);
            apply_changed_objects(e, changed);
            everything |= table_was_removed(e);
            e->programmed = program(e, everything);
            everything = !e->programmed;
            pthread_mutex_unlock(&e->state_lock);
            metric_observe(e->duration, "", (double)(time_now_micros() - began) / 1e6);
            look = time_monotonic_ms() + (everything ? RETRY_MS : LOOK_MS);
        }
        clear_changes(changed);
        pthread_mutex_lock(&e->lock);
        e->synced_once |= go_on && !everything;
        int64_t until = time_monotonic_ms() + MIN_SYNC_MS;
        while (!e->stopping && time_monotonic_ms() < until)
            thread_cond_wait_until(&e->changed, &e->lock, until);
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
    if (!e->programmed || table_was_removed(e))
        error_setf(why, "kube-proxy has not written its rules yet");
    else if (query->knows_policies && query->policies != hash_of_namespace(e, query->pod))
        error_setf(why, "kube-proxy does not have the namespace's latest NetworkPolicies yet");
    else if (e->table_there && !known)
        error_setf(why, "kube-proxy has not seen the pod's address yet, or another pod still has it");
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
    bool ok = is_in_force(e, query, ips, count, why), has_policies = e->table_there;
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
    struct nft *nft = nft_new(err);
    if (!nft)
        return NULL;
    struct enforcer *e = mem_alloc(sizeof *e);
    e->client = client;
    e->node_name = mem_strdup(node_name);
    e->nft = nft;
    e->state = policies_new();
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
    policies_free(e->state);
    strmap_clear(&e->hashes, NULL);
    pthread_mutex_destroy(&e->state_lock);
    nft_free(e->nft);
    pthread_cond_destroy(&e->changed);
    pthread_mutex_destroy(&e->lock);
    free(e->node_name);
    free(e);
}
