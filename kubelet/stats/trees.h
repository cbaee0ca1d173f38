/* The disk usage of pods' directories. A small tree is measured when it is asked for. A large one
 * is measured in the background, where pods take turns, so that nobody waits for it. Any thread. */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* How many steps of a walk (files/walk.h) one request for statistics may spend on one pod. */
enum { TREE_STEPS_PER_POD = 4000 };

struct tree_usage {
    uint64_t bytes, inodes; /* a file with several names counts once */
    bool is_partial;        /* there is more: no walk has seen all of it */
    char obstacle[128];     /* what the pod does that prevents measuring it, or "" */
};

/* Takes what it spends from *steps. The result for a large tree is that of its last walk, or of the
 * walk under way if that has found more. A path that does not exist uses nothing. */
struct tree_usage trees_measure(const char *pod_uid, const char *path, size_t *steps);
/* Forgets the trees that nobody has asked about for two minutes. */
void trees_expire(void);
