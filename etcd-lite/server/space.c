/* The revision is sampled over time, so that a compaction can keep a given duration of history.
 * Only the leader compacts by retention, but any member does when its own space runs short.
 * Compactions and alarms go through the log like those of clients. */
#include "etcd-lite/server/space.h"
#include <sys/param.h>
#include <sys/statvfs.h>
#include "common/base/log.h"
#include "common/base/mem.h"
#include "etcd-lite/kv/members.h"
#include "etcd-lite/base/reserve.h"
#include "etcd-lite/server/server_internal.h"

#define CHECK_MS        500
#define REFILL_MS       60000
#define STEPS           10    /* samples in each duration */
#define SHORT_KEEP_MS   60000 /* the history that is kept when space runs short */
#define NOSPACE_KEEP_MS 5000  /* and while writes are refused */
#define CLEAR_MS        5000  /* for so long there is room before the alarm is cleared */
#define LOG_ROOM        ((uint64_t)32 << 20)
#define DISK_SHARE      4 /* the store needs up to so many times its size on disk */

struct history {
    int64_t duration_ms, sampled_ms;
    int64_t revisions[STEPS + 1]; /* oldest first */
};

struct space {
    struct server *server;
    struct history retention, when_short, when_full;
    int64_t checked_ms, refilled_ms, room_since_ms;
    int64_t proposed_revision, proposed_ms;
    bool recovering;       /* this member was out of space, and the alarm is still raised */
    int64_t full_revision; /* the last revision at which it was recovering */
};

struct space *space_new(struct server *s)
{
    struct space *space = mem_alloc(sizeof(*space));
    *space = (struct space){.server = s,
                            .retention.duration_ms = s->o.retention_ms,
                            .when_short.duration_ms = SHORT_KEEP_MS,
                            .when_full.duration_ms = NOSPACE_KEEP_MS};
    return space;
}

/* Returns a revision that was current at least the history's duration ago, or 0. */
static int64_t sample(struct history *h, int64_t revision, int64_t now)
{
    if (!h->sampled_ms || now - h->sampled_ms >= h->duration_ms / STEPS) {
        h->sampled_ms = now;
        for (int i = 0; i < STEPS; i++)
            h->revisions[i] = h->revisions[i + 1];
        h->revisions[STEPS] = revision;
    }
    return h->revisions[0];
}

static void compact(struct space *space, int64_t revision, const char *reason, int64_t now)
{
    struct server *s = space->server;
    if (revision <= 1 || revision <= mvcc_compact_revision(s->state.kv) ||
        (revision <= space->proposed_revision && now - space->proposed_ms < SHORT_KEEP_MS) ||
        !atomic_load(&s->ready))
        return;
    space->proposed_revision = revision;
    space->proposed_ms = now;
    log_info("Compacting the history", "revision", log_int(revision), "reason", reason);
    server_propose(s,
                   &(struct command){.compaction = &(struct compaction_request){revision, false}});
}

/* A disk that the store itself is filling lowers the quota, so that there is still room to delete
 * and compact. One that others have filled does not: Kubernetes must write to evict them. */
static size_t current_quota(const struct server *s, size_t bytes, bool *disk_short)
{
    struct statvfs disk;
    *disk_short = false;
    if (statvfs(s->o.data_dir, &disk) < 0 || disk.f_blocks == 0)
        return s->o.quota;
    uint64_t available = (uint64_t)disk.f_bavail * disk.f_frsize,
             share = (uint64_t)disk.f_blocks * disk.f_frsize / DISK_SHARE;
    *disk_short = available < 2 * (uint64_t)bytes + LOG_ROOM;
    return *disk_short && s->o.quota > share ? (size_t)share : s->o.quota;
}

/* A member clears its own alarm, and the leader those of members that are away. */
static void clear_alarms(struct space *space, bool has_room, int64_t now)
{
    struct server *s = space->server;
    if (!has_room || !atomic_load(&s->ready) || !state_has_alarm(&s->state, ALARM_NOSPACE))
        space->room_since_ms = now;
    if (now - space->room_since_ms < CLEAR_MS)
        return;
    space->room_since_ms = now;
    for (size_t i = 0; i < s->state.n_alarms; i++) {
        struct alarm_request request = {ALARM_DEACTIVATE, s->state.alarms[i].member_id,
                                        ALARM_NOSPACE};
        uint64_t member = (uint64_t)request.member_id;
        bool orphan = !state_member(&s->state, member) || !peers_is_up(s->peers, member);
        if (s->state.alarms[i].alarm != ALARM_NOSPACE ||
            (member != s->o.member_id && !(orphan && node_is_leader(s))))
            continue;
        log_info("There is room again: clearing the alarm NOSPACE");
        server_propose(s, &(struct command){.alarm = &request});
    }
}

static void refill(void *unused)
{
    (void)unused;
    reserve_refill();
}

void space_tick(struct space *space, int64_t now)
{
    struct server *s = space->server;
    if (space->checked_ms && now - space->checked_ms < CHECK_MS)
        return;
    space->checked_ms = now;
    if (!space->refilled_ms || now - space->refilled_ms >= REFILL_MS) {
        space->refilled_ms = now;
        server_offload(s, refill, NULL);
    }
    bool disk_short;
    size_t bytes = mvcc_bytes(s->state.kv), quota = current_quota(s, bytes, &disk_short);
    atomic_store(&s->seen_quota, quota);
    bool has_room = !quota || bytes <= quota / 10 * 9;
    clear_alarms(space, has_room, now);

    int64_t revision = mvcc_revision(s->state.kv);
    int64_t retained = sample(&space->retention, revision, now),
            when_short = sample(&space->when_short, revision, now),
            when_full = sample(&space->when_full, revision, now);
    if (s->o.retention_revisions)
        retained =
            revision - revision % (s->o.retention_revisions / STEPS + 1) - s->o.retention_revisions;
    space->recovering =
        state_has_alarm(&s->state, ALARM_NOSPACE) && (space->recovering || !has_room);
    if (space->recovering)
        space->full_revision = revision;
    /* This continues after the alarm, which can end before the last writes are old enough. */
    compact(space, MIN(when_full, space->full_revision), "the space quota is exceeded", now);
    if (disk_short || (quota && bytes > quota / 4 * 3))
        compact(space, when_short, "space is running short", now);
    if ((s->o.retention_ms || s->o.retention_revisions) && node_is_leader(s))
        compact(space, retained, "--auto-compaction-retention", now);
}
