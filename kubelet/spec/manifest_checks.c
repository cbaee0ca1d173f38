#include "kubelet/spec/manifest_checks.h"
#include "common/api/quota.h"
#include "common/base/mem.h"
#include "common/base/names.h"
#include "common/base/text.h"
#include "common/json/json.h"
#include "common/json/json_find.h"
#include "common/pod/volume_checks.h"

typedef bool item_check(const cJSON *pod, const cJSON *item, struct error **err);

/* Succeeds if `problem` is NULL. */
static bool refuse(const char *field, const char *problem, struct error **err)
{
    if (problem)
        error_setf(err, "%s: %s", field, problem);
    return !problem;
}

/* No two items may have the same `key`. */
static bool check_list(const cJSON *pod, const cJSON *parent, const char *field, const char *key,
                       item_check *check, struct error **err)
{
    const cJSON *list = json_path(parent, field), *item;
    int index = 0;
    cJSON_ArrayForEach (item, list) {
        const char *name = json_str_or(item, key, "");
        bool is_duplicate = *name && json_find(list, key, name) != item;
        cleanup_error struct error *failure = NULL;
        if (!refuse(key, is_duplicate ? "Duplicate value" : NULL, &failure) ||
            !check(pod, item, &failure)) {
            error_setf(err, "%s[%d].%s", field, index, error_message(failure));
            return false;
        }
        index++;
    }
    return true;
}

static bool check_choice(const cJSON *object, const char *field, const char *choices,
                         struct error **err)
{
    const char *value = json_str_or(object, field, "");
    cleanup_free char *problem =
        mem_printf("Unsupported value: \"%s\": supported values: %s", value, choices);
    return refuse(field, *value && !one_of(value, choices) ? problem : NULL, err);
}

static bool require_text(const cJSON *object, const char *field, struct error **err)
{
    return refuse(field, *json_str_or(object, field, "") ? NULL : "Required value", err);
}

static bool check_name(const cJSON *pod, const cJSON *item, struct error **err)
{
    (void)pod;
    return require_text(item, "name", err) &&
           refuse("name", name_dns_label(json_str(item, "name")), err);
}

static bool check_port_number(const cJSON *port, const char *field, int least, struct error **err)
{
    int64_t number = json_int(port, field, 0);
    return refuse(field,
                  number < least || number > UINT16_MAX ? "must be between 1 and 65535, inclusive"
                                                        : NULL,
                  err);
}

static bool check_port(const cJSON *pod, const cJSON *port, struct error **err)
{
    (void)pod;
    const char *name = json_str_or(port, "name", "");
    return refuse("name", *name ? name_port(name) : NULL, err) &&
           check_port_number(port, "containerPort", 1, err) &&
           check_port_number(port, "hostPort", 0, err) &&
           check_choice(port, "protocol", "TCP,UDP,SCTP", err);
}

static bool check_mount(const cJSON *pod, const cJSON *mount, struct error **err)
{
    return refuse("name", volume_find(pod, json_str_or(mount, "name", "")) ? NULL : "Not found",
                  err) &&
           require_text(mount, "mountPath", err);
}

static bool check_resources(const cJSON *container, struct error **err)
{
    const cJSON *requests = json_path(container, "resources.requests"), *amount;
    struct quantity request, limit;
    cJSON_ArrayForEach (amount, requests) {
        if (!amount->string || cJSON_IsNull(amount))
            continue;
        cleanup_free char *field = mem_printf("resources.requests[%s]", amount->string);
        if (!quota_parse_amount(amount, &request) || request.nano < 0)
            return refuse(field, "must be a quantity that is not negative", err);
        if (quota_amount(json_path(container, "resources.limits"), amount->string, &limit) &&
            request.nano > limit.nano)
            return refuse(field, "must be less than or equal to the limit", err);
    }
    return true;
}

static bool check_probe(const cJSON *container, const char *field, struct error **err)
{
    const cJSON *probe = json_get(container, field), *member;
    int handlers = 0;
    cJSON_ArrayForEach (member, probe)
        handlers += member->string && cJSON_IsObject(member) &&
                    one_of(member->string, "exec,httpGet,tcpSocket,grpc");
    return refuse(field,
                  cJSON_IsObject(probe) && handlers != 1 ? "must have exactly one handler" : NULL,
                  err);
}

static bool check_container(const cJSON *pod, const cJSON *container, struct error **err)
{
    return check_name(pod, container, err) && require_text(container, "image", err) &&
           check_choice(container, "imagePullPolicy", "Always,IfNotPresent,Never", err) &&
           check_list(pod, container, "ports", "name", check_port, err) &&
           check_list(pod, container, "volumeMounts", "mountPath", check_mount, err) &&
           check_resources(container, err) && check_probe(container, "startupProbe", err) &&
           check_probe(container, "livenessProbe", err) &&
           check_probe(container, "readinessProbe", err);
}

bool manifest_check(const cJSON *pod, struct error **err)
{
    return check_choice(pod, "spec.restartPolicy", "Always,OnFailure,Never", err) &&
           check_choice(pod, "spec.dnsPolicy", "ClusterFirst,ClusterFirstWithHostNet,Default,None",
                        err) &&
           check_list(pod, pod, "spec.volumes", "name", check_name, err) &&
           check_list(pod, pod, "spec.initContainers", "name", check_container, err) &&
           check_list(pod, pod, "spec.containers", "name", check_container, err);
}
