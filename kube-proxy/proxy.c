/* kube-proxy's informers and its sync thread. A sync rebuilds the Services that are marked dirty,
 * programs nftables, then forgets stale UDP flows, and last sets routes if nodes have changed. Only
 * differences are written, except at the start, after a failure, with other options, or when the
 * table is found missing. */
#include "kube-proxy/proxy.h"
#include "common/api/improvement.h"
#include "common/api/node_nat.h"
#include <pthread.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>
#include "common/json/json_find.h"
#include "common/linux/own_addresses.h"
#include "common/program/component.h"
#include "common/client/informer.h"
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/network/slice_cache.h"
#include "common/client/object_feed.h"
#include "common/base/pace.h"
#include "common/base/sort.h"
#include "common/base/strmap.h"
#include "common/trace/span_batch.h"
#include "common/base/text.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"
#include "common/linux/wireguard_key.h"
#include "kube-proxy/api_servers.h"
#include "kube-proxy/pod-network/cni_repair.h"
#include "kube-proxy/kernel/conntrack.h"
#include "kube-proxy/services/health.h"
#include "kube-proxy/pod-network/kernel_watch.h"
#include "kube-proxy/kernel/nft.h"
#include "kube-proxy/peers/avoidance.h"
#include "kube-proxy/pod-network/pod_network.h"
#include "kube-proxy/policy/enforcer.h"
#include "kube-proxy/policy/query_server.h"
#include "kube-proxy/report.h"
#include "kube-proxy/services/reserved_addresses.h"
#include "kube-proxy/services/service_table.h"
#include "kube-proxy/services/stale_attempts.h"
#include "kube-proxy/kernel/table_query.h"
#include "kube-proxy/services/latency.h"
#include "kube-proxy/services/localhost_routing.h"
#include "kube-proxy/pod-network/nat.h"

#define PROXIED "!service.kubernetes.io/headless,!service.kubernetes.io/service-proxy-name"

/* Services with a problem are built and reported again, ever more rarely. */
enum { REVISIT_FIRST_MS = 5000, REVISIT_MOST_MS = 5 * 60 * 1000 };

/* The Services as one IP family sees them. */
struct family {
    int family;                   /* AF_INET, AF_INET6 */
    struct service_ranges ranges; /* of Services' addresses */
    struct address node_ip;       /* this node's primary one, if known */
    struct service_table table;
    struct stale_attempts attempts;
};

struct proxy {
    const struct settings *settings;
    char *node_name, *zone;
    bool behind_nat, only_services;
    const char *api_servers_file, *api_url;
    struct family families[2];
    size_t family_count;
    int64_t min_sync_ms, sync_ms;
    struct informer *services, *slices, *nodes, *cidrs;
    struct object_feed *slice_feed; /* owns `slices` */
    struct slice_cache *slice_cache; /* of struct proxy_slice */
    struct nft *nft; /* these, the zone and the families' ranges and rules: the sync thread's */
    struct kube_object *node; /* this one as last seen, or NULL; the sync thread's */
    struct health_checks *health;
    struct avoidance *avoidance;       /* NULL: all nodes are used */
    struct proxy_avoided_list avoided; /* the sync thread's */
    struct reserved_addresses reserved;
    struct strmap troubled; /* names of the Services for which a problem was reported */
    int64_t revisit_at_ms, revisit_delay_ms;
    struct pod_network *network;
    struct cni_repair *cni;
    struct kernel_watch *kernel;
    int64_t check_kernel_at_ms;
    struct enforcer *enforcer; /* NULL: NetworkPolicies are somebody else's */
    struct query_server *queries;
    bool has_built_services;
    bool rules_failed;         /* in the last sync */
    bool rules_changed;        /* the last sync had something to write */
    struct span_batch steps;
    pthread_t thread;
    pthread_mutex_t lock; /* for what follows */
    pthread_cond_t changed;
    char **dirty; /* names of Services, with repetitions */
    size_t dirty_count, dirty_capacity;
    struct kube_object *apiservers; /* the EndpointSlice of the kubernetes Service, or NULL */
    bool nodes_dirty, tables_missing, stopping;
    bool node_leaving;      /* a host of the control plane may never have a Node */
    bool applied;           /* the last transaction went well */
    int64_t updated_micros; /* when one last did; 0: never */
    int64_t waiting_since;  /* monotonic ms: the oldest change that is not in the kernel; 0: none */
    struct latency_batch triggers; /* of the changes in dirty */
    struct metric *duration, *last_sync, *failures, *service_changes, *endpoint_changes;
};

/* --- what changed --- */

/* Wakes the sync thread; under the lock. */
static void wake(struct proxy *p)
{
    if (!p->waiting_since)
        p->waiting_since = time_monotonic_ms();
    pthread_cond_signal(&p->changed);
}

