/* When snapshots are taken, and how a member gets one that it is sent. All on the raft thread.
 *
 * What libraft stores, sends and restores is a list of files (snapshot_file.h). Whenever the log
 * has grown by some megabytes, what has changed since the last time becomes another file; when the
 * changes outweigh the base, a new base is written in the background, which the next list begins
 * with. So the log that libraft keeps in memory stays small, however large the data are.
 *
 * A member that is sent a list fetches the files that it lacks from the sender, piece by piece,
 * before libraft hears of the message. */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include "common/base/error.h"
#include "etcd-lite/raft/consensus.h"

struct op;
struct server;
struct snapshots;
/* The directories exist. */
struct snapshots *snapshots_new(struct server *s, const char *dir, const char *raft_dir);
void snapshots_free(struct snapshots *sn);
/* Sets the callbacks that concern snapshots; their data must be the server. */
void snapshots_set_up(struct consensus_options *o);
/* After libraft has loaded: removes what a crash has left. */
void snapshots_started(struct snapshots *sn);
/* An entry of so many bytes was applied. */
void snapshots_note_applied(struct snapshots *sn, size_t bytes);
/* Does what can be done now. */
void snapshots_work(struct snapshots *sn);
void snapshots_tick(struct snapshots *sn, int64_t now_ms);
void snapshots_peer_down(struct snapshots *sn, uint64_t peer);
void snapshots_on_frame(struct snapshots *sn, uint64_t from, uint64_t connection, uint8_t type,
                        const uint8_t *p, size_t len);
/* Writes a new base, whether it is needed or not, and then finishes the operation. */
void snapshots_defragment(struct snapshots *sn, struct op *op);
/* The errno of the snapshot that cannot be saved, or 0. */
int snapshots_failure(const struct snapshots *sn);
void snapshots_stop(struct snapshots *sn); /* after consensus_close(); then run the loop dry */
