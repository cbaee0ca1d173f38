/* The objects that joining needs, and the add-ons.
 * The manifests of deploy/addons are compiled in and adapted to the settings here. They are applied
 * by `init` and `upgrade` only, so an administrator's changes last until the next upgrade.
 * Only a changed number of replicas lasts longer.
 * Only the objects that Skiff has created are updated and deleted (ownership.h). */
#include "tools/skiff/cluster/addons.h"
#include <string.h>
#include "common/base/address.h"
#include "common/base/mem.h"
#include "common/base/names.h"
#include "common/base/text.h"
#include "common/json/json_find.h"
#include "common/tls/x509.h"
#include "tools/skiff/base/files.h"
#include "tools/skiff/base/network.h"
#include "tools/skiff/cluster/discovery.h"
#include "tools/skiff/cluster/dns_addon.h"
#include "tools/skiff/cluster/manifests.h"
#include "tools/skiff/cluster/offline_dns.h"
#include "tools/skiff/cluster/offline_ingress.h"
#include "tools/skiff/machine/floating_address.h"
#include "tools/skiff/node/images.h"
#include "tools/skiff/pki/kubeconfig.h"
#include "tools/skiff/cluster/ownership.h"
#include "tools/skiff/cluster/await.h"

/* The replica count that skiff last chose. A Deployment is scaled only when that choice changes,
 * and only while it has that count. */
#define REPLICAS_ANNOTATION "skiff.dev/replicas"
/* On the published settings. Without it, the add-ons are those of a release that kept no record. */
#define RECORDS_ANNOTATION "skiff.dev/records-created-objects"
#define SETTINGS_PATH      "/api/v1/namespaces/kube-system/configmaps/" SETTINGS_CONFIG_MAP
/* With three machines, any one of them serves alone. Releases without the annotation chose two. */
enum { REPLICAS_MAX = 3, UNRECORDED_REPLICAS = 2 };

