/* An idle tunnel is only a socket, which no thread watches. TCP keepalive detects the dead ones,
 * and they are closed when a tunnel is next added or taken. */
#include "apiserver/backend/node_tunnels.h"
#include <poll.h>
#include <string.h>
#include <unistd.h>
#include "common/base/fiber.h"
#include "common/base/mem.h"
#include "common/base/strmap.h"
#include "common/base/timefmt.h"

enum { SOCKETS_MAX = 8, SWEEP_MS = 5 * 60 * 1000 };

struct tunnels {
    int sockets[SOCKETS_MAX]; /* the oldest first */
    size_t count;
    int64_t expected_until_ms;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct fiber_cond added = {.threads = PTHREAD_COND_INITIALIZER};
static struct strmap nodes; /* name -> struct tunnels */
static int64_t next_sweep_ms;

/* A kubelet sends nothing on an idle tunnel, so any event is its end. */
static void close_dead(struct tunnels *t)
{
    size_t kept = 0;
    for (size_t i = 0; i < t->count; i++) {
        if (poll(&(struct pollfd){.fd = t->sockets[i], .events = POLLIN}, 1, 0) > 0)
            close(t->sockets[i]);
        else
            t->sockets[kept++] = t->sockets[i];
    }
    t->count = kept;
}

static void forget_absent_nodes(void)
{
    int64_t now = time_monotonic_ms();
    if (now < next_sweep_ms)
        return;
    next_sweep_ms = now + SWEEP_MS;
    STRMAP_EACH (entry, &nodes) {
        struct tunnels *t = entry->value;
        close_dead(t);
        if (!t->count && t->expected_until_ms < now)
            free(strmap_remove(&nodes, entry->key));
    }
}

static struct tunnels *ensure_node(const char *node)
{
    forget_absent_nodes();
    struct strmap_entry *entry = strmap_at(&nodes, node);
    if (!entry->value)
        entry->value = mem_alloc(sizeof(struct tunnels));
    return entry->value;
}

void node_tunnels_add(const char *node, int fd)
{
    pthread_mutex_lock(&lock);
    struct tunnels *t = ensure_node(node);
    close_dead(t);
    if (t->count == SOCKETS_MAX) {
        close(t->sockets[0]);
        memmove(t->sockets, t->sockets + 1, --t->count * sizeof *t->sockets);
    }
    t->sockets[t->count++] = fd;
    fiber_cond_broadcast(&added);
    pthread_mutex_unlock(&lock);
}

void node_tunnels_expect(const char *node)
{
    pthread_mutex_lock(&lock);
    ensure_node(node)->expected_until_ms = time_monotonic_ms() + SWEEP_MS;
    pthread_mutex_unlock(&lock);
}

void node_tunnels_close_all(void)
{
    pthread_mutex_lock(&lock);
    STRMAP_EACH (entry, &nodes) {
        struct tunnels *t = entry->value;
        while (t->count)
            close(t->sockets[--t->count]);
    }
    pthread_mutex_unlock(&lock);
}

/* Older ones may be from before a reboot of the node or its router. */
static bool take_newest(const char *node, int *fd)
{
    struct tunnels *t = ensure_node(node);
    close_dead(t);
    if (!t->count)
        return false;
    *fd = t->sockets[--t->count];
    return true;
}

bool node_tunnels_take(const char *host, int64_t deadline_ms, int *fd, struct error **err)
{
    pthread_mutex_lock(&lock);
    const struct tunnels *t = strmap_get(&nodes, host);
    bool is_expected = t && t->expected_until_ms, in_time = true;
    while (is_expected && in_time && !take_newest(host, fd))
        in_time = fiber_cond_wait(&added, &lock, deadline_ms);
    pthread_mutex_unlock(&lock);
    if (!in_time)
        error_setf(err, "the node %s is behind NAT and has not connected to this API server", host);
    return in_time;
}
