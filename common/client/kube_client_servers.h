/* Chooses the API server that a client talks to, among the kubeconfig's server and those listed in
 * a file. Used by the files of the client only. Thread-safe. */
#pragma once
#include <cjson/cJSON.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

/* One period of using a server. Reference-counted. */
struct kube_server {
    atomic_uint references;
    char *url;
    atomic_bool abandoned; /* the client has moved to another server */
    int abandoned_fd;      /* becomes readable at that moment; -1 if the client cannot move */
};

struct kube_servers_options {
    const char *first_url; /* the kubeconfig's */
    const char *file;      /* NULL: there are no other servers, and no thread is started */
    /* Both are called on the monitoring thread. is_ready gives up when stop_fd is readable. */
    bool (*is_ready)(void *userdata, const char *url, int timeout_ms, int stop_fd);
    void (*moved)(void *userdata);
    void *userdata;
};
struct kube_servers;
/* The strings are copied. */
struct kube_servers *kube_servers_new(const struct kube_servers_options *o);
void kube_servers_free(struct kube_servers *s); /* accepts NULL */

/* The server to use now. The caller releases it. */
struct kube_server *kube_servers_current(struct kube_servers *s);
void kube_server_release(struct kube_server **server);
#define cleanup_kube_server __attribute__((cleanup(kube_server_release)))

/* Reports that a request to this server failed, which has the servers checked at once. Waits for
 * the result until deadline_ms (monotonic; 0: not at all). Returns true if the client has moved. */
bool kube_servers_fail_over(struct kube_servers *s, const struct kube_server *failed,
                            int64_t deadline_ms);
/* Whether the URL has a loopback address. */
bool kube_server_is_local(const char *url);
/* The URLs of all servers, as a new array. */
cJSON *kube_servers_all(const struct kube_servers *s);
