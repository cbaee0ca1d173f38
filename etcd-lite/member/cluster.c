/* Opens and locks the data directory, and settles the cluster's and the member's ID, which are kept
 * in member/identity.json. All of it happens before raft starts, and may block while other members
 * are asked (join.c). A member that has run before and comes without its data is reported as
 * damaged: it has forgotten its votes. */
#include "etcd-lite/member/cluster.h"
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>
#include "common/base/backoff.h"
#include "common/base/buf.h"
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "common/base/text.h"
#include "common/base/timefmt.h"
#include "common/linux/service_notify.h"
#include "common/program/component.h"
#include "etcd-lite/base/no_fsync.h"
#include "etcd-lite/disk/commit_mark.h"
#include "etcd-lite/base/damage.h"
#include "etcd-lite/base/data_dir.h"
#include "etcd-lite/kv/members.h"

#define LOCK_WAIT_MS 10000 /* then the service manager tries again */
/* These two delay a start, so they are short. What they miss on a slow network is found when the
 * members connect, by their cluster IDs and data IDs (member_data.c). */
#define ASK_MS        500
#define CALLERS_MS    150   /* a leader calls a member that it misses every 50 ms */
#define JOIN_MS       10000 /* for members that answer to learn that this one was added */
#define JOIN_ASK_MS   30000 /* the longest wait for one answer */
#define JOIN_RETRY_MS 250
#define UNFINISHED    "restoring"

char **cluster_split(const char *list)
{
    size_t n = 1;
    for (const char *p = list; *p; p++)
        n += *p == ',';
    char **out = mem_alloc((n + 1) * sizeof(char *));
    n = 0;
    for (const char *p = list; *p;) {
        size_t len = strcspn(p, ",");
        if (len)
            out[n++] = mem_strndup(p, len);
        p += len + (p[len] == ',');
    }
    return out;
}

static int by_id(const void *a, const void *b)
{
    const struct cluster_member *x = a, *y = b;
    return (x->id > y->id) - (x->id < y->id);
}

/* Ids follow from the token and the URLs, so that all members find the same without talking. */
static bool parse_members(struct cluster *c, const char *name, const char *initial_cluster,
                          const char *token, const char *advertise, struct error **err)
{
    char **items = cluster_split(initial_cluster);
    bool ok = true;
    for (char **p = items; *p && ok; p++) {
        char *eq = strchr(*p, '=');
        if (!eq || c->n_members == MEMBERS_MAX) {
            if (eq)
                error_setf(err, "--initial-cluster: too many members (at most %d)", MEMBERS_MAX);
            else
                error_setf(err, "--initial-cluster: \"%s\" is not name=URL", *p);
            ok = false;
            break;
        }
        c->members = mem_realloc(c->members, (c->n_members + 1) * sizeof(*c->members));
        struct cluster_member *m = &c->members[c->n_members++];
        m->name = mem_strndup(*p, (size_t)(eq - *p));
        m->peer_url = mem_strdup(eq + 1);
        cleanup_free char *seed = mem_printf("%s %s", token, m->peer_url);
        m->id = members_digest(seed, 0);
        for (size_t i = 0; i + 1 < c->n_members && ok; i++)
            if (c->members[i].id == m->id || strcmp(c->members[i].name, m->name) == 0) {
                error_setf(err, "--initial-cluster names a member or URL twice: %s", *p);
                ok = false;
            }
        if (strcmp(m->name, name) != 0)
            continue;
        c->self = m->id;
        if (ok && strcmp(m->peer_url, advertise) != 0) {
            error_setf(err, "--initial-cluster has %s=%s, but --initial-advertise-peer-urls is %s",
                       name, m->peer_url, advertise);
            ok = false;
        }
    }
    text_list_free(items);
    if (ok && !c->self) {
        error_setf(err, "--initial-cluster has no member named \"%s\"", name);
        ok = false;
    }
    if (!ok)
        return false;
    array_sort(c->members, c->n_members, sizeof(*c->members), by_id);
    cleanup_buf struct buf seed = {0};
    for (size_t i = 0; i < c->n_members; i++)
        buf_printf(&seed, "%016" PRIx64, c->members[i].id);
    c->id = members_digest(seed.data, 1);
    return true;
}

