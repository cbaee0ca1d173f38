/* What the copy of a prepared cluster changes in its objects, and what it inherits. */
#include <string.h>
#include "common/base/mem.h"
#include "common/json/yaml.h"
#include "tools/skiff/kubeadm/saved_plan.h"
#include "tools/skiff/prepared/objects.h"
#include "tests/unit/suite.h"
#include "tests/unit/documents.h"

static const struct {
    const char *key, *object, *new_key, *result;
} cases[] = {
    {"/registry/minions/old", "metadata: {name: old}", "/registry/minions/renamed",
     "{metadata: {name: renamed}, spec: {taints: [{key: k, effect: NoSchedule}]}}"},
    {"/registry/persistentvolumes/v", "values: [old, older]", "/registry/persistentvolumes/v",
     "values: [renamed, older]"},
    {"/registry/configmaps/shop/old", "data: {a: old}", "/registry/configmaps/shop/old",
     "data: {a: old}"},
    {"/registry/configmaps/kube-system/c", "data: {a: 'https://old:6443 bold:1'}",
     "/registry/configmaps/kube-system/c", "data: {a: 'https://renamed:6443 bold:1'}"},
    {"/registry/leases/shop/l", "spec: {holderIdentity: a}", "/registry/leases/shop/l", "spec: {}"},
    {"/registry/pods/shop/p", "{spec: {nodeName: old}, status: {phase: Failed}}",
     "/registry/pods/shop/p", "{spec: {nodeName: renamed}, status: {phase: Failed}}"},
    {"/registry/events/shop/e", "{}", NULL, "{}"},
};

START_TEST(objects_follow_the_node)
{
    cleanup_json cJSON *renamed = parse_yaml("old: renamed"),
                       *flags = parse_yaml("[{name: register-with-taints, value: 'k:NoSchedule'}]");
    cleanup_json cJSON *object = parse_yaml(cases[_i].object),
                       *result = parse_yaml(cases[_i].result);
    cleanup_free char *key = prepared_adapt_object(
        &(struct adaptation){.renamed = renamed, .kubelet_flags = flags}, cases[_i].key, object);
    ck_assert_pstr_eq(key, cases[_i].new_key);
    ck_assert(json_equal(object, result));
}
END_TEST

START_TEST(a_plan_inherits_what_it_does_not_set)
{
    cleanup_json cJSON *saved = parse_yaml(
        "{flags: [{name: a, value: 1}, {name: b}], settings: {networking: {podSubnet: 10.7.0.0/16}}}");
    cleanup_json cJSON *plan = parse_yaml(
        "{flags: [{name: a, value: 2}], settings: {networking: {podSubnet: 10.244.0.0/16}}}");
    kubeadm_inherit_plan(plan, saved);
    json_set_int(json_get(saved, "flags")->child, "value", 2);
    ck_assert(json_equal(plan, saved));
}
END_TEST

START_TEST(a_copy_keeps_its_failover_timing)
{
    cleanup_json cJSON *saved = parse_yaml("{settings: {failover: fast}}");
    cleanup_json cJSON *plan = parse_yaml("{settings: {failover: kubernetes}}");
    if (_i)
        json_set_str(plan, "cluster.failover", "kubernetes");
    kubeadm_inherit_plan(plan, saved);
    ck_assert_str_eq(json_str(plan, "settings.failover"), "fast");
    ck_assert_int_eq(cJSON_GetArraySize(json_get(plan, "ignored")), _i);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("prepared clusters");
    TCase *all = tcase_create("all");
    tcase_add_loop_test(all, objects_follow_the_node, 0, ARRAY_LEN(cases));
    tcase_add_test(all, a_plan_inherits_what_it_does_not_set);
    tcase_add_loop_test(all, a_copy_keeps_its_failover_timing, 0, 2);
    suite_add_tcase(suite, all);
    return suite_run(suite);
}
