/* Files of static pods. */
#include <check.h>
#include <string.h>
#include "common/json/json.h"
#include "common/base/mem.h"
#include "kubelet/pod/static.h"
#include "kubelet/spec/manifest_checks.h"
#include "tests/unit/suite.h"

static cJSON *parse(const char *text, struct error **err)
{
    return static_pod_parse(text, strlen(text), "/m/a.yaml", "n1", err);
}

#define GOOD                                                                                       \
    "apiVersion: v1\nkind: Pod\nmetadata: {name: web}\nspec: {containers: [{name: c, image: "      \
    "i}]}\n"

START_TEST(test_defaults)
{
    cleanup_json cJSON *pod = parse(GOOD, NULL);
    ck_assert_ptr_nonnull(pod);
    ck_assert_str_eq(json_str(pod, "metadata.name"), "web-n1");
    ck_assert_str_eq(json_str(pod, "metadata.namespace"), "default");
    ck_assert_str_eq(json_str(pod, "spec.nodeName"), "n1");
    ck_assert_str_eq(
        json_map_str(json_path(pod, "metadata.annotations"), "kubernetes.io/config.hash"),
        json_str(pod, "metadata.uid"));
    ck_assert_str_eq(
        json_map_str(json_path(pod, "metadata.annotations"), "kubernetes.io/config.source"),
        "file");
    ck_assert(!is_mirror_pod(pod) && pod_is_critical(pod));
    ck_assert_str_eq(json_str(json_path(pod, "spec.tolerations")->child, "operator"), "Exists");
    cleanup_json cJSON *copied =
        parse("{apiVersion: v1, kind: Pod, spec: {containers: [{name: c, image: i}]}, metadata: "
              "{name: web, annotations: {kubernetes.io/config.mirror: x}}}",
              NULL);
    ck_assert(copied && !is_mirror_pod(copied));
}
END_TEST

START_TEST(test_uid_follows_content)
{
    cleanup_json cJSON
        *a = parse(GOOD, NULL),
        *b = parse("{\"apiVersion\":\"v1\",\"kind\":\"Pod\",\"metadata\":{\"name\":\"web\"},"
                   "\"spec\":{\"containers\":[{\"name\":\"c\",\"image\":\"i\"}]}}",
                   NULL);
    ck_assert_str_eq(json_str(a, "metadata.uid"),
                     json_str(b, "metadata.uid")); /* the form does not matter */
    cleanup_json cJSON *other = parse("apiVersion: v1\nkind: Pod\nmetadata: {name: web}\nspec: "
                                      "{containers: [{name: c, image: j}]}\n",
                                      NULL);
    ck_assert_str_ne(json_str(a, "metadata.uid"), json_str(other, "metadata.uid"));
    cleanup_json cJSON *elsewhere = static_pod_parse(GOOD, strlen(GOOD), "/m/a.yaml", "n2", NULL);
    ck_assert_str_ne(json_str(a, "metadata.uid"), json_str(elsewhere, "metadata.uid"));
}
END_TEST

START_TEST(test_refused)
{
    static const char *const bad[] = {
        "",
        "[]",
        "kind: Pod",
        "a: [",
        "apiVersion: v1\nkind: Service\nmetadata: {name: x}\n",
        "apiVersion: v1\nkind: Pod\nmetadata: {name: web}\nspec: {containers: []}\n",
        "apiVersion: v1\nkind: Pod\nmetadata: {name: ../x}\nspec: {containers: [{name: c, image: "
        "i}]}\n",
        "apiVersion: v1\nkind: Pod\nmetadata: {name: x}\nspec: {containers: [{name: c, image: i}], "
        "volumes: [{name: v, secret: {secretName: s}}]}\n",
        "apiVersion: v1\nkind: Pod\nmetadata: {name: x}\nspec: {serviceAccountName: s, containers: "
        "[{name: c, image: i}]}\n",
    };
    for (size_t i = 0; i < ARRAY_LEN(bad); i++) {
        cleanup_error struct error *e = NULL;
        cleanup_json cJSON *pod = parse(bad[i], &e);
        ck_assert_ptr_null(pod);
        ck_assert_ptr_nonnull(e);
    }
}
END_TEST

START_TEST(test_resource_claims)
{
    cleanup_error struct error *e = NULL;
    cleanup_json cJSON *pod = parse("apiVersion: v1\nkind: Pod\nmetadata: {name: x}\n"
                                    "spec: {containers: [{name: c, image: i}], "
                                    "resourceClaims: [{name: gpu, resourceClaimName: gpu}]}\n",
                                    &e);
    ck_assert_ptr_null(pod);
    ck_assert_str_eq(error_message(e), "static pods may not reference resourceclaims");
}
END_TEST