static bool make_dirs(const char *data_dir, struct error **err)
{
    cleanup_free char *path = mem_strdup(data_dir);
    for (char *p = path + 1; *p; p++)
        if (*p == '/') {
            *p = '\0';
            if (!data_dir_mkdir(path, err))
                return false;
            *p = '/';
        }
    cleanup_free char *member = mem_printf("%s/member", data_dir),
                      *raft = mem_printf("%s/member/raft", data_dir);
    return data_dir_mkdir(data_dir, err) && data_dir_mkdir(member, err) && data_dir_mkdir(raft, err);
}

/* --- asking members that run --- */
static char **other_urls(const struct cluster *c, const char *own)
{
    char **urls = mem_alloc((c->n_members + 1) * sizeof(char *));
    size_t n = 0;
    for (size_t i = 0; i < c->n_members; i++)
        if (strcmp(c->members[i].peer_url, own) != 0)
            urls[n++] = c->members[i].peer_url;
    return urls;
}

void cluster_add_flag_urls(const struct cluster_options *o, struct url_list *urls)
{
    char **items = cluster_split(o->initial_cluster);
    for (char **p = items; *p; p++) {
        const char *url = strchr(*p, '=');
        if (url && strcmp(url + 1, o->advertise_peer_url) != 0)
            url_list_add(urls, url + 1, strlen(url + 1));
    }
    text_list_free(items);
}

static const struct member *find_member(const struct member_list_response *answer, uint64_t id)
{
    const struct member *m = answer->members.items;
    for (size_t i = 0; i < answer->members.n; i++)
        if ((uint64_t)m[i].id == id)
            return &m[i];
    return NULL;
}

struct judgement {
    struct cluster *c;
    const char *own_url;
    bool same, other, answered, started;
};

/* Does the data directory belong to the cluster that runs where the flags say? */
static bool on_compare(void *userdata, const struct member_list_response *answer)
{
    struct judgement *j = userdata;
    j->same |= (uint64_t)answer->header->cluster_id == j->c->id;
    j->other |= !j->same;
    return j->same;
}

/* Has a member that is to start a new cluster done so before? Then its votes are lost with its
 * data. */
static bool on_new(void *userdata, const struct member_list_response *answer)
{
    struct judgement *j = userdata;
    if ((uint64_t)answer->header->cluster_id != j->c->id)
        return false;
    const struct member *self = find_member(answer, j->c->self);
    /* Another ID at our URL is what an earlier replacement has left. */
    j->started |= self ? self->client_urls.n > 0 : join_find_member(answer, j->own_url) != NULL;
    return j->started || self != NULL;
}

static void clear_members(struct cluster *c)
{
    for (size_t i = 0; i < c->n_members; i++) {
        free(c->members[i].name);
        free(c->members[i].peer_url);
    }
    free(c->members);
    c->members = NULL;
    c->n_members = 0;
}

void cluster_adopt(struct cluster *c, const struct member_list_response *answer,
                   const struct member *self)
{
    const struct member *m = answer->members.items;
    clear_members(c);
    free(c->token);
    *c = (struct cluster){.id = (uint64_t)answer->header->cluster_id,
                          .self = (uint64_t)self->id,
                          .joining = true,
                          .identity_file = c->identity_file,
                          .lock_fd = c->lock_fd};
    c->members = mem_alloc((answer->members.n + 1) * sizeof(*c->members));
    for (size_t i = 0; i < answer->members.n; i++) {
        const struct bytes *url = m[i].peer_urls.items;
        if (m[i].peer_urls.n)
            c->members[c->n_members++] = (struct cluster_member){
                (uint64_t)m[i].id, mem_strndup(m[i].name.n ? m[i].name.p : "", m[i].name.n),
                mem_strndup(url->p, url->n)};
    }
}

/* Who are we in the cluster that is to be joined? */
static bool on_join(void *userdata, const struct member_list_response *answer)
{
    struct judgement *j = userdata;
    const struct member *self = join_find_member(answer, j->own_url);
    j->answered = true;
    if (!self)
        return false;
    j->started = self->client_urls.n > 0;
    cluster_adopt(j->c, answer, self);
    return true;
}

