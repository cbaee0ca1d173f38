/* What a write changes, as rules for faults select it. */
#include <string.h>
#include "apiserver/faults/changes.h"
#include "common/base/mem.h"
#include "common/json/yaml.h"
#include "tests/unit/suite.h"

static const char stored[] = "{metadata: {resourceVersion: '1'}, spec: {size: 1},"
                             " status: {conditions: [{type: A, status: 'True'}], done: 1}}";
static const struct {
    const char *asked;
    bool only_status;
    const char *changes;
} writes[] = {
    {"{metadata: {resourceVersion: '2', finalizers: [x]}, spec: {size: 2, note: '', n: 0}}", false,
     "[\"metadata.finalizers=x\",\"spec.size=2\"]"},
    {"{spec: {size: 2}, status: {done: 2, phase: Over, at: '2026-01-01T00:00:00Z', why: 'a b'}}",
     true, "[\"status.phase=Over\",\"status.done=2\"]"},
    {"{status: {conditions: [{type: B, status: 'False'}, {type: A, status: 'True'}]}}", true,
     "[\"status.conditions.B.type=B\",\"status.conditions.B.status=False\"]"},
    {stored, false, "[]"},
};

START_TEST(changes_are_listed)
{
    cleanup_json cJSON *before = yaml_to_json(stored, strlen(stored), NULL);
    cleanup_json cJSON *asked = yaml_to_json(writes[_i].asked, strlen(writes[_i].asked), NULL);
    cleanup_json cJSON *changes = changes_list(before, asked, writes[_i].only_status);
    cleanup_free char *text = json_text(changes);
    ck_assert_str_eq(text, writes[_i].changes);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("changes of a write");
    TCase *all = tcase_create("all");
    tcase_add_loop_test(all, changes_are_listed, 0, ARRAY_LEN(writes));
    suite_add_tcase(suite, all);
    return suite_run(suite);
}
