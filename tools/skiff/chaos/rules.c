/* Rules are checked strictly, because a mistyped one would let an application pass untested. They
 * stay JSON objects, so that a search can write them to a file again. Hosts and workloads are not
 * known here; step.c looks them up. */
#include "tools/skiff/chaos/rules.h"
#include <inttypes.h>
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/program/component.h"
#include "common/testing/rule_file.h"

#define FAULTS          "kill,pause,drain,power-off,partition,restart"
#define TIMELESS_FAULTS "kill,restart"
enum { DEFAULT_DURATION_MS = 10000, DURATION_MAX_MS = 3600000 };

struct chaos_target chaos_target_parse(const char *text)
{
    if (strchr(text, '/'))
        return (struct chaos_target){.workload = text};
    size_t length = strcspn(text, "@"), suffix = strlen("-leader");
    bool is_leader = length > suffix && same_text(text + length - suffix, "-leader");
    cleanup_free char *typed = mem_strndup(text, is_leader ? length - suffix : length);
    const char *name = text_after(typed, "kube-") && !same_text(typed, "kube-proxy")
                           ? text_after(typed, "kube-")
                       : one_of(typed, "store,etcd") ? "etcd-lite"
                                                     : typed;
    bool is_program = is_leader ? one_of(name, "etcd-lite,controller-manager,scheduler")
                                : one_of(name, CHAOS_CONTROL_PLANE_PROGRAMS "," CHAOS_NODE_PROGRAMS
                                                                            ",containerd-shim");
    if (!is_program)
        return (struct chaos_target){.hosts = text};
    return (struct chaos_target){NULL, mem_strdup(name), text[length] ? text + length + 1 : NULL,
                                 is_leader};
}

static bool is_whole_number(const cJSON *value, int64_t min, int64_t max)
{
    int64_t number = json_number_int(value);
    return cJSON_IsNumber(value) && (double)number == value->valuedouble && number >= min &&
           number <= max;
}

/* NULL if there is none. */
static const char *problem_of(const cJSON *field, const char *fault, bool has_pod)
{
    const char *name = field->string;
    int64_t ms = 0;
    if ((one_of(name, "from,loss,one-way") && !same_text(fault, "partition")) ||
        (same_text(name, "for") && one_of(fault, TIMELESS_FAULTS)) ||
        (same_text(name, "replica") && same_text(fault, "restart")) ||
        (same_text(name, "container") && !(has_pod && one_of(fault, "kill,pause"))))
        return "has no effect on this fault";
    if (same_text(name, "for"))
        return cJSON_IsString(field) && component_parse_duration(field->valuestring, &ms) &&
                       ms >= 0 && ms <= DURATION_MAX_MS
                   ? NULL
                   : "must be a duration of at most 1h, such as 20s";
    if (same_text(name, "replica"))
        return is_whole_number(field, 0, INT32_MAX) ? NULL : "must be a whole number from 0";
    if (same_text(name, "loss"))
        return is_whole_number(field, 1, 100) ? NULL : "must be a percentage from 1 to 100";
    if (same_text(name, "one-way"))
        return cJSON_IsBool(field) ? NULL : "must be true or false";
    if (one_of(name, "fault,target,container,from"))
        return cJSON_IsString(field) && *field->valuestring ? NULL : "must be a string";
    return "is not one of the fields fault,target,replica,container,for,from,loss,one-way";
}

static bool check_rule(const cJSON *rule, struct error **err)
{
    const char *fault = json_str_or(rule, "fault", ""), *text = json_str_or(rule, "target", "");
    struct chaos_target target = chaos_target_parse(text);
    cleanup_free char *program = target.program;
    if (!*fault || !one_of(fault, FAULTS)) {
        error_setf(err, "the fault must be one of " FAULTS);
        return false;
    }
    if (same_text(fault, "restart") && !target.workload) {
        error_setf(err, "the target must be NAMESPACE/NAME of a workload");
        return false;
    }
    if (!*text || (one_of(fault, "kill,pause") && !program && !target.workload)) {
        error_setf(
            err,
            "the target must be %sNAMESPACE/NAME of a workload or pod, store-leader, "
            "scheduler-leader, controller-manager-leader, or PROGRAM[@HOST] with one of " CHAOS_CONTROL_PLANE_PROGRAMS
            "," CHAOS_NODE_PROGRAMS,
            one_of(fault, "kill,pause") ? "" : "a host, ");
        return false;
    }
    const cJSON *field;
    cJSON_ArrayForEach (field, rule) {
        const char *problem = problem_of(field, fault, target.workload != NULL);
        if (problem) {
            error_setf(err, "%s %s", field->string, problem);
            return false;
        }
    }
    return true;
}