static void mark_service(struct proxy *p, const char *ns, const char *name)
{
    pthread_mutex_lock(&p->lock);
    span_batch_add(&p->steps, &(struct span_object){
                                  .resource = "services", .kind = "Service", .ns = ns, .name = name});
    ARRAY_RESERVE(p->dirty, p->dirty_count, p->dirty_capacity);
    p->dirty[p->dirty_count++] = mem_printf("%s/%s", ns, name);
    wake(p);
    pthread_mutex_unlock(&p->lock);
}

static void on_service(void *userdata, enum informer_event event, const struct kube_object *old,
                       const struct kube_object *now)
{
    (void)event;
    struct proxy *p = userdata;
    const struct kube_object *o = now ? now : old;
    metric_add(p->service_changes, "", 1);
    mark_service(p, o->ns, o->name);
}

static void wake_for_nodes(struct proxy *p)
{
    pthread_mutex_lock(&p->lock);
    p->nodes_dirty = true;
    wake(p);
    pthread_mutex_unlock(&p->lock);
}

static void *parse_slice(void *userdata, const cJSON *json, const void *previous)
{
    struct proxy *p = userdata;
    const struct proxy_slice *old = previous;
    struct proxy_slice *slice = proxy_slice_new(json, p->node_name);
    slice->trigger_time = latency_trigger_time(json);
    pthread_mutex_lock(&p->lock);
    latency_batch_add(&p->triggers, old ? old->trigger_time : 0, slice->trigger_time);
    pthread_mutex_unlock(&p->lock);
    return slice;
}

static void on_endpoints(void *userdata, const char *ns, const char *service)
{
    mark_service(userdata, ns, service);
}

/* The cache allows one writer at a time. */
static void set_slice(struct proxy *p, const char *key, const cJSON *slice)
{
    static pthread_mutex_t writing = PTHREAD_MUTEX_INITIALIZER;
    pthread_mutex_lock(&writing);
    slice_cache_set(p->slice_cache, key, slice);
    pthread_mutex_unlock(&writing);
}

static void on_slice(void *userdata, const char *key, const cJSON *slice)
{
    struct proxy *p = userdata;
    metric_add(p->endpoint_changes, "", 1);
    bool is_api = strcmp(key, APISERVER_SERVICE) == 0;
    if (!is_api || !p->behind_nat) /* see use_public_api_addresses */
        set_slice(p, key, slice);
    if (!is_api)
        return;
    /* Its endpoints are the control planes, which may need a tunnel. */
    pthread_mutex_lock(&p->lock);
    kube_object_unref(p->apiservers);
    p->apiservers = slice ? kube_object_new(json_dup(slice)) : NULL;
    pthread_mutex_unlock(&p->lock);
    wake_for_nodes(p);
}

static const char *zone_of(const cJSON *node)
{
    const char *zone =
        json_map_str(json_path(node, "metadata.labels"), ZONE_LABEL);
    return zone ? zone : "";
}

/* Ranges have routes, as nodes have. */
static void on_service_cidr(void *userdata, enum informer_event event,
                            const struct kube_object *old, const struct kube_object *now)
{
    if (event != INFORMER_UPDATED || !json_equal_at(old->json, now->json, "spec.cidrs"))
        wake_for_nodes(userdata);
}

/* Set by the autoscaler on nodes that it is about to remove. */
static bool is_leaving(const cJSON *node)
{
    return json_find(json_path(node, "spec.taints"), "key", "ToBeDeletedByClusterAutoscaler") ||
           json_str(node, "metadata.deletionTimestamp") != NULL;
}

static void on_node(void *userdata, enum informer_event event, const struct kube_object *old,
                    const struct kube_object *now)
{
    struct proxy *p = userdata;
    if (now && strcmp(now->name, p->node_name) == 0) {
        pthread_mutex_lock(&p->lock);
        p->node_leaving = is_leaving(now->json);
        pthread_mutex_unlock(&p->lock);
    }
    /* Nodes tell that they are alive all the time; only these matter here. */
    if (event == INFORMER_UPDATED && json_equal_at(old->json, now->json, "status.addresses") &&
        json_equal_at(old->json, now->json, "spec.podCIDRs") &&
        json_equal_at(old->json, now->json, "spec.podCIDR") &&
        strcmp(node_wireguard_key(old->json), node_wireguard_key(now->json)) == 0 &&
        !nat_node_changed(old->json, now->json) &&
        strcmp(zone_of(old->json), zone_of(now->json)) == 0)
        return;
    wake_for_nodes(p);
}

/* --- bringing it to the kernel --- */

static const cJSON **json_of(const struct kube_object_list *l)
{
    const cJSON **json = mem_alloc((l->count + 1) * sizeof *json);
    for (size_t i = 0; i < l->count; i++)
        json[i] = l->items[i]->json;
    return json;
}

