/* Autoscalers at work against an API in this process that has scales and metrics. */
#include <check.h>
#include "common/api/quantity.h"
#include "common/program/features.h"
#include "tests/unit/controller-manager/cluster.h"
#include "tests/unit/suite.h"

/* What other metrics APIs answer: the test's, by the beginning of the path. */
static struct {
    const char *path;
    char *answer;
    char query[256]; /* of the last request */
} adapters[8];
static int refuse_scales;   /* the next n writes of a scale meet a conflict */
static bool overtake_scale; /* just before the next write of a scale, a user scales to zero */

static void adapter_set(int i, const char *path, const char *answer)
{
    free(adapters[i].answer);
    adapters[i].path = path;
    adapters[i].answer = mem_strdup(answer);
}

static bool ask_adapters(struct httpd_request *r, const char *path)
{
    for (size_t i = 0; i < ARRAY_LEN(adapters); i++) {
        if (!adapters[i].path || strcmp(adapters[i].path, path) != 0)
            continue;
        snprintf(adapters[i].query, sizeof adapters[i].query, "%s", httpd_query_string(r));
        httpd_reply(r, 200, "application/json", adapters[i].answer, strlen(adapters[i].answer));
        return true;
    }
    return false;
}

/* A pod's label "use" is the CPU that it takes. */
static void reply_metrics(struct fake_api *a, struct httpd_request *r)
{
    char now[TIME_TEXT_MAX];
    cleanup_json cJSON *list = cJSON_CreateObject();
    cJSON *items = json_ensure_array(list, "items");
    for (struct fake_object *o = a->objects; o; o = o->next) {
        const char *use =
            strcmp(o->collection, "v1/pods") ? NULL : json_map_str(meta_labels(o->json), "use");
        if (!use)
            continue;
        cleanup_free char *text =
            mem_printf("{\"metadata\":{\"name\":\"%s\"},\"timestamp\":\"%s\",\"window\":\"15.0s\","
                       "\"containers\":"
                       "[{\"name\":\"c\",\"usage\":{\"cpu\":\"%s\",\"memory\":\"20Mi\"}}]}",
                       o->name, time_format(time_now_seconds(), now), use);
        cJSON_AddItemToArray(items, json_parse(text, strlen(text), NULL));
    }
    fake_reply(r, 200, list);
}

static void reply_scale(struct fake_api *a, struct httpd_request *r, const struct fake_path *p)
{
    struct fake_object *o = fake_find(a, p->collection, p->ns, p->name);
    size_t len;
    const char *text = httpd_body(r, &len);
    cleanup_json cJSON *body = len ? json_parse(text, len, NULL) : NULL;
    if (!o) {
        fake_status(r, 404, "NotFound", "not found");
        return;
    }
    if (body && overtake_scale) {
        overtake_scale = false;
        json_set_int(o->json, "spec.replicas", 0);
        cluster_changed(a, o);
    }
    if (body && (refuse_scales-- > 0 ||
                 strcmp(json_str_or(body, "metadata.resourceVersion", ""),
                        json_str_or(o->json, "metadata.resourceVersion", "")) != 0)) {
        fake_status(r, 409, "Conflict", "the object has been modified");
        return;
    }
    if (body) {
        json_set_int(o->json, "spec.replicas", json_int(body, "spec.replicas", 0));
        cluster_changed(a, o);
    }
    cleanup_json cJSON *scale = cJSON_CreateObject();
    json_set(scale, "metadata", json_dup(json_get(o->json, "metadata")));
    json_set_int(scale, "spec.replicas", json_int(o->json, "spec.replicas", 0));
    json_set_int(scale, "status.replicas", json_int(o->json, "status.replicas", 0));
    json_set_str(scale, "status.selector", json_str(o->json, "status.selector"));
    fake_reply(r, 200, scale);
}

