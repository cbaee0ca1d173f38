/* Kubernetes' rules for reading a Pod: effective resources,
 * hostname and downward API values. No I/O and no locks; containers and names that are returned
 * point into the pod's JSON. CPU is in millicores, memory and storage in bytes. */
#include "kubelet/spec/spec.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "common/api/quantity.h"
#include "common/base/saturate.h"
#include <string.h>

/* -1: the list does not have it. */
static int64_t amount_of(const cJSON *list, const char *resource)
{
    const char *text = json_map_str(list, resource);
    if (!text)
        return -1;
    return strcmp(resource, "cpu") == 0 ? quantity_text_milli(text) : quantity_text_value(text);
}

int64_t container_resource(const cJSON *container, bool limit, const char *resource)
{
    const cJSON *resources = json_get(container, "resources");
    int64_t request = limit ? -1 : amount_of(json_get(resources, "requests"), resource);
    return request >= 0 ? request : amount_of(json_get(resources, "limits"), resource);
}

int64_t container_limit(const cJSON *pod, const cJSON *container, const char *resource)
{
    int64_t own = container_resource(container, true, resource);
    return own > 0 ? own : container_resource(json_get(pod, "spec"), true, resource);
}

bool pod_is_critical(const cJSON *pod)
{
    /* What a file on the node asks for, the node's owner asks for: such pods may be the control plane itself. */
    const char *source = json_map_str(json_path(pod, "metadata.annotations"), "kubernetes.io/config.source");
    return json_int(pod, "spec.priority", 0) >= 2000000000 || (source && strcmp(source, "file") == 0);
}

bool pod_wants_cluster_dns(const cJSON *pod)
{
    const char *policy = json_str_or(pod, "spec.dnsPolicy", "ClusterFirst");
    return strcmp(policy, "ClusterFirstWithHostNet") == 0 || (strcmp(policy, "ClusterFirst") == 0 && !pod_host_network(pod));
}

char *sysctl_with_dots(const char *name)
{
    char *copy = mem_strdup(name);
    if (copy[strcspn(copy, "./")] == '/') /* the first separator says which one it uses */
        for (char *p = copy; *p; p++)
            *p = *p == '/' ? '.' : *p == '.' ? '/' : *p;
    return copy;
}

bool pod_strict_groups(const cJSON *pod)
{
    return strcmp(json_str_or(pod, "spec.securityContext.supplementalGroupsPolicy", ""), "Strict") == 0;
}

void pod_effective_resources(const cJSON *pod, struct pod_resources *out)
{
    cleanup_pod_containers struct pod_container_list all = {0};
    pod_containers(pod, &all);
    *out = (struct pod_resources){0};
    static const char *const names[] = {"cpu", "memory"};
    int64_t *requests[] = {&out->cpu_request_milli, &out->memory_request};
    int64_t *limits[] = {&out->cpu_limit_milli, &out->memory_limit};
    for (size_t r = 0; r < ARRAY_LEN(names); r++) {
        int64_t sidecars = 0, sidecar_limits = 0, sum = 0, limit_sum = 0, init_max = 0, init_limit_max = 0;
        bool declared = true;
        for (size_t i = 0; i < all.count && all.items[i].kind != CONTAINER_EPHEMERAL; i++) {
            int64_t request = container_resource(all.items[i].spec, false, names[r]);
            int64_t limit = container_resource(all.items[i].spec, true, names[r]);
            request = request < 0 ? 0 : request;
            if (limit <= 0)
                declared = false;
            switch (all.items[i].kind) {
            case CONTAINER_SIDECAR:
                sidecars = saturating_add(sidecars, request);
                sidecar_limits = saturating_add(sidecar_limits, limit);
                break;
            case CONTAINER_INIT: /* runs beside the sidecars that started before it */
                if (saturating_add(request, sidecars) > init_max)
                    init_max = saturating_add(request, sidecars);
                if (saturating_add(limit, sidecar_limits) > init_limit_max)
                    init_limit_max = saturating_add(limit, sidecar_limits);
                break;
            case CONTAINER_MAIN:
                sum = saturating_add(sum, request);
                limit_sum = saturating_add(limit_sum, limit);
                break;
            case CONTAINER_EPHEMERAL: /* never counted */
                break;
            }
        }
        sum = saturating_add(sum, sidecars);
        limit_sum = saturating_add(limit_sum, sidecar_limits);
        *requests[r] = sum > init_max ? sum : init_max;
        *limits[r] = !declared || !all.count ? -1 : limit_sum > init_limit_max ? limit_sum : init_limit_max;
        /* What the pod as a whole is given counts instead of its containers' sums. */
        int64_t request = amount_of(json_path(pod, "spec.resources.requests"), names[r]);
        int64_t limit = amount_of(json_path(pod, "spec.resources.limits"), names[r]);
        if (request >= 0)
            *requests[r] = request;
        if (limit > 0)
            *limits[r] = limit;
        const char *overhead = json_map_str(json_path(pod, "spec.overhead"), names[r]);
        if (overhead) {
            int64_t extra = r == 0 ? quantity_text_milli(overhead) : quantity_text_value(overhead);
            *requests[r] = saturating_add(*requests[r], extra);
            if (*limits[r] >= 0)
                *limits[r] = saturating_add(*limits[r], extra);
        }
    }
}

