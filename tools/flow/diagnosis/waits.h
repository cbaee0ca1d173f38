/* Pods that wait for each other. Each explain_ function adds a cause and returns true, or leaves
 * the finding alone. connects: the sentence that says what the container connects to. hop: where
 * that path breaks. */
#pragma once
#include "tools/flow/diagnosis/mentions.h"

/* For a Service whose pods do not answer. */
bool explain_service_wait(const struct container *container, cJSON *finding,
                          const struct phrase *connects, const cJSON *service, const cJSON *hop);
/* For the name of one pod, such as db-1.db. */
bool explain_peer_wait(const struct container *container, cJSON *finding,
                       const struct phrase *connects, const struct cluster_name *name,
                       const cJSON *hop);
/* For a pod of a StatefulSet whose log says that it waits for peers, without their names. */
bool explain_group_wait(const struct container *container, cJSON *finding);
/* For a log that waits for a stuck pod, and has only its name, which DNS does not know. */
bool explain_pod_wait(const struct container *container, cJSON *finding);
/* The pod of that name; if there is none, the StatefulSet that would create it; or NULL. */
const cJSON *peer_or_its_set(struct inquiry *inquiry, const struct cluster_name *name);
