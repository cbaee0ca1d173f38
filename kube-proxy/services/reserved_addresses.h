/* The addresses and ports that the cluster itself needs, and that no Service may take: the API's,
 * those of the components on the nodes, and the pods'. */
#pragma once
#include "common/base/strmap.h"
#include "common/client/informer.h"
#include "common/network/service.h"
#include "kube-proxy/settings.h"

struct reserved_addresses { /* zero-initialized: none */
    /* A machine's address, or "ADDRESS PORT" of the API -> the first proxy_frontend_kind that it is
     * reserved against. */
    struct strmap entries;
    struct cidr_range pods[2]; /* IPv4, IPv6 */
};
void reserved_addresses_clear(struct reserved_addresses *reserved);

/* Also reads this host's addresses. apiservers: the EndpointSlice of the API, or NULL. Returns
 * whether anything has changed. */
bool reserved_addresses_update(struct reserved_addresses *reserved, const struct settings *settings,
                               const struct kube_object_list *nodes, const cJSON *apiservers,
                               const char *api_url);
/* Sets `is_on_node` and `used_by` of the Service's frontends. */
void reserved_addresses_apply(const struct reserved_addresses *reserved, struct proxy_service *s);
