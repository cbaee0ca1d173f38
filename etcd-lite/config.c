/* etcd-lite's flags, under etcd's names; `etcd-lite restore` uses the same table. The command line
 * is read first, then the environment; then the defaults that follow from other flags are filled
 * in, and limits are checked. URLs are parsed where they are used. */
#include "etcd-lite/config.h"
#include <stdlib.h>
#include <string.h>
#include "common/component.h"
#include "common/mem.h"

#define TLS_PRIORITIES "NORMAL:-VERS-ALL:+VERS-TLS1.3:+VERS-TLS1.2"

static void describe_tls(struct config *c)
{
    c->client = (struct client_tls){.files = {.cert_file = c->cert_file,
                                              .key_file = c->key_file,
                                              .ca_file = c->trusted_ca_file,
                                              .crl_file = c->client_crl_file,
                                              .system_trust = c->client_cert_auth,
                                              .priorities = TLS_PRIORITIES},
                                    .required = c->client_cert_auth,
                                    .allowed = {.hostnames = c->client_allowed_hostname}};
    c->peer = (struct member_tls){
        .files = {.cert_file = c->peer_cert_file,
                  .key_file = c->peer_key_file,
                  .ca_file = c->peer_trusted_ca_file,
                  .crl_file = c->peer_crl_file,
                  .system_trust = true,
                  .priorities = TLS_PRIORITIES},
        .allowed = {.common_names = c->peer_allowed_cn, .hostnames = c->peer_allowed_hostname}};
}

