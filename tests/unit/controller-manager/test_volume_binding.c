/* Which volume a claim gets, when a volume is released or deleted, and what protects both. */
#include "common/api/volumes.h"
#include "tests/unit/controller-manager/scenario.h"
#include "tests/unit/suite.h"

#define CLASSES    "storage.k8s.io/v1/storageclasses"
#define ATTRIBUTES "storage.k8s.io/v1/volumeattributesclasses"
#define PHASE      "status.phase"
#define ONCE       "'accessModes':['ReadWriteOnce']"
#define DELETE     ",'persistentVolumeReclaimPolicy':'Delete'"

static struct cluster *begin(void)
{
    struct cluster *c = cluster_new();
    cluster_start(c,
                  "persistentvolume-binder-controller,persistentvolume-protection-controller,"
                  "ephemeral-volume-controller,persistentvolumeclaim-protection-controller,"
                  "volumeattributesclass-protection-controller",
                  NULL);
    fake_eventually(manager_running(c->manager));
    return c;
}

/* more: further members of the spec, each after a comma. */
static void add_volume(struct cluster *c, const char *name, const char *more)
{
    add(c, VOLUMES, name,
        "{'metadata':{'finalizers':['" VOLUME_PROTECTION "']},"
        "'spec':{'capacity':{'storage':'2Gi'}," ONCE ",'csi':{'driver':'d'}%s}}",
        more);
}

static void add_claim(struct cluster *c, const char *key, const char *more)
{
    add(c, CLAIMS, key,
        "{'metadata':{'finalizers':['kubernetes.io/pvc-protection']},"
        "'spec':{'resources':{'requests':{'storage':'1Gi'}}," ONCE "%s}}",
        more);
}

static void wait_bound(struct cluster *c, const char *claim, const char *volume)
{
    fake_eventually(shows(c, CLAIMS, claim, PHASE, "Bound"));
    ck_assert(shows(c, CLAIMS, claim, "spec.volumeName", volume));
    cluster_wait_seen(c, "persistentvolumes");
    cluster_wait_seen(c, "persistentvolumeclaims");
}

static void add_local_class(struct cluster *c)
{
    add(c, NODES, "n1",
        "{'metadata':{'labels':{'kubernetes.io/hostname':'n1'}},"
        "'status':{'conditions':[{'type':'Ready','status':'True'}]}}");
    cluster_wait_seen(c, "nodes");
    add(c, CLASSES, "local",
        "{'metadata':{'annotations':{'" CLASS_IS_DEFAULT "':'true'}},"
        "'provisioner':'" LOCAL_PROVISIONER "'}");
}

START_TEST(a_reserved_volume_is_bound_whatever_its_class)
{
    struct cluster *c = begin();
    add_local_class(c);
    add_volume(c, "v", ",'storageClassName':'old','claimRef':{'namespace':'x','name':'a'}");
    cluster_wait_seen(c, "persistentvolumes");
    add_claim(c, "x/a", ",'storageClassName':'local'");
    wait_bound(c, "x/a", "v");
    cluster_free(c);
}
END_TEST

START_TEST(a_matching_volume_comes_before_the_default_class)
{
    struct cluster *c = begin();
    add_local_class(c);
    add_volume(c, "v", "");
    fake_eventually(shows(c, VOLUMES, "v", PHASE, "Available"));
    cluster_wait_seen(c, "persistentvolumes");
    add_claim(c, "x/a", "");
    wait_bound(c, "x/a", "v");
    cluster_free(c);
}
END_TEST

START_TEST(fewer_access_modes_come_before_a_smaller_size)
{
    struct cluster *c = begin();
    add_volume(c, "plain", "");
    add(c, VOLUMES, "shared",
        "{'spec':{'capacity':{'storage':'1Gi'},'accessModes':['ReadWriteOnce','ReadWriteMany']}}");
    fake_eventually(shows(c, VOLUMES, "shared", PHASE, "Available"));
    cluster_wait_seen(c, "persistentvolumes");
    add_claim(c, "x/a", "");
    wait_bound(c, "x/a", "plain");
    cluster_free(c);
}
END_TEST

