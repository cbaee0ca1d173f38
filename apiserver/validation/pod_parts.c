/* Validation of ephemeral containers. They can only be added, and not to static pods. */
#include <string.h>
#include "apiserver/validation/common.h"
#include "common/json/json.h"
#include "common/json/json_index.h"
#include "common/base/mem.h"
#include "common/base/strmap.h"

static bool is_mirror(const cJSON *pod)
{
    return json_map_str(json_path(pod, "metadata.annotations"), "kubernetes.io/config.mirror") !=
           NULL;
}

static bool is_set(const cJSON *v)
{
    if (!v || cJSON_IsNull(v))
        return false;
    if (cJSON_IsObject(v) || cJSON_IsArray(v))
        return v->child != NULL;
    return !cJSON_IsString(v) || *v->valuestring;
}

/* Ephemeral containers are for debugging: no ports, probes, resources or hooks. */
static void check_fields(const cJSON *c, const struct field_path *p, struct field_errors *e)
{
    static const char *const refused[] = {"ports",         "resources",     "resizePolicy",
                                          "restartPolicy", "livenessProbe", "readinessProbe",
                                          "startupProbe",  "lifecycle",     "restartPolicyRules"};
    static const char not_here[] = "cannot be set for an Ephemeral Container";
    for (size_t i = 0; i < ARRAY_LEN(refused); i++)
        if (is_set(json_get(c, refused[i])))
            field_forbidden(e, PATH_CHILD(p, refused[i]), not_here);
    int i = 0;
    EACH (m, json_get(c, "volumeMounts")) {
        const struct field_path list = {p, "volumeMounts", NULL, 0}, at = {&list, NULL, NULL, i++};
        if (*text_of(m, "subPath"))
            field_forbidden(e, PATH_CHILD(&at, "subPath"), not_here);
        if (*text_of(m, "subPathExpr"))
            field_forbidden(e, PATH_CHILD(&at, "subPathExpr"), not_here);
    }
}

void check_ephemeral_containers(const cJSON *spec, const struct field_path *p,
                                struct field_errors *e)
{
    static const char *const lists[] = {"containers", "initContainers"};
    cleanup_strmap struct strmap names = {0};
    for (int l = 0; l < 2; l++) {
        EACH (c, json_get(spec, lists[l])) {
            strmap_add(&names, text_of(c, "name"));
        }
    }
    const struct field_path list = {p, "ephemeralContainers", NULL, 0};
    int i = 0;
    EACH (c, json_get(spec, "ephemeralContainers")) {
        const struct field_path at = {&list, NULL, NULL, i++};
        const char *target = text_of(c, "targetContainerName");
        if (*target && !strmap_has(&names, target))
            field_not_found(e, PATH_CHILD(&at, "targetContainerName"), target);
        check_fields(c, &at, e);
    }
}

/* They may be added, never changed or taken away. */
void validate_pod_ephemeral(const cJSON *pod, const cJSON *old, struct field_errors *e)
{
    const struct field_path at = {SPEC, "ephemeralContainers", NULL, 0};
    if (is_mirror(old))
        field_forbidden(e, PATH_ROOT("[]"), "static pods do not support ephemeral containers");
    check_ephemeral_containers(json_get(pod, "spec"), SPEC, e);
    const cJSON *now = json_path(pod, "spec.ephemeralContainers");
    cleanup_json_index struct json_index index = {0};
    EACH (o, json_path(old, "spec.ephemeralContainers")) {
        const cJSON *n = json_index_find(&index, now, "name", text_of(o, "name"));
        if (!n)
            field_forbidden(e, &at, "existing ephemeral containers \"%s\" may not be removed\n",
                            text_of(o, "name"));
        else if (!json_equal(n, o))
            field_forbidden(e, &at, "existing ephemeral containers \"%s\" may not be changed\n",
                            text_of(o, "name"));
    }
}
