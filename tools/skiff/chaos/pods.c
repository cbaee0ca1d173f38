/* Pods are compared by workload, because a replacement has another name. A Deployment's pods are
 * ordered by node and a StatefulSet's by name, so that an index picks a like pod in another run.
 * Jobs' pods come and go, and are left out. */
#include "tools/skiff/chaos/pods.h"
#include "common/api/conditions.h"
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "common/base/strmap.h"
#include "common/base/text.h"
#include "tools/skiff/cluster/api.h"

#define SKIFF_NAMESPACES "kube-system,ingress-nginx,local-path-storage"

static const char *text_at(const cJSON *object, const char *path)
{
    return json_str_or(object, path, "");
}

static const cJSON *owner_of(const cJSON *pod)
{
    return cJSON_GetArrayItem(json_path(pod, "metadata.ownerReferences"), 0);
}

static char *workload_of(const cJSON *pod)
{
    const char *name = json_str_or(owner_of(pod), "name", text_at(pod, "metadata.name"));
    const char *hash = json_map_str(json_path(pod, "metadata.labels"), "pod-template-hash");
    const char *dash = strrchr(name, '-');
    size_t length =
        hash && dash && same_text(dash + 1, hash) ? (size_t)(dash - name) : strlen(name);
    return mem_printf("%s/%.*s", text_at(pod, "metadata.namespace"), (int)length, name);
}

static void add_containers(cJSON *summary, const cJSON *statuses)
{
    const cJSON *status;
    cJSON_ArrayForEach (status, statuses) {
        const char *id = strrchr(text_at(status, "containerID"), '/');
        if (id && json_path(status, "state.running"))
            json_map_set_str(json_get(summary, "containers"), text_at(status, "name"), id + 1);
        json_set_int(summary, "restarts",
                     json_int(summary, "restarts", 0) + json_int(status, "restartCount", 0));
        if (same_text(text_at(status, "state.waiting.reason"), "CrashLoopBackOff"))
            json_set_bool(summary, "backOff", true);
    }
}

static cJSON *summarize(const cJSON *pod, const cJSON *namespaces)
{
    const char *ns = text_at(pod, "metadata.namespace"), *kind = text_at(owner_of(pod), "kind");
    cleanup_free char *name = mem_printf("%s/%s", ns, text_at(pod, "metadata.name"));
    cleanup_free char *workload = workload_of(pod);
    cleanup_free char *order =
        mem_printf("%s %s %s", workload,
                   same_text(kind, "StatefulSet") ? "" : text_at(pod, "spec.nodeName"), name);
    bool is_deleted = json_path(pod, "metadata.deletionTimestamp") != NULL;
    cJSON *summary = cJSON_CreateObject();
    json_set_str(summary, "name", name);
    json_set_str(summary, "workload", workload);
    json_set_str(summary, "kind",
                 same_text(kind, "ReplicaSet") &&
                         json_map_str(json_path(pod, "metadata.labels"), "pod-template-hash")
                     ? "Deployment"
                     : kind);
    json_set_int(summary, "grace", json_int(pod, "spec.terminationGracePeriodSeconds", 0));
    json_set_str(summary, "order", order);
    json_set_str(summary, "uid", text_at(pod, "metadata.uid"));
    json_set_str(summary, "node", text_at(pod, "spec.nodeName"));
    json_set_bool(summary, "deleted", is_deleted);
    json_set_bool(summary, "ready", !is_deleted && condition_is(pod, "Ready", "True"));
    json_set_bool(summary, "movable", *kind && !one_of(kind, "DaemonSet,Node"));
    json_set_bool(summary, "own",
                  namespaces->child ? json_has_str(namespaces, ns) : !one_of(ns, SKIFF_NAMESPACES));
    json_ensure_object(summary, "containers");
    add_containers(summary, json_path(pod, "status.containerStatuses"));
    add_containers(summary, json_path(pod, "status.initContainerStatuses"));
    return summary;
}

static int compare_order(const void *a, const void *b)
{
    return strcmp(text_at(*(cJSON *const *)a, "order"), text_at(*(cJSON *const *)b, "order"));
}

cJSON *pods_read(const struct test_cluster *cluster, const cJSON *namespaces, struct error **err)
{
    cleanup_json cJSON *list = api_get(cluster->client, err, "/api/v1/pods");
    if (!list)
        return NULL;
    cleanup_free cJSON **summaries = NULL;
    size_t count = 0;
    const cJSON *pod;
    cJSON_ArrayForEach (pod, json_get(list, "items")) {
        const char *ns = text_at(pod, "metadata.namespace");
        if ((namespaces->child && !json_has_str(namespaces, ns) && !one_of(ns, SKIFF_NAMESPACES)) ||
            same_text(text_at(owner_of(pod), "kind"), "Job") ||
            same_text(text_at(pod, "spec.restartPolicy"), "Never") ||
            one_of(text_at(pod, "status.phase"), "Succeeded,Failed"))
            continue;
        ARRAY_GROW(summaries, count);
        summaries[count++] = summarize(pod, namespaces);
    }
    array_sort(summaries, count, sizeof(cJSON *), compare_order);
    cJSON *pods = cJSON_CreateArray();
    for (size_t i = 0; i < count; i++)
        cJSON_AddItemToArray(pods, summaries[i]);
    return pods;
}

