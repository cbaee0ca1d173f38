/* What the protocols of checks (check_http.c, check_grpc.c) share with the thread that does their
 * I/O (check_loop.c). Their functions run on that thread. */
#pragma once
#include "kubelet/probe/check.h"

enum check_step {
    CHECK_CONTINUE,
    CHECK_FINISH,    /* the result and the message are set */
    CHECK_RECONNECT, /* to the port and with the TLS setting that the dialogue has by now */
    CHECK_RETRY,     /* the same after a pause */
};

/* The part of a check that its protocol sees. */
struct dialogue {
    const char *host; /* a name, or an address without brackets */
    int port;
    bool uses_tls;
    bool got_plain_http; /* in response to the TLS handshake */
    char *fallback_peer; /* see check_fallback_peer() */
    struct buf output;   /* to be sent */
    enum check_result result;
    struct buf message;
    void *state; /* the protocol's own */
};

struct check_protocol {
    /* Called for each connection when it is established. */
    enum check_step (*begin)(struct dialogue *d);
    /* A length of 0 means that the connection has ended. */
    enum check_step (*receive)(struct dialogue *d, const char *bytes, size_t length);
    /* Sets the message. The check has timed out, or the connection has failed; `why` says where.
     * Returns CHECK_FINISH or, except after a timeout, CHECK_RETRY or CHECK_RECONNECT. */
    enum check_step (*fail)(struct dialogue *d, bool is_timeout, const char *why);
    void (*free_state)(void *state);
};

/* Copies the host and takes the state. The result is CHECK_FAILURE until the protocol sets it. */
struct check *check_new(const struct check_protocol *protocol, const char *host, int port,
                        bool uses_tls, void *state);
