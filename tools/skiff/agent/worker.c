/* Certificates are judged by the API's clock, because that is the one by which they are issued and
 * refused. One that is not valid there has expired, or was issued while that clock was ahead, or
 * the control plane has booted without the time. The remedy is the same in all three cases. */
#include "tools/skiff/agent/worker.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/tls/x509.h"
#include "tools/skiff/agent/api_search.h"
#include "tools/skiff/base/files.h"
#include "tools/skiff/cluster/worker_credentials.h"
#include "tools/skiff/node/services.h"
#include "tools/skiff/cluster/api.h"

/* One control plane with a wrong clock is no reason to renew while another accepts the file. */
static bool is_refused(const struct machine *machine, const char *path, int64_t now)
{
    cleanup_free char *certificate = file_text(path);
    if (!certificate || x509_is_valid_at(certificate, now))
        return false;
    cleanup_json cJSON *urls = api_search_known(machine);
    const cJSON *url;
    cJSON_ArrayForEach (url, urls)
        if (api_search_probe(url->valuestring, &now, NULL) && x509_is_valid_at(certificate, now))
            return false;
    log_warn("A certificate is not valid by the control plane's clock; renewing it", "file", path);
    return true;
}

/* The control plane that signs may have another clock than the one that this worker reaches. */
static bool check_renewed(int64_t now, struct error **err)
{
    enum { RENEWAL_SECONDS = 60 };
    cleanup_free char *certificate = file_text(KUBELET_CLIENT_PAIR);
    if (x509_is_valid_at(certificate, now + RENEWAL_SECONDS))
        return true;
    error_setf(err, "the API refuses even a new certificate; the control planes' clocks differ");
    return false;
}

/* A restart also ends the connections that were made with the refused certificate. */
static bool recover_kubelet(const struct machine *machine, int64_t now, struct error **err)
{
    if (is_refused(machine, KUBELET_CLIENT_PAIR, now))
        return worker_credentials_renew_with_token(machine, err) && check_renewed(now, err) &&
               services_restart(machine, "kubelet", err);
    return !is_refused(machine, KUBELET_SERVER_PAIR, now) ||
           (tree_remove(KUBELET_SERVER_PAIR, NULL, err) &&
            services_restart(machine, "kubelet", err));
}

static bool maintain_credentials(struct machine *machine, bool renew, int64_t now,
                                 struct error **err)
{
    if (!recover_kubelet(machine, now, err))
        return false;
    bool proxy_is_refused = is_refused(machine, PROXY_CERTIFICATE, now);
    cleanup_free char *proxy = file_text(PROXY_CERTIFICATE);
    if (x509_is_valid_at(proxy, now) && api_refuses(machine, PROXY_KUBECONFIG)) {
        if (api_refuses(machine, KUBELET_KUBECONFIG)) {
            error_setf(
                err,
                "the API refuses this node; if its certificates were revoked, run `skiff join` again");
            return false;
        }
        proxy_is_refused = true;
    }
    return worker_credentials_ensure(machine, renew || proxy_is_refused, now, err) &&
           (!proxy_is_refused || !machine_runs_proxy(machine) ||
            services_restart(machine, "kube-proxy", err)) &&
           worker_credentials_fetch_token(machine, err);
}

static bool restart_if_running(const struct machine *machine, const char *name, struct error **err)
{
    if (!services_pid(machine, name))
        return true;
    log_info("Restarting a component with the control plane's new address", "component", name);
    return services_restart(machine, name, err);
}

/* A running kubelet or kube-proxy uses the former address if that answers again. After a restore,
 * that is another copy of the cluster, and the restored one would stop for lack of workers. The
 * restart waits until the API accepts their certificates, because they need that to start. */
bool worker_maintain(struct machine *machine, bool renew, struct error **err)
{
    static bool is_restart_due;
    int64_t now;
    if (!api_search_run(machine, &now, &is_restart_due, err) ||
        !maintain_credentials(machine, renew, now, err))
        return false;
    if (is_restart_due && (!restart_if_running(machine, "kubelet", err) ||
                           !restart_if_running(machine, "kube-proxy", err)))
        return false;
    is_restart_due = false;
    return true;
}
