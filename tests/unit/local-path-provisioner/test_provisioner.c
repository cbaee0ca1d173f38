/* When the provisioner removes a volume's directory, against an API in this process. */
#include <check.h>
#include <signal.h>
#include "common/api/volumes.h"
#include "common/program/component.h"
#include "addons/local-path-provisioner/placement.h"
#include "addons/local-path-provisioner/provisioner.h"
#include "tests/unit/suite.h"
#include "tests/unit/tables.h"

#define VOLUMES "v1/persistentvolumes"
#define HELPER  "helper-pod-delete-v"

static struct fake_api *api;
static struct kube_client *client;
static pthread_t provisioner;

static void *run(void *unused)
{
    provisioner_run(client, "/api/v1/namespaces/s/configmaps/c", NULL);
    return unused;
}

static bool shows(const char *collection, const char *ns, const char *name, const char *path,
                  const char *part)
{
    cleanup_free char *value = fake_field(api, collection, ns, name, path);
    return strstr(value, part) != NULL;
}

static bool has_helper(void)
{
    return shows("v1/pods", "s", HELPER, "metadata.name", HELPER);
}

static void add_volume(const char *name, const char *claim_uid)
{
    cleanup_free char *text =
        mem_printf("{\"metadata\":{\"name\":\"%s\",\"annotations\":{\"" VOLUME_PROVISIONED_BY
                   "\":\"" PROVISIONER_NAME "\"}},\"spec\":{\"hostPath\":{\"path\":\"/data/a\"},"
                   "\"persistentVolumeReclaimPolicy\":\"Delete\",\"claimRef\":{\"namespace\":\"x\","
                   "\"name\":\"a\",\"uid\":\"%s\"}},\"status\":{\"phase\":\"Bound\"}}",
                   name, claim_uid);
    fake_add(api, VOLUMES, text);
    fake_eventually(shows(VOLUMES, "", name, "metadata.finalizers", "external-provisioner"));
}

static void begin(void)
{
    component_init_signals();
    api = fake_api_new();
    client = fake_client(api);
    fake_add(api, "v1/configmaps",
             "{\"metadata\":{\"name\":\"c\",\"namespace\":\"s\"},"
             "\"data\":{\"helperPod.yaml\":\"spec: {containers: [{name: c}]}\"}}");
    fake_add(api, "v1/persistentvolumeclaims",
             "{\"metadata\":{\"name\":\"a\",\"namespace\":\"x\"}}");
    ck_assert_int_eq(pthread_create(&provisioner, NULL, run, NULL), 0);
    cleanup_free char *uid = fake_field(api, "v1/persistentvolumeclaims", "x", "a", "metadata.uid");
    add_volume("v", uid);
}

static void end(void)
{
    kill(getpid(), SIGTERM);
    pthread_join(provisioner, NULL);
    kube_client_free(client);
    fake_api_free(api);
}

static void release(void)
{
    fake_change(api, VOLUMES, "", "v", "{\"status\":{\"phase\":\"Released\"}}");
}

START_TEST(a_volume_that_is_deleted_before_its_claim_loses_its_directory)
{
    fake_change(api, VOLUMES, "", "v",
                "{\"metadata\":{\"deletionTimestamp\":\"2020-01-01T00:00:00Z\"}}");
    fake_delete(api, "v1/persistentvolumeclaims", "x", "a");
    release();
    fake_eventually(has_helper());
    fake_change(api, "v1/pods", "s", HELPER, "{\"status\":{\"phase\":\"Succeeded\"}}");
    fake_eventually(!shows(VOLUMES, "", "v", "metadata.name", "v"));
}
END_TEST

START_TEST(a_released_volume_whose_claim_exists_keeps_its_directory)
{
    release();
    fake_consistently(!has_helper() && shows(VOLUMES, "", "v", "metadata.name", "v"));
}
END_TEST

