#include "common/pod/sandbox.h"
#include <string.h>
#include "common/base/mem.h"
#include "common/client/kube_client.h"
#include "common/json/json.h"
#include "common/pod/containers.h"

void pod_hostname(const cJSON *pod, const char *cluster_domain, struct buf *hostname,
                  struct buf *domain)
{
    /* https://kubernetes.io/docs/concepts/workloads/pods/pod-hostname/ */
    const char *override = json_str(pod, "spec.hostnameOverride");
    if (override && *override) {
        buf_adds(hostname, override);
        return;
    }
    const char *name = json_str(pod, "spec.hostname");
    if (!name || !*name)
        name = json_str_or(pod, "metadata.name", "");
    size_t n = strlen(name);
    if (n > 63) { /* a host name is one DNS label; what is cut off must not leave a separator at the
                     end */
        n = 63;
        while (n > 0 && (name[n - 1] == '-' || name[n - 1] == '.'))
            n--;
    }
    buf_add(hostname, name, n);
    const char *subdomain = json_str(pod, "spec.subdomain");
    if (subdomain && *subdomain)
        buf_printf(domain, "%s.%s.svc.%s", subdomain, json_str_or(pod, "metadata.namespace", ""),
                   cluster_domain);
}

char *sandbox_hostname(const cJSON *pod, const char *cluster_domain)
{
    if (pod_host_network(pod))
        return NULL;
    cleanup_buf struct buf host = {0}, domain = {0};
    pod_hostname(pod, cluster_domain, &host, &domain);
    if (domain.len && json_bool(pod, "spec.setHostnameAsFQDN", false))
        buf_printf(&host, ".%s", buf_str(&domain));
    return buf_take(&host);
}

bool sandbox_check_hostname(const char *hostname, struct error **err)
{
    enum { LONGEST = 64 };
    size_t n = hostname ? strlen(hostname) : 0;
    if (n > LONGEST)
        error_setf(
            err,
            "Failed to construct FQDN from pod hostname and cluster domain, FQDN %s is too long (%d characters is the max, "
            "%zu characters requested)",
            hostname, LONGEST, n);
    return n <= LONGEST;
}

char *sandbox_runtime_handler(const struct kubelet_api *api, const cJSON *pod, struct error **err)
{
    const char *name = json_str_or(pod, "spec.runtimeClassName", "");
    if (!*name)
        return mem_strdup("");
    cleanup_free char *path = kube_path_new("node.k8s.io/v1", "runtimeclasses", NULL, name, NULL);
    cleanup_error struct error *failure = NULL;
    cleanup_json cJSON *class = api->request(api->userdata, "GET", path, NULL, NULL, &failure);
    if (class)
        return mem_strdup(json_str_or(class, "handler", ""));
    if (failure && failure->code == 404)
        error_setf(err, "failed to get sandbox runtime: RuntimeClass.node.k8s.io \"%s\" not found",
                   name);
    else
        error_setf(err, "failed to get sandbox runtime: %s", error_message(failure));
    return NULL;
}