static void handle(struct httpd_request *r, void *userdata)
{
    struct fake_api *a = userdata;
    const char *path = httpd_path(r);
    struct fake_path p;
    bool scale = fake_parse_path(path, &p) && !strcmp(p.sub, "scale");
    bool metrics = !strcmp(path, "/apis/metrics.k8s.io/v1beta1/namespaces/x/pods");
    pthread_mutex_lock(&a->lock);
    bool done = ask_adapters(r, path);
    if (!done && scale)
        reply_scale(a, r, &p);
    else if (!done && metrics)
        reply_metrics(a, r);
    pthread_mutex_unlock(&a->lock);
    if (!done && !scale && !metrics)
        cluster_handle(r, userdata);
}

static int64_t sync_period_ms = 30;

static void start(struct cluster *c)
{
    struct manager_options m;
    manager_default_options(&m);
    m.autoscaler.sync_period_ms = sync_period_ms;
    m.autoscaler.downscale_stabilization_ms = 100;
    cluster_start(c, "horizontal-pod-autoscaler-controller", &m);
}

static struct cluster *begin(void)
{
    struct cluster *c = cluster_new();
    /* The same API with our handler in front of its own. */
    httpd_stop(c->api->httpd);
    struct httpd_options o = {.address = "127.0.0.1:0",
                              .threads = 2,
                              .max_body = 1 << 20,
                              .handler = handle,
                              .userdata = c->api};
    c->api->httpd = httpd_start(&o, NULL);
    free(c->api->url);
    c->api->url = mem_printf("http://127.0.0.1:%d", httpd_port(c->api->httpd));
    kube_client_free(c->client);
    c->client = fake_client(c->api);
    for (size_t i = 0; i < ARRAY_LEN(adapters); i++)
        adapters[i].path = NULL;
    refuse_scales = 0;
    overtake_scale = false;
    start(c);
    return c;
}

static void add_target(struct cluster *c, const char *collection, const char *kind,
                       const char *name, int replicas)
{
    cleanup_free char *text = mem_printf(
        "{\"apiVersion\":\"%.*s\",\"kind\":\"%s\",\"metadata\":{\"name\":\"%s\",\"namespace\":"
        "\"x\"},"
        "\"spec\":{\"replicas\":%d},\"status\":{\"replicas\":%d,\"selector\":\"app=%s\"}}",
        (int)(strrchr(collection, '/') - collection), collection, kind, name, replicas, replicas,
        name);
    cluster_add(c, collection, text);
}

static void add_pod(struct cluster *c, const char *app, const char *name, const char *use)
{
    cleanup_free char *text = mem_printf(
        "{\"apiVersion\":\"v1\",\"kind\":\"Pod\",\"metadata\":{\"name\":\"%s\",\"namespace\":\"x\","
        "\"labels\":{\"app\":\"%s\",\"use\":\"%s\"}},"
        "\"spec\":{\"containers\":[{\"name\":\"c\",\"resources\":{\"requests\":{\"cpu\":\"100m\","
        "\"memory\":\"10Mi\"}}}]},"
        "\"status\":{\"phase\":\"Running\",\"startTime\":\"2025-01-01T00:00:00Z\",\"conditions\":"
        "[{\"type\":\"Ready\",\"status\":\"True\",\"lastTransitionTime\":\"2025-01-01T00:00:00Z\"}]"
        "}}",
        name, app, use);
    cluster_add(c, "v1/pods", text);
    cluster_wait_seen(c, "pods");
}

#define CPU                                                                                        \
    "{\"type\":\"Resource\",\"resource\":{\"name\":\"cpu\",\"target\":{\"type\":\"Utilization\","  \
    "\"averageUtilization\":50}}}"
#define HPAS "autoscaling/v2/horizontalpodautoscalers"

