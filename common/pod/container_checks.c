#include "common/pod/container_checks.h"
#include "common/base/mem.h"
#include "common/json/json.h"

static const cJSON *security_field(const cJSON *pod, const cJSON *container, const char *field)
{
    const cJSON *own = json_get(json_get(container, "securityContext"), field);
    return own ? own : json_get(json_path(pod, "spec.securityContext"), field);
}

static char *describe_container(const cJSON *pod, const cJSON *container)
{
    return mem_printf("(pod: \"%s_%s(%s)\", container: %s)", json_str_or(pod, "metadata.name", ""),
                      json_str_or(pod, "metadata.namespace", ""),
                      json_str_or(pod, "metadata.uid", ""), json_str_or(container, "name", ""));
}

bool non_root_check_spec(const cJSON *pod, const cJSON *container, struct error **err)
{
    const cJSON *user = security_field(pod, container, "runAsUser");
    if (!cJSON_IsTrue(security_field(pod, container, "runAsNonRoot")) || !cJSON_IsNumber(user) ||
        user->valuedouble != 0)
        return true;
    cleanup_free char *who = describe_container(pod, container);
    error_setf(err, "container's runAsUser breaks non-root policy %s", who);
    return false;
}

bool non_root_depends_on_image(const cJSON *pod, const cJSON *container)
{
    return cJSON_IsTrue(security_field(pod, container, "runAsNonRoot")) &&
           !cJSON_IsNumber(security_field(pod, container, "runAsUser"));
}

bool non_root_check_image(const cJSON *pod, const cJSON *container, int64_t uid,
                          const char *username, struct error **err)
{
    cleanup_free char *who = describe_container(pod, container);
    if (uid == 0 || (uid < 0 && !*username))
        error_setf(err, "container has runAsNonRoot and image will run as root %s", who);
    else if (uid < 0)
        error_setf(
            err,
            "container has runAsNonRoot and image has non-numeric user (%s), cannot verify user is non-root %s",
            username, who);
    else if (uid > INT32_MAX) /* some runtimes cut it to 32 bits, which may leave 0 */
        error_setf(err, "container has runAsNonRoot and image has an invalid user ID (%lld) %s",
                   (long long)uid, who);
    return uid > 0 && uid <= INT32_MAX;
}

bool container_check_target(const cJSON *container, bool target_exists, struct error **err)
{
    const char *name = json_str_or(container, "targetContainerName", "");
    if (*name && !target_exists)
        error_setf(err, "unable to find target container %s", name);
    return !*name || target_exists;
}
