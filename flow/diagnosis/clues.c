/* Known causes of one error in a log. They are tried from the most specific to the most general,
 * and the first that fits the pod's spec is taken. The log line then counts among the evidence, so
 * such a cause is never more than likely. */
#include "flow/diagnosis/targets.h"
#include "flow/path/sockets.h"

static bool explain_port(const struct container *container, cJSON *finding, const char *log)
{
    bool on_host = json_bool(container->pod, "spec.hostNetwork", false);
    bool has_company = cJSON_GetArraySize(json_path(container->pod, "spec.containers")) > 1 ||
                       json_path(container->pod, "spec.initContainers");
    if (pattern_occurs(log, "address (already )?in use|EADDRINUSE") && (on_host || has_company)) {
        cleanup_json cJSON *sockets = sockets_read(&container->inquiry->reader, container->pod);
        cleanup_json cJSON *taken = sockets_describe(sockets);
        explain(finding, SAY("port-conflict", ARG(onHost, on_host)));
        if (first_at(sockets, "listening"))
            add_detail(finding, SAY("port-conflict/ports", ARG(ports, taken)));
    } else if (
        pattern_occurs(
            log, "\\b(bind|listen)\\b.*(permission denied|EACCES)|permission denied.*\\bbind\\b")) {
        explain(finding, SAY("privileged-port"));
    } else {
        return false;
    }
    return true;
}

static bool explain_credentials(const struct container *container, cJSON *finding, const char *log)
{
    cleanup_free char *spec = json_text(container->spec);
    cleanup_free char *secret =
        pattern_find(spec, "\"secret(?:Key)?Ref\":\\{[^}]*\"name\":\"([^\"]+)");
    if (!secret ||
        !pattern_occurs(
            log,
            "authentication failed|401 unauthorized|access denied for|(wrong|invalid) ?(pass|credential|token)"))
        return false;
    explain(finding, SAY("credentials", ARG(secret, secret)));
    return true;
}

static bool explain_tls(const struct container *container, cJSON *finding, const char *log)
{
    static const char *const errors[][2] = {
        {"wrong.version.number|HTTP response to HTTPS|not look like a TLS|packet.length.too.long",
         "tls/plain-server"},
        {"HTTP request (was sent )?to (an )?HTTPS", "tls/plain-client"},
        {"unknown authority|self.signed cert|unable to (verify the first|get local issuer)",
         "tls/unknown-ca"},
        {"certificate is valid for|ALTNAME_INVALID|hostname mismatch", "tls/wrong-name"},
    };
    (void)container;
    for (size_t i = 0; i < ARRAY_LEN(errors); i++)
        if (pattern_occurs(log, errors[i][0])) {
            explain(finding, SAY(errors[i][1]));
            return true;
        }
    return false;
}

static bool explain_answer(const struct container *container, cJSON *finding, const char *log)
{
    cleanup_free char *status = pattern_find(
        log, "(?:returned error:|failed with status code)(?: HTTP/\\S+)? ([45]\\d\\d)");
    (void)container;
    if (!status)
        return false;
    explain(finding, SAY("http-error", ARG(status, status), ARG(isServerError, *status == '5')));
    return true;
}

static bool explain_syntax(const struct container *container, cJSON *finding, const char *log)
{
    if (field_is(finding, "cause", "dependency") ||
        !pattern_occurs(
            log,
            "syntax ?error|pars(e|ing)|unknown directive|unexpected|invalid|config (file )?error"))
        return false;
    const cJSON *mount, *file;
    cJSON_ArrayForEach (mount, json_get(container->spec, "volumeMounts")) {
        const cJSON *map = container_mounted_map(container, mount);
        cJSON_ArrayForEach (file, json_get(map, "data"))
            if (has_word(log, file->string) ||
                (container_mentions(container, file->string) &&
                 pattern_occurs(log, "\\bline \\d|json|yaml|config") &&
                 !pattern_occurs(file->string, "\\.(py|js|sh|rb)$"))) {
                explain(finding, SAY("config-syntax", ARG(file, file->string),
                                     ARG(map, name_of(map)), ARG(namespace, namespace_of(map))));
                fix_set(finding, map, file, "", NULL);
                return true;
            }
    }
    return false;
}

static bool explain_runtime_log(const struct container *container, cJSON *finding, const char *log)
{
    if (!text_after(log, RUNTIME_LOG))
        return false;
    cleanup_free char *error = plain_error(log);
    json_remove(finding, "logs");
    add_detail(finding, SAY("bad-command/never-started", ARG(error, error)));
    return explain_command(container, finding, error);
}

typedef bool explainer(const struct container *container, cJSON *finding, const char *log);

static bool try_each(explainer *const *explainers, const struct container *container,
                     cJSON *finding, const struct logged_error *error)
{
    for (; *explainers; explainers++) {
        if (!(*explainers)(container, finding, error->passage))
            continue;
        infer_from_log(finding, container->pod, container->name, error->line);
        if (!error->line)
            assume(finding, "mistake-is-the-cause");
        return true;
    }
    return false;
}

static explainer *const specific[] = {
    explain_runtime_log, explain_command,    explain_token,       explain_port,   explain_settings,
    explain_variables,   explain_limits,     explain_lock,        explain_sysctl, explain_files,
    explain_arguments,   explain_capability, explain_credentials, explain_tls,    NULL};
static explainer *const general[] = {explain_answer, explain_syntax, explain_rejected_value, NULL};

bool explain_by_spec(const struct container *container, cJSON *finding,
                     const struct logged_error *error)
{
    return try_each(specific, container, finding, error) ||
           try_each(general, container, finding, error);
}

bool explain_by_log(const struct container *container, cJSON *finding,
                    const struct logged_error *error)
{
    /* These two ask the cluster, which also knows of failures that a program does not log. */
    const char *logged =
        error->kind >= LINE_WARNING || is_network_error(error->passage) ? error->passage : "";
    return explain_access(container, finding, logged) ||
           try_each(specific, container, finding, error) ||
           explain_dependency(container, finding, logged) ||
           try_each(general, container, finding, error);
}