static void add_autoscaler(struct cluster *c, const char *name, const char *api_version,
                           const char *kind, const char *target, const char *metrics)
{
    cleanup_free char *text =
        mem_printf("{\"apiVersion\":\"autoscaling/"
                   "v2\",\"kind\":\"HorizontalPodAutoscaler\",\"metadata\":{\"name\":\"%s\","
                   "\"namespace\":\"x\"},"
                   "\"spec\":{\"minReplicas\":1,\"maxReplicas\":10,\"scaleTargetRef\":{"
                   "\"apiVersion\":\"%s\",\"kind\":\"%s\",\"name\":\"%s\"},"
                   "\"metrics\":[%s]},\"status\":{\"desiredReplicas\":0}}",
                   name, api_version, kind, target, metrics);
    cluster_add(c, HPAS, text);
}

static bool field_is(struct cluster *c, const char *collection, const char *name, const char *path,
                     const char *want)
{
    cleanup_free char *have = fake_field(c->api, collection, "x", name, path);
    return strcmp(have, want) == 0;
}
#define replicas_are(c, want) field_is(c, "apps/v1/deployments", "web", "spec.replicas", want)

/* "True ValidMetricFound the HPA was able ..." */
static bool condition_says(struct cluster *c, const char *name, const char *type, const char *part)
{
    cleanup_free char *text = fake_field(c->api, HPAS, "x", name, "status.conditions");
    cleanup_json cJSON *all = json_parse(text, strlen(text), NULL);
    const cJSON *o = condition_find(all, type);
    cleanup_free char *said =
        mem_printf("%s %s %s", json_str_or(o, "status", ""), json_str_or(o, "reason", ""),
                   json_str_or(o, "message", ""));
    return strstr(said, part) != NULL;
}

static bool event_says(const cJSON *event, const void *part)
{
    cleanup_free char *said =
        mem_printf("%s %s", json_str_or(event, "reason", ""), json_str_or(event, "message", ""));
    return strstr(said, part) != NULL;
}

static bool has_event(struct cluster *c, const char *part)
{
    cleanup_json cJSON *e = cluster_find(c, "v1/events", event_says, part);
    return e != NULL;
}

START_TEST(load_moves_the_size)
{
    struct cluster *c = begin();
    add_target(c, "apps/v1/deployments", "Deployment", "web", 2);
    add_pod(c, "web", "a", "150m");
    add_pod(c, "web", "b", "90m");
    add_pod(c, "other", "z", "9");
    refuse_scales = 2; /* somebody else writes at the same time */
    add_autoscaler(c, "web", "apps/v1", "Deployment", "web", CPU);
    fake_eventually(!replicas_are(c, "2")); /* twice as many, for one period; 5 are wanted */
    fake_eventually(has_event(c, "SuccessfulRescale New size: 4; reason: cpu resource utilization "
                                 "(percentage of request) above target"));
    fake_eventually(replicas_are(c, "5"));
    fake_eventually(field_is(c, HPAS, "web", "status.currentReplicas", "5"));
    ck_assert(field_is(c, HPAS, "web", "status.currentMetrics",
                       "[{\"type\":\"Resource\",\"resource\":{\"name\":\"cpu\",\"current\":{"
                       "\"averageUtilization\":120,\"averageValue\":\"120m\"}}}]"));
    ck_assert(
        condition_says(c, "web", "ScalingActive",
                       "True ValidMetricFound the HPA was able to successfully calculate a replica "
                       "count from cpu resource utilization (percentage of request)"));
    cleanup_free char *scaled = fake_field(c->api, HPAS, "x", "web", "status.lastScaleTime");
    ck_assert_int_eq(strlen(scaled), 20);
    /* Less to do: smaller, when that has lasted. */
    fake_change(c->api, "v1/pods", "x", "a", "{\"metadata\":{\"labels\":{\"use\":\"10m\"}}}");
    fake_change(c->api, "v1/pods", "x", "b", "{\"metadata\":{\"labels\":{\"use\":\"10m\"}}}");
    fake_eventually(replicas_are(c, "1"));
    fake_eventually(
        has_event(c, "SuccessfulRescale New size: 1; reason: All metrics below target"));
    /* Its bounds hold whatever is measured; zero is left alone. */
    fake_change(c->api, HPAS, "x", "web", "{\"spec\":{\"minReplicas\":3}}");
    fake_eventually(replicas_are(c, "3"));
    fake_eventually(
        has_event(c, "New size: 3; reason: Current number of replicas below Spec.MinReplicas"));
    fake_change(c->api, "apps/v1/deployments", "x", "web", "{\"spec\":{\"replicas\":30}}");
    fake_eventually(
        has_event(c, "New size: 10; reason: Current number of replicas above Spec.MaxReplicas"));
    fake_change(c->api, "apps/v1/deployments", "x", "web", "{\"spec\":{\"replicas\":0}}");
    fake_eventually(condition_says(
        c, "web", "ScalingActive",
        "False ScalingDisabled scaling is disabled since the replica count of the target is zero"));
    ck_assert(replicas_are(c, "0"));
    cluster_free(c);
}
END_TEST

