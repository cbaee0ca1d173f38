#include "etcd-lite/base/metrics.h"
#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include "common/program/component.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"

#define CALL_LABELS     "grpc_type,grpc_service,grpc_method"
#define CALL_LABELS_MAX 160
#define STREAM_WATCH    "/etcdserverpb.Watch/Watch"
#define STREAM_LEASE    "/etcdserverpb.Lease/LeaseKeepAlive"

static const double disk_buckets[] = {0.001, 0.002, 0.004, 0.008, 0.016, 0.032, 0.064, 0.128,
                                      0.256, 0.512, 1.024, 2.048, 4.096, 8.192, 0};
static const double network_buckets[] = {0.0001, 0.0002, 0.0004, 0.0008, 0.0016, 0.0032,
                                         0.0064, 0.0128, 0.0256, 0.0512, 0.1024, 0.2048,
                                         0.4096, 0.8192, 1.6384, 3.2768, 0};
static const double call_buckets[] = {0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 0};

static const struct definition {
    const char *name, *help, *labels;
    const double *buckets; /* NULL for a counter */
} definitions[STORE_METRIC_COUNT] = {
    [STORE_LEADER_CHANGES] = {"etcd_server_leader_changes_seen_total",
                              "Times that this member learned of a new leader.", "", NULL},
    [STORE_PROPOSALS_FAILED] = {"etcd_server_proposals_failed_total",
                                "Proposals that were given up without being applied.", "", NULL},
    [STORE_LOG_SYNC_SECONDS] = {"etcd_disk_wal_fsync_duration_seconds",
                                "Time until an append to the log is on disk.", "", disk_buckets},
    [STORE_SNAPSHOT_SYNC_SECONDS] = {"etcd_disk_backend_commit_duration_seconds",
                                     "Time to sync and rename a snapshot file.", "", disk_buckets},
    [STORE_CLIENT_RECEIVED_BYTES] = {"etcd_network_client_grpc_received_bytes_total",
                                     "Bytes of requests from clients.", "", NULL},
    [STORE_CLIENT_SENT_BYTES] = {"etcd_network_client_grpc_sent_bytes_total",
                                 "Bytes of responses to clients.", "", NULL},
    [STORE_PEER_RECEIVED_BYTES] = {"etcd_network_peer_received_bytes_total",
                                   "Bytes of messages from other members.", "From", NULL},
    [STORE_PEER_SENT_BYTES] = {"etcd_network_peer_sent_bytes_total",
                               "Bytes of messages to other members.", "To", NULL},
    [STORE_PEER_SEND_FAILURES] = {"etcd_network_peer_sent_failures_total",
                                  "Messages to other members that could not be sent.", "To", NULL},
    [STORE_PEER_ROUND_TRIP_SECONDS] = {"etcd_network_peer_round_trip_time_seconds",
                                       "Round-trip time to other members.", "To", network_buckets},
    [STORE_CALLS_STARTED] = {"grpc_server_started_total", "Calls that have started.", CALL_LABELS,
                             NULL},
    [STORE_CALLS_HANDLED] = {"grpc_server_handled_total", "Calls that have ended, by status.",
                             CALL_LABELS ",grpc_code", NULL},
    [STORE_CALL_SECONDS] = {"grpc_server_handling_seconds", "Time from a call's start to its end.",
                            CALL_LABELS, call_buckets},
};

static struct metric *metrics[STORE_METRIC_COUNT];

/* Writes the values of CALL_LABELS, and returns their end. */
static char *call_labels(const char *path, enum call_type type, char out[CALL_LABELS_MAX])
{
    static const char *const types[] = {[CALL_UNARY] = "unary\x1f",
                                        [CALL_SERVER_STREAM] = "server_stream\x1f",
                                        [CALL_BIDI_STREAM] = "bidi_stream\x1f"};
    char *end = stpcpy(stpcpy(out, types[type]), path + 1);
    *strchr(out, '/') = '\x1f';
    return end;
}

static void register_metrics(void)
{
    for (size_t i = 0; i < STORE_METRIC_COUNT; i++) {
        const struct definition *d = &definitions[i];
        metrics[i] = metric_new(d->buckets ? METRIC_HISTOGRAM : METRIC_COUNTER, d->name, d->help,
                                d->labels, d->buckets);
    }
    /* Dashboards subtract ended streams from started ones, which needs both series. */
    static const char *const streams[] = {STREAM_WATCH, STREAM_LEASE};
    for (size_t i = 0; i < ARRAY_LEN(streams); i++) {
        char labels[CALL_LABELS_MAX];
        char *end = call_labels(streams[i], CALL_BIDI_STREAM, labels);
        metric_add(metrics[STORE_CALLS_STARTED], labels, 0);
        stpcpy(end, "\x1fOK");
        metric_add(metrics[STORE_CALLS_HANDLED], labels, 0);
    }
}

void store_metrics_init(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, register_metrics);
}

static void record(enum store_metric metric, const char *labels, double value)
{
    store_metrics_init();
    if (definitions[metric].buckets)
        metric_observe(metrics[metric], labels, value);
    else
        metric_add(metrics[metric], labels, value);
}

void store_metric_record(enum store_metric metric, double value)
{
    record(metric, "", value);
}

void store_metric_record_peer(enum store_metric metric, uint64_t member, double value)
{
    char id[20];
    snprintf(id, sizeof(id), "%" PRIx64, member);
    record(metric, id, value);
}

static double seconds_since(int64_t began_us)
{
    return (double)(time_monotonic_us() - began_us) / 1e6;
}

void store_metric_record_since(enum store_metric metric, int64_t began_us)
{
    record(metric, "", seconds_since(began_us));
}

struct call_metric call_metric_begin(const char *path, enum call_type type)
{
    if (!path)
        return (struct call_metric){0};
    char labels[CALL_LABELS_MAX];
    call_labels(path, type, labels);
    record(STORE_CALLS_STARTED, labels, 1);
    return (struct call_metric){path, type, time_monotonic_us()};
}

void call_metric_end(struct call_metric *call, int grpc_code)
{
    static const char *const codes[] = {
        "OK",       "Canceled",       "Unknown",          "InvalidArgument",   "DeadlineExceeded",
        "NotFound", "AlreadyExists",  "PermissionDenied", "ResourceExhausted", "FailedPrecondition",
        "Aborted",  "OutOfRange",     "Unimplemented",    "Internal",          "Unavailable",
        "DataLoss", "Unauthenticated"};
    if (!call->path)
        return;
    char labels[CALL_LABELS_MAX];
    char *end = call_labels(call->path, call->type, labels);
    record(STORE_CALL_SECONDS, labels, seconds_since(call->began_us));
    *end = '\x1f';
    stpcpy(end + 1, (size_t)grpc_code < ARRAY_LEN(codes) ? codes[grpc_code] : "Unknown");
    record(STORE_CALLS_HANDLED, labels, 1);
    call->path = NULL;
}
