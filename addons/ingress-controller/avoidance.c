/* Polls kube-proxy's page /avoided-nodes while a backend has an endpoint on another node, and turns
 * its nodes into the addresses of their endpoints. The controller's worker has no part in this,
 * because it writes statuses, and so may wait for an API that has no majority. */
#include "addons/ingress-controller/avoidance.h"
#include "common/base/address.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/names.h"
#include "common/base/text.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"
#include "common/http/http_client.h"
#include "common/json/json.h"

enum {
    PROXY_PORT = 10256,
    POLL_MS = 250,
    SLOW_POLL_MS = 5000, /* while kube-proxy has no list */
    TIMEOUT_MS = 1000,
    KEEP_MS = 10000, /* how long the last list outlives a kube-proxy that does not answer */
};

struct avoidance {
    struct avoidance_options options;
    char *url; /* NULL: there is no thread */
    struct http_client *http;
    pthread_t thread;
    pthread_mutex_t lock; /* for the next three */
    pthread_cond_t wake;
    bool endpoints_changed, stopping;
    /* The thread's own. */
    bool has_remote_endpoint;
    cJSON *nodes; /* kube-proxy's list, or NULL */
    int64_t answered_ms, next_poll_ms;
    cJSON *document;
    bool nginx_has_document;
    unsigned nginx_generation;
};

/* --- kube-proxy's list --- */

/* Takes `nodes`. Returns whether they differ from the previous ones. */
static bool set_nodes(struct avoidance *a, cJSON *nodes)
{
    cleanup_json cJSON *previous = a->nodes;
    a->nodes = nodes;
    if (previous == nodes || (previous && nodes && json_equal(previous, nodes)))
        return false;
    cleanup_buf struct buf names = {0};
    const cJSON *node;
    cJSON_ArrayForEach (node, nodes)
        buf_printf(&names, "%s%s (%s)", names.len ? ", " : "", json_str_or(node, "name", ""),
                   json_str_or(node, "state", ""));
    if (names.len || cJSON_GetArraySize(previous))
        log_info("The avoided nodes have changed", "nodes", names.len ? names.data : "none");
    return true;
}

/* Returns whether the list has changed. */
static bool poll_proxy(struct avoidance *a)
{
    cleanup_http_response struct http_response response = {0};
    struct http_request request = {.method = "GET", .url = a->url, .timeout_ms = TIMEOUT_MS};
    bool has_answered = http_exchange(a->http, &request, &response, NULL) && response.status < 500;
    int64_t now = time_monotonic_ms();
    bool has_changed = false;
    if (has_answered || now - a->answered_ms > KEEP_MS) {
        cleanup_json cJSON *page =
            has_answered && response.status == 200
                ? json_parse(buf_str(&response.body), response.body.len, NULL)
                : NULL;
        const cJSON *nodes = json_get(page, "nodes");
        bool has_list = json_bool(page, "enabled", false) && cJSON_IsArray(nodes);
        has_changed = set_nodes(a, has_list ? json_dup(nodes) : NULL);
        a->answered_ms = now;
    }
    a->next_poll_ms = now + (a->nodes ? POLL_MS : SLOW_POLL_MS);
    return has_changed;
}

/* --- the document --- */

static bool is_not_remote(void *avoidance, const cJSON *endpoint)
{
    const char *own = ((const struct avoidance *)avoidance)->options.node_name;
    return same_text(json_str_or(endpoint, "nodeName", own), own);
}

static void add_address(cJSON *addresses, const char *address, int64_t rank)
{
    if (!address || rank == RANK_USABLE)
        return;
    cleanup_free char *key = mem_printf(strchr(address, ':') ? "[%s]" : "%s", address);
    json_map_set(addresses, key, cJSON_CreateNumber((double)rank));
}

struct ranking {
    struct strmap nodes; /* name -> rank */
    cJSON *addresses;
};

static bool rank_endpoint(void *ctx, const cJSON *endpoint)
{
    struct ranking *ranking = ctx;
    add_address(ranking->addresses,
                cJSON_GetStringValue(cJSON_GetArrayItem(json_get(endpoint, "addresses"), 0)),
                strmap_number(&ranking->nodes, json_str(endpoint, "nodeName"), RANK_USABLE));
    return true;
}

