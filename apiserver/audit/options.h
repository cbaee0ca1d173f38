/* The --audit-* flags. Strings are NULL when not given, and live as long as the process. */
#pragma once
#include "common/component.h"

struct audit_backend_options {
    char *mode, *version, *throttle_qps;
    int64_t buffer_size, max_size, max_wait_ms, throttle_burst;
    int64_t max_batch_bytes, max_event_bytes;
    bool throttle, truncate;
};

struct audit_options {
    char *policy_file;
    char *log_path, *log_format;
    int64_t log_max_days, log_max_backups, log_max_megabytes;
    bool log_compress;
    char *webhook_file;
    int64_t webhook_backoff_ms;
    struct audit_backend_options log, webhook;
};
extern const struct audit_options audit_default_options;

/* Rows for a table of flags; name is "log" or "webhook". */
/* clang-format off */
#define AUDIT_BACKEND_FLAGS(name, o)                                                               \
    {"audit-" name "-mode", FLAG_STRING, &(o).mode, "batch, blocking or blocking-strict"},         \
    {"audit-" name "-version", FLAG_STRING, &(o).version, "of the events: audit.k8s.io/v1"},       \
    {"audit-" name "-batch-buffer-size", FLAG_INT, &(o).buffer_size, "events that may wait"},      \
    {"audit-" name "-batch-max-size", FLAG_INT, &(o).max_size, "events in a batch"},               \
    {"audit-" name "-batch-max-wait", FLAG_DURATION_MS, &(o).max_wait_ms, "for a batch to fill"},  \
    {"audit-" name "-batch-throttle-enable", FLAG_BOOL, &(o).throttle, "limit the batches' rate"}, \
    {"audit-" name "-batch-throttle-qps", FLAG_STRING, &(o).throttle_qps, "batches a second"},     \
    {"audit-" name "-batch-throttle-burst", FLAG_INT, &(o).throttle_burst, "batches in a burst"},  \
    {"audit-" name "-truncate-enabled", FLAG_BOOL, &(o).truncate, "drop bodies of long events"},   \
    {"audit-" name "-truncate-max-batch-size", FLAG_INT, &(o).max_batch_bytes, "in bytes"},        \
    {"audit-" name "-truncate-max-event-size", FLAG_INT, &(o).max_event_bytes, "in bytes"}
#define AUDIT_FLAGS(o)                                                                             \
    {"audit-policy-file", FLAG_STRING, &(o).policy_file, "Policy: which requests are audited"},    \
    {"audit-log-path", FLAG_STRING, &(o).log_path, "file for audit events; -: standard output"},   \
    {"audit-log-format", FLAG_STRING, &(o).log_format, "json or legacy"},                          \
    {"audit-log-maxsize", FLAG_INT, &(o).log_max_megabytes,                                        \
     "megabytes before rotation; 0: never"},                                                       \
    {"audit-log-maxage", FLAG_INT, &(o).log_max_days, "days to keep old files; 0: for ever"},      \
    {"audit-log-maxbackup", FLAG_INT, &(o).log_max_backups, "old files to keep; 0: all"},          \
    {"audit-log-compress", FLAG_BOOL, &(o).log_compress, "gzip old files"},                        \
    {"audit-webhook-config-file", FLAG_STRING, &(o).webhook_file,                                  \
     "kubeconfig of a webhook for audit events"},                                                  \
    {"audit-webhook-initial-backoff", FLAG_DURATION_MS, &(o).webhook_backoff_ms,                   \
     "pause before a batch is sent again"},                                                        \
    AUDIT_BACKEND_FLAGS("log", (o).log),                                                           \
    AUDIT_BACKEND_FLAGS("webhook", (o).webhook)
/* clang-format on */