static void update_service(struct proxy *p, const char *key)
{
    cleanup_object struct kube_object *service = informer_get(p->services, key);
    struct health_check_state health = {0};
    bool has_unlisted_port = false;
    for (size_t i = 0; i < p->family_count; i++) {
        const struct proxy_node node = {p->node_name, p->zone, p->families[i].node_ip, p->avoided};
        struct slice_records slices = slice_cache_lock(p->slice_cache, key);
        struct proxy_service *s =
            service ? proxy_service_of_slices(service->json, (struct proxy_slice **)slices.items,
                                              slices.count, &node, p->families[i].family)
                    : NULL;
        slice_cache_unlock(p->slice_cache);
        if (s && s->health_port) {
            bool is_v6 = p->families[i].family == AF_INET6;
            health.port = s->health_port;
            health.has_family[is_v6] = true;
            health.local_endpoints[is_v6] = s->local_ready;
        }
        has_unlisted_port |= s && s->has_unlisted_port;
        if (s)
            reserved_addresses_apply(&p->reserved, s);
        rules_set(p->families[i].table.rules, key, s);
    }
    if (has_unlisted_port)
        report_warning(service->json, REASON_DIFFERS_FROM_KUBERNETES,
                       "A port is not served at a load balancer address whose status lists other "
                       "ports. Kubernetes would serve all of the Service's ports there");
    cleanup_error struct error *err = NULL;
    bool has_health_port = health_checks_set(p->health, key, &health, &err);
    if (!has_health_port)
        strmap_add(&p->troubled, key);
    if (!has_health_port && service)
        report_warning(service->json, "FailedToStartServiceHealthcheck",
                       "node %s failed to start healthcheck \"%s\" on port %d: %s", p->node_name, key,
                       health.port, error_message(err));
}

/* Somebody may have flushed the ruleset. Any thread. */
static bool tables_are_there(const struct proxy *p)
{
    for (size_t i = 0; i < p->family_count; i++)
        if (!table_has_rules(p->families[i].family, RULES_TABLE, "services"))
            return false;
    return true;
}

/* A firewall that loads a saved ruleset brings our tables back with the content of that time. */
static bool tables_are_ours(const struct proxy *p)
{
    for (size_t i = 0; i < p->family_count; i++)
        if (table_handle(p->families[i].family, RULES_TABLE) != p->families[i].table.handle)
            return false;
    return tables_are_there(p);
}

static void report_problems(struct proxy *p, struct rules *rules)
{
    struct strmap problems = rules_take_problems(rules);
    STRMAP_EACH (e, &problems) {
        const struct rules_problem *problem = e->value;
        cleanup_object struct kube_object *service = informer_get(p->services, e->key);
        strmap_add(&p->troubled, e->key);
        if (service)
            report_warning(service->json, problem->is_left_out ? "ServiceNotProgrammed" : "AddressNotServed",
                           "%s", problem->message);
    }
    strmap_clear(&problems, free);
}

static bool program_rules(struct proxy *p)
{
    cleanup_error struct error *err = NULL;
    p->rules_changed = false;
    for (size_t i = 0; i < p->family_count; i++) {
        struct service_table *table = &p->families[i].table;
        bool whole = !table->is_current;
        if (!service_table_program(table, p->nft, &p->rules_changed, err ? NULL : &err))
            continue;
        report_problems(p, table->rules);
        if (whole && p->settings->localhost_node_ports)
            localhost_routing_enable();
    }
    p->rules_failed = err != NULL;
    report_result(REPORT_SERVICES, err);
    if (err) {
        log_error("Could not program the Services", "err", error_message(err));
        metric_add(p->failures, "", 1);
    }
    return !err;
}

static void describe_step(void *proxy, const char *resource, const char *key)
{
    struct proxy *p = proxy;
    if (!p->rules_changed)
        return;
    cleanup_object struct kube_object *service = informer_get(p->services, key);
    if (service)
        step_set_object_json(resource, service->json);
    if (p->rules_failed)
        step_fail("nftables did not accept the rules");
    else if (service && strmap_has(&p->troubled, key))
        step_summarize("not all of its rules are in place; see its events");
    else
        step_summarize(service ? "nftables rules are in place" : "nftables rules were removed");
}

static void clean_flows(struct proxy *p, bool avoided_changed)
{
    for (size_t i = 0; i < p->family_count; i++) {
        p->families[i].attempts.has_removal |= rules_take_removal(p->families[i].table.rules);
        struct rules_udp_list udp = rules_take_udp(p->families[i].table.rules);
        if (udp.count > 0) {
            cleanup_error struct error *err = NULL;
            int deleted = conntrack_clean(p->families[i].family, &udp, &err);
            if (deleted < 0)
                log_error("Could not delete stale UDP conntrack entries", "err", error_message(err));
            else if (deleted > 0)
                log_debug(2, "Forgot stale UDP flows", "count", log_int(deleted));
        }
        rules_udp_clear(&udp);
        if (avoided_changed)
            stale_attempts_delete_now(p->families[i].family, p->families[i].table.rules);
    }
}

