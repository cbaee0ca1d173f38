/* The log is the unbroken run of segments that ends with the newest one. It must reach back to the
 * snapshot, and forward to the commit mark. Its open segments may end with a torn write. All other
 * segments are removed by the steps that the result lists. */
#include "etcd-lite/raft/log_load.h"
#include <inttypes.h>
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "etcd-lite/base/damage.h"
#include "etcd-lite/raft/little_endian.h"

struct loading {
    const char *dir;
    struct consensus_files *files;
    struct loaded_log *out;
    struct log_listing listing;
    struct loaded_segment *segments; /* in the order of the listing */
    size_t n;
    struct loaded_segment **placed; /* those with entries and a position, sorted by that */
    size_t n_placed;
};

static uint64_t last_of(const struct loaded_segment *s)
{
    return s->first + s->scan.entries - 1;
}

static raft_term term_at(const struct loaded_segment *s, uint64_t index)
{
    return s->entries[index - s->first].term;
}

/* --- reading --- */
static bool read_segment(const char *dir, struct loaded_segment *s, struct error **err)
{
    const struct log_file *f = s->file;
    cleanup_buf struct buf content = {0};
    if (!log_read_file(dir, f->name.text, &content, err))
        return false;
    s->scan = log_segment_scan((uint8_t *)content.data, content.len);
    if (f->kind == LOG_CLOSED && (s->scan.intact_end != content.len || !s->scan.entries ||
                                  !f->first || s->scan.entries != f->last - f->first + 1)) {
        error_setf(err, "%s is corrupted at byte %zu", f->name.text, s->scan.intact_end);
        return false;
    }
    if (!s->scan.entries)
        return true;
    if (get64((uint8_t *)content.data) != SEGMENT_FORMAT) {
        error_setf(err, "%s is corrupted at byte 0, or has an unknown format", f->name.text);
        return false;
    }
    s->first = f->number > OPEN_POSITION_BASE ? f->number - OPEN_POSITION_BASE : f->first;
    s->entries = mem_alloc(s->scan.entries * sizeof(*s->entries));
    segment_decode(mem_dup(content.data, s->scan.intact_end), s->scan.entries, s->entries);
    return true;
}

static bool read_files(struct loading *l, struct error **err)
{
    if (!log_list(l->dir, &l->listing, err))
        return false;
    const struct log_file *snapshot = NULL;
    l->segments = mem_alloc((l->listing.n + 1) * sizeof(*l->segments));
    for (const struct log_file *f = l->listing.files; f < l->listing.files + l->listing.n; f++) {
        if (f->kind == LOG_SNAPSHOT)
            snapshot = f;
        if (f->kind > LOG_OPEN)
            continue;
        struct loaded_segment *s = &l->segments[l->n++];
        s->file = f;
        if (!read_segment(l->dir, s, err))
            return false;
        l->files->unverified |= f->kind == LOG_OPEN && s->scan.entries && !s->first;
    }
    if (!snapshot)
        return true;
    if (!stored_snapshot_read(l->dir, snapshot, &l->out->snapshot, err))
        return false;
    l->out->stored.snapshot = stored_snapshot_decode(&l->out->snapshot);
    if (!l->out->stored.snapshot)
        error_setf(err, "%s is corrupted", snapshot->name.text);
    return l->out->stored.snapshot != NULL;
}

/* --- choosing the segments that belong to the log --- */
static int compare_positions(const void *a, const void *b)
{
    const struct loaded_segment *x = *(struct loaded_segment *const *)a,
                                *y = *(struct loaded_segment *const *)b;
    if (x->first != y->first)
        return x->first < y->first ? -1 : 1;
    return (last_of(x) > last_of(y)) - (last_of(x) < last_of(y));
}

/* A truncation writes a shorter copy of a segment before it removes the original. Earlier releases
 * remove the segments that follow the original later still. */
static bool is_interrupted_truncation(const struct loading *l, size_t original)
{
    const struct loaded_segment *copy = l->placed[original - 1];
    if (copy->first != l->placed[original]->first ||
        term_at(copy, last_of(copy)) != term_at(l->placed[original], last_of(copy)))
        return false;
    for (size_t i = original; i < l->n_placed; i++)
        if (l->placed[i]->file->kind != LOG_CLOSED ||
            (i > original && l->placed[i]->first != last_of(l->placed[i - 1]) + 1))
            return false;
    return true;
}

