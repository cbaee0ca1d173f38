/* The values of fieldRef and resourceFieldRef, for environment variables and for files in volumes.
 * Nothing here does I/O: the node's addresses and resources come from the caller.
 * https://kubernetes.io/docs/concepts/workloads/pods/downward-api/ */
#include "common/pod/downward.h"
#include <string.h>
#include "common/api/quantity.h"
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "common/json/json.h"
#include "common/pod/containers.h"
#include "common/pod/resources.h"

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
    cJSON_ArrayForEach (e, map) {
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

bool downward_field(const struct downward_source *s, const char *path, struct buf *out,
                    struct error **err)
{
    static const char *const plain[] = {"metadata.name", "metadata.namespace", "metadata.uid",
                                        "spec.nodeName"};
    for (size_t i = 0; i < ARRAY_LEN(plain); i++) {
        if (strcmp(path, plain[i]) == 0) {
            buf_adds(out, json_str_or(s->pod, path, ""));
            return true;
        }
    }
    cleanup_json cJSON *annotations =
        strncmp(path, "metadata.annotations", 20) == 0 ? visible_annotations(s) : NULL;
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

bool downward_resource(const struct downward_source *s, const cJSON *container, const cJSON *ref,
                       struct buf *out, struct error **err)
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
            value = cpu                                      ? s->allocatable_cpu_milli
                    : strcmp(what, "memory") == 0            ? s->allocatable_memory
                    : strcmp(what, "ephemeral-storage") == 0 ? s->allocatable_ephemeral
                                                             : 0;
    } else {
        value = container_resource(container, false, what);
    }
    if (value < 0)
        value = 0;
    const char *divisor_text = json_str(ref, "divisor");
    int64_t divisor = !divisor_text ? 0
                      : cpu         ? quantity_text_milli(divisor_text)
                                    : quantity_text_value(divisor_text);
    if (divisor <= 0)
        divisor = cpu ? 1000 : 1;
    buf_printf(out, "%lld", (long long)(value / divisor + (value % divisor != 0)));
    return true;
}
