/* The controller that has volumes attached and detached, against an API in this process. The test
 * is the external attacher and the kubelets. */
#include <check.h>
#include "common/api/volumes.h"
#include "tests/unit/controller-manager/scenario.h"
#include "tests/unit/suite.h"

#define ATTACHMENTS "storage.k8s.io/v1/volumeattachments"
#define DRIVER      "d.example"
#define MANAGED     "volumes.kubernetes.io/controller-managed-attach-detach"

static void add_node(struct cluster *c, const char *name, const char *ready)
{
    cleanup_free char *text =
        mem_printf("{\"metadata\":{\"name\":\"%s\",\"annotations\":{\"" MANAGED "\":\"true\"}},"
                   "\"spec\":{},\"status\":{\"conditions\":[{\"type\":"
                   "\"Ready\",\"status\":\"%s\"}]}}",
                   name, ready);
    cluster_add(c, "v1/nodes", text);
}

/* A volume and its claim, both of this name. */
static void add_volume(struct cluster *c, const char *name, const char *driver, const char *mode)
{
    cleanup_free char *claim =
        mem_printf("{\"metadata\":{\"name\":\"%s\",\"namespace\":\"x\"},\"spec\":{\"volumeName\":"
                   "\"%s\"},\"status\":{\"phase\":\"Bound\"}}",
                   name, name);
    cluster_add(c, "v1/persistentvolumeclaims", claim);
    cleanup_free char *uid =
        fake_field(c->api, "v1/persistentvolumeclaims", "x", name, "metadata.uid");
    cleanup_free char *volume =
        mem_printf("{\"metadata\":{\"name\":\"%s\"},\"spec\":{\"accessModes\":[\"%s\"],\"csi\":{"
                   "\"driver\":\"%s\",\"volumeHandle\":\"h-%s\"},\"claimRef\":{\"namespace\":"
                   "\"x\",\"name\":\"%s\",\"uid\":\"%s\"}}}",
                   name, mode, driver, name, name, uid);
    cluster_add(c, "v1/persistentvolumes", volume);
}

static void add_pod(struct cluster *c, const char *name, const char *node, const char *claim)
{
    cleanup_free char *text =
        mem_printf("{\"metadata\":{\"name\":\"%s\",\"namespace\":\"x\"},\"spec\":{\"nodeName\":"
                   "\"%s\",\"volumes\":[{\"name\":\"v\",\"persistentVolumeClaim\":{\"claimName\":"
                   "\"%s\"}}]},\"status\":{\"phase\":\"Running\"}}",
                   name, node, claim);
    cluster_add(c, "v1/pods", text);
}

static int64_t force_detach_ms = 360000;

static void start(struct cluster *c)
{
    struct manager_options options;
    manager_default_options(&options);
    options.force_detach_ms = force_detach_ms;
    cluster_start(c, "persistentvolume-attach-detach-controller", &options);
}

/* One node with a pod, whose volume must be attached. */
static struct cluster *begin(void)
{
    struct cluster *c = cluster_new();
    add_node(c, "n1", "True");
    add_volume(c, "v1", DRIVER, "ReadWriteOnce");
    add_pod(c, "p1", "n1", "v1");
    start(c);
    return c;
}

static bool field_is(struct cluster *c, const char *collection, const char *name, const char *path,
                     const char *want)
{
    cleanup_free char *have = fake_field(c->api, collection, "", name, path);
    return strcmp(have, want) == 0;
}

static bool is_asked(struct cluster *c, const char *volume, const char *node)
{
    cleanup_free char *handle = mem_printf("h-%s", volume);
    cleanup_free char *name = volume_attachment_name(DRIVER, handle, node);
    return field_is(c, ATTACHMENTS, name, "spec.nodeName", node);
}

/* What an external attacher says. */
static void answer(struct cluster *c, const char *volume, const char *node, const char *status)
{
    cleanup_free char *handle = mem_printf("h-%s", volume);
    cleanup_free char *name = volume_attachment_name(DRIVER, handle, node);
    cleanup_free char *change = mem_printf("{\"status\":{%s}}", status);
    fake_change(c->api, ATTACHMENTS, "", name, change);
}

static bool node_has(struct cluster *c, const char *node, const char *volume)
{
    cleanup_free char *text = fake_field(c->api, "v1/nodes", "", node, "status.volumesAttached");
    cleanup_free char *unique = mem_printf("kubernetes.io/csi/" DRIVER "^h-%s\"", volume);
    return strstr(text, unique) != NULL;
}

/* Attaches it to n1. When the node has it, all rounds before this one are over. */
static void have_attached(struct cluster *c, const char *volume)
{
    fake_eventually(is_asked(c, volume, "n1"));
    answer(c, volume, "n1", "\"attached\":true");
    fake_eventually(node_has(c, "n1", volume));
}

