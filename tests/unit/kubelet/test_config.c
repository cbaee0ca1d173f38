/* KubeletConfiguration files. */
#include "common/base/mem.h"
#include "common/json/json.h"
#include "common/json/yaml.h"
#include "common/program/features.h"
#include "kubelet/config.h"
#include "kubelet/configz.h"
#include "tests/unit/suite.h"
#include <check.h>
#include <string.h>

#define HEAD "apiVersion: kubelet.config.k8s.io/v1beta1\nkind: KubeletConfiguration\n"

/* A flag of each type, as the kubelet has them. */
static struct {
    char *domain, *dns, *hard, *reserved, *resolv_conf, *priorities, *taints;
    int64_t max_pods, pids, transition_ms;
    bool anonymous;
} values;
static const struct flag flags[] = {
    {"cluster-domain", FLAG_STRING, &values.domain, ""},
    {"cluster-dns", FLAG_STRINGS, &values.dns, ""},
    {"eviction-hard", FLAG_STRING, &values.hard, ""},
    {"system-reserved", FLAG_STRINGS, &values.reserved, ""},
    {"resolv-conf", FLAG_STRING, &values.resolv_conf, ""},
    {"shutdown-grace-period-by-pod-priority", FLAG_STRINGS, &values.priorities, ""},
    {"register-with-taints", FLAG_STRINGS, &values.taints, ""},
    {"max-pods", FLAG_INT, &values.max_pods, ""},
    {"pod-max-pids", FLAG_INT, &values.pids, ""},
    {"eviction-pressure-transition-period", FLAG_DURATION_MS, &values.transition_ms, ""},
    {"anonymous-auth", FLAG_BOOL, &values.anonymous, ""},
    {0}};

static void reset(void)
{
    char **const texts[] = {&values.domain,   &values.dns,         &values.hard,
                            &values.reserved, &values.resolv_conf, &values.priorities,
                            &values.taints};
    for (size_t i = 0; i < ARRAY_LEN(texts); i++) {
        free(*texts[i]);
        *texts[i] = mem_strdup("default");
    }
    values.max_pods = 110;
    values.pids = -1;
    values.transition_ms = 300000;
    values.anonymous = false;
}

static void apply(const char *text, int argc, char **argv, struct buf *strict, struct buf *others)
{
    cleanup_error struct error *err = NULL;
    reset();
    ck_assert_msg(config_apply(text, strlen(text), flags, argc, argv, strict, others, &err), "%s",
                  error_message(err));
}

START_TEST(sets_flags)
{
    static const char *const text = HEAD
        "authentication:\n  anonymous: {enabled: true}\n  webhook: {enabled: true}\n"
        "clusterDomain: example.org\nclusterDNS: [10.0.0.10, 'fd00::a']\nmaxPods: 7\n"
        "podPidsLimit: 100\nresolvConf: ''\nevictionPressureTransitionPeriod: 1m30s\n"
        "evictionHard: {memory.available: 200Mi, nodefs.available: '5%'}\n"
        "systemReserved: {cpu: 100m, memory: 1Gi}\nsyncFrequency: 0s\n"
        "shutdownGracePeriodByPodPriority:\n- {priority: 0, shutdownGracePeriodSeconds: 30}\n"
        "- {priority: 2000000000, shutdownGracePeriodSeconds: 10}\n"
        "registerWithTaints:\n- {key: dedicated, value: db, effect: NoSchedule}\n- {key: new, effect: NoExecute}\n"
        "logging: {flushFrequency: 0, format: text, options: {json: {infoBufferSize: '0'}}}\n";
    cleanup_buf struct buf strict = {0}, others = {0};
    apply(text, 1, (char *[]){"kubelet", NULL}, &strict, &others);
    ck_assert_str_eq(values.domain, "example.org");
    ck_assert_str_eq(values.dns, "10.0.0.10,fd00::a");
    ck_assert_str_eq(values.hard, "memory.available<200Mi,nodefs.available<5%");
    ck_assert_str_eq(values.reserved, "cpu=100m,memory=1Gi");
    ck_assert_str_eq(values.resolv_conf, "");
    ck_assert_str_eq(values.priorities, "0=30s,2000000000=10s");
    ck_assert_str_eq(values.taints, "dedicated=db:NoSchedule,new:NoExecute");
    ck_assert_int_eq(values.max_pods, 7);
    ck_assert_int_eq(values.pids, 100);
    ck_assert_int_eq(values.transition_ms, 90000);
    ck_assert(values.anonymous);
    ck_assert_str_eq(buf_str(&strict), "");
    ck_assert_str_eq(buf_str(&others), "logging");
}
END_TEST

START_TEST(the_command_line_wins)
{
    char *argv[] = {"kubelet", "--cluster_dns=1.1.1.1", "--max-pods",
                    "9",       "--anonymous-auth",      NULL};
    cleanup_buf struct buf strict = {0}, others = {0};
    apply("{\"apiVersion\":\"kubelet.config.k8s.io/v1beta1\",\"kind\":\"KubeletConfiguration\","
          "\"clusterDNS\":[\"2.2.2.2\"],\"maxPods\":7,\"clusterDomain\":\"x\","
          "\"authentication\":{\"anonymous\":{\"enabled\":true}}}",
          5, argv, &strict, &others);
    ck_assert_str_eq(values.dns, "default"); /* as the command line left it */
    ck_assert_int_eq(values.max_pods, 110);
    ck_assert(!values.anonymous);
    ck_assert_str_eq(values.domain, "x");
}
END_TEST

