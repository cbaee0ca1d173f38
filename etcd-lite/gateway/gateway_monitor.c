/* What monitors and probes ask for: /version, /health, /livez, /readyz and /metrics. They are
 * answered on the HTTP thread, on client URLs and on --listen-metrics-urls. They read what the raft
 * thread has published, so they are answered also while it is busy. */
#include <inttypes.h>
#include <string.h>
#include "common/program/component.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "etcd-lite/gateway/gateway_internal.h"

#define TEXT_PLAIN   "text/plain; charset=utf-8"
#define EXCLUDES_MAX 8

static void handle_version(struct server *s, struct httpd_request *req)
{
    (void)s;
    static const char text[] = "{\"etcdserver\":\"" API_VERSION "\",\"etcdcluster\":\"3.5.0\"}";
    httpd_reply(req, 200, "application/json", text, sizeof(text) - 1);
}

static bool is_excluded(const struct httpd_request *req, const char *name)
{
    const char *values[EXCLUDES_MAX];
    size_t n = httpd_query_all(req, "exclude", values, EXCLUDES_MAX);
    for (size_t i = 0; i < n && i < EXCLUDES_MAX; i++)
        if (strcmp(values[i], name) == 0)
            return true;
    return false;
}

static bool has_alarm(struct server *s, int64_t alarm)
{
    struct state *state = server_state(s);
    pthread_rwlock_rdlock(&state->lock);
    bool raised = state_has_alarm(state, alarm);
    pthread_rwlock_unlock(&state->lock);
    return raised;
}

static void handle_health(struct server *s, struct httpd_request *req)
{
    const char *serializable = httpd_query(req, "serializable");
    bool local = serializable && strcmp(serializable, "true") == 0;
    enum kv_status trouble = local ? KV_OK : server_trouble(s);
    struct server_status status;
    server_get_status(s, &status);
    const char *reason = "";
    if (has_alarm(s, ALARM_CORRUPT) && !is_excluded(req, "CORRUPT"))
        reason = "ALARM CORRUPT";
    else if (has_alarm(s, ALARM_NOSPACE) && !is_excluded(req, "NOSPACE"))
        reason = "ALARM NOSPACE";
    else if (trouble)
        reason = trouble == KV_BEHIND      ? "RAFT BEHIND"
                 : trouble == KV_DISK_FULL ? "DISK FULL"
                                           : "DISK FAILURE";
    else if (local ? server_failed(s) : !server_ready(s))
        reason = status.leader && !status.is_leader && !local ? "RAFT BEHIND" : "RAFT NO LEADER";
    cleanup_free char *text =
        mem_printf("{\"health\":\"%s\",\"reason\":\"%s\"}", *reason ? "false" : "true", reason);
    httpd_reply(req, *reason ? 503 : 200, "application/json", text, strlen(text));
}

/* Answers /livez or /readyz, or one of their checks, such as /readyz/non_learner. */
static void handle_probe(struct server *s, struct httpd_request *req)
{
    struct server_status status;
    server_get_status(s, &status);
    enum kv_status trouble = server_trouble(s);
    const struct {
        const char *name, *failure;
    } checks[] = {
        {"serializable_read", server_failed(s) ? "the member has failed" : NULL},
        {"data_corruption", has_alarm(s, ALARM_CORRUPT) ? "alarm activated: CORRUPT" : NULL},
        {"linearizable_read", server_ready(s) ? NULL : "etcdserver: no leader"},
        {"non_learner", status.is_learner ? "not supported for learner" : NULL},
        {"replication", trouble ? kv_status_info(trouble)->message : NULL},
    };
    size_t count = text_after(httpd_path(req), "/livez") ? 1 : ARRAY_LEN(checks);
    const char *only = strchr(httpd_path(req) + 1, '/');
    cleanup_buf struct buf text = {0};
    bool failed = false;
    for (size_t i = 0; i < count; i++) {
        if (only ? strcmp(only + 1, checks[i].name) != 0 : is_excluded(req, checks[i].name))
            continue;
        failed |= checks[i].failure != NULL;
        if (checks[i].failure)
            buf_printf(&text, "[-]%s failed: %s\n", checks[i].name, checks[i].failure);
        else
            buf_printf(&text, "[+]%s ok\n", checks[i].name);
    }
    if (only && text.len == 0) {
        reply_not_found(req);
        return;
    }
    if (!failed && !httpd_query(req, "verbose"))
        buf_clear(&text);
    if (!failed)
        buf_adds(&text, "ok\n");
    httpd_reply(req, failed ? 503 : 200, TEXT_PLAIN, text.data, text.len);
}