START_TEST(a_scale_to_zero_during_a_look_stays)
{
    struct cluster *c = begin();
    add_target(c, "apps/v1/deployments", "Deployment", "web", 30);
    overtake_scale = true;
    add_autoscaler(c, "web", "apps/v1", "Deployment", "web", CPU);
    fake_eventually(has_event(c, "New size: 10"));
    ck_assert(replicas_are(c, "0"));
    fake_eventually(condition_says(c, "web", "ScalingActive", "False ScalingDisabled"));
    cluster_free(c);
}
END_TEST

START_TEST(custom_resources_and_the_smallest_problem)
{
    struct cluster *c = begin();
    add_target(c, "museum.example/v2/paintings", "Painting", "lisa", 1);
    add_pod(c, "lisa", "a", "200m");
    /* By the group alone: the version need not be there any more. */
    add_autoscaler(
        c, "lisa", "museum.example/v0", "Painting", "lisa",
        "{\"type\":\"ContainerResource\",\"containerResource\":{\"name\":\"cpu\",\"container\":"
        "\"c\",\"target\":{\"type\":\"AverageValue\",\"averageValue\":\"70m\"}}}");
    fake_eventually(field_is(c, "museum.example/v2/paintings", "lisa", "spec.replicas", "3"));
    fake_eventually(has_event(c, "New size: 3; reason: cpu resource above target"));
    /* What can't be done is said in a condition and an event. */
    add_autoscaler(c, "lost", "apps/v1", "Deployment", "lost", CPU);
    fake_eventually(condition_says(c, "lost", "AbleToScale",
                                   "False FailedGetScale the HPA controller was unable to get the "
                                   "target's current scale: not found"));
    add_autoscaler(c, "odd", "apps/v1", "Bogus", "lost", CPU);
    fake_eventually(has_event(c, "FailedGetScale no matches for kind \"Bogus\" in group \"apps\""));
    add_target(c, "apps/v1/deployments", "Deployment", "idle", 1);
    add_autoscaler(c, "idle", "apps/v1", "Deployment", "idle", CPU);
    fake_eventually(
        condition_says(c, "idle", "ScalingActive",
                       "False FailedGetResourceMetric the HPA was unable to compute the replica "
                       "count: failed to get cpu utilization: no pods returned by selector"));
    fake_eventually(has_event(
        c, "FailedComputeMetricsReplicas invalid metrics (1 invalid out of 1), first error is: "
           "failed to get cpu resource metric value: failed to get cpu utilization: "));
    fake_eventually(field_is(c, HPAS, "idle", "status.currentMetrics", "[{\"type\":\"\"}]"));
    /* Two for the same pods: neither does anything. */
    add_autoscaler(c, "rival", "museum.example/v2", "Painting", "lisa", CPU);
    fake_eventually(condition_says(c, "rival", "ScalingActive",
                                   "False AmbiguousSelector pods by selector app=lisa are "
                                   "controlled by multiple HPAs: [x/lisa x/rival]"));
    fake_delete(c->api, HPAS, "x", "lisa");
    fake_eventually(condition_says(c, "rival", "ScalingActive", "True ValidMetricFound"));
    cluster_free(c);
}
END_TEST

