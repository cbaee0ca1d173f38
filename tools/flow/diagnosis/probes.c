/* Why a probe fails: the kubelet's message, and the probe's port beside those that are open.
 * A program may open its port or create a probed file late, so a mismatch is no cause if the
 * container's own command names what the probe asks for. */
#include "common/api/quantity.h"
#include "tools/flow/diagnosis/mentions.h"
#include "tools/flow/path/port.h"
#include "tools/flow/path/sockets.h"

enum { SMALL_MILLICORES = 100 };

static const cJSON *handler_of(const cJSON *probe)
{
    const cJSON *handler;
    cJSON_ArrayForEach (handler, probe)
        if (json_get(handler, "port"))
            return handler;
    return NULL;
}

static bool declares(const struct container *container, int number)
{
    const cJSON *port;
    cJSON_ArrayForEach (port, json_get(container->spec, "ports"))
        if (json_int(port, "containerPort", 0) == number)
            return true;
    return false;
}

/* Between two runs nothing listens, so the spec has to tell. Returns 0 if it does not. */
static int other_port_in_spec(const struct container *container, int probed)
{
    cleanup_free char *command = container_command(container);
    cleanup_free char *flag =
        pattern_find(command, "(?:-p |port[= ]|listen\\()(\\d{2,5})\\b(?!\\.)");
    int port = flag ? (int)strtol(flag, NULL, 10)
               : declares(container, probed)
                   ? 0
                   : (int)json_int(first_at(container->spec, "ports"), "containerPort", 0);
    return port == probed ? 0 : port;
}

static bool opens_later(const struct container *container, int port)
{
    cleanup_free char *command = container_command(container),
                      *pattern = mem_printf("(-p |port[= ]|listen\\()%d\\b", port);
    return pattern_occurs(command, pattern);
}

/* Other probes with the same port have the same mistake, and would fail next. */
static void fix_probes(const struct container *container, cJSON *finding, const cJSON *failing,
                       const char *field, cJSON *value)
{
    static const char *const probes[] = {"startupProbe", "readinessProbe", "livenessProbe"};
    for (size_t i = 0; i < ARRAY_LEN(probes); i++) {
        const cJSON *probe = json_get(container->spec, probes[i]);
        bool is_port = same_text(field, "port");
        if (probe == failing ||
            (value && json_equal_at(handler_of(probe), handler_of(failing), "port") &&
             (is_port || json_get(probe, "httpGet"))))
            fix_part(container, finding, is_port ? handler_of(probe) : probe, field,
                     value ? json_dup(value) : NULL);
    }
    cJSON_Delete(value);
}

static bool explain_probe_port(const struct container *container, cJSON *finding,
                               const cJSON *probe)
{
    const cJSON *handler = handler_of(probe);
    const char *name = json_str(handler, "port");
    int port = name ? port_by_name(container->pod, name) : (int)json_int(handler, "port", 0);
    cleanup_json cJSON *sockets = sockets_read(&container->inquiry->reader, container->pod);
    enum listener state = sockets_find(sockets, port, false);
    int actual = sockets_first_port(sockets), meant = other_port_in_spec(container, port);
    /* The open port may be another container's, or be opened before the probed one. */
    bool is_sure =
        meant || (cJSON_GetArraySize(json_path(container->pod, "spec.containers")) == 1 &&
                  !declares(container, port));
    if (json_str(handler, "host")) {
        explain(finding, SAY("probe-host", ARG(host, json_str(handler, "host")),
                             ARG(probe, probe->string), ARG(handler, handler->string)));
        fix_part(container, finding, handler, "host",
                 state == LISTENER_LOOPBACK ? NULL : cJSON_CreateNull());
    } else if (!port) {
        explain(finding, SAY("probe-port/name", ARG(name, name), ARG(probe, probe->string)));
        confirm_part(finding, container->pod, handler);
        fix_probes(container, finding, probe, "port", actual ? json_create_number(actual) : NULL);
    } else if (state == LISTENER_LOOPBACK) {
        explain(finding, SAY("loopback", ARG(port, port)));
        confirm_observed(finding, "kubelet", json_get(sockets, "listening"));
    } else if (state != LISTENER_OPEN && (actual || meant) && !opens_later(container, port) &&
               !port_has_other_purpose(container->pod, port, actual)) {
        cleanup_json cJSON *ports = sockets_describe(sockets);
        int right = actual && sockets_find(sockets, meant, false) != LISTENER_OPEN ? actual : meant;
        explain(finding,
                SAY("probe-port", ARG(port, port), ARG(listens, actual != 0), ARG(ports, ports),
                    ARG(right, right), ARG(probe, probe->string), ARG(handler, handler->string)));
        if (actual && is_sure)
            confirm_observed(finding, "kubelet", json_get(sockets, "listening"));
        if (right != meant)
            assume(finding, "port-does-not-open-later");
        fix_probes(container, finding, probe, "port", json_create_number(right));
    } else {
        cleanup_json cJSON *ports = sockets_describe(sockets);
        if (state == LISTENER_NONE && json_path(container->status, "state.running"))
            add_detail(finding, SAY("probe-port/none", ARG(ports, ports)));
        return false;
    }
    return true;
}

