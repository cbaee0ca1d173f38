/* Which components have reported, from where and how long ago. Not thread-safe.
 *
 * A `sign` is a heartbeat: {component, host, instance, time} and optionally {leader, dropped,
 * stopping}. From a pod, it also has that pod's UID as {pod}. */
#pragma once
#include "common/json/json.h"
#include "common/base/strmap.h"

enum { DROPS_KEPT = 32 };

struct components {
    struct strmap by_place; /* "HOST/COMPONENT" */
    struct drop {
        int64_t time;
        char component[32], host[64];
    } drops[DROPS_KEPT]; /* the latest of each reporter that has lost spans */
};
void components_clear(struct components *components);

/* Returns what to add to the sender's times to get this machine's. `sent` is the sender's clock
 * when the report left and `now` is ours, in microseconds. */
int64_t components_clock_offset(struct components *components, const cJSON *sign, int64_t sent,
                                int64_t now);
/* Records a heartbeat. */
void components_note(struct components *components, const cJSON *sign);
/* Records that a pod was removed. A component that ran in pods is no longer listed on a host once
 * all of its pods there are removed. */
void components_note_removal(struct components *components, const char *pod_uid);
/* Returns whether this credential may report for the heartbeat's host. All kube-proxies have the
 * same user name, so the first credential to report for a host keeps it while its reports
 * continue. A process that has renewed its certificate or token is recognized by its instance, a
 * random id that other nodes cannot read. */
bool components_claim(struct components *components, const cJSON *sign, uint64_t credential);

/* How many hosts run this component, counting those where it has been silent for a short time. */
int components_count(const struct components *components, const char *name);
/* A new array of {name, components: [...]}, sorted by name. */
cJSON *components_by_host(const struct components *components);
