/* Brings over the files of a snapshot that another member has sent the list of, and gives other
 * members ours. On the raft thread; the disk is left to others. */
#pragma once
#include <stdbool.h>
#include <stdint.h>
#include "etcd-lite/disk/snapshot_file.h"

struct server;
struct fetch;
struct fetch *fetch_new(struct server *s, const char *dir);
/* Accepts the leader's offer in the end, or declines it. What `saved` has is not fetched. */
void fetch_offer(struct fetch *f, uint64_t from, const void *list, size_t len,
                 const struct snapshot_list *saved);
/* Accepts the offer if all its files are here. */
void fetch_deliver(struct fetch *f);
void fetch_peer_down(struct fetch *f, uint64_t peer);
void fetch_tick(struct fetch *f, int64_t now_ms);
void fetch_on_frame(struct fetch *f, uint64_t from, uint64_t connection, uint8_t type,
                    const uint8_t *p, size_t len);
/* Files that must not be removed. */
void fetch_keep(const struct fetch *f, struct snapshot_list *keep);
/* Somebody fetches from us: nothing at all must be removed. */
bool fetch_is_serving(const struct fetch *f, int64_t now_ms);
void fetch_stop(struct fetch *f); /* then run the loop dry */
void fetch_free(struct fetch *f);
