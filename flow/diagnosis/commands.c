/* A program that starts, but does not get the command line that was meant. */
#include "flow/diagnosis/container.h"

static bool explain_item(cJSON *finding, const char *item, const char *log)
{
    if (one_of(item, "&&,||,|,>,>>,<") ||
        (pattern_occurs(item, "\\A\\S*/\\*\\S*\\z") && strstr(log, item))) {
        explain(finding, SAY("command-words/no-shell", ARG(item, item)));
    } else if (pattern_occurs(item, "\\A--?[\\w-]+ +\\S") &&
               pattern_occurs(log, "usage|option|flag|invalid|unknown|unrecognized|bad ")) {
        cleanup_free char *flag = mem_strndup(item, strcspn(item, " "));
        explain(finding, SAY("command-words/flag", ARG(flag, flag)));
    } else {
        return false;
    }
    return true;
}

static bool explain_shell(const struct container *container, cJSON *finding, const char *log)
{
    cleanup_free char *command = container_command(container);
    cleanup_free char *program = pattern_find(log, "([^\\s:]+): (?:command )?not found$");
    bool exits = field_is(finding, "cause", "exits");
    if (program &&
        (field_is(finding, "cause", "bad-command") || container_mentions(container, program))) {
        explain(finding, SAY("missing-program", ARG(program, program)));
    } else if (pattern_occurs(command, "\\A\\S*sh [^-]") &&
               pattern_occurs(log, "can(no|')t open '?\\S+(?<!:) .*no such file")) {
        explain(finding, SAY("command-words/no-c"));
        fix_container(container, finding, "command", NULL);
    } else if (exits && pattern_occurs(command, "\\A\\S*\\b(ba|a|z)?sh\\z") &&
               !strchr(command, '.')) {
        explain(finding, SAY("no-command/shell"));
        fix_container(container, finding, "command", NULL);
    } else if (exits && pattern_occurs(command, "[^&>]&(?![&>])")) {
        explain(finding, SAY("background"));
        fix_command_line(container, finding);
    } else {
        return false;
    }
    return true;
}

bool explain_arguments(const struct container *container, cJSON *finding, const char *log)
{
    static const char *const lists[] = {"command", "args"};
    const cJSON *item;
    for (size_t i = 0; i < ARRAY_LEN(lists); i++)
        cJSON_ArrayForEach (item, json_get(container->spec, lists[i]))
            if (cJSON_IsString(item) && explain_item(finding, item->valuestring, log)) {
                fix_container(container, finding, lists[i], NULL);
                return true;
            }
    return explain_shell(container, finding, log);
}
