/* etcd-lite: runs one member, or with `restore` makes a data directory from a backup. A start opens
 * the data directory, starts the raft thread, compares data with other members if asked to, and
 * only then serves clients. The server stops before the gateways, so that requests under way still
 * get an answer. */
#include <errno.h>
#include <fcntl.h>
#include <semaphore.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include "common/program/component.h"
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/linux/service_notify.h"
#include "common/base/text.h"
#include "common/base/timefmt.h"
#include "common/confine/confine.h"
#include "common/testing/variables.h"
#include "etcd-lite/base/no_fsync.h"
#include "etcd-lite/member/cluster.h"
#include "etcd-lite/config.h"
#include "etcd-lite/base/damage.h"
#include "etcd-lite/base/data_dir.h"
#include "etcd-lite/gateway/gateway.h"
#include "etcd-lite/member/offline.h"
#include "etcd-lite/member/repair.h"
#include "etcd-lite/member/restore.h"
#include "etcd-lite/member/test_snapshot.h"
#include "etcd-lite/network/transport.h"
#include "etcd-lite/base/data_owner.h"

#define MAX_LISTENERS 16
#define DEFAULT_QUOTA ((size_t)2 << 30)

/* Where a client URL listens, for httpd_listen(); caller frees. A Unix socket ("unix:///path") has
 * no TLS: it is only for this user's processes. */
static char *client_address(const struct config *c, const char *text, bool *tls, struct error **err)
{
    *tls = false;
    if (strncmp(text, "unix://", 7) == 0)
        return mem_strdup(text);
    struct url url;
    if (!url_parse(text, &url, err))
        return NULL;
    if (url.tls && (!c->client.files.cert_file || !c->client.files.key_file)) {
        error_setf(err, "https client URLs need --cert-file and --key-file");
        return NULL;
    }
    *tls = url.tls;
    if (strcmp(url.host, "localhost") == 0)
        strcpy(url.host, "127.0.0.1");
    return mem_printf(strchr(url.host, ':') ? "[%s]:%s" : "%s:%s", url.host, url.port);
}

/* Adds one gateway for each client URL, or for each metrics URL. */
static bool start_gateways(struct server *s, const struct config *c, bool metrics,
                           struct gateway **gateways, struct error **err)
{
    const char *list = metrics ? c->listen_metrics_urls : c->listen_client_urls;
    cleanup_free char *urls = mem_strdup(list ? list : "");
    char *save, *text;
    size_t n = 0;
    while (n < MAX_LISTENERS && gateways[n])
        n++;
    for (text = strtok_r(urls, ",", &save); text; text = strtok_r(NULL, ",", &save)) {
        bool tls;
        cleanup_free char *address = client_address(c, text, &tls, err);
        if (!address)
            return false;
        if (n == MAX_LISTENERS) {
            error_setf(err, "too many client and metrics URLs");
            return false;
        }
        struct gateway_options o = {.address = address,
                                    .tls = tls ? &c->client : NULL,
                                    .max_txn_ops = (size_t)c->max_txn_ops,
                                    .max_request = (size_t)c->max_request_bytes,
                                    .max_streams = c->max_streams,
                                    .allowed_hosts = metrics || tls || text_after(text, "unix://") ? NULL : c->allowed_hosts,
                                    .monitors_only = metrics};
        gateways[n] = gateway_start(s, &o, err);
        if (!gateways[n])
            return false;
        log_info(metrics ? "Serving metrics" : "Serving clients", "url", text, "port", log_int(gateway_port(gateways[n])));
        n++;
    }
    return true;
}

static void on_note(void *data, bool removed)
{
    struct cluster *cluster = data;
    cleanup_error struct error *e = NULL;
    cluster->joining = false;
    cluster->removed |= removed;
    if (!cluster_note(cluster, &e))
        log_error("Cannot record this member's identity", "err", error_message(e));
}

static struct cluster_options cluster_options(const struct config *c)
{
    return (struct cluster_options){.data_dir = c->data_dir,
                                    .name = c->name,
                                    .initial_cluster = c->initial_cluster,
                                    .token = c->initial_cluster_token,
                                    .advertise_peer_url = c->initial_advertise_peer_urls,
                                    .existing = strcmp(c->initial_cluster_state, "existing") == 0,
                                    .tls = c->peer,
                                    .listen_peer_url = c->listen_peer_urls,
                                    .election_ms = c->election_ms};
}

static void on_probe_done(struct server *s, struct op *op, enum kv_status status)
{
    (void)s;
    (void)status;
    sem_post(op->data);
}

/* For the watchdog: one turn of the raft thread's event loop, which needs no other member. */
static void probe_raft_thread(void *server)
{
    sem_t done;
    sem_init(&done, 0, 0);
    struct op op = {.kind = OP_CALL, .done = on_probe_done, .data = &done};
    server_submit(server, &op);
    while (sem_wait(&done) != 0 && errno == EINTR)
        continue;
    sem_destroy(&done);
}

/* Only a hint for the operator, so a disk that refuses it changes nothing. NULL removes it. */
static void record_damage(const struct config *c, const char *reason)
{
    cleanup_free char *path = mem_printf("%s/" DAMAGE_FILE, c->data_dir);
    if (reason)
        data_dir_write(path, reason, strlen(reason), NULL);
    else if (access(path, F_OK) == 0)
        data_dir_remove(path, NULL);
}

