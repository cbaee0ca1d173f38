/* The saved pods reach the kubelet through its informer (common/client/offline.h), so they are
 * started, probed and later reconciled like any others. This file chooses them, and reports their
 * addresses to kube-proxy and DNS (common/network/local_pods.h). */
#include "kubelet/offline/restart.h"
#include <sys/stat.h>
#include "common/api/conditions.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/client/offline.h"
#include "common/linux/durable.h"
#include "common/linux/file_fault.h"
#include "common/linux/remove_tree.h"
#include "common/network/local_ingress.h"
#include "common/network/local_pods.h"
#include "kubelet/offline/responses.h"
#include "kubelet/pod/pod.h"
#include "kubelet/pod/static.h"

enum { PERIOD_MS = 1000 };

static bool is_enabled;
static struct informer *pod_informer;

/* A pod that runs to completion may have done so elsewhere. */
static bool may_restart(const cJSON *pod)
{
    const char *choice = json_map_str(json_path(pod, "metadata.annotations"), OFFLINE_RESTART_KEY);
    return !(choice && same_text(choice, "false")) && !pod_is_terminal(pod) &&
           !is_mirror_pod(pod) && !json_str(pod, "metadata.deletionTimestamp") &&
           same_text(json_str_or(pod, "spec.restartPolicy", "Always"), "Always");
}

static bool choose_saved_object(const char *resource, cJSON *object, const cJSON *context)
{
    (void)context;
    if (!same_text(resource, "pods"))
        return true;
    bool chosen = may_restart(object) && pod_has_run(object);
    if (!chosen && !is_mirror_pod(object))
        log_info("This pod is not started without the API", "namespace",
                 json_str_or(object, "metadata.namespace", ""), "name",
                 json_str_or(object, "metadata.name", ""));
    return chosen;
}

static void delete_saved_state(const char *directory)
{
    cleanup_error struct error *failure = NULL;
    if (!file_may_exist(directory))
        return;
    unlink(LOCAL_PODS_FILE);
    if (remove_tree(directory, &failure) && durable_sync_name(directory, &failure))
        log_info("Deleted the saved pods and Secrets", "directory", directory);
    else
        log_error("Cannot delete the saved pods and Secrets", "err", error_message(failure));
}

bool offline_restart_prepare(struct kubelet *k, bool enabled, struct error **err)
{
    cleanup_free char *directory = mem_printf("%s/skiff-offline", k->root_dir);
    is_enabled = enabled;
    if (!enabled) {
        delete_saved_state(directory);
        return true;
    }
    if (!make_directories(k->root_dir, 0750, err) || !make_directories(LOCAL_PODS_DIR, 0755, err) ||
        !offline_enable(
            &(struct offline_options){.directory = directory, .adapt = choose_saved_object}, err))
        return false;
    responses_intercept(&k->api);
    return true;
}

/* Only a real list gives the informer a resourceVersion. */
bool offline_restart_hides_pods(void)
{
    return pod_informer && !informer_resource_version(pod_informer);
}

/* With the pod's lock held. Its status keeps the address of a sandbox that has stopped. */
static void describe_pod(struct pod *p, cJSON *state, cJSON *ingress_uids)
{
    const struct runtime_sandbox *sandbox = pod_current_sandbox(p);
    cleanup_json cJSON *ips = json_split_commas(pod_ips(p));
    if (!sandbox || !sandbox->ready || !ips->child)
        return;
    const cJSON *condition = condition_find(json_get(p->status, "conditions"), "Ready");
    bool ready = same_text(json_str_or(condition, "status", ""), "True");
    cJSON *pod = cJSON_CreateObject();
    json_set_bool(pod, "ready", ready);
    for (const cJSON *ip = ips->child; ip; ip = ip->next) {
        cJSON *entry = cJSON_CreateObject();
        json_set_str(entry, "ip", ip->valuestring);
        cJSON_AddItemToArray(json_ensure_array(pod, "podIPs"), entry);
    }
    json_map_set(json_ensure_object(state, "pods"), p->key, pod);
    if (ready && local_pods_is_offline_dns(p->object->json))
        json_set_bool(state, "dnsReady", true);
    if (!local_ingress_is_offline_pod(p->object->json))
        return;
    json_append_str(ingress_uids, p->uid);
    if (ready)
        json_set_str(state, "readyIngress", p->object->name);
}

/* The volume belongs to the pod, so nothing in it is opened for reading. */
static void copy_to_ingress(struct kubelet *k, const char *uid, const char *text, bool has_changed)
{
    cleanup_free char *directory = empty_dir_volumes_path(&k->volumes, uid);
    cleanup_free char *path = mem_printf("%s/" OFFLINE_INGRESS_VOLUME "/pods.json", directory);
    cleanup_error struct error *failure = NULL;
    if ((has_changed || lstat(path, &(struct stat){0}) != 0) &&
        !buf_write_file_atomic(path, text, strlen(text), 0644, &failure))
        log_error("Cannot give the pods' addresses to the ingress controller", "err",
                  error_message(failure));
}

static void publish_pods(struct kubelet *k)
{
    cleanup_json cJSON *state = cJSON_CreateObject(), *ingress_uids = cJSON_CreateArray();
    json_set_str(state, "node", k->node_name);
    struct pod **list = pods_all(k);
    for (size_t i = 0; list[i]; i++) {
        pthread_mutex_lock(&list[i]->lock);
        describe_pod(list[i], state, ingress_uids);
        pthread_mutex_unlock(&list[i]->lock);
    }
    pods_free_list(list);
    cleanup_free char *text = json_text(state);
    cleanup_buf struct buf old = {0};
    cleanup_error struct error *failure = NULL;
    buf_read_file(&old, LOCAL_PODS_FILE, NULL);
    bool has_changed = !same_text(text, buf_str(&old));
    for (const cJSON *uid = ingress_uids->child; uid; uid = uid->next)
        copy_to_ingress(k, uid->valuestring, text, has_changed);
    if (has_changed && !buf_write_file_atomic(LOCAL_PODS_FILE, text, strlen(text), 0644, &failure))
        log_error("Cannot publish the pods' addresses", "err", error_message(failure));
}

static void publish_periodically(void *kubelet)
{
    struct kubelet *k = kubelet;
    static bool was_synced; /* a period ago, so that the pods have found their sandboxes */
    if (was_synced)
        publish_pods(k);
    was_synced = informer_synced(pod_informer);
    pool_run_after(k->pool, PERIOD_MS, publish_periodically, k);
}

static void save_periodically(void *kubelet)
{
    const struct kubelet *k = kubelet;
    if (!offline_restart_hides_pods())
        responses_update(pod_informer, may_restart);
    pool_run_after(k->pool, PERIOD_MS, save_periodically, kubelet);
}

void offline_restart_start(struct kubelet *k, struct informer *pods)
{
    if (!is_enabled)
        return;
    pod_informer = pods;
    pool_run(k->pool, publish_periodically, k);
    pool_run(k->pool, save_periodically, k);
}
