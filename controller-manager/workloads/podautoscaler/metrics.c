/* The autoscaler's client of the resource, custom and external metrics APIs. Nothing is cached:
 * every call asks the API server, for custom metrics first which version the adapter prefers. An
 * answer without items is an error, never a value of zero. */
#include "controller-manager/workloads/podautoscaler/metrics.h"
#include <string.h>
#include "common/program/component.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/api/quantity.h"
#include "common/api/selector.h"
#include "common/base/timefmt.h"
#include "common/base/saturate.h"
#include "common/base/text.h"

#define CUSTOM   "custom.metrics.k8s.io"
#define EXTERNAL "external.metrics.k8s.io"

enum { DEFAULT_WINDOW_US = 60 * 1000000 };

static void add_query(struct buf *path, const char *name, const char *value)
{
    kube_query(path, name, value && *value ? value : NULL);
}

/* The metric's own selector, in its query form. */
static bool add_metric_selector(struct buf *path, const char *name, const cJSON *metric,
                                struct error **err)
{
    const cJSON *given = json_get(metric, "selector");
    if (!given)
        return true;
    struct label_selector *selector = label_selector_from_json(given, err);
    if (!selector)
        return false;
    cleanup_free char *text = label_selector_text(selector);
    label_selector_free(selector);
    add_query(path, name, text);
    return true;
}

/* Conditions show errors as client-go words them: it names the request if the server has not
 * explained the failure. Kubernetes' apiserver does not when an API is missing or unavailable. */
static void name_request(struct error **err, const char *request)
{
    const struct error *e = *err;
    cleanup_json cJSON *details =
        e->details ? json_parse(e->details, strlen(e->details), NULL) : NULL;
    const cJSON *cause = cJSON_GetArrayItem(json_get(details, "causes"), 0);
    bool is_plain = same_text(json_str_or(cause, "reason", ""), "UnexpectedServerResponse");
    struct error *named = NULL;
    if (e->code == 404 && (is_plain || (details && !details->child)))
        error_setf(&named, "the server could not find the requested resource (get %s)", request);
    else if (e->code == 503 && (is_plain || !details))
        error_setf(&named, "the server is currently unable to handle the request (get %s)",
                   request);
    else if (e->code >= 500 && is_plain)
        error_setf(
            &named,
            "an error on the server (\"%s\") has prevented the request from succeeding (get %s)",
            json_str_or(cause, "message", ""), request);
    if (named) {
        error_free(*err);
        *err = named;
    }
}

/* request: "pods.metrics.k8s.io", for errors. */
static cJSON *get_metrics(struct kube_client *c, const char *path, const char *request,
                          struct error **err)
{
    struct error *e = NULL;
    cJSON *answer = kube_get(c, path, &e);
    if (!answer) {
        name_request(&e, request);
        error_move(err, e);
    }
    return answer;
}

/* Takes an answer, or NULL with its error. No items are an error too. api: "resource metrics API".
 */
static cJSON *require_items(cJSON *answer, const char *api, struct error **err)
{
    if (!answer) {
        error_wrap(err, "unable to fetch metrics from %s", api);
        return NULL;
    }
    if (cJSON_GetArraySize(json_get(answer, "items")))
        return answer;
    cJSON_Delete(answer);
    error_setf(err, "no metrics returned from %s", api);
    return NULL;
}

static int64_t time_of(const cJSON *item)
{
    int64_t us;
    return time_parse(json_str_or(item, "timestamp", ""), &us) ? us : 0;
}

/* --- resources --- */

static int64_t window_of(const cJSON *item)
{
    int64_t ms;
    return component_parse_duration(json_str_or(item, "window", ""), &ms) ? ms * 1000
                                                                          : DEFAULT_WINDOW_US;
}

/* A pod of which one container is not known would seem to use less than it does. */
static bool sum_of_containers(const cJSON *item, const char *resource, const char *container,
                              int64_t *sum)
{
    const cJSON *c;
    bool found = false;
    *sum = 0;
    cJSON_ArrayForEach (c, json_get(item, "containers")) {
        if (container && strcmp(json_str_or(c, "name", ""), container) != 0)
            continue;
        const char *text = json_map_str(json_get(c, "usage"), resource);
        if (!text)
            return false;
        *sum = saturating_add(*sum, quantity_text_milli(text));
        found = true;
    }
    return found;
}

