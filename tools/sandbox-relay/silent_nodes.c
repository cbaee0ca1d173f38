/* The kernel of a frozen node still accepts connections, so a program must be asked: kube-proxy,
 * which answers without the API. Any answer counts, and so does a refusal while it restarts. Nodes
 * are asked only when a connection is about to go there, so an idle relay sends nothing. */
#include "tools/sandbox-relay/silent_nodes.h"
#include <poll.h>
#include <string.h>
#include "common/base/mem.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"

enum { HEALTH_PORT = 10256, ANSWER_MS = 500, ANSWERED_FOR_MS = 50, SILENT_FOR_MS = 3000 };

struct node {
    union endpoint health;
    bool is_silent;
    int64_t valid_until_ms;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct node nodes[2 * TARGETS_MAX]; /* for both IP families */

static bool ask_node(int network, const union endpoint *health)
{
    static const char request[] = "GET / HTTP/1.0\r\n\r\n";
    cleanup_close int fd = socket_connect(network, SOCK_STREAM, health);
    if (fd < 0)
        return true;
    if (poll(&(struct pollfd){.fd = fd, .events = POLLOUT}, 1, ANSWER_MS / 2) == 0)
        return false;
    if (send(fd, request, sizeof request - 1, MSG_NOSIGNAL) < 0)
        return errno == ECONNREFUSED || errno == ECONNRESET;
    return poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, ANSWER_MS) != 0;
}

/* Under the lock. An unknown node takes the place of the oldest result. */
static struct node *find_node(const union endpoint *health)
{
    struct node *oldest = nodes;
    for (struct node *node = nodes; node < nodes + ARRAY_LEN(nodes); node++) {
        if (endpoint_equal(&node->health, health))
            return node;
        if (node->valid_until_ms < oldest->valid_until_ms)
            oldest = node;
    }
    *oldest = (struct node){.health = *health};
    return oldest;
}

static void remember(struct node *node, bool is_silent)
{
    node->is_silent = is_silent;
    node->valid_until_ms = time_monotonic_ms() + (is_silent ? SILENT_FOR_MS : ANSWERED_FOR_MS);
}

static bool is_node_silent(int network, union endpoint health)
{
    health.v4.sin_port = htons(HEALTH_PORT); /* at the same place in both families */
    pthread_mutex_lock(&lock);
    struct node *node = find_node(&health);
    bool is_known = time_monotonic_ms() < node->valid_until_ms, is_silent = node->is_silent;
    if (!is_known && is_silent) /* so that only this connection waits for it */
        remember(node, true);
    pthread_mutex_unlock(&lock);
    if (is_known)
        return is_silent;
    is_silent = !ask_node(network, &health);
    pthread_mutex_lock(&lock);
    remember(find_node(&health), is_silent);
    pthread_mutex_unlock(&lock);
    return is_silent;
}

void silent_nodes_move_last(struct targets *targets)
{
    if (targets->count < 2)
        return;
    union endpoint *list = targets->endpoints;
    for (int i = 0; i < targets->count && is_node_silent(targets->network, list[0]); i++) {
        union endpoint silent = list[0];
        memmove(list, list + 1, (size_t)(targets->count - 1) * sizeof *list);
        list[targets->count - 1] = silent;
    }
}