static void gauge(struct buf *b, const char *name, const char *help, double value)
{
    buf_printf(b, "# HELP %s %s\n# TYPE %s gauge\n%s %.17g\n", name, help, name, name, value);
}

static void add_server_gauges(struct server *s, struct buf *b)
{
    struct server_status st;
    server_get_status(s, &st);
    gauge(b, "etcd_server_has_leader", "1 if this member knows a leader.", st.leader != 0);
    gauge(b, "etcd_server_is_leader", "1 if this member is the leader.", st.is_leader);
    gauge(b, "etcd_server_is_learner", "1 if this member is a learner.", st.is_learner);
    gauge(b, "etcd_server_proposals_applied_total",
          "The index of the last log entry that was applied.", (double)st.applied);
    gauge(b, "etcd_server_proposals_committed_total",
          "The index of the last log entry that was committed.", (double)st.committed);
    gauge(b, "etcd_server_proposals_pending", "Proposals that wait to be applied.",
          (double)st.pending);
    if (st.quota)
        gauge(b, "etcd_server_quota_backend_bytes", "The space quota in bytes.", (double)st.quota);
    struct response_header self = {0};
    server_fill_header(s, &self);
    buf_printf(b,
               "# HELP etcd_server_id The member's ID, as a label.\n# TYPE etcd_server_id gauge\n"
               "etcd_server_id{server_id=\"%" PRIx64 "\"} 1\n",
               (uint64_t)self.member_id);
}

static void add_data_gauges(struct state *state, struct buf *b)
{
    pthread_rwlock_rdlock(&state->lock);
    const struct mvcc *kv = state->kv;
    gauge(b, "etcd_mvcc_db_total_size_in_bytes", "Bytes that keys, values and history take.",
          (double)mvcc_bytes(kv));
    gauge(b, "etcd_mvcc_db_total_size_in_use_in_bytes",
          "The same: nothing is allocated and unused.", (double)mvcc_bytes(kv));
    gauge(b, "etcd_debugging_mvcc_keys_total", "Total number of keys.", (double)mvcc_key_count(kv));
    gauge(b, "etcd_debugging_mvcc_current_revision", "The current revision.",
          (double)mvcc_revision(kv));
    gauge(b, "etcd_debugging_mvcc_compact_revision", "The revision of the last compaction.",
          (double)mvcc_compact_revision(kv));
    gauge(b, "skiff_mvcc_history_versions", "Versions since the last compaction.",
          (double)mvcc_log_size(kv));
    gauge(b, "skiff_leases", "Leases granted and not revoked.",
          (double)lessor_count(state->leases));
    pthread_rwlock_unlock(&state->lock);
}

static void handle_metrics(struct server *s, struct httpd_request *req)
{
    cleanup_buf struct buf b = {0};
    store_metrics_init();
    metrics_render(&b);
    add_server_gauges(s, &b);
    add_data_gauges(server_state(s), &b);
    httpd_reply(req, 200, "text/plain; version=0.0.4", b.data, b.len);
}

void handle_monitor(struct server *s, struct httpd_request *req)
{
    const char *path = httpd_path(req);
    void (*handler)(struct server * s, struct httpd_request * req) = NULL;
    if (strcmp(path, "/version") == 0)
        handler = handle_version;
    else if (one_of(path, "/health,/healthz"))
        handler = handle_health;
    else if (strcmp(path, "/metrics") == 0)
        handler = handle_metrics;
    else if (one_of(path, "/livez,/readyz") || text_after(path, "/livez/") ||
             text_after(path, "/readyz/"))
        handler = handle_probe;
    if (!handler)
        reply_not_found(req);
    else if (!one_of(httpd_method(req), "GET,HEAD"))
        reply_wrong_method(req);
    else
        handler(s, req);
}