#define EMBED(name, path)                                                                          \
    __asm__(".pushsection .rodata\n" #name ": .incbin \"" path "\"\n.byte 0\n.popsection");        \
    extern const char name[] __attribute__((visibility("hidden")))
EMBED(bootstrap_manifest, "deploy/addons/bootstrap.yaml");
EMBED(admins_manifest, "deploy/addons/cluster-admins.yaml");
EMBED(dns_manifest, "deploy/addons/dns.yaml");
EMBED(flow_manifest, "deploy/addons/flow.yaml");
EMBED(ingress_manifest, "deploy/addons/ingress-nginx.yaml");
EMBED(storage_manifest, "deploy/addons/storage-class.yaml");

static bool is_kind(const cJSON *object, const char *kind)
{
    return strcmp(json_str(object, "kind"), kind) == 0;
}

static void adapt_dns(const struct machine *machine, cJSON *object)
{
    if (is_kind(object, "Service")) {
        cleanup_free char *address = machine_service_address(machine, DNS_SERVICE_OFFSET);
        json_set_str(object, "spec.clusterIP", address);
    } else if (is_kind(object, "Deployment")) {
        cleanup_free char *domain = mem_printf(
            "--cluster-domain=%s", settings_text(machine->settings, "networking.dnsDomain"));
        cJSON *container = json_path(object, "spec.template.spec.containers")->child;
        json_append_str(json_ensure_array(container, "args"), domain);
    }
}

static void adapt_ingress(const struct machine *machine, cJSON *object)
{
    if (!is_kind(object, "Service"))
        return;
    const char *type = settings_text(machine->settings, "ingress.serviceType");
    json_set_str(object, "spec.type", type);
    if (*floating_address(machine) && !same_text(type, "NodePort"))
        json_append_str(json_ensure_array(object, "spec.externalIPs"), floating_address(machine));
}

static cJSON *add_variable(cJSON *container, const char *name)
{
    cJSON *variable = cJSON_CreateObject();
    json_set_str(variable, "name", name);
    cJSON_AddItemToArray(json_ensure_array(container, "env"), variable);
    return variable;
}

/* Makes an add-on's pods report their steps to the collectors that the settings name. */
static void add_tracing(const struct machine *machine, cJSON *deployment)
{
    cJSON *container = json_path(deployment, "spec.template.spec.containers")->child;
    const char *endpoint = settings_text(machine->settings, "tracing.endpoint");
    bool has_flow = settings_bool(machine->settings, "addons.flow");
    if (has_flow)
        json_append_str(json_ensure_array(container, "args"), "--flow");
    if (*endpoint)
        json_set_str(add_variable(container, "OTEL_EXPORTER_OTLP_ENDPOINT"), "value", endpoint);
    if ((has_flow || *endpoint) && !json_find(json_get(container, "env"), "name", "NODE_NAME"))
        json_set_str(add_variable(container, "NODE_NAME"), "valueFrom.fieldRef.fieldPath",
                     "spec.nodeName");
}

static const struct addon {
    const char *setting, *manifest;
    void (*adapt)(const struct machine *machine, cJSON *object);
    const char *image, *namespace, *deployment; /* NULL if it runs no pods */
} addons[] = {
    {"addons.flow", flow_manifest, NULL, NULL, NULL, NULL},
    {"addons.dns", dns_manifest, adapt_dns, "dns", "kube-system", "coredns"},
    {"addons.storage", storage_manifest, NULL, NULL, NULL, NULL},
    {"addons.ingress", ingress_manifest, adapt_ingress, "ingress_controller", "ingress-nginx",
     "ingress-nginx-controller"},
};

static bool runs_pods(const struct machine *machine, const struct addon *addon)
{
    return addon->deployment && settings_bool(machine->settings, addon->setting);
}

static bool is_dns(const struct addon *addon)
{
    return addon->manifest == dns_manifest;
}

/* The caller frees it. */
static char *deployment_path(struct kube_client *client, const struct addon *addon,
                             struct error **err)
{
    const char *name = is_dns(addon) ? dns_addon_deployment_name(client, err) : addon->deployment;
    return name ? mem_printf("/apis/apps/v1/namespaces/%s/deployments/%s", addon->namespace, name)
                : NULL;
}

static cJSON *add_config_map(cJSON *objects, const char *namespace, const char *name,
                             const char *key, const char *value)
{
    cJSON *object = cJSON_CreateObject();
    json_set_str(object, "apiVersion", "v1");
    json_set_str(object, "kind", "ConfigMap");
    json_set_str(object, "metadata.namespace", namespace);
    json_set_str(object, "metadata.name", name);
    json_map_set_str(json_ensure_object(object, "data"), key, value);
    cJSON_AddItemToArray(objects, object);
    return object;
}

/* The published settings say which add-ons the earlier release has applied. A cluster that has none
 * was set up by the sandbox's scripts, with kubectl. */
static bool adopt_earlier_objects(const struct machine *machine, struct kube_client *client,
                                  struct error **err)
{
    struct error *failure = NULL;
    cleanup_json cJSON *published = api_get(client, &failure, SETTINGS_PATH);
    if (!published && failure->code != 404) {
        error_move(err, failure);
        return false;
    }
    error_free(failure);
    if (published
            ? json_get(json_path(published, "metadata.annotations"), RECORDS_ANNOTATION) != NULL
            : !json_bool(machine->state, "complete", false))
        return true;
    const char *text = json_str_or(published, "data.settings", "{}");
    cleanup_json cJSON *settings = json_parse(text, strlen(text), NULL);
    for (size_t i = 0; i < ARRAY_LEN(addons); i++) {
        cleanup_json cJSON *objects = manifests_parse(addons[i].manifest, err);
        if (objects && is_dns(&addons[i]))
            dns_addon_use_earlier_names(objects);
        if (!objects || (settings_bool(settings, addons[i].setting) &&
                         !ownership_adopt(client, objects, !published, err)))
            return false;
    }
    return offline_dns_adopt(client, err);
}

bool addons_bind_cluster_admins(const struct machine *machine, struct error **err)
{
    cleanup_api struct kube_client *client = api_connect_as_machine(machine, err);
    cleanup_json cJSON *objects = client ? manifests_parse(admins_manifest, err) : NULL;
    if (!objects)
        return false;
    /* One that exists may have further subjects, and stays as it is. */
    struct error *failure = NULL;
    cleanup_json cJSON *created =
        api_request_retrying(client, "POST", objects->child, &failure,
                             "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings");
    bool exists = created || error_is(failure, "AlreadyExists");
    error_move(exists ? NULL : err, failure);
    return exists;
}

bool addons_apply_bootstrap(const struct machine *machine, struct kube_client *client,
                            struct error **err)
{
    cleanup_free char *endpoint = machine_api_endpoint(machine);
    cleanup_free char *server = mem_printf("https://%s", endpoint);
    cleanup_free char *info = kubeconfig_cluster_info(server, err);
    cleanup_json cJSON *objects = info ? manifests_parse(bootstrap_manifest, err) : NULL;
    if (!objects || !adopt_earlier_objects(machine, client, err))
        return false;
    /* Applied this early, because the components report their steps from the start. */
    cleanup_json cJSON *flow = manifests_parse(flow_manifest, err);
    bool has_flow = settings_bool(machine->settings, "addons.flow");
    if (!flow || (has_flow && !ownership_apply(client, flow, err)))
        return false;
    cleanup_json cJSON *shared = settings_of_cluster(machine->settings);
    cleanup_free char *settings = json_text(shared);
    add_config_map(objects, "kube-public", "cluster-info", "kubeconfig", info);
    cJSON *published =
        add_config_map(objects, "kube-system", SETTINGS_CONFIG_MAP, "settings", settings);
    json_map_set_str(json_ensure_object(published, "metadata.annotations"), RECORDS_ANNOTATION,
                     "true");
    return manifests_apply(client, objects, err);
}

/* The caller frees it. */
static char *server_to_publish(const struct machine *machine, const char *published,
                               const cJSON *addresses)
{
    int port;
    cleanup_free char *host = published ? network_split_port(published, &port) : NULL;
    /* Control planes must not take turns in publishing their own addresses. */
    if (host &&
        (!is_ip(host, 0) || json_has_str(addresses, host) || *machine_shared_endpoint(machine)))
        return mem_strdup(published);
    /* The others would not recognize a public address as that of a control plane. */
    cleanup_free char *endpoint = *machine_shared_endpoint(machine)
                                      ? machine_api_endpoint(machine)
                                      : address_join(machine_address(machine), API_PORT);
    return mem_printf("https://%s", endpoint);
}

bool addons_refresh_cluster_info(const struct machine *machine, struct kube_client *client,
                                 struct error **err)
{
    cleanup_json cJSON *addresses = api_server_addresses(client, err);
    cleanup_json cJSON *live = addresses ? api_get(client, NULL, CLUSTER_INFO_PATH) : NULL;
    const char *old = json_str(live, "data.kubeconfig");
    if (!old)
        return addresses != NULL;
    cleanup_free char *old_server = kubeconfig_server(old);
    cleanup_free char *old_ca = kubeconfig_ca(old);
    cleanup_free char *ca = file_text(CA_FILE);
    cleanup_free char *server = server_to_publish(machine, old_server, addresses);
    if (old_server && strcmp(old_server, server) == 0 && x509_expiry(old_ca) >= x509_expiry(ca))
        return true;
    cleanup_free char *info = kubeconfig_cluster_info(server, err);
    if (!info)
        return false;
    cleanup_json cJSON *objects = cJSON_CreateArray();
    add_config_map(objects, "kube-public", "cluster-info", "kubeconfig", info);
    return manifests_apply(client, objects, err);
}

/* One for each ready node, up to three; or -1. Counting only ready nodes spreads the replicas. */
static int replicas_for_nodes(struct kube_client *client, struct error **err)
{
    cleanup_json cJSON *nodes = api_get(client, err, "/api/v1/nodes?limit=20");
    if (!nodes)
        return -1;
    int ready = 0;
    const cJSON *node;
    cJSON_ArrayForEach (node, json_get(nodes, "items"))
        ready += node_is_ready(node) && !json_path(node, "spec.taints");
    return ready < REPLICAS_MAX ? ready : REPLICAS_MAX;
}

static const char *recorded_replicas(const cJSON *live)
{
    return json_map_str(json_path(live, "metadata.annotations"), REPLICAS_ANNOTATION);
}

/* 0 if there is no Deployment. */
static int chosen_replicas(const cJSON *live, int if_unrecorded)
{
    return recorded_replicas(live) ? atoi(recorded_replicas(live)) : live ? if_unrecorded : 0;
}

static bool is_scaled_by_user(const cJSON *live)
{
    return recorded_replicas(live) &&
           json_int(live, "spec.replicas", 1) != chosen_replicas(live, 0);
}

static void set_replicas(cJSON *deployment, int replicas)
{
    cleanup_free char *text = mem_printf("%d", replicas);
    json_set_int(deployment, "spec.replicas", replicas);
    json_map_set_str(json_ensure_object(deployment, "metadata.annotations"), REPLICAS_ANNOTATION,
                     text);
}

static bool choose_replicas(struct kube_client *client, const char *path, int for_nodes,
                            cJSON *deployment, struct error **err)
{
    struct error *failure = NULL;
    cleanup_json cJSON *live = api_get(client, &failure, "%s", path);
    int chosen = chosen_replicas(live, UNRECORDED_REPLICAS);
    set_replicas(deployment, chosen > for_nodes || is_scaled_by_user(live) ? chosen : for_nodes);
    if (is_scaled_by_user(live))
        json_set_int(deployment, "spec.replicas", json_int(live, "spec.replicas", 1));
    bool is_known = live || failure->code == 404;
    error_move(is_known ? NULL : err, failure);
    return is_known;
}

static bool apply_addon(const struct machine *machine, struct kube_client *client,
                        const struct addon *addon, int replicas, struct error **err)
{
    cleanup_json cJSON *objects = manifests_parse(addon->manifest, err);
    if (!objects)
        return false;
    cJSON *object;
    cJSON_ArrayForEach (object, objects) {
        if (addon->adapt)
            addon->adapt(machine, object);
        if (!is_kind(object, "Deployment"))
            continue;
        add_tracing(machine, object);
        cleanup_free char *path = deployment_path(client, addon, err);
        if (!path || !choose_replicas(client, path, replicas, object, err))
            return false;
        /* The image keeps its name, so its stamp is what makes a new one roll out. */
        cleanup_free char *stamp = images_stamp(addon->image);
        json_map_set_str(json_ensure_object(object, "spec.template.metadata.annotations"),
                         "skiff.local/image", stamp);
    }
    return is_dns(addon) ? dns_addon_apply(machine, client, objects, err)
                         : ownership_apply(client, objects, err);
}

bool addons_apply(const struct machine *machine, struct kube_client *client, struct error **err)
{
    int replicas = replicas_for_nodes(client, err);
    if (replicas < 0)
        return false;
    if (replicas == 0 && machine_runs_pods(machine))
        replicas = 1;
    for (size_t i = 0; i < ARRAY_LEN(addons); i++)
        if (settings_bool(machine->settings, addons[i].setting) &&
            addons[i].manifest != flow_manifest &&
            !apply_addon(machine, client, &addons[i], replicas, err))
            return false;
    return true;
}

static void add_earlier_dns_objects(cJSON *objects)
{
    cleanup_json cJSON *earlier = manifests_parse(dns_manifest, NULL);
    dns_addon_use_earlier_names(earlier);
    const cJSON *object;
    cJSON_ArrayForEach (object, earlier)
        if (!is_kind(object, "Service")) /* its name is the same */
            cJSON_AddItemToArray(objects, json_dup(object));
}

bool addons_remove(const struct machine *machine, struct kube_client *client,
                   enum removal_mode mode, struct error **err)
{
    cleanup_buf struct buf text = {0};
    for (size_t i = 0; i < ARRAY_LEN(addons); i++)
        if (!settings_bool(machine->settings, addons[i].setting))
            buf_printf(&text, "---\n%s", addons[i].manifest);
    cleanup_json cJSON *objects = manifests_parse(buf_str(&text), err);
    if (objects && !settings_bool(machine->settings, "addons.dns"))
        add_earlier_dns_objects(objects);
    return objects && removal_run(machine, client, objects, mode, err);
}

bool addons_check_names(const cJSON *former, const struct machine *machine, struct error **err)
{
    for (size_t i = 0; i < ARRAY_LEN(addons) && machine_is_control_plane(machine); i++) {
        if (settings_bool(former, addons[i].setting) ||
            !settings_bool(machine->settings, addons[i].setting))
            continue;
        cleanup_api struct kube_client *client = api_connect_as_machine(machine, NULL);
        cleanup_json cJSON *objects = manifests_parse(addons[i].manifest, NULL);
        const char *name =
            client && is_dns(&addons[i]) ? dns_addon_deployment_name(client, NULL) : NULL;
        if (name && !same_text(name, addons[i].deployment))
            dns_addon_use_earlier_names(objects);
        if (client && !ownership_check_free(client, objects, err)) {
            error_wrap(err, "%s", addons[i].setting);
            return false;
        }
    }
    return true;
}

/* Looks again after a change, which may have overwritten another control plane's higher count. */
static bool scale_deployment(struct kube_client *client, const char *deployment, struct error **err)
{
    cleanup_free char *path = mem_printf("%s?fieldManager=skiff", deployment);
    for (int i = 0; i < REPLICAS_MAX; i++) {
        cleanup_json cJSON *live = api_get(client, NULL, "%s", deployment);
        if (is_scaled_by_user(live))
            return true;
        int chosen = chosen_replicas(live, REPLICAS_MAX);
        int replicas = chosen < REPLICAS_MAX ? replicas_for_nodes(client, err) : chosen;
        if (replicas <= chosen)
            return replicas >= 0;
        cleanup_json cJSON *patch = cJSON_CreateObject();
        set_replicas(patch, replicas);
        struct error *failure = NULL;
        cleanup_json cJSON *answer = kube_merge_patch(client, path, patch, &failure);
        if (!answer) {
            bool is_absent = failure->code == 404;
            error_move(is_absent ? NULL : err, failure);
            return is_absent;
        }
    }
    return true;
}

bool addons_scale(const struct machine *machine, struct kube_client *client, struct error **err)
{
    for (size_t i = 0; i < ARRAY_LEN(addons); i++) {
        if (!runs_pods(machine, &addons[i]))
            continue;
        cleanup_free char *deployment = deployment_path(client, &addons[i], err);
        if (!deployment || !scale_deployment(client, deployment, err))
            return false;
    }
    const char *dns = dns_addon_deployment_name(client, err);
    return dns && offline_dns_reconcile(client, dns, err) && offline_ingress_reconcile(client, err);
}

static long long version_of(const cJSON *object)
{
    return strtoll(json_str_or(object, "metadata.resourceVersion", "0"), NULL, 10);
}

static void explain_missing_pod(struct kube_client *client, const cJSON *deployment,
                                struct error **err)
{
    const char *namespace = json_str_or(deployment, "metadata.namespace", "");
    const char *name = json_str_or(deployment, "metadata.name", "");
    cleanup_json cJSON *events = api_get(
        client, NULL, "/api/v1/namespaces/%s/events?fieldSelector=type%%3DWarning", namespace);
    const cJSON *event, *newest = NULL;
    cJSON_ArrayForEach (event, json_get(events, "items"))
        if (text_after(json_str_or(event, "involvedObject.name", ""), name) &&
            version_of(event) >= version_of(newest))
            newest = event;
    const char *warning = json_str_or(newest, "message", "none");
    error_setf(err, "%s has no available pod (last warning: %.*s); see `kubectl -n %s get pods`",
               name, (int)strcspn(warning, "\n"), warning, namespace);
}

/* One that the user has scaled to zero needs no pod. */
static bool is_available(const cJSON *deployment)
{
    return json_int(deployment, "status.availableReplicas", 0) > 0 ||
           (is_scaled_by_user(deployment) && json_int(deployment, "spec.replicas", 1) == 0);
}

bool addons_are_available(const struct machine *machine, struct kube_client *client,
                          struct error **err)
{
    for (size_t i = 0; i < ARRAY_LEN(addons); i++) {
        if (!runs_pods(machine, &addons[i]))
            continue;
        cleanup_free char *path = deployment_path(client, &addons[i], err);
        cleanup_json cJSON *live = path ? api_await(client, path, is_available, err) : NULL;
        if (!live)
            return false;
        if (!is_available(live)) {
            explain_missing_pod(client, live, err);
            return false;
        }
    }
    return true;
}
