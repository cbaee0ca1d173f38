/* What a pod may ask of its node: fields of the other operating system, the host's namespaces, and
 * what does not go with them or with a user namespace. */
#include <string.h>
#include "apiserver/validation/common.h"
#include "common/base/text.h"
#include "common/json/json.h"
#include "common/program/features.h"

#define NOT_FOR_WINDOWS         "cannot be set for a windows pod"
#define NOT_WITH_USER_NAMESPACE "when `hostUsers` is false"

const char *name_windows_user(const char *s)
{
    enum { USER_MAX = 104 };
    const char *backslash = strchr(s, '\\'), *user = backslash ? backslash + 1 : s;
    if (!*s)
        return "runAsUserName cannot be an empty string";
    if (!*user)
        return "runAsUserName's User cannot be empty";
    if (strlen(user) > USER_MAX)
        return "runAsUserName's User length must not be longer than 104 characters";
    return strpbrk(user, "\"/\\:;|=,+*?<>@[]")
               ? "runAsUserName's User cannot contain the following characters: \"/\\:;|=,+*?<>@[]"
               : NULL;
}

const char *name_credential_spec(const char *s)
{
    return *s ? NULL : "gmsaCredentialSpec cannot be an empty string";
}

/* `holder` is a pod's spec or a container. */
static void check_context_for_os(const cJSON *holder, const char *os, const struct field_path *p,
                                 struct field_errors *e)
{
    const cJSON *context = json_get(holder, "securityContext");
    const struct field_path *at = PATH_CHILD(p, "securityContext");
    if (!strcmp(os, "linux"))
        check_unset(context, "windowsOptions", "windows options cannot be set for a linux pod", at,
                    e);
    else if (!strcmp(os, "windows"))
        check_unset(
            context,
            "allowPrivilegeEscalation,appArmorProfile,capabilities,fsGroup,fsGroupChangePolicy,"
            "privileged,procMount,readOnlyRootFilesystem,runAsGroup,runAsUser,seLinuxChangePolicy,"
            "seLinuxOptions,seccompProfile,supplementalGroups,supplementalGroupsPolicy,sysctls",
            NOT_FOR_WINDOWS, at, e);
}

static bool is_host_process(const cJSON *holder, bool otherwise)
{
    return json_bool(holder, "securityContext.windowsOptions.hostProcess", otherwise);
}

void check_container_on_host(const cJSON *c, const cJSON *spec, const struct field_path *p,
                             struct field_errors *e)
{
    const struct field_path *context = PATH_CHILD(p, "securityContext");
    check_context_for_os(c, json_str_or(spec, "os.name", ""), p, e);
    if (!json_bool(spec, "hostUsers", true))
        check_unset(c, "volumeDevices", NOT_WITH_USER_NAMESPACE, p, e);
    else if (!strcmp(json_str_or(c, "securityContext.procMount", ""), "Unmasked"))
        field_invalid_str(e, PATH_CHILD(context, "procMount"), "Unmasked",
                          "`hostUsers` must be false to use `Unmasked`");
    bool own = is_host_process(c, is_host_process(spec, false));
    if (own != is_host_process(spec, own))
        field_invalid_bare(
            e, PATH_CHILD(context, "windowsOptions.hostProcess"), own ? "true" : "false",
            own ? "pod hostProcess value must be identical if both are specified, was false"
                : "pod hostProcess value must be identical if both are specified, was true");
}

static void check_host_processes(const cJSON *spec, const struct field_path *p,
                                 struct field_errors *e)
{
    static const char *const lists[] = {"containers", "initContainers", "ephemeralContainers"};
    bool of_pod = is_host_process(spec, false), some = false, all = true;
    for (int l = 0; l < 3; l++)
        EACH (c, json_get(spec, lists[l])) {
            some |= is_host_process(c, of_pod);
            all &= is_host_process(c, of_pod);
        }
    if (some && !all)
        field_invalid_str(e, p, "",
                          "If pod contains any hostProcess containers then all containers must be "
                          "HostProcess containers");
    if (some && !json_bool(spec, "hostNetwork", false))
        field_invalid_bare(e, PATH_CHILD(p, "hostNetwork"), "false",
                           "hostNetwork must be true if pod contains any hostProcess containers");
}

/* The field that gives a pod the host's namespace of this sysctl, or NULL. Names may have slashes
 * for dots. */
static const char *host_field_of_sysctl(const char *name)
{
    if (!strncmp(name, "net.", 4) || !strncmp(name, "net/", 4))
        return "hostNetwork";
    bool kernel = !strncmp(name, "kernel.", 7) || !strncmp(name, "kernel/", 7);
    if (kernel &&
        one_of(name + 7, "sem,shm,shmall,shmmax,shmmni,shm_rmid_forced,msg,msgmax,msgmnb,msgmni"))
        return "hostIPC";
    return !strncmp(name, "fs.mqueue.", 10) || !strncmp(name, "fs/mqueue/", 10) ? "hostIPC" : NULL;
}

void check_pod_on_host(const cJSON *spec, const struct field_path *p, struct field_errors *e)
{
    static const struct {
        const char *field, *in_answers;
    } namespaces[] = {
        {"hostNetwork", "hostNetwork"}, {"hostPID", "HostPID"}, {"hostIPC", "HostIPC"}};
    const struct field_path *context = PATH_CHILD(p, "securityContext");
    const char *os = json_str_or(spec, "os.name", "");
    check_context_for_os(spec, os, p, e);
    if (!strcmp(os, "windows")) {
        check_unset(spec, "hostIPC,hostPID,hostUsers,shareProcessNamespace", NOT_FOR_WINDOWS, p, e);
        check_unset(spec, "resources", "may not be set for a windows pod", p, e);
    }
    for (int i = 0; i < 3 && !json_bool(spec, "hostUsers", true); i++)
        if (json_bool(spec, namespaces[i].field, false))
            field_forbidden(e, PATH_CHILD(p, namespaces[i].in_answers), NOT_WITH_USER_NAMESPACE);
    if (json_bool(spec, "hostPID", false) && json_bool(spec, "shareProcessNamespace", false))
        field_invalid_bare(e, PATH_CHILD(context, "shareProcessNamespace"), "true",
                           "ShareProcessNamespace and HostPID cannot both be enabled");
    int i = 0;
    EACH (sysctl, json_path(spec, "securityContext.sysctls")) {
        const struct field_path at = {PATH_CHILD(context, "sysctls"), NULL, NULL, i++};
        const char *name = text_of(sysctl, "name"), *host = host_field_of_sysctl(name);
        if (host && json_bool(spec, host, false))
            field_invalid_str(e, PATH_CHILD(&at, "name"), name,
                              "may not be specified when '%s' is true", host);
    }
    check_host_processes(spec, p, e);
    if (!feature_enabled(FEATURE_SELinuxMount) &&
        same_text(json_str_or(spec, "securityContext.seLinuxChangePolicy", ""), "MountOption"))
        field_not_supported(e, PATH_CHILD(context, "seLinuxChangePolicy"), "MountOption",
                            "Recursive");
}