#define PINNED_TO(node)                                                                            \
    "'nodeAffinity':{'required':{'nodeSelectorTerms':[{'matchExpressions':["                       \
    "{'key':'host','operator':'In','values':['" node "']}]}]}}"
#define AT(path) "{'spec':{'hostPath':{'path':'" path "'}}}"
#define GIVEN_UP                                                                                   \
    "{'metadata':{'deletionTimestamp':'2020-01-01T00:00:00Z'},'status':{'phase':'Released'}}"

enum outcome { REMOVES_DIRECTORY, DELETES_ONLY_VOLUME, KEEPS_BOTH };
static const struct {
    const char *change, *other; /* patches to the volume, and to a second one like it or NULL */
    enum outcome outcome;
} releases[] = {
    {"{}", NULL, REMOVES_DIRECTORY},
    {"{}", "{}", DELETES_ONLY_VOLUME},
    {"{}", AT("/data/a/b"), DELETES_ONLY_VOLUME},
    {"{}", AT("/data/ab"), REMOVES_DIRECTORY},
    {"{}", AT("/data/b"), REMOVES_DIRECTORY},
    {"{}", "{'spec':{'hostPath':null}}", REMOVES_DIRECTORY},
    {"{}", GIVEN_UP, REMOVES_DIRECTORY},
    {"{'spec':{" PINNED_TO("n1") "}}", "{'spec':{" PINNED_TO("n2") "}}", REMOVES_DIRECTORY},
    {"{'spec':{" PINNED_TO("absent") "}}", NULL, KEEPS_BOTH},
    {"{'metadata':{'deletionTimestamp':'2020-01-01T00:00:00Z'},'spec':{" PINNED_TO("absent") "}}",
     NULL, DELETES_ONLY_VOLUME},
    {"{'spec':{'persistentVolumeReclaimPolicy':'Retain'}}", NULL, KEEPS_BOTH},
    {"{'spec':{'claimRef':{'uid':null}}}", NULL, KEEPS_BOTH},
    {"{'metadata':{'annotations':{'" VOLUME_PROVISIONED_BY "':'other'}}}", NULL, KEEPS_BOTH},
    {AT("/data"), NULL, KEEPS_BOTH},
};

static void change_volume(const char *name, const char *patch)
{
    cleanup_free char *text = with_double_quotes(mem_strdup(patch));
    fake_change(api, VOLUMES, "", name, text);
}

static void patch_claim(char *patch)
{
    fake_change(api, "v1/persistentvolumeclaims", "x", "a", with_double_quotes(patch));
    free(patch);
}
#define change_claim(...) patch_claim(mem_printf(__VA_ARGS__))

static bool has_volume(void)
{
    return shows(VOLUMES, "", "v", "metadata.name", "v");
}

START_TEST(a_directory_is_removed_only_if_it_is_given_up_and_no_other_volume_uses_it)
{
    fake_add(api, "v1/nodes", "{\"metadata\":{\"name\":\"n1\",\"labels\":{\"host\":\"n1\"}}}");
    fake_add(api, "v1/nodes", "{\"metadata\":{\"name\":\"n2\",\"labels\":{\"host\":\"n2\"}}}");
    if (releases[_i].other) {
        add_volume("other", "another");
        change_volume("other", releases[_i].other);
    }
    change_volume("v", releases[_i].change);
    fake_delete(api, "v1/persistentvolumeclaims", "x", "a");
    release();
    if (releases[_i].outcome == KEEPS_BOTH) {
        fake_consistently(has_volume() && !has_helper());
        return;
    }
    fake_eventually(has_helper() || !has_volume());
    ck_assert_int_eq(has_helper(), releases[_i].outcome == REMOVES_DIRECTORY);
    if (!has_helper())
        return;
    ck_assert(shows("v1/pods", "s", HELPER, "spec.containers", "/script/teardown"));
    ck_assert(shows("v1/pods", "s", HELPER, "spec.containers", "\"value\":\"/data/a\""));
    ck_assert_int_eq(shows("v1/pods", "s", HELPER, "spec.nodeName", "n1"),
                     strstr(releases[_i].change, "n1") != NULL);
}
END_TEST

