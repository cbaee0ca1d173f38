/* Reads the kernel's tables in /proc/PID/net when asked, so nothing is kept and nothing is sent to
 * the pod. */
#include "kubelet/server/sockets.h"
#include <string.h>
#include <sys/stat.h>
#include "common/api/pod_qos.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"
#include "common/json/json.h"
#include "kubelet/cgroup/usage.h"
#include "kubelet/pod/pod.h"
#include "kubelet/server/rejected.h"
#include "kubelet/server/socket_table.h"

/* Returns false if listening sockets may be missing. */
static bool read_table(int pid, const char *table, cJSON *sockets)
{
    cleanup_free char *path = mem_printf("/proc/%d/net/%s", pid, table);
    cleanup_fclose FILE *file = fopen(path, "re");
    if (!file)
        return strchr(table, '6') != NULL; /* a kernel without IPv6 */
    return socket_table_read(file, *table == 'u', sockets);
}

static bool has_own_network(int pid)
{
    cleanup_free char *path = mem_printf("/proc/%d/net/tcp", pid);
    struct stat pods, nodes;
    return stat(path, &pods) == 0 && stat("/proc/self/net/tcp", &nodes) == 0 &&
           pods.st_ino != nodes.st_ino;
}

/* A process in the pod's network namespace, or 0. Another runtime, such as gVisor, may have a
 * network stack of its own, of which the kernel knows nothing. */
static int find_process(struct kubelet *k, struct pod *pod)
{
    pthread_mutex_lock(&pod->lock);
    cleanup_object struct kube_object *object = kube_object_ref(pod->object);
    cleanup_free char *sandbox =
        pod->sandboxes.count ? mem_strdup(pod->sandboxes.items[0].id) : NULL;
    pthread_mutex_unlock(&pod->lock);
    if (!sandbox || json_bool(object->json, "spec.hostNetwork", false) ||
        json_str(object->json, "spec.runtimeClassName"))
        return 0;
    cleanup_free char *group = cgroups_pod_path(k->cgroups, pod_qos_class(object->json), pod->uid);
    cleanup_free char *path = cgroups_container_path(k->cgroups, group, sandbox);
    int pid = usage_any_pid(k->cgroups, path);
    if (!pid)
        pid = usage_any_pid(k->cgroups, group);
    return pid && has_own_network(pid) ? pid : 0;
}

/* What is older than the sandbox belongs to an earlier pod with the same address. */
static void add_rejected(struct pod *pod, cJSON *list)
{
    pthread_mutex_lock(&pod->lock);
    const struct runtime_sandbox *sandbox = pod->sandboxes.count ? pod->sandboxes.items : NULL;
    cleanup_json cJSON *addresses = sandbox && sandbox->ip ? json_split_commas(sandbox->ip) : NULL;
    int64_t age_ms = sandbox ? time_now_micros() / 1000 - sandbox->created_at / 1000000 : 0;
    pthread_mutex_unlock(&pod->lock);
    const cJSON *address;
    cJSON_ArrayForEach (address, addresses)
        rejected_list(address->valuestring, age_ms, list);
}

void sockets_serve(struct kubelet *k, struct httpd_request *request, const char *key)
{
    static const char *const tables[] = {"tcp6", "udp6", "tcp", "udp"};
    const char *slash = strchr(key, '/');
    cleanup_free char *namespace = mem_strndup(key, strcspn(key, "/"));
    cleanup_pod struct pod *pod = slash ? pods_find(k, namespace, slash + 1) : NULL;
    int pid = pod ? find_process(k, pod) : 0;
    cleanup_json cJSON *sockets = cJSON_CreateObject();
    json_ensure_array(sockets, "listening");
    json_ensure_array(sockets, "connecting");
    json_ensure_array(sockets, "connected");
    bool known = pid != 0;
    for (size_t i = 0; known && i < ARRAY_LEN(tables); i++)
        known = read_table(pid, tables[i], sockets);
    if (known)
        add_rejected(pod, json_ensure_array(sockets, "rejected"));
    cleanup_free char *text = known ? json_text(sockets) : mem_strdup("{}");
    httpd_reply(request, 200, "application/json", text, strlen(text));
}