/* Removes what Services that are gone have left: their own chains and sets. */
static void remove_garbage(struct proxy *p)
{
    for (size_t i = 0; i < p->family_count; i++) {
        const struct family *f = &p->families[i];
        struct element_list chains = {0}, sets = {0};
        cleanup_buf struct buf commands = {0};
        cleanup_error struct error *err = NULL;
        if (rules_has_garbage(f->table.rules) && table_names(f->family, RULES_TABLE, &chains, &sets))
            rules_print_garbage(f->table.rules, &chains, &sets, &commands);
        if (commands.len > 0 && !nft_run(p->nft, buf_str(&commands), &err))
            log_error("Could not remove chains that no Service needs", "err", error_message(err));
        element_list_clear(&chains);
        element_list_clear(&sets);
    }
}

static bool program_routes(struct proxy *p)
{
    cleanup_objects struct kube_object_list nodes = {0};
    pthread_mutex_lock(&p->lock);
    cleanup_object struct kube_object *apiservers = kube_object_ref(p->apiservers);
    pthread_mutex_unlock(&p->lock);
    if (p->settings->configure_routes)
        informer_list(p->nodes, &nodes);
    cleanup_free const cJSON **json = json_of(&nodes);
    struct topology topology = {.settings = p->settings,
                                .self = p->node_name,
                                .nodes = json,
                                .node_count = nodes.count,
                                .apiservers = apiservers ? apiservers->json : NULL};
    for (size_t i = 0; i < p->family_count; i++)
        topology.services[i] = &p->families[i].ranges;
    return pod_network_program(p->network, &topology);
}

/* Behind NAT, the endpoints of the kubernetes Service also depend on the Nodes. */
static void use_public_api_addresses(struct proxy *p)
{
    pthread_mutex_lock(&p->lock);
    cleanup_json cJSON *slice = p->apiservers ? json_dup(p->apiservers->json) : NULL;
    pthread_mutex_unlock(&p->lock);
    cleanup_objects struct kube_object_list nodes = {0};
    informer_list(p->nodes, &nodes);
    cleanup_free const cJSON **json = json_of(&nodes);
    nat_translate_endpoints(slice, json, nodes.count);
    set_slice(p, APISERVER_SERVICE, slice);
    update_service(p, APISERVER_SERVICE);
    cleanup_error struct error *err = NULL;
    if (p->api_servers_file && *p->api_servers_file && !api_servers_write(p->api_servers_file, slice, &err))
        log_error("Cannot update the list of API servers", "err", error_message(err));
}

/* A node whose object is deleted keeps its addresses and its zone. */
static void read_own_node(struct proxy *p)
{
    struct kube_object *node = informer_get(p->nodes, p->node_name);
    if (!node)
        return;
    kube_object_unref(p->node);
    p->node = node;
}

/* Which endpoints are meant for this node may depend on its zone, and source ranges on its address.
 * Returns whether those have changed. */
static bool follow_own_node(struct proxy *p)
{
    const struct kube_object *node = p->node;
    const char *zone = node ? zone_of(node->json) : "";
    bool changed = strcmp(zone, p->zone) != 0;
    for (size_t i = 0; i < p->family_count; i++) {
        struct family *f = &p->families[i];
        struct address ip;
        if (!settings_primary_address(p->settings, node ? node->json : NULL, f->family, &ip))
            ip = (struct address){0};
        changed |= !address_equal(&ip, &f->node_ip);
        f->node_ip = ip;
    }
    free(p->zone);
    p->zone = mem_strdup(zone);
    return changed;
}

/* Returns whether the reserved addresses have changed. */
static bool follow_machines(struct proxy *p)
{
    cleanup_objects struct kube_object_list nodes = {0};
    informer_list(p->nodes, &nodes);
    pthread_mutex_lock(&p->lock);
    cleanup_object struct kube_object *apiservers = kube_object_ref(p->apiservers);
    pthread_mutex_unlock(&p->lock);
    avoidance_follow(p->avoidance, &nodes, apiservers ? apiservers->json : NULL);
    return reserved_addresses_update(&p->reserved, p->settings, &nodes,
                                     apiservers ? apiservers->json : NULL, p->api_url);
}

static int compare_by_age(const void *left, const void *right)
{
    const struct kube_object *a = *(struct kube_object *const *)left, *b = *(struct kube_object *const *)right;
    int order = strcmp(json_str_or(a->json, "metadata.creationTimestamp", ""),
                       json_str_or(b->json, "metadata.creationTimestamp", ""));
    return order ? order : strcmp(a->key, b->key);
}

