/* ResourceClaims come with the pods that name them by a template, and are free when those end. */
#include <check.h>
#include "tests/unit/controller-manager/cluster.h"
#include "tests/unit/suite.h"

#define CLAIMS    "resource.k8s.io/v1/resourceclaims"
#define TEMPLATES "resource.k8s.io/v1/resourceclaimtemplates"

static void add_pod(struct cluster *c, const char *name, const char *claim, const char *more)
{
    cleanup_free char *text =
        mem_printf("{\"metadata\":{\"name\":\"%s\",\"namespace\":\"x\"},\"spec\":{"
                   "\"resourceClaims\":[{\"name\":\"gpu\",%s}]%s}}",
                   name, claim, more);
    cluster_add(c, "v1/pods", text);
}

static bool is_event(const cJSON *event, const void *message)
{
    return !strcmp(json_str_or(event, "reason", ""), "FailedResourceClaimCreation") &&
           !strcmp(json_str_or(event, "message", ""), message);
}

static bool has_event(struct cluster *c, const char *message)
{
    cleanup_json cJSON *event = cluster_find(c, "v1/events", is_event, message);
    return event != NULL;
}

static bool field_has(struct cluster *c, const char *collection, const char *name, const char *path,
                      const char *part)
{
    cleanup_free char *have = fake_field(c->api, collection, "x", name, path);
    return part ? strstr(have, part) != NULL : !*have;
}

START_TEST(made_from_a_template)
{
    struct cluster *c = cluster_new();
    add_pod(c, "web", "\"resourceClaimTemplateName\":\"one-gpu\"", "");
    cluster_start(c, "resourceclaim-controller", NULL);
    fake_eventually(has_event(c, "PodResourceClaim gpu: resource claim template \"one-gpu\": "
                                 "resourceclaimtemplate.resource.k8s.io \"one-gpu\" not found"));
    cluster_add(c, TEMPLATES,
                "{\"metadata\":{\"name\":\"one-gpu\",\"namespace\":\"x\"},\"spec\":{\"metadata\":{"
                "\"labels\":{\"from\":\"template\"}},\"spec\":{\"devices\":{\"requests\":[{"
                "\"name\":\"r\"}]}}}}");
    fake_eventually(field_has(c, "v1/pods", "web", "status.resourceClaimStatuses", "web-gpu-"));
    cleanup_json cJSON *claim = cluster_find(c, CLAIMS, NULL, NULL);
    cleanup_free char *uid = fake_field(c->api, "v1/pods", "x", "web", "metadata.uid");
    ck_assert_str_eq(controller_uid(claim), uid);
    ck_assert_str_eq(meta_annotation(claim, "resource.kubernetes.io/pod-claim-name"), "gpu");
    ck_assert_str_eq(json_map_str(meta_labels(claim), "from"), "template");
    ck_assert_str_eq(json_str(json_path(claim, "spec.devices.requests")->child, "name"), "r");
    ck_assert(field_has(c, "v1/pods", "web", "status.resourceClaimStatuses", meta_name(claim)));
    ck_assert_int_eq(cluster_count(c, CLAIMS, "x"), 1);
    /* It goes with the pod's end, which needs not wait for the pod's deletion. */
    fake_change(c->api, "v1/pods", "x", "web", "{\"status\":{\"phase\":\"Succeeded\"}}");
    fake_eventually(cluster_count(c, CLAIMS, "x") == 0);
    cluster_free(c);
}
END_TEST

/* A claim that lives on its own, with a device, used by nobody. */
static void add_claim(struct cluster *c)
{
    cluster_add(c, CLAIMS,
                "{\"metadata\":{\"name\":\"shared\",\"namespace\":\"x\",\"finalizers\":["
                "\"resource.kubernetes.io/delete-protection\"]},\"spec\":{},\"status\":{"
                "\"allocation\":{\"devices\":{}}}}");
}

START_TEST(reserved_and_freed)
{
    struct cluster *c = cluster_new();
    add_claim(c);
    add_pod(c, "one", "\"resourceClaimName\":\"shared\"", ",\"nodeName\":\"n1\"");
    add_pod(c, "two", "\"resourceClaimName\":\"shared\"", ",\"nodeName\":\"n1\"");
    cluster_start(c, "resource-claim-controller", NULL);
    /* Both came to their node without the scheduler. */
    fake_eventually(field_has(c, CLAIMS, "shared", "status.reservedFor", "\"one\"") &&
                    field_has(c, CLAIMS, "shared", "status.reservedFor", "\"two\""));
    fake_delete(c->api, "v1/pods", "x", "one");
    fake_eventually(!field_has(c, CLAIMS, "shared", "status.reservedFor", "\"one\""));
    ck_assert(field_has(c, CLAIMS, "shared", "status.allocation", "devices"));
    fake_change(c->api, "v1/pods", "x", "two", "{\"status\":{\"phase\":\"Failed\"}}");
    fake_eventually(field_has(c, CLAIMS, "shared", "status.allocation", NULL) &&
                    field_has(c, CLAIMS, "shared", "status.reservedFor", NULL));
    fake_eventually(!field_has(c, CLAIMS, "shared", "metadata.finalizers", "delete-protection"));
    ck_assert_int_eq(cluster_count(c, CLAIMS, "x"), 1); /* nobody asked for its end */
    cluster_free(c);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("resourceclaims");
    TCase *t = tcase_create("resourceclaims");
    tcase_set_timeout(t, 60);
    tcase_add_test(t, made_from_a_template);
    tcase_add_test(t, reserved_and_freed);
    suite_add_tcase(s, t);
    return suite_run(s);
}
