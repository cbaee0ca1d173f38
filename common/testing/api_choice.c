#include "common/testing/api_choice.h"
#include "common/base/mem.h"
#include "common/program/features.h"
#include "common/program/switches.h"
#include "common/testing/variables.h"

static bool adopt_version(struct api_choice *choice, const char *version, const char *source,
                          struct error **err)
{
    if (choice->version && *choice->version)
        return true;
    free(choice->version);
    choice->version = mem_strdup(version ? version : "");
    if (!*choice->version || emulated_version_parse(choice->version, err))
        return true;
    error_wrap(err, "%s", source);
    return false;
}

static bool merge_list(char **list, const char *saved, enum switches_syntax syntax,
                       struct error **err)
{
    cleanup_json cJSON *merged = cJSON_CreateObject();
    if (!switches_parse(saved, syntax, merged, err) ||
        !switches_parse(*list, syntax, merged, err)) {
        error_wrap(err, syntax == SWITCHES_GATES ? "--feature-gates" : "--runtime-config");
        return false;
    }
    free(*list);
    *list = switches_text(merged);
    return true;
}

bool api_choice_complete(struct api_choice *choice, const cJSON *snapshot, struct error **err)
{
    return adopt_version(choice, getenv(VARIABLE_VERSION), VARIABLE_VERSION, err) &&
           adopt_version(choice, json_str(snapshot, "kubernetesVersion"),
                         "choose another version than the snapshot's", err) &&
           merge_list(&choice->gates, json_str(snapshot, "featureGates"), SWITCHES_GATES, err) &&
           merge_list(&choice->apis, json_str(snapshot, "runtimeConfig"), SWITCHES_APIS, err);
}

void api_choice_save(const struct api_choice *choice, cJSON *snapshot)
{
    json_set_str(snapshot, "kubernetesVersion", choice->version);
    json_set_str(snapshot, "featureGates", choice->gates);
    json_set_str(snapshot, "runtimeConfig", choice->apis);
}

void api_choice_clear(struct api_choice *choice)
{
    free(choice->version);
    free(choice->gates);
    free(choice->apis);
    *choice = (struct api_choice){0};
}