START_TEST(a_directory_stays_if_the_policy_has_changed_behind_the_cache)
{
    fake_delete(api, "v1/persistentvolumeclaims", "x", "a");
    pthread_mutex_lock(&api->lock);
    cJSON *volume = fake_find(api, VOLUMES, "", "v")->json;
    json_set_str(volume, "status.phase", "Released");
    fake_stamp(api, volume);
    fake_publish(api, "MODIFIED", VOLUMES, "", volume);
    json_set_str(volume, "spec.persistentVolumeReclaimPolicy", "Retain");
    fake_stamp(api, volume);
    pthread_mutex_unlock(&api->lock);
    fake_consistently(has_volume() && !has_helper());
}
END_TEST

static void add_class(const char *provisioner_name, const char *parameters)
{
    cleanup_free char *text = with_double_quotes(
        mem_printf("{'metadata':{'name':'s'},'provisioner':'%s','parameters':{%s}}",
                   provisioner_name, parameters));
    fake_add(api, "storage.k8s.io/v1/storageclasses", text);
    fake_change(api, "v1/configmaps", "s", "c",
                "{\"data\":{\"config.json\":\"{\\\"sharedFileSystemPath\\\":\\\"/data\\\"}\"}}");
}

#define OF_NAMESPACE(ns) "{'spec':{'claimRef':{'namespace':'" ns "'}}}"

/* The volume v is in /data/a, and its claim in the namespace x, as the new claim is. */
static const struct {
    const char *provisioner, *parameters, *change; /* a patch to v */
    bool is_provisioned;
} placements[] = {
    {"other", "", "{}", false},
    {PROVISIONER_NAME, "'pathPattern':'a'", "{}", true},
    {PROVISIONER_NAME, "'pathPattern':'a'", OF_NAMESPACE("y"), false},
    {PROVISIONER_NAME, "'pathPattern':'ab'", OF_NAMESPACE("y"), true},
    {PROVISIONER_NAME, "'pathPattern':'a','allowUnsafePathPattern':'true'", OF_NAMESPACE("y"),
     true},
    {PROVISIONER_NAME, "'pathPattern':'a/link'", "{}", false},
    {PROVISIONER_NAME, "'pathPattern':'a'", AT("/data/a/b"), false},
};

static char *request_volume(void)
{
    cleanup_free char *uid = fake_field(api, "v1/persistentvolumeclaims", "x", "a", "metadata.uid");
    change_claim("{'metadata':{'annotations':{'" CLAIM_PROVISIONER "':'%s'}},"
                 "'spec':{'storageClassName':'s'}}",
                 PROVISIONER_NAME);
    return mem_printf("helper-pod-create-pvc-%s", uid);
}

START_TEST(a_claim_gets_no_directory_of_another_class_or_namespace)
{
    add_class(placements[_i].provisioner, placements[_i].parameters);
    change_volume("v", placements[_i].change);
    cleanup_free char *helper = request_volume();
    if (placements[_i].is_provisioned)
        fake_eventually(shows("v1/pods", "s", helper, "metadata.name", helper));
    else
        fake_consistently(!shows("v1/pods", "s", helper, "metadata.name", helper));
}
END_TEST

START_TEST(a_directory_that_is_taken_while_the_helper_runs_gets_no_second_volume)
{
    add_class(PROVISIONER_NAME, "'pathPattern':'a'");
    cleanup_free char *helper = request_volume();
    const char *volume = strstr(helper, "pvc-");
    fake_eventually(shows("v1/pods", "s", helper, "metadata.name", helper));
    change_volume("v", OF_NAMESPACE("y"));
    fake_change(api, "v1/pods", "s", helper, "{\"status\":{\"phase\":\"Succeeded\"}}");
    fake_eventually(!shows("v1/pods", "s", helper, "metadata.name", helper));
    fake_consistently(!shows(VOLUMES, "", volume, "metadata.name", volume));
}
END_TEST

