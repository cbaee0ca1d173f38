/* The steps of a repair: find a leader that a majority confirms, write the file member/repairing,
 * have the leader replace this member, move the data aside, record the new identity, and remove the
 * file. A start that finds the file repeats the steps, so a crash may interrupt any of them. Other
 * members are looked for at the URLs in the flags, in their member lists, and among callers. */
#include "etcd-lite/member/repair.h"
#include <inttypes.h>
#include <string.h>
#include <unistd.h>
#include "common/base/backoff.h"
#include "common/program/component.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"
#include "etcd-lite/disk/commit_mark.h"
#include "etcd-lite/disk/data_ids.h"
#include "etcd-lite/base/data_dir.h"

#define LISTEN_MS    250 /* for callers, between two questions */
#define FIRST_ASK_MS 1000
#define LAST_ASK_MS  16000 /* the wait for an answer doubles at least up to this */
/* After these the member exits, so that the damage is reported. The next start continues. */
#define SEARCH_MS  5000 /* at least; ten election timeouts if that is longer */
#define REPLACE_MS 30000
#define ASIDE      "damaged"

#define RECOVERY_ADVICE                                                                            \
    "start this member again when a majority of the other members is healthy, and it is repaired " \
    "from them (by hand: etcdctl member remove, member add); if there is no such majority, "       \
    "restore a backup or a healthy member's data directory (etcd-lite restore)"

struct repair {
    struct cluster *cluster;
    const struct cluster_options *options;
    struct join_request request;
    struct url_list urls;
    bool answered, listed; /* a member of the cluster has answered, and has our URL in its list */
};

/* Returns the member with our peer URL, if the answer is from our cluster. */
static const struct member *read_answer(struct repair *r, const struct member_list_response *answer)
{
    if (r->request.cluster_id && (uint64_t)answer->header->cluster_id != r->request.cluster_id)
        return NULL;
    const struct member *self = join_find_member(answer, r->options->advertise_peer_url);
    r->answered |= answer->members.n > 0;
    r->listed |= self != NULL;
    const struct member *members = answer->members.items;
    for (size_t i = 0; self && i < answer->members.n; i++) {
        const struct bytes *urls = members[i].peer_urls.items;
        for (size_t u = 0; &members[i] != self && u < members[i].peer_urls.n; u++)
            url_list_add(&r->urls, urls[u].p, urls[u].n);
    }
    return self;
}

static bool on_listed(void *repair, const struct member_list_response *answer)
{
    return read_answer(repair, answer) != NULL;
}

static bool on_replaced(void *repair, const struct member_list_response *answer)
{
    struct repair *r = repair;
    const struct member *self = read_answer(r, answer);
    if (!self || (uint64_t)self->id == r->request.member_id || self->client_urls.n > 0)
        return false;
    cluster_adopt(r->cluster, answer, self);
    return true;
}

/* Asks again and again until `found` accepts an answer or the time is over. */
static bool ask_until(struct repair *r, enum connection_kind kind, int64_t duration_ms,
                      join_found *found)
{
    const struct cluster_options *o = r->options;
    int64_t end = time_monotonic_ms() + duration_ms;
    bool needs_longer;
    do {
        int64_t began = time_monotonic_ms();
        r->request.kind = CONNECTION_MEMBERS;
        if (!r->listed)
            join_request(&r->request, r->urls.urls, on_listed, r, NULL);
        r->request.kind = kind;
        if (r->listed && join_request(&r->request, r->urls.urls, found, r, NULL))
            return true;
        /* libuv's clock is coarser, so a timeout may seem to come a little early. */
        bool timed_out = time_monotonic_ms() - began >= r->request.timeout_ms * 9 / 10;
        needs_longer = timed_out && r->request.timeout_ms < LAST_ASK_MS;
        if (timed_out)
            r->request.timeout_ms = (unsigned)backoff_double(r->request.timeout_ms, INT32_MAX);
        if (join_listen(&o->tls, o->listen_peer_url, r->request.cluster_id, LISTEN_MS, &r->urls))
            end += FIRST_ASK_MS;
    } while ((needs_longer || time_monotonic_ms() < end) && !component_stopping());
    return false;
}

static char *in_data_dir(const struct repair *r, const char *name)
{
    return mem_printf("%s/%s", r->options->data_dir, name);
}

