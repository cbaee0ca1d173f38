/* Members compare what they have. A sum over the whole store (hash.h) is asked of the others, at
 * the same revision and as of the same compaction; where sums differ, a majority that agrees shows
 * which members are damaged.
 *  - The leader compares after compactions (--experimental-compact-hash-check-time), and every
 *    --experimental-corrupt-check-time; a difference raises the alarm CORRUPT.
 *  - A member that starts with --experimental-initial-corrupt-check compares before it serves
 *    clients, if need be after it has caught up with their compaction; one that is damaged is
 *    repaired, or ends.
 * All on the raft thread, but for the sums. */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include "etcd-lite/disk/hash.h"

struct server;
struct corruption;
struct corruption *corruption_new(struct server *s);
void corruption_free(struct corruption *c);
void corruption_stop(struct corruption *c); /* then run the loop dry */
void corruption_work(struct corruption *c);
void corruption_tick(struct corruption *c, int64_t now_ms);
void corruption_on_frame(struct corruption *c, uint64_t from, uint64_t connection, uint8_t type,
                         const uint8_t *p, size_t len);
void corruption_peer_down(struct corruption *c, uint64_t member); /* its answer won't come */
/* Who is damaged, as far as n answers (of a cluster of `size` members) tell. */
struct member_hash {
    uint64_t member;
    uint32_t hash;
};
struct corruption_verdict {
    bool differ;  /* not all sums are the same */
    bool certain; /* a majority of the cluster agrees: all others that answered are damaged */
    uint32_t right;
};
struct corruption_verdict corruption_judge(const struct member_hash *all, size_t n, size_t size);