START_TEST(a_volume_is_created_for_our_claims_after_its_directory_and_grows)
{
    add_class(PROVISIONER_NAME, "");
    cleanup_free char *uid = fake_field(api, "v1/persistentvolumeclaims", "x", "a", "metadata.uid");
    cleanup_free char *volume = mem_printf("pvc-%s", uid),
                      *helper = mem_printf("helper-pod-create-pvc-%s", uid);
    change_claim("{'metadata':{'annotations':{'" CLAIM_PROVISIONER
                 "':'%s'}},'spec':{'storageClassName':'s',"
                 "'accessModes':['ReadWriteOnce'],'resources':{'requests':{'storage':'1Gi'}}}}",
                 "other");
    fake_consistently(!shows("v1/pods", "s", helper, "metadata.name", helper));
    change_claim("{'metadata':{'annotations':{'" CLAIM_PROVISIONER "':'%s'}}}", PROVISIONER_NAME);
    fake_eventually(shows("v1/pods", "s", helper, "spec.restartPolicy", "Never"));
    ck_assert(!shows(VOLUMES, "", volume, "metadata.name", volume));
    fake_change(api, "v1/pods", "s", helper, "{\"status\":{\"phase\":\"Succeeded\"}}");
    fake_eventually(shows(VOLUMES, "", volume, "metadata.finalizers", "external-provisioner"));
    change_claim("{'spec':{'volumeName':'%s','resources':{'requests':{'storage':'2Gi'}}}}", volume);
    /* The change of the claim may arrive before the volume is in the cache. */
    fake_repeat(change_claim("{%s}", ""),
                shows(VOLUMES, "", volume, "spec.capacity.storage", "2Gi"));
}
END_TEST

START_TEST(a_volume_stays_if_its_helper_fails)
{
    fake_delete(api, "v1/persistentvolumeclaims", "x", "a");
    release();
    fake_eventually(has_helper());
    fake_change(api, "v1/pods", "s", HELPER, "{\"status\":{\"phase\":\"Failed\"}}");
    fake_eventually(!shows("v1/pods", "s", HELPER, "status.phase", "Failed") && has_helper());
    ck_assert(has_volume());
}
END_TEST

START_TEST(a_retained_volume_loses_the_finalizer)
{
    fake_change(api, VOLUMES, "", "v", "{\"spec\":{\"persistentVolumeReclaimPolicy\":\"Retain\"}}");
    fake_eventually(shows(VOLUMES, "", "v", "metadata.finalizers", "[]"));
}
END_TEST

int main(void)
{
    Suite *s = suite_create("provisioner");
    TCase *t = tcase_create("provisioner");
    tcase_set_timeout(t, 60);
    tcase_add_checked_fixture(t, begin, end);
    tcase_add_test(t, a_volume_that_is_deleted_before_its_claim_loses_its_directory);
    tcase_add_test(t, a_released_volume_whose_claim_exists_keeps_its_directory);
    tcase_add_loop_test(t,
                        a_directory_is_removed_only_if_it_is_given_up_and_no_other_volume_uses_it,
                        0, ARRAY_LEN(releases));
    tcase_add_test(t, a_directory_stays_if_the_policy_has_changed_behind_the_cache);
    tcase_add_loop_test(t, a_claim_gets_no_directory_of_another_class_or_namespace, 0,
                        ARRAY_LEN(placements));
    tcase_add_test(t, a_directory_that_is_taken_while_the_helper_runs_gets_no_second_volume);
    tcase_add_test(t, a_volume_is_created_for_our_claims_after_its_directory_and_grows);
    tcase_add_test(t, a_volume_stays_if_its_helper_fails);
    tcase_add_test(t, a_retained_volume_loses_the_finalizer);
    suite_add_tcase(s, t);
    return suite_run(s);
}