/* Only the latest damaged data is kept, but an emptied directory does not displace it. */
static bool begin_repair(const struct repair *r, const char *reason, struct error **err)
{
    cleanup_free char *marker = in_data_dir(r, REPAIR_FILE), *aside = in_data_dir(r, ASIDE),
                      *member = in_data_dir(r, ASIDE "/member"),
                      *lock = in_data_dir(r, ASIDE "/member/lock");
    bool begun;
    if (!data_dir_exists(marker, &begun, err))
        return false;
    if (begun)
        return true;
    if (cluster_has_data(r->options->data_dir) &&
        !(data_dir_remove(aside, err) && data_dir_mkdir(aside, err) &&
          data_dir_mkdir(member, err) && data_dir_write(lock, "", 0, err)))
        return false;
    return data_dir_write(marker, reason, strlen(reason), err);
}

/* What is moved aside is a data directory again, which `etcd-lite restore` can read. */
static bool move_data_aside(const struct repair *r, struct error **err)
{
    static const char *const names[] = {"member/identity.json", "member/data.json",
                                        COMMIT_MARK_FILE, "member/snap", "member/raft"};
    cleanup_free char *aside = in_data_dir(r, ASIDE "/member"),
                      *kept_log = in_data_dir(r, ASIDE "/member/raft");
    bool has_aside, has_log;
    if (!data_dir_exists(aside, &has_aside, err) || !data_dir_exists(kept_log, &has_log, err))
        return false;
    bool keep = has_aside && !has_log;
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        cleanup_free char *from = in_data_dir(r, names[i]),
                          *to = mem_printf("%s/" ASIDE "/%s", r->options->data_dir, names[i]);
        if (!(keep ? data_dir_move(from, to, err) : data_dir_remove(from, err)))
            return false;
    }
    return true;
}

static bool finish_repair(const struct repair *r, struct error **err)
{
    cleanup_free char *raft = in_data_dir(r, "member/raft"), *marker = in_data_dir(r, REPAIR_FILE),
                      *aside = in_data_dir(r, ASIDE),
                      *id = mem_printf("%016" PRIx64, r->cluster->self);
    if (!move_data_aside(r, err) || !data_dir_mkdir(raft, err) || !cluster_note(r->cluster, err) ||
        !data_dir_remove(marker, err))
        return false;
    log_warn("This member was replaced, and is fetching all data from the others", "member", id,
             "damagedData", access(aside, F_OK) == 0 ? aside : "none");
    return true;
}

static bool repair_from_others(struct repair *r, const char *reason, struct error **err)
{
    const struct cluster_options *o = r->options;
    cluster_add_flag_urls(o, &r->urls);
    if (r->urls.n == 0)
        join_listen(&o->tls, o->listen_peer_url, r->request.cluster_id, LISTEN_MS, &r->urls);
    if (r->urls.n == 0 && !o->existing && !data_ids_had_peers(o->data_dir)) {
        error_setf(
            err,
            "%s; no other member is known to repair the damaged one from: check the disk, and "
            "restore a backup (etcd-lite restore)",
            reason);
        return false;
    }
    log_warn("Looking for a healthy majority to repair this member from", "reason", reason);
    int64_t search_ms = 10 * o->election_ms > SEARCH_MS ? 10 * o->election_ms : SEARCH_MS;
    if (ask_until(r, CONNECTION_LEADER, search_ms, on_listed)) {
        if (!begin_repair(r, reason, err)) {
            error_wrap(err, "%s; cannot begin the repair", reason);
            return false;
        }
        if (ask_until(r, CONNECTION_REPLACE, REPLACE_MS, on_replaced))
            return finish_repair(r, err);
    }
    if (r->answered && !r->listed)
        error_setf(err,
                   "%s; the cluster has no member with the peer URL %s: add it (etcdctl member "
                   "add), and start this member again",
                   reason, o->advertise_peer_url);
    else
        error_setf(err, "%s; no healthy majority was found: " RECOVERY_ADVICE, reason);
    return false;
}

bool repair_member(struct cluster *c, const struct cluster_options *o, const char *reason,
                   struct error **err)
{
    struct repair r = {.cluster = c,
                       .options = o,
                       .request = {.tls = &o->tls,
                                   .timeout_ms = FIRST_ASK_MS,
                                   .cluster_id = c->id,
                                   .member_id = c->self,
                                   .advertise_url = o->advertise_peer_url}};
    bool ok = repair_from_others(&r, reason, err);
    url_list_clear(&r.urls);
    return ok;
}
