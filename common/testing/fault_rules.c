/* Reads rules for faults, strictly: a rule that is mistyped would let a test pass untested.
 * A mix is itself a list of rules, which this file holds as text. A rule's position is part of what
 * a seed decides from, so a change to a mix changes the faults of every seed. */
#include "common/testing/fault_rules.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/program/component.h"

#define WRITES    "create,update,patch,delete,deletecollection"
#define VERBS     "get,list,watch," WRITES
#define SELECTORS "clients,verbs,resources,namespaces,names,events,changes"
enum { DELAY_MAX_MS = 600000 };

const char *const fault_names[FAULT_KINDS] = {"none",         "conflict", "429",     "500",
                                              "lost-reply",   "slow",     "restart", "watch-end",
                                              "watch-expire", "watch-lag"};

/* envtest installs these itself and does not retry, and a program that loses its Lease exits. */
#define NOT_SET_UP                                                                                 \
    "- {fault: none, resources: [customresourcedefinitions, '*webhookconfigurations', leases]}\n"
/* client-go copes with these by itself. The budget has few expired watches, so those are kept for
 * the events whose loss matters most. */
#define DISTURBANCES                                                                               \
    "- {fault: 429, rate: 0.03}\n"                                                                 \
    "- {fault: slow, rate: 0.05}\n"                                                                \
    "- {fault: watch-expire, events: DELETED, rate: 0.4}\n"                                        \
    "- {fault: watch-expire, rate: 0.005}\n"                                                       \
    "- {fault: watch-end, rate: 0.05}\n"                                                           \
    "- {fault: watch-lag, rate: 0.2}\n"
#define FAILED_WRITES(selector)                                                                    \
    "- {fault: conflict, rate: 0.15" selector "}\n"                                                \
    "- {fault: lost-reply, rate: 0.15" selector "}\n"                                              \
    "- {fault: 500, rate: 0.15, verbs: [" WRITES "]" selector "}\n"

/* The restart takes no time, because an outage would fail requests for other objects by chance. */
static const char *find_mix(const char *name)
{
    /* clang-format off */
    if (same_text(name, "all"))
        return NOT_SET_UP
               "- {fault: restart, delay: 0s, rate: 0.005, verbs: [" WRITES "]}\n"
               "- {fault: 500, rate: 0.02, verbs: [get, list, watch]}\n"
               FAILED_WRITES("")
               DISTURBANCES;
    if (same_text(name, "controller"))
        return NOT_SET_UP
               DISTURBANCES
               FAILED_WRITES(", resources: '*.*.*/status'")
               "- {fault: none, resources: '*/status'}\n" /* a test that plays the kubelet */
               FAILED_WRITES(", owned: true");
    if (same_text(name, "mild"))
        return NOT_SET_UP DISTURBANCES;
    /* clang-format on */
    return NULL;
}

char *fault_rules_read(const char *setting, struct error **err)
{
    if (find_mix(setting))
        return mem_printf("- fault: %s\n", setting);
    return rule_file_read(setting, "must be all, controller, mild or a file of rules", err);
}

/* YAML reads 429 and 500 as numbers. The caller frees it. */
static char *name_of_fault(const cJSON *fields)
{
    const cJSON *value = json_get(fields, "fault");
    return cJSON_IsNumber(value) ? json_text(value) : mem_strdup(json_str_or(fields, "fault", ""));
}

enum fault_kind fault_kind_of(const cJSON *fields)
{
    cleanup_free char *name = name_of_fault(fields);
    enum fault_kind kind = FAULT_KINDS - 1;
    while (kind && !same_text(name, fault_names[kind]))
        kind--;
    return kind;
}

static bool read_kind(struct fault_rule *rule, struct error **err)
{
    cleanup_free char *name = name_of_fault(rule->fields);
    if (find_mix(name)) {
        rule->mix = fault_rules_parse(find_mix(name), NULL, err);
        return rule->mix != NULL;
    }
    rule->kind = fault_kind_of(rule->fields);
    if (same_text(name, fault_names[rule->kind]))
        return true;
    cleanup_buf struct buf names = {0};
    for (size_t i = 0; i < FAULT_KINDS; i++)
        buf_printf(&names, "%s, ", fault_names[i]);
    error_setf(err, "fault must be one of %sall, controller and mild", names.data);
    return false;
}

/* NULL if it takes any pattern. */
static const char *allowed_values(const struct fault_rule *rule, const char *selector)
{
    if (same_text(selector, "events"))
        return "ADDED,MODIFIED,DELETED";
    if (!same_text(selector, "verbs"))
        return NULL;
    return rule->kind >= FAULT_WATCH_END    ? "watch"
           : rule->kind == FAULT_CONFLICT   ? "update,patch,delete"
           : rule->kind == FAULT_LOST_REPLY ? WRITES
           : rule->kind == FAULT_SLOW       ? "get,list," WRITES
                                            : VERBS;
}

