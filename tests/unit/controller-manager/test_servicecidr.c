/* Ranges and IPAddresses of Services. */
#include <check.h>
#include "tests/unit/controller-manager/scenario.h"
#include "tests/unit/suite.h"

#define CIDRS     "networking.k8s.io/v1/servicecidrs"
#define ADDRESSES "networking.k8s.io/v1/ipaddresses"
#define ADDRESS(name, created, ns, service)                                                          \
    "{\"apiVersion\":\"networking.k8s.io/v1\",\"kind\":\"IPAddress\",\"metadata\":{\"name\":\"" name \
    "\",\"creationTimestamp\":\"" created                                                            \
    "\",\"labels\":{\"ipaddress.kubernetes.io/managed-by\":\"ipallocator.k8s.io\"}},"                \
    "\"spec\":{\"parentRef\":{\"resource\":\"services\",\"namespace\":\"" ns                         \
    "\",\"name\":\"" service "\"}}}"
#define SERVICE(name, ip)                                                                          \
    "{\"apiVersion\":\"v1\",\"kind\":\"Service\",\"metadata\":{\"name\":\"" name                   \
    "\",\"namespace\":\"x\"},\"spec\":{\"clusterIP\":\"" ip "\",\"clusterIPs\":[\"" ip "\"]}}"
#define LONG_AGO "2020-01-01T00:00:00Z"

static char *field(struct cluster *c, const char *collection, const char *name, const char *path)
{
    return fake_field(c->api, collection, "", name, path);
}

static bool has(struct cluster *c, const char *collection, const char *name, const char *path,
                const char *part)
{
    cleanup_free char *have = field(c, collection, name, path);
    return strstr(have, part) != NULL;
}

static bool is_there(struct cluster *c, const char *collection, const char *name)
{
    cleanup_free char *have = field(c, collection, name, "metadata.name");
    return *have != 0;
}

START_TEST(a_range_stays_while_it_is_needed)
{
    struct cluster *c = cluster_new();
    cluster_add(c, CIDRS,
                "{\"apiVersion\":\"networking.k8s.io/v1\",\"kind\":\"ServiceCIDR\",\"metadata\":{"
                "\"name\":\"going\",\"deletionTimestamp\":\"" LONG_AGO "\","
                "\"finalizers\":[\"networking.k8s.io/service-cidr-finalizer\"]},"
                "\"spec\":{\"cidrs\":[\"10.98.0.0/24\"]}}");
    cluster_add(c, ADDRESSES, ADDRESS("10.98.0.5", LONG_AGO, "x", "web"));
    cluster_add(c, "v1/services", SERVICE("web", "10.98.0.5"));
    cluster_start(c, "service-cidr-controller", NULL);
    fake_eventually(has(c, CIDRS, "going", "status.conditions", "Terminating"));
    ck_assert(has(c, CIDRS, "going", "status.conditions",
                  "There are still IPAddresses referencing the ServiceCIDR"));
    /* A range of another place is no help; a wider one is. */
    cluster_add(c, CIDRS,
                "{\"apiVersion\":\"networking.k8s.io/v1\",\"kind\":\"ServiceCIDR\",\"metadata\":{"
                "\"name\":\"other\"},\"spec\":{\"cidrs\":[\"10.99.0.0/16\",\"fd00:98::/112\"]}}");
    fake_eventually(
        has(c, CIDRS, "other", "status.conditions", "Kubernetes Service CIDR is ready"));
    ck_assert(has(c, CIDRS, "other", "metadata.finalizers", "service-cidr-finalizer"));
    ck_assert(is_there(c, CIDRS, "going"));
    cluster_add(c, CIDRS,
                "{\"apiVersion\":\"networking.k8s.io/v1\",\"kind\":\"ServiceCIDR\",\"metadata\":{"
                "\"name\":\"wide\"},\"spec\":{\"cidrs\":[\"10.98.0.0/16\"]}}");
    fake_eventually(!is_there(c, CIDRS, "going"));
    ck_assert(is_there(c, ADDRESSES, "10.98.0.5"));
    cluster_free(c);
}
END_TEST

START_TEST(of_equal_ranges_the_one_that_was_deleted_last_stays)
{
    struct cluster *c = cluster_new();
    for (int year = 2020; year <= 2021; year++) {
        cleanup_free char *range =
            mem_printf("{\"kind\":\"ServiceCIDR\",\"metadata\":{\"name\":\"of-%d\","
                       "\"deletionTimestamp\":\"%d-01-01T00:00:00Z\","
                       "\"finalizers\":[\"networking.k8s.io/service-cidr-finalizer\"]},"
                       "\"spec\":{\"cidrs\":[\"10.98.0.0/24\"]}}",
                       year, year);
        cluster_add(c, CIDRS, range);
    }
    cluster_add(c, ADDRESSES, ADDRESS("10.98.0.5", LONG_AGO, "x", "web"));
    cluster_add(c, "v1/services", SERVICE("web", "10.98.0.5"));
    cluster_start(c, "service-cidr-controller", NULL);
    fake_eventually(!is_there(c, CIDRS, "of-2020"));
    fake_eventually(has(c, CIDRS, "of-2021", "status.conditions", "Terminating"));
    cluster_free(c);
}
END_TEST

