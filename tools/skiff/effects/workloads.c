/* Tests that give the cluster something to do: a Deployment for the controllers, a pod for the
 * scheduler, and a pod for this node's kubelet. They are separate, so that each failure has one
 * cause and no test can preempt a pod. A worker may create no objects, and asks its own programs.
 */
#include "common/api/conditions.h"
#include "common/api/node_nat.h"
#include "common/base/address.h"
#include "common/base/fnv.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/base/timefmt.h"
#include "common/http/http_client.h"
#include "common/json/json_find.h"
#include "common/json/yaml.h"
#include "tools/skiff/base/console.h"
#include "tools/skiff/base/files.h"
#include "tools/skiff/base/patience.h"
#include "tools/skiff/cluster/await.h"
#include "tools/skiff/cluster/reachability.h"
#include "tools/skiff/effects/effects.h"
#include "tools/skiff/effects/tests.h"
#include "tools/skiff/node/validation.h"

#define PODS         "/api/v1/namespaces/kube-system/pods"
#define EVENTS       "/api/v1/namespaces/kube-system/events"
#define DEPLOYMENTS  "/apis/apps/v1/namespaces/kube-system/deployments"
#define REPLICA_SETS "/apis/apps/v1/namespaces/kube-system/replicasets"
#define PROBE_LABEL  "skiff.dev/probe"
#define OF_MACHINE   "?labelSelector=skiff.dev%%2Fprobe%%3Dm%08x"
/* It meets the restricted Pod Security Standard. */
#define POD_SPEC                                                                                   \
    "restartPolicy: Always, terminationGracePeriodSeconds: 1, enableServiceLinks: false, "         \
    "containers: [{name: probe, image: '" PAUSE_IMAGE "', imagePullPolicy: IfNotPresent, "         \
    "securityContext: {runAsNonRoot: true, runAsUser: 65535, allowPrivilegeEscalation: false, "    \
    "capabilities: {drop: [ALL]}, seccompProfile: {type: RuntimeDefault}}}]"

enum { SANDBOX_ATTEMPTS = 3, REQUEST_TIMEOUT_MS = 5000, DELETION_TIMEOUT_MS = 5000 };

/* A node's name may be too long for a label. */
static unsigned machine_hash(const struct effect_test *test)
{
    const char *name = machine_name(test->machine);
    return fnv32(FNV32_START, name, strlen(name));
}

static bool is_refused_by_admission(const struct error *error)
{
    return error->code == 400 || error->code == 403 || error->code == 422;
}

/* Creates the object unless an earlier attempt has, and waits a moment for `is_done`. Returns NULL
 * without an error if the user's admission rules refuse it. `text` lacks the metadata. */
static cJSON *create_and_await(struct effect_test *test, const char *collection, const char *suffix,
                               const char *text, bool (*is_done)(const cJSON *object),
                               struct error **err)
{
    cleanup_free char *name = mem_printf("%s-%s", test->name, suffix);
    cleanup_free char *path = mem_printf("%s/%s", collection, name);
    cleanup_json cJSON *existing = api_get(test->client, NULL, "%s", path);
    if (!existing) {
        cleanup_free char *label = mem_printf("m%08x", machine_hash(test));
        cleanup_json cJSON *object = yaml_to_json(text, strlen(text), err);
        if (!object)
            return NULL;
        json_set_str(object, "metadata.name", name);
        json_map_set_str(json_ensure_object(object, "metadata.labels"), PROBE_LABEL, label);
        test->has_objects = true;
        struct error *failure = NULL;
        existing = kube_create(test->client, collection, object, &failure);
        if (!existing && is_refused_by_admission(failure))
            effect_untested(test, "admission refuses the test's object");
        error_move(test->untested ? NULL : err, failure);
    }
    return existing ? api_await(test->client, path, is_done, err) : NULL;
}

/* --- the control plane --- */

static bool is_observed(const cJSON *object)
{
    return json_int(object, "status.observedGeneration", 0) > 0;
}

bool effect_controllers(struct effect_test *test, struct error **err)
{
    cleanup_free char *text = mem_printf(
        "{apiVersion: apps/v1, kind: Deployment, spec: {replicas: 0, "
        "selector: {matchLabels: {" PROBE_LABEL ": m%08x}}, "
        "template: {metadata: {labels: {" PROBE_LABEL ": m%08x}}, spec: {" POD_SPEC "}}}}",
        machine_hash(test), machine_hash(test));
    cleanup_json cJSON *deployment =
        create_and_await(test, DEPLOYMENTS, "controllers", text, is_observed, err);
    cleanup_json cJSON *sets =
        deployment ? api_get(test->client, err, REPLICA_SETS OF_MACHINE, machine_hash(test)) : NULL;
    if (!sets)
        return test->untested != NULL;
    const cJSON *set;
    cJSON_ArrayForEach (set, json_get(sets, "items"))
        if (text_after(json_str_or(set, "metadata.name", ""), test->name) && is_observed(set)) {
            buf_adds(&test->summary, "a test Deployment gets its ReplicaSet");
            return true;
        }
    error_setf(err, is_observed(deployment) ? "its ReplicaSet has no status" : "it has no status");
    return false;
}