static cJSON *check_rules(cJSON *rules, const char *noun, struct error **err)
{
    int number = 0;
    const cJSON *rule;
    cJSON_ArrayForEach (rule, rules) {
        number++;
        if (!check_rule(rule, err))
            break;
    }
    if (number && !rule)
        return rules;
    if (number)
        error_wrap(err, "%s %d", noun, number);
    else
        error_setf(err, "has no %ss", noun);
    cJSON_Delete(rules);
    return NULL;
}

cJSON *chaos_rules_parse(const char *text, int64_t *seed, struct error **err)
{
    cJSON *rules = rule_file_parse(text, seed, err);
    return rules ? check_rules(rules, "rule", err) : NULL;
}

/* An item without a colon is one more host of the fault before it. */
cJSON *chaos_rules_from_names(const char *list, const char *duration, struct error **err)
{
    cleanup_json cJSON *items = rule_file_split(list);
    cJSON *rules = cJSON_CreateArray(), *rule = NULL, *item;
    cJSON_ArrayForEach (item, items) {
        char *target = item->valuestring;
        const char *word = strsep(&target, ":");
        if (!target && rule && !one_of(word, FAULTS)) {
            cleanup_free char *hosts = mem_printf("%s,%s", json_str_or(rule, "target", ""), word);
            json_set_str(rule, "target", hosts);
            continue;
        }
        rule = cJSON_CreateObject();
        cJSON_AddItemToArray(rules, rule);
        json_set_str(rule, "fault", word);
        json_set_str(rule, "target", target);
        json_set_str(rule, "for", one_of(word, TIMELESS_FAULTS) ? NULL : duration);
    }
    return check_rules(rules, "fault", err);
}

int64_t chaos_rule_duration_ms(const cJSON *rule)
{
    int64_t ms = one_of(json_str_or(rule, "fault", ""), TIMELESS_FAULTS) ? 0 : DEFAULT_DURATION_MS;
    if (json_str(rule, "for"))
        component_parse_duration(json_str(rule, "for"), &ms);
    return ms;
}

cJSON *chaos_rules_for(const cJSON *faults, const bool *chosen, int variant)
{
    (void)variant;
    cJSON *rules = cJSON_CreateArray();
    const cJSON *fault;
    cJSON_ArrayForEach (fault, faults)
        if (*chosen++)
            cJSON_AddItemToArray(rules, json_dup(json_get(fault, "repeat")));
    return rules;
}

void chaos_rule_describe(const cJSON *rule, struct buf *out)
{
    const char *fault = json_str_or(rule, "fault", ""), *text = json_str_or(rule, "target", "");
    if (same_text(fault, "restart")) {
        buf_printf(out, "%s gets a rolling restart", text);
        return;
    }
    struct chaos_target target = chaos_target_parse(text);
    cleanup_free char *program = target.program;
    if (!one_of(fault, "kill,pause") && (program || target.workload))
        buf_adds(out, "the host of ");
    if (json_str(rule, "container"))
        buf_printf(out, "the container %s in ", json_str(rule, "container"));
    buf_printf(out, "%s%s is %s", target.workload ? "a pod of " : "", text,
               same_text(fault, "kill")        ? "killed"
               : same_text(fault, "pause")     ? "paused"
               : same_text(fault, "drain")     ? "drained"
               : same_text(fault, "power-off") ? "without power"
                                               : "cut off from the network");
    if (chaos_rule_duration_ms(rule))
        buf_printf(out, " for %" PRId64 " s", chaos_rule_duration_ms(rule) / 1000);
}