/* Finds how many of the placed segments come before those that a truncation has discarded. */
static bool find_end(const struct loading *l, size_t *end, struct error **err)
{
    for (*end = l->n_placed ? 1 : 0; *end < l->n_placed; ++*end) {
        const struct loaded_segment *before = l->placed[*end - 1], *s = l->placed[*end];
        if (s->first > last_of(before))
            continue;
        if (is_interrupted_truncation(l, *end))
            return true;
        error_setf(err, "%s and %s overlap: an earlier release has failed to truncate the log",
                   before->file->name.text, s->file->name.text);
        return false;
    }
    return true;
}

/* The leader's snapshot is stored before the log that it replaces is removed. */
static bool is_replaced(struct loaded_segment *const *run, size_t n,
                        const struct stored_snapshot *s)
{
    for (size_t i = 0; i < n; i++)
        if (run[i]->first <= s->index && s->index <= last_of(run[i]))
            return term_at(run[i], s->index) != s->term;
    return last_of(run[n - 1]) < s->index;
}

static bool choose_segments(struct loading *l, struct error **err)
{
    const struct stored_snapshot *snapshot = &l->out->snapshot;
    l->placed = mem_alloc((l->n + 1) * sizeof(struct loaded_segment *));
    for (size_t i = 0; i < l->n; i++)
        if (l->segments[i].first)
            l->placed[l->n_placed++] = &l->segments[i];
    array_sort(l->placed, l->n_placed, sizeof(struct loaded_segment *), compare_positions);
    size_t end;
    if (!find_end(l, &end, err))
        return false;
    if (end == 0)
        return true;
    size_t begin = end - 1;
    while (begin > 0 && last_of(l->placed[begin - 1]) + 1 == l->placed[begin]->first)
        begin--;
    const struct loaded_segment *oldest = l->placed[begin], *newest = l->placed[end - 1];
    if (oldest->first > snapshot->index + 1) {
        error_setf(err, "the entries or the snapshot before %s are missing",
                   oldest->file->name.text);
        return false;
    }
    if (!is_replaced(l->placed + begin, end - begin, snapshot)) {
        for (size_t i = begin; i < end; i++)
            l->placed[i]->kept = true;
    } else if (newest->file->kind == LOG_OPEN) {
        error_setf(err, "%s does not continue the snapshot", newest->file->name.text);
        return false;
    }
    return true;
}

/* --- telling an interrupted write from damage --- */
static bool is_torn(const struct loaded_segment *s)
{
    return (s->scan.broken || s->scan.no_format) && !s->leftover;
}

/* `last` is the last intact entry up to and including this segment. */
static bool check_open_segment(struct consensus_files *files, const struct loaded_segment *s,
                               uint64_t last, bool later_in_use, struct error **err)
{
    struct segment_scan scan = s->scan;
    if (files->alone && (int64_t)last + 1 == files->committed && !scan.intact_after) {
        files->mark_lost = true;
        files->committed--;
    }
    /* Behind the commit mark, a break needs no sector of zeros to count as torn. */
    bool uncommitted = files->committed >= 0 && (int64_t)last >= files->committed;
    scan.unwritten_sector |= uncommitted;
    if (uncommitted && !files->alone)
        scan.intact_after = 0;
    size_t offset = scan.no_format ? 0 : scan.intact_end;
    if (log_segment_damage(&scan, later_in_use, files->alone) >= 0 ||
        (int64_t)last < files->committed) {
        error_setf(err, "%s is corrupted at byte %zu, among entries that were on disk",
                   s->file->name.text, offset);
        return false;
    }
    log_warn("Discarding the end of the log, which looks like an interrupted write", "file",
             s->file->name.text, "offset", log_int((long long)offset));
    return true;
}

