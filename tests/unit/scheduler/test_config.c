/* The configuration file: what it sets, and what is refused. */
#include "tests/unit/scheduler/cluster.h"
#include "tests/unit/suite.h"

#define PLUGINS(sets)    "profiles: [{plugins: {" sets "}}]"
#define ARGS(name, args) "profiles: [{pluginConfig: [{name: " name ", args: {" args "}}]}]"
#define STRATEGY(more)   ARGS("NodeResourcesFit", "scoringStrategy: {" more "}")
#define ASK(requests)    "\"containers\":[{\"resources\":{\"requests\":{" requests "}}}]"

START_TEST(mistakes_are_named)
{
    static const char *const cases[][2] = {
        {"profile: []", "unknown field \"profile\""},
        {"profiles: {}", "profiles must be a list"},
        {"profiles: [a]", "profiles[0] must be a map"},
        {"profiles: [{}, {}]", "profiles[0].schedulerName must be set"},
        {"profiles: [{schedulerName: a}, {schedulerName: a}]", "differ from the others"},
        {"percentageOfNodesToScore: 101", "must be an integer from 0 to 100"},
        {"percentageOfNodesToScore: 1.5", "must be an integer from 0 to 100"},
        {"parallelism: 1\nparallelism: 2", "a field is set twice"},
        {"podInitialBackoffSeconds: 11", "must be at least podInitialBackoffSeconds"},
        {"leaderElection: {resourceLock: endpoints}", "resourceLock must be leases"},
        {"leaderElection: {leaseDuration: 15}", "must be a duration"},
        {PLUGINS("scoring: {}"), "unknown field \"profiles[0].plugins.scoring\""},
        {PLUGINS("score: {enabled: [{name: Coscheduling}]}"), "\"Coscheduling\" does not exist"},
        {PLUGINS("score: {enabled: [{name: NodePorts}]}"), "does not have this extension point"},
        {PLUGINS("filter: {enabled: [{name: NodeName}, {name: NodeName}]}"), "is listed twice"},
        {PLUGINS("multiPoint: {disabled: [{name: '*'}]}"), "DefaultBinder must be enabled"},
        {PLUGINS("preBind: {disabled: [{name: VolumeBinding}]}"), "it must be for preBind too"},
        {ARGS("Other", ""), "the plugin \"Other\" does not exist"},
        {ARGS("NodePorts", "a: 1"), "unknown field \"profiles[0].pluginConfig[0].args.a\""},
        {ARGS("NodeAffinity", "kind: NodeResourcesFitArgs"), "kind must be NodeAffinityArgs"},
        {STRATEGY("type: Most"), "must be one of LeastAllocated,"},
        {STRATEGY("type: RequestedToCapacityRatio"), "requestedToCapacityRatio must be set"},
        {STRATEGY("type: RequestedToCapacityRatio, requestedToCapacityRatio: "
                  "{shape: [{utilization: 5}, {utilization: 5}]}"),
         "must increase"},
        {ARGS(
             "PodTopologySpread",
             "defaultConstraints: [{maxSkew: 1, topologyKey: a, whenUnsatisfiable: DoNotSchedule}]"),
         "needs defaultingType: List"},
        {ARGS("NodeAffinity", "addedAffinity: {preferredDuringSchedulingIgnoredDuringExecution: "
                              "[{preference: {matchExpressions: [{key: a, operator: In}]}}]}"),
         "do not suit the operator In"},
        {"extenders: [{filterVerb: f}]", "extenders[0].urlPrefix is required"},
        {"extenders: [{urlPrefix: 'file:///x'}]", "must begin with http://"},
        {"extenders: [{urlPrefix: 'http://a', prioritizeVerb: p}]", "needs a positive weight"},
        {"extenders: [{urlPrefix: 'http://a', bindVerb: b}, {urlPrefix: 'http://b', bindVerb: b}]",
         "only one extender"},
        {"extenders: [{urlPrefix: 'http://a', managedResources: [{name: cpu}]}]",
         "must be extended resources"},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        cleanup_error struct error *err = NULL;
        cleanup_free char *text = mem_printf(CONFIG_HEAD "%s", cases[i][0]);
        ck_assert_msg(!config_parse(text, strlen(text), &err), "accepted: %s", cases[i][0]);
        ck_assert_msg(strstr(err->message, cases[i][1]), "%s: %s", cases[i][0], err->message);
    }
}
END_TEST

