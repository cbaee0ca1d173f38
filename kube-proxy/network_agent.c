/* One thread brings the kernel in line with the Nodes, whenever one of them changes or somebody
 * else has changed the kernel's rules or routes. The CNI configuration comes last, because it makes
 * the node Ready. */
#include "kube-proxy/network_agent.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"
#include "common/client/informer.h"
#include "common/json/json.h"
#include "common/linux/cni_file.h"
#include "common/program/component.h"
#include "kube-proxy/pod-network/cni_repair.h"
#include "kube-proxy/pod-network/kernel_watch.h"
#include "kube-proxy/kernel/nft.h"
#include "kube-proxy/pod-network/pod_network.h"
#include "kube-proxy/policy/enforcer.h"
#include "kube-proxy/policy/query_server.h"
#include "kube-proxy/kernel/table_query.h"

#define CNI_PLUGINS_DIR "/opt/cni/bin"
#define CNI_FILE        "10-kindnet.conflist" /* the name that scripts for kind edit or remove */
enum { RESYNC_MS = 30000 };

struct agent {
    const struct network_agent_options *options;
    struct informer *nodes;
    struct nft *nft;
    struct pod_network *network;
    struct kernel_watch *kernel;
    struct cni_repair *cni;
    struct enforcer *enforcer;
    struct query_server *queries;
    char *cni_file_inputs;      /* the ranges and the address, when the file was last written */
    uint64_t masquerade_handle; /* of the table, when it was last written */
    sem_t changed;              /* posted when a Node changes, and to stop */
};

static void on_node(void *userdata, enum informer_event event, const struct kube_object *old,
                    const struct kube_object *now)
{
    struct agent *agent = userdata;
    if (event != INFORMER_UPDATED || !json_equal_at(old->json, now->json, "spec") ||
        !json_equal_at(old->json, now->json, "status") ||
        !json_equal_at(old->json, now->json, "metadata.annotations"))
        sem_post(&agent->changed);
}

static bool masquerade_is_in_place(const struct agent *agent)
{
    return agent->masquerade_handle &&
           agent->masquerade_handle == table_handle(AF_UNSPEC, MASQUERADE_TABLE) &&
           table_has_rules(AF_UNSPEC, MASQUERADE_TABLE, "postrouting");
}

static bool program_masquerade(struct agent *agent, struct error **err)
{
    const struct settings *settings = agent->options->settings;
    if (!settings->configure_routes || masquerade_is_in_place(agent))
        return true;
    cleanup_buf struct buf commands = {0};
    nft_print_removal(&commands, "inet " MASQUERADE_TABLE);
    buf_adds(&commands, "table inet " MASQUERADE_TABLE " {\n chain postrouting {\n"
                        "  type nat hook postrouting priority 100; policy accept;\n");
    int families[2];
    size_t count = settings_families(settings, families);
    for (size_t i = 0; i < count; i++) {
        struct cidr_range pods = settings_range(settings->cluster_cidr, families[i]);
        const char *family = families[i] == AF_INET ? "ip" : "ip6";
        char start[ADDRESS_TEXT_MAX];
        if (pods.prefix)
            buf_printf(&commands, "  %s saddr %s/%d %s daddr != %s/%d masquerade fully-random\n",
                       family, address_text(&pods.start, start), pods.prefix, family, start,
                       pods.prefix);
    }
    buf_adds(&commands, " }\n}\n");
    if (!nft_run(agent->nft, buf_str(&commands), err))
        return false;
    agent->masquerade_handle = table_handle(AF_UNSPEC, MASQUERADE_TABLE);
    return true;
}

static bool program_routes(struct agent *agent)
{
    static const struct service_ranges none;
    cleanup_objects struct kube_object_list nodes = {0};
    if (agent->options->settings->configure_routes)
        informer_list(agent->nodes, &nodes);
    cleanup_free const cJSON **json = mem_alloc((nodes.count + 1) * sizeof(cJSON *));
    for (size_t i = 0; i < nodes.count; i++)
        json[i] = nodes.items[i]->json;
    const struct topology topology = {.settings = agent->options->settings,
                                      .self = agent->options->node_name,
                                      .nodes = json,
                                      .node_count = nodes.count,
                                      .services = {&none, &none}};
    return pod_network_program(agent->network, &topology);
}

