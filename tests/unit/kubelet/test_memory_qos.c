/* MemoryQoS: its settings, its values by version, and what the runtime is told. */
#include <check.h>
#include <string.h>
#include "common/base/mem.h"
#include "common/json/json.h"
#include "common/json/yaml.h"
#include "common/linux/remove_tree.h"
#include "common/program/features.h"
#include "kubelet/cgroup/cgroup.h"
#include "kubelet/cri/translate.h"
#include "tests/unit/suite.h"

#define MI         (1LL << 20)
#define TIERED     "TieredReservation"
#define BURSTABLE  "requests: {memory: 100Mi}, limits: {memory: 200Mi}"
#define GUARANTEED "requests: {memory: 100Mi, cpu: '1'}, limits: {memory: 100Mi, cpu: '1'}"

static struct memory_qos configured(char *version, bool gate, const char *factor,
                                    const char *policy)
{
    feature_flags.version = version;
    feature_flags.gates = gate ? "MemoryQoS=true" : "MemoryQoS=false";
    ck_assert(features_configure(NULL));
    struct memory_qos qos;
    ck_assert(memory_qos_configure(factor, policy, true, &qos, NULL));
    qos.pods_memory = 1000 * MI;
    return qos;
}

static cJSON *pod_with(const char *of_container, const char *of_pod)
{
    cleanup_free char *text = mem_printf("spec: {containers: [{resources: {%s}}], resources: {%s}}",
                                         of_container, of_pod);
    cJSON *pod = yaml_to_json(text, strlen(text), NULL);
    ck_assert_ptr_nonnull(pod);
    return pod;
}

static void expect_mebibytes(struct memory_bounds got, struct memory_bounds want)
{
    ck_assert_int_eq(got.min, want.min * MI);
    ck_assert_int_eq(got.low, want.low * MI);
    ck_assert_int_eq(got.high, want.high < 0 ? -1 : want.high * MI);
}

static const struct {
    char *version;
    const char *factor, *policy, *of_container, *of_pod;
    struct memory_bounds container, pod;
} cases[] = {
    {"1.37", NULL, NULL, BURSTABLE, "", {0, 0, -1}, {0, 0, -1}},
    {"1.37", "0.5", "None", BURSTABLE, "", {0, 0, 150}, {0, 0, -1}},
    {"1.37", "0.500001", NULL, BURSTABLE, "", {0, 0, 150}, {0, 0, -1}},
    {"1.37", "1e-9", NULL, BURSTABLE, "", {0, 0, -1}, {0, 0, -1}},
    {"1.37", "1", NULL, BURSTABLE, "", {0, 0, 200}, {0, 0, -1}},
    {"1.37", NULL, TIERED, BURSTABLE, "", {0, 100, -1}, {0, 100, -1}},
    {"1.37", "0.5", TIERED, GUARANTEED, "", {100, 0, -1}, {100, 0, -1}},
    {"1.37", "0.5", TIERED, "requests: {memory: 100Mi}", "", {0, 100, 550}, {0, 100, -1}},
    {"1.37", "0.5", TIERED, "", "", {0, 0, 500}, {0, 0, -1}},
    {"1.37", "0.5", TIERED, "", BURSTABLE, {0, 0, -1}, {0, 100, 150}},
    {"1.36", NULL, NULL, BURSTABLE, "", {0, 0, 190}, {0, 0, -1}},
    {"1.36", NULL, NULL, "", "", {0, 0, -1}, {0, 0, -1}},
    {"1.36", NULL, TIERED, "", BURSTABLE, {0, 0, -1}, {0, 100, -1}},
    {"1.35", NULL, NULL, BURSTABLE, "", {100, 0, 190}, {100, 0, -1}},
};

START_TEST(values)
{
    struct memory_qos qos = configured(cases[_i].version, true, cases[_i].factor, cases[_i].policy);
    cleanup_json cJSON *pod = pod_with(cases[_i].of_container, cases[_i].of_pod);
    expect_mebibytes(memory_qos_container(&qos, pod, json_path(pod, "spec.containers")->child),
                     cases[_i].container);
    expect_mebibytes(memory_qos_pod(&qos, pod), cases[_i].pod);
}
END_TEST

static void create_empty(const char *root, const char *file)
{
    cleanup_free char *path = mem_printf("%s/%s", root, file);
    cleanup_fclose FILE *f = fopen(path, "we");
    ck_assert_ptr_nonnull(f);
}

