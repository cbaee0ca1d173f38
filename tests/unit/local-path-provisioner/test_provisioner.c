/* When the provisioner removes a volume's directory, against an API in this process. */
#include <check.h>
#include <signal.h>
#include "common/api/volumes.h"
#include "common/program/component.h"
#include "local-path-provisioner/placement.h"
#include "local-path-provisioner/provisioner.h"
#include "tests/unit/common/fake_api.h"
#include "tests/unit/suite.h"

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

START_TEST(a_directory_that_another_volume_uses_stays)
{
    add_volume("successor", "another");
    fake_delete(api, "v1/persistentvolumeclaims", "x", "a");
    release();
    fake_eventually(has_helper() || !shows(VOLUMES, "", "v", "metadata.name", "v"));
    ck_assert(!has_helper());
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
    tcase_add_test(t, a_directory_that_another_volume_uses_stays);
    tcase_add_test(t, a_retained_volume_loses_the_finalizer);
    suite_add_tcase(s, t);
    return suite_run(s);
}