START_TEST(a_volume_that_is_created_again_returns_to_its_lost_claim)
{
    struct cluster *c = begin();
    add_volume(c, "v", "");
    add_claim(c, "x/a", "");
    wait_bound(c, "x/a", "v");
    fake_delete(c->api, VOLUMES, "", "v");
    fake_eventually(shows(c, CLAIMS, "x/a", PHASE, "Lost"));
    add_claim(c, "x/any", "");
    add_claim(c, "x/by-name", ",'volumeName':'v'");
    cluster_wait_seen(c, "persistentvolumeclaims");
    add_volume(c, "v", "");
    fake_eventually(shows(c, VOLUMES, "v", PHASE, "Bound"));
    ck_assert(shows(c, VOLUMES, "v", "spec.claimRef.name", "a"));
    wait_bound(c, "x/a", "v");
    cluster_free(c);
}
END_TEST

START_TEST(a_claim_is_not_lost_because_the_cache_lacks_its_volume)
{
    struct cluster *c = begin();
    fake_lag(c->api, VOLUMES);
    add_volume(c, "v", "");
    add(c, CLAIMS, "x/a",
        "{'metadata':{'annotations':{'" CLAIM_BIND_COMPLETED "':'yes'}},"
        "'spec':{'volumeName':'v'}}");
    fake_eventually(!shows(c, CLAIMS, "x/a", PHASE, ""));
    ck_assert(shows(c, CLAIMS, "x/a", PHASE, "Bound"));
    cluster_free(c);
}
END_TEST

START_TEST(a_deleted_claim_in_the_cache_gets_no_volume)
{
    struct cluster *c = begin();
    add_claim(c, "x/a", "");
    fake_eventually(shows(c, CLAIMS, "x/a", PHASE, "Pending"));
    cluster_wait_seen(c, "persistentvolumeclaims");
    fake_lag(c->api, CLAIMS);
    fake_delete(c->api, CLAIMS, "x", "a");
    add_volume(c, "v", DELETE);
    fake_consistently(shows(c, VOLUMES, "v", "spec.claimRef", ""));
    cluster_free(c);
}
END_TEST

START_TEST(a_volume_that_is_being_deleted_is_not_bound)
{
    struct cluster *c = begin();
    add(c, VOLUMES, "v",
        "{'metadata':{'finalizers':['example.com/a'],'deletionTimestamp':'2020-01-01T00:00:00Z'},"
        "'spec':{'capacity':{'storage':'1Gi'}," ONCE "}}");
    add_claim(c, "x/a", ",'volumeName':'v'");
    fake_eventually(has_event(c, "the volume is marked for deletion"));
    ck_assert(shows(c, VOLUMES, "v", "spec.claimRef", ""));
    cluster_free(c);
}
END_TEST

/* A CSI volume is left to its driver, even without the annotation of a provisioner. */
START_TEST(the_volume_of_a_claim_that_never_got_it_is_released)
{
    struct cluster *c = begin();
    add_claim(c, "x/a", "");
    fake_eventually(shows(c, CLAIMS, "x/a", PHASE, "Pending"));
    cluster_wait_seen(c, "persistentvolumeclaims");
    cleanup_free char *uid = field_of(c, CLAIMS, "x/a", "metadata.uid");
    cleanup_free char *more = mem_printf(
        DELETE ",'volumeMode':'Block','claimRef':{'namespace':'x','name':'a','uid':'%s'}", uid);
    add_volume(c, "v", more);
    fake_eventually(has_event(c, "due to incompatible volumeMode"));
    fake_delete(c->api, CLAIMS, "x", "a");
    fake_eventually(shows(c, VOLUMES, "v", PHASE, "Released"));
    fake_consistently(shows(c, VOLUMES, "v", PHASE, "Released"));
    cluster_free(c);
}
END_TEST

START_TEST(a_claim_shows_the_size_before_an_unfinished_resize)
{
    struct cluster *c = begin();
    add_volume(c, "v", "");
    change(c, VOLUMES, "v",
           "{'metadata':{'annotations':"
           "{'volume.alpha.kubernetes.io/pre-resize-capacity':'1500Mi'}}}");
    add_claim(c, "x/a", "");
    wait_bound(c, "x/a", "v");
    ck_assert(shows(c, CLAIMS, "x/a", "status.capacity.storage", "1500Mi"));
    cluster_free(c);
}
END_TEST