static bool is_candidate(const cJSON *pod, const char *workload)
{
    return json_bool(pod, "ready", false) && (same_text(text_at(pod, "workload"), workload) ||
                                              same_text(text_at(pod, "name"), workload));
}

const cJSON *pods_pick(const cJSON *pods, const char *workload, int64_t index)
{
    int count = 0;
    const cJSON *pod;
    cJSON_ArrayForEach (pod, pods)
        count += is_candidate(pod, workload);
    index = count ? index % count : 0;
    cJSON_ArrayForEach (pod, pods)
        if (is_candidate(pod, workload) && index-- == 0)
            break;
    return pod;
}

cJSON *pods_count_own(const cJSON *pods)
{
    cJSON *counts = cJSON_CreateObject();
    const cJSON *pod;
    cJSON_ArrayForEach (pod, pods) {
        const char *workload = text_at(pod, "workload");
        if (json_bool(pod, "own", false) && json_bool(pod, "ready", false))
            json_map_set(counts, workload,
                         json_create_number(json_number_int(json_get(counts, workload)) + 1));
    }
    return counts;
}

static void index_by_uid(const cJSON *pods, struct strmap *index)
{
    const cJSON *pod;
    cJSON_ArrayForEach (pod, pods)
        strmap_put(index, text_at(pod, "uid"), pod);
}

const cJSON *pods_find_missing(const cJSON *before, const cJSON *now, const cJSON *ended)
{
    cleanup_strmap struct strmap ready = {0};
    const cJSON *pod, *id;
    cJSON_ArrayForEach (pod, now) {
        bool is_ready = json_bool(pod, "ready", false);
        cJSON_ArrayForEach (id, json_get(pod, "containers"))
            is_ready &= !json_has_str(ended, id->valuestring);
        strmap_count(&ready, text_at(pod, "workload"), is_ready);
    }
    cJSON_ArrayForEach (pod, before) {
        if (!json_bool(pod, "ready", false))
            continue;
        if (!strmap_has(&ready, text_at(pod, "workload")))
            break;
        strmap_count(&ready, text_at(pod, "workload"), -1);
    }
    return pod;
}

bool pods_await_restart(const cJSON *before, const cJSON *now)
{
    cleanup_strmap struct strmap earlier = {0};
    index_by_uid(before, &earlier);
    const cJSON *pod;
    cJSON_ArrayForEach (pod, now) {
        const cJSON *old = strmap_get(&earlier, text_at(pod, "uid"));
        if (json_bool(old, "ready", false) && json_bool(pod, "backOff", false) &&
            json_equal_at(old, pod, "restarts"))
            return true;
    }
    return false;
}

/* The first new pod of that workload which has not been named yet, or NULL. */
static const cJSON *claim_replacement(const cJSON *old, const cJSON *now, struct strmap *known)
{
    const cJSON *pod;
    cJSON_ArrayForEach (pod, now)
        if (json_equal_at(old, pod, "workload") && strmap_add(known, text_at(pod, "uid")))
            break;
    return pod;
}

void pods_print_changes(const cJSON *before, const cJSON *now, const char *indent, struct buf *out)
{
    cleanup_strmap struct strmap known = {0}, current = {0};
    index_by_uid(before, &known);
    index_by_uid(now, &current);
    const cJSON *old;
    cJSON_ArrayForEach (old, before) {
        const char *name = text_at(old, "name"), *node = text_at(old, "node");
        const cJSON *same = strmap_get(&current, text_at(old, "uid"));
        if (json_bool(old, "deleted", false))
            continue;
        if (same && !json_bool(same, "deleted", false)) {
            if (!json_equal_at(old, same, "restarts"))
                buf_printf(out, "%s%s restarted\n", indent, name);
            continue;
        }
        const cJSON *new = claim_replacement(old, now, &known);
        if (!*text_at(new, "node"))
            buf_printf(out, "%s%s left %s\n", indent, name, node);
        else if (json_equal_at(old, new, "node"))
            buf_printf(out, "%s%s was replaced on %s\n", indent, name, node);
        else
            buf_printf(out, "%s%s moved from %s to %s\n", indent, name, node, text_at(new, "node"));
    }
}

const cJSON *pods_find_starting(const cJSON *pods)
{
    const cJSON *pod;
    cJSON_ArrayForEach (pod, pods)
        if (!json_bool(pod, "ready", false) && !json_bool(pod, "deleted", false))
            break;
    return pod;
}

void pods_print_stranded(const cJSON *pods, const cJSON *hosts, struct buf *out)
{
    cleanup_strmap struct strmap elsewhere = {0};
    const cJSON *pod;
    cJSON_ArrayForEach (pod, pods)
        if (json_bool(pod, "ready", false) && !json_has_str(hosts, text_at(pod, "node")))
            strmap_add(&elsewhere, text_at(pod, "workload"));
    cJSON_ArrayForEach (pod, pods)
        if (json_bool(pod, "ready", false) && strmap_add(&elsewhere, text_at(pod, "workload")))
            buf_printf(out, "%s%s", out->len ? ", " : "", text_at(pod, "workload"));
}
