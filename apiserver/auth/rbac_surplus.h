/* Takes from an upgraded cluster the rights that only earlier releases granted. */
#pragma once
#include "apiserver/storage/storage.h"

/* Removes what no machine needs any more; a failure is logged. Call it after rbac_bootstrap(), and
 * then every few seconds. `address` is this apiserver's among the living ones, or NULL. */
void rbac_remove_surplus(struct storage *storage, const char *address);