bool metrics_of_resource(struct kube_client *c, const char *ns, const char *selector,
                         const char *resource, const char *container, struct pod_samples *out,
                         struct error **err)
{
    cleanup_buf struct buf path = {0};
    kube_path(&path, "metrics.k8s.io/v1beta1", "pods", ns, NULL, NULL);
    add_query(&path, "labelSelector", selector);
    cleanup_json cJSON *answer = require_items(
        get_metrics(c, buf_str(&path), "pods.metrics.k8s.io", err), "resource metrics API", err);
    const cJSON *item;
    int64_t sum;
    cJSON_ArrayForEach (item, json_get(answer, "items")) {
        if (sum_of_containers(item, resource, container, &sum))
            pod_samples_add(out, meta_name(item), sum, time_of(item), window_of(item));
    }
    return answer;
}

/* --- custom metrics --- */

/* Adapters serve v1beta1, v1beta2 or both. */
static bool begin_custom_path(struct kube_client *c, const char *ns, const char *resource,
                              struct buf *path, struct error **err)
{
    cleanup_error struct error *e = NULL;
    cleanup_json cJSON *group = kube_get(c, "/apis/" CUSTOM, &e);
    const char *version = json_str_or(group, "preferredVersion.version", "");
    if (!*version) {
        if (!e || kube_error_is(e, "NotFound")) {
            error_setf(err, "no custom metrics API (" CUSTOM ") registered");
        } else {
            error_move(err, e);
            e = NULL;
        }
        return false;
    }
    cleanup_free char *api_version = mem_printf(CUSTOM "/%s", version);
    kube_path(path, api_version, resource, ns, NULL, NULL);
    return true;
}

/* resource: NULL for the namespace itself. */
static cJSON *get_custom(struct kube_client *c, const char *ns, const char *resource,
                         const char *name, const char *selector, const cJSON *metric,
                         struct error **err)
{
    cleanup_buf struct buf path = {0};
    if (!begin_custom_path(c, ns, resource ? resource : "metrics", &path, err))
        return NULL;
    cleanup_free char *request = mem_printf("%s." CUSTOM " %s", resource ? resource : "metrics",
                                            resource ? name : json_str_or(metric, "name", ""));
    if (resource)
        kube_path_add(&path, name);
    kube_path_add(&path, json_str_or(metric, "name", ""));
    add_query(&path, "labelSelector", selector);
    if (!add_metric_selector(&path, "metricLabelSelector", metric, err))
        return NULL;
    return get_metrics(c, buf_str(&path), request, err);
}

bool metrics_of_pods(struct kube_client *c, const char *ns, const char *selector,
                     const cJSON *metric, struct pod_samples *out, struct error **err)
{
    cleanup_json cJSON *answer = require_items(
        get_custom(c, ns, "pods", "*", selector, metric, err), "custom metrics API", err);
    const cJSON *item;
    cJSON_ArrayForEach (item, json_get(answer, "items")) {
        /* v1beta1 says "window", v1beta2 "windowSeconds". */
        int64_t seconds = json_int(item, "windowSeconds", json_int(item, "window", 0));
        pod_samples_add(out, json_str_or(item, "describedObject.name", ""),
                        quantity_text_milli(json_str(item, "value")), time_of(item),
                        seconds ? saturate_seconds(seconds) * 1000000 : DEFAULT_WINDOW_US);
    }
    return answer;
}

bool metric_of_object(struct kube_client *c, const char *ns, const char *resource, const char *name,
                      const cJSON *metric, int64_t *out, struct error **err)
{
    cleanup_json cJSON *answer = get_custom(c, ns, resource, name, NULL, metric, err);
    if (!answer)
        return false;
    const cJSON *items = json_get(answer, "items");
    if (cJSON_GetArraySize(items) != 1) {
        error_setf(
            err, "the custom metrics API server returned %d results when we asked for exactly one",
            cJSON_GetArraySize(items));
        return false;
    }
    *out = quantity_text_milli(json_str(items->child, "value"));
    return true;
}

/* --- external metrics --- */

bool metric_external(struct kube_client *c, const char *ns, const cJSON *metric, int64_t *out,
                     struct error **err)
{
    cleanup_buf struct buf path = {0};
    kube_path(&path, EXTERNAL "/v1beta1", json_str_or(metric, "name", ""), ns, NULL, NULL);
    if (!add_metric_selector(&path, "labelSelector", metric, err))
        return false;
    cleanup_free char *request = mem_printf("%s." EXTERNAL, json_str_or(metric, "name", ""));
    cleanup_json cJSON *answer =
        require_items(get_metrics(c, buf_str(&path), request, err), "external metrics API", err);
    const cJSON *item;
    *out = 0;
    cJSON_ArrayForEach (item, json_get(answer, "items")) {
        if (__builtin_add_overflow(*out, quantity_text_milli(json_str(item, "value")), out))
            *out = INT64_MAX;
    }
    return answer;
}