/* A file that the user has removed, to switch to another plugin, stays away. */
static bool write_cni_file(struct agent *agent, struct error **err)
{
    const char *directory = agent->options->cni_conf_dir;
    cleanup_object struct kube_object *node = informer_get(agent->nodes, agent->options->node_name);
    cleanup_free char *ranges = cni_ranges_of_node(node ? node->json : NULL);
    if (!node || !*ranges || !*directory)
        return true;
    struct address address;
    char text[ADDRESS_TEXT_MAX] = "";
    if (node_address(node->json, "InternalIP", AF_INET, &address) ||
        node_address(node->json, "InternalIP", AF_INET6, &address))
        address_text(&address, text);
    cleanup_free char *inputs = mem_printf("%s %s", ranges, text);
    if (agent->cni_file_inputs && same_text(agent->cni_file_inputs, inputs))
        return true;
    cleanup_free char *path = mem_printf("%s/" CNI_FILE, directory);
    bool changed;
    if (!cni_write_file(path, CNI_PLUGINS_DIR, ranges, text, &changed, err))
        return false;
    free(agent->cni_file_inputs);
    agent->cni_file_inputs = mem_strdup(inputs);
    if (changed)
        log_info("Wrote the CNI configuration", "podCIDR", ranges);
    return true;
}

static bool sync_network(struct agent *agent)
{
    cleanup_error struct error *err = NULL;
    bool has_routes = program_routes(agent);
    if (program_masquerade(agent, &err) && write_cni_file(agent, &err))
        return has_routes;
    log_error("Could not set up the pod network", "err", error_message(err));
    return false;
}

static void *run_loop(void *argument)
{
    struct agent *agent = argument;
    if (!informer_wait_synced(agent->nodes))
        return NULL;
    for (int64_t due_ms = 0; !component_stopping();) {
        while (sem_trywait(&agent->changed) == 0)
            due_ms = 0;
        struct kernel_changes changes = kernel_watch_poll(agent->kernel);
        bool lost_rules = changes.ruleset &&
                          !(masquerade_is_in_place(agent) && pod_network_has_rules(agent->network));
        if (changes.network || lost_rules || time_monotonic_ms() >= due_ms)
            due_ms = sync_network(agent) ? time_monotonic_ms() + RESYNC_MS : 0;
        cni_repair_run(agent->cni, changes);
        if (thread_sem_wait_until(&agent->changed, time_next_tick_ms(KERNEL_WATCH_PERIOD_MS)))
            due_ms = 0;
    }
    return NULL;
}

static bool start_parts(struct agent *agent, struct error **err)
{
    const struct network_agent_options *o = agent->options;
    if (!(agent->nft = nft_new(err)) || !(agent->network = pod_network_new(agent->nft, err)) ||
        !(agent->kernel = kernel_watch_new(err)))
        return false;
    agent->cni = cni_repair_new(o->cni_conf_dir, agent->nft, o->settings->missing_options);
    if (o->network_policy && !(agent->enforcer = enforcer_start(o->client, o->node_name, err)))
        return false;
    agent->queries = query_server_start(agent->enforcer, err);
    return agent->queries != NULL;
}

static void stop_parts(struct agent *agent)
{
    if (agent->queries)
        query_server_stop(agent->queries);
    if (agent->enforcer)
        enforcer_stop(agent->enforcer);
    if (agent->cni)
        cni_repair_free(agent->cni);
    if (agent->kernel)
        kernel_watch_free(agent->kernel);
    pod_network_free(agent->network);
    if (agent->nft)
        nft_free(agent->nft);
}

static bool serve(struct agent *agent, struct error **err)
{
    pthread_t thread;
    informer_start(agent->nodes);
    int failure = pthread_create(&thread, NULL, run_loop, agent);
    if (failure) {
        error_set_errno(err, failure, "start a thread");
        return false;
    }
    log_info("Running the pod network", "node", agent->options->node_name, "version",
             SKIFF_VERSION);
    component_wait();
    informer_stop(agent->nodes);
    sem_post(&agent->changed);
    pthread_join(thread, NULL);
    return true;
}

bool network_agent_run(const struct network_agent_options *options, struct error **err)
{
    struct agent agent = {.options = options};
    sem_init(&agent.changed, 0, 0);
    agent.nodes = informer_new(&(struct informer_options){
        .client = options->client,
        .api_version = "v1",
        .resource = "nodes",
        .fields = "metadata.labels metadata.annotations spec.podCIDR spec.podCIDRs "
                  "status.addresses"});
    informer_add_handler(agent.nodes, on_node, &agent);
    bool ok = start_parts(&agent, err) && serve(&agent, err);
    informer_free(agent.nodes);
    stop_parts(&agent);
    free(agent.cni_file_inputs);
    sem_destroy(&agent.changed);
    return ok;
}
