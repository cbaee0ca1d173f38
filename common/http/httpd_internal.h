/* What the parts of the HTTP server share; nobody else includes this.
 *
 *   httpd.c              start, stop, I/O threads: who has to be looked at
 *   httpd_connection.c   bytes to and from a client, TLS, the end
 *   httpd_request.c      requests, and the rules for them that hold in both protocols
 *   httpd_answer.c       the same for responses (httpd_response.h)
 *   httpd_stream.c       streams of unknown length    httpd_messages.c   the same as a WebSocket
 *   httpd_upload.c       request bodies that a handler reads while they arrive
 *   httpd_upgrade.c      connections that become tunnels
 *   httpd_waiting.c      handlers that wait for another server
 *   httpd_budget.c       the limit on the memory that all clients hold together
 *   httpd_http1_*.c      HTTP/1.1
 *   httpd_http2.h        HTTP/2
 *
 * Who has a connection. Each belongs to one I/O thread for good, but is only one thread's at any
 * time: while its HTTP/1.1 request is with a handler or whoever answers (HANDED), it is theirs, and
 * whoever answers sends the answer itself; httpd_hand_back returns it. An event that comes
 * meanwhile is kept in `missed`. So a request and its answer cost one read and one write, and no
 * other thread is woken.
 *
 * The sockets' events are edge-triggered and asked for once: `drained` remembers that there was
 * nothing left to read. */
#pragma once
#include <gnutls/gnutls.h>
#include <pthread.h>
#include <stdatomic.h>
#include <time.h>
#include <sys/queue.h>
#include "common/base/buf.h"
#include "common/base/fiber.h"
#include "common/http/http_reader.h"
#include "common/http/httpd.h"
#include "common/http/httpd_response.h"
#include "common/tls/read_ahead.h"
#include "common/tls/tls_files.h"
#include "common/tls/issuance.h"

#define HTTPD_RECORD   ((size_t)16384)      /* bytes that TLS takes at once */
#define HTTPD_CIPHER   (HTTPD_RECORD + 512) /* and what they become at most */
#define HTTPD_HEAD_MAX ((size_t)80 * 1024)  /* of a request */
/* A client that sends a body beyond the limit gets its 413 after the body, because answering and
 * closing amid its writes would reset the connection and lose the answer; past this much it is cut
 * off. */
#define HTTPD_DISCARD_MAX ((size_t)64 * 1024 * 1024)

/* Roughly what a TLS connection and a request take before they hold any data. */
enum { HTTPD_CONNECTION_BYTES = 32 << 10, HTTPD_REQUEST_BYTES = 1 << 10 };

enum httpd_phase {
    HTTPD_HANDSHAKE,
    HTTPD_HTTP2,     /* until it ends, whatever its requests do */
    HTTPD_ABANDONED, /* the socket is closed, but handlers still have HTTP/2 requests */
    HTTPD_READING,   /* a request, or waiting for one */
    HTTPD_HANDED,    /* a request is being answered: not the I/O thread's now */
    HTTPD_SENDING,   /* the rest of an answer */
    HTTPD_STREAMING, /* httpd_stream.c */
    HTTPD_UPGRADED,  /* httpd_upgrade.c: not the I/O thread's now */
    HTTPD_LEAVING,   /* all is said: the client goes first, or it could lose what it has not read */
    HTTPD_BROKEN,    /* to be closed */
    HTTPD_CLOSED,
};

/* What is known of the client. */
struct httpd_peer {
    char address[64];
    bool invalid; /* showed a certificate that is not good */
    char *cn, *uid;
    char *proxy_cn; /* if a proxy's CA has issued it; cn is NULL unless a client's CA has too */
    char **orgs;
    struct issuance issuance;
    LIST_ENTRY(httpd_connection) tracked; /* httpd_revocation.c */
    bool is_tracked;
    int64_t valid_until;  /* the certificate, in seconds since 1970 */
    int64_t reconnect_at; /* shortly before that; 0 for never */
};

/* A certificate is verified once for each connection, so the connection must end when the result
 * may have changed. After the certificate has expired, no further request is accepted. */
static inline bool httpd_peer_has_expired(const struct httpd_peer *peer)
{
    return peer->valid_until > 0 && time(NULL) > peer->valid_until;
}

/* A refused certificate may be good on the next connection, for example when our clock has been
 * set, and one that expires soon has probably been renewed. The requests that have arrived are
 * answered first. */
