/* What a run of `skiff chaos` must undo, in a file that it keeps locked. A file without a lock is
 * from a run that was killed. */
#pragma once
#include "tools/skiff/chaos/actions.h"

struct undo_log {
    const struct test_cluster *cluster;
    int64_t timeout_ms; /* for which undoing one action is retried */
    char *path;         /* NULL while there is no action */
    int fd;
    cJSON *actions;
};

/* Records the action (actions.h), and then carries it out. */
enum action_result undo_log_do(struct undo_log *log, const cJSON *action, struct error **err);
/* Undoes all, the last first. What fails stays in the file, for the next run. */
bool undo_log_undo(struct undo_log *log, struct error **err);
/* Undoes what killed runs have left, and says so. Returns the number of actions, or -1. */
int undo_log_recover(const struct test_cluster *cluster, int64_t timeout_ms, struct error **err);
