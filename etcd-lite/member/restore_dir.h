/* What a member that does not run has on its disk. */
#pragma once
#include "common/base/error.h"
#include "etcd-lite/kv/state.h"

/* Keeps members from running on the directory until the descriptor is closed; -1 if one does. */
int restore_lock_dir(const char *data_dir, struct error **err);
/* Brings a fresh state to all that the data directory has: its snapshot, and its log to the end.
 * Nothing in it is changed. It fails if the log ends before the index `committed`, which may be -1.
 */
bool restore_read_dir(const char *data_dir, int64_t committed, struct state *s, struct error **err);