static inline bool httpd_peer_must_reconnect(const struct httpd_peer *peer)
{
    return peer->invalid || (peer->reconnect_at && time(NULL) >= peer->reconnect_at);
}

/* HTTP/1.1 has one request and one response at a time. */
struct http1_state {
    http_reader parser;
    struct httpd_request *request; /* while it arrives */
    bool arrived;                  /* it is complete */
    bool keep;                     /* the connection stays open after the response */
    bool is_duplex;                /* the I/O thread reads an upload, so it alone may send */
    bool chunked;                  /* the client knows HTTP/1.1 */
    struct httpd_response response;
    struct buf head; /* of the response, printed, and followed by its body if that is small */
};

struct httpd_loop;
struct httpd_connection {
    struct httpd_loop *loop;
    int fd;
    gnutls_session_t tls; /* NULL: plain */
    struct tls_credentials *credentials;
    struct httpd_peer peer;
    atomic_bool is_authenticated; /* by one of its requests */
    int64_t opened_ms;
    size_t handshake_bytes;                /* received; TLS keeps them */
    struct http2_session *http2;           /* NULL: HTTP/1.1 */
    struct httpd_connection *next, **link; /* among the loop's */

    pthread_mutex_t mutex; /* of the next two, and whose the connection is */
    enum httpd_phase phase;
    uint32_t missed;
    bool queued; /* to be looked at; under the loop's mutex */
    struct httpd_connection *next_queued;

    /* From here on: of the thread that has the connection. */
    int64_t active_ms; /* READING: when the request began, or the waiting for it; else when the
                          client last took something */
    bool drained;      /* nothing to read until an event says so */
    bool ended;   /* the client sends no more: after its last bytes there is the end to be read */
    bool blocked; /* the client takes no more now; what was given to send is kept */
    bool is_upgraded;
    bool is_plain_unix;      /* a Unix socket without TLS */
    bool has_streamed;       /* the client may take any time to read what has been sent */
    bool more;               /* what is given to send now is followed by more: no need to hurry */
    struct read_ahead ahead; /* for TLS; in the loop's buffer until it is kept */
    struct buf unsent;       /* without TLS, which keeps that itself */
    struct buf unparsed;     /* read, belongs to the next request */
    struct http1_state http1;
};

struct httpd_loop {
    struct httpd *server;
    pthread_t thread;
    int epoll, wake;
    struct httpd_connection *connections, *closed;
    char *plain, *cipher; /* what was read last; no connection's for longer than it is looked at */
    int64_t swept_ms, warned_ms;
    atomic_llong growth_left;    /* bytes until its memory is counted again */
    atomic_size_t claimed_bytes; /* of the budget, at the last count */
    pthread_mutex_t mutex;       /* of what others write */
    struct httpd_connection *queue;
    bool awake;
};

#define HTTPD_MAX_LOOPS 8

struct httpd {
    struct httpd_options options; /* strings are not kept */
    struct httpd_loop loops[HTTPD_MAX_LOOPS];
    unsigned loop_count;
    atomic_uint next_loop, connection_count;
    struct tls_files *files; /* NULL: no TLS */
    bool asks_certificate;   /* of clients */
    int sweep_ms;            /* how often silent clients are looked for */
    int listener, port;      /* listener: the first loop's, -1 when there is none any more */
    atomic_bool stopping;    /* no new connections and requests */
    atomic_bool ending;      /* all is answered: connections end */
    atomic_llong ending_ms;
    atomic_uint unanswered;      /* requests with a handler or whoever answers */
    atomic_size_t handled_bytes; /* of the large ones among them */
    pthread_mutex_t mutex;
    pthread_cond_t idle;
    struct httpd_upgrade *upgrades; /* all that are not ended */
};

struct httpd_header {
    const char *name, *value;
};