static bool check_selector(const struct fault_rule *rule, const cJSON *field, struct error **err)
{
    const char *allowed = allowed_values(rule, field->string);
    bool is_valid = cJSON_IsArray(field) && field->child;
    const cJSON *item;
    cJSON_ArrayForEach (item, field) {
        const char *value = cJSON_GetStringValue(item);
        is_valid &= value && (!allowed || same_text(value, "*") || one_of(value, allowed));
    }
    if (!is_valid)
        error_setf(err, "%s must list %s%s", field->string, allowed ? "some of " : "strings",
                   allowed ? allowed : "");
    return is_valid;
}

static bool has_effect(const struct fault_rule *rule, const char *field)
{
    if (same_text(field, "delay"))
        return fault_has_delay(rule->kind);
    if (same_text(field, "changes"))
        return rule->kind < FAULT_WATCH_END;
    if (same_text(field, "events"))
        return rule->kind >= FAULT_WATCH_END || !rule->kind;
    return !one_of(field, "rate,nth") || rule->kind || (rule->mix && same_text(field, "rate"));
}

static bool read_field(struct fault_rule *rule, const cJSON *field, struct error **err)
{
    const char *name = field->string, *problem = NULL;
    if (!has_effect(rule, name)) {
        problem = "has no effect on this fault";
    } else if (one_of(name, SELECTORS)) {
        return check_selector(rule, field, err);
    } else if (same_text(name, "rate")) {
        rule->rate = field->valuedouble;
        if (!cJSON_IsNumber(field) || !(rule->rate >= 0 && rule->rate <= 1))
            problem = "must be a number from 0 to 1";
    } else if (same_text(name, "nth")) {
        rule->nth = json_number_int(field);
        if (rule->nth < 1 || (double)rule->nth != field->valuedouble ||
            json_get(rule->fields, "rate"))
            problem = "must be a whole number from 1, in a rule without a rate";
    } else if (same_text(name, "delay")) {
        if (!cJSON_IsString(field) ||
            !component_parse_duration(field->valuestring, &rule->delay_ms) || rule->delay_ms < 0 ||
            rule->delay_ms > DELAY_MAX_MS)
            problem = "must be a duration of at most 10m, such as 500ms";
    } else if (same_text(name, "owned")) {
        problem = cJSON_IsBool(field) ? NULL : "must be true or false";
    } else if (!same_text(name, "fault")) {
        problem = "is not one of the fields fault,rate,nth,delay,owned," SELECTORS;
    }
    if (problem)
        error_setf(err, "%s %s", name, problem);
    return !problem;
}

static bool read_rule(struct fault_rule *rule, cJSON *fields, struct error **err)
{
    *rule = (struct fault_rule){.fields = fields, .rate = 1, .delay_ms = -1};
    if (!read_kind(rule, err))
        return false;
    cleanup_json cJSON *selectors = json_split_commas(SELECTORS);
    const cJSON *item;
    cJSON_ArrayForEach (item, selectors)
        if (json_str(fields, item->valuestring))
            json_set(fields, item->valuestring,
                     rule_file_split(json_str(fields, item->valuestring)));
    cJSON_ArrayForEach (item, fields)
        if (!read_field(rule, item, err))
            return false;
    return true;
}

static bool read_rules(struct fault_rules *rules, const char *text, const char *spared,
                       struct error **err)
{
    rules->document = rule_file_parse(text, &rules->seed, err);
    if (!rules->document)
        return false;
    if (!rules->document->child) {
        error_setf(err, "has no rules");
        return false;
    }
    cJSON *fields = cJSON_CreateObject();
    json_set_str(fields, "fault", "none");
    json_set(fields, "clients", rule_file_split(spared));
    json_append_str(json_get(fields, "clients"), FAULT_SPARED_USER);
    json_array_insert(rules->document, 0, fields);
    rules->items = mem_alloc((size_t)cJSON_GetArraySize(rules->document) * sizeof *rules->items);
    cJSON_ArrayForEach (fields, rules->document)
        if (!read_rule(&rules->items[rules->count++], fields, err)) {
            error_wrap(err, "rule %zu", rules->count - 1);
            return false;
        }
    return true;
}

struct fault_rules *fault_rules_parse(const char *text, const char *spared, struct error **err)
{
    struct fault_rules *rules = mem_alloc(sizeof *rules);
    rules->seed = -1;
    if (read_rules(rules, text, spared, err))
        return rules;
    fault_rules_free(rules);
    return NULL;
}

void fault_rules_free(struct fault_rules *rules)
{
    if (!rules)
        return;
    for (size_t i = 0; i < rules->count; i++) {
        fault_rules_free(rules->items[i].mix);
        strmap_clear(&rules->items[i].counts, NULL);
    }
    strmap_clear(&rules->counts, NULL);
    strmap_clear(&rules->budgets, free);
    cJSON_Delete(rules->document);
    free(rules->items);
    free(rules);
}
