/* Environment variables that are missing, or do not have the value that was meant. Values are
 * never shown. Kubernetes expands $(NAME) only from earlier entries of `env`, and adds variables
 * of its own for each Service; both surprise people. */
#include <ctype.h>
#include "flow/diagnosis/container.h"

/* The Service's NAME_PORT is tcp://ADDRESS:PORT. Does the program seem to expect a number there? */
static bool misreads_link(const struct container *container, const cJSON *service, const char *name,
                          const char *log)
{
    cleanup_free char *command = container_command(container),
                      *value = mem_printf("tcp://%s:", json_str_or(service, "spec.clusterIP", "")),
                      *with_default = mem_printf("\\b%s(:-| *\\|\\| *|['\"], *['\"]?)\\d", name);
    if (strstr(log, value) || has_word(log, name))
        return pattern_occurs(
            log, "invalid|pars(e|ing)|\\b(int|integer|number|numeric|NaN|bad)\\b|cast|convert");
    return has_word(command, name) && pattern_occurs(command, with_default);
}

static bool explain_service_link(const struct container *container, cJSON *finding, const char *log)
{
    if (!json_bool(container->pod, "spec.enableServiceLinks", true))
        return false;
    const cJSON *service, *services = inquiry_list(container->inquiry, "services",
                                                   namespace_of(container->pod), NULL);
    cJSON_ArrayForEach (service, services) {
        cleanup_free char *name = mem_printf("%s_PORT", name_of(service));
        for (char *at = name; *at; at++)
            *at = (char)(*at == '-' ? '_' : toupper((unsigned char)*at));
        if (field_is(service, "spec.clusterIP", "None") ||
            !misreads_link(container, service, name, log) || variable_origin(container, name).entry)
            continue;
        explain(finding, SAY("service-link", ARG(variable, name), ARG(service, name_of(service))));
        /* A server is told where to listen, and a client where to connect. */
        int64_t port =
            json_int(first_at(service, "spec.ports"),
                     is_selected(container->pod, json_path(service, "spec.selector")) ? "targetPort"
                                                                                      : "port",
                     0);
        cleanup_free char *entry =
            mem_printf("{\"name\":\"%s\",\"value\":\"%lld\"}", name, (long long)port);
        fix_container(container, finding, "env[]", port ? fix_value(entry) : NULL);
        return true;
    }
    return false;
}

static bool is_in_mounted_file(const struct container *container, const char *word)
{
    const cJSON *mount, *file;
    cJSON_ArrayForEach (mount, json_get(container->spec, "volumeMounts")) {
        const cJSON *map = container_mounted_map(container, mount);
        cJSON_ArrayForEach (file, json_get(map, "data"))
            if (cJSON_IsString(file) && strstr(file->valuestring, word))
                return true;
    }
    return false;
}

static bool explain_unexpanded(const struct container *container, cJSON *finding, const char *log)
{
    cleanup_free char *word = pattern_find(log, "(?-i)\\$[({]?[A-Z][A-Z0-9_]+[)}]?"),
                      *spec = json_text(container->spec);
    cleanup_json cJSON *variables = container_environment(container);
    cleanup_free char *values = json_text(variables);
    if (!word ||
        (!strstr(spec, word) && !strstr(values, word) && !is_in_mounted_file(container, word)))
        return false;
    explain(finding, SAY("unexpanded-variable", ARG(reference, word)));
    const cJSON *variable;
    cJSON_ArrayForEach (variable, variables)
        if (cJSON_IsString(variable) && strstr(variable->valuestring, word) &&
            !json_get(finding, "fix"))
            fix_variable(container, finding, variable->string, NULL);
    if (!json_get(finding, "fix") && strstr(spec, word))
        fix_command_line(container, finding);
    return true;
}

/* Looks for the place where the variable was meant to be set. */
static void add_near_misses(const struct container *container, cJSON *finding, const char *name)
{
    cleanup_free char *line = mem_printf("^(export )?%.200s ?[=:]", name);
    const cJSON *item, *file,
        *maps = inquiry_list(container->inquiry, "configmaps", namespace_of(container->pod), NULL);
    cJSON_ArrayForEach (item, maps)
        cJSON_ArrayForEach (file, json_get(item, "data"))
            if (same_text(file->string, name))
                add_detail(finding, SAY("missing-variable/key", ARG(map, name_of(item))));
            else if (cJSON_IsString(file) && pattern_occurs(file->valuestring, line))
                add_detail(finding, SAY("missing-variable/file", ARG(map, name_of(item)),
                                        ARG(file, file->string)));
    cJSON_ArrayForEach (item, json_path(container->pod, "spec.containers"))
        if (item != container->spec && find_named(json_get(item, "env"), name))
            add_detail(finding, SAY("missing-variable/container",
                                    ARG(container, json_str_or(item, "name", ""))));
    if (strstr(name, "_SERVICE_"))
        add_detail(finding, SAY("missing-variable/service"));
}