static bool has_scheduling_result(const cJSON *pod)
{
    return condition_of(pod, "PodScheduled") != NULL;
}

bool effect_scheduler(struct effect_test *test, struct error **err)
{
    cleanup_json cJSON *pod = create_and_await(
        test, PODS, "scheduler",
        "{apiVersion: v1, kind: Pod, spec: {nodeSelector: {" PROBE_LABEL ": none}, " POD_SPEC "}}",
        has_scheduling_result, err);
    if (!pod)
        return test->untested != NULL;
    if (json_path(pod, "spec.schedulingGates") ||
        !same_text(json_str_or(pod, "spec.schedulerName", ""), "default-scheduler"))
        return effect_untested(test, "admission hands the test's pod to another scheduler");
    if (has_scheduling_result(pod))
        buf_adds(&test->summary, "it acts on a test pod");
    else
        error_setf(err, "it has no PodScheduled condition");
    return has_scheduling_result(pod);
}

/* --- this node --- */

/* Another CNI plugin may refuse a pod that the API does not know. A failure is not waited out,
 * because each attempt may leave something behind in containerd. */
bool effects_try_sandbox(const struct machine *machine, struct error **err)
{
    if (!machine_runs_pods(machine) || !machine_has_pod_network(machine))
        return true;
    for (int attempt = 1; attempt < SANDBOX_ATTEMPTS; attempt++, time_sleep_ms(1000))
        if (validation_try_pod(machine, NULL))
            return true;
    return validation_try_pod(machine, err);
}

static const cJSON *probe_container(const cJSON *pod, const char *list)
{
    return json_find(json_path(pod, list), "name", "probe");
}

static bool is_running(const cJSON *pod)
{
    return json_path(probe_container(pod, "status.containerStatuses"), "state.running") != NULL;
}

static bool is_rejected(const cJSON *pod)
{
    return same_text(json_str_or(pod, "status.phase", ""), "Failed");
}

static bool is_running_or_rejected(const cJSON *pod)
{
    return is_running(pod) || is_rejected(pod);
}

static void explain_waiting_pod(struct effect_test *test, const cJSON *pod, struct error **err)
{
    cleanup_json cJSON *events = api_get(
        test->client, NULL, EVENTS "?fieldSelector=type%%3DWarning,involvedObject.name%%3D%s",
        json_str_or(pod, "metadata.name", ""));
    const char *reason = json_str_or(cJSON_GetArrayItem(json_get(events, "items"), 0), "message",
                                     "the kubelet reports no reason");
    error_setf(err, "%.*s", (int)strcspn(reason, "\n"), reason);
}

static bool start_pod(struct effect_test *test, struct error **err)
{
    cleanup_free char *text = mem_printf("{apiVersion: v1, kind: Pod, spec: {nodeName: '%s', "
                                         "tolerations: [{operator: Exists}], " POD_SPEC "}}",
                                         machine_name(test->machine));
    cleanup_json cJSON *pod =
        create_and_await(test, PODS, "node", text, is_running_or_rejected, err);
    if (!pod)
        return test->untested != NULL;
    if (is_running(pod))
        return true;
    if (is_rejected(pod))
        return effect_untested(test, "the node has no room for another pod");
    if (!same_text(json_str_or(probe_container(pod, "spec.containers"), "image", ""), PAUSE_IMAGE))
        return effect_untested(test, "admission replaces the test's image");
    explain_waiting_pod(test, pod, err);
    return false;
}

bool effect_pods(struct effect_test *test, struct error **err)
{
    bool is_worker = machine_is_worker(test->machine);
    if (is_worker && !machine_has_pod_network(test->machine))
        return effect_untested(test, "another CNI plugin connects them");
    test->is_final = is_worker;
    if (!(is_worker ? effects_try_sandbox(test->machine, err) : start_pod(test, err)))
        return false;
    if (!test->untested)
        buf_adds(&test->summary, "a test pod starts on this node");
    return true;
}