START_TEST(attaches_and_tells_the_node)
{
    struct cluster *c = begin();
    fake_eventually(is_asked(c, "v1", "n1"));
    cleanup_free char *name = volume_attachment_name(DRIVER, "h-v1", "n1");
    ck_assert(field_is(c, ATTACHMENTS, name, "spec.attacher", DRIVER));
    ck_assert(field_is(c, ATTACHMENTS, name, "spec.source.persistentVolumeName", "v1"));
    answer(c, "v1", "n1", "\"attached\":false,\"attachError\":{\"message\":\"no such disk\"}");
    fake_eventually(has_event(
        c, "FailedAttachVolume: AttachVolume.Attach failed for volume \"v1\" : no such disk"));
    ck_assert(!node_has(c, "n1", "v1"));
    answer(c, "v1", "n1", "\"attached\":true,\"attachError\":null");
    fake_eventually(node_has(c, "n1", "v1"));
    fake_eventually(has_event(c, "SuccessfulAttachVolume: AttachVolume.Attach succeeded"));
    cluster_free(c);
}
END_TEST

START_TEST(only_what_needs_it)
{
    struct cluster *c = cluster_new();
    cluster_add(c, "storage.k8s.io/v1/csidrivers",
                "{\"metadata\":{\"name\":\"easy\"},\"spec\":{\"attachRequired\":false}}");
    add_node(c, "n1", "True");
    add_volume(c, "easy", "easy", "ReadWriteOnce");
    add_volume(c, "ended", DRIVER, "ReadWriteOnce");
    add_volume(c, "v1", DRIVER, "ReadWriteOnce");
    add_pod(c, "easy", "n1", "easy");
    add_pod(c, "ended", "n1", "ended");
    fake_change(c->api, "v1/pods", "x", "ended", "{\"status\":{\"phase\":\"Succeeded\"}}");
    add_pod(c, "p1", "n1", "v1");
    cluster_start(c, "persistentvolume-attach-detach-controller", NULL);
    have_attached(c, "v1");
    ck_assert_int_eq(cluster_count(c, ATTACHMENTS, NULL), 1);
    cluster_free(c);
}
END_TEST

/* While the kubelet says that it uses the volume, it stays. */
START_TEST(detaches_when_unmounted)
{
    struct cluster *c = begin();
    have_attached(c, "v1");
    fake_change(c->api, "v1/nodes", "", "n1",
                "{\"status\":{\"volumesInUse\":[\"kubernetes.io/csi/" DRIVER "^h-v1\"]}}");
    cluster_wait_seen(c, "nodes");
    fake_delete(c->api, "v1/pods", "x", "p1");
    add_volume(c, "v2", DRIVER, "ReadWriteOnce");
    add_pod(c, "p2", "n1", "v2");
    have_attached(c, "v2");
    ck_assert(is_asked(c, "v1", "n1"));
    ck_assert(node_has(c, "n1", "v1"));
    fake_change(c->api, "v1/nodes", "", "n1", "{\"status\":{\"volumesInUse\":null}}");
    fake_eventually(!is_asked(c, "v1", "n1"));
    ck_assert(!node_has(c, "n1", "v1"));
    ck_assert(is_asked(c, "v2", "n1"));
    cluster_free(c);
}
END_TEST

START_TEST(one_node_at_a_time)
{
    struct cluster *c = begin();
    fake_eventually(is_asked(c, "v1", "n1"));
    add_node(c, "n2", "True");
    add_volume(c, "many", DRIVER, _i ? "ReadOnlyMany" : "ReadWriteMany");
    add_pod(c, "other", "n1", "many");
    add_pod(c, "shares", "n2", "many");
    fake_eventually(is_asked(c, "many", "n1") && is_asked(c, "many", "n2"));
    add_pod(c, "p2", "n2", "v1");
    fake_eventually(has_event(c, "FailedAttachVolume: Multi-Attach error for volume \"v1\" Volume "
                                 "is already used by pod(s) p1"));
    ck_assert(!is_asked(c, "v1", "n2"));
    fake_delete(c->api, "v1/pods", "x", "p1");
    fake_eventually(is_asked(c, "v1", "n2"));
    ck_assert(!is_asked(c, "v1", "n1"));
    cluster_free(c);
}
END_TEST