bool config_parse(int argc, char **argv, struct config *c, struct error **err)
{
    *c = (struct config){.name = mem_strdup("default"),
                         .listen_client_urls = mem_strdup("http://127.0.0.1:2379"),
                         .listen_peer_urls = mem_strdup("http://127.0.0.1:2380"),
                         .initial_cluster_state = mem_strdup("new"),
                         .initial_cluster_token = mem_strdup("etcd-cluster"),
                         .heartbeat_ms = 100,
                         .election_ms = 500,
                         .max_request_bytes = 1536 * 1024,
                         .compact_check = true,
                         .compact_check_ms = 60000};
    const struct flag flags[] = {
        {"name", FLAG_STRING, &c->name, "this member's name in --initial-cluster"},
        {"data-dir", FLAG_STRING, &c->data_dir,
         "where the log and snapshots are kept (default <name>.etcd)"},
        {"listen-client-urls", FLAG_STRING, &c->listen_client_urls, "where clients connect to"},
        {"advertise-client-urls", FLAG_STRING, &c->advertise_client_urls,
         "what clients are told (default: where it listens)"},
        {"listen-peer-urls", FLAG_STRING, &c->listen_peer_urls, "where other members connect to"},
        {"initial-advertise-peer-urls", FLAG_STRING, &c->initial_advertise_peer_urls,
         "what other members are told (default: where it listens)"},
        {"initial-cluster", FLAG_STRING, &c->initial_cluster,
         "name=peer-URL of each member of a new cluster, comma-separated"},
        {"initial-cluster-state", FLAG_STRING, &c->initial_cluster_state,
         "\"new\" or \"existing\""},
        {"initial-cluster-token", FLAG_STRING, &c->initial_cluster_token,
         "tells apart clusters of the same members"},
        {"cert-file", FLAG_STRING, &c->cert_file, "server certificate for clients (PEM)"},
        {"key-file", FLAG_STRING, &c->key_file, "its key"},
        {"trusted-ca-file", FLAG_STRING, &c->trusted_ca_file,
         "CA of clients' certificates, without which nobody gets in then"},
        {"client-cert-auth", FLAG_BOOL, &c->client_cert_auth,
         "clients must show a certificate (without --trusted-ca-file: of an authority that the "
         "system trusts)"},
        {"client-crl-file", FLAG_STRING, &c->client_crl_file,
         "clients' certificates that are revoked"},
        {"client-cert-allowed-hostname", FLAG_STRING, &c->client_allowed_hostname,
         "clients' certificates must be good for one of these names, comma-separated"},
        {"peer-cert-file", FLAG_STRING, &c->peer_cert_file,
         "certificate between members (server and client)"},
        {"peer-key-file", FLAG_STRING, &c->peer_key_file, "its key"},
        {"peer-trusted-ca-file", FLAG_STRING, &c->peer_trusted_ca_file,
         "CA of members' certificates"},
        {"peer-crl-file", FLAG_STRING, &c->peer_crl_file, "members' certificates that are revoked"},
        {"peer-cert-allowed-cn", FLAG_STRING, &c->peer_allowed_cn,
         "members' certificates must have one of these common names, comma-separated"},
        {"peer-cert-allowed-hostname", FLAG_STRING, &c->peer_allowed_hostname,
         "members' certificates must be good for one of these names, comma-separated"},
        {"peer-client-cert-auth", FLAG_BOOL, &c->peer_client_cert_auth,
         "always so with https peer URLs"},
        {"heartbeat-interval", FLAG_INT, &c->heartbeat_ms,
         "milliseconds between a leader's heartbeats"},
        {"election-timeout", FLAG_INT, &c->election_ms,
         "milliseconds without a heartbeat until an election"},
        {"max-request-bytes", FLAG_INT, &c->max_request_bytes, "largest request"},
        {"quota-backend-bytes", FLAG_INT, &c->quota_bytes,
         "bytes of memory that the store may take before it refuses to grow (0: 2 GB; negative: "
         "any)"},
        {"snapshot-count", FLAG_INT, &c->snapshot_count,
         "log entries after which what has changed is saved to disk and the log made shorter (0: "
         "after some megabytes)"},
        {"experimental-initial-corrupt-check", FLAG_BOOL, &c->initial_check,
         "compare this member's data with others' before clients are served; end if they differ"},
        {"experimental-corrupt-check-time", FLAG_DURATION_MS, &c->corrupt_check_ms,
         "between comparisons of all members' data by the leader (0: never)"},
        {"experimental-compact-hash-check-enabled", FLAG_BOOL, &c->compact_check,
         "the leader compares all members' data after a compaction"},
        {"experimental-compact-hash-check-time", FLAG_DURATION_MS, &c->compact_check_ms,
         "between two such comparisons, at least"},
        {"skip-hash-check", FLAG_BOOL, &c->skip_hash_check,
         "restore: also from a database file without a hash"},
        {"bump-revision", FLAG_INT, &c->bump_revision,
         "restore: by how much revisions go on after the backup's last, so that no client that saw "
         "later ones takes new ones for them"},
        {"mark-compacted", FLAG_BOOL, &c->mark_compacted,
         "restore: what was before counts as compacted, so that watches begin anew; with "
         "--bump-revision"},
        {0}};
    if (!component_parse_flags(
            argc, argv, flags,
            "A replicated key-value store that speaks etcd's v3 API.\n\n"
            "As `etcd-lite restore FILE [flags]` it makes the data directory of a "
            "member of a new cluster from a backup of etcd-lite or etcd (etcdctl "
            "snapshot save) or from the data directory of a member that is stopped, and ends. "
            "Flags: --name, --data-dir, --initial-cluster, "
            "--initial-cluster-token, --initial-advertise-peer-urls, --bump-revision, "
            "--mark-compacted.\n\n"
            "A flag that is not given may stand in the environment, as with etcd: ETCD_DATA_DIR "
            "is --data-dir.",
            err) ||
        !component_read_environment(argc, argv, flags, "ETCD_", err))
        return false;
    if (!c->data_dir)
        c->data_dir = mem_printf("%s.etcd", c->name);
    if (!c->advertise_client_urls)
        c->advertise_client_urls = mem_strdup(c->listen_client_urls);
    if (!c->initial_advertise_peer_urls)
        c->initial_advertise_peer_urls = mem_strdup(c->listen_peer_urls);
    if (!c->initial_cluster)
        c->initial_cluster = mem_printf("%s=%s", c->name, c->initial_advertise_peer_urls);
    describe_tls(c);
    if (c->peer_allowed_cn && c->peer_allowed_hostname) {
        error_setf(err,
                   "--peer-cert-allowed-cn and --peer-cert-allowed-hostname exclude each other");
        return false;
    }
    if (c->bump_revision < 0 || (c->bump_revision > 0) != c->mark_compacted) {
        error_setf(err, "--bump-revision (a positive number) and --mark-compacted go together");
        return false;
    }
    if (c->heartbeat_ms < 10 || c->election_ms < 5 * c->heartbeat_ms || c->election_ms > 50000) {
        error_setf(
            err,
            "--election-timeout must be at least 5 times --heartbeat-interval, and at most 50000");
        return false;
    }
    if (c->max_request_bytes < 1024 || c->max_request_bytes > 7 << 20) {
        error_setf(err, "--max-request-bytes must be between 1024 and 7340032 (a log entry must "
                        "fit into a segment)");
        return false;
    }
    if (c->corrupt_check_ms < 0 || c->compact_check_ms <= 0) {
        error_setf(err,
                   "--experimental-corrupt-check-time and --experimental-compact-hash-check-time "
                   "must not be negative, and the second not 0");
        return false;
    }
    if (c->snapshot_count < 0 || c->snapshot_count > 1000000000) {
        error_setf(err, "--snapshot-count must be between 0 and 1000000000");
        return false;
    }
    return true;
}

void config_clear(struct config *c)
{
    char **all[] = {&c->name,
                    &c->data_dir,
                    &c->listen_client_urls,
                    &c->advertise_client_urls,
                    &c->listen_peer_urls,
                    &c->initial_advertise_peer_urls,
                    &c->initial_cluster,
                    &c->initial_cluster_state,
                    &c->initial_cluster_token,
                    &c->cert_file,
                    &c->key_file,
                    &c->trusted_ca_file,
                    &c->peer_cert_file,
                    &c->peer_key_file,
                    &c->peer_trusted_ca_file,
                    &c->client_crl_file,
                    &c->client_allowed_hostname,
                    &c->peer_crl_file,
                    &c->peer_allowed_cn,
                    &c->peer_allowed_hostname};
    for (size_t i = 0; i < ARRAY_LEN(all); i++)
        free(*all[i]);
}