/* The kubelet's own certificate authenticates it to itself, but authorizes nothing. */
static bool kubelet_serves(struct effect_test *test, struct error **err)
{
    if (!file_exists(KUBELET_CLIENT_PAIR) ||
        settings_find_arg(test->machine->settings, "apiServer.extraArgs",
                          "kubelet-certificate-authority,kubelet-client-certificate"))
        return effect_untested(test, "the kubelets use certificates of yours");
    cleanup_json cJSON *node =
        api_get(test->client, err, "/api/v1/nodes/%s", machine_name(test->machine));
    if (!node)
        return false;
    cleanup_free char *authority =
        address_join(node_address(node), reachability_kubelet_port(node));
    cleanup_free char *url = mem_printf("https://%s/healthz", authority);
    struct tls_client *tls =
        tls_client_new(CA_FILE, KUBELET_CLIENT_PAIR, KUBELET_CLIENT_PAIR, false);
    /* Behind NAT the certificate has no address, and the apiserver checks the node's name. */
    if (node_is_behind_nat(node))
        tls_client_set_route(tls, NULL, machine_name(test->machine));
    struct http_client *http = http_client_new(tls, 0, 0);
    cleanup_http_response struct http_response response = {0};
    struct http_request request = {
        .method = "GET", .url = url, .timeout_ms = patience_ms(REQUEST_TIMEOUT_MS)};
    bool answered = http_exchange(http, &request, &response, err);
    http_client_free(http);
    tls_client_free(tls);
    if (answered && response.status == 401)
        error_setf(err, "the kubelet refuses certificates of the cluster's CA");
    buf_adds(&test->summary, "the kubelet serves them with the cluster's certificates");
    return answered && response.status != 401;
}

static bool skip_line(void *unused, const char *line, size_t length)
{
    (void)unused, (void)line, (void)length;
    return true;
}

bool effect_logs(struct effect_test *test, struct error **err)
{
    if (machine_is_worker(test->machine))
        return kubelet_serves(test, err);
    if (!start_pod(test, NULL))
        return effect_untested(test, "the test pod does not run");
    if (test->untested)
        return true;
    cleanup_free char *path = mem_printf(PODS "/%s-node/log?container=probe", test->name);
    buf_adds(&test->summary, "the test pod's log can be read");
    return kube_stream(test->client, path, skip_line, NULL, NULL, patience_ms(REQUEST_TIMEOUT_MS),
                       err);
}

/* --- cleaning up --- */

/* Another command on this machine may be making the same tests. */
static bool is_own_or_abandoned(const char *name)
{
    const char *rest = text_after(name, PROBE_PREFIX);
    long pid = rest ? strtol(rest, NULL, 10) : 0;
    cleanup_free char *path = mem_printf("/proc/%ld/comm", pid);
    cleanup_free char *program = file_text(path);
    return pid > 0 && (pid == getpid() || !program || !same_text(program, "skiff\n"));
}

struct deleted_pod {
    struct kube_client *client;
    const char *path;
};

static bool is_gone(void *argument, struct error **err)
{
    const struct deleted_pod *deleted = argument;
    cleanup_json cJSON *pod = api_get(deleted->client, NULL, "%s", deleted->path);
    if (pod)
        error_setf(err, "the test pod is stopping");
    return !pod;
}

/* The kubelet writes an event when it stops a pod, so the events go last. */
static void finish_pod(struct kube_client *client, const char *path, const char *name)
{
    if (!wait_until(patience_ms(DELETION_TIMEOUT_MS), is_gone, &(struct deleted_pod){client, path},
                    NULL))
        kube_delete(client, path, NULL, 0, NULL, NULL);
    cleanup_free char *events = mem_printf(EVENTS "?fieldSelector=involvedObject.name%%3D%s", name);
    kube_delete(client, events, NULL, -1, NULL, NULL);
}

void effect_delete_objects(struct effect_test *test)
{
    static const char *const collections[] = {DEPLOYMENTS, REPLICA_SETS, PODS};
    for (size_t i = 0; i < ARRAY_LEN(collections); i++) {
        cleanup_json cJSON *list =
            api_get(test->client, NULL, "%s" OF_MACHINE, collections[i], machine_hash(test));
        const cJSON *object;
        cJSON_ArrayForEach (object, json_get(list, "items")) {
            const char *name = json_str_or(object, "metadata.name", "");
            cleanup_free char *path = mem_printf("%s/%s", collections[i], name);
            if (is_own_or_abandoned(name) &&
                kube_delete(test->client, path, json_str(object, "metadata.uid"), -1, "Background",
                            NULL) &&
                same_text(collections[i], PODS))
                finish_pod(test->client, path, name);
        }
    }
}