static bool open_or_repair(struct cluster *cluster, const struct config *c, const char *damage,
                           struct error **err)
{
    struct cluster_options co = cluster_options(c);
    if (!test_snapshot_restore(&co, err))
        return false;
    co.damage = damage;
    cleanup_error struct error *e = NULL;
    if (cluster_open(cluster, &co, &e))
        return true;
    if (cluster->damaged)
        record_damage(c, error_message(e));
    if (cluster->damaged && c->auto_repair)
        return repair_member(cluster, &co, error_message(e), err);
    error_setf(err, "%s%s", error_message(e), cluster->damaged ? ": " LOST_DATA_ADVICE : "");
    return false;
}

static bool run_member(const struct config *c, const char *damage, struct error **err)
{
    struct cluster cluster = {0};
    struct server *server = NULL;
    struct gateway *gateways[MAX_LISTENERS] = {0};
    char **client_urls = NULL;
    if (c->no_fsync) {
        log_warn("With --unsafe-no-fsync, a power cut destroys the data");
        no_fsync_enable();
    }
    bool ok = open_or_repair(&cluster, c, damage, err);
    if (c->auto_repair)
        damage_enable_restart();
    if (ok && cluster.removed) {
        log_warn("This member was removed from the cluster and is exiting", "advice", REMOVED_ADVICE);
        cluster_close(&cluster);
        return true;
    }
    if (ok) {
        client_urls = cluster_split(c->advertise_client_urls);
        struct server_options o = {.name = c->name,
                                   .data_dir = c->data_dir,
                                   .cluster_id = cluster.id,
                                   .member_id = cluster.self,
                                   .members = cluster.members,
                                   .n_members = cluster.n_members,
                                   .fresh = cluster.fresh,
                                   .joining = cluster.joining,
                                   .restored = cluster.restored,
                                   .auto_repair = c->auto_repair,
                                   .note = on_note,
                                   .note_data = &cluster,
                                   .listen_peer_url = c->listen_peer_urls,
                                   .advertise_peer_url = c->initial_advertise_peer_urls,
                                   .peer_discovery_file = c->peer_discovery_file,
                                   .peer_tls = c->peer,
                                   .client_urls = (const char *const *)client_urls,
                                   .heartbeat_ms = (unsigned)c->heartbeat_ms,
                                   .election_ms = (unsigned)c->election_ms,
                                   .snapshot_count = (unsigned)c->snapshot_count,
                                   .compress_from_bytes = c->compress_from_bytes,
                                   .initial_check = c->initial_check,
                                   .corrupt_check_ms = c->corrupt_check_ms,
                                   .compact_check_ms = c->compact_check ? c->compact_check_ms : 0,
                                   .watch_sink = gateway_watch_sink(),
                                   .progress_interval_ms = c->progress_interval_ms,
                                   .retention_ms = c->retention_ms,
                                   .retention_revisions = c->retention_revisions,
                                   .on_no_leader = gateway_end_leader_watches,
                                   .quota = c->quota_bytes < 0    ? 0
                                            : c->quota_bytes == 0 ? DEFAULT_QUOTA
                                                                  : (size_t)c->quota_bytes};
        server = server_start(&o, err);
        ok = server != NULL && (!cluster.fresh || cluster_note(&cluster, err)) &&
             (!server_check_initially(server) || (start_gateways(server, c, false, gateways, err) &&
                                                  start_gateways(server, c, true, gateways, err)));
    }
    if (ok) {
        record_damage(c, NULL);
        service_watchdog_set_probe(probe_raft_thread, server);
        component_wait();
        log_info("Stopping");
    }
    if (server)
        server_stop(server);
    for (size_t i = 0; i < MAX_LISTENERS; i++)
        gateway_stop(gateways[i]);
    if (server && server_failed(server) && ok) {
        error_setf(err, "this member has failed; see above");
        ok = false;
    }
    server_free(server);
    text_list_free(client_urls);
    cluster_close(&cluster);
    return ok;
}

static int run_offline(int argc, char **argv)
{
    cleanup_error struct error *e = NULL;
    bool exports = strcmp(argv[1], "export") == 0;
    if (argc != (exports ? 4 : 3))
        error_setf(&e, "usage: etcd-lite %s FILE", exports ? "export DATA-DIR" : "inspect");
    else if (exports ? offline_export(argv[2], argv[3], &e) : offline_inspect(argv[2], &e))
        return 0;
    fprintf(stderr, "%s\n", error_message(e));
    return 1;
}

int main(int argc, char **argv)
{
    if (argc > 1 && one_of(argv[1], "export,inspect"))
        return run_offline(argc, argv);
    const char *damage = damage_init(argv);
    mem_tune(MEM_BUSY);
    component_init_signals();
    struct config c;
    cleanup_error struct error *e = NULL;
    const char *backup = NULL;
    if (argc > 2 && strcmp(argv[1], "restore") == 0) {
        backup = argv[2];
        argv[2] = argv[0];
        argv += 2;
        argc -= 2;
    }
    bool ok = config_parse(argc, argv, &c, &e);
    if (ok && backup) {
        struct cluster_options co = cluster_options(&c);
        struct restore_options ro = {backup, c.skip_hash_check, c.bump_revision, 0};
        ok = restore_member(&ro, &co, &e);
    } else if (ok) {
        if (!confine_component(argv, &(struct confine_data){data_owner_set, &c.data_dir}))
            return 1;
        ok = run_member(&c, damage, &e);
    }
    if (!ok && e) {
        log_error(backup ? "Cannot restore" : "Cannot run", "err", error_message(e));
        test_report_failed_start("etcd", e);
    }
    config_clear(&c);
    return ok || !e ? 0 : 1;
}
