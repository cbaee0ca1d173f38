/* Warnings about selecting nodes by deprecated labels. */
#include "apiserver/warnings/rule.h"

#define SINCE(minor, successor) "deprecated since v1." #minor "; use \"" successor "\" instead"

static const char *deprecation_of(const char *label)
{
    static const char *const labels[][2] = {
        {"beta.kubernetes.io/arch", SINCE(14, "kubernetes.io/arch")},
        {"beta.kubernetes.io/os", SINCE(14, "kubernetes.io/os")},
        {"failure-domain.beta.kubernetes.io/region", SINCE(17, "topology.kubernetes.io/region")},
        {"failure-domain.beta.kubernetes.io/zone", SINCE(17, "topology.kubernetes.io/zone")},
        {"beta.kubernetes.io/instance-type", SINCE(17, "node.kubernetes.io/instance-type")},
        {"node-role.kubernetes.io/master", "use \"node-role.kubernetes.io/control-plane\" instead"},
    };
    for (size_t i = 0; label && i < ARRAY_LEN(labels); i++)
        if (same_text(labels[i][0], label))
            return labels[i][1];
    return NULL;
}

void warn_of_node_labels(const struct warner *w, const cJSON *labels, const struct field_path *path)
{
    EACH (label, labels) {
        const char *why = deprecation_of(label->string);
        if (why)
            warn_at(w, PATH_KEY(path, label->string), "%s", why);
    }
}

void warn_of_topology_key(const struct warner *w, const cJSON *key, const struct field_path *path)
{
    const char *why = deprecation_of(cJSON_GetStringValue(key));
    if (why)
        warn_at(w, path, "%s is %s", key->valuestring, why);
}

static void warn_of_label_value(const struct warner *w, const cJSON *value,
                                const struct field_path *path)
{
    const char *why = cJSON_IsString(value) ? name_label_value(value->valuestring) : NULL;
    if (why)
        warn_at(w, path, "%s is invalid, %s", value->valuestring, why);
}

void warn_of_node_expression(const struct warner *w, const cJSON *expression,
                             const struct field_path *path)
{
    warning_visit(w, expression, path, "key", warn_of_topology_key);
    warning_visit(w, expression, path, "values.*", warn_of_label_value);
}