/* Only the provisioner of kind's nodes enlarges hostPath volumes. */
START_TEST(a_claim_grows_with_its_provisioned_host_path)
{
    struct cluster *c = begin();
    add_volume(c, "v", "");
    add_claim(c, "x/a", "");
    wait_bound(c, "x/a", "v");
    change(c, CLAIMS, "x/a", "{'spec':{'resources':{'requests':{'storage':'3Gi'}}}}");
    change(c, VOLUMES, "v",
           "{'spec':{'csi':null,'hostPath':{'path':'/v'},'capacity':{'storage':'3Gi'}}}");
    fake_consistently(shows(c, CLAIMS, "x/a", "status.capacity.storage", "2Gi"));
    change(c, VOLUMES, "v",
           "{'metadata':{'annotations':{'" VOLUME_PROVISIONED_BY "':'rancher.io/local-path'}}}");
    fake_eventually(shows(c, CLAIMS, "x/a", "status.capacity.storage", "3Gi"));
    cluster_free(c);
}
END_TEST

/* --- local-path volumes --- */

/* Binds x/a to a volume whose directory the node reports. The caller frees the volume's name. */
static char *provision(struct cluster *c)
{
    add_local_class(c);
    add_claim(c, "x/a", "");
    fake_eventually(shows(c, CLAIMS, "x/a", PHASE, "Bound"));
    char *name = field_of(c, CLAIMS, "x/a", "spec.volumeName");
    change(c, NODES, "n1", "{'status':{'volumesInUse':['" LOCAL_VOLUME_IN_USE "%s']}}", name);
    fake_eventually(!shows(c, VOLUMES, name, "metadata.annotations",
                           "{\"" VOLUME_PROVISIONED_BY "\":\"" LOCAL_PROVISIONER "\"}") &&
                    !shows(c, VOLUMES, name, "metadata.finalizers", ""));
    return name;
}

static void release(struct cluster *c, const char *volume)
{
    fake_delete(c->api, CLAIMS, "x", "a");
    fake_eventually(shows(c, VOLUMES, volume, PHASE, "Released"));
    cluster_wait_seen(c, "persistentvolumes");
}

/* With the claim deleted first, and with the volume deleted first. */
START_TEST(a_local_volume_stays_until_its_directory_is_gone)
{
    struct cluster *c = begin();
    cleanup_free char *volume = provision(c);
    if (_i)
        request_deletion(c, VOLUMES, volume, NULL);
    release(c, volume);
    fake_consistently(exists(c, VOLUMES, volume));
    change(c, NODES, "n1", "{'status':{'volumesInUse':null}}");
    fake_eventually(!exists(c, VOLUMES, volume));
    cluster_free(c);
}
END_TEST

START_TEST(a_local_volume_that_was_just_set_to_retain_stays)
{
    struct cluster *c = begin();
    cleanup_free char *volume = provision(c);
    release(c, volume);
    fake_lag(c->api, VOLUMES);
    change(c, VOLUMES, volume, "{'spec':{'persistentVolumeReclaimPolicy':'Retain'}}");
    change(c, NODES, "n1", "{'status':{'volumesInUse':null}}");
    fake_consistently(is_alive(c, VOLUMES, volume));
    cluster_free(c);
}
END_TEST

START_TEST(a_local_volume_waits_for_its_missing_node_until_it_is_deleted)
{
    struct cluster *c = begin();
    cleanup_free char *volume = provision(c);
    fake_delete(c->api, NODES, "", "n1");
    release(c, volume);
    fake_eventually(has_event(c, "VolumeFailedDelete: The volume's node is missing"));
    ck_assert(is_alive(c, VOLUMES, volume));
    request_deletion(c, VOLUMES, volume, NULL);
    fake_eventually(!exists(c, VOLUMES, volume));
    cluster_free(c);
}
END_TEST

/* --- protection --- */

#define SHUT_DOWN "'deletionTimestamp':'2020-01-01T00:00:00Z','deletionGracePeriodSeconds':0"

