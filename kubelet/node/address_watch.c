#include "kubelet/node/address_watch.h"
#include <stdlib.h>
#include "common/base/log.h"
#include "common/base/text.h"
#include "kubelet/node/address.h"
#include "kubelet/node/node.h"
#include "kubelet/pod/pod.h"

enum { PERIOD_MS = 10000 };

static bool prefers_ipv6;

bool node_address_refresh(struct kubelet *k, bool prefer_ipv6)
{
    char *found = node_find_address(k->node_name, prefer_ipv6);
    if (!found || same_text(found, k->node_ip)) {
        free(found);
        return false;
    }
    log_info("The node's address has changed", "old", k->node_ip, "new", found);
    k->node_ip = found; /* the old one is never freed, because other threads may be reading it */
    return true;
}

static void check_address(void *kubelet)
{
    struct kubelet *k = kubelet;
    if (atomic_load(&k->stopping))
        return;
    if (node_address_refresh(k, prefers_ipv6)) {
        node_agent_report(k->agent);
        struct pod **pods = pods_all(k);
        for (struct pod **pod = pods; *pod; pod++)
            pod_wake(*pod); /* for status.hostIP */
        pods_free_list(pods);
    }
    pool_run_after(k->pool, PERIOD_MS, check_address, k);
}

void node_address_watch(struct kubelet *k, const char *given)
{
    if (!k->agent || (given && *given && !one_of(given, "0.0.0.0,::")))
        return;
    prefers_ipv6 = given && same_text(given, "::");
    pool_run_after(k->pool, PERIOD_MS, check_address, k);
}
