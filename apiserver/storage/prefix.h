/* Where in the store this server keeps its keys (--etcd-prefix). */
#pragma once

/* Call it before anything else in the storage layer. Without a call, the prefix is /registry. */
void storage_set_prefix(const char *prefix);
/* What every key begins with, such as "/registry/". */
const char *storage_prefix(void);
/* The first key after all of those, such as "/registry0". */
const char *storage_prefix_end(void);