START_TEST(settings_without_effect_are_listed)
{
    struct cluster c;
    cluster_init(&c);
    ck_assert_str_eq(buf_str(&c.config->without_effect), "");
    cluster_configure(&c,
                      "parallelism: 4\n" PLUGINS("score: {disabled: [{name: SelectorSpread}]}"));
    ck_assert_str_eq(buf_str(&c.config->without_effect),
                     "parallelism, profiles[0].plugins.score.disabled.SelectorSpread");
    cluster_configure(
        &c, PLUGINS("placementScore: {}, multiPoint: {enabled: [{name: GangScheduling}]}"));
    ck_assert_str_eq(
        buf_str(&c.config->without_effect),
        "profiles[0].plugins.placementScore, profiles[0].plugins.multiPoint.enabled.GangScheduling");
    cluster_clear(&c);
}
END_TEST

START_TEST(plugins_are_merged_as_in_kubernetes)
{
    static const char *const cases[][2] = {
        {"",
         "TaintToleration 3, NodeAffinity 2, NodeResourcesFit 1, VolumeBinding 1, PodTopologySpread 2, "
         "InterPodAffinity 2, DynamicResources 2, NodeResourcesBalancedAllocation 1, "
         "ImageLocality 1, "},
        {PLUGINS("score: {disabled: [{name: '*'}], enabled: [{name: ImageLocality, weight: 9}]}"),
         "ImageLocality 9, "},
        {PLUGINS(
             "multiPoint: {disabled: [{name: '*'}], enabled: [{name: PrioritySort}, "
             "{name: DefaultBinder}, {name: TaintToleration}, {name: NodeAffinity, weight: 4}]},"
             "score: {enabled: [{name: ImageLocality}, {name: NodeAffinity, weight: 5}]}"),
         "NodeAffinity 5, TaintToleration 1, ImageLocality 1, "},
    };
    struct cluster c;
    cluster_init(&c);
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        cluster_configure(&c, cases[i][0]);
        const struct profile *p = c.config->profiles;
        cleanup_buf struct buf got = {0};
        for (size_t k = 0; k < p->scorer_count; k++)
            buf_printf(&got, "%s %d, ", p->scorers[k]->name, (int)p->weights[k]);
        ck_assert_str_eq(buf_str(&got), cases[i][1]);
    }
    cluster_clear(&c);
}
END_TEST

START_TEST(arguments_change_decisions)
{
    struct cluster c;
    cluster_init(&c);
    add_node(&c, "empty", "", "");
    add_node(&c, "half", "\"pool\":\"a\"", "");
    add_node(&c, "full", "", "");
    add_pod(&c, "half", "a", "", ASK("\"cpu\":\"1\",\"memory\":\"2Gi\""));
    add_pod(&c, "full", "b", "", ASK("\"cpu\":\"3\",\"memory\":\"6Gi\""));
    const char *pod = ASK("\"cpu\":\"1\",\"memory\":\"2Gi\"");
    EXPECT_PLACE(&c, "", pod, "empty");
    cluster_configure(&c, STRATEGY("type: MostAllocated"));
    EXPECT_PLACE(&c, "", pod, "full");
    cluster_configure(&c, STRATEGY("type: RequestedToCapacityRatio, requestedToCapacityRatio: "
                                   "{shape: [{}, {utilization: 50, score: 10}, "
                                   "{utilization: 100, score: 1}]}"));
    EXPECT_PLACE(&c, "", pod, "half");
    cluster_configure(
        &c, ARGS("NodeAffinity",
                 "addedAffinity: {requiredDuringSchedulingIgnoredDuringExecution: "
                 "{nodeSelectorTerms: [{matchExpressions: [{key: pool, operator: Exists}]}]}}"));
    EXPECT_PLACE(&c, "", pod, "half");
    cluster_configure(&c, ARGS("NodeResourcesFit", "ignoredResources: [example.com/tpu]"));
    EXPECT_PLACE(&c, "", ASK("\"example.com/tpu\":\"1\""), "empty");
    cluster_configure(&c, ARGS("VolumeBinding", "shape: [{}, {utilization: 100, score: 10}]"));
    ck_assert_int_eq(c.config->profiles->volume_shape[30], 30);
    cluster_configure(&c, PLUGINS("postFilter: {disabled: [{name: '*'}]}"));
    EXPECT_PLACE(&c, "", ASK("\"cpu\":\"5\""), "0/3 nodes are available: 3 Insufficient cpu.");
    cluster_clear(&c);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("config");
    TCase *t = tcase_create("config");
    tcase_add_test(t, mistakes_are_named);
    tcase_add_test(t, settings_without_effect_are_listed);
    tcase_add_test(t, plugins_are_merged_as_in_kubernetes);
    tcase_add_test(t, arguments_change_decisions);
    suite_add_tcase(s, t);
    return suite_run(s);
}