START_TEST(metrics_of_other_apis)
{
    struct cluster *c = begin();
    add_target(c, "apps/v1/deployments", "Deployment", "web", 2);
    add_pod(c, "web", "a", "50m");
    add_pod(c, "web", "b", "50m");
    add_autoscaler(c, "web", "apps/v1", "Deployment", "web",
                   "{\"type\":\"Pods\",\"pods\":{\"metric\":{\"name\":\"requests\",\"selector\":{"
                   "\"matchLabels\":{\"verb\":\"GET\"}}},\"target\":{\"type\":\"AverageValue\","
                   "\"averageValue\":\"10\"}}}");
    fake_eventually(
        condition_says(c, "web", "ScalingActive",
                       "False FailedGetPodsMetric the HPA was unable to compute the replica count: "
                       "unable to get metric requests: unable to fetch metrics from custom metrics "
                       "API: no custom metrics API (custom.metrics.k8s.io) registered"));
    pthread_mutex_lock(&c->api->lock);
    adapter_set(0, "/apis/custom.metrics.k8s.io",
                "{\"preferredVersion\":{\"version\":\"v1beta2\"}}");
    adapter_set(1, "/apis/custom.metrics.k8s.io/v1beta2/namespaces/x/pods/*/requests",
                "{\"items\":[{\"describedObject\":{\"name\":\"a\"},\"value\":\"10\"},{"
                "\"describedObject\":{\"name\":\"b\"},\"value\":\"20500m\"}]}");
    adapter_set(2, "/apis/custom.metrics.k8s.io/v1beta2/namespaces/x/deployments.apps/front/hits",
                "{\"items\":[{\"value\":\"2k\"}]}");
    adapter_set(3, "/apis/custom.metrics.k8s.io/v1beta2/namespaces/x/metrics/hits",
                "{\"items\":[{\"value\":\"900\"}]}");
    adapter_set(4, "/apis/external.metrics.k8s.io/v1beta1/namespaces/x/queue",
                "{\"items\":[{\"value\":\"30\"},{\"value\":\"47\"}]}");
    pthread_mutex_unlock(&c->api->lock);
    fake_eventually(replicas_are(c, "4"));
    /* Once more for the event: the warnings so far may have used up all that an object gets. */
    cluster_stop_manager(c);
    fake_change(c->api, "apps/v1/deployments", "x", "web", "{\"spec\":{\"replicas\":2}}");
    start(c);
    fake_eventually(has_event(c, "New size: 4; reason: pods metric requests above target"));
    cluster_stop_manager(c); /* or it may meet the next size with the old metrics */
    ck_assert_str_eq(adapters[1].query, "labelSelector=app%3Dweb&metricLabelSelector=verb%3DGET");
    /* One of two works and asks for more: that is enough. It asks for fewer: then nobody knows. */
    fake_change(c->api, "apps/v1/deployments", "x", "web",
                "{\"spec\":{\"replicas\":2},\"status\":{\"replicas\":2}}");
    fake_change(c->api, HPAS, "x", "web",
                "{\"spec\":{\"metrics\":[{\"type\":\"External\",\"external\":{\"metric\":{\"name\":"
                "\"nothing\"},\"target\":{\"type\":\"Value\",\"value\":\"5\"}}},"
                "{\"type\":\"External\",\"external\":{\"metric\":{\"name\":\"queue\",\"selector\":{"
                "\"matchLabels\":{\"topic\":\"mail\",\"a\":\"b\"},\"matchExpressions\":"
                "[{\"key\":\"k\",\"operator\":\"In\",\"values\":[\"v\",\"w\"]}]}},\"target\":{"
                "\"type\":\"AverageValue\",\"averageValue\":\"25\"}}}]}}");
    start(c);
    fake_eventually(has_event(
        c, "New size: 4; reason: external metric "
           "queue(&LabelSelector{MatchLabels:map[string]string{a: b,topic: mail,},MatchExpressions:"
           "[]LabelSelectorRequirement{LabelSelectorRequirement{Key:k,Operator:In,Values:[v "
           "w],},},}) above target"));
    fake_eventually(has_event(c, "FailedGetExternalMetric unable to get external metric "
                                 "x/nothing/nil: no metrics returned from external metrics API"));
    fake_change(c->api, "apps/v1/deployments", "x", "web",
                "{\"spec\":{\"replicas\":6},\"status\":{\"replicas\":6}}");
    fake_eventually(condition_says(c, "web", "ScalingActive", "False FailedGetExternalMetric"));
    ck_assert(replicas_are(c, "6"));
    /* One value for an object, and for the namespace. */
    cluster_stop_manager(c);
    fake_change(
        c->api, HPAS, "x", "web",
        "{\"spec\":{\"metrics\":[{\"type\":\"Object\",\"object\":{\"describedObject\":{"
        "\"apiVersion\":\"apps/v1\",\"kind\":\"Deployment\",\"name\":\"front\"},"
        "\"metric\":{\"name\":\"hits\"},\"target\":{\"type\":\"Value\",\"value\":\"500\"}}}]}}");
    start(c);
    fake_eventually(has_event(c, "New size: 8; reason: Deployment metric hits above target"));
    fake_eventually(field_is(
        c, HPAS, "web", "status.currentMetrics",
        "[{\"type\":\"Object\",\"object\":{\"metric\":{\"name\":\"hits\"},\"describedObject\":{"
        "\"apiVersion\":\"apps/"
        "v1\",\"kind\":\"Deployment\",\"name\":\"front\"},\"current\":{\"value\":\"2k\"}}}]"));
    add_target(c, "apps/v1/deployments", "Deployment", "whole", 2);
    add_autoscaler(c, "whole", "apps/v1", "Deployment", "whole",
                   "{\"type\":\"Object\",\"object\":{\"describedObject\":{\"apiVersion\":\"v1\","
                   "\"kind\":\"Namespace\",\"name\":\"x\"},"
                   "\"metric\":{\"name\":\"hits\"},\"target\":{\"type\":\"AverageValue\","
                   "\"averageValue\":\"300\"}}}");
    fake_eventually(has_event(c, "New size: 3; reason: external metric hits(nil) above target"));
    cluster_free(c);
}
END_TEST

