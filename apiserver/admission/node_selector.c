/* PodNodeSelector: a new pod gets its namespace's node selector, and the configuration may limit
 * which labels the pods of a namespace select. */
#include <ctype.h>
#include "apiserver/admission/builtin.h"
#include "apiserver/admission/configured.h"
#include "apiserver/schema/members.h"
#include "common/base/mem.h"
#include "common/base/names.h"
#include "common/json/json.h"

#define ANNOTATION "scheduler.alpha.kubernetes.io/node-selector"

/* The allowed labels by namespace, and clusterDefaultNodeSelector; each as "a=b,c=d". */
static cJSON *configured;

static char *trim(char *text)
{
    while (isspace((unsigned char)*text))
        text++;
    for (char *end = strchr(text, '\0'); end > text && isspace((unsigned char)end[-1]);)
        *--end = '\0';
    return text;
}

static bool add_label(struct members *labels, char *pair, struct error **err)
{
    char *equals = strchr(pair, '=');
    if (!equals || strchr(equals + 1, '=')) {
        error_set(err, 500, "", "invalid selector: [%s]", pair);
        return false;
    }
    *equals = '\0';
    const char *key = trim(pair), *value = trim(equals + 1);
    const char *problem = name_qualified(key) ? name_qualified(key) : name_label_value(value);
    if (problem)
        error_set(err, 500, "", "invalid selector: [%s=%s]: %s", key, value, problem);
    else
        members_set(labels, key, cJSON_CreateString(value));
    return !problem;
}

/* Returns a new map, which is empty for NULL. */
static cJSON *parse_labels(const char *text, struct error **err)
{
    cleanup_members struct members labels = members_of(cJSON_CreateObject());
    cleanup_free char *copy = text && *text ? mem_strdup(text) : NULL;
    for (char *rest = copy, *pair; (pair = strsep(&rest, ","));)
        if (!add_label(&labels, pair, err)) {
            cJSON_Delete(labels.object);
            return NULL;
        }
    return labels.object;
}

static bool check_entry(const cJSON *entry, struct error **err)
{
    if (!cJSON_IsString(entry) && !cJSON_IsNull(entry)) {
        error_setf(err, "must be a string such as a=b,c=d");
        return false;
    }
    cleanup_json cJSON *labels = parse_labels(cJSON_GetStringValue(entry), err);
    return labels != NULL;
}

bool node_selector_configure(const cJSON *configuration, struct error **err)
{
    const cJSON *selectors = json_get(configuration, "podNodeSelectorPluginConfig"), *entry;
    if (configuration->child && !cJSON_IsObject(selectors) && !cJSON_IsNull(selectors)) {
        error_setf(err, "podNodeSelectorPluginConfig must map namespaces to node selectors");
        return false;
    }
    cJSON_ArrayForEach (entry, selectors)
        if (!check_entry(entry, err)) {
            error_wrap(err, "%s", entry->string);
            return false;
        }
    cJSON_Delete(configured);
    configured = json_dup(selectors);
    return true;
}

static cJSON *selector_of_namespace(struct admission_request *a, struct error **err)
{
    cleanup_json cJSON *ns = admission_parse_home(a, err);
    if (!ns)
        return NULL;
    const char *text = json_map_str(json_path(ns, "metadata.annotations"), ANNOTATION);
    return parse_labels(text ? text : json_str(configured, "clusterDefaultNodeSelector"), err);
}

static bool check_allowed(const struct admission_request *a, struct error **err)
{
    cleanup_json cJSON *allowed = parse_labels(json_map_str(configured, a->ns), err);
    if (!allowed)
        return false;
    const cJSON *label;
    cJSON_ArrayForEach (label, json_path(a->object, "spec.nodeSelector"))
        if (allowed->child && !json_equal(label, json_get(allowed, label->string)))
            return admission_refuse(
                a, "pod node label selector labels conflict with its namespace whitelist", err);
    return true;
}

bool node_selector_validate(struct admission_request *a, struct error **err)
{
    cleanup_json cJSON *selector = selector_of_namespace(a, err);
    if (!selector)
        return false;
    cleanup_members struct members required = members_of(selector);
    const cJSON *label;
    cJSON_ArrayForEach (label, json_path(a->object, "spec.nodeSelector")) {
        const cJSON *value = members_get(&required, label->string);
        if (value && !json_equal(value, label))
            return admission_refuse(
                a, "pod node label selector conflicts with its namespace node label selector", err);
    }
    return check_allowed(a, err);
}

bool node_selector_mutate(struct admission_request *a, struct error **err)
{
    cleanup_json cJSON *selector = selector_of_namespace(a, err);
    if (!selector)
        return false;
    if (selector->child) {
        cleanup_members struct members own =
            members_of(json_ensure_object(a->object, "spec.nodeSelector"));
        for (const cJSON *label = selector->child; label; label = label->next)
            if (!members_get(&own, label->string))
                members_set(&own, label->string, json_dup(label));
    }
    return node_selector_validate(a, err);
}