/* The oldest first, so that after a restart they keep the addresses that others want too. */
static void update_services(struct proxy *p, bool only_with_outside_addresses)
{
    cleanup_objects struct kube_object_list services = {0};
    informer_list(p->services, &services);
    size_t count = 0;
    cleanup_free struct kube_object **chosen = mem_alloc((services.count + 1) * sizeof *chosen);
    for (size_t i = 0; i < services.count; i++)
        if (!only_with_outside_addresses || json_path(services.items[i]->json, "spec.externalIPs") ||
            json_path(services.items[i]->json, "status.loadBalancer.ingress"))
            chosen[count++] = services.items[i];
    array_sort(chosen, count, sizeof *chosen, compare_by_age);
    for (size_t i = 0; i < count; i++)
        update_service(p, chosen[i]->key);
}

static void revisit_troubled(struct proxy *p)
{
    cleanup_strmap struct strmap names = p->troubled;
    p->troubled = (struct strmap){0};
    STRMAP_EACH (name, &names)
        update_service(p, name->key);
    p->revisit_delay_ms = MIN(2 * p->revisit_delay_ms, REVISIT_MOST_MS);
    p->revisit_at_ms = INT64_MAX;
}

static void schedule_revisit(struct proxy *p)
{
    if (!p->troubled.count)
        p->revisit_delay_ms = REVISIT_FIRST_MS;
    else if (p->revisit_at_ms == INT64_MAX)
        p->revisit_at_ms = time_monotonic_ms() + p->revisit_delay_ms;
}

/* What the tables say beside Services: it depends on this node's object and on the ServiceCIDRs. */
static void look_at_options(struct proxy *p)
{
    const struct kube_object *node = p->node;
    cleanup_objects struct kube_object_list cidrs = {0};
    informer_list(p->cidrs, &cidrs);
    cleanup_free const cJSON **json = json_of(&cidrs);
    for (size_t i = 0; i < p->family_count; i++) {
        struct family *f = &p->families[i];
        struct cidr_range setting = settings_range(p->settings->service_cidr, f->family);
        service_ranges_set(&f->ranges, f->family, &setting, json, cidrs.count);
        struct rules_options o =
            settings_table_options(p->settings, f->family, node ? node->json : NULL, &f->ranges);
        if (p->settings->missing_options &
            KERNEL_BIT(f->family == AF_INET ? KERNEL_NFT_FIB_IPV4 : KERNEL_NFT_FIB_IPV6))
            o.own_addresses = own_addresses_text(f->family);
        if (f->table.rules)
            f->table.is_current &= !rules_configure(f->table.rules, &o);
        else
            f->table = (struct service_table){.family = f->family, .rules = rules_new(&o)};
        rules_options_clear(&o);
    }
    health_checks_follow(p->health, p->settings, node ? node->json : NULL);
}

static void sync_services(struct proxy *p, char **names, size_t count)
{
    array_sort(names, count, sizeof *names, text_compare);
    for (size_t i = 0; i < count && p->has_built_services; i++)
        if (i == 0 || strcmp(names[i], names[i - 1]) != 0)
            update_service(p, names[i]);
    for (size_t i = 0; i < count; i++)
        free(names[i]);
    free(names);
}

/* Finds out whether somebody has changed what is ours in the kernel. Under the lock, which it
 * releases meanwhile. */
static void check_kernel(struct proxy *p)
{
    bool programmed = p->updated_micros != 0;
    pthread_mutex_unlock(&p->lock);
    struct kernel_changes changed = kernel_watch_poll(p->kernel);
    cni_repair_run(p->cni, changed);
    bool missing = changed.ruleset && programmed &&
                   !(tables_are_ours(p) && (p->only_services || pod_network_has_rules(p->network)));
    for (size_t i = 0; i < p->family_count && p->families[i].table.is_current; i++) {
        stale_attempts_run(&p->families[i].attempts, p->families[i].family, p->families[i].table.rules);
        avoidance_check_attempts(p->avoidance, p->families[i].family);
    }
    avoidance_save(p->avoidance);
    p->check_kernel_at_ms = time_monotonic_ms() + KERNEL_WATCH_PERIOD_MS;
    pthread_mutex_lock(&p->lock);
    p->tables_missing |= missing;
    p->nodes_dirty |= changed.network;
}

/* Waits until there is something to do or it is time to look; false when stopping. */
static bool wait_for_changes(struct proxy *p, int64_t until_ms)
{
    while (!p->stopping) {
        if (time_monotonic_ms() >= p->check_kernel_at_ms)
            check_kernel(p);
        if (p->dirty_count || p->nodes_dirty || p->tables_missing || time_monotonic_ms() >= until_ms)
            break;
        thread_cond_wait_until(&p->changed, &p->lock,
                               until_ms < p->check_kernel_at_ms ? until_ms : p->check_kernel_at_ms);
    }
    return !p->stopping;
}

