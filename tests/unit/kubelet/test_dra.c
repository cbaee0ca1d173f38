/* Claimed devices: who may use a claim, which runtimes know CDI, and what is done for the others.
 */
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/json/yaml.h"
#include "kubelet/dra/cdi.h"
#include "kubelet/dra/claims.h"
#include "common/linux/remove_tree.h"
#include "tests/unit/suite.h"
#include "tests/unit/documents.h"

static cJSON *answer_claim(void *status, const char *method, const char *path, const char *type,
                           const cJSON *body, struct error **err)
{
    (void)method, (void)path, (void)type, (void)body, (void)err;
    cleanup_free char *text =
        mem_printf("{metadata: {name: c, uid: c1}, status: %s}", (char *)status);
    return parse_yaml(text);
}

#define ALLOCATED "allocation: {devices: {results: [{driver: d}]}}"
/* The pod's claim, the claim's status, the refusal. */
static const char *const unusable[][3] = {
    {"{name: a, resourceClaimName: c}", "{}", "not allowed to use"},
    {"{name: a, resourceClaimName: c}", "{" ALLOCATED ", reservedFor: [{uid: p2}]}",
     "not allowed to use"},
    {"{name: a, resourceClaimName: c}", "{" ALLOCATED ", reservedFor: [{uid: p1}]}",
     "d is not registered"},
    {"{name: a, resourceClaimTemplateName: t}", "{}", "not created yet"},
    {"{name: made, resourceClaimTemplateName: t}", "{}", "pod is not owner"},
};

START_TEST(no_pod_starts_without_its_devices)
{
    static struct dra_claims
        *volatile claims[ARRAY_LEN(unusable)]; /* they live as long as the process */
    const struct kubelet_api api = {.request = answer_claim, .userdata = (void *)unusable[_i][1]};
    claims[_i] = dra_claims_new("/nonexistent", &api, dra_drivers_new(&api, "n", NULL, NULL));
    cleanup_free char *text =
        mem_printf("{metadata: {uid: p1}, spec: {resourceClaims: [%s]}, status: "
                   "{resourceClaimStatuses: [{name: made, resourceClaimName: c}]}}",
                   unusable[_i][0]);
    cleanup_json cJSON *pod = parse_yaml(text);
    cleanup_error struct error *err = NULL;
    ck_assert(!dra_prepare_pod(claims[_i], pod, &err));
    ck_assert_msg(strstr(error_message(err), unusable[_i][2]), "%s", error_message(err));
    ck_assert(dra_unprepare_pod(claims[_i], "p1", NULL));
}
END_TEST

/* --- ResourceSlices of drivers that are gone --- */

static struct {
    char dir[32];
    struct dra_drivers *drivers;
    char deleted[200]; /* the selector of the last deletion */
    bool api_down;
    int64_t now_ms;
} node;

static cJSON *note_deletion(void *unused, const char *method, const char *path, const char *type,
                            const cJSON *body, struct error **err)
{
    (void)unused, (void)type, (void)body;
    ck_assert_str_eq(method, "DELETE");
    if (node.api_down) {
        error_setf(err, "connection refused");
        return NULL;
    }
    snprintf(node.deleted, sizeof node.deleted, "%s", strchr(path, '=') + 1);
    return cJSON_CreateObject();
}

static void ignore_registration(void *unused)
{
    (void)unused;
}