static bool check_end(struct loading *l, struct error **err)
{
    uint64_t last = 0, end = l->out->snapshot.index;
    for (size_t i = 0; i < l->n; i++)
        if (l->segments[i].kept && last_of(&l->segments[i]) > end)
            end = last_of(&l->segments[i]);
    for (const struct loaded_segment *s = l->segments; s < l->segments + l->n; s++) {
        if (s->kept && last_of(s) > last)
            last = last_of(s);
        uint64_t reached = last ? last : l->out->snapshot.index;
        if (is_torn(s) && !check_open_segment(l->files, s, reached, reached < end, err))
            return false;
    }
    if ((int64_t)end < l->files->committed) {
        error_setf(
            err, "the log ends at entry %" PRIu64 ", but entries up to %" PRId64 " were committed",
            end, l->files->committed);
        return false;
    }
    if (l->files->mark_lost)
        log_error(
            "The last entry of the log is damaged, and its writes are lost although they were "
            "acknowledged",
            "entry", log_int(l->files->committed + 1), "advice",
            "check the disk; restore a backup if these writes matter");
    return true;
}

/* --- the result --- */
static void add_step(struct loaded_log *out, struct log_step step)
{
    ARRAY_GROW(out->steps, out->n_steps);
    out->steps[out->n_steps++] = step;
}

static void add_closing(struct loaded_log *out, const struct loaded_segment *s)
{
    add_step(out, (struct log_step){s->file->name, s->scan.intact_end, s->first, last_of(s)});
}

/* In this order, a start after any of the steps finds the same log. Empty segments go last, because
 * they show that an earlier release's open segment is no leftover. */
static void plan_steps(const struct loading *l)
{
    for (size_t i = l->n; i > 0; i--)
        if (!l->segments[i - 1].kept && l->segments[i - 1].scan.entries)
            add_step(l->out, (struct log_step){.name = l->listing.files[i - 1].name});
    for (size_t i = l->n; i > 0; i--)
        if (l->segments[i - 1].kept && l->segments[i - 1].leftover)
            add_closing(l->out, &l->segments[i - 1]);
    for (const struct loaded_segment *s = l->segments; s < l->segments + l->n; s++)
        if (s->kept && !s->leftover && s->file->kind == LOG_OPEN)
            add_closing(l->out, s);
    for (size_t i = 0; i < l->listing.n; i++)
        if (i < l->n ? !l->segments[i].scan.entries : l->listing.files[i].kind == LOG_UNFINISHED)
            add_step(l->out, (struct log_step){.name = l->listing.files[i].name});
}

static void take_entries(struct loading *l)
{
    struct libraft_stored *log = &l->out->stored;
    log->first = l->out->snapshot.index + 1;
    for (size_t i = 0; i < l->n_placed; i++) {
        struct loaded_segment *s = l->placed[i];
        if (!s->kept)
            continue;
        if (log->n == 0)
            log->first = s->first;
        log->entries = mem_realloc(log->entries, (log->n + s->scan.entries) * sizeof(*s->entries));
        for (size_t k = 0; k < s->scan.entries; k++)
            log->entries[log->n++] = s->entries[k];
        s->entries->batch = NULL;
    }
}

static void clear_loading(struct loading *l)
{
    for (size_t i = 0; i < l->n; i++) {
        if (l->segments[i].entries)
            free(l->segments[i].entries->batch);
        free(l->segments[i].entries);
    }
    free(l->segments);
    free(l->placed);
    log_listing_clear(&l->listing);
}

enum consensus_result log_load(const char *dir, struct consensus_files *files,
                               struct loaded_log *out, struct error **err)
{
    __attribute__((cleanup(clear_loading))) struct loading l = {
        .dir = dir, .files = files, .out = out};
    struct error *e = NULL;
    *out = (struct loaded_log){0};
    if (read_files(&l, &e) && log_place_unnumbered(l.segments, l.n, &out->snapshot, files, &e) &&
        choose_segments(&l, &e) && check_end(&l, &e)) {
        plan_steps(&l);
        take_entries(&l);
        return CONSENSUS_OK;
    }
    bool damaged = damage_is_cause(e);
    error_move(err, e);
    return damaged ? CONSENSUS_DAMAGED : CONSENSUS_FAILED;
}

void loaded_log_clear(struct loaded_log *log)
{
    libraft_stored_clear(&log->stored);
    stored_snapshot_clear(&log->snapshot);
    free(log->steps);
    *log = (struct loaded_log){0};
}