static bool join(struct cluster *c, const struct cluster_options *o, struct error **err)
{
    struct url_list urls = {0};
    cluster_add_flag_urls(o, &urls);
    struct judgement j = {c, o->advertise_peer_url, false, false, false, false};
    bool found = false, asked = true;
    cleanup_error struct error *e = NULL;
    /* On a slow machine or link, the TLS handshake alone takes longer than the first attempts wait. */
    unsigned timeout_ms = JOIN_RETRY_MS * 4;
    for (int64_t end = time_monotonic_ms() + JOIN_MS; !found && asked && !component_stopping();) {
        int64_t began = time_monotonic_ms();
        if (began >= end) {
            if (j.answered)
                break;
            log_warn("Waiting for a member to answer at the peer URLs in --initial-cluster");
            service_notify_ready("Waiting for the other members"); /* the boot must go on */
            end = began + JOIN_MS;
        }
        found = join_ask(&o->tls, urls.urls, timeout_ms, on_join, &j, &e);
        timeout_ms = (unsigned)backoff_double(timeout_ms, JOIN_ASK_MS);
        asked = !e;
        if (!found)
            join_listen(&o->tls, o->listen_peer_url, 0, JOIN_RETRY_MS, &urls);
    }
    url_list_clear(&urls);
    if (e) {
        error_move(err, e);
        e = NULL;
        return false;
    }
    if (!found && j.answered)
        error_setf(
            err,
            "the cluster has no member with the peer URL %s: add it first (etcdctl member add "
            "%s --peer-urls=%s)",
            o->advertise_peer_url, o->name, o->advertise_peer_url);
    else if (!found)
        error_setf(err, "cannot get the member list: no member answers at the peer URLs in "
                        "--initial-cluster");
    else if (j.started)
        error_setf(err,
                   "member %016" PRIx64
                   " of the cluster has been started before, and its data is not in %s",
                   c->self, o->data_dir);
    c->damaged = found && j.started;
    return found && !j.started;
}

/* --- with and without a data directory --- */
static bool read_identity(struct cluster *c, struct error **err)
{
    cleanup_buf struct buf text = {0};
    struct error *e = NULL;
    bool read = buf_read_file(&text, c->identity_file, &e);
    c->damaged = read || damage_is_cause(e);
    if (!read) {
        error_move(err, e);
        return false;
    }
    cleanup_json cJSON *json = json_parse(text.data, text.len, err);
    if (!json) {
        error_wrap(err, "%s is damaged", c->identity_file);
        return false;
    }
    c->id = strtoull(json_str_or(json, "clusterID", "0"), NULL, 16);
    c->self = strtoull(json_str_or(json, "memberID", "0"), NULL, 16);
    c->token = mem_strdup(json_str_or(json, "token", ""));
    c->removed = cJSON_IsTrue(cJSON_GetObjectItemCaseSensitive(json, "removed"));
    c->joining = cJSON_IsTrue(cJSON_GetObjectItemCaseSensitive(json, "joining"));
    c->restored = cJSON_IsTrue(cJSON_GetObjectItemCaseSensitive(json, "restored"));
    c->damaged = !c->id || !c->self;
    if (c->damaged)
        error_setf(err, "%s is damaged", c->identity_file);
    return !c->damaged;
}

uint64_t cluster_member_of(const char *data_dir)
{
    cleanup_free char *path = mem_printf("%s/member/identity.json", data_dir);
    struct cluster c = {.identity_file = path};
    read_identity(&c, NULL);
    free(c.token);
    return c.self;
}

static bool check_identity(struct cluster *c, const struct cluster_options *o, struct error **err)
{
    if (c->removed)
        return true;
    struct cluster flags = {.lock_fd = -1};
    cleanup_error struct error *unfit = NULL;
    bool ok =
        parse_members(&flags, o->name, o->initial_cluster, o->token, o->advertise_peer_url, &unfit);
    if (ok && flags.id == c->id && flags.self == c->self) {
        c->members = flags.members;
        c->n_members = flags.n_members;
        return true;
    }
    /* The membership may have changed since the flags were written: then they are stale. */
    bool other = *c->token && !o->existing && strcmp(c->token, o->token) != 0;
    if (!other) {
        char **urls = other_urls(&flags, o->advertise_peer_url);
        struct judgement j = {c, o->advertise_peer_url, false, false, false, false};
        join_ask(&o->tls, urls, ASK_MS, on_compare, &j, NULL);
        other = j.other && !j.same;
        free(urls);
    }
    if (other)
        error_setf(
            err,
            "cluster ID mismatch: the data directory %s belongs to member %016" PRIx64
            " of cluster %016" PRIx64 ", but by the flags this is member %016" PRIx64
            " (%s) of another cluster: refusing to start with another cluster's data; give the "
            "data directory and the --initial-cluster-token that belong together, or, to join "
            "that cluster, start with an empty data directory after `etcdctl member add`",
            o->data_dir, c->self, c->id, flags.self, o->name);
    else
        log_info("The data directory already belongs to a cluster: ignoring --initial-cluster");
    clear_members(&flags);
    return !other;
}

