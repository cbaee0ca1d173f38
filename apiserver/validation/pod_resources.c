/* Resources of a pod as a whole (KEP-2837), and the resize policies of init containers. */
#include <string.h>
#include "apiserver/validation/common.h"
#include "common/json/json.h"
#include "common/json/json_index.h"
#include "common/api/quantity.h"
#include "common/api/quota.h"
#include "common/program/features.h"

static void check_names(const cJSON *list, const struct field_path *p, struct field_errors *e)
{
    EACH (q, list) {
        if (!one_of(q->string, "cpu,memory") && strncmp(q->string, "hugepages-", 10) != 0)
            field_not_supported(e, PATH_KEY(p, q->string), q->string, "cpu,hugepages-,memory");
    }
}

/* The whole must have room for its containers' sums. */
static void check_sums(const cJSON *whole, const cJSON *sums, const char *what,
                       bool hugepages_alone, const struct field_path *p, struct field_errors *e)
{
    cleanup_json_index struct json_index index = {0};
    EACH (sum, sums) {
        const cJSON *given = json_index_get(&index, whole, sum->string);
        struct quantity all, parts;
        if (quota_parse_amount(given, &all) && quota_parse_amount(sum, &parts) &&
            parts.nano > all.nano &&
            (!hugepages_alone || strncmp(sum->string, "hugepages-", 10) == 0))
            field_invalid_str(e, PATH_KEY(p, sum->string), given->valuestring,
                              "must be greater than or equal to aggregate container %s of %s", what,
                              sum->valuestring);
    }
}

static void check_init_resize_policies(const cJSON *spec, const struct field_path *p,
                                       struct field_errors *e)
{
    const struct field_path list = {p, "initContainers", NULL, 0};
    int i = 0;
    EACH (c, json_get(spec, list.name)) {
        const struct field_path container = {&list, NULL, NULL, i++},
                                policies = {&container, "resizePolicy", NULL, 0};
        if (same_text(text_of(c, "restartPolicy"), "Always"))
            continue;
        int j = 0;
        EACH (policy, json_get(c, policies.name)) {
            const struct field_path at = {&policies, NULL, NULL, j++};
            if (same_text(text_of(policy, "restartPolicy"), "RestartContainer"))
                field_invalid_str(
                    e, PATH_CHILD(&at, "restartPolicy"), "RestartContainer",
                    "must not be set to 'RestartContainer' for non-sidecar initContainers");
        }
    }
}

void check_pod_resources(const cJSON *spec, const struct field_path *p, struct field_errors *e)
{
    const cJSON *resources = json_get(spec, "resources"), *limits = json_get(resources, "limits"),
                *requests = json_get(resources, "requests");
    if (version_reached(36))
        check_init_resize_policies(spec, p, e);
    if (!resources)
        return;
    const struct field_path at = {p, "resources", NULL, 0}, limits_path = {&at, "limits", NULL, 0},
                            requests_path = {&at, "requests", NULL, 0},
                            list = {&at, "containers", NULL, 0};
    if (cJSON_GetArraySize(json_get(resources, "claims")))
        field_forbidden(e, PATH_CHILD(&at, "claims"),
                        "claims may not be set for Resources at pod-level");
    check_names(limits, &limits_path, e);
    check_names(requests, &requests_path, e);
    cleanup_json cJSON *asked = quota_container_amounts(spec, "requests"),
                       *limited = quota_container_amounts(spec, "limits");
    check_sums(requests, asked, "requests", false, &requests_path, e);
    check_sums(limits, limited, "limits", true, &limits_path, e);
    cleanup_json_index struct json_index index = {0};
    int i = 0;
    EACH (c, json_get(spec, "containers")) {
        const struct field_path container = {&list, NULL, NULL, i++};
        EACH (limit, json_path(c, "resources.limits")) {
            struct quantity own, whole;
            const struct field_path name = {&container, NULL, limit->string, 0};
            const cJSON *given = json_index_get(&index, limits, limit->string);
            if (quota_parse_amount(given, &whole) && quota_parse_amount(limit, &own) &&
                own.nano > whole.nano)
                field_invalid_str(e, PATH_CHILD(&name, "limits"), limit->valuestring,
                                  "must be less than or equal to pod limits of %s",
                                  given->valuestring);
        }
    }
}