/* kubeadm writes many fields as zeros. */
START_TEST(zeros_are_defaults)
{
    cleanup_buf struct buf strict = {0}, others = {0};
    apply(HEAD "maxPods: 0\nclusterDomain: ''\nevictionPressureTransitionPeriod: 0s\n"
               "clusterDNS: null\nevictionHard: {}\npodPidsLimit: 0\n",
          1, (char *[]){"kubelet", NULL}, &strict, &others);
    ck_assert_int_eq(values.max_pods, 110);
    ck_assert_str_eq(values.domain, "default");
    ck_assert_str_eq(values.dns, "default");
    ck_assert_str_eq(values.hard, "default");
    ck_assert_int_eq(values.transition_ms, 300000);
    ck_assert_int_eq(values.pids, 0); /* but not all */
}
END_TEST

START_TEST(fields_that_are_none)
{
    cleanup_buf struct buf strict = {0}, others = {0};
    apply(HEAD "maxPod: 7\nauthentication: {x509: {ca: /a}}\n'kind ': x\nmaxPods: 5\nmaxPods: 6\n",
          1, (char *[]){"kubelet", NULL}, &strict, &others);
    ck_assert_str_eq(buf_str(&strict),
                     "yaml: unmarshal errors:\n  line 7: key \"maxPods\" already set in map, "
                     "unknown field \"maxPod\", unknown field \"authentication.x509.ca\", "
                     "unknown field \"kind \"");
    ck_assert_int_eq(values.max_pods, 6);
}
END_TEST

START_TEST(wrong_documents)
{
    static const struct {
        const char *text, *want;
    } cases[] = {
        {HEAD "maxPods: many", "json: cannot unmarshal string into Go struct field "
                               "KubeletConfiguration.maxPods of type int32"},
        {HEAD "maxPods: 4294967296",
         "json: cannot unmarshal number 4294967296 into Go struct field "
         "KubeletConfiguration.maxPods of type int32"},
        {HEAD "maxPods: 1.5", "json: cannot unmarshal number 1.5 into Go struct field "
                              "KubeletConfiguration.maxPods of type int32"},
        {HEAD "clusterDNS: 10.0.0.1", "json: cannot unmarshal string into Go struct field "
                                      "KubeletConfiguration.clusterDNS of type []string"},
        {HEAD "clusterDNS: [1]", "json: cannot unmarshal number into Go struct field "
                                 "KubeletConfiguration.clusterDNS of type string"},
        {HEAD "evictionHard: [a]", "json: cannot unmarshal array into Go struct field "
                                   "KubeletConfiguration.evictionHard of type map[string]string"},
        {HEAD "authentication: {anonymous: {enabled: 'yes'}}",
         "json: cannot unmarshal string into Go struct field "
         "KubeletConfiguration.authentication.anonymous.enabled of type bool"},
        {HEAD "evictionPressureTransitionPeriod: soon", "time: invalid duration \"soon\""},
        {"maxPods: 1", "Object 'Kind' is missing"},
        {"kind: Pod\napiVersion: v1", "no kind \"Pod\" is registered for version \"v1\""},
        {"- a", "Object 'Kind' is missing"},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        cleanup_buf struct buf strict = {0}, others = {0};
        cleanup_error struct error *err = NULL;
        reset();
        ck_assert(!config_apply(cases[i].text, strlen(cases[i].text), flags, 1,
                                (char *[]){"kubelet", NULL}, &strict, &others, &err));
        ck_assert_str_eq(error_message(err), cases[i].want);
        ck_assert_int_eq(values.max_pods, 110);
    }
}
END_TEST

START_TEST(configz_reports_what_is_in_effect)
{
#define APPLIED                                                                                    \
    "clusterDNS: [10.0.0.10, 'fd00::a']\npodPidsLimit: 0\nresolvConf: ''\n"                        \
    "evictionHard: {memory.available: 200Mi, nodefs.available: '5%'}\n"                            \
    "systemReserved: {cpu: 100m, memory: 1Gi}\n"                                                   \
    "shutdownGracePeriodByPodPriority: [{priority: -1, shutdownGracePeriodSeconds: 90}]\n"         \
    "registerWithTaints: [{key: a, value: b, effect: NoSchedule}, {key: c, effect: NoExecute}]\n"
    const char *want = APPLIED "maxPods: 110\ntopologyManagerPolicy: none\n"
                               "evictionPressureTransitionPeriod: 1m30s\n"
                               "featureGates: {A: true, B: false}\n";
    cleanup_buf struct buf strict = {0}, others = {0};
    apply(HEAD APPLIED "maxPods: 7\ntopologyManagerPolicy: restricted\nsyncFrequency: 7s\n"
                       "evictionPressureTransitionPeriod: 90s\nfeatureGates: {A: true, B: true}\n",
          2, (char *[]){"kubelet", "--max-pods=110", NULL}, &strict, &others);
    feature_flags.gates = mem_strdup("B=false");
    cleanup_free char *text = configz_render(flags);
    cleanup_json cJSON *page = json_parse(text, strlen(text), NULL);
    cleanup_json cJSON *wanted = yaml_to_json(want, strlen(want), NULL);
    ck_assert_ptr_nonnull(wanted);
    const cJSON *field, *config = json_get(page, "kubeletconfig");
    cJSON_ArrayForEach (field, wanted)
        ck_assert_msg(json_equal(field, json_get(config, field->string)), "%s", field->string);
    ck_assert_ptr_null(json_get(config, "syncFrequency"));
}
END_TEST

int main(void)
{
    Suite *s = suite_create("kubelet configuration");
    TCase *t = tcase_create("config");
    tcase_add_test(t, sets_flags);
    tcase_add_test(t, the_command_line_wins);
    tcase_add_test(t, zeros_are_defaults);
    tcase_add_test(t, fields_that_are_none);
    tcase_add_test(t, wrong_documents);
    tcase_add_test(t, configz_reports_what_is_in_effect);
    suite_add_tcase(s, t);
    return suite_run(s);
}
