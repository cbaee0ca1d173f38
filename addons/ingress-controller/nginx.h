/* nginx as a child process: kept running, and given its data over a Unix socket. */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include "common/base/error.h"

struct nginx_options {
    const char *program;       /* "/usr/sbin/nginx" */
    const char *configuration; /* "/etc/nginx/nginx.conf" */
    const char *run_dir;       /* "/run/ingress": its sockets and the default certificate */
    int workers;
    void (*restarted)(void *userdata); /* it started anew or became dormant; any thread */
    void *userdata;
};
struct nginx;
/* Opens the ports. The process starts after the first nginx_configure(), so it never runs without
 * those rules, and only once a client has connected or nginx_demand() was called. */
struct nginx *nginx_start(const struct nginx_options *o, struct error **err);
/* Starts the process without waiting for a client. Call it when there is something to serve. */
void nginx_demand(struct nginx *n);
/* True while nginx has passed its test and waits to be needed. It takes no documents then. */
bool nginx_is_dormant(void);
/* Gives it a document ("routes", "backends", "certificates"), effective from the next request on.
 */
bool nginx_post(struct nginx *n, const char *name, const char *json, size_t len,
                struct error **err);
/* Gives it the few directives that can't be data. When they differ from what it has, nginx reads
 * its configuration again: its old workers end when their connections have. */
bool nginx_configure(struct nginx *n, const char *http, const char *server, struct error **err);
/* The socket of a family on which TLS connections arrive at port 8443; -1 for IPv6 on a kernel
 * without it. It stays open while nginx starts anew or reads its configuration, and belongs to this
 * object; nginx accepts there when its configuration says so. */
int nginx_tls_listener(const struct nginx *n, bool ipv6);
/* How often it was started. What was posted before the current number is lost. */
unsigned nginx_generation(const struct nginx *n);
/* Lets requests under way end, for at most grace_ms. Frees. */
void nginx_stop(struct nginx *n, int64_t grace_ms);
