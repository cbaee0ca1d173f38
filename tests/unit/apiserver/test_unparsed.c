/* Field sets that are kept as text give the same objects as sets that are trees. */
#include <string.h>
#include "apiserver/apply/managed.h"
#include "apiserver/apply/unparsed.h"
#include "common/base/mem.h"
#include "common/json/json_limits.h"
#include "tests/unit/suite.h"

enum { ROUNDS = 300 };
static unsigned seed = 1;

static const char *any_name(void)
{
    static const char *const names[] = {"a", "b", "name", "labels", "q\"\\", "<\xc3\xa9>", "\n"};
    return names[(size_t)rand_r(&seed) % ARRAY_LEN(names)];
}

static void change_pod(cJSON *pod)
{
    static const char *const maps[] = {"metadata.labels", "metadata.annotations",
                                       "spec.nodeSelector"};
    static const char *const lists[] = {"spec.containers", "status.conditions", "spec.tolerations"};
    int choice = rand_r(&seed) % 3;
    cJSON *item = cJSON_CreateObject();
    switch (rand_r(&seed) % 5) {
    case 0:
        json_remove(pod, rand_r(&seed) % 2 ? maps[choice] : lists[choice]);
        break;
    case 1:
        json_set_str(item, choice == 1 ? "type" : "name", any_name());
        json_set_str(item, choice == 1 ? "reason" : "image", any_name());
        json_array_insert(json_ensure_array(pod, lists[choice]), 0, json_dup(item));
        break;
    case 2:
        json_set_str(pod, "status.message", any_name());
        break;
    default: {
        const char *key = any_name();
        json_map_set_str(json_ensure_object(pod, maps[choice]), key, choice ? any_name() : NULL);
    }
    }
    cJSON_Delete(item);
}

static const struct schema_type *pod_type(void)
{
    return schema_find("", "v1", "Pod");
}

static struct field_manager manager(const char *name, const char *subresource)
{
    return (struct field_manager){.name = name, .api_version = "v1", .subresource = subresource};
}

static cJSON *random_pod(void)
{
    cJSON *pod = cJSON_CreateObject();
    json_set_str(pod, "metadata.name", "p");
    for (int left = rand_r(&seed) % 12; left > 0; left--)
        change_pod(pod);
    return pod;
}

/* The time decides the order of the entries, and may pass between two calls. */
static void check_same(const cJSON *with_text, const cJSON *with_trees)
{
    unparsed_sets_expand(with_text);
    ck_assert(managed_equal_but_for_times(with_text, with_trees));
}

static char *first_set(const cJSON *pod)
{
    const cJSON *entry = cJSON_GetArrayItem(json_path(pod, "metadata.managedFields"), 0);
    return json_text(json_get(entry, "fieldsV1"));
}

START_TEST(new_sets_are_printed_like_their_trees)
{
    for (int round = 0; round < ROUNDS; round++) {
        cleanup_json cJSON *pod = random_pod();
        cJSON *made[2];
        for (int as_text = 0; as_text < 2; as_text++) {
            struct field_manager who = manager("m", "");
            who.new_sets_as_text = as_text;
            made[as_text] =
                round % 2 ? json_dup(pod) : managed_apply(pod_type(), NULL, pod, &who, false, NULL);
            if (round % 2)
                managed_update(pod_type(), made[as_text], NULL, &who);
        }
        cleanup_json cJSON *with_trees = made[0], *with_text = made[1];
        cleanup_free char *expected = first_set(with_trees), *actual = first_set(with_text);
        ck_assert_str_eq(actual, expected);
        check_same(with_text, with_trees);
    }
}
END_TEST

static cJSON *updated(const cJSON *old, const cJSON *wanted, const char *name)
{
    cJSON *pod = json_dup(wanted);
    struct field_manager who = manager(name, "status");
    managed_update(pod_type(), pod, old, &who);
    return pod;
}

START_TEST(an_update_takes_the_same_fields_from_text)
{
    cleanup_json cJSON *old = NULL;
    for (int round = 0; round < 5 * ROUNDS; round++) {
        if (round % 10 == 0) {
            cleanup_json cJSON *pod = random_pod();
            json_set_str(pod, "spec.hostname", "h");
            json_cleanup(&old);
            old = updated(NULL, pod, "creator");
        }
        cleanup_free char *text = json_text(old);
        cleanup_json cJSON *unparsed =
            json_parse_fields(text, strlen(text), unparsed_sets_choice(), NULL);
        cleanup_json cJSON *wanted = json_dup(old);
        change_pod(wanted);
        const char *name = any_name();
        cleanup_json cJSON *with_text = updated(unparsed, wanted, name);
        cJSON *with_trees = updated(old, wanted, name);
        check_same(with_text, with_trees);
        cJSON_Delete(old);
        old = with_trees;
    }
}
END_TEST

START_TEST(limits_count_what_is_inside_the_text)
{
    cleanup_json cJSON *pod = cJSON_CreateObject();
    cleanup_buf struct buf set = {0};
    for (int i = 0; i < JSON_TREE_VALUES_MAX; i++)
        buf_adds(&set, i ? ",0" : "[0");
    buf_addc(&set, ']');
    cJSON *entry = cJSON_CreateObject();
    cJSON_AddRawToObject(entry, "fieldsV1", set.data);
    cJSON_AddItemToArray(json_ensure_array(pod, "metadata.managedFields"), entry);
    cleanup_error struct error *err = NULL;
    ck_assert(!unparsed_sets_check_limits(pod, &err));
    ck_assert_ptr_nonnull(strstr(error_message(err), "500000 values"));
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("unparsed");
    TCase *tests = tcase_create("unparsed");
    tcase_set_timeout(tests, 60);
    tcase_add_test(tests, new_sets_are_printed_like_their_trees);
    tcase_add_test(tests, an_update_takes_the_same_fields_from_text);
    tcase_add_test(tests, limits_count_what_is_inside_the_text);
    suite_add_tcase(suite, tests);
    return suite_run(suite);
}