static bool check_new(struct cluster *c, const struct cluster_options *o, struct error **err)
{
    char **urls = other_urls(c, o->advertise_peer_url);
    struct judgement j = {c, o->advertise_peer_url, false, false, false, false};
    cleanup_error struct error *e = NULL;
    join_ask(&o->tls, urls, ASK_MS, on_new, &j, &e);
    free(urls);
    /* The first member of a cluster that has grown names only itself, but the others call it.
     * A store for tests does not wait for that. */
    struct url_list callers = {0};
    if (c->n_members == 1 && !no_fsync_enabled())
        j.started = join_listen(&o->tls, o->listen_peer_url, c->id, CALLERS_MS, &callers);
    url_list_clear(&callers);
    c->damaged = j.started;
    if (e)
        error_move(err, e);
    else if (j.started)
        error_setf(err, "member %s has already been bootstrapped, and its data is not in %s",
                   o->name, o->data_dir);
    bool ok = !e && !j.started;
    e = NULL;
    return ok;
}

/* A directory that cannot be read may hold anything. */
static bool is_empty(const char *dir)
{
    DIR *d = opendir(dir);
    if (!d)
        return errno == ENOENT || errno == ENOTDIR;
    bool empty = true;
    errno = 0;
    for (struct dirent *e; (e = readdir(d));)
        empty &= e->d_name[0] == '.';
    empty &= errno == 0;
    closedir(d);
    return empty;
}

bool cluster_has_data(const char *data_dir)
{
    cleanup_free char *raft = mem_printf("%s/member/raft", data_dir),
                      *snap = mem_printf("%s/member/snap", data_dir);
    return !is_empty(raft) || !is_empty(snap);
}

/* A process that was killed may still be on its way out. */
static bool take_lock(int fd)
{
    for (int64_t give_up = time_monotonic_ms() + LOCK_WAIT_MS; flock(fd, LOCK_EX | LOCK_NB) < 0;
         time_sleep_ms(5))
        if (errno != EWOULDBLOCK || time_monotonic_ms() > give_up)
            return false;
    return true;
}