START_TEST(cgroup_files)
{
    static const char *const files[][2] = {
        {"kubepods/memory.min", "31457280"},
        {"kubepods/memory.low", "20971520"},
        {"kubepods/memory.high", ""},
        {"kubepods/memory.max", "1048576000"},
        {"kubepods/burstable/memory.min", "0"},
        {"kubepods/burstable/memory.low", "20971520"},
        {"kubepods/burstable/pod1/memory.low", "104857600"},
        {"kubepods/burstable/pod1/memory.high", "157286400"},
    };
    char root[] = "/tmp/memory-qos-XXXXXX";
    ck_assert_ptr_nonnull(mkdtemp(root));
    create_empty(root, "cgroup.controllers");
    struct cgroups *g = cgroups_new(root, "/");
    struct cgroup_limits limits = {0};
    ck_assert(cgroups_setup(g, 1000, 1000 * MI, -1, NULL));
    ck_assert(cgroups_ensure_pod(g, "/kubepods/burstable/pod1", &limits, NULL));
    for (size_t i = 0; i < ARRAY_LEN(files); i++)
        create_empty(root, files[i][0]);

    struct memory_qos qos = configured("1.37", true, "0.5", TIERED);
    cleanup_json cJSON *pod = pod_with("", BURSTABLE);
    limits.bounds = memory_qos_pod(&qos, pod);
    ck_assert(cgroups_ensure_pod(g, "/kubepods/burstable/pod1", &limits, NULL));
    struct memory_bounds all, burstable;
    memory_qos_classes(&qos, 10 * MI, 20 * MI, &all, &burstable);
    cgroups_set_classes(g, 100, all, burstable);
    for (size_t i = 0; i < ARRAY_LEN(files); i++) {
        cleanup_free char *path = mem_printf("%s/%s", root, files[i][0]);
        cleanup_buf struct buf text = {0};
        ck_assert(buf_read_file(&text, path, NULL));
        ck_assert_str_eq(buf_str(&text), files[i][1]);
    }
    cgroups_free(g);
    remove_tree(root, NULL);
}
END_TEST

START_TEST(no_effect)
{
    struct memory_qos qos;
    ck_assert(memory_qos_configure("0.5", TIERED, false, &qos, NULL));
    ck_assert(qos.throttling_factor == 0 && qos.reservation == RESERVE_NOTHING);
    qos = configured("1.37", false, "0.5", TIERED);
    ck_assert(qos.throttling_factor == 0 && qos.reservation == RESERVE_NOTHING);
}
END_TEST

START_TEST(refused)
{
    static const char *const bad[][2] = {{"0"},   {"-0.5"}, {"1.01"},
                                         {"nan"}, {"0.5x"}, {NULL, "Tiered"}};
    for (size_t i = 0; i < ARRAY_LEN(bad); i++) {
        struct memory_qos qos;
        cleanup_error struct error *e = NULL;
        ck_assert(!memory_qos_configure(bad[i][0], bad[i][1], true, &qos, &e));
        ck_assert(strstr(error_message(e), bad[i][0] ? "greater than 0" : "None or"));
    }
}
END_TEST

static void expect_unified(const cri_resources *r, const char *want)
{
    cleanup_buf struct buf got = {0};
    for (size_t i = 0; i < r->n_unified; i++)
        if (strcmp(r->unified[i]->key, "memory.oom.group") != 0)
            buf_printf(&got, "%s=%s ", r->unified[i]->key, r->unified[i]->value);
    ck_assert_str_eq(buf_str(&got), want);
}

START_TEST(runtime)
{
    struct translate_node node = {.cgroup_v2 = true};
    cleanup_arena struct arena a = {0};
    cleanup_json cJSON *pod = pod_with(BURSTABLE, "");
    const cJSON *c = json_path(pod, "spec.containers")->child;
    expect_unified(translate_resources(&a, &node, pod, c, false), "");
    expect_unified(translate_resources(&a, &node, pod, c, true),
                   "memory.min=0 memory.low=0 memory.high=max ");
    node.memory_qos = configured("1.37", true, "0.5", TIERED);
    expect_unified(translate_resources(&a, &node, pod, c, false),
                   "memory.low=104857600 memory.high=157286400 ");
}
END_TEST

int main(void)
{
    Suite *s = suite_create("memory_qos");
    TCase *t = tcase_create("all");
    tcase_add_loop_test(t, values, 0, ARRAY_LEN(cases));
    tcase_add_test(t, cgroup_files);
    tcase_add_test(t, no_effect);
    tcase_add_test(t, refused);
    tcase_add_test(t, runtime);
    suite_add_tcase(s, t);
    return suite_run(s);
}
