/* The private state of the API client. Only the client's own files include this. */
#pragma once
#include <pthread.h>
#include <time.h>
#include "common/http/http_client.h"
#include "common/client/kube_client.h"
#include "common/client/kube_client_servers.h"
#include "common/client/write_gate.h"

#define CONNECT_TIMEOUT_MS 5000 /* two round trips, of up to two seconds each; callers retry */

struct stream_wake {
    struct stream_wake *next;
    const volatile bool *stop;
    int event_fd;
};

struct kube_client {
    struct kube_client_config config;
    int ca_fd, cert_fd, key_fd; /* memory files of inline credentials; -1 */
    struct tls_client *tls;
    struct http_client *http;
    unsigned dials_max; /* for http_request */
    struct http2_client *watches;
    struct kube_servers *servers;
    struct write_gate *gate;        /* an account's client shares its issuer's */
    struct account_tokens *account; /* of a client that acts as a ServiceAccount, or NULL */
    struct kube_client *anonymous;  /* owns the `http` of the accounts that this one issues for */
    pthread_mutex_t lock;           /* protects the fields below */
    struct stream_wake *streams;
    char *token;
    struct timespec token_mtime;
};

/* Interrupts the waits of all watches, which then see whether their server has been abandoned. */
void kube_client_wake_streams(void *client);
/* Sends a request for JSON with the client's credentials, timeout and failover. True when a
 * response came, whatever its status. */
bool kube_client_send(struct kube_client *c, struct http_request q, const char *path_and_query,
                      struct http_response *answer, struct error **err);
/* Like kube_request_timeout(), on a connection that is kept for such requests. It does not wait
 * behind the client's other requests or their TLS handshakes. */
cJSON *kube_request_urgent(struct kube_client *c, const char *method, const char *path_and_query,
                           const cJSON *body, int timeout_ms, struct error **err);
/* Counts a request in the metrics. status is 0 if no answer came. started_us is monotonic, or 0 for
 * a watch, whose duration is not recorded. */
void kube_client_count_request(const char *server, const char *method, int status,
                               int64_t started_us);
/* Turns an answer of 400 and more into an error. */
void kube_client_status_error(long http_status, const char *body, size_t len, struct error **err);
/* The bearer token as an Authorization header, or NULL. Service account tokens are rotated in
 * place. The caller wipes and frees it. */
char *kube_client_authorization(struct kube_client *c);
/* The same for a ServiceAccount; blocks if a new token has to be requested. */
char *account_tokens_authorization(struct account_tokens *a);
/* After a 401: the account may have been deleted, or the signing key replaced. */
void account_tokens_refused(struct account_tokens *a);
void account_tokens_free(struct account_tokens *a); /* accepts NULL */
