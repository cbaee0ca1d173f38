/* What real requests show. Each pod of Skiff's ingress controller counts the statuses of the last
 * minutes for every backend. Failures from before the last change of the route, the Service or its
 * pods are left out, so a repair ends the alarm without another request. */
#include "tools/flow/diagnosis/examine.h"
#include "common/client/kube_path.h"
#include "tools/flow/path/ingress.h"
#include "tools/flow/path/sockets.h"

enum { CONTROLLERS_MAX = 10, FEW = 3, IN_A_ROW = 5 };

struct traffic {
    int64_t total, good, failed, in_a_row;
    int64_t good_age, failure_age; /* of the newest responses below and from 500, in seconds */
    const cJSON *worst;            /* the entry of the most frequent error */
    const cJSON *backend;          /* that it belongs to */
};

static bool is_failure(const cJSON *entry)
{
    return json_int(entry, "status", 0) >= 500 && !json_bool(entry, "refused", false);
}

static void add_backend(struct traffic *traffic, const cJSON *backend, int64_t unchanged_for)
{
    const cJSON *entry;
    traffic->in_a_row += (int32_t)json_int(backend, "failuresInARow", 0);
    cJSON_ArrayForEach (entry, json_get(backend, "statuses")) {
        int64_t count = (int32_t)json_int(entry, "count", 0),
                age = json_int(entry, "secondsAgo", 0);
        /* The controller learns of a ready pod a moment later. */
        if (age > unchanged_for - (json_bool(entry, "unanswered", false) ? 2 : 0))
            continue;
        int64_t *newest = is_failure(entry) ? &traffic->failure_age : &traffic->good_age;
        *newest = age < *newest ? age : *newest;
        traffic->total += count;
        traffic->failed += is_failure(entry) ? count : 0;
        if (json_int(entry, "status", 0) < 400) {
            traffic->good += count;
        } else if (is_failure(entry) == is_failure(traffic->worst)
                       ? count > json_int(traffic->worst, "count", 0)
                       : is_failure(entry)) {
            traffic->worst = entry;
            traffic->backend = backend;
        }
    }
}

static bool read_traffic(struct inquiry *inquiry, const cJSON *service, int64_t unchanged_for,
                         struct traffic *traffic)
{
    const cJSON *pod, *backend,
        *pods =
            cluster_is_skiff(&inquiry->reader)
                ? inquiry_read(
                      inquiry,
                      "/api/v1/namespaces/ingress-nginx/pods?labelSelector=app.kubernetes.io%2Fname%3D" INGRESS_CONTROLLER_NAME)
                : NULL;
    int asked = 0;
    bool is_known = false;
    cJSON_ArrayForEach (pod, json_get(pods, "items")) {
        if (!condition_is(pod, "Ready", "True") || asked++ >= CONTROLLERS_MAX ||
            strmap_has(&inquiry->done, name_of(pod)))
            continue;
        cleanup_buf struct buf path = {0};
        kube_path(&path, "v1", "pods", "ingress-nginx", name_of(pod), NULL);
        buf_adds(&path, ":10254/proxy/traffic");
        kube_query(&path, "namespace", namespace_of(service));
        const cJSON *backends = json_get(inquiry_read(inquiry, path.data), "backends");
        is_known |= backends != NULL;
        if (!backends) /* each attempt may cost a timeout */
            strmap_add(&inquiry->done, name_of(pod));
        cJSON_ArrayForEach (backend, backends)
            if (field_is(backend, "service", name_of(service)))
                add_backend(traffic, backend, unchanged_for);
    }
    return is_known;
}

/* Seconds since the last of these servers became ready, or `most`. selector: NULL for all. */
static int64_t ready_for(struct inquiry *inquiry, const cJSON *pods, const cJSON *selector,
                         int64_t most)
{
    const cJSON *pod;
    cJSON_ArrayForEach (pod, pods) {
        int64_t age = inquiry_age(inquiry, condition_of(pod, "Ready"), "lastTransitionTime");
        if (age < most && condition_is(pod, "Ready", "True") &&
            field_is(pod, "spec.restartPolicy", "Always") && is_selected(pod, selector))
            most = age;
    }
    return most;
}

