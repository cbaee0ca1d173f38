#include "apiserver/validation/container_status.h"
#include "apiserver/validation/common.h"
#include "common/base/mem.h"
#include "common/json/json.h"
#include "common/json/json_index.h"
#include "common/pod/containers.h"

static const cJSON *statuses_of(const cJSON *pod, enum container_kind kind)
{
    return json_get(json_get(pod, "status"), container_kind_status(kind));
}

static const cJSON *spec_of(struct json_index *index, const cJSON *pod, enum container_kind kind,
                            const cJSON *status)
{
    return json_index_find(index, json_get(json_get(pod, "spec"), container_kind_field(kind)),
                           "name", text_of(status, "name"));
}

/* A container that is not restarted stays terminated. */
static void check_transitions(const cJSON *pod, const cJSON *old, enum container_kind kind,
                              const struct field_path *list, struct field_errors *e)
{
    if (kind != CONTAINER_EPHEMERAL && pod_may_restart_all(pod))
        return;
    cleanup_json_index struct json_index index = {0};
    cleanup_strmap struct strmap checked = {0};
    int i = 0;
    EACH (was, statuses_of(old, kind)) {
        const struct field_path at = {list, NULL, NULL, i++};
        const char *name = text_of(was, "name");
        const cJSON *end = json_path(was, "state.terminated");
        const cJSON *now =
            end ? json_index_find(&index, statuses_of(pod, kind), "name", name) : NULL;
        if (!now || json_path(now, "state.terminated") || !strmap_add(&checked, name))
            continue;
        const struct pod_container container = {spec_of(&index, pod, kind, was), name, kind};
        if (!container_restarts(pod, &container, (int)json_int(end, "exitCode", 0)))
            field_forbidden(e, PATH_CHILD(&at, "state"),
                            "may not be transitioned to non-terminated state");
    }
}

/* The names under which a container's devices may be reported. */
static const struct strmap *resource_names(struct json_index *index, const cJSON *container)
{
    struct strmap *names = json_index_table(index, container);
    if (names->count)
        return names;
    EACH (request, json_path(container, "resources.requests"))
        strmap_add(names, request->string);
    EACH (claim, json_path(container, "resources.claims")) {
        const char *request = text_of(claim, "request");
        cleanup_free char *name =
            mem_printf("claim:%s%s%s", text_of(claim, "name"), *request ? "/" : "", request);
        strmap_add(names, name);
    }
    return names;
}

static void check_devices(const cJSON *devices, const struct field_path *list,
                          struct field_errors *e)
{
    static const char states[] = "Healthy,Unhealthy,Unknown";
    cleanup_strmap struct strmap ids = {0};
    int i = 0;
    EACH (device, devices) {
        const struct field_path at = {list, NULL, NULL, i++};
        if (!one_of(text_of(device, "health"), states))
            field_not_supported(e, PATH_CHILD(&at, "health"), text_of(device, "health"), states);
        if (!strmap_add(&ids, text_of(device, "resourceID")))
            field_duplicate_str(e, PATH_CHILD(&at, "resourceID"), text_of(device, "resourceID"));
    }
}

static void check_resource_health(const cJSON *pod, enum container_kind kind,
                                  const struct field_path *list, struct field_errors *e)
{
    cleanup_json_index struct json_index index = {0};
    int i = 0;
    EACH (status, statuses_of(pod, kind)) {
        const struct field_path entry = {list, NULL, NULL, i++},
                                resources = {&entry, "allocatedResourcesStatus", NULL, 0};
        int j = 0;
        EACH (resource, json_get(status, resources.name)) {
            const struct field_path at = {&resources, NULL, NULL, j++};
            const cJSON *container = spec_of(&index, pod, kind, status);
            const char *name = text_of(resource, "name");
            if (container && !strmap_has(resource_names(&index, container), name))
                field_invalid_str(e, PATH_CHILD(&at, "name"), name,
                                  "must match one of the container's resource %s",
                                  text_after(name, "claim:")
                                      ? "claims in a format 'claim:<claimName>/<request>' or "
                                        "'claim:<claimName>' if request is empty"
                                      : "requests");
            check_devices(json_get(resource, "resources"), PATH_CHILD(&at, "resources"), e);
        }
    }
}

void check_container_statuses(const cJSON *pod, const cJSON *old, struct field_errors *e)
{
    static const enum container_kind kinds[] = {CONTAINER_MAIN, CONTAINER_INIT,
                                                CONTAINER_EPHEMERAL};
    for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
        const struct field_path list = {PATH_ROOT("status"), container_kind_status(kinds[i]), NULL,
                                        0};
        check_transitions(pod, old, kinds[i], &list, e);
        check_resource_health(pod, kinds[i], &list, e);
    }
}
