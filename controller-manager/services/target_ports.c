#include "controller-manager/services/target_ports.h"
#include "common/base/buf.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/json/json.h"

/* port: a ServicePort or a ContainerPort. NULL if the field is not a name. */
static char *name_key(const cJSON *port, const char *field)
{
    const char *name = json_str(port, field);
    return name ? mem_printf("%s/%s", name, json_str_or(port, "protocol", "TCP")) : NULL;
}

struct target_ports target_ports_new(const cJSON *service, bool omits_empty_name)
{
    struct target_ports t = {.service = service, .omits_empty_name = omits_empty_name};
    const cJSON *port;
    cJSON_ArrayForEach (port, json_path(service, "spec.ports")) {
        cleanup_free char *key = name_key(port, "targetPort");
        if (key)
            strmap_add(&t.names, key);
    }
    return t;
}

void target_ports_clear(struct target_ports *t)
{
    STRMAP_EACH (list, &t->lists)
        cJSON_Delete(list->value);
    strmap_clear(&t->lists, NULL);
    strmap_clear(&t->names, NULL);
}

static void find_named_ports(const struct target_ports *t, const cJSON *containers,
                             bool sidecars_only, struct strmap *numbers)
{
    const cJSON *container, *port;
    cJSON_ArrayForEach (container, containers) {
        if (sidecars_only && !same_text(json_str_or(container, "restartPolicy", ""), "Always"))
            continue;
        cJSON_ArrayForEach (port, json_get(container, "ports")) {
            cleanup_free char *key = name_key(port, "name");
            if (strmap_has(&t->names, key) && !strmap_has(numbers, key))
                strmap_at(numbers, key)->number = json_int(port, "containerPort", 0);
        }
    }
}

static int64_t target_number(const cJSON *service_port, const struct strmap *numbers)
{
    cleanup_free char *key = name_key(service_port, "targetPort");
    if (key)
        return strmap_number(numbers, key, 0);
    int64_t number = json_int(service_port, "targetPort", 0);
    return number ? number : json_int(service_port, "port", 0);
}

static cJSON *build_list(const struct target_ports *t, const struct strmap *numbers)
{
    cJSON *list = cJSON_CreateArray();
    const cJSON *wanted;
    cJSON_ArrayForEach (wanted, json_path(t->service, "spec.ports")) {
        int64_t number = target_number(wanted, numbers);
        if (number <= 0)
            continue;
        cJSON *port = cJSON_CreateObject();
        const char *name = json_str_or(wanted, "name", "");
        if (*name || !t->omits_empty_name)
            json_map_set_str(port, "name", name);
        json_map_set_str(port, "protocol", json_str_or(wanted, "protocol", "TCP"));
        json_set_int(port, "port", number);
        if (json_str(wanted, "appProtocol"))
            json_map_set_str(port, "appProtocol", json_str(wanted, "appProtocol"));
        cJSON_AddItemToArray(list, port);
    }
    return list;
}

const cJSON *target_ports_of_pod(struct target_ports *t, const cJSON *pod)
{
    cleanup_strmap struct strmap numbers = {0};
    cleanup_buf struct buf key = {0};
    if (t->names.count) {
        find_named_ports(t, json_path(pod, "spec.containers"), false, &numbers);
        find_named_ports(t, json_path(pod, "spec.initContainers"), true, &numbers);
    }
    STRMAP_EACH (name, &numbers)
        buf_printf(&key, "%s=%lld ", name->key, (long long)name->number);
    struct strmap_entry *list = strmap_at(&t->lists, buf_str(&key));
    if (!list->value)
        list->value = build_list(t, &numbers);
    return list->value;
}
