#include "apiserver/apply/unparsed.h"
#include <pthread.h>
#include <string.h>
#include "common/json/json_limits.h"

static struct json_fields choice;
static pthread_once_t choice_once = PTHREAD_ONCE_INIT;

static void make_choice(void)
{
    json_fields_add(&choice, "* =metadata.managedFields.fieldsV1");
}

const struct json_fields *unparsed_sets_choice(void)
{
    pthread_once(&choice_once, make_choice);
    return &choice;
}

void unparsed_sets_expand(const cJSON *object)
{
    cJSON *list = json_path(object, "metadata.managedFields"), *entry;
    cJSON_ArrayForEach (entry, list) {
        const cJSON *text = json_get(entry, "fieldsV1");
        if (!cJSON_IsRaw(text))
            continue;
        cJSON *tree = json_parse(text->valuestring, strlen(text->valuestring), NULL);
        json_map_set(entry, "fieldsV1", tree ? tree : cJSON_CreateNull());
    }
}

bool unparsed_sets_check_limits(const cJSON *object, struct error **err)
{
    /* Text has more bytes than values, and a set is only a few levels deeper than its object. */
    struct json_size size = {0};
    json_size_add(&size, object, 0);
    if (size.bytes <= JSON_TREE_VALUES_MAX && size.depth <= JSON_TREE_DEPTH_MAX / 2)
        return true;
    unparsed_sets_expand(object);
    return json_check_limits(object, NULL, err);
}