static bool explain_variable(const struct container *container, cJSON *finding, const char *log)
{
    cleanup_free char *line = pattern_find(
        log,
        "^.*(?:not set|unset|is empty|required|missing|must (?:be set|specify)|not defined|undefined|unbound|KeyError|not specified).*");
    cleanup_free char *name =
        line
            ? pattern_find(
                  line,
                  "(?-i)\\b(?!ERR_|MODULE_NOT)[A-Z][A-Z0-9]*(?:_[A-Z0-9]+)+\\b|\\b[A-Z]{3,}(?=: parameter| is | not set| must)|(?<=variable )[A-Z]{3,}\\b")
            : NULL;
    cleanup_json cJSON *variables = name ? container_environment(container) : NULL;
    if (!name || json_get(variables, name))
        return false;
    explain(finding, SAY("missing-variable", ARG(name, name)));
    fix_container(container, finding, "env", NULL);
    const cJSON *variable;
    cJSON_ArrayForEach (variable, variables)
        if (names_are_similar(variable->string, name))
            add_detail(finding, SAY("missing-variable/similar", ARG(variable, variable->string)));
    add_near_misses(container, finding, name);
    return true;
}

bool explain_variable_order(const struct container *container, cJSON *finding)
{
    const cJSON *item, *reference, *all = json_get(container->spec, "env");
    cleanup_strmap struct strmap earlier = {0};
    cJSON_ArrayForEach (item, all) {
        const char *value = json_str_or(item, "value", "");
        cleanup_json cJSON *references =
            strchr(value, '$') ? pattern_matches(value, "(?<!\\$)\\$\\((\\w+)\\)") : NULL;
        cJSON_ArrayForEach (reference, references) {
            const char *name = match_group(reference, 1);
            if (strmap_has(&earlier, name) || !find_named(all, name) ||
                json_get(container->spec, "envFrom"))
                continue;
            explain(finding, SAY("unexpanded-variable/order", ARG(name, name),
                                 ARG(variable, json_str_or(item, "name", ""))));
            cite_part(finding, container->pod, item);
            fix_container(container, finding, "env", NULL);
            return true;
        }
        strmap_add(&earlier, json_str_or(item, "name", ""));
    }
    return false;
}

static bool explain_path(const struct container *container, cJSON *finding, const char *log)
{
    const char *path = json_str(find_named(json_get(container->spec, "env"), "PATH"), "value");
    if (!path || pattern_occurs(path, "(^|:)/bin(:|$)") ||
        !pattern_occurs(log, "(:|command|executable file.*) not found"))
        return false;
    explain(finding, SAY("search-path"));
    fix_variable(container, finding, "PATH", NULL);
    return true;
}

/* Quotes survive `--from-env-file`, and a newline survives `--from-file` and YAML's "|". */
static bool explain_stray_characters(const struct container *container, cJSON *finding,
                                     const char *log)
{
    cleanup_json cJSON *variables = container_environment(container);
    const cJSON *variable;
    cJSON_ArrayForEach (variable, variables) {
        const char *value = cJSON_IsString(variable) ? variable->valuestring : "";
        cleanup_free char *core = pattern_find(value, "\\A[\"'](\\S+)[\"']\\z|\\A(\\S+)\\s+\\z");
        if (!core || (!has_word(log, core) && !has_word(log, variable->string)))
            continue;
        explain(finding, SAY("variable-value/stray", ARG(variable, variable->string),
                             ARG(hasQuotes, strchr("\"'", *value) != NULL)));
        fix_variable(container, finding, variable->string, core);
        return true;
    }
    return false;
}

bool explain_variables(const struct container *container, cJSON *finding, const char *log)
{
    return explain_service_link(container, finding, log) || explain_path(container, finding, log) ||
           explain_variable_order(container, finding) ||
           explain_unexpanded(container, finding, log) ||
           explain_variable(container, finding, log) ||
           explain_stray_characters(container, finding, log);
}
