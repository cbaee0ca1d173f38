/* What the two ways of asking the store share: etcd_client.c (everything) and etcd_question.c. */
#pragma once
#include <stdatomic.h>
#include "apiserver/storage/etcd_client.h"
#include "common/base/adaptive_timeout.h"
#include "common/http/http_client.h"

struct etcd_server {
    char *url;          /* "https://10.0.0.1:2379"; for a Unix socket "http://localhost" */
    const char *socket; /* its path; NULL: none */
    char *name;         /* as it was given */
    struct adaptive_timeout timeout;
};
struct etcd_client {
    struct etcd_server *servers;
    unsigned server_count;
    atomic_uint current;
    struct tls_client *tls;
    struct http_client *http;
};
