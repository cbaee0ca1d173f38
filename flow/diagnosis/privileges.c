/* A program that needs more of root's rights than its container has. */
#include "flow/diagnosis/container.h"

/* A server that starts as root to prepare its files goes on to change its user. */
static void fix_capabilities(const struct container *container, cJSON *finding, const char *log)
{
    static const char *const needed[][2] = {
        {"chown|ownership|set(e|res?)?[ug]id|(set|init)groups|switching to",
         "CHOWN,DAC_OVERRIDE,FOWNER,SETGID,SETUID"},
        {"SIOCS|RTNETLINK|iptables", "NET_ADMIN"},
        {"\\bping\\b|raw socket", "NET_RAW"},
    };
    cJSON *all = NULL;
    for (size_t i = 0; i < ARRAY_LEN(needed) && !all; i++)
        all = pattern_occurs(log, needed[i][0]) ? json_split_commas(needed[i][1]) : NULL;
    const cJSON *present;
    cJSON_ArrayForEach (present, container_security(container, "capabilities.add"))
        if (all && cJSON_IsString(present) && !json_has_str(all, present->valuestring))
            json_append_str(all, present->valuestring);
    fix_container(container, finding, "securityContext.capabilities.add", all);
}

bool explain_capability(const struct container *container, cJSON *finding, const char *log)
{
    if (!pattern_occurs(log, "operation not permitted|EPERM|are you root|must be (run as )?root"))
        return false;
    long long user = json_number_int(container_security(container, "runAsUser"));
    if (user) {
        explain(finding, SAY("capability/user", ARG(user, user)));
        fix_container(container, finding, "securityContext.runAsUser", NULL);
        return true;
    }
    if (cJSON_IsTrue(container_security(container, "privileged")))
        return false;
    explain(finding, SAY("capability",
                         ARG(drops, container_security(container, "capabilities.drop") != NULL)));
    fix_capabilities(container, finding, log);
    return true;
}

bool explain_sysctl(const struct container *container, cJSON *finding, const char *log)
{
    if (!pattern_occurs(log, "(sysctl|/sys/).*(read-only|denied)") ||
        cJSON_IsTrue(container_security(container, "privileged")))
        return false;
    explain(finding, SAY("capability/sysctl"));
    fix_pod(container, finding, "securityContext.sysctls", NULL);
    return true;
}
