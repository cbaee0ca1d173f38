/* The metrics that etcd's alerts and dashboards read, under etcd's names. All functions may be
 * called from any thread. Gauges of the store's state are in gateway_monitor.c. */
#pragma once
#include <stdint.h>

enum store_metric {
    STORE_LEADER_CHANGES,
    STORE_PROPOSALS_FAILED,
    STORE_LOG_SYNC_SECONDS,
    STORE_SNAPSHOT_SYNC_SECONDS,
    STORE_CLIENT_RECEIVED_BYTES,
    STORE_CLIENT_SENT_BYTES,
    /* These have a member's ID as their label. */
    STORE_PEER_RECEIVED_BYTES,
    STORE_PEER_SENT_BYTES,
    STORE_PEER_SEND_FAILURES,
    STORE_PEER_ROUND_TRIP_SECONDS,
    /* These are recorded through struct call_metric. */
    STORE_CALLS_STARTED,
    STORE_CALLS_HANDLED,
    STORE_CALL_SECONDS,
    STORE_METRIC_COUNT
};
/* Registers the metrics, so that they are listed before their first value. */
void store_metrics_init(void);
/* Adds to a counter, or observes a value in a histogram. */
void store_metric_record(enum store_metric metric, double value);
void store_metric_record_peer(enum store_metric metric, uint64_t member, double value);
/* Observes the time since time_monotonic_us() returned began_us. */
void store_metric_record_since(enum store_metric metric, int64_t began_us);

enum call_type { CALL_UNARY, CALL_SERVER_STREAM, CALL_BIDI_STREAM };
/* One client call. Calls through the JSON gateway count under their gRPC method, as in etcd. */
struct call_metric {
    const char *path; /* static, such as "/etcdserverpb.KV/Range"; NULL if it is not counted */
    enum call_type type;
    int64_t began_us;
};
enum { CALL_CANCELED = 1 }; /* the gRPC code of a call whose client has left */
struct call_metric call_metric_begin(const char *path, enum call_type type);
/* Does nothing if the call has already ended. */
void call_metric_end(struct call_metric *call, int grpc_code);