/* One 500 may be one bad request, but a gateway's error does not depend on the request. */
static bool is_down(const struct traffic *traffic)
{
    if (traffic->failure_age >= traffic->good_age)
        return false;
    if (traffic->failed < traffic->total)
        return traffic->in_a_row >= IN_A_ROW;
    return traffic->failed >= FEW || json_int(traffic->worst, "status", 0) >= 502;
}

static void report_traffic(struct inquiry *inquiry, const cJSON *route, const cJSON *service,
                           const struct traffic *traffic, enum urgency urgency)
{
    bool is_refused = json_bool(traffic->worst, "refused", false),
         is_unanswered = json_bool(traffic->worst, "unanswered", false);
    int64_t status = json_int(traffic->worst, "status", 0);
    const cJSON *pod = pod_of_service(inquiry, service);
    cJSON *finding =
        report(inquiry, route, urgency, NULL,
               SAY("program-error/traffic", ARG(isAll, urgency == STUCK || !traffic->good),
                   ARG(service, name_of(service)), ARG(isRefused, is_refused),
                   ARG(isUnanswered, is_unanswered), ARG(status, status),
                   ARG(namespace, namespace_of(service)), ARG(pod, name_of(pod))));
    add_detail(finding,
               SAY("program-error/counts",
                   ARG(failed, traffic->failed ? traffic->failed : traffic->total - traffic->good),
                   ARG(total, traffic->total),
                   ARG(secondsAgo, json_int(traffic->worst, "secondsAgo", 0))));
    cite_observed(finding, "ingress-controller", traffic->backend);
    add_other_ports(finding, service, json_get(traffic->backend, "port"));
    const cJSON *annotation;
    cleanup_json cJSON *annotations = mask_field(&inquiry->mask, route, "metadata.annotations",
                                                 json_path(route, "metadata.annotations"));
    cJSON_ArrayForEach (annotation, annotations)
        if (annotation->string && text_after(annotation->string, "nginx."))
            add_detail(finding, SAY("supplier/annotation", ARG(name, annotation->string),
                                    ARG(value, annotation)));
    if (!is_refused)
        explain_failed_request(inquiry, finding, pod);
    add_own_changes(inquiry, finding, route);
}

void check_traffic(struct inquiry *inquiry, const cJSON *route, const cJSON *service)
{
    if (!is_first_time(inquiry, "traffic %s %s", namespace_of(service), name_of(service)))
        return;
    const cJSON *selector = json_path(service, "spec.selector"), *pod,
                *pods =
                    selector ? inquiry_list(inquiry, "pods", namespace_of(service), NULL) : NULL;
    int64_t of_route = inquiry_age_of_spec(inquiry, route),
            of_service = inquiry_age_of_spec(inquiry, service);
    struct traffic traffic = {.good_age = INT64_MAX, .failure_age = INT64_MAX};
    if (!read_traffic(
            inquiry, service,
            ready_for(inquiry, pods, selector, of_route < of_service ? of_route : of_service),
            &traffic))
        inquiry->lacks_traffic = true;
    inquiry->has_idle_route |= !traffic.good && !inquiry->may_fetch;
    if (traffic.total)
        phrase_append(inquiry->checked, SAY("checked/traffic"));
    cJSON_ArrayForEach (pod, pods)
        if (traffic.good && is_selected(pod, selector))
            strmap_remove(&inquiry->untested, json_str_or(pod, "metadata.uid", ""));
    if (inquiry->failed_status == json_int(traffic.worst, "status", 0))
        return;
    /* Something that the program needs may have been repaired since the last request. */
    if (is_down(&traffic) && ready_for(inquiry, pods, NULL, INT64_MAX) >= traffic.failure_age)
        report_traffic(inquiry, route, service, &traffic, STUCK);
    else if (traffic.worst && (traffic.failed * 100 >= traffic.total || !traffic.good ||
                               json_int(traffic.worst, "status", 0) == 413))
        report_traffic(inquiry, route, service, &traffic, HINT);
}
