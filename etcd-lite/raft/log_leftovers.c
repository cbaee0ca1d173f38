/* Up to skiff.7, an open segment's name does not say where it belongs. It normally follows the
 * closed segments. But those releases continued after they had failed to close one, and such a
 * leftover holds old entries that must not be taken for the newest. */
#include "common/base/log.h"
#include "etcd-lite/raft/log_load.h"
#include "etcd-lite/wire/entry.h"

enum order { UNKNOWN, OLDER, NEWER };
enum { ORIGINS_MAX = 16, RESTORED_INDEX = 2 };

/* A member numbers its proposals in ascending order, from each start on. */
struct proposal {
    struct entry_origin origin;
    uint64_t seq;
};

static bool read_proposal(const struct raft_entry *entry, struct proposal *out)
{
    struct entry_reader reader;
    if (entry->type != RAFT_COMMAND || !entry_open(&reader, entry->buf.base, entry->buf.len))
        return false;
    out->origin = reader.origin;
    return entry_next_seq(&reader, &out->seq);
}

static const struct proposal *find_origin(const struct proposal *all, size_t n,
                                          const struct proposal *p)
{
    for (size_t i = 0; i < n; i++)
        if (all[i].origin.member == p->origin.member && all[i].origin.boot == p->origin.boot)
            return &all[i];
    return NULL;
}

static raft_term last_term(const struct loaded_segment *s)
{
    return s->entries[s->scan.entries - 1].term;
}

/* Says whether `open` was written before or after `closed`. */
static enum order compare_segments(const struct loaded_segment *open,
                                   const struct loaded_segment *closed)
{
    if (last_term(open) != last_term(closed))
        return last_term(open) < last_term(closed) ? OLDER : NEWER;
    struct proposal latest[ORIGINS_MAX], p;
    size_t n = 0;
    for (size_t i = open->scan.entries; i > 0 && n < ORIGINS_MAX; i--)
        if (read_proposal(&open->entries[i - 1], &p) && !find_origin(latest, n, &p))
            latest[n++] = p;
    for (size_t i = closed->scan.entries; i > 0; i--) {
        const struct proposal *same =
            read_proposal(&closed->entries[i - 1], &p) ? find_origin(latest, n, &p) : NULL;
        if (same)
            return same->seq < p.seq ? OLDER : NEWER;
    }
    return UNKNOWN;
}

static bool is_unnumbered(const struct loaded_segment *s)
{
    return s->file->kind == LOG_OPEN && s->file->number < OPEN_POSITION_BASE && s->scan.entries;
}

static enum order order_of(const struct loaded_segment *open, const struct loaded_segment *segments,
                           size_t n_closed, size_t n, raft_term snapshot_term)
{
    if (last_term(open) < snapshot_term)
        return OLDER;
    /* Segments are filled in the order of their numbers, so a gap is one that was closed. */
    for (const struct loaded_segment *s = open + 1; s < segments + n; s++)
        if (s->scan.entries && s->file->number - open->file->number > (size_t)(s - open))
            return OLDER;
    for (size_t i = n_closed; i > 0; i--) {
        enum order order = compare_segments(open, &segments[i - 1]);
        if (order == OLDER || (order == NEWER && i == n_closed))
            return order;
    }
    return UNKNOWN;
}

/* Walks back from the last closed segment, and puts the leftovers into the holes. */
static void fill_holes(struct loaded_segment *segments, size_t n_closed, size_t n, uint64_t needed)
{
    size_t closed = n_closed - 1;
    uint64_t first = segments[closed].first;
    for (size_t open = n; open > n_closed && first > needed;) {
        if (closed > 0 && segments[closed - 1].file->last + 1 >= first) {
            first = segments[--closed].first;
            continue;
        }
        struct loaded_segment *s = &segments[--open];
        if (s->leftover && s->scan.entries < first)
            first = s->first = first - s->scan.entries;
    }
}

static bool fail_as_unplaced(const struct loaded_segment *s, struct error **err)
{
    error_setf(err, "an earlier release has left %s open, and its place in the log is not known",
               s->file->name.text);
    return false;
}

bool log_place_unnumbered(struct loaded_segment *segments, size_t n,
                          const struct stored_snapshot *snapshot,
                          const struct consensus_files *files, struct error **err)
{
    size_t n_closed = 0;
    while (n_closed < n && segments[n_closed].file->kind == LOG_CLOSED)
        n_closed++;
    uint64_t next = (n_closed ? segments[n_closed - 1].file->last : snapshot->index) + 1;
    /* Taking a snapshot closes the segment that holds its last entry, and keeps it. */
    bool lacks_closed = !n_closed && snapshot->index > RESTORED_INDEX && files->is_own_snapshot &&
                        files->is_own_snapshot(files->data, &snapshot->data);
    for (struct loaded_segment *s = segments + n_closed; s < segments + n; s++) {
        if (!is_unnumbered(s))
            continue;
        enum order order = order_of(s, segments, n_closed, n, snapshot->term);
        /* The segment in use is followed by a spare one. A member that is alone needs no such
         * evidence, because any segment that it closed after this one has the same origin. */
        bool lacks_spare = order == UNKNOWN && n_closed && !files->alone && s == segments + n - 1;
        if (lacks_closed || lacks_spare)
            return fail_as_unplaced(s, err);
        s->leftover = order == OLDER;
        if (s->leftover) {
            log_warn("An earlier release has failed to close a segment of the log; its entries "
                     "are not applied again",
                     "file", s->file->name.text);
        } else {
            s->first = next;
            next += s->scan.entries;
        }
    }
    if (n_closed)
        fill_holes(segments, n_closed, n, snapshot->index + 1);
    return true;
}
