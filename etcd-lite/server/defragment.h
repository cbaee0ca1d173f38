/* Clients that wait for a defragmentation. It is done when a base that was begun after their
 * request is part of a stored snapshot. All on the raft thread. */
#pragma once
#include "etcd-lite/server/server_internal.h"

struct defragmentations {
    struct op_queue requested, writing, storing;
};

void defragment_note_begun(struct defragmentations *d);
/* KV_OK if the base's file is durable. */
void defragment_note_written(struct server *s, struct defragmentations *d, enum kv_status status);
void defragment_note_stored(struct server *s, struct defragmentations *d);
/* The base will not be used, so another one has to be written. Returns whether anybody waits. */
bool defragment_note_dropped(struct defragmentations *d);
void defragment_tick(struct server *s, struct defragmentations *d, int64_t now_ms);
void defragment_fail_all(struct server *s, struct defragmentations *d, enum kv_status status);
