/* Notices the containers that the kubelet kills at the end of their grace period. */
#pragma once
#include "common/client/kube_client.h"
#include "common/json/json.h"

struct forced_stops;

/* Returns when the watch has begun, or NULL if it has not within the timeout. */
struct forced_stops *forced_stops_watch(struct kube_client *client, int64_t timeout_ms,
                                        struct error **err);
/* Appends a sentence about those in the pods with these UIDs, if there are any. */
void forced_stops_describe(struct forced_stops *stops, const cJSON *uids, struct buf *out);
void forced_stops_free(struct forced_stops *stops); /* accepts NULL */

/* Returns the status of such a container in a deleted pod, or NULL. */
const cJSON *forced_stops_find(const cJSON *pod);