/* A node that is silent keeps its volumes for minutes, unless somebody says that it is off. */
START_TEST(nodes_out_of_service)
{
    struct cluster *c = begin();
    have_attached(c, "v1");
    fake_change(c->api, "v1/nodes", "", "n1",
                "{\"status\":{\"volumesInUse\":[\"kubernetes.io/csi/" DRIVER
                "^h-v1\"],\"conditions\":[{\"type\":\"Ready\",\"status\":\"Unknown\"}]}}");
    cluster_wait_seen(c, "nodes");
    fake_delete(c->api, "v1/pods", "x", "p1");
    add_volume(c, "v2", DRIVER, "ReadWriteOnce");
    add_pod(c, "p2", "n1", "v2");
    have_attached(c, "v2");
    ck_assert(is_asked(c, "v1", "n1"));
    fake_change(c->api, "v1/nodes", "", "n1",
                "{\"spec\":{\"taints\":[{\"key\":\"node.kubernetes.io/out-of-service\",\"effect\":"
                "\"NoExecute\"}]}}");
    fake_eventually(!is_asked(c, "v1", "n1"));
    cluster_free(c);
}
END_TEST

static struct cluster *begin_mounted(const char *ready)
{
    struct cluster *c = begin();
    have_attached(c, "v1");
    change(c, NODES, "n1",
           "{'status':{'volumesInUse':['kubernetes.io/csi/" DRIVER "^h-v1'],"
           "'conditions':[{'type':'Ready','status':'%s'}]}}",
           ready);
    cluster_wait_seen(c, "nodes");
    return c;
}

START_TEST(a_deleted_node_keeps_its_disk_while_its_pod_exists)
{
    struct cluster *c = begin();
    have_attached(c, "v1");
    fake_delete(c->api, NODES, "", "n1");
    fake_consistently(is_asked(c, "v1", "n1"));
    fake_delete(c->api, PODS, "x", "p1");
    fake_eventually(!is_asked(c, "v1", "n1"));
    cluster_free(c);
}
END_TEST

START_TEST(a_deleted_node_keeps_what_it_had_mounted)
{
    struct cluster *c = begin_mounted("True");
    fake_delete(c->api, NODES, "", "n1");
    fake_delete(c->api, PODS, "x", "p1");
    fake_consistently(is_asked(c, "v1", "n1"));
    cluster_free(c);
}
END_TEST

START_TEST(a_terminating_pod_keeps_its_disk_while_a_container_runs)
{
    static const char *const lists[] = {"containerStatuses", "initContainerStatuses",
                                        "ephemeralContainerStatuses"};
    force_detach_ms = 1;
    struct cluster *c = begin_mounted("Unknown");
    change(c, PODS, "x/p1",
           "{'metadata':{'deletionTimestamp':'2020-01-01T00:00:00Z'},"
           "'status':{'%s':[{'name':'c','state':{'running':{}}}]}}",
           lists[_i]);
    fake_consistently(is_asked(c, "v1", "n1"));
    change(c, PODS, "x/p1", "{'status':{'%s':[{'name':'c','state':{'%s':{}}}]}}", lists[_i],
           _i == 1 ? "waiting" : "terminated");
    fake_eventually(!is_asked(c, "v1", "n1"));
    cluster_free(c);
}
END_TEST

/* Neither from a ready node, nor with --disable-force-detach-on-timeout. */
START_TEST(a_mounted_disk_is_not_detached_by_force)
{
    force_detach_ms = _i ? 0 : 1;
    struct cluster *c = begin_mounted(_i ? "Unknown" : "True");
    fake_delete(c->api, PODS, "x", "p1");
    fake_consistently(is_asked(c, "v1", "n1") && node_has(c, "n1", "v1"));
    cluster_free(c);
}
END_TEST

START_TEST(a_forced_detach_looks_for_pods_that_the_cache_lacks)
{
    struct cluster *c = begin_mounted("Unknown");
    fake_delete(c->api, PODS, "x", "p1");
    cluster_wait_seen(c, "pods");
    fake_lag(c->api, PODS);
    add_pod(c, "p2", "n1", "v1");
    change(c, NODES, "n1", "{'spec':{'taints':[{'key':'node.kubernetes.io/out-of-service'}]}}");
    fake_consistently(is_asked(c, "v1", "n1"));
    cluster_free(c);
}
END_TEST

START_TEST(a_mount_that_the_cache_lacks_prevents_the_detach)
{
    struct cluster *c = begin();
    have_attached(c, "v1");
    cluster_wait_seen(c, "nodes");
    fake_lag(c->api, NODES);
    change(c, NODES, "n1", "{'status':{'volumesInUse':['kubernetes.io/csi/" DRIVER "^h-v1']}}");
    fake_delete(c->api, PODS, "x", "p1");
    fake_consistently(is_asked(c, "v1", "n1"));
    fake_lag(c->api, NULL);
    fake_eventually(node_has(c, "n1", "v1"));
    cluster_free(c);
}
END_TEST