/* The API accepts any text as the name of a described object. */
START_TEST(a_described_object_cannot_lead_to_another_path)
{
    struct cluster *c = begin();
    pthread_mutex_lock(&c->api->lock);
    adapter_set(0, "/apis/custom.metrics.k8s.io",
                "{\"preferredVersion\":{\"version\":\"v1beta2\"}}");
    adapter_set(1, "/apis/custom.metrics.k8s.io/v1beta2/namespaces/x/pods/../../y/metrics/hits",
                "{\"items\":[{\"value\":\"900\"}]}");
    pthread_mutex_unlock(&c->api->lock);
    add_target(c, "apps/v1/deployments", "Deployment", "web", 2);
    add_autoscaler(c, "web", "apps/v1", "Deployment", "web",
                   "{\"type\":\"Object\",\"object\":{\"describedObject\":{\"apiVersion\":\"v1\","
                   "\"kind\":\"Pod\",\"name\":\"../../y/metrics\"},\"metric\":{\"name\":\"hits\"},"
                   "\"target\":{\"type\":\"AverageValue\",\"averageValue\":\"300\"}}}");
    fake_eventually(has_event(c, "\"../../y/metrics\": [may not contain '/']"));
    ck_assert(replicas_are(c, "2"));
    cluster_free(c);
}
END_TEST