START_TEST(a_pod_that_was_deleted_by_force_holds_its_claim)
{
    struct cluster *c = begin();
    add_claim(c, "x/a", "");
    add(c, PODS, "x/p",
        "{'metadata':{" SHUT_DOWN "},'spec':{'nodeName':'n1',"
        "'volumes':[{'name':'v','persistentVolumeClaim':{'claimName':'a'}}]}}");
    request_deletion(c, CLAIMS, "x/a", NULL);
    fake_consistently(exists(c, CLAIMS, "x/a"));
    fake_delete(c->api, PODS, "x", "p");
    fake_eventually(!exists(c, CLAIMS, "x/a"));
    cluster_free(c);
}
END_TEST

START_TEST(an_ephemeral_volume_holds_only_its_own_claim_and_only_until_shutdown)
{
    struct cluster *c = begin();
    add_claim(c, "x/p-v", "");
    add(c, PODS, "x/p",
        "{'spec':{'nodeName':'n1',"
        "'volumes':[{'name':'v','ephemeral':{'volumeClaimTemplate':{'spec':{}}}}]}}");
    fake_eventually(has_event(c, "FailedBinding: ephemeral volume v: PVC x/p-v was not created"));
    request_deletion(c, CLAIMS, "x/p-v", NULL);
    fake_eventually(!shows(c, CLAIMS, "x/p-v", "metadata.ownerReferences", "") &&
                    !shows(c, CLAIMS, "x/p-v", "metadata.finalizers", ""));
    request_deletion(c, CLAIMS, "x/p-v", NULL);
    fake_consistently(exists(c, CLAIMS, "x/p-v"));
    change(c, PODS, "x/p", "{'metadata':{" SHUT_DOWN "}}");
    fake_eventually(!exists(c, CLAIMS, "x/p-v"));
    cluster_free(c);
}
END_TEST

START_TEST(a_claim_that_the_cache_lacks_holds_its_class_of_attributes)
{
    struct cluster *c = begin();
    add(c, ATTRIBUTES, "fast", "{'metadata':{'finalizers':['kubernetes.io/vac-protection']}}");
    fake_lag(c->api, CLAIMS);
    add_claim(c, "x/a", ",'volumeAttributesClassName':'fast'");
    request_deletion(c, ATTRIBUTES, "fast", NULL);
    fake_consistently(exists(c, ATTRIBUTES, "fast"));
    fake_delete(c->api, CLAIMS, "x", "a");
    fake_eventually(!exists(c, ATTRIBUTES, "fast"));
    cluster_free(c);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("volume binding");
    TCase *t = tcase_create("volume binding");
    tcase_set_timeout(t, 60);
    tcase_add_test(t, a_reserved_volume_is_bound_whatever_its_class);
    tcase_add_test(t, a_matching_volume_comes_before_the_default_class);
    tcase_add_test(t, fewer_access_modes_come_before_a_smaller_size);
    tcase_add_test(t, a_volume_that_is_created_again_returns_to_its_lost_claim);
    tcase_add_test(t, a_claim_is_not_lost_because_the_cache_lacks_its_volume);
    tcase_add_test(t, a_deleted_claim_in_the_cache_gets_no_volume);
    tcase_add_test(t, a_volume_that_is_being_deleted_is_not_bound);
    tcase_add_test(t, the_volume_of_a_claim_that_never_got_it_is_released);
    tcase_add_test(t, a_claim_shows_the_size_before_an_unfinished_resize);
    tcase_add_test(t, a_claim_grows_with_its_provisioned_host_path);
    tcase_add_loop_test(t, a_local_volume_stays_until_its_directory_is_gone, 0, 2);
    tcase_add_test(t, a_local_volume_that_was_just_set_to_retain_stays);
    tcase_add_test(t, a_local_volume_waits_for_its_missing_node_until_it_is_deleted);
    tcase_add_test(t, a_pod_that_was_deleted_by_force_holds_its_claim);
    tcase_add_test(t, an_ephemeral_volume_holds_only_its_own_claim_and_only_until_shutdown);
    tcase_add_test(t, a_claim_that_the_cache_lacks_holds_its_class_of_attributes);
    suite_add_tcase(s, t);
    return suite_run(s);
}