/* The volume, the claim, or both are removed, and the controller-manager restarts. */
START_TEST(a_disk_outlives_its_objects)
{
    force_detach_ms = 1;
    struct cluster *c = begin_mounted("Unknown");
    if (_i != 0)
        fake_delete(c->api, CLAIMS, "x", "v1");
    if (_i != 1)
        fake_delete(c->api, VOLUMES, "", "v1");
    cluster_stop_manager(c);
    start(c);
    fake_eventually(manager_running(c->manager));
    fake_consistently(is_asked(c, "v1", "n1") && node_has(c, "n1", "v1"));
    change(c, NODES, "n1", "{'status':{'conditions':[{'type':'Ready','status':'True'}]}}");
    fake_delete(c->api, PODS, "x", "p1");
    fake_consistently(is_asked(c, "v1", "n1"));
    change(c, NODES, "n1", "{'status':{'volumesInUse':null}}");
    fake_eventually(!is_asked(c, "v1", "n1"));
    cluster_free(c);
}
END_TEST

START_TEST(two_volumes_of_one_disk_are_not_attached_to_two_nodes)
{
    struct cluster *c = begin();
    have_attached(c, "v1");
    add_node(c, "n2", "True");
    add_volume(c, "twin", DRIVER, _i ? "ReadWriteMany" : "ReadWriteOnce");
    change(c, VOLUMES, "twin", "{'spec':{'csi':{'volumeHandle':'h-v1'}}}");
    cluster_wait_seen(c, "persistentvolumes");
    add_pod(c, "p2", "n2", "twin");
    fake_eventually(has_event(c, "Multi-Attach error") || is_asked(c, "v1", "n2"));
    ck_assert(!is_asked(c, "v1", "n2"));
    fake_delete(c->api, PODS, "x", "p1");
    fake_eventually(is_asked(c, "v1", "n2"));
    ck_assert(!is_asked(c, "v1", "n1"));
    cluster_free(c);
}
END_TEST

START_TEST(a_disk_that_is_being_detached_is_not_offered_to_the_kubelet)
{
    struct cluster *c = begin();
    have_attached(c, "v1");
    fake_lag(c->api, ATTACHMENTS);
    fake_delete(c->api, PODS, "x", "p1");
    fake_eventually(!is_asked(c, "v1", "n1"));
    add_pod(c, "p2", "n1", "v1");
    fake_consistently(!node_has(c, "n1", "v1"));
    fake_lag(c->api, NULL);
    have_attached(c, "v1");
    cluster_free(c);
}
END_TEST

START_TEST(those_of_others_stay)
{
    struct cluster *c = begin();
    add_volume(c, "v2", DRIVER, "ReadWriteOnce");
    cluster_add(c, ATTACHMENTS,
                "{\"metadata\":{\"name\":\"by-hand\"},\"spec\":{\"attacher\":\"" DRIVER
                "\",\"nodeName\":\"n1\",\"source\":{"
                "\"persistentVolumeName\":\"v2\"}}}");
    fake_eventually(is_asked(c, "v1", "n1"));
    fake_delete(c->api, "v1/pods", "x", "p1");
    fake_eventually(!is_asked(c, "v1", "n1"));
    ck_assert(field_is(c, ATTACHMENTS, "by-hand", "spec.nodeName", "n1"));
    cluster_free(c);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("attachdetach");
    TCase *t = tcase_create("attachdetach");
    tcase_set_timeout(t, 60);
    tcase_add_test(t, attaches_and_tells_the_node);
    tcase_add_test(t, only_what_needs_it);
    tcase_add_test(t, detaches_when_unmounted);
    tcase_add_loop_test(t, one_node_at_a_time, 0, 2);
    tcase_add_test(t, nodes_out_of_service);
    tcase_add_test(t, a_deleted_node_keeps_its_disk_while_its_pod_exists);
    tcase_add_test(t, a_deleted_node_keeps_what_it_had_mounted);
    tcase_add_loop_test(t, a_terminating_pod_keeps_its_disk_while_a_container_runs, 0, 3);
    tcase_add_loop_test(t, a_mounted_disk_is_not_detached_by_force, 0, 2);
    tcase_add_test(t, a_forced_detach_looks_for_pods_that_the_cache_lacks);
    tcase_add_test(t, a_mount_that_the_cache_lacks_prevents_the_detach);
    tcase_add_loop_test(t, a_disk_outlives_its_objects, 0, 3);
    tcase_add_loop_test(t, two_volumes_of_one_disk_are_not_attached_to_two_nodes, 0, 2);
    tcase_add_test(t, a_disk_that_is_being_detached_is_not_offered_to_the_kubelet);
    tcase_add_test(t, those_of_others_stay);
    suite_add_tcase(s, t);
    return suite_run(s);
}