static bool explain_early_kill(const struct container *container, cJSON *finding,
                               const cJSON *probe, const struct logged_error *error)
{
    if (same_text(probe->string, "readinessProbe") ||
        (!json_int(container->status, "restartCount", 0) &&
         json_path(container->status, "state.running")))
        return false;
    if (explain_by_log(container, finding, error))
        return true;
    /* After its startup probe has passed, a program is no longer starting. */
    if (error->kind == LINE_ERROR ||
        (json_get(container->spec, "startupProbe") && !same_text(probe->string, "startupProbe")))
        return false;
    long long seconds =
        json_int(probe, "initialDelaySeconds", 0) +
        json_int(probe, "periodSeconds", 10) * json_int(probe, "failureThreshold", 3);
    explain(finding, SAY("slow-start", ARG(seconds, seconds),
                         ARG(hasStartupProbe, json_get(container->spec, "startupProbe") != NULL)));
    fix_container(container, finding, "startupProbe", NULL);
    return true;
}

bool probe_awaits_command(const struct container *container, const cJSON *probe)
{
    cleanup_free char *command =
                          container_command(&(struct container){.spec = json_get(probe, "exec")}),
                      *file = pattern_find(
                          command,
                          "\\b(?:cat|ls|stat) (/[\\w./-]+)|(?:test|\\[) -[efs] (/[\\w./-]+)");
    const char *path = json_str_or(probe, "httpGet.path", "/");
    return container_mentions(container, file ? file : path + (*path == '/'));
}

/* A program that waits for something may not serve the probe's path or open its port until then. */
static bool explain_wait(const struct container *container, cJSON *finding, const cJSON *probe,
                         const char *failure, const struct logged_error *error)
{
    const cJSON *handler = handler_of(probe);
    const char *name = json_str(handler, "port");
    int port = name ? port_by_name(container->pod, name) : (int)json_int(handler, "port", 0);
    if (!strstr(failure, "statuscode: 404"))
        return strstr(failure, "refused") && declares(container, port) &&
               !json_str(handler, "host") && explain_named_dependency(container, finding, error);
    if (!probe_awaits_command(container, probe))
        return explain_named_dependency(container, finding, error);
    cleanup_free char *lines = waiting_lines(container);
    return explain_dependency(
               container, finding,
               is_network_error(error->passage) && !error->is_tolerated ? error->passage : "") ||
           is_about_waiting(lines);
}

bool explain_probe(const struct container *container, cJSON *finding, const char *kind,
                   const char *failure, const struct logged_error *error)
{
    static const struct {
        const char *handler; /* NULL for any */
        const char *pattern, *code, *field, *value;
    } answers[] = {
        {"httpGet", "statuscode: 404", "probe-path", "httpGet.path", NULL},
        {"httpGet", "statuscode: 401", "probe-path/login", "httpGet.path", NULL},
        {"httpGet", "HTTP response to HTTPS|https://.*(tls|handshake)", "probe-scheme/https",
         "httpGet.scheme", "HTTP"},
        {"httpGet", "malformed HTTP|EOF|reset by peer", "probe-scheme", "httpGet", NULL},
        {"exec", "executable file.*not found|: not found", "probe-command", "exec.command", NULL},
        {"grpc", "deadline|timeout|unimplemented", "probe-scheme/grpc", "grpc", NULL},
        {NULL, "deadline exceeded|timed out|timeout", "probe-timeout", "timeoutSeconds", NULL},
    };
    cleanup_free char *field = mem_printf("%sProbe", kind);
    const cJSON *probe = json_get(container->spec, field);
    const char *limit = json_str(container->spec, "resources.limits.cpu");
    if (limit && quantity_text_milli(limit) < SMALL_MILLICORES &&
        pattern_occurs(failure, "refused|deadline|timed? ?out"))
        add_detail(finding, SAY("probe/cpu-limit", ARG(limit, limit)));
    /* The probe may be right, and the program unable to answer. */
    if (pattern_occurs(failure, "deadline|timed? ?out") && error->count > 1 &&
        !error->is_tolerated && explain_by_log(container, finding, error))
        return true;
    if (explain_wait(container, finding, probe, failure, error))
        return true;
    for (size_t i = 0; i < ARRAY_LEN(answers); i++)
        if ((!answers[i].handler || json_get(probe, answers[i].handler)) &&
            pattern_occurs(failure, answers[i].pattern)) {
            explain(finding, SAY(answers[i].code, ARG(probe, field)));
            fix_probes(container, finding, probe, answers[i].field,
                       answers[i].value ? cJSON_CreateString(answers[i].value) : NULL);
            return true;
        }
    if (strstr(failure, "statuscode: 503"))
        return explain_early_kill(container, finding, probe, error);
    return handler_of(probe) && !strstr(failure, "statuscode") &&
           (explain_probe_port(container, finding, probe) ||
            (strcasestr(failure, "refused") &&
             explain_early_kill(container, finding, probe, error)));
}
