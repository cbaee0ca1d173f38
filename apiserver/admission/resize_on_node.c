/* NodeDeclaredFeatureValidator and PodResizeValidator refuse a resize that the pod's node could
 * never carry out. */
#include "apiserver/admission/builtin.h"
#include "apiserver/object/status.h"
#include "common/api/quota.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/json/json.h"
#include "common/pod/declared_features.h"
#include "common/program/features.h"

static const char *node_name(const struct admission_request *a)
{
    return json_str_or(a->object, "spec.nodeName", "");
}

static bool changes_bound_pod(const struct admission_request *a)
{
    return *node_name(a) && !json_equal_at(a->object, a->old, "metadata.generation");
}

static cJSON *read_node(const struct admission_request *a, struct error **err)
{
    cleanup_error struct error *failure = NULL;
    cleanup_stored struct stored *node =
        storage_get(a->storage, resource_find("", "v1", "nodes"), "", node_name(a), &failure);
    if (node)
        return json_parse(node->json, node->len, err);
    cleanup_free char *why =
        error_is(failure, "NotFound")
            ? mem_printf("node \"%s\" not found", node_name(a))
            : mem_printf("failed to get node \"%s\": %s", node_name(a), error_message(failure));
    admission_refuse(a, why, err);
    return NULL;
}

bool declared_features_validate(struct admission_request *a, struct error **err)
{
    unsigned missing = changes_bound_pod(a) ? declared_features_for_update(a->object, a->old) : 0;
    if (!missing)
        return true;
    cleanup_json cJSON *node = read_node(a, err);
    if (!node)
        return false;
    missing &= ~declared_features_parse(json_path(node, "status.declaredFeatures"));
    if (!missing)
        return true;
    cleanup_free char *names = declared_features_text(missing);
    cleanup_free char *why =
        mem_printf("pod update requires features %s which are not available on node \"%s\"", names,
                   node_name(a));
    return admission_refuse(a, why, err);
}

/* Autoscalers read the cause to decide whether to evict the pod instead. */
static bool refuse_with_cause(const struct admission_request *a, const char *reason,
                              const char *why, struct error **err)
{
    admission_refuse(a, why, err);
    if (!err)
        return false;
    cJSON *causes = cJSON_CreateArray(), *cause = cJSON_CreateObject();
    json_set_str(cause, "reason", reason);
    cJSON_AddItemToArray(causes, cause);
    free((*err)->details);
    (*err)->details = api_error_details(a->r, a->name, causes);
    return false;
}

static void describe_shortage(const cJSON *requests, const cJSON *node, const char *resource,
                              int64_t (*in_units)(struct quantity), struct buf *out)
{
    struct quantity requested = {0}, allocatable = {0};
    quota_amount(requests, resource, &requested);
    quota_amount(json_path(node, "status.allocatable"), resource, &allocatable);
    if (requested.nano > allocatable.nano)
        buf_printf(out, "%s%s, requested: %lld, allocatable: %lld",
                   out->len ? "; " : "node didn't have enough allocatable resources: ", resource,
                   (long long)in_units(requested), (long long)in_units(allocatable));
}

bool pod_resize_validate(struct admission_request *a, struct error **err)
{
    if (!version_reached(36) || !changes_bound_pod(a))
        return true;
    cleanup_json cJSON *node = read_node(a, err);
    if (!node)
        return false;
    cleanup_buf struct buf why = {0};
    const char *os = json_map_str(json_path(node, "metadata.labels"), "kubernetes.io/os");
    if (os && !same_text(os, "linux")) {
        buf_printf(&why, "pod resize is only supported on linux nodes, node \"%s\" is \"%s\"",
                   node_name(a), os);
        return refuse_with_cause(a, "UnsupportedPlatform", buf_str(&why), err);
    }
    cleanup_json cJSON *requests = quota_pod_amounts(a->object, "requests");
    describe_shortage(requests, node, "cpu", quantity_milli_value, &why);
    describe_shortage(requests, node, "memory", quantity_value, &why);
    return !why.len || refuse_with_cause(a, "NodeCapacity", buf_str(&why), err);
}