static void pause_until(struct proxy *p, int64_t until_ms)
{
    while (!p->stopping && thread_cond_wait_until(&p->changed, &p->lock, until_ms))
        ;
}

/* Under the lock. */
static void note_result(struct proxy *p, bool ok, int64_t began)
{
    p->applied = ok;
    p->tables_missing = false;
    if (!ok)
        return;
    p->updated_micros = time_now_micros();
    metric_set(p->last_sync, "", (double)p->updated_micros / 1e6);
    p->waiting_since = p->dirty_count || p->nodes_dirty ? began : 0;
}

static void *sync_thread(void *arg)
{
    struct proxy *p = arg;
    if (!informer_wait_synced(p->services) || !informer_wait_synced(p->slices) ||
        !informer_wait_synced(p->nodes) || !informer_wait_synced(p->cidrs))
        return NULL;
    struct latency_batch programming = {0};
    int64_t last = 0, retry = 0, look = 0, pause_ms = 0;
    p->revisit_at_ms = INT64_MAX;
    p->revisit_delay_ms = REVISIT_FIRST_MS;
    bool routes_failed = false;
    pthread_mutex_lock(&p->lock);
    while (wait_for_changes(p, MIN(retry ? retry : look, p->revisit_at_ms))) {
        if (last)
            pause_until(p, last + (pause_ms > p->min_sync_ms ? pause_ms : p->min_sync_ms));
        span_batch_begin(&p->steps, "program-service", "kube-proxy");
        char **names = p->dirty;
        size_t count = p->dirty_count;
        bool nodes = p->nodes_dirty || routes_failed;
        latency_batch_move(&programming, &p->triggers);
        p->dirty = NULL;
        p->dirty_count = p->dirty_capacity = 0;
        p->nodes_dirty = false;
        if (p->tables_missing)
            look = 0;
        pthread_mutex_unlock(&p->lock);

        int64_t began = time_monotonic_ms();
        struct pace pace = pace_begin();
        struct timespec from, to;
        clock_gettime(CLOCK_MONOTONIC, &from);
        bool looking = began >= look, avoided_changed = avoidance_refresh(p->avoidance, &p->avoided);
        if (looking) {
            nodes = true;
            bool missing = last != 0 && !tables_are_ours(p);
            for (size_t i = 0; missing && i < p->family_count; i++) {
                rules_recheck_udp(p->families[i].table.rules);
                p->families[i].table.is_current = false;
            }
            look = began + p->sync_ms;
        }
        if (nodes) {
            read_own_node(p);
            look_at_options(p);
            bool all = follow_own_node(p) || !p->has_built_services;
            if (follow_machines(p) || all)
                update_services(p, !all);
            if (p->behind_nat)
                use_public_api_addresses(p);
        }
        sync_services(p, names, count);
        p->has_built_services = true;
        if (began >= p->revisit_at_ms)
            revisit_troubled(p);
        bool ok = program_rules(p);
        schedule_revisit(p);
        span_batch_end(&p->steps, !ok, describe_step, p);
        if (ok) {
            latency_batch_observe(&programming);
            clean_flows(p, avoided_changed);
        }
        if (ok && looking)
            remove_garbage(p);
        if (nodes && !p->only_services)
            routes_failed = !program_routes(p);
        clock_gettime(CLOCK_MONOTONIC, &to);
        metric_observe(p->duration, "",
                       (double)(to.tv_sec - from.tv_sec) +
                           (double)(to.tv_nsec - from.tv_nsec) / 1e9);
        pause_ms = looking ? 0 : pace_pause_ms(pace);
        last = time_monotonic_ms();
        retry = ok && !routes_failed ? 0 : last + 1000;
        pthread_mutex_lock(&p->lock);
        note_result(p, ok, began);
    }
    pthread_mutex_unlock(&p->lock);
    free(programming.times);
    return NULL;
}

/* --- the outside --- */

static void strip_node(cJSON *node)
{
    json_trim_to(json_path(node, "metadata.labels"), ZONE_LABEL "," CONTROL_PLANE_LABEL);
    json_trim_to(json_path(node, "metadata.annotations"),
                 WIREGUARD_KEY_ANNOTATION "," BEHIND_NAT_ANNOTATION "," PUBLIC_ADDRESS_ANNOTATION);
}

static void strip_service(cJSON *service)
{
    json_trim_to(json_path(service, "metadata.labels"), "service.kubernetes.io/service-proxy-name");
}

