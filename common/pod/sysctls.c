#include "common/pod/sysctls.h"
#include <string.h>
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/json/json.h"
#include "common/pod/containers.h"
#include "common/program/features.h"

char *sysctl_with_dots(const char *name)
{
    char *copy = mem_strdup(name);
    if (copy[strcspn(copy, "./")] == '/') /* the first separator says which one it uses */
        for (char *p = copy; *p; p++)
            *p = *p == '/' ? '.' : *p == '.' ? '/' : *p;
    return copy;
}

static bool is_safe(const char *name)
{
    static const char *const safe[] = {
        "kernel.shm_rmid_forced",
        "net.ipv4.ip_local_port_range",
        "net.ipv4.tcp_syncookies",
        "net.ipv4.ping_group_range",
        "net.ipv4.ip_unprivileged_port_start",
        "net.ipv4.ip_local_reserved_ports",
        "net.ipv4.tcp_keepalive_time",
        "net.ipv4.tcp_fin_timeout",
        "net.ipv4.tcp_keepalive_intvl",
        "net.ipv4.tcp_keepalive_probes",
        "net.ipv4.tcp_rmem",
        "net.ipv4.tcp_wmem",
    };
    for (size_t i = 0; i < ARRAY_LEN(safe); i++)
        if (strcmp(name, safe[i]) == 0)
            return true;
    return version_reached(37) &&
           one_of(name, "net.ipv4.tcp_notsent_lowat,net.ipv4.tcp_slow_start_after_idle");
}

static bool listed(const char *name, const char *allowed)
{
    cleanup_free char *copy = mem_strdup(allowed ? allowed : "");
    char *save = NULL;
    for (char *p = strtok_r(copy, ", ", &save); p; p = strtok_r(NULL, ", ", &save)) {
        size_t n = strlen(p);
        bool prefix = n && p[n - 1] == '*';
        if (prefix ? strncmp(name, p, n - 1) == 0 : strcmp(name, p) == 0)
            return true;
    }
    return false;
}

/* In a namespace of the pod's own? Others would change the node. */
static bool is_namespaced(const char *name, bool *network)
{
    *network = strncmp(name, "net.", 4) == 0;
    static const char *const ipc[] = {"kernel.sem", "kernel.shm", "kernel.msg", "fs.mqueue."};
    for (size_t i = 0; i < ARRAY_LEN(ipc); i++)
        if (strncmp(name, ipc[i], strlen(ipc[i])) == 0)
            return true;
    return *network;
}

char *sysctls_problem(const cJSON *pod, const char *allowed)
{
    const cJSON *s;
    cJSON_ArrayForEach (s, json_path(pod, "spec.securityContext.sysctls")) {
        cleanup_free char *name = sysctl_with_dots(json_str_or(s, "name", ""));
        bool network;
        if (!is_namespaced(name, &network) || (!is_safe(name) && !listed(name, allowed)))
            return mem_printf("forbidden sysctl: \"%s\" not allowlisted", name);
        if (network && pod_host_network(pod))
            return mem_printf("forbidden sysctl: \"%s\" not allowed with host net enabled", name);
        if (!network && json_bool(pod, "spec.hostIPC", false))
            return mem_printf("forbidden sysctl: \"%s\" not allowed with host ipc enabled", name);
    }
    return NULL;
}
