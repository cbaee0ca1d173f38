/* One background thread serves all pods. A pod's job goes on with one walk for a few milliseconds
 * and then queues itself again, so a tree's size delays only the other large trees of its pod.
 * A tree is walked again only when somebody asks for it after it has rested. */
#include "kubelet/stats/trees.h"
#include <fcntl.h>
#include <pthread.h>
#include <sys/param.h>
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/strmap.h"
#include "common/base/timefmt.h"
#include "kubelet/files/walk.h"
#include "kubelet/pool.h"

enum {
    STEPS_PER_TURN = 2000,
    REST_FACTOR = 4, /* a tree rests this many times as long as its walk has worked */
    REST_MAX_MS = 60000,
    EXPIRY_MS = 120000,
    MOVED_WALKS_MAX = 3, /* in a row; a single one can be an accident */
};

struct count {
    double bytes, inodes;
};

struct tree {
    struct tree_usage usage;
    bool is_large, is_wanted;
    int moved_walks;
    int64_t asked_ms, rests_until_ms;
};

struct pod_trees {
    struct strmap trees; /* by path; the one that has waited longest for a walk comes first */
    bool has_job;
    /* Only the job uses these. */
    struct strmap_entry *current;
    struct walk *walk;
    struct count count;
    size_t steps;
    int64_t worked_us;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct strmap pods; /* by UID; only those with a tree that was left to the background */
static struct pool *walker;

/* Each name of a file counts for its share, so that no file has to be remembered. A pod cannot
 * link a file from one volume into another. */
static void count_entry(const struct walk_entry *entry, void *userdata)
{
    struct count *count = userdata;
    const struct statx *status = &entry->status;
    double names = S_ISDIR(status->stx_mode) ? 1 : MAX(status->stx_nlink, 1);
    count->bytes += (double)status->stx_blocks * S_BLKSIZE / names;
    count->inodes += 1 / names;
}

static struct walk *begin_count(const char *path, struct count *count)
{
    struct walk_entry root = {0};
    *count = (struct count){0};
    if (statx(AT_FDCWD, path, AT_SYMLINK_NOFOLLOW, STATX_BASIC_STATS, &root.status) == 0)
        count_entry(&root, count);
    return walk_begin(path, WALK_ALL, count_entry, count);
}

static void raise_usage(struct tree_usage *usage, const struct count *count)
{
    usage->bytes = MAX(usage->bytes, (uint64_t)(count->bytes + 0.5));
    usage->inodes = MAX(usage->inodes, (uint64_t)(count->inodes + 0.5));
}

/* --- in the background --- */

/* With the lock held. An error of the node's, such as a lack of descriptors, is no obstacle. */
static void record_result(struct pod_trees *pod, const struct error *failure)
{
    struct tree *tree = pod->current->value;
    tree->moved_walks = error_is(failure, WALK_MOVED) ? tree->moved_walks + 1 : 0;
    if (!failure)
        tree->usage = (struct tree_usage){0};
    else if (error_is(failure, WALK_TOO_LARGE) || tree->moved_walks >= MOVED_WALKS_MAX)
        snprintf(tree->usage.obstacle, sizeof(tree->usage.obstacle), "%s", error_message(failure));
    raise_usage(&tree->usage, &pod->count);
    tree->is_large = failure || pod->steps > TREE_STEPS_PER_POD;
    tree->is_wanted = false;
    tree->rests_until_ms =
        time_monotonic_ms() + MIN(pod->worked_us / 1000 * REST_FACTOR, REST_MAX_MS);
    cleanup_free char *path = mem_strdup(pod->current->key);
    strmap_put(&pod->trees, path, strmap_remove(&pod->trees, path));
    pod->current = NULL;
}

/* Returns false, and ends the pod's job, if no tree is waiting. */
static bool begin_next_walk(struct pod_trees *pod)
{
    pthread_mutex_lock(&lock);
    struct strmap_entry *next = pod->trees.first;
    while (next && !((const struct tree *)next->value)->is_wanted)
        next = next->next;
    pod->current = next;
    pod->has_job = next != NULL;
    pthread_mutex_unlock(&lock);
    if (!next)
        return false;
    pod->steps = 0;
    pod->worked_us = 0;
    pod->walk = begin_count(next->key, &pod->count);
    return true;
}

static void take_turn(void *arg)
{
    struct pod_trees *pod = arg;
    if (!pod->current && !begin_next_walk(pod))
        return;
    size_t steps = STEPS_PER_TURN;
    int64_t began_us = time_monotonic_us();
    bool is_over = walk_continue(pod->walk, &steps);
    pod->worked_us += time_monotonic_us() - began_us;
    pod->steps += STEPS_PER_TURN - steps;
    cleanup_error struct error *failure = NULL;
    if (is_over && !walk_end(pod->walk, &failure))
        log_warn("Could not measure all of a directory", "path", pod->current->key, "err",
                 error_message(failure));
    pthread_mutex_lock(&lock);
    if (is_over)
        record_result(pod, failure);
    else
        raise_usage(&((struct tree *)pod->current->value)->usage, &pod->count);
    pthread_mutex_unlock(&lock);
    pool_run(walker, take_turn, pod);
}

/* With the lock held. */
static struct tree *request_walk(const char *pod_uid, const char *path)
{
    struct strmap_entry *of_pod = strmap_at(&pods, pod_uid);
    if (!of_pod->value)
        of_pod->value = mem_alloc(sizeof(struct pod_trees));
    struct pod_trees *pod = of_pod->value;
    struct strmap_entry *of_path = strmap_at(&pod->trees, path);
    if (!of_path->value)
        of_path->value = mem_dup(&(struct tree){.usage.is_partial = true, .is_large = true},
                                 sizeof(struct tree));
    struct tree *tree = of_path->value;
    tree->asked_ms = time_monotonic_ms();
    tree->is_wanted |= tree->asked_ms >= tree->rests_until_ms;
    if (tree->is_wanted && !pod->has_job) {
        walker = walker ? walker : pool_new(1);
        pod->has_job = true;
        pool_run(walker, take_turn, pod);
    }
    return tree;
}

/* --- requests --- */

static bool is_known_as_large(const char *pod_uid, const char *path)
{
    pthread_mutex_lock(&lock);
    const struct pod_trees *pod = strmap_get(&pods, pod_uid);
    const struct tree *tree = pod ? strmap_get(&pod->trees, path) : NULL;
    bool is_large = tree && tree->is_large;
    pthread_mutex_unlock(&lock);
    return is_large;
}

struct tree_usage trees_measure(const char *pod_uid, const char *path, size_t *steps)
{
    struct tree_usage usage = {0};
    struct count count = {0};
    if (!is_known_as_large(pod_uid, path)) {
        struct walk *walk = begin_count(path, &count);
        bool is_over = walk_continue(walk, steps);
        raise_usage(&usage, &count);
        if (walk_end(walk, NULL) && is_over)
            return usage;
    }
    pthread_mutex_lock(&lock);
    usage = request_walk(pod_uid, path)->usage;
    pthread_mutex_unlock(&lock);
    raise_usage(&usage, &count);
    return usage;
}

void trees_expire(void)
{
    int64_t now_ms = time_monotonic_ms();
    pthread_mutex_lock(&lock);
    STRMAP_EACH (of_pod, &pods) {
        struct pod_trees *pod = of_pod->value;
        if (pod->has_job)
            continue;
        STRMAP_EACH (of_path, &pod->trees)
            if (now_ms - ((const struct tree *)of_path->value)->asked_ms > EXPIRY_MS)
                free(strmap_remove(&pod->trees, of_path->key));
        if (!pod->trees.count) {
            strmap_clear(&pod->trees, NULL);
            free(strmap_remove(&pods, of_pod->key));
        }
    }
    pthread_mutex_unlock(&lock);
}
