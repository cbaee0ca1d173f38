#include "common/program/config_render.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/json/json.h"
#include "common/program/features.h"
#include "common/program/switches.h"
#include "common/program/zpages.h"

/* Ends the text at the separator, and returns what followed it, or "". */
static const char *cut_at(char *text, const char *separator)
{
    strsep(&text, separator);
    return text ? text : "";
}

static cJSON *parse_taint(char *text)
{
    const char *effect = cut_at(text, ":");
    const char *value = cut_at(text, "=");
    cJSON *taint = cJSON_CreateObject();
    json_set_str(taint, "key", text);
    json_set_str(taint, "value", *value ? value : NULL);
    json_set_str(taint, "effect", effect);
    return taint;
}

static cJSON *parse_priority(char *text)
{
    int64_t ms = 0;
    component_parse_duration(cut_at(text, "="), &ms);
    cJSON *entry = cJSON_CreateObject();
    json_set_int(entry, "priority", strtoll(text, NULL, 10));
    json_set_int(entry, "shutdownGracePeriodSeconds", ms / 1000);
    return entry;
}

static cJSON *parse_members(enum config_value kind, const char *text)
{
    bool is_map = kind == CONFIG_AMOUNTS || kind == CONFIG_THRESHOLDS;
    cJSON *result = is_map ? cJSON_CreateObject() : cJSON_CreateArray();
    cleanup_json cJSON *parts = json_split_commas(text);
    const cJSON *part;
    cJSON_ArrayForEach (part, parts) {
        char *member = part->valuestring;
        if (is_map)
            json_map_set_str(result, member, cut_at(member, "=<"));
        else if (kind == CONFIG_NUMBERS)
            cJSON_AddItemToArray(result, cJSON_CreateNumber(strtod(member, NULL)));
        else if (kind == CONFIG_TAINTS)
            cJSON_AddItemToArray(result, parse_taint(member));
        else if (kind == CONFIG_PRIORITIES)
            cJSON_AddItemToArray(result, parse_priority(member));
        else
            json_append_str(result, member);
    }
    return result;
}

/* NULL for an empty value that Kubernetes omits. */
static cJSON *read_field(const struct config_field *field, const struct flag *flag)
{
    if (flag->type == FLAG_BOOL)
        return cJSON_CreateBool(*(bool *)flag->value);
    if (flag->type == FLAG_INT) {
        int64_t number = *(int64_t *)flag->value;
        return number || field->zero_counts ? json_create_number(number) : NULL;
    }
    if (flag->type == FLAG_DURATION_MS) {
        int64_t ms = *(int64_t *)flag->value;
        cleanup_buf struct buf duration = {0};
        zpages_print_duration(ms, &duration);
        bool is_unset = !ms && text_after(field->path, "crashLoopBackOff.");
        return is_unset ? NULL : cJSON_CreateString(duration.data);
    }
    const char *text = *(char **)flag->value;
    if (text && field->kind == CONFIG_TEXT && (*text || field->zero_counts))
        return cJSON_CreateString(text);
    if (!text || !*text || field->kind == CONFIG_GATES)
        return NULL;
    return field->kind == CONFIG_FLOAT ? cJSON_CreateNumber(strtod(text, NULL))
                                       : parse_members(field->kind, text);
}

void config_render(cJSON *config, const struct config_field *fields, const struct flag *flags)
{
    for (const struct config_field *field = fields; field->path; field++)
        for (const struct flag *flag = flags; flag->name; flag++) {
            cJSON *value = same_text(flag->name, field->flag) ? read_field(field, flag) : NULL;
            if (value)
                json_set(config, field->path, value);
        }
    cleanup_json cJSON *gates = cJSON_CreateObject();
    if (switches_parse(feature_flags.gates_of_file, SWITCHES_GATES, gates, NULL) &&
        switches_parse(feature_flags.gates, SWITCHES_GATES, gates, NULL) && gates->child)
        json_set(config, "featureGates", json_dup(gates));
}
