/* Injects faults into requests that have been authorized. A request is either refused before it
 * has any effect, or served as usual while its reply is delayed or dropped.
 * This runs on a worker, because the choice depends on the body and on the stored object. */
#include "apiserver/server/faulty_request.h"
#include <inttypes.h>
#include "apiserver/aggregator/aggregator.h"
#include "apiserver/faults/changes.h"
#include "apiserver/schema/protobuf.h"
#include "apiserver/storage/packed.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"
#include "common/json/yaml.h"
#include "common/program/component.h"

enum { STOP_POLL_MS = 10 };

/* --- replies --- */

struct late_reply {
    struct httpd_response *response;
    int64_t due_ms;
};

static void *send_when_due(void *argument)
{
    cleanup_free struct late_reply *reply = argument;
    while (time_monotonic_ms() < reply->due_ms && !component_stopping())
        time_sleep_ms(STOP_POLL_MS);
    httpd_send_held(reply->response);
    return NULL;
}

static void disturb_reply(void *request, struct httpd_response *response)
{
    const struct server_request *q = request;
    if (q->reply_delay_ms == REPLY_IS_LOST) {
        httpd_drop_held(response);
        return;
    }
    struct late_reply *reply = mem_alloc(sizeof *reply);
    *reply = (struct late_reply){response, time_monotonic_ms() + q->reply_delay_ms};
    if (!thread_start_detached(send_when_due, reply, NULL)) {
        reply->due_ms = 0;
        send_when_due(reply);
    }
}

void faulty_request_hold_reply(struct server_request *q)
{
    httpd_hold_answer(q->pub.http, disturb_reply, q);
}

static void fail(struct server_request *q)
{
    cleanup_error struct error *err = NULL;
    error_setf(&err, "etcdserver: leader changed (injected by Skiff with the seed %" PRId64 ")",
               faults_seed());
    reply_error_done(q, err);
}

static void hang_up(struct server_request *q)
{
    q->reply_delay_ms = REPLY_IS_LOST;
    fail(q);
}

/* --- conflicts --- */

struct rival_write {
    uint64_t revision;
    bool was_made;
};

static cJSON *rewrite(void *userdata, cJSON *current, const struct stored *stored,
                      struct error **err)
{
    (void)err;
    struct rival_write *rival = userdata;
    rival->was_made = stored->revision == rival->revision;
    return rival->was_made ? json_dup(current) : NULL;
}

/* A controller may rely on a watch event after a conflict. So the conflict is a real one: the
 * object is first stored again, unchanged, as a storage migration does. */
static bool write_first(struct api_request *req, const struct resource *resource,
                        const char *version)
{
    struct rival_write rival = {strtoull(version, NULL, 10), false};
    struct storage_update update = {.change = rewrite, .userdata = &rival};
    cleanup_stored struct stored *written =
        storage_update(req->storage, resource, resource->namespaced ? req->info.ns : "",
                       req->info.name, &update, NULL);
    return written && rival.was_made;
}

/* --- choosing --- */

/* NULL if there is none, or a malformed one, which the request's handler reports. */
static cJSON *read_body(const struct api_request *req)
{
    size_t size;
    const char *body = httpd_body(req->http, &size),
               *type = httpd_header(req->http, "Content-Type");
    if (!size)
        return NULL;
    if (type && text_after(type, PROTOBUF_MEDIA_TYPE))
        return protobuf_decode(body, size, NULL);
    return type && strstr(type, "yaml") ? yaml_to_json(body, size, NULL)
                                        : json_parse(body, size, NULL);
}

static struct stored *find_stored(struct api_request *req, const struct resource *resource,
                                  const char *name)
{
    return resource && *name && storage_cache(req->storage, resource)
               ? storage_get(req->storage, resource, resource->namespaced ? req->info.ns : "", name,
                             NULL)
               : NULL;
}

/* A Secret's values must not reach a file of rules. A JSON patch is not compared. */
static cJSON *list_changes(const struct fault_subject *subject, const struct stored *stored,
                           const cJSON *body)
{
    if (!stored || !cJSON_IsObject(body) || !one_of(subject->verb, "update,patch") ||
        same_text(subject->resource, "secrets"))
        return NULL;
    cleanup_buf struct buf unpacked = {0};
    cleanup_json cJSON *object = json_parse(stored_text(stored, &unpacked), stored->len, NULL);
    return changes_list(object, body, same_text(subject->subresource, "status"));
}

static struct fault choose_and_log(struct api_request *req, struct fault_subject subject)
{
    const struct resource *served =
        resource_find_served(subject.group, req->info.version, subject.resource);
    const struct resource *resource = served ? resource_stored(served) : NULL;
    cleanup_json cJSON *body = read_body(req);
    const char *version = json_str_or(body, "metadata.resourceVersion",
                                      json_str_or(body, "preconditions.resourceVersion", ""));
    if (!*subject.name)
        subject.name = json_str_or(body, "metadata.name", "");
    cleanup_stored struct stored *stored = find_stored(req, resource, subject.name);
    if (!*subject.name)
        subject.name = json_str_or(body, "metadata.generateName", "");
    if (served)
        faults_describe_resource(served, &subject);
    cleanup_free char *stored_owner = stored ? faults_owner_of(stored) : NULL;
    const char *owner = stored_owner ? stored_owner : faults_owner_in(body);
    subject.is_owned = owner != NULL;
    subject.family = owner ? owner : stored ? stored->uid : NULL;
    subject.can_conflict = resource && *version && one_of(subject.verb, "update,patch,delete");
    uint64_t revision = strtoull(version, NULL, 10);
    bool is_duplicate = same_text(subject.verb, "create") && !*subject.subresource;
    subject.is_stale =
        stored &&
        (is_duplicate || (subject.can_conflict && revision && revision < stored->revision));
    cleanup_json cJSON *changes = list_changes(&subject, stored, body);
    subject.changes = changes;
    struct fault fault = faults_choose(&subject);
    if (fault.kind && (fault.kind != FAULT_CONFLICT || write_first(req, resource, version)))
        faults_log(&fault, &subject);
    resource_release(served);
    return fault;
}

void faulty_request_route(struct server_request *q)
{
    struct api_request *req = &q->pub;
    struct fault_subject subject;
    cleanup_json cJSON *strings = cJSON_CreateArray();
    faults_describe(req, strings, &subject);
    if (time_monotonic_ms() < faults_last_restart(&subject).until_ms) {
        hang_up(q);
        return;
    }
    struct fault fault = {0};
    if (req->info.route == ROUTE_RESOURCE && !request_is_stream(&req->info) &&
        !aggregator_takes(req))
        fault = choose_and_log(req, subject);
    q->reply_delay_ms = fault.kind == FAULT_SLOW         ? fault.delay_ms
                        : fault.kind == FAULT_LOST_REPLY ? REPLY_IS_LOST
                                                         : 0;
    if (fault.kind == FAULT_429) {
        reply_too_many_done(q);
    } else if (fault.kind == FAULT_500) {
        fail(q);
    } else if (fault.kind == FAULT_RESTART) {
        storage_catch_up(req->storage, NULL);
        faults_begin_restart(fault.delay_ms, storage_revision(req->storage));
        hang_up(q);
    } else {
        request_route(q);
    }
}