int64_t number_value(const cJSON *number)
{
    double d = number->valuedouble;
    return d != d ? 0 : d >= 0x1p63 ? INT64_MAX : d < -0x1p63 ? INT64_MIN : (int64_t)d;
}

/* Kubernetes' kubelet restarts a container whose hash it would not have written. Since 1.31 that is
 * FNV-1a over the way Go prints the bytes of {"image":...,"name":...}. */
uint64_t container_hash(const cJSON *container)
{
    cleanup_json cJSON *fields = cJSON_CreateObject();
    json_map_set_str(fields, "image", json_str_or(container, "image", ""));
    json_map_set_str(fields, "name", json_str_or(container, "name", ""));
    cleanup_free char *text = json_text(fields);
    cleanup_buf struct buf printed = {0};
    for (const char *p = text; *p; p++) {
        buf_adds(&printed, p == text ? "([]uint8)[" : " ");
        buf_add_uint(&printed, (unsigned char)*p);
    }
    buf_addc(&printed, ']');
    uint32_t h = 2166136261u;
    for (size_t i = 0; i < printed.len; i++)
        h = (h ^ (unsigned char)printed.data[i]) * 16777619u;
    return h;
}

uint64_t container_former_hash(const cJSON *container)
{
    uint32_t h = 2166136261u;
    const char *const parts[] = {json_str_or(container, "name", ""), json_str_or(container, "image", "")};
    for (size_t i = 0; i < ARRAY_LEN(parts); i++) {
        for (const char *p = parts[i];; p++) { /* with the NUL, so that parts do not run together */
            h = (h ^ (unsigned char)*p) * 16777619u;
            if (!*p)
                break;
        }
    }
    return h;
}

void pod_hostname(const cJSON *pod, const char *cluster_domain, struct buf *hostname, struct buf *domain)
{
    /* https://kubernetes.io/docs/concepts/workloads/pods/pod-hostname/ */
    const char *override = json_str(pod, "spec.hostnameOverride");
    if (override && *override) {
        buf_adds(hostname, override);
        return;
    }
    const char *name = json_str(pod, "spec.hostname");
    if (!name || !*name)
        name = json_str_or(pod, "metadata.name", "");
    size_t n = strlen(name);
    if (n > 63) { /* a host name is one DNS label; what is cut off must not leave a separator at the end */
        n = 63;
        while (n > 0 && (name[n - 1] == '-' || name[n - 1] == '.'))
            n--;
    }
    buf_add(hostname, name, n);
    const char *subdomain = json_str(pod, "spec.subdomain");
    if (subdomain && *subdomain)
        buf_printf(domain, "%s.%s.svc.%s", subdomain, json_str_or(pod, "metadata.namespace", ""), cluster_domain);
}

/* --- downward API --- */

static void add_quoted(const char *s, struct buf *out)
{
    buf_addc(out, '"');
    for (; *s; s++) {
        switch (*s) {
        case '"':
        case '\\':
            buf_addc(out, '\\');
            buf_addc(out, *s);
            break;
        case '\n':
            buf_adds(out, "\\n");
            break;
        case '\t':
            buf_adds(out, "\\t");
            break;
        case '\r':
            buf_adds(out, "\\r");
            break;
        default:
            buf_addc(out, *s);
        }
    }
    buf_addc(out, '"');
}

/* One line `key="value"` each, sorted, as Kubernetes writes maps into files. */
static void add_map(const cJSON *map, struct buf *out)
{
    int n = cJSON_GetArraySize(map);
    cleanup_free const cJSON **sorted = mem_alloc(((size_t)n + 1) * sizeof(*sorted));
    size_t count = 0;
    const cJSON *e;
    cJSON_ArrayForEach(e, map)
    {
        if (cJSON_IsString(e))
            sorted[count++] = e;
    }
    array_sort(sorted, count, sizeof(*sorted), json_compare_keys);
    for (size_t i = 0; i < count; i++) {
        buf_printf(out, "%s%s=", i ? "\n" : "", sorted[i]->string);
        add_quoted(sorted[i]->valuestring, out);
    }
}

/* "metadata.labels['key']": the key, in out; false if path is not of that form. */
static bool subscript(const char *path, const char *base, struct buf *key)
{
    size_t n = strlen(base), len = strlen(path);
    if (strncmp(path, base, n) != 0 || strncmp(path + n, "['", 2) != 0 || len < n + 4 ||
        strcmp(path + len - 2, "']") != 0)
        return false;
    buf_add(key, path + n + 2, len - n - 4);
    return true;
}

