#include "common/network/component_ports.h"
#include <netinet/in.h>
#include "common/base/mem.h"

static const struct {
    uint8_t protocol;
    int port;
    const char *user;
} ports[] = {
    {IPPROTO_TCP, 2379, "the cluster's store"},
    {IPPROTO_TCP, 2380, "the cluster's store"},
    {IPPROTO_TCP, 2381, "the cluster's store"},
    {IPPROTO_TCP, 6443, "the apiserver"},
    {IPPROTO_TCP, 10248, "the kubelet"},
    {IPPROTO_TCP, 10249, "kube-proxy"},
    {IPPROTO_TCP, 10250, "the kubelet"},
    {IPPROTO_TCP, 10256, "kube-proxy"},
    {IPPROTO_TCP, 10257, "the controller-manager"},
    {IPPROTO_TCP, 10259, "the scheduler"},
    {IPPROTO_UDP, 6443, "the search for a control plane that has moved"},
    {IPPROTO_UDP, 8472, "the pod network (VXLAN)"},
    {IPPROTO_UDP, 51820, "the pod network (WireGuard)"},
};

const char *component_at_port(uint8_t protocol, int port)
{
    for (size_t i = 0; i < ARRAY_LEN(ports); i++)
        if (ports[i].protocol == protocol && ports[i].port == port)
            return ports[i].user;
    return NULL;
}
