#include "tools/sandbox-relay/relay_udp.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"

/* The client's flow, or else the one to use for it. */
static struct udp_flow *choose_flow(struct udp_flows *flows, const union endpoint *client)
{
    struct udp_flow *oldest = flows->items;
    for (struct udp_flow *flow = flows->items; flow < flows->items + flows->count; flow++) {
        if (endpoint_equal(&flow->client, client))
            return flow;
        if (flow->used_ms < oldest->used_ms)
            oldest = flow;
    }
    if (flows->count == UDP_FLOWS_MAX)
        return oldest;
    flows->items[flows->count].fd = -1;
    return &flows->items[flows->count++];
}

void udp_pass_request(struct udp_flows *flows, int listener, const struct targets *targets)
{
    char data[UINT16_MAX];
    union endpoint client = {.v6 = {0}};
    socklen_t length = sizeof client;
    ssize_t size = recvfrom(listener, data, sizeof data, 0, &client.any, &length);
    if (size < 0 || !targets->count)
        return;
    struct udp_flow *flow = choose_flow(flows, &client);
    if (flow->fd < 0 || !endpoint_equal(&flow->client, &client) ||
        !endpoint_equal(&flow->target, &targets->endpoints[0])) {
        mem_cleanup_close(&flow->fd);
        flow->client = client;
        flow->target = targets->endpoints[0];
        flow->fd = socket_connect(targets->network, SOCK_DGRAM, &flow->target);
    }
    flow->used_ms = time_monotonic_ms();
    if (flow->fd >= 0)
        send(flow->fd, data, (size_t)size, 0);
}

void udp_pass_reply(struct udp_flow *flow, int listener)
{
    char data[UINT16_MAX];
    ssize_t size = recv(flow->fd, data, sizeof data, 0);
    if (size < 0)
        return;
    flow->used_ms = time_monotonic_ms();
    sendto(listener, data, (size_t)size, 0, &flow->client.any, sizeof flow->client);
}

void udp_close_flows(struct udp_flows *flows)
{
    while (flows->count)
        mem_cleanup_close(&flows->items[--flows->count].fd);
}