static bool open_dir(struct cluster *c, const struct cluster_options *o, struct error **err)
{
    *c = (struct cluster){.lock_fd = -1};
    if (!make_dirs(o->data_dir, err))
        return false;
    cleanup_free char *lock = mem_printf("%s/member/lock", o->data_dir);
    c->lock_fd = open(lock, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (c->lock_fd < 0 || !take_lock(c->lock_fd)) {
        error_set_errno(err, errno,
                        "cannot lock the data directory %s (does another member run on it?)",
                        o->data_dir);
        return false;
    }
    c->identity_file = mem_printf("%s/member/identity.json", o->data_dir);
    return true;
}

bool cluster_create(struct cluster *c, const struct cluster_options *o, struct error **err)
{
    cleanup_free char *raft = mem_printf("%s/member/raft", o->data_dir);
    if (!open_dir(c, o, err) ||
        !parse_members(c, o->name, o->initial_cluster, o->token, o->advertise_peer_url, err))
        return false;
    bool known;
    if (!data_dir_exists(c->identity_file, &known, err))
        return false;
    if (known || !is_empty(raft)) {
        error_setf(err,
                   "the data directory %s already holds a member's data: choose another directory, or remove it",
                   o->data_dir);
        return false;
    }
    c->fresh = c->restored = true;
    c->token = mem_strdup(o->token);
    cleanup_free char *mark = mem_printf("%s/member/" UNFINISHED, o->data_dir);
    cleanup_free char *committed = mem_printf("%s/" COMMIT_MARK_FILE, o->data_dir),
                      *repairing = mem_printf("%s/" REPAIR_FILE, o->data_dir);
    return data_dir_write(mark, "", 0, err) && data_dir_remove(committed, err) &&
           data_dir_remove(repairing, err);
}

bool cluster_created(struct cluster *c, const struct cluster_options *o, struct error **err)
{
    cleanup_free char *mark = mem_printf("%s/member/" UNFINISHED, o->data_dir);
    return cluster_note(c, err) && data_dir_remove(mark, err);
}

/* etcd keeps its log in member/wal and its data in member/snap/db. */
static bool is_etcds(const struct cluster_options *o, struct error **err)
{
    const char *dir = o->data_dir;
    cleanup_free char *log = mem_printf("%s/member/wal", dir);
    cleanup_free char *db = mem_printf("%s/member/snap/db", dir);
    cleanup_free char *ours = mem_printf("%s/member/identity.json", dir);
    if ((access(log, F_OK) < 0 && access(db, F_OK) < 0) || access(ours, F_OK) == 0)
        return false;
    error_setf(err,
               "the data directory %s is etcd's. To take its data over, stop etcd, then run: mv %s "
               "%s.etcd && etcd-lite restore %s.etcd/member/snap/db --skip-hash-check --name %s "
               "--data-dir %s --initial-cluster %s --initial-cluster-token %s "
               "--initial-advertise-peer-urls %s (of several members: on each, with a copy of one "
               "member's file)",
               dir, dir, dir, dir, o->name, dir, o->initial_cluster, o->token,
               o->advertise_peer_url);
    return true;
}

/* For a repair: the IDs in the data directory, else those of a new cluster's flags, else none. */
static void recall_identity(struct cluster *c, const struct cluster_options *o)
{
    if (!read_identity(c, NULL) &&
        (o->existing ||
         !parse_members(c, o->name, o->initial_cluster, o->token, o->advertise_peer_url, NULL)))
        c->id = c->self = 0;
    c->damaged = true;
}

static void report_known_damage(const struct cluster_options *o, const char *marker,
                                struct error **err)
{
    cleanup_buf struct buf reason = {0};
    error_setf(err, "%s",
               o->damage                              ? o->damage
               : buf_read_file(&reason, marker, NULL) ? buf_str(&reason)
                                                      : "a repair was interrupted");
}

bool cluster_open(struct cluster *c, const struct cluster_options *o, struct error **err)
{
    *c = (struct cluster){.lock_fd = -1};
    if (is_etcds(o, err) || !open_dir(c, o, err))
        return false;
    cleanup_free char *mark = mem_printf("%s/member/" UNFINISHED, o->data_dir);
    cleanup_free char *marker = mem_printf("%s/" REPAIR_FILE, o->data_dir);
    bool restoring, repairing, known;
    if (!data_dir_exists(mark, &restoring, err) || !data_dir_exists(marker, &repairing, err) ||
        !data_dir_exists(c->identity_file, &known, err))
        return false;
    if (restoring) {
        error_setf(err,
                   "%s was being restored from a backup, and that was not finished: remove it, and "
                   "restore again",
                   o->data_dir);
        return false;
    }
    if (o->damage || repairing)
        report_known_damage(o, marker, err);
    if (o->damage || repairing || (known && !read_identity(c, err) && c->damaged)) {
        recall_identity(c, o);
        return false;
    }
    if (known)
        return c->self && check_identity(c, o, err);
    if (!parse_members(c, o->name, o->initial_cluster, o->token, o->advertise_peer_url, err))
        return false;
    c->fresh = !o->existing;
    c->joining = o->existing;
    if (o->existing)
        return join(c, o, err) && cluster_note(c, err);
    c->token = mem_strdup(o->token);
    return check_new(c, o, err);
}

bool cluster_note(struct cluster *c, struct error **err)
{
    cleanup_buf struct buf text = {0};
    buf_printf(&text, "{\"clusterID\":\"%016" PRIx64 "\",\"memberID\":\"%016" PRIx64 "\"", c->id,
               c->self);
    if (c->token && *c->token) {
        buf_adds(&text, ",\"token\":");
        json_print_string(c->token, strlen(c->token), &text);
    }
    buf_printf(&text, "%s%s%s}\n", c->joining ? ",\"joining\":true" : "",
               c->restored ? ",\"restored\":true" : "",
               c->removed ? ",\"removed\":true" : "");
    return data_dir_write(c->identity_file, text.data, text.len, err);
}

void cluster_close(struct cluster *c)
{
    clear_members(c);
    free(c->identity_file);
    free(c->token);
    if (c->lock_fd >= 0)
        close(c->lock_fd);
    *c = (struct cluster){.lock_fd = -1};
}