static cJSON *build_document(const struct avoidance *a)
{
    cJSON *document = cJSON_CreateObject();
    if (!a->nodes)
        return document;
    struct ranking ranking = {.addresses = cJSON_AddObjectToObject(document, "addresses")};
    const cJSON *node;
    cJSON_ArrayForEach (node, a->nodes) {
        bool is_recovering = same_text(json_str_or(node, "state", ""), "recovering");
        enum endpoint_rank rank = is_recovering ? RANK_RECOVERING : RANK_LOST;
        strmap_at(&ranking.nodes, json_str_or(node, "name", ""))->number = rank;
        /* For the endpoints that name no node, such as the apiservers. */
        add_address(ranking.addresses, json_str(node, "address"), rank);
    }
    if (ranking.nodes.count)
        backends_each_endpoint(a->options.backends, rank_endpoint, &ranking);
    strmap_clear(&ranking.nodes, NULL);
    return document;
}

static void update_document(struct avoidance *a)
{
    cleanup_json cJSON *previous = a->document;
    a->document = build_document(a);
    if (json_equal(previous, a->document))
        return;
    relay_avoid(a->options.relay, a->document);
    a->nginx_has_document = false;
}

static void post_document(struct avoidance *a)
{
    unsigned generation = nginx_generation(a->options.nginx);
    if (generation != a->nginx_generation)
        a->nginx_has_document = !a->document->child; /* a new nginx has the empty one */
    a->nginx_generation = generation;
    if (a->nginx_has_document)
        return;
    cleanup_free char *text = json_text(a->document);
    a->nginx_has_document = nginx_post(a->options.nginx, "avoided", text, strlen(text), NULL);
}

/* --- the thread --- */

static void update(struct avoidance *a, bool endpoints_changed)
{
    bool nodes_changed = false;
    if (endpoints_changed)
        a->has_remote_endpoint = !backends_each_endpoint(a->options.backends, is_not_remote, a);
    if (!a->has_remote_endpoint)
        nodes_changed = set_nodes(a, NULL);
    else if (time_monotonic_ms() >= a->next_poll_ms)
        nodes_changed = poll_proxy(a);
    if (endpoints_changed || nodes_changed)
        update_document(a);
    post_document(a);
}

static void *follow_proxy(void *arg)
{
    struct avoidance *a = arg;
    pthread_mutex_lock(&a->lock);
    while (!a->stopping) {
        bool endpoints_changed = a->endpoints_changed;
        a->endpoints_changed = false;
        pthread_mutex_unlock(&a->lock);
        update(a, endpoints_changed);
        int64_t earliest = time_monotonic_ms() + POLL_MS;
        pthread_mutex_lock(&a->lock);
        /* However often endpoints change, they are read once for each poll. */
        while (!a->stopping && thread_cond_wait_until(&a->wake, &a->lock, earliest))
            continue;
        if (a->stopping || a->endpoints_changed || !a->nginx_has_document)
            continue;
        if (a->has_remote_endpoint)
            thread_cond_wait_until(&a->wake, &a->lock, a->next_poll_ms);
        else
            pthread_cond_wait(&a->wake, &a->lock);
    }
    pthread_mutex_unlock(&a->lock);
    return NULL;
}

static void free_avoidance(struct avoidance *a)
{
    http_client_free(a->http);
    cJSON_Delete(a->nodes);
    cJSON_Delete(a->document);
    pthread_cond_destroy(&a->wake);
    pthread_mutex_destroy(&a->lock);
    free(a->url);
    free(a);
}

struct avoidance *avoidance_start(const struct avoidance_options *options, struct error **err)
{
    struct avoidance *a = mem_alloc(sizeof *a);
    a->options = *options;
    a->document = cJSON_CreateObject();
    a->nginx_has_document = true;
    pthread_mutex_init(&a->lock, NULL);
    thread_cond_init(&a->wake);
    if (!options->node_name || !options->node_address || !is_ip(options->node_address, 0))
        return a;
    cleanup_free char *authority = address_join(options->node_address, PROXY_PORT);
    a->url = mem_printf("http://%s/avoided-nodes", authority);
    a->http = http_client_new(NULL, 1, 2 * SLOW_POLL_MS);
    if (thread_start(&a->thread, follow_proxy, a))
        return a;
    error_setf(err, "cannot start a thread");
    free_avoidance(a);
    return NULL;
}

static void set_and_wake(struct avoidance *a, bool *flag)
{
    pthread_mutex_lock(&a->lock);
    if (!*flag)
        pthread_cond_signal(&a->wake);
    *flag = true;
    pthread_mutex_unlock(&a->lock);
}

void avoidance_note_change(struct avoidance *a)
{
    set_and_wake(a, &a->endpoints_changed);
}

void avoidance_stop(struct avoidance *a)
{
    set_and_wake(a, &a->stopping);
    if (a->url)
        pthread_join(a->thread, NULL);
    free_avoidance(a);
}
