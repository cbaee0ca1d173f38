/* What a request passes before it is routed, in Kubernetes' order: authentication, the audit event
 * RequestReceived, impersonation, flow control, authorization.
 *
 * Each step ends by calling the next. Usually all run on the I/O thread at once. A step that must
 * ask another server runs again on a worker, and one that waits for an audit backend or for a seat
 * is resumed by a callback. */
#include "apiserver/auth/auth.h"
#include "apiserver/outbound/outbound.h"
#include "apiserver/request/query.h"
#include "apiserver/server/faulty_request.h"
#include "apiserver/server/flow_route.h"
#include "apiserver/tracing/denials.h"
#include "common/base/text.h"
#include "common/base/timefmt.h"
#include "common/http/httpd_waiting.h"

enum { OBJECTS_PER_SEAT = 100, SEATS_MAX = 10, QUEUE_WAIT_MAX_MS = 60000 };

/* --- authorization --- */

static void authorize_on_worker(struct server_request *q);

static void authorize(struct server_request *q, unsigned flags)
{
    cleanup_error struct error *err = NULL;
    outbound_set_traceparent(trace_parent_header(q->trace));
    bool allowed = auth_authorize_with(&q->pub, flags | (q->audit ? AUTH_EXPLAIN : 0), &err);
    denials_note(&q->pub, err);
    outbound_set_traceparent(NULL);
    if (allowed && faults_are_on)
        request_to_worker(q, faulty_request_route);
    else if (allowed)
        request_route(q);
    else if (error_is(err, AUTH_MUST_WAIT))
        request_to_pool(q, q->server->authorizing, authorize_on_worker);
    else
        reply_error_done(q, err);
}

static void authorize_on_worker(struct server_request *q)
{
    authorize(q, AUTH_MAY_WAIT);
}

/* --- flow control --- */

void request_seated(struct api_request *req, bool seated)
{
    struct server_request *q = (struct server_request *)req;
    if (q->ticket.entry.arrived_us) {
        q->queued_us = time_monotonic_us() - q->ticket.entry.arrived_us;
        httpd_on_abandoned(req->http, NULL, NULL);
    }
    if (!seated) {
        reply_too_many_done(q);
        return;
    }
    trace_step(q->trace, "authorization");
    authorize(q, 0);
}

/* A list weighs by the objects that it looks at; all else takes one seat. */
static int estimate_seats(const struct api_request *req)
{
    const struct request_info *i = &req->info;
    const struct resource *r = !*i->name && same_text(i->verb, "list")
                                   ? resource_find_served(i->group, i->version, i->resource)
                                   : NULL;
    if (!r)
        return 1;
    struct cache *cache = storage_cache(req->storage, r);
    int64_t count = cache ? cache_count(cache, i->ns) : 0, limit = 0;
    resource_release(r);
    const char *revision = httpd_query(req->http, "resourceVersion");
    bool paged = !revision || strcmp(revision, "0") != 0;
    if (paged && query_int(req->http, "limit", &limit, NULL) && limit > 0 && limit < count)
        count = limit;
    int64_t seats = (count + OBJECTS_PER_SEAT - 1) / OBJECTS_PER_SEAT;
    return seats > SEATS_MAX ? SEATS_MAX : (int)seats;
}

static void cancel_ticket(void *ticket)
{
    flowcontrol_cancel(ticket);
}

static void claim_seats(struct server_request *q)
{
    enum queue_verdict verdict = QUEUE_EXECUTES;
    if (q->server->flow_control && !request_is_stream(&q->pub.info) && !flow_route_takes(&q->pub)) {
        trace_step(q->trace, "priorityandfairness");
        int64_t wait_ms = query_timeout_ms(q->pub.http, q->server->request_timeout_ms) / 4;
        q->ticket.request = &q->pub;
        q->ticket.entry.seats = estimate_seats(&q->pub);
        httpd_on_abandoned(q->pub.http, cancel_ticket, &q->ticket);
        verdict = flowcontrol_enter(&q->ticket,
                                    wait_ms < QUEUE_WAIT_MAX_MS ? wait_ms : QUEUE_WAIT_MAX_MS);
    }
    if (verdict != QUEUE_WAITS)
        request_seated(&q->pub, verdict == QUEUE_EXECUTES);
}

/* --- impersonation --- */

static void impersonate_on_worker(struct server_request *q);

static void impersonate(struct server_request *q, bool may_wait)
{
    cleanup_error struct error *err = NULL;
    if (auth_impersonate(&q->pub, may_wait, &err))
        claim_seats(q);
    else if (error_is(err, AUTH_MUST_WAIT)) /* it has no seat yet, so not among those that have */
        request_to_pool(q, q->server->authenticating, impersonate_on_worker);
    else
        reply_error_done(q, err);
}

static void impersonate_on_worker(struct server_request *q)
{
    impersonate(q, true);
}

/* --- authentication and audit --- */

static void on_arrival_audited(void *request, bool accepted)
{
    struct server_request *q = request;
    if (accepted) {
        trace_step(q->trace, "impersonation");
        impersonate(q, false);
        return;
    }
    cleanup_error struct error *err = NULL;
    error_setf(&err, "failed to store audit event");
    reply_error_done(q, err);
}

static void authenticate_on_worker(struct server_request *q);

static void authenticate(struct server_request *q, bool may_wait)
{
    cleanup_error struct error *err = NULL;
    bool known = auth_authenticate(&q->pub, may_wait, &err);
    if (error_is(err, AUTH_MUST_WAIT)) {
        request_to_pool(q, q->server->authenticating, authenticate_on_worker);
        return;
    }
    if (known && strcmp(q->pub.user.name, USER_ANONYMOUS) != 0)
        httpd_note_authenticated(q->pub.http);
    q->trace = trace_begin(&q->pub);
    q->audit = audit_record_new(&q->pub);
    q->pub.shows_body = audit_wants_response(q->audit);
    if (!known) {
        reply_error_done(q, err);
    } else if (q->audit) {
        trace_step(q->trace, "audit");
        audit_emit(q->audit, AUDIT_REQUEST_RECEIVED, on_arrival_audited, q);
    } else {
        on_arrival_audited(q, true);
    }
}

static void authenticate_on_worker(struct server_request *q)
{
    authenticate(q, true);
}

void request_enter(struct server_request *q)
{
    authenticate(q, false);
}

bool request_may_enter(struct server_request *q)
{
    cleanup_error struct error *err = NULL;
    return (auth_authenticate(&q->pub, false, &err) && auth_impersonate(&q->pub, false, &err) &&
            auth_authorize_with(&q->pub, 0, &err)) ||
           error_is(err, AUTH_MUST_WAIT);
}
