/* Reports as components send them, and queries as users ask them, for tests of the collector. */
#pragma once
#include "common/base/mem.h"
#include "common/trace/otlp.h"
#include "common/base/text.h"
#include "common/base/timefmt.h"
#include "tools/flow/collector/collector.h"
#include "tests/unit/suite.h"

#define CONTROLLERS "system:kube-controller-manager"
#define SCHEDULER   "system:kube-scheduler"
#define PROXY       "system:kube-proxy"
#define NODE(name)  "system:node:" name

/* A span to report. A write has a verb, a phase has a parent, and a step has neither. */
struct given {
    const char *name, *resource, *object, *namespace, *owner;
    const char *verb, *user, *node, *changes, *error, *summary, *scores;
    uint64_t revision, woken_by, also_woken_by;
    unsigned id, link, parent;
    bool removed;
};
struct sender {
    const char *user, *component, *host, *credential, *instance, *pod;
    int64_t clock_ahead_us, dropped;
};
static const struct sender apiserver = {.component = "apiserver"};
static const struct sender controllers = {
    .user = CONTROLLERS, .component = "controller-manager", .host = "cp-1"};
static const struct sender scheduler = {
    .user = SCHEDULER, .component = "scheduler", .host = "cp-1"};
static const struct sender kubelet = {.user = NODE("worker-1"), .component = "kubelet"};

static inline struct span_context context_of(unsigned id)
{
    struct span_context context = {.trace_id = {1}};
    memcpy(context.span_id, &id, sizeof id);
    return context;
}

static inline void encode(const struct given *given, int64_t time, struct buf *out)
{
    struct span_context link = context_of(given->link), parent = context_of(given->parent);
    struct span span = {.context = given->revision ? span_context_of_revision(given->revision)
                                                   : context_of(given->id),
                        .parent = given->parent ? &parent : NULL,
                        .name = given->verb ? "write" : given->name,
                        .failed = given->error != NULL,
                        .failure = given->error,
                        .start_us = time,
                        .end_us = time + 10};
    bool is_cluster_wide = one_of(given->resource, "nodes,namespaces");
    cleanup_free char *uid = mem_printf("uid-%s", given->object);
    cleanup_free char *owner = given->owner ? mem_printf("uid-%s", given->owner) : NULL;
    span_set_object(&span, &(struct span_object){.resource = given->resource,
                                                 .ns = is_cluster_wide    ? NULL
                                                       : given->namespace ? given->namespace
                                                                          : "shop",
                                                 .name = given->object,
                                                 .uid = uid});
    span_set_string(&span, "k8s.object.owner.uid", owner);
    span_set_string(&span, "skiff.verb", given->verb);
    span_set_string(&span, "user.name", given->user);
    span_set_string(&span, "k8s.node.name", given->node);
    span_set_string(&span, "skiff.changes", given->changes);
    span_set_string(&span, "skiff.summary", given->summary);
    span_set_string(&span, "skiff.scores", given->scores);
    if (given->removed)
        span_set_bool(&span, "skiff.removed", true);
    if (given->revision)
        span_set_int(&span, "skiff.revision", (int64_t)given->revision);
    if (given->woken_by)
        span_set_ints(&span, "skiff.woken_by", (uint64_t[]){given->woken_by, given->also_woken_by},
                      given->also_woken_by ? 2 : 1);
    if (given->link)
        span_add_link(&span, &link);
    span_encode(&span, out);
    buf_free(&span.attributes);
}

/* Sends a report and returns the HTTP status. If `given` is NULL, the report has no spans. */
static inline int send_report(struct collector *collector, struct sender sender,
                              const struct given *given)
{
    cleanup_buf struct buf resource = {0}, spans = {0}, request = {0};
    int64_t now = time_now_micros() + sender.clock_ahead_us;
    otlp_resource_string(&resource, "service.name", sender.component);
    otlp_resource_string(&resource, "host.name", sender.host ? sender.host : "claimed");
    if (sender.instance)
        otlp_resource_string(&resource, "service.instance.id", sender.instance);
    otlp_resource_int(&resource, "skiff.sent_unix_nano", now * 1000);
    otlp_resource_int(&resource, "skiff.spans.dropped", sender.dropped);
    if (given)
        encode(given, now, &spans);
    otlp_export_request(&resource, &spans, &request);
    cleanup_json cJSON *caller = cJSON_CreateObject();
    json_set_str(caller, "user", sender.user);
    if (sender.user && text_after(sender.user, NODE("")))
        json_set(caller, "groups", json_split_commas("system:nodes"));
    if (sender.credential)
        json_map_set(json_ensure_object(caller, "extra"),
                     "authentication.kubernetes.io/credential-id",
                     json_split_commas(sender.credential));
    cleanup_free char *pod_uid = sender.pod ? mem_printf("uid-%s", sender.pod) : NULL;
    if (pod_uid)
        json_map_set(json_ensure_object(caller, "extra"), "authentication.kubernetes.io/pod-uid",
                     json_split_commas(pod_uid));
    cleanup_error struct error *err = NULL;
    return collector_add_traces(collector, caller, request.data, request.len, &err) ? 200
                                                                                    : err->code;
}
#define SEND(collector, sender, ...) send_report(collector, sender, &(struct given){__VA_ARGS__})

/* Authorizes a request. `rights` is "*", "failing" for an error, or a comma-separated list of "VERB
 * RESOURCE[ NAMESPACE[ NAME]]". */
