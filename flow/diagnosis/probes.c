/* Why a probe fails: the kubelet's message, and the probe's port beside those that are open.
 * A program may open its port or create a probed file late, so a mismatch is no cause if the
 * container's own command names what the probe asks for. */
#include "common/api/quantity.h"
#include "flow/diagnosis/container.h"
#include "flow/path/port.h"
#include "flow/path/sockets.h"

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

static void allow_slow_start(const struct container *container, cJSON *finding, const cJSON *probe)
{
    enum { PERIOD_SECONDS = 5, ATTEMPTS = 120 };
    cJSON *startup = json_dup(probe);
    json_set_int(startup, "periodSeconds", PERIOD_SECONDS);
    json_set_int(startup, "failureThreshold", ATTEMPTS);
    fix_container(container, finding, "startupProbe", startup);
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
    allow_slow_start(container, finding, probe);
    return true;
}

static char *command_of(const cJSON *probe)
{
    return container_command(&(struct container){.spec = json_get(probe, "exec")});
}

/* The file that an exec probe looks at, or NULL. */
static char *probed_file(const char *command)
{
    return pattern_find(command,
                        "\\b(?:cat|ls|stat) (/[\\w./-]+)|(?:test|\\[) -[efs] (/[\\w./-]+)");
}

bool probe_awaits_command(const struct container *container, const cJSON *probe)
{
    cleanup_free char *command = command_of(probe), *file = probed_file(command);
    const char *path = json_str_or(probe, "httpGet.path", "/");
    return container_mentions(container, file ? file : path + (*path == '/'));
}

static bool explain_exec_probe(const struct container *container, cJSON *finding,
                               const cJSON *probe, const struct logged_error *error)
{
    cleanup_free char *command = command_of(probe), *file = probed_file(command);
    cleanup_free char *port =
        pattern_find(command, "(?:localhost|127\\.0\\.0\\.1)[: ](\\d{2,5})\\b");
    cleanup_json cJSON *sockets = sockets_read(&container->inquiry->reader, container->pod);
    if (!pattern_occurs(command, "\\A\\S*(sh|node|python3?) -") &&
        pattern_occurs(command, "\\$[{A-Z]|/\\S*\\*| (\\|\\|?|&&) ")) {
        explain(finding, SAY("probe-command/no-shell", ARG(probe, probe->string)));
        fix_part(container, finding, probe, "exec.command", shell_command(command));
    } else if (port && sockets_first_port(sockets) &&
               sockets_find(sockets, (int)strtol(port, NULL, 10), false) == LISTENER_NONE) {
        explain(finding, SAY("probe-port/exec", ARG(port, port),
                             ARG(actual, sockets_first_port(sockets)), ARG(probe, probe->string)));
        fix_part(container, finding, probe, "exec.command", NULL);
    } else if (file) {
        if (explain_by_log(container, finding, error))
            return true;
        explain(finding, SAY("probe-file", ARG(file, file), ARG(probe, probe->string)));
        fix_part(container, finding, probe, "exec.command", NULL);
    } else {
        return false;
    }
    return true;
}

static void add_cpu_limit(const struct container *container, cJSON *finding)
{
    enum { SMALL_MILLICORES = 100 };
    const char *limit = json_str(container->spec, "resources.limits.cpu");
    if (limit && quantity_text_milli(limit) < SMALL_MILLICORES)
        add_detail(finding, SAY("probe/cpu-limit", ARG(limit, limit)));
}

static bool explain_host_header(const struct container *container, cJSON *finding,
                                const cJSON *probe, const struct logged_error *error)
{
    if (!error->line ||
        !pattern_occurs(error->line, "host header|(blocked|allowed|invalid|untrusted).?host") ||
        find_named(json_path(probe, "httpGet.httpHeaders"), "Host"))
        return false;
    cleanup_json cJSON *variables = container_environment(container);
    cleanup_free char *host = NULL;
    const cJSON *variable;
    cJSON_ArrayForEach (variable, variables)
        if (!host && cJSON_IsString(variable) &&
            pattern_occurs(variable->string, "(allowed|trusted)_(hosts|domains)"))
            host = pattern_find(variable->valuestring, "\\A\\W*([\\w.-]+)");
    explain(finding, SAY("probe-host/header"));
    infer_from_log(finding, container->pod, container->name, error->line);
    cJSON *header = host ? fix_value("{\"name\":\"Host\"}") : NULL;
    if (header)
        json_set_str(header, "value", host);
    fix_probes(container, finding, probe, "httpGet.httpHeaders[]", header);
    return true;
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
        {"httpGet", "malformed HTTP|EOF|reset by peer|statuscode: 400", "probe-scheme", "httpGet",
         NULL},
        {"exec", "executable file.*not found|: not found", "probe-command", "exec.command", NULL},
        {"grpc", "deadline|timeout|unimplemented", "probe-scheme/grpc", "grpc", NULL},
        {NULL, "deadline exceeded|timed out|timeout", "probe-timeout", "timeoutSeconds", NULL},
    };
    cleanup_free char *field = mem_printf("%sProbe", kind);
    const cJSON *probe = json_get(container->spec, field);
    if (pattern_occurs(failure, "refused|deadline|timed? ?out"))
        add_cpu_limit(container, finding);
    if (pattern_occurs(failure, "statuscode: 4") &&
        explain_host_header(container, finding, probe, error))
        return true;
    /* The probe may be right, and the program unable to answer. */
    if (pattern_occurs(failure, "deadline|timed? ?out") && error->count > 1 &&
        !error->is_tolerated && explain_by_log(container, finding, error))
        return true;
    for (size_t i = 0; i < ARRAY_LEN(answers); i++)
        if ((!answers[i].handler || json_get(probe, answers[i].handler)) &&
            pattern_occurs(failure, answers[i].pattern)) {
            explain(finding, SAY(answers[i].code, ARG(probe, field)));
            fix_probes(container, finding, probe, answers[i].field,
                       answers[i].value ? cJSON_CreateString(answers[i].value) : NULL);
            return true;
        }
    if (json_get(probe, "exec"))
        return explain_exec_probe(container, finding, probe, error);
    if (strstr(failure, "statuscode: 503"))
        return explain_early_kill(container, finding, probe, error);
    return handler_of(probe) && !strstr(failure, "statuscode") &&
           (explain_probe_port(container, finding, probe) ||
            (strcasestr(failure, "refused") &&
             explain_early_kill(container, finding, probe, error)));
}
