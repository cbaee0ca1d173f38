/* For --validate-store: whether a server with these options could serve what the store holds. */
#pragma once
#include "apiserver/storage/storage.h"

/* Reads and decrypts every object, and writes nothing. It needs no quorum. Returns the UID of the
 * Namespace kube-system, which identifies the cluster. The caller frees it. */
char *store_check(const struct storage_options *options, struct error **err);
