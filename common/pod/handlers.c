#include "common/pod/handlers.h"
#include <stdlib.h>
#include <string.h>
#include "common/json/json.h"

const char *probe_field(enum probe_kind k)
{
    return k == PROBE_STARTUP    ? "startupProbe"
           : k == PROBE_LIVENESS ? "livenessProbe"
                                 : "readinessProbe";
}

const char *probe_title(enum probe_kind k)
{
    return k == PROBE_STARTUP ? "Startup" : k == PROBE_LIVENESS ? "Liveness" : "Readiness";
}

int handler_find_port(const cJSON *port, const cJSON *container)
{
    long n = -1;
    if (cJSON_IsNumber(port)) {
        n = json_number_int(port);
    } else if (cJSON_IsString(port)) {
        const cJSON *p;
        cJSON_ArrayForEach (p, json_get(container, "ports")) {
            if (strcmp(json_str_or(p, "name", ""), port->valuestring) == 0)
                n = (long)json_int(p, "containerPort", -1);
        }
        char *end;
        if (n < 0) {
            n = strtol(port->valuestring, &end, 10);
            if (*end || end == port->valuestring)
                n = -1;
        }
    }
    return n > 0 && n < 65536 ? (int)n : -1;
}

int handler_port(const cJSON *action, const char *type, const cJSON *container, struct error **err)
{
    int port = handler_find_port(json_get(action, "port"), container);
    if (port < 0)
        error_setf(err, "couldn't find port of %s in the container", type);
    return port;
}

bool probe_check(const cJSON *probe, const cJSON *container, struct error **err)
{
    const char *type = json_get(probe, "httpGet") ? "httpGet" : "tcpSocket";
    const cJSON *action = json_get(probe, type);
    return !action || handler_port(action, type, container, err) > 0;
}

bool hook_check(const cJSON *hook, const cJSON *container, struct error **err)
{
    if (json_get(hook, "httpGet"))
        return probe_check(hook, container, err);
    if (!hook || json_get(hook, "exec") || json_get(hook, "sleep"))
        return true;
    error_setf(err, "invalid handler");
    return false;
}
