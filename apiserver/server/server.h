/* What the parts of the server share: front.c (the pipeline), entry.c (who may enter), list_get.c
 * and watch.c (reads), workers.c (threads for what waits), health.c. */
#pragma once
#include <stdatomic.h>
#include "apiserver/audit/audit.h"
#include "apiserver/flowcontrol/flowcontrol.h"
#include "apiserver/request/filter.h"
#include "apiserver/request/list_options.h"
#include "apiserver/request/request.h"
#include "apiserver/storage/cacher.h"
#include "apiserver/tracing/tracing.h"
#include "common/http/httpd.h"
#include "common/api/selector.h"

struct share;
struct workers;
struct watches;

struct api_server_options {
    const char *bind_address;
    int64_t secure_port;
    const char *cert_file, *key_file, *client_ca_file;
    bool disable_http2;
    unsigned io_threads, worker_threads;
    int64_t request_timeout_ms;
    int64_t client_memory_mib;     /* the HTTP server's memory budget; 0 for its default */
    int64_t max_reads, max_writes; /* at once; 0: any number. Watches and streams do not count */
    bool flow_control;             /* priority levels share the sum of the two */
};
struct api_server {
    struct api_config config;
    struct storage *storage;
    struct httpd *httpd;
    struct workers *workers;
    struct workers *authenticating,
        *authorizing;            /* for requests that must ask a webhook or issuer */
    struct workers *documenting; /* for OpenAPI documents, which take long to write */
    bool flow_control;
    struct watches *watches;
    atomic_bool started;                          /* start-up hooks are through */
    int64_t request_timeout_ms, max_under_way[3]; /* by what a request counts as */
};
/* The server struct is the caller's; storage and config are set. */
bool server_start(struct api_server *s, const struct api_server_options *o, struct error **err);
void server_stop(struct api_server *s);

/* --- the request's life (front.c) --- */
/* The request as the server knows it. `pub` is first: an api_request * is one of these. */
struct server_request {
    struct api_request pub;
    struct api_server *server;
    void (*work)(struct server_request *q); /* on a worker */
    struct server_request *next;            /* in the workers' queue */
    void *state;                            /* of list, get and watch; freed with state_free */
    void (*state_free)(void *);
    enum { UNCOUNTED, READ_ONLY, MUTATING } counted; /* among the requests under way */
    char resource_version[24];
    bool too_large;             /* its body; it was thrown away */
    bool terminated;            /* refused because the server is overloaded */
    int64_t queued_us;          /* how long it waited for flow control */
    int64_t reply_delay_ms;     /* an injected fault; see faulty_request.h */
    struct flow_ticket ticket;  /* until the answer begins */
    struct audit_record *audit; /* NULL: not audited, or its last event is sent */
    struct trace *trace;        /* NULL: not sampled */

    struct share *stream_share, *body_share; /* of a relayed request; see relays.h */
};
/* Ends the request's memory; its answer was given. */
void request_done(struct server_request *q);
/* Gives up the seats of flow control, if it has any. Call it before the request is answered. */
void request_leave_seats(struct server_request *q);
/* Runs fn on a worker; answers 429 when too many wait. Consumes q (fn calls request_done). */
void request_to_worker(struct server_request *q, void (*fn)(struct server_request *));
/* The same on another pool, and on a thread of its own. */
void request_to_pool(struct server_request *q, struct workers *pool,
                     void (*fn)(struct server_request *));
void request_to_long_worker(struct server_request *q, void (*fn)(struct server_request *));
void reply_error_done(struct server_request *q, const struct error *err);
void reply_unknown_path_done(struct server_request *q);
void reply_too_many_done(struct server_request *q);
/* Hands an authorized request to whoever serves its path. Does not block; consumes q. */
void request_route(struct server_request *q);

/* --- entry.c --- */
/* Leads a new request to request_route, or refuses it. Does not block; consumes q. */
void request_enter(struct server_request *q);
/* False when it is known without waiting that the request will be refused. */
bool request_may_enter(struct server_request *q);
void request_seated(struct api_request *req, bool seated); /* a flow_resume_fn */

/* --- workers.c --- */
struct workers *workers_start(unsigned max);
bool workers_add(struct workers *w, struct server_request *q); /* false: too many wait */
/* The same in a lane that is chosen by any number, instead of the request's priority level. */
bool workers_add_to_lane(struct workers *w, struct server_request *q, unsigned number);
bool workers_add_long(struct workers *w,
                      struct server_request *q); /* a thread of its own; false: too many */
void workers_stop(struct workers *w);            /* waits for all */
/* Of the calling thread: it is going to wait for a server that is not ours, and others take its
 * place until it returns. False with 429 when too many wait so. Threads that serve no request are
 * let pass. */
bool workers_leave(struct error **err);
void workers_return(void);
/* How long the calling thread has waited so while it served q. */
int64_t workers_outside_us(const struct server_request *q);

/* --- list_get.c --- */
/* After the wait for the cache. False, and q is answered and consumed, when that has failed or an
 * object that is asked for could not be decrypted. */
bool read_may_go_on(struct server_request *q, const struct error *failed);
void serve_get(struct server_request *q);  /* I/O thread; consumes q */
void serve_list(struct server_request *q); /* I/O thread; consumes q */

/* --- watch.c --- */
struct watches *watches_start(struct storage *storage);
/* Ends them all, before httpd_stop(). Waits only briefly for those that wait for a webhook. */
void watches_begin_stop(struct watches *all);
void watches_stop(struct watches *all);     /* waits for the rest */
void serve_watch(struct server_request *q); /* I/O thread; consumes q */

/* --- health.c --- */
/* The handlers of routes (request/routes.h). Each consumes q, and does not block. */
void health_serve_checks(struct server_request *q);
void health_serve_version(struct server_request *q);
void health_serve_metrics(struct server_request *q);
void health_serve_slis(struct server_request *q);
void health_serve_index(struct server_request *q);
void health_serve_zpage(struct server_request *q);
void health_serve_flow_dump(struct server_request *q);
void health_count(const struct server_request *q); /* a request was answered */
void health_init(void);
/* One more, or one less (-1), request of a kind is under way. */
int health_under_way(int counted, int change); /* how many there are now */

/* --- bootstrap.c: the objects that every cluster has --- */
bool bootstrap_start(const struct api_config *config, struct storage *storage, struct error **err);
