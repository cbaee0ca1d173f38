/* How a worker keeps track of the API when control planes change their addresses. */
#pragma once
#include "tools/skiff/machine/machine.h"

/* Returns the URLs of the apiservers that this worker knows, as a new array. */
cJSON *api_search_known(const struct machine *machine);
/* Checks that an apiserver of this cluster answers at the URL, and reads its clock. */
bool api_search_probe(const char *url, int64_t *now, struct error **err);
/* The same for the cluster with this CA, in PEM. */
bool api_search_probe_with(const char *url, const char *ca, int64_t *now, struct error **err);
/* Finds an apiserver among the known and the discovered ones, and reads its clock. If the worker's
 * files name none that answers, they are rewritten and *has_moved is set; it is never cleared.
 * The caller holds the lock. */
bool api_search_run(struct machine *machine, int64_t *now, bool *has_moved, struct error **err);
