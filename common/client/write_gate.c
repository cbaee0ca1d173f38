#include "common/client/write_gate.h"
#include <inttypes.h>
#include <stdatomic.h>
#include <time.h>
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/base/timefmt.h"
#include "common/client/kube_path.h"
#include "common/client/lease_fence.h"

enum { POLL_MS = 20 };

struct write_gate {
    _Atomic int64_t open_until_ms;
    _Atomic uint64_t revision;
    _Atomic(char *) lease_path; /* NULL: there is no Lease */
    char *fence_name;           /* NULL: the apiserver keeps no fence for this Lease */
};

struct write_gate *write_gate_new(void)
{
    struct write_gate *gate = mem_alloc(sizeof *gate);
    gate->open_until_ms = INT64_MAX;
    return gate;
}

void write_gate_free(struct write_gate *gate)
{
    if (!gate)
        return;
    free(gate->lease_path);
    free(gate->fence_name);
    free(gate);
}

int64_t write_gate_now_ms(void)
{
    struct timespec now;
    clock_gettime(CLOCK_BOOTTIME, &now);
    return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

void write_gate_set_lease(struct write_gate *gate, const char *ns, const char *name)
{
    gate->fence_name = same_text(ns, LEASE_FENCE_NAMESPACE) ? mem_strdup(name) : NULL;
    gate->lease_path = kube_path_new("coordination.k8s.io/v1", "leases", ns, name, NULL);
}

void write_gate_open_until(struct write_gate *gate, int64_t until_ms)
{
    gate->open_until_ms = until_ms;
}

void write_gate_set_revision(struct write_gate *gate, uint64_t revision)
{
    gate->revision = revision;
}

bool write_gate_applies(const struct write_gate *gate, const char *method, const char *path)
{
    const char *lease_path = gate->lease_path;
    return lease_path && !same_text(method, "GET") && !same_text(path, lease_path);
}

bool write_gate_is_open(void *gate)
{
    /* The clock is read last, so that a pause between the two can only close the gate. */
    int64_t until_ms = ((struct write_gate *)gate)->open_until_ms;
    return write_gate_now_ms() < until_ms;
}

bool write_gate_wait(struct write_gate *gate, int64_t deadline_ms, struct error **err)
{
    while (!write_gate_is_open(gate)) {
        if (time_monotonic_ms() >= deadline_ms) {
            error_setf(err, "the request was not sent, because the leader's Lease is not renewed");
            return false;
        }
        time_sleep_ms(POLL_MS);
    }
    return true;
}

void write_gate_add_header(const struct write_gate *gate, struct buf *headers)
{
    uint64_t revision = gate->revision;
    if (revision && gate->fence_name)
        buf_printf(headers, LEASE_FENCE_HEADER ": %" PRIu64 " %s\r\n", revision, gate->fence_name);
}