/* With the two that Kubernetes' kubelet adds to its copy of a pod. */
static cJSON *visible_annotations(const struct downward_source *s)
{
    const cJSON *own = json_path(s->pod, "metadata.annotations");
    cJSON *all = cJSON_IsObject(own) ? json_dup(own) : cJSON_CreateObject();
    if (s->seen && !json_get(all, "kubernetes.io/config.source")) {
        json_map_set_str(all, "kubernetes.io/config.seen", s->seen);
        json_map_set_str(all, "kubernetes.io/config.source", "api");
    }
    return all;
}

bool downward_field(const struct downward_source *s, const char *path, struct buf *out, struct error **err)
{
    static const char *const plain[] = {"metadata.name", "metadata.namespace", "metadata.uid", "spec.nodeName"};
    for (size_t i = 0; i < ARRAY_LEN(plain); i++) {
        if (strcmp(path, plain[i]) == 0) {
            buf_adds(out, json_str_or(s->pod, path, ""));
            return true;
        }
    }
    cleanup_json cJSON *annotations = strncmp(path, "metadata.annotations", 20) == 0 ? visible_annotations(s) : NULL;
    const cJSON *map = annotations ? annotations : json_path(s->pod, "metadata.labels");
    cleanup_buf struct buf key = {0};
    if (subscript(path, "metadata.labels", &key) || subscript(path, "metadata.annotations", &key)) {
        const char *v = json_map_str(map, buf_str(&key));
        buf_adds(out, v ? v : "");
        return true;
    }
    if (strcmp(path, "metadata.labels") == 0 || strcmp(path, "metadata.annotations") == 0) {
        add_map(map, out);
    } else if (strcmp(path, "spec.serviceAccountName") == 0) {
        buf_adds(out, json_str_or(s->pod, "spec.serviceAccountName", ""));
    } else if (strcmp(path, "status.hostIP") == 0) {
        const char *ips = s->host_ip ? s->host_ip : "";
        buf_add(out, ips, strcspn(ips, ","));
    } else if (strcmp(path, "status.hostIPs") == 0) {
        buf_adds(out, s->host_ip ? s->host_ip : "");
    } else if (strcmp(path, "status.podIP") == 0) {
        const char *ips = s->pod_ips ? s->pod_ips : "";
        buf_add(out, ips, strcspn(ips, ","));
    } else if (strcmp(path, "status.podIPs") == 0) {
        buf_adds(out, s->pod_ips ? s->pod_ips : "");
    } else {
        error_setf(err, "unsupported fieldPath: %s", path);
        return false;
    }
    return true;
}

bool downward_resource(const struct downward_source *s, const cJSON *container, const cJSON *ref, struct buf *out,
                       struct error **err)
{
    const char *name = json_str(ref, "containerName");
    if (name && *name)
        container = pod_find_container(s->pod, name, NULL);
    if (!container) {
        error_setf(err, "container %s not found", name ? name : "");
        return false;
    }
    const char *resource = json_str_or(ref, "resource", "");
    const char *dot = strchr(resource, '.');
    bool limit = strncmp(resource, "limits.", 7) == 0;
    if (!dot || (!limit && strncmp(resource, "requests.", 9) != 0)) {
        error_setf(err, "unsupported container resource : %s", resource);
        return false;
    }
    const char *what = dot + 1;
    bool cpu = strcmp(what, "cpu") == 0;
    int64_t value;
    if (limit) {
        value = container_limit(s->pod, container, what);
        /* Without any limit a container may use the whole node. */
        if (value <= 0)
            value = cpu ? s->allocatable_cpu_milli
                    : strcmp(what, "memory") == 0 ? s->allocatable_memory
                    : strcmp(what, "ephemeral-storage") == 0 ? s->allocatable_ephemeral
                                                             : 0;
    } else {
        value = container_resource(container, false, what);
    }
    if (value < 0)
        value = 0;
    const char *divisor_text = json_str(ref, "divisor");
    int64_t divisor = !divisor_text ? 0 : cpu ? quantity_text_milli(divisor_text) : quantity_text_value(divisor_text);
    if (divisor <= 0)
        divisor = cpu ? 1000 : 1;
    buf_printf(out, "%lld", (long long)(value / divisor + (value % divisor != 0)));
    return true;
}

bool pod_has_run(const cJSON *pod)
{
    const cJSON *statuses = json_path(pod, "status.containerStatuses"), *status;
    cJSON_ArrayForEach (status, statuses)
        if (!json_str(status, "containerID") && !json_path(status, "lastState.terminated"))
            return false;
    return cJSON_GetArraySize(statuses) > 0;
}