START_TEST(addresses_are_as_the_services_have_them)
{
    struct cluster *c = cluster_new();
    cluster_add(c, "v1/services", SERVICE("web", "10.96.0.5"));
    cluster_add(c, "v1/services", SERVICE("headless", "None"));
    cluster_add(c, ADDRESSES, ADDRESS("10.96.0.6", LONG_AGO, "x", "gone"));
    cluster_add(c, ADDRESSES, ADDRESS("10.96.0.7", LONG_AGO, "x", "web"));
    cluster_add(c, ADDRESSES,
                "{\"metadata\":{\"name\":\"10.96.0.8\",\"creationTimestamp\":\"" LONG_AGO "\"},"
                "\"spec\":{\"parentRef\":{\"group\":\"gateway.networking.k8s.io\",\"resource\":"
                "\"gateways\",\"name\":\"g\"}}}");
    cluster_start(c, "service-cidr-controller", NULL);
    fake_eventually(has(c, ADDRESSES, "10.96.0.5", "spec.parentRef.name", "web"));
    fake_eventually(!is_there(c, ADDRESSES, "10.96.0.6"));
    fake_eventually(!is_there(c, ADDRESSES, "10.96.0.7")); /* the Service has another one */
    ck_assert(is_there(c, ADDRESSES, "10.96.0.8"));
    fake_eventually(has_event(c, "Cluster IP [IPv4]: 10.96.0.5 is not allocated; repairing"));
    fake_eventually(has_event(c, "IPAddress: 10.96.0.6 for Service x/gone appears to have leaked"));
    ck_assert(kube_delete(c->client, "/apis/networking.k8s.io/v1/ipaddresses/10.96.0.5", NULL, -1,
                          NULL, NULL));
    fake_eventually(is_there(c, ADDRESSES, "10.96.0.5"));
    cluster_free(c);
}
END_TEST

START_TEST(wrong_labels_and_parents_are_repaired)
{
    struct cluster *c = cluster_new();
    add(c, CIDRS, "kubernetes", "{'spec':{'cidrs':['10.96.0.0/24']}}");
    cluster_add(c, "v1/services", SERVICE("unlabelled", "10.96.0.5"));
    cluster_add(c, ADDRESSES, ADDRESS("10.96.0.5", LONG_AGO, "x", "unlabelled"));
    cluster_add(c, "v1/services", SERVICE("adopted", "10.96.0.6"));
    cluster_add(c, ADDRESSES, ADDRESS("10.96.0.6", LONG_AGO, "x", "gone"));
    cluster_add(c, "v1/services", SERVICE("second", "10.96.0.7"));
    cluster_add(c, "v1/services", SERVICE("first", "10.96.0.7"));
    cluster_add(c, ADDRESSES, ADDRESS("10.96.0.7", LONG_AGO, "x", "first"));
    cluster_add(c, "v1/services", SERVICE("outside", "10.97.0.5"));
    cluster_start(c, "service-cidr-controller", NULL);
    fake_eventually(has(c, ADDRESSES, "10.96.0.5", "metadata.labels", "IPv4"));
    fake_eventually(
        has_event(c, "10.96.0.6 for Service x/adopted has a wrong reference; repairing"));
    fake_eventually(has_event(c, "ClusterIPAlreadyAllocated: Cluster IP [IPv4]:10.96.0.7"));
    fake_eventually(has_event(c, "ClusterIPOutOfRange: Cluster IP [IPv4]: 10.97.0.5"));
    ASSERT_SETTLES(c, {ADDRESSES, "10.96.0.6", "spec.parentRef.name", "adopted"},
                   {ADDRESSES, "10.96.0.7", "spec.parentRef.name", "first"},
                   {ADDRESSES, "10.97.0.5", GONE});
    cluster_free(c);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("servicecidr");
    TCase *t = tcase_create("controllers");
    tcase_set_timeout(t, 60);
    tcase_add_test(t, a_range_stays_while_it_is_needed);
    tcase_add_test(t, of_equal_ranges_the_one_that_was_deleted_last_stays);
    tcase_add_test(t, addresses_are_as_the_services_have_them);
    tcase_add_test(t, wrong_labels_and_parents_are_repaired);
    suite_add_tcase(s, t);
    return suite_run(s);
}