/* Every node holds these objects for the whole cluster, so it keeps only what it reads. */
static const struct informer_options watched_services = {
    .api_version = "v1",
    .resource = "services",
    .label_selector = PROXIED,
    .fields = "spec status.loadBalancer -spec.selector -spec.ipFamilies -spec.ipFamilyPolicy "
              "-spec.ports.targetPort -spec.ports.appProtocol metadata.labels "
              "metadata.creationTimestamp",
    .strip = strip_service,
    .shares_json = true};
static const struct informer_options watched_nodes = {
    .api_version = "v1",
    .resource = "nodes",
    .fields = "metadata.labels metadata.annotations metadata.deletionTimestamp spec.podCIDR "
              "spec.podCIDRs spec.taints.key status.addresses",
    .strip = strip_node};
static const struct informer_options watched_cidrs = {
    .api_version = "networking.k8s.io/v1", .resource = "servicecidrs", .fields = "spec"};

static struct informer *new_informer(struct proxy *p, struct kube_client *client,
                                     struct informer_options options, informer_handler *handler)
{
    options.client = client;
    struct informer *i = informer_new(&options);
    informer_add_handler(i, handler, p);
    return i;
}

static void watch_slices(struct proxy *p, struct kube_client *client)
{
    p->slice_cache = slice_cache_new(&(struct slice_cache_handlers){
        .parse = parse_slice, .release = proxy_slice_free, .changed = on_endpoints, .userdata = p});
    const struct informer_options options = {
        .client = client,
        .api_version = "discovery.k8s.io/v1",
        .resource = "endpointslices",
        .label_selector = PROXIED,
        .fields = "metadata.labels metadata.annotations metadata.uid metadata.resourceVersion "
                  PROXY_SLICE_FIELDS};
    p->slice_feed = object_feed_new(&options, on_slice, p);
    p->slices = object_feed_informer(p->slice_feed);
}

static void free_families(struct proxy *p)
{
    for (size_t i = 0; i < ARRAY_LEN(p->families); i++) {
        rules_free(p->families[i].table.rules);
        stale_attempts_clear(&p->families[i].attempts);
        service_ranges_clear(&p->families[i].ranges);
    }
}

static bool is_healthy(void *proxy)
{
    struct proxy_health health = {0};
    if (component_enter()) {
        proxy_check_health(proxy, &health);
        component_leave();
    }
    return health.healthy;
}

struct proxy *proxy_start(const struct proxy_options *o, struct error **err)
{
    struct nft *nft = nft_new(err);
    if (!nft)
        return NULL;
    struct pod_network *network = pod_network_new(nft, err);
    struct kernel_watch *kernel = network ? kernel_watch_new(err) : NULL;
    if (!kernel) {
        pod_network_free(network);
        nft_free(nft);
        return NULL;
    }
    struct proxy *p = mem_alloc(sizeof *p);
    int families[2];
    p->settings = o->settings;
    p->family_count = settings_families(o->settings, families);
    for (size_t i = 0; i < p->family_count; i++)
        p->families[i].family = families[i];
    p->node_name = mem_strdup(o->node_name);
    p->zone = mem_strdup("");
    p->behind_nat = o->behind_nat;
    p->only_services = o->only_services;
    p->api_servers_file = o->api_servers_file;
    p->api_url = o->api_url;
    p->health = health_checks_new(is_healthy, p);
    p->min_sync_ms = o->min_sync_ms;
    p->sync_ms = o->sync_ms;
    p->nft = nft;
    p->network = network;
    p->kernel = kernel;
    p->cni = cni_repair_new(o->only_services ? "" : o->cni_conf_dir, nft, o->settings->missing_options);
    latency_start();
    p->duration = metric_new(METRIC_HISTOGRAM, "kubeproxy_sync_proxy_rules_duration_seconds",
                             "SyncProxyRules latency in seconds", "", NULL);
    p->last_sync = metric_new(METRIC_GAUGE, "kubeproxy_sync_proxy_rules_last_timestamp_seconds",
                              "The last time proxy rules were successfully synced", "", NULL);
    p->failures =
        metric_new(METRIC_COUNTER, "kubeproxy_sync_proxy_rules_nftables_sync_failures_total",
                   "Cumulative proxy nftables sync failures", "", NULL);
    p->service_changes =
        metric_new(METRIC_COUNTER, "kubeproxy_sync_proxy_rules_service_changes_total",
                   "Cumulative proxy rules Service changes", "", NULL);
    p->endpoint_changes =
        metric_new(METRIC_COUNTER, "kubeproxy_sync_proxy_rules_endpoint_changes_total",
                   "Cumulative proxy rules Endpoint changes", "", NULL);
    pthread_mutex_init(&p->lock, NULL);
    thread_cond_init(&p->changed);

