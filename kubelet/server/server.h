/* The kubelet's own server: logs, pods, health and metrics, over TLS for those whom the cluster's
 * CA vouches for. */
#pragma once
#include <stdbool.h>
#include "common/base/error.h"
#include "kubelet/kubelet.h"

struct server_options {
    const char *address; /* "0.0.0.0": all, IPv6 too */
    int port;
    const char *cert_file, *key_file, *client_ca_file;
    bool anonymous; /* who says nothing of themselves is system:anonymous, not refused */
    bool node_logs, node_log_queries;
    bool no_debugging;   /* refuses logs, exec, attach and port-forward */
    int read_only_port;  /* serves all but those to anybody, over HTTP; 0: none */
    const char *configz; /* the page of that name, or NULL */
};
/* Opens only the read-only port, if there is one. */
bool server_start_read_only(struct kubelet *k, const struct server_options *o, struct error **err);
struct httpd;
struct httpd *server_start(struct kubelet *k, const struct server_options *o, struct error **err);
