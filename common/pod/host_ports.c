#include "common/pod/host_ports.h"
#include <string.h>
#include "common/json/json.h"

typedef bool port_test(const cJSON *port, const cJSON *with);

static bool container_has_port(const cJSON *container, port_test *test, const cJSON *with)
{
    const cJSON *port;
    cJSON_ArrayForEach (port, json_get(container, "ports"))
        if (json_int(port, "hostPort", 0) > 0 && test(port, with))
            return true;
    return false;
}

/* Of init containers only sidecars keep their ports. */
static bool pod_has_port(const cJSON *pod, port_test *test, const cJSON *with)
{
    const cJSON *c;
    cJSON_ArrayForEach (c, json_path(pod, "spec.initContainers"))
        if (!strcmp(json_str_or(c, "restartPolicy", ""), "Always") &&
            container_has_port(c, test, with))
            return true;
    cJSON_ArrayForEach (c, json_path(pod, "spec.containers"))
        if (container_has_port(c, test, with))
            return true;
    return false;
}

static bool is_any_address(const char *ip)
{
    return !*ip || !strcmp(ip, "0.0.0.0");
}

static bool ports_overlap(const cJSON *a, const cJSON *b)
{
    const char *ip = json_str_or(a, "hostIP", ""), *other_ip = json_str_or(b, "hostIP", "");
    return json_int(a, "hostPort", 0) == json_int(b, "hostPort", 0) &&
           !strcmp(json_str_or(a, "protocol", "TCP"), json_str_or(b, "protocol", "TCP")) &&
           (is_any_address(ip) || is_any_address(other_ip) || !strcmp(ip, other_ip));
}

static bool is_port_of(const cJSON *port, const cJSON *pod)
{
    return pod_has_port(pod, ports_overlap, port);
}

bool host_ports_conflict(const cJSON *pod, const cJSON *other)
{
    return pod_has_port(pod, is_port_of, other);
}

bool pod_has_host_ports(const cJSON *pod)
{
    return host_ports_conflict(pod, pod);
}