static void begin_node(void)
{
    static const struct kubelet_api api = {.request = note_deletion};
    snprintf(node.dir, sizeof node.dir, "/tmp/test-dra.XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(node.dir));
    node.drivers = dra_drivers_new(&api, "n", ignore_registration, NULL);
}

static void end_node(void)
{
    remove_tree(node.dir, NULL);
}

/* Starts an instance of the driver "d". Closing the result is a crash: the socket file stays. */
static int start_driver(const char *name)
{
    struct sockaddr_un at = {.sun_family = AF_UNIX};
    snprintf(at.sun_path, sizeof at.sun_path, "%s/%s", node.dir, name);
    unlink(at.sun_path);
    int fd = socket(AF_UNIX, SOCK_STREAM, 0);
    ck_assert(fd >= 0 && bind(fd, (struct sockaddr *)&at, sizeof at) == 0 && listen(fd, 1) == 0);
    Pluginregistration__PluginInfo info = PLUGINREGISTRATION__PLUGIN_INFO__INIT;
    info.name = "d";
    info.n_supported_versions = 1;
    info.supported_versions = (char *[]){"v1.DRAPlugin"};
    ck_assert(dra_drivers_register(node.drivers, &info, at.sun_path, NULL));
    return fd;
}

/* What is deleted when that many seconds have passed; "" for nothing. */
static const char *deleted_after(int64_t seconds)
{
    *node.deleted = 0;
    node.now_ms += seconds * 1000;
    dra_drivers_expire(node.drivers, node.now_ms);
    return node.deleted;
}

#define ALL_BUT_D "spec.nodeName%3Dn%2Cspec.driver%21%3Dd"
#define ONLY_D    "spec.nodeName%3Dn%2Cspec.driver%3Dd"

START_TEST(slices_of_a_crashed_driver_are_deleted_once)
{
    int driver = start_driver("a");
    ck_assert_str_eq(deleted_after(1), ALL_BUT_D);
    for (int i = 0; i < 5; i++) /* its backlog fills up, which is not a crash */
        ck_assert_str_eq(deleted_after(60), "");
    close(driver);
    ck_assert_str_eq(deleted_after(1), "");
    ck_assert_str_eq(deleted_after(29), "");
    node.api_down = true;
    ck_assert_str_eq(deleted_after(1), "");
    node.api_down = false;
    ck_assert_str_eq(deleted_after(1), ONLY_D);
    ck_assert_str_eq(deleted_after(60), "");
}
END_TEST

START_TEST(slices_stay_while_any_instance_runs)
{
    int first = start_driver("a");
    ck_assert_str_eq(deleted_after(1), ALL_BUT_D);
    close(first);
    ck_assert_str_eq(deleted_after(1), "");
    int restarted = start_driver("a"), updated = start_driver("b");
    ck_assert_str_eq(deleted_after(60), "");
    close(restarted);
    ck_assert_str_eq(deleted_after(1), "");
    ck_assert_str_eq(deleted_after(60), "");
    close(updated);
    ck_assert_str_eq(deleted_after(1), "");
    ck_assert_str_eq(deleted_after(30), ONLY_D);
}
END_TEST

START_TEST(slices_of_drivers_that_are_absent_at_startup_are_deleted)
{
    node.api_down = true;
    ck_assert(dra_drivers_expire(node.drivers, 1));
    node.api_down = false;
    ck_assert_str_eq(deleted_after(1), "spec.nodeName%3Dn");
    ck_assert(!dra_drivers_expire(node.drivers, 2000));
}
END_TEST

static struct runtime {
    char *name, *version, *config;
    bool cdi;
} runtimes[] = {
    {"containerd", "1.6.20~ds1", "{}", false},
    {"containerd", "1.7.24~ds1", "{\"enableCDI\":false}", false},
    {"containerd", "v1.7.10", "{\"enableCDI\":true}", true},
    {"containerd", "v2.2.0", "{}", true},
    {"cri-o", "1.33.0", "", true},
};

static bool answer_as_runtime(void *runtime, const char *method, const ProtobufCMessage *request,
                              const ProtobufCMessageDescriptor *type, int64_t timeout_ms,
                              ProtobufCMessage **answer, struct error **err)
{
    (void)request, (void)timeout_ms, (void)err;
    const struct runtime *r = runtime;
    Runtime__V1__VersionResponse version = RUNTIME__V1__VERSION_RESPONSE__INIT;
    version.runtime_name = r->name;
    version.runtime_version = r->version;
    Runtime__V1__StatusResponse status = RUNTIME__V1__STATUS_RESPONSE__INIT;
    Runtime__V1__StatusResponse__InfoEntry config = RUNTIME__V1__STATUS_RESPONSE__INFO_ENTRY__INIT,
                                           *info = &config;
    config.key = "config";
    config.value = r->config;
    status.n_info = 1;
    status.info = &info;
    uint8_t bytes[200];
    size_t len =
        protobuf_c_message_pack(strstr(method, "Version") ? &version.base : &status.base, bytes);
    *answer = protobuf_c_message_unpack(type, NULL, len, bytes);
    return true;
}

START_TEST(runtimes_that_know_cdi)
{
    bool supported = !runtimes[_i].cdi;
    ck_assert(
        cri_supports_cdi(&(struct cri){answer_as_runtime, &runtimes[_i], 0}, &supported, NULL));
    ck_assert(supported == runtimes[_i].cdi);
}
END_TEST

START_TEST(they_are_told_the_names)
{
    cleanup_arena struct arena a = {0};
    cleanup_json cJSON *names = parse_yaml("[a.io/b=c]");
    cri_container_config config = RUNTIME__V1__CONTAINER_CONFIG__INIT;
    translate_cdi_devices(&a, names, &config);
    ck_assert_uint_eq(config.n_cdi_devices, 1);
    ck_assert_str_eq(config.cdi_devices[0]->name, "a.io/b=c");
}
END_TEST

START_TEST(others_get_the_edits_or_no_container)
{
    cleanup_json cJSON *specs = parse_yaml(
        "[{kind: a.io/b, containerEdits: {env: [A=spec], deviceNodes: [{path: /dev/ctl}]}, "
        "devices: ["
        "{name: one, containerEdits: {env: [A=one]}},"
        "{name: two, containerEdits: {mounts: [{hostPath: /h, containerPath: /c, options: [ro]}]}},"
        "{name: hooked, containerEdits: {hooks: [{path: /bin/true}]}}]}]");
    cleanup_json cJSON *lists =
        parse_yaml("[[a.io/b=one, a.io/b=two], [a.io/b=hooked], [a.io/b=none]]");
    cleanup_env struct env_list env = {0};
    cleanup_mounts struct translate_mounts mounts = {0};
    ck_assert(cdi_inject(specs, lists->child, &env, &mounts, NULL));
    ck_assert_str_eq(env_get(&env, "A"), "one");
    ck_assert(mounts.count == 2 && mounts.items[0].device && mounts.items[1].readonly);
    for (const cJSON *names = lists->child->next; names; names = names->next)
        ck_assert(!cdi_inject(specs, names, &env, &mounts, NULL));
}
END_TEST

int main(void)
{
    Suite *s = suite_create("dra");
    TCase *t = tcase_create("dra");
    tcase_add_loop_test(t, no_pod_starts_without_its_devices, 0, ARRAY_LEN(unusable));
    tcase_add_loop_test(t, runtimes_that_know_cdi, 0, ARRAY_LEN(runtimes));
    tcase_add_test(t, they_are_told_the_names);
    tcase_add_test(t, others_get_the_edits_or_no_container);
    suite_add_tcase(s, t);
    t = tcase_create("slices");
    tcase_add_checked_fixture(t, begin_node, end_node);
    tcase_add_test(t, slices_of_a_crashed_driver_are_deleted_once);
    tcase_add_test(t, slices_stay_while_any_instance_runs);
    tcase_add_test(t, slices_of_drivers_that_are_absent_at_startup_are_deleted);
    suite_add_tcase(s, t);
    return suite_run(s);
}