static const char *const volume_sources[][2] = {
    {"configMap: {name: a}", "configmaps"},
    {"secret: {secretName: a}", "secrets"},
    {"persistentVolumeClaim: {claimName: a}", "persistentvolumeclaims"},
    {"ephemeral: {volumeClaimTemplate: {}}", "ephemeral volumes"},
    {"projected: {sources: [{downwardAPI: {}}, {serviceAccountToken: {path: a}}]}", "tokens"},
    {"emptyDir: {}, secret: {secretName: a}", "secrets"},
    {"projected: {sources: [{downwardAPI: {}}]}", NULL},
    {"hostPath: {path: /a}", NULL},
};

START_TEST(test_volumes_that_need_the_api)
{
    cleanup_free char *text =
        mem_printf("apiVersion: v1\nkind: Pod\nmetadata: {name: x}\n"
                   "spec: {containers: [{name: c, image: i}], volumes: [{name: v, %s}]}\n",
                   volume_sources[_i][0]);
    cleanup_error struct error *e = NULL;
    cleanup_json cJSON *pod = parse(text, &e);
    const char *needed = volume_sources[_i][1];
    ck_assert_int_eq(pod == NULL, needed != NULL);
    if (needed)
        ck_assert_msg(strstr(error_message(e), needed), "%s", error_message(e));
}
END_TEST

/* More fields of the container, more fields of the spec, and the error. */
static const char *const manifests[][3] = {
    {"ports: [{containerPort: 80}, {containerPort: 81, name: a}], resources: {limits: {cpu: 0.5, memory: 1Gi}}, livenessProbe: null, "
     "volumeMounts: [{name: v, mountPath: /a}, {name: v, mountPath: /b}], startupProbe: {tcpSocket: {port: 80}}",
     "volumes: [{name: v}], restartPolicy: ''", ""},
    {"", "restartPolicy: always", "spec.restartPolicy: Unsupported value"},
    {"", "volumes: [{name: v}, {name: v}]", "spec.volumes[1].name: Duplicate value"},
    {"", "initContainers: [{name: i}]", "spec.initContainers[0].image: Required value"},
    {"", "initContainers: [{name: I, image: i}]", "spec.initContainers[0].name: a lowercase RFC 1123 label"},
    {"volumeMounts: [{name: v, mountPath: /a}]", "", "spec.containers[0].volumeMounts[0].name: Not found"},
    {"ports: [{containerPort: 80, hostPort: 70000}]", "", "spec.containers[0].ports[0].hostPort: must be between"},
    {"resources: {limits: {memory: 1GB}}", "", "spec.containers[0].resources.requests[memory]: must be a quantity"},
    {"resources: {requests: {cpu: 2}, limits: {cpu: 1}}", "", "spec.containers[0].resources.requests[cpu]: must be less"},
    {"livenessProbe: {httpget: {port: 80}}", "", "spec.containers[0].livenessProbe: must have exactly one handler"},
};

START_TEST(test_validation)
{
    cleanup_free char *text = mem_printf("{apiVersion: v1, kind: Pod, metadata: {name: web}, spec: {containers: [{name: c, image: i, %s}], %s}}",
                                         manifests[_i][0], manifests[_i][1]);
    cleanup_error struct error *err = NULL;
    cleanup_json cJSON *pod = parse(text, &err);
    ck_assert_msg(pod, "%s", error_message(err));
    const char *wanted = manifests[_i][2];
    ck_assert_msg(manifest_check(pod, &err) == !*wanted, "%s", err ? err->message : "accepted");
    ck_assert_msg(!err || strncmp(err->message, wanted, strlen(wanted)) == 0, "%s", error_message(err));
}
END_TEST

int main(void)
{
    Suite *s = suite_create("static");
    TCase *t = tcase_create("static");
    tcase_add_test(t, test_defaults);
    tcase_add_test(t, test_uid_follows_content);
    tcase_add_test(t, test_refused);
    tcase_add_loop_test(t, test_validation, 0, ARRAY_LEN(manifests));
    tcase_add_test(t, test_resource_claims);
    tcase_add_loop_test(t, test_volumes_that_need_the_api, 0, ARRAY_LEN(volume_sources));
    suite_add_tcase(s, t);
    return suite_run(s);
}