struct httpd_request {
    struct httpd_connection *connection;
    struct httpd_response *response;
    int refusal;     /* 400, 429 or 431: the status that is sent instead of calling the handler */
    struct buf text; /* target, then names and values, each with a NUL */
    bool in_value;
    struct httpd_header *headers;
    size_t header_count;
    const char *method;
    char *uri; /* as sent, cut at '?' */
    char *query_string;
    char *path;    /* decoded */
    char *decoded; /* memory of it, unless it is the target itself */
    struct httpd_header *query;
    size_t query_count;
    bool query_parsed;
    char *query_memory;
    char *body;
    size_t body_len, body_cap;
    struct httpd_upload *upload; /* in place of the body, until the handler takes it */
    size_t discarded;            /* of a body that is too large or refused */
    size_t charged;              /* its part of handled_bytes */
    bool too_large;
    bool declares_length;      /* httpd_declare_length() */
    bool judged;               /* whether its body is wanted */
    bool unsent;               /* a body that we don't want is not read */
    const char *replaced_type; /* Content-Type of a replaced body */
    void (*held)(void *userdata, struct httpd_response *response); /* httpd_hold_answer */
    void *held_userdata;
};

/* --- httpd.c --- */
/* The connection is the I/O thread's again, in this phase; look: there is something to do at once.
 * Whoever calls must not touch it any more. */
void httpd_hand_back(struct httpd_connection *c, enum httpd_phase phase, bool look);
/* The I/O thread shall look at it. Something must keep the connection from being closed meanwhile:
 * its own mutex, or its stream's. */
void httpd_look(struct httpd_connection *c);
/* Sets c->blocked. False if the I/O thread would not be notified when there is room again. */
bool httpd_set_blocked(struct httpd_connection *c, bool blocked);
/* Is this the I/O thread that the connection belongs to? */
bool httpd_on_thread_of(const struct httpd_connection *c);
/* A request is answered. Before its connection is handed back. */
void httpd_answered(struct httpd *h);
/* Has a request been arriving, or a client been silent, for too long? */
bool httpd_read_timed_out(const struct httpd *h, int64_t elapsed_ms);
bool httpd_idle_timed_out(const struct httpd *h, int64_t elapsed_ms);

/* --- httpd_connection.c --- */
struct httpd_connection *httpd_connection_new(struct httpd_loop *l, int fd,
                                              const struct sockaddr *from);
/* What the phase asks for; I/O thread. */
void httpd_step(struct httpd_connection *c, uint32_t events);
void httpd_close(struct httpd_connection *c);
void httpd_connection_free(struct httpd_connection *c);
/* Bytes got; 0: wait for an event; -1: over. Into at least HTTPD_RECORD bytes. */
ssize_t httpd_receive(struct httpd_connection *c, char *out, size_t max);
/* Takes all bytes (at most HTTPD_RECORD) unless the connection is broken: false. Not while it is
 * blocked. */
bool httpd_send(struct httpd_connection *c, const char *bytes, size_t len);
/* Sends what is kept, as far as it goes. False: broken. */
bool httpd_flush(struct httpd_connection *c);
/* Is there input that no event will tell of? */
bool httpd_has_input(const struct httpd_connection *c);
/* What was read ahead stays with the connection: before it is handed over, or others are looked at.
 */
void httpd_keep_input(struct httpd_connection *c);
/* Nothing more will be sent. */
void httpd_say_goodbye(struct httpd_connection *c);
/* Shows the client that the data is incomplete, where the protocol above TLS cannot. Returns false
 * if that happens only when the socket is closed. */
bool httpd_report_failure(struct httpd_connection *c);
/* Ends a connection whose time is up. After a stream, the client may still read the rest. */
void httpd_close_late(struct httpd_connection *c);

/* --- httpd_request.c --- */
struct httpd_request *httpd_request_new(struct httpd_response *response);
void httpd_request_free(struct httpd_request *r);
/* The steps of reading one, whatever the protocol. `text` has the target and the headers. */
void httpd_request_finish_head(struct httpd_request *r);
void httpd_request_add_body(struct httpd_request *r, const char *data, size_t n);
void httpd_request_drop_body(struct httpd_request *r);
bool httpd_request_expects_continue(const struct httpd_request *r);
/* Returns false if the headers are enough to refuse the body; the request must then be dispatched
 * without it. */
bool httpd_request_admit_body(struct httpd_request *r);
/* Passes the request to its handler, or answers it with an error. Returns false, and frees the
 * request without a response, if the server is stopping. */
bool httpd_request_dispatch(struct httpd_request *r);

/* --- httpd_budget.c --- */
/* The loop's connections may hold so much more. Any thread. */
void httpd_budget_note_growth(struct httpd_loop *l, size_t bytes);
static inline bool httpd_budget_is_due(const struct httpd_loop *l)
{
    return atomic_load(&l->growth_left) <= 0;
}
/* If it is due, drops what exceeds the budget. On the I/O thread, between connections' steps. */
void httpd_budget_enforce(struct httpd_loop *l);
/* Counts a complete request until it is freed. False if it must be refused. */
bool httpd_budget_charge(struct httpd_request *r);
/* The memory that a request holds. */
size_t httpd_request_bytes(const struct httpd_request *r);