    p->services = new_informer(p, o->client, watched_services, on_service);
    p->nodes = new_informer(p, o->client, watched_nodes, on_node);
    p->cidrs = new_informer(p, o->client, watched_cidrs, on_service_cidr);
    watch_slices(p, o->client);
    if (o->avoids_silent_nodes && !o->behind_nat)
        p->avoidance = avoidance_new(p->node_name, p->settings, p->slice_cache, o->avoided_nodes_file);
    informer_start(p->services);
    informer_start(p->slices);
    informer_start(p->nodes);
    informer_start(p->cidrs);
    pthread_create(&p->thread, NULL, sync_thread, p);
    if (o->only_services)
        return p;
    if ((o->network_policy && !(p->enforcer = enforcer_start(o->client, o->node_name, err))) ||
        !(p->queries = query_server_start(p->enforcer, err))) {
        proxy_stop(p);
        return NULL;
    }
    return p;
}

bool proxy_ready(void *proxy, struct error **why)
{
    struct proxy *p = proxy;
    pthread_mutex_lock(&p->lock);
    bool ready = p->updated_micros != 0;
    pthread_mutex_unlock(&p->lock);
    if (!ready)
        error_setf(why, "the Services have not been programmed yet");
    if (ready && p->enforcer && !enforcer_ready(p->enforcer)) {
        error_setf(why, "the NetworkPolicies have not been programmed yet");
        ready = false;
    }
    return ready;
}

void proxy_check_health(void *proxy, struct proxy_health *out)
{
    struct proxy *p = proxy;
    bool there = tables_are_there(p), policies = !p->enforcer || enforcer_ready(p->enforcer);
    pthread_mutex_lock(&p->lock);
    if (!there && p->updated_micros && !p->tables_missing) {
        p->tables_missing = true;
        wake(p);
    }
    /* A change may be on its way for as long as Kubernetes' kube-proxy gives it. */
    bool late = p->waiting_since && time_monotonic_ms() > p->waiting_since + 2 * p->sync_ms;
    *out = (struct proxy_health){.healthy = there && policies && p->applied && !late,
                                 .node_eligible = !p->node_leaving,
                                 .updated_micros = p->updated_micros,
                                 .family_count = p->family_count};
    pthread_mutex_unlock(&p->lock);
    for (size_t i = 0; i < p->family_count; i++)
        out->families[i] = p->families[i].family == AF_INET ? "IPv4" : "IPv6";
}

int proxy_render_avoided(const void *proxy, const char *parameter, struct buf *body)
{
    (void)parameter;
    if (!component_enter())
        return 503;
    avoidance_render(((const struct proxy *)proxy)->avoidance, body);
    component_leave();
    return 200;
}

unsigned proxy_serve_avoided(void *proxy, const struct health_request *request, struct health_answer *answer)
{
    if (!same_text(request->path, AVOIDED_NODES_PATH) || !request->from.family || !component_enter())
        return 404;
    const struct proxy *p = proxy;
    struct cidr_range pods = settings_range(p->settings->cluster_cidr, request->from.family);
    bool is_allowed = address_equal(&request->from, &request->to) ||
                      (pods.prefix && address_within(&request->from, &pods.start, pods.prefix));
    if (is_allowed)
        avoidance_render(p->avoidance, &answer->json);
    component_leave();
    return is_allowed ? 200 : 404;
}

void proxy_stop(struct proxy *p)
{
    if (p->queries)
        query_server_stop(p->queries);
    if (p->enforcer)
        enforcer_stop(p->enforcer);
    informer_stop(p->services);
    informer_stop(p->slices);
    informer_stop(p->nodes);
    informer_stop(p->cidrs);
    pthread_mutex_lock(&p->lock);
    p->stopping = true;
    pthread_cond_signal(&p->changed);
    pthread_mutex_unlock(&p->lock);
    pthread_join(p->thread, NULL);
    avoidance_free(p->avoidance);
    free(p->avoided.items);
    informer_free(p->services);
    object_feed_free(p->slice_feed);
    slice_cache_free(p->slice_cache);
    kube_object_unref(p->apiservers);
    kube_object_unref(p->node);
    informer_free(p->nodes);
    informer_free(p->cidrs);
    for (size_t i = 0; i < p->dirty_count; i++)
        free(p->dirty[i]);
    free(p->dirty);
    free(p->triggers.times);
    span_batch_clear(&p->steps);
    free_families(p);
    health_checks_free(p->health);
    reserved_addresses_clear(&p->reserved);
    strmap_clear(&p->troubled, NULL);
    pod_network_free(p->network);
    kernel_watch_free(p->kernel);
    cni_repair_free(p->cni);
    nft_free(p->nft);
    pthread_cond_destroy(&p->changed);
    pthread_mutex_destroy(&p->lock);
    free(p->node_name);
    free(p->zone);
    free(p);
}