static void set_queue_length(struct cluster *c, int length)
{
    cleanup_free char *answer = mem_printf("{\"items\":[{\"value\":\"%d\"}]}", length);
    pthread_mutex_lock(&c->api->lock);
    adapter_set(0, "/apis/external.metrics.k8s.io/v1beta1/namespaces/x/queue", answer);
    pthread_mutex_unlock(&c->api->lock);
}

START_TEST(scales_to_zero_and_back_unless_paused)
{
    static const char *const targets[] = {"\"type\":\"Value\",\"value\":\"10\"",
                                          "\"type\":\"AverageValue\",\"averageValue\":\"10\""};
    cleanup_free char *metric = mem_printf(
        "{\"type\":\"External\",\"external\":{\"metric\":{\"name\":\"queue\"},\"target\":{%s}}}",
        targets[_i]);
    struct cluster *c = begin();
    set_queue_length(c, 0);
    add_target(c, "apps/v1/deployments", "Deployment", "web", 0);
    add_pod(c, "web", "web-1", "0");
    add_autoscaler(c, "web", "apps/v1", "Deployment", "web", metric);
    fake_change(c->api, HPAS, "x", "web", "{\"spec\":{\"minReplicas\":0}}");
    fake_change(c->api, "apps/v1/deployments", "x", "web", "{\"spec\":{\"replicas\":1}}");
    fake_eventually(replicas_are(c, "0"));
    ck_assert(condition_says(c, "web", "ScaledToZero", "True ScaledToZero"));

    set_queue_length(c, _i ? 25 : 10); /* on target, which is no reason to stay at zero */
    fake_eventually(replicas_are(c, _i ? "3" : "1"));
    fake_eventually(condition_says(c, "web", "ScaledToZero", "False NotScaledToZero"));

    set_queue_length(c, 0);
    fake_eventually(replicas_are(c, "0"));
    fake_change(c->api, HPAS, "x", "web", "{\"spec\":{\"minReplicas\":2}}");
    fake_eventually(replicas_are(c, "2"));

    set_queue_length(c, 40);
    fake_eventually(replicas_are(c, "4"));
    fake_change(c->api, HPAS, "x", "web", "{\"spec\":{\"minReplicas\":0}}");
    fake_change(c->api, "apps/v1/deployments", "x", "web", "{\"spec\":{\"replicas\":0}}");
    fake_eventually(condition_says(c, "web", "ScalingActive", "False ScalingDisabled"));
    ck_assert(replicas_are(c, "0"));
    cluster_free(c);
}
END_TEST

/* KEDA creates an autoscaler for a moment when it changes from one kind of pause to another. */
START_TEST(a_new_autoscaler_waits_for_a_period_before_1_37)
{
    feature_flags.version = _i ? "1.37" : "1.36";
    ck_assert(features_configure(NULL));
    sync_period_ms = 3600000;
    struct cluster *c = begin();
    add_target(c, "apps/v1/deployments", "Deployment", "web", 20);
    add_autoscaler(c, "web", "apps/v1", "Deployment", "web", CPU);
    if (_i)
        fake_eventually(replicas_are(c, "10"));
    else
        fake_consistently(replicas_are(c, "20"));
    cluster_free(c);
    sync_period_ms = 30;
}
END_TEST

int main(void)
{
    Suite *s = suite_create("autoscalers");
    TCase *t = tcase_create("all");
    tcase_set_timeout(t, 60);
    tcase_add_test(t, load_moves_the_size);
    tcase_add_test(t, a_scale_to_zero_during_a_look_stays);
    tcase_add_test(t, custom_resources_and_the_smallest_problem);
    tcase_add_test(t, metrics_of_other_apis);
    tcase_add_test(t, a_described_object_cannot_lead_to_another_path);
    tcase_add_loop_test(t, scales_to_zero_and_back_unless_paused, 0, 2);
    tcase_add_loop_test(t, a_new_autoscaler_waits_for_a_period_before_1_37, 0, 2);
    suite_add_tcase(s, t);
    return suite_run(s);
}