/* --- httpd_waiting.c --- */
/* The client no longer waits for this response. Call it with the connection's mutex held. */
void httpd_note_abandoned(struct httpd_response *response);

/* --- httpd_answer.c --- */
/* Completes the response, whose body or stream has been set, except for sending it. */
void httpd_complete_response(struct httpd_request *r, int status, const char *content_type);

/* --- httpd_http1_request.c --- */
/* Reads until a request is complete, and dispatches it. */
void http1_read_request(struct httpd_connection *c);
/* Reads as much of an upload as it has room for, also while a handler has the connection. */
void http1_read_upload(struct httpd_connection *c, uint32_t events);

/* --- httpd_http1_response.c --- */
extern const struct httpd_protocol http1_protocol;
/* Appends the response's header fields and the empty line, and frees the fields. */
void http1_print_fields(struct httpd_response *response, struct buf *out);
/* Send as much as the client takes: of a response of known length, or of a stream. */
void http1_continue_response(struct httpd_connection *c);
void http1_continue_stream(struct httpd_connection *c);

/* --- httpd_upload.c: for the I/O thread --- */
enum { HTTP1_UPLOAD_BYTES = 64 << 10, HTTP2_WINDOW_BYTES = 1 << 20 };
/* Turns the request's body into an upload. */
void httpd_upload_start(struct httpd_request *r, int64_t length);
/* Returns false if the bytes were dropped, because the handler has released the upload. */
bool httpd_upload_add(struct httpd_upload *u, const char *bytes, size_t len);
size_t httpd_upload_queued(struct httpd_upload *u);
/* The bytes of httpd_upload_add() that have been used or dropped since the last call. */
size_t httpd_upload_collect_used(struct httpd_upload *u);
/* Nothing more arrives for the response's upload, if it has one. */
void httpd_upload_end(struct httpd_response *response, bool is_complete);

/* --- httpd_upgrade.c --- */
/* Ends all and waits until their owners let go. */
void httpd_upgrades_stop(struct httpd *h);

/* --- what the two forms of streams share: httpd_stream.c, httpd_messages.c --- */

struct chunk {
    struct chunk *next;
    const char *data;
    size_t len;
    void (*release)(void *);
    void *owner;
    char copy[];
};

struct httpd_stream {
    int refs;                        /* under the mutex: the owner's and the sender's */
    struct httpd_response *response; /* NULL: over, or messages of a WebSocket */
    pthread_mutex_t mutex;
    struct fiber_cond told; /* gone() has returned; room in the queue; dead */
    struct chunk *head, *tail;
    size_t offset; /* of head, already sent */
    size_t queued, max_queued, chunk_count;
    uint64_t sent;
    struct httpd_reader reader;
    bool ended;  /* by the owner */
    bool failed; /* and the data is incomplete */
    bool dead;   /* cut off, hung up, or the server stops */
    bool telling;
    pthread_t teller;
    void (*gone)(void *);
    void *userdata;
    /* Messages of a WebSocket: a fiber of its own has the connection. */
    struct httpd_upgrade *upgrade;
    enum httpd_messages messages;
    struct fiber *sender; /* under the mutex; NULL unless it is running */
};
struct httpd_stream *httpd_stream_new(size_t max_queued, void (*gone)(void *), void *userdata);
/* All that is queued; with the mutex held. */
struct chunk *httpd_stream_take(struct httpd_stream *s);
void httpd_chunks_free(struct chunk *c);
/* Moves queued bytes; -1 if the stream has been cut off or has failed. *finished: no more will
 * follow. */
ssize_t httpd_stream_read(struct httpd_stream *s, char *out, size_t max, bool *finished);
/* For a sender that cannot read because its client takes nothing. */
bool httpd_stream_is_cut_off(struct httpd_stream *s);
/* Nothing more can be sent: tells the owner, and gives the sender's reference up. */
void httpd_stream_over(struct httpd_stream *s);

/* httpd_revocation.c: after the handshake, and before the socket is closed. */
void httpd_track_client(struct httpd_connection *connection);
void httpd_forget_client(struct httpd_connection *connection);