static inline bool has_right(void *rights, const cJSON *spec, struct error **err)
{
    if (same_text(rights, "failing")) {
        error_setf(err, "no answer");
        return false;
    }
    const cJSON *asked = json_get(spec, "resourceAttributes");
    cleanup_buf struct buf right = {0};
    buf_printf(&right, "%s %s", json_str_or(asked, "verb", "get"),
               json_str_or(asked, "resource", "details"));
    if (json_str(asked, "namespace"))
        buf_printf(&right, " %s", json_str(asked, "namespace"));
    if (json_str(asked, "name"))
        buf_printf(&right, " %s", json_str(asked, "name"));
    return same_text(rights, "*") || one_of(right.data, rights);
}

/* Returns the answer's text, or the status code as text. The caller frees it. cursor: NULL asks for
 * the tree of the object in the namespace "shop"; otherwise for the steps after the cursor. */
static inline char *ask(struct collector *collector, const char *rights, const char *resource,
                        const char *name, const char *cursor)
{
    cleanup_json cJSON *caller = cJSON_CreateObject(), *object = cJSON_CreateObject();
    json_set_str(caller, "user", "reader");
    json_set_str(object, "resource", resource);
    json_set_str(object, "namespace", "shop");
    json_set_str(object, "name", name);
    struct viewer viewer = {.caller = caller, .authorize = has_right, .userdata = (void *)rights};
    cleanup_buf struct buf out = {0};
    cleanup_error struct error *err = NULL;
    bool ok =
        cursor ? collector_steps(collector, &viewer,
                                 &(struct steps_query){.after = cursor, .limit = 1000}, &out, &err)
               : collector_tree(collector, &viewer, object, &out, &err);
    viewer_clear(&viewer);
    return ok ? buf_take(&out) : mem_printf("%d", err->code);
}

/* The tree as "DEPTH:NAME/OBJECT ...". The caller frees it. */
static inline char *outline(struct collector *collector, const char *rights, const char *resource,
                            const char *name)
{
    cleanup_free char *text = ask(collector, rights, resource, name, NULL);
    cleanup_json cJSON *answer = json_parse(text, strlen(text), NULL);
    cleanup_strmap struct strmap depths = {0};
    struct buf out = {0};
    const cJSON *step;
    cJSON_ArrayForEach (step, json_get(answer, "steps")) {
        int64_t depth = strmap_number(&depths, json_str(step, "parent"), -1) + 1;
        strmap_at(&depths, json_str(step, "id"))->number = depth;
        buf_printf(&out, "%s%d:%s/%s", out.len ? " " : "", (int)depth,
                   json_str_or(step, "verb", json_str(step, "name")),
                   json_str(step, "object.name"));
    }
    return buf_take(&out);
}
#define ASSERT_OUTLINE(collector, rights, resource, name, wanted)                                  \
    do {                                                                                           \
        cleanup_free char *got = outline(collector, rights, resource, name);                       \
        ck_assert_str_eq(got, wanted);                                                             \
    } while (0)

static const struct {
    const struct sender *sender;
    struct given given;
} pod_start[] = {
    {&apiserver,
     {.verb = "create",
      .resource = "replicasets",
      .object = "web",
      .revision = 1,
      .user = "alice",
      .changes = "[{\"path\":\"spec.replicas\",\"new\":1}]"}},
    {&controllers,
     {.name = "reconcile",
      .resource = "replicasets",
      .object = "web",
      .id = 1,
      .woken_by = 1,
      .summary = "saw db-password"}},
    {&apiserver,
     {.verb = "create",
      .resource = "pods",
      .object = "web-1",
      .owner = "web",
      .revision = 2,
      .user = CONTROLLERS,
      .link = 1}},
    {&scheduler,
     {.name = "schedule",
      .resource = "pods",
      .object = "web-1",
      .id = 2,
      .woken_by = 2,
      .scores = "{\"worker-1\":7,\"worker-2\":6}"}},
    {&apiserver,
     {.verb = "update",
      .resource = "pods",
      .object = "web-1",
      .owner = "web",
      .revision = 3,
      .user = SCHEDULER,
      .link = 2,
      .node = "worker-1"}},
    {&kubelet, {.name = "sync-pod", .resource = "pods", .object = "web-1", .id = 3, .woken_by = 3}},
    {&kubelet, {.name = "sandbox", .resource = "pods", .object = "web-1", .id = 4, .parent = 3}},
};
#define POD_START                                                                                  \
    "0:create/web 1:reconcile/web 2:create/web-1 3:schedule/web-1 4:update/web-1 5:sync-pod/web-1 6:sandbox/web-1"

static inline struct collector *new_collector(size_t bytes)
{
    return collector_new(&(struct collector_options){.host = "cp-1", .history_bytes = bytes});
}

static inline struct collector *with_pod_start(struct collector *collector)
{
    for (size_t i = 0; i < ARRAY_LEN(pod_start); i++)
        ck_assert_int_eq(send_report(collector, *pod_start[i].sender, &pod_start[i].given), 200);
    return collector;
}

static inline void cleanup_collector_pointer(struct collector **collector)
{
    collector_free(*collector);
}
#define cleanup_collector __attribute__((cleanup(cleanup_collector_pointer)))
enum { MEBIBYTE = 1 << 20 };
#define ASSERT_HAS(text, part)   ck_assert_msg(strstr(text, part), "no %s in %.900s", part, text)
#define ASSERT_LACKS(text, part) ck_assert_msg(!strstr(text, part), "%s in %.900s", part, text)
