/* The names of the cluster's Services and pods in a container's log. */
#pragma once
#include "tools/flow/diagnosis/container.h"

/* What a DNS name stands for. */
struct cluster_name {
    const cJSON *service; /* NULL if the name is not the cluster's */
    char hostname[64];    /* "db-1" of db-1.db, whether or not that pod exists; otherwise "" */
};
struct cluster_name cluster_name_of(const struct container *container, const char *host);
/* The StatefulSet that has or would have a pod of this name, or NULL. */
const cJSON *stateful_set_of_name(struct inquiry *inquiry, const char *namespace, const char *name);

/* The lines that show what a container that is not ready waits for. The caller frees them. */
char *waiting_lines(const struct container *container);
/* Returns [{"host": ..., "port": 0 if unknown}] for the names in the error and in the waiting
 * lines. The caller frees it. */
cJSON *mentioned_addresses(const struct container *container, const char *error);
bool is_about_waiting(const char *line);
/* Does the text speak of the other members of a group? */
bool mentions_peers(const char *text);
