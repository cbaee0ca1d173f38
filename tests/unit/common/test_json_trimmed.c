/* Reads of fields that a cache drops are reported, and reads of absent fields are not. */
#include <check.h>
#include "common/base/mem.h"
#include "common/client/kube_object.h"
#include "common/json/json.h"
#include "common/json/json_fields.h"
#include "common/json/json_packed.h"
#include "common/json/json_trimmed.h"
#include "tests/unit/suite.h"

static int findings;

static void count_finding(const char *line)
{
    ck_assert_ptr_nonnull(strstr(line, "read a field that is not cached: "));
    findings++;
}

static cJSON *parse_trimmed(void)
{
    static const char text[] = "{\"metadata\":{\"name\":\"a\"},\"spec\":{},\"status\":"
                               "{\"containers\":[{\"state\":{\"running\":{}}}]}}";
    json_check_trimmed(count_finding);
    struct json_fields fields = {0};
    json_fields_add(&fields, "metadata -metadata.annotations status.containers.state.waiting");
    cJSON *tree = json_parse_fields(text, strlen(text), &fields, NULL);
    json_fields_clear(&fields);
    return tree;
}

/* As it was parsed, copied, shared and packed. */
static struct kube_object *store(cJSON *tree, int form)
{
    if (form == 0)
        return kube_object_new(tree);
    if (form == 2)
        return kube_object_new_shared(tree);
    cleanup_json cJSON *original = tree;
    if (form == 1)
        return kube_object_new(json_dup(original));
    struct json_packed *packed = json_pack(original, "");
    struct kube_object *object = kube_object_unpack(packed);
    json_packed_unref(packed);
    return object;
}

START_TEST(dropped_fields_are_reported_in_every_form_of_a_tree)
{
    cleanup_object struct kube_object *object = store(parse_trimmed(), _i);
    const cJSON *container = json_path(object->json, "status.containers")->child;
    ck_assert(!json_path(container, "state.waiting.reason"));
    ck_assert(!json_path(object->json, "metadata.labels"));
    ck_assert_int_eq(findings, 0);
    ck_assert(!json_path(container, "state.running"));
    ck_assert_int_eq(findings, 1);
    ck_assert(!json_get(object->json, "spec"));
    ck_assert_int_eq(findings, 2);
    ck_assert(!json_str(object->json, "metadata.annotations.a")); /* which it did not have */
    ck_assert_int_eq(findings, 3);
}
END_TEST

START_TEST(changes_are_not_reads)
{
    cleanup_json cJSON *tree = parse_trimmed();
    json_set_str(tree, "spec.nodeName", "n1");
    json_remove(tree, "metadata.annotations");
    ck_assert_str_eq(json_str(tree, "spec.nodeName"), "n1");
    ck_assert_int_eq(findings, 0);
    json_trim_to(tree, "metadata");
    ck_assert(!json_get(tree, "status"));
    ck_assert_int_eq(findings, 1);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("trimmed trees");
    TCase *t = tcase_create("trimmed trees");
    tcase_add_loop_test(t, dropped_fields_are_reported_in_every_form_of_a_tree, 0, 4);
    tcase_add_test(t, changes_are_not_reads);
    suite_add_tcase(s, t);
    return suite_run(s);
}
