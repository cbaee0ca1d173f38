/* The StatefulSet controller against an API inside the test's process. */
#include <check.h>
#include <stdlib.h>
#include <string.h>
#include "tests/unit/controller-manager/sets.h"

#define SETS   "apps/v1/statefulsets"
#define PODS   "v1/pods"
#define CLAIMS "v1/persistentvolumeclaims"
#define NAME   "statefulset-controller"

/* more: further members of the spec, each with a comma behind it. */
#define STATEFULSET(count, image, more)                                                                                          \
    "{\"apiVersion\":\"apps/v1\",\"kind\":\"StatefulSet\",\"metadata\":{\"name\":\"web\",\"namespace\":\"x\",\"generation\":1}," \
    "\"spec\":{" more "\"replicas\":" #count                                                                                     \
    ",\"serviceName\":\"web\",\"revisionHistoryLimit\":2,"                                                                       \
    "\"selector\":{\"matchLabels\":{\"app\":\"web\"}},\"template\":" POD_TEMPLATE(image) "}}"
#define ROLLING                                                                                    \
    "\"updateStrategy\":{\"type\":\"RollingUpdate\",\"rollingUpdate\":{\"partition\":0}},"
#define PARALLEL "\"podManagementPolicy\":\"Parallel\","
#define CLAIM                                                                                                    \
    "\"volumeClaimTemplates\":[{\"metadata\":{\"name\":\"data\"},\"spec\":{\"accessModes\":[\"ReadWriteOnce\"]," \
    "\"resources\":{\"requests\":{\"storage\":\"1Gi\"}}}}],"
#define IMAGE(image) "{\"spec\":{\"template\":" POD_TEMPLATE(image) "}}"
#define LAST_APPLIED "kubectl.kubernetes.io/last-applied-configuration"

static void change(struct cluster *c, const char *patch)
{
    static const char again[] = "{\"metadata\":{\"generation\":%lld}}";
    cleanup_free char *generation = fake_field(c->api, SETS, "x", "web", "metadata.generation");
    cleanup_free char *next = mem_printf(again, atoll(generation) + 1);
    fake_change(c->api, SETS, "x", "web", patch);
    fake_change(c->api, SETS, "x", "web", next);
}

static bool status_is(struct cluster *c, const char *field, const char *want)
{
    cleanup_free char *path = mem_printf("status.%s", field);
    return field_is(c, SETS, "web", path, want);
}

/* Has the controller seen the newest spec, and are so many pods available? */
static bool settled(struct cluster *c, const char *available)
{
    cleanup_free char *generation = fake_field(c->api, SETS, "x", "web", "metadata.generation");
    return status_is(c, "observedGeneration", generation) &&
           status_is(c, "availableReplicas", available) && status_is(c, "replicas", available);
}

/* And do all have the present template? A status may still be of the moment before a pod went. */
static bool rolled_out(struct cluster *c, const char *count)
{
    return settled(c, count) && status_is(c, "updatedReplicas", count) &&
           status_is(c, "readyReplicas", count);
}

static bool has_pod(struct cluster *c, const char *name)
{
    return !field_is(c, PODS, name, "metadata.name", "");
}

static bool is_ready(struct cluster *c, const char *name)
{
    cleanup_json cJSON *pod = get_object(c, PODS, name);
    return pod && pod_ready(pod) && !meta_deleting(pod);
}

static const char *image_of(struct cluster *c, const char *pod, char out[64])
{
    cleanup_json cJSON *o = get_object(c, PODS, pod);
    const cJSON *containers = json_path(o, "spec.containers");
    snprintf(out, 64, "%s", json_str_or(containers ? containers->child : NULL, "image", ""));
    return out;
}

static bool images_are(struct cluster *c, const char *first, const char *second, const char *third)
{
    char a[64], b[64], d[64];
    return !strcmp(image_of(c, "web-0", a), first) && !strcmp(image_of(c, "web-1", b), second) &&
           !strcmp(image_of(c, "web-2", d), third);
}

START_TEST(pods_start_in_order_and_have_an_identity)
{
    struct cluster *c = begin_sets(NAME);
    cluster_add(c, SETS, STATEFULSET(3, "a:1", ROLLING CLAIM));
    fake_eventually(has_pod(c, "web-0"));
    let_controllers_work();
    ck_assert_int_eq(cluster_count(c, PODS, "x"), 1);
    ck_assert_int_eq(cluster_count(c, CLAIMS, "x"), 1);
    reaches(c, settled(c, "3"));
    cleanup_json cJSON *pod = get_object(c, PODS, "web-1");
    ck_assert_str_eq(json_str(pod, "spec.hostname"), "web-1");
    ck_assert_str_eq(json_str(pod, "spec.subdomain"), "web");
    ck_assert_str_eq(json_map_str(meta_labels(pod), "statefulset.kubernetes.io/pod-name"), "web-1");
    ck_assert_str_eq(json_map_str(meta_labels(pod), "apps.kubernetes.io/pod-index"), "1");
    const cJSON *volume = json_path(pod, "spec.volumes")->child;
    ck_assert_str_eq(json_str(volume, "name"), "data");
    ck_assert_str_eq(json_str(volume, "persistentVolumeClaim.claimName"), "data-web-1");
    cleanup_json cJSON *claim = get_object(c, CLAIMS, "data-web-1");
    ck_assert_str_eq(json_str(claim, "spec.resources.requests.storage"), "1Gi");
    ck_assert_str_eq(json_map_str(meta_labels(claim), "app"), "web");
    ck_assert_ptr_null(json_path(claim, "metadata.ownerReferences"));
    cleanup_json cJSON *revision = cluster_find(c, "apps/v1/controllerrevisions", NULL, NULL);
    ck_assert_str_eq(json_map_str(meta_labels(pod), "controller-revision-hash"),
                     meta_name(revision));
    ck_assert_int_eq(json_int(revision, "revision", 0), 1);
    cleanup_free char *status = fake_field(c->api, SETS, "x", "web", "status");
    cleanup_free char *wanted = mem_printf(
        "{\"observedGeneration\":1,\"replicas\":3,\"readyReplicas\":3,\"currentReplicas\":3,\"updatedReplicas\":3,"
        "\"currentRevision\":\"%s\",\"updateRevision\":\"%s\",\"collisionCount\":0,\"availableReplicas\":3}",
        meta_name(revision), meta_name(revision));
    ck_assert_str_eq(status, wanted);
    fake_eventually(
        has_event(c, "SuccessfulCreate", "create Pod web-2 in StatefulSet web successful"));
    fake_eventually(has_event(c, "SuccessfulCreate",
                              "create Claim data-web-2 Pod web-2 in StatefulSet web success"));
    cluster_free(c);
}
END_TEST

START_TEST(pods_end_from_the_highest_and_wait_for_the_sick)
{
    struct cluster *c = begin_sets(NAME);
    cluster_add(c, SETS, STATEFULSET(4, "a:1", ROLLING CLAIM));
    reaches(c, settled(c, "4"));
    change(c, "{\"spec\":{\"replicas\":1}}");
    fake_eventually(!field_is(c, PODS, "web-3", "metadata.deletionTimestamp", ""));
    let_controllers_work();
    ck_assert(field_is(c, PODS, "web-2", "metadata.deletionTimestamp", ""));
    /* While the first one is sick nothing more ends. */
    fake_change(c->api, PODS, "x", "web-0",
                "{\"status\":{\"conditions\":[{\"type\":\"Ready\",\"status\":\"False\"}]}}");
    fake_delete(c->api, PODS, "x", "web-3");
    let_controllers_work();
    ck_assert(has_pod(c, "web-2") && field_is(c, PODS, "web-2", "metadata.deletionTimestamp", ""));
    reaches(c, settled(c, "1"));
    ck_assert(has_pod(c, "web-0"));
    ck_assert_int_eq(cluster_count(c, CLAIMS, "x"), 4);
    fake_eventually(
        has_event(c, "SuccessfulDelete", "delete Pod web-1 in StatefulSet web successful"));
    /* The claims are there when their pods come back. */
    cleanup_free char *uid = fake_field(c->api, CLAIMS, "x", "data-web-3", "metadata.uid");
    change(c, "{\"spec\":{\"replicas\":4}}");
    reaches(c, settled(c, "4"));
    ck_assert(field_is(c, CLAIMS, "data-web-3", "metadata.uid", uid));
    cluster_free(c);
}
END_TEST

START_TEST(parallel_pods_start_and_end_at_once)
{
    struct cluster *c = begin_sets(NAME);
    cluster_add(c, SETS, STATEFULSET(20, "broken", ROLLING CLAIM PARALLEL));
    fake_eventually(cluster_count(c, PODS, "x") == 20);
    change(c, "{\"spec\":{\"replicas\":2}}");
    reaches(c, cluster_count(c, PODS, "x") == 2);
    ck_assert(has_pod(c, "web-0") && has_pod(c, "web-1"));
    /* A size that nobody can have is approached, and left again, without harm. */
    change(c, "{\"spec\":{\"replicas\":2000000000}}");
    fake_eventually(cluster_count(c, PODS, "x") > 100);
    change(c, "{\"spec\":{\"replicas\":0}}");
    reaches(c, cluster_count(c, PODS, "x") == 0);
    cluster_free(c);
}
END_TEST

START_TEST(ordinals_may_start_anywhere)
{
    struct cluster *c = begin_sets(NAME);
    cluster_add(c, SETS, STATEFULSET(2, "a:1", ROLLING "\"ordinals\":{\"start\":5},"));
    reaches(c, settled(c, "2"));
    ck_assert(has_pod(c, "web-5") && has_pod(c, "web-6"));
    change(c, "{\"spec\":{\"ordinals\":{\"start\":6}}}");
    reaches(c, settled(c, "2") && has_pod(c, "web-7") && !has_pod(c, "web-5"));
    ck_assert(has_pod(c, "web-6"));
    cluster_free(c);
}
END_TEST

START_TEST(a_new_template_rolls_down_to_the_partition)
{
    struct cluster *c = begin_sets(NAME);
    cluster_add(c, SETS, STATEFULSET(3, "a:1", ROLLING));
    reaches(c, settled(c, "3"));
    cleanup_free char *first = fake_field(c->api, SETS, "x", "web", "status.currentRevision");
    change(
        c,
        "{\"spec\":{\"updateStrategy\":{\"rollingUpdate\":{\"partition\":2}},\"template\":" POD_TEMPLATE(
            "a:2") "}}");
    fake_eventually(!field_is(c, PODS, "web-2", "metadata.deletionTimestamp", ""));
    reaches(c, images_are(c, "a:1", "a:1", "a:2") && settled(c, "3") &&
                   status_is(c, "currentReplicas", "2") && status_is(c, "updatedReplicas", "1"));
    ck_assert(status_is(c, "currentRevision", first) && !status_is(c, "updateRevision", first));
    /* A pod below the partition comes back as it was. */
    cleanup_free char *old = fake_field(c->api, PODS, "x", "web-0", "metadata.uid");
    delete_politely(c, PODS, "web-0");
    reaches(c, !field_is(c, PODS, "web-0", "metadata.uid", old) && is_ready(c, "web-0") &&
                   images_are(c, "a:1", "a:1", "a:2"));
    change(c, "{\"spec\":{\"updateStrategy\":{\"rollingUpdate\":{\"partition\":0}}}}");
    fake_eventually(!field_is(c, PODS, "web-1", "metadata.deletionTimestamp", ""));
    let_controllers_work();
    ck_assert(field_is(c, PODS, "web-0", "metadata.deletionTimestamp", ""));
    reaches(c, images_are(c, "a:2", "a:2", "a:2") && rolled_out(c, "3") &&
                   status_is(c, "currentReplicas", "3"));
    cleanup_free char *second = fake_field(c->api, SETS, "x", "web", "status.updateRevision");
    ck_assert(status_is(c, "currentRevision", second));
    /* Back to the first template: its revision is used again, with the greatest number. */
    change(c, IMAGE("a:1"));
    reaches(c, images_are(c, "a:1", "a:1", "a:1") && rolled_out(c, "3") &&
                   status_is(c, "currentRevision", first));
    ck_assert(field_is(c, "apps/v1/controllerrevisions", first, "revision", "3"));
    ck_assert_int_eq(cluster_count(c, "apps/v1/controllerrevisions", "x"), 2);
    cluster_free(c);
}
END_TEST

START_TEST(old_revisions_go)
{
    static const char *const images[] = {IMAGE("a:2"), IMAGE("a:3"), IMAGE("a:4"), IMAGE("a:5")};
    struct cluster *c = begin_sets(NAME);
    cluster_add(c, SETS, STATEFULSET(1, "a:1", ROLLING));
    reaches(c, settled(c, "1"));
    cleanup_free char *first = fake_field(c->api, SETS, "x", "web", "status.currentRevision");
    change(c, "{\"metadata\":{\"annotations\":{\"" LAST_APPLIED "\":\"{}\"}}}");
    for (size_t i = 0; i < ARRAY_LEN(images); i++) {
        change(c, images[i]);
        reaches(c, settled(c, "1") && status_is(c, "updatedReplicas", "1"));
    }
    /* The present one and revisionHistoryLimit others. */
    fake_eventually(cluster_count(c, "apps/v1/controllerrevisions", "x") == 3);
    ck_assert(field_is(c, "apps/v1/controllerrevisions", first, "revision", ""));
    cleanup_json cJSON *kept = cluster_find(c, "apps/v1/controllerrevisions", NULL, NULL);
    ck_assert_pstr_eq(meta_annotation(kept, LAST_APPLIED), "{}");
    cluster_free(c);
}
END_TEST

static int ending(struct cluster *c)
{
    int n = 0;
    for (int i = 0; i < 6; i++) {
        cleanup_free char *name = mem_printf("web-%d", i);
        n += has_pod(c, name) && !field_is(c, PODS, name, "metadata.deletionTimestamp", "");
    }
    return n;
}

START_TEST(as_many_as_max_unavailable_are_replaced_at_once)
{
    struct cluster *c = begin_sets(NAME);
    cluster_add(c, SETS,
                STATEFULSET(6, "a:1",
                            PARALLEL
                            "\"updateStrategy\":{\"type\":\"RollingUpdate\",\"rollingUpdate\":"
                            "{\"partition\":0,\"maxUnavailable\":\"50%\"}},"));
    reaches(c, settled(c, "6"));
    change(c, IMAGE("a:2"));
    fake_eventually(ending(c) == 3);
    let_controllers_work();
    ck_assert_int_eq(ending(c), 3);
    ck_assert(!field_is(c, PODS, "web-3", "metadata.deletionTimestamp", ""));
    reaches(c, images_are(c, "a:2", "a:2", "a:2") && rolled_out(c, "6"));
    /* Pods that are down already cost nothing. */
    change(c, IMAGE("broken"));
    reaches(c, status_is(c, "readyReplicas", "3"));
    change(c, IMAGE("a:3"));
    reaches(c, images_are(c, "a:3", "a:3", "a:3") && rolled_out(c, "6"));
    cluster_free(c);
}
END_TEST

START_TEST(on_delete_nothing_is_replaced_unasked)
{
    struct cluster *c = begin_sets(NAME);
    cluster_add(c, SETS, STATEFULSET(3, "a:1", "\"updateStrategy\":{\"type\":\"OnDelete\"},"));
    reaches(c, settled(c, "3"));
    change(c, IMAGE("a:2"));
    reaches(c, settled(c, "3"));
    let_controllers_work();
    ck_assert(images_are(c, "a:1", "a:1", "a:1"));
    delete_politely(c, PODS, "web-1");
    reaches(c, images_are(c, "a:1", "a:2", "a:1") && settled(c, "3") &&
                   status_is(c, "updatedReplicas", "1") && status_is(c, "currentReplicas", "2"));
    cluster_free(c);
}
END_TEST

START_TEST(a_good_template_mends_a_broken_rollout)
{
    struct cluster *c = begin_sets(NAME);
    cluster_add(c, SETS, STATEFULSET(3, "a:1", ROLLING));
    reaches(c, settled(c, "3"));
    change(c, IMAGE("broken"));
    reaches(c, status_is(c, "readyReplicas", "2") && images_are(c, "a:1", "a:1", "broken"));
    let_controllers_work();
    ck_assert(images_are(c, "a:1", "a:1", "broken")); /* it stops with the first one */
    change(c, IMAGE("a:2"));
    reaches(c, images_are(c, "a:2", "a:2", "a:2") && rolled_out(c, "3"));
    /* A pod that has lost its readiness is waited for: its data may need it. */
    fake_change(
        c->api, PODS, "x", "web-0",
        "{\"status\":{\"conditions\":[{\"type\":\"Ready\",\"status\":\"False\",\"lastTransitionTime\":\"2100-01-01T00:00:00Z\"}]}}");
    fake_eventually(status_is(c, "readyReplicas", "2"));
    change(c, IMAGE("a:3"));
    let_controllers_work();
    ck_assert(images_are(c, "a:2", "a:2", "a:2") && ending(c) == 0);
    reaches(c, images_are(c, "a:3", "a:3", "a:3") && rolled_out(c, "3"));
    cluster_free(c);
}
END_TEST

static void become_ready_unseen(struct cluster *c, const char *name)
{
    pthread_mutex_lock(&c->api->lock);
    cJSON *pod = fake_find(c->api, PODS, "x", name)->json;
    condition_set(conditions_ensure(pod), "Ready", "True", NULL, NULL);
    fake_stamp(c->api, pod);
    pthread_mutex_unlock(&c->api->lock);
}

START_TEST(a_pod_that_is_down_only_in_the_cache_waits_for_its_turn)
{
    static const char *const sets[] = {STATEFULSET(3, "a:1", ROLLING),
                                       STATEFULSET(3, "a:1", ROLLING PARALLEL)};
    for (size_t i = 0; i < ARRAY_LEN(sets); i++) {
        struct cluster *c = begin_sets(NAME);
        cluster_add(c, SETS, sets[i]);
        reaches(c, settled(c, "3"));
        fake_change(c->api, PODS, "x", "web-0", "{\"status\":{\"conditions\":[]}}");
        fake_eventually(status_is(c, "readyReplicas", "2"));
        become_ready_unseen(c, "web-0");
        change(c, IMAGE("a:2"));
        fake_eventually(status_is(c, "observedGeneration", "2"));
        ck_assert_int_eq(ending(c), 0);
        fake_change(c->api, PODS, "x", "web-0", "{}"); /* the cache catches up */
        fake_eventually(has_event(c, "SuccessfulDelete", "delete Pod web-2"));
        ck_assert_int_eq(ending(c), 1);
        ck_assert(!has_event(c, "SuccessfulDelete", "web-0") && !has_event(c, "FailedDelete", ""));
        cluster_free(c);
    }
}
END_TEST

#define CRASHING                                                                                   \
    "{\"status\":{\"conditions\":[],\"containerStatuses\":[{\"state\":{\"waiting\":{\"reason\":"   \
    "\"CrashLoopBackOff\"}}}]}}"

START_TEST(a_broken_rollout_takes_no_pod_of_the_good_template)
{
    struct cluster *c = begin_sets(NAME);
    cluster_add(c, SETS, STATEFULSET(3, "a:1", ROLLING));
    reaches(c, settled(c, "3"));
    change(c, IMAGE("broken"));
    reaches(c, status_is(c, "readyReplicas", "2") && images_are(c, "a:1", "a:1", "broken"));
    fake_change(c->api, PODS, "x", "web-0", CRASHING);
    fake_eventually(status_is(c, "readyReplicas", "1"));
    ck_assert_int_eq(ending(c), 0);
    cluster_free(c);
}
END_TEST

START_TEST(a_revision_is_bad_once_all_its_pods_crash)
{
    struct cluster *c = begin_sets(NAME);
    cluster_add(c, SETS, STATEFULSET(2, "a:1", ROLLING));
    reaches(c, settled(c, "2"));
    fake_change(c->api, PODS, "x", "web-0", CRASHING);
    fake_eventually(status_is(c, "readyReplicas", "1"));
    change(c, IMAGE("a:2"));
    fake_eventually(status_is(c, "observedGeneration", "2"));
    ck_assert_int_eq(ending(c), 0);
    fake_change(c->api, PODS, "x", "web-1", CRASHING);
    fake_eventually(ending(c) == 1);
    fake_eventually(has_event(c, "DiffersFromKubernetes", "Replacing Pod web-0"));
    cluster_free(c);
}
END_TEST

START_TEST(a_pod_that_never_starts_is_replaced_after_a_minute)
{
    struct cluster *c = begin_sets(NAME);
    cluster_add(c, SETS, STATEFULSET(1, "a:1", ROLLING));
    fake_eventually(has_pod(c, "web-0"));
    char created[TIME_TEXT_MAX];
    cleanup_free char *patch = mem_printf("{\"metadata\":{\"creationTimestamp\":\"%s\"}}",
                                          time_format(time_now_seconds() - 58, created));
    fake_change(c->api, PODS, "x", "web-0", patch);
    change(c, IMAGE("a:2"));
    fake_eventually(has_event(c, "DiffersFromKubernetes", "Replacing Pod web-0"));
    cluster_free(c);
}
END_TEST

START_TEST(claims_are_saved_while_a_lower_pod_is_down)
{
    struct cluster *c = begin_sets(NAME);
    cluster_add(
        c, SETS,
        STATEFULSET(2, "a:1",
                    ROLLING CLAIM
                    "\"persistentVolumeClaimRetentionPolicy\":{\"whenScaled\":\"Delete\"},"));
    reaches(c, settled(c, "2"));
    change(c, "{\"spec\":{\"replicas\":1}}");
    fake_eventually(ending(c) == 1);
    fake_change(c->api, PODS, "x", "web-0", CRASHING);
    change(c, "{\"spec\":{\"replicas\":2}}");
    fake_eventually(field_is(c, CLAIMS, "data-web-1", "metadata.ownerReferences", "[]"));
    cluster_free(c);
}
END_TEST

/* The watch of claims brings nothing more until it is made anew. False while there is none. */
static bool silence_claims(struct cluster *c)
{
    bool found = false;
    pthread_mutex_lock(&c->api->lock);
    for (struct fake_stream *s = c->api->streams; s; s = s->next)
        if (strcmp(s->collection, CLAIMS) == 0) {
            *s->collection = '\0';
            found = true;
        }
    pthread_mutex_unlock(&c->api->lock);
    return found;
}

START_TEST(a_claim_goes_with_its_pod_though_the_cache_lacked_it)
{
    struct cluster *c = begin_sets(NAME);
    fake_eventually(silence_claims(c));
    cluster_add(
        c, SETS,
        STATEFULSET(1, "a:1",
                    ROLLING CLAIM
                    "\"persistentVolumeClaimRetentionPolicy\":{\"whenScaled\":\"Delete\"},"));
    reaches(c, is_ready(c, "web-0"));
    change(c, "{\"spec\":{\"replicas\":0}}");
    let_controllers_work();
    fake_break_watches(c->api);
    fake_eventually(ending(c) == 1);
    ck_assert(!field_is(c, CLAIMS, "data-web-0", "metadata.ownerReferences", ""));
    cluster_free(c);
}
END_TEST

START_TEST(pods_must_be_ready_for_long_enough)
{
    struct cluster *c = begin_sets(NAME);
    cluster_add(c, SETS, STATEFULSET(2, "a:1", ROLLING "\"minReadySeconds\":2,"));
    int64_t begun = time_monotonic_ms();
    reaches(c, status_is(c, "readyReplicas", "1"));
    /* Times are whole seconds: the first pod waits for one at least, the second for two more. */
    ck_assert((status_is(c, "availableReplicas", "0") && !has_pod(c, "web-1")) ||
              time_monotonic_ms() - begun >= 1000);
    reaches(c, settled(c, "2"));
    ck_assert_int_ge(time_monotonic_ms() - begun, 2900);
    cluster_free(c);
}
END_TEST

START_TEST(failed_pods_are_replaced_and_orphans_adopted)
{
    struct cluster *c = begin_sets(NAME);
    cluster_add(
        c, PODS,
        "{\"apiVersion\":\"v1\",\"kind\":\"Pod\",\"metadata\":{\"name\":\"web-0\",\"namespace\":\"x\",\"labels\":{\"app\":"
        "\"web\"}},\"spec\":{\"containers\":[{\"image\":\"old\"}]},\"status\":{\"phase\":\"Pending\"}}");
    cluster_add(
        c, PODS,
        "{\"apiVersion\":\"v1\",\"kind\":\"Pod\",\"metadata\":{\"name\":\"other-0\",\"namespace\":\"x\",\"labels\":{\"app\":"
        "\"web\"}},\"spec\":{\"containers\":[{\"image\":\"old\"}]},\"status\":{\"phase\":\"Pending\"}}");
    cluster_add(c, SETS, STATEFULSET(2, "a:1", "\"updateStrategy\":{\"type\":\"OnDelete\"},"));
    reaches(c, settled(c, "2"));
    cleanup_json cJSON *adopted = get_object(c, PODS, "web-0"),
                       *stranger = get_object(c, PODS, "other-0");
    ck_assert_str_eq(json_str(controller_ref(adopted), "name"), "web");
    ck_assert_str_eq(json_map_str(meta_labels(adopted), "statefulset.kubernetes.io/pod-name"),
                     "web-0");
    ck_assert_ptr_null(controller_ref(stranger));
    fake_change(c->api, PODS, "x", "web-0", "{\"status\":{\"phase\":\"Failed\"}}");
    reaches(c, settled(c, "2") && !field_is(c, PODS, "web-0", "metadata.uid", meta_uid(adopted)));
    /* Labels that match no more release it; its name is taken until somebody deletes it. */
    fake_change(c->api, PODS, "x", "web-1", "{\"metadata\":{\"labels\":{\"app\":\"other\"}}}");
    fake_eventually(field_is(c, PODS, "web-1", "metadata.ownerReferences", "[]"));
    let_controllers_work();
    delete_politely(c, PODS, "web-1");
    reaches(c, settled(c, "2"));
    cluster_free(c);
}
END_TEST

START_TEST(claims_go_by_the_retention_policy)
{
    struct cluster *c = begin_sets(NAME ",garbage-collector-controller");
    cluster_add(
        c, SETS,
        STATEFULSET(
            3, "a:1",
            ROLLING CLAIM
            "\"persistentVolumeClaimRetentionPolicy\":{\"whenDeleted\":\"Delete\",\"whenScaled\":\"Delete\"},"));
    reaches(c, settled(c, "3"));
    cleanup_json cJSON *claim = get_object(c, CLAIMS, "data-web-2");
    ck_assert_str_eq(json_str(controller_ref(claim), "kind"), "StatefulSet");
    change(c, "{\"spec\":{\"replicas\":1}}");
    reaches(c, settled(c, "1") && cluster_count(c, CLAIMS, "x") == 1);
    ck_assert(!field_is(c, CLAIMS, "data-web-0", "metadata.uid", ""));
    /* With Retain nobody owns them. */
    change(
        c,
        "{\"spec\":{\"persistentVolumeClaimRetentionPolicy\":{\"whenDeleted\":\"Retain\",\"whenScaled\":\"Retain\"}}}");
    reaches(c, field_is(c, CLAIMS, "data-web-0", "metadata.ownerReferences", "[]"));
    change(c, "{\"spec\":{\"persistentVolumeClaimRetentionPolicy\":{\"whenDeleted\":\"Delete\"}}}");
    reaches(c, !field_is(c, CLAIMS, "data-web-0", "metadata.ownerReferences", "[]"));
    delete_politely(c, SETS, "web");
    reaches(c, cluster_count(c, PODS, "x") == 0 && cluster_count(c, CLAIMS, "x") == 0);
    cluster_free(c);
}
END_TEST

START_TEST(a_size_that_comes_back_in_time_saves_the_claims)
{
    struct cluster *c = begin_sets(NAME);
    cluster_add(
        c, SETS,
        STATEFULSET(2, "a:1",
                    ROLLING CLAIM
                    "\"persistentVolumeClaimRetentionPolicy\":{\"whenScaled\":\"Delete\"},"));
    reaches(c, settled(c, "2"));
    change(c, "{\"spec\":{\"replicas\":1}}");
    fake_eventually(!field_is(c, PODS, "web-1", "metadata.deletionTimestamp", ""));
    cleanup_json cJSON *claim = get_object(c, CLAIMS, "data-web-1");
    ck_assert_str_eq(json_str(controller_ref(claim), "kind"), "Pod");
    change(c, "{\"spec\":{\"replicas\":2}}");
    fake_eventually(field_is(c, CLAIMS, "data-web-1", "metadata.ownerReferences", "[]"));
    reaches(c, settled(c, "2"));
    ck_assert(field_is(c, CLAIMS, "data-web-1", "metadata.uid", meta_uid(claim)));
    cluster_free(c);
}
END_TEST

/* --- whatever happens --- */

enum { MOST = 5 };

/* No claim has ever been another one, and no ordinal has two pods. */
static void check_claims_and_ordinals(struct cluster *c, char *uids[MOST])
{
    int pods[MOST] = {0};
    pthread_mutex_lock(&c->api->lock);
    for (struct fake_object *o = c->api->objects; o; o = o->next) {
        const char *index = json_map_str(meta_labels(o->json), "apps.kubernetes.io/pod-index");
        if (!strcmp(o->collection, PODS) && index)
            ck_assert_int_eq(++pods[atoi(index)], 1);
    }
    for (int i = 0; i < MOST; i++) {
        cleanup_free char *name = mem_printf("data-web-%d", i);
        struct fake_object *o = fake_find(c->api, CLAIMS, "x", name);
        if (!o)
            ck_assert_msg(!uids[i], "%s is lost", name);
        else if (!uids[i])
            uids[i] = mem_strdup(meta_uid(o->json));
        else
            ck_assert_str_eq(uids[i], meta_uid(o->json));
    }
    pthread_mutex_unlock(&c->api->lock);
}

static void do_anything(struct cluster *c, unsigned *seed)
{
    cleanup_free char *pod = mem_printf("web-%d", rand_r(seed) % MOST);
    cleanup_free char *size = mem_printf("{\"spec\":{\"replicas\":%d}}", rand_r(seed) % (MOST + 1));
    cleanup_free char *image =
        mem_printf("{\"spec\":{\"template\":{\"metadata\":{\"annotations\":{\"n\":\"%d\"}}}}}",
                   rand_r(seed) % 4);
    switch (rand_r(seed) % 12) {
    case 0:
        change(c, size);
        break;
    case 1:
        change(c, image);
        break;
    case 2:
        delete_politely(c, PODS, pod);
        break;
    case 3:
        fake_change(c->api, PODS, "x", pod, "{\"status\":{\"phase\":\"Failed\"}}");
        break;
    case 4: /* some requests fail */
        pthread_mutex_lock(&c->api->lock);
        c->api->fail_code = rand_r(seed) % 2 ? 500 : 503;
        c->api->fail_requests = rand_r(seed) % 4;
        pthread_mutex_unlock(&c->api->lock);
        break;
    case 5: /* another leader */
        cluster_stop_manager(c);
        cluster_start(c, NAME, NULL);
        break;
    case 6:
        fake_expire(c->api);
        fake_break_watches(c->api);
        break;
    default:
        kubelet_round(c, 60, seed);
    }
}

START_TEST(no_claim_is_lost_and_no_pod_there_twice_whatever_happens)
{
    for (unsigned n = 1; n <= 8; n++) {
        unsigned seed = getenv("SEED") ? (unsigned)atoi(getenv("SEED")) : n;
        char *uids[MOST] = {0};
        struct cluster *c = begin_sets(NAME);
        cluster_add(c, SETS,
                    n % 2 ? STATEFULSET(3, "a:1", ROLLING CLAIM)
                          : STATEFULSET(3, "a:1", ROLLING CLAIM PARALLEL));
        for (int i = 0; i < 80; i++) {
            do_anything(c, &seed);
            check_claims_and_ordinals(c, uids);
            nanosleep(&(struct timespec){.tv_nsec = rand_r(&seed) % 4 * 1000000L}, NULL);
        }
        change(c, "{\"spec\":{\"replicas\":4}}");
        reaches(c, settled(c, "4") && status_is(c, "updatedReplicas", "4") &&
                       cluster_count(c, PODS, "x") == 4);
        check_claims_and_ordinals(c, uids);
        for (int i = 0; i < MOST; i++)
            free(uids[i]);
        cluster_free(c);
    }
}
END_TEST

START_TEST(every_claim_gets_a_volume_beside_those_of_the_template)
{
    static const char *const wanted[] = {"data", "log", "wal", "config"};
    struct cluster *c = begin_sets(NAME);
    cluster_add(c, SETS,
                "{\"apiVersion\":\"apps/v1\",\"kind\":\"StatefulSet\","
                "\"metadata\":{\"name\":\"web\",\"namespace\":\"x\",\"generation\":1},"
                "\"spec\":{\"replicas\":1,\"selector\":{\"matchLabels\":{\"app\":\"web\"}},"
                "\"volumeClaimTemplates\":[{\"metadata\":{\"name\":\"data\"}},"
                "{\"metadata\":{\"name\":\"log\"}},{\"metadata\":{\"name\":\"wal\"}}],"
                "\"template\":{\"metadata\":{\"labels\":{\"app\":\"web\"}},"
                "\"spec\":{\"volumes\":[{\"name\":\"config\",\"emptyDir\":{}}],"
                "\"containers\":[{\"name\":\"c\",\"image\":\"a:1\"}]}}}}");
    fake_eventually(has_pod(c, "web-0"));
    cleanup_json cJSON *pod = get_object(c, PODS, "web-0");
    const cJSON *volumes = json_path(pod, "spec.volumes");
    ck_assert_int_eq(cJSON_GetArraySize(volumes), ARRAY_LEN(wanted));
    for (int i = 0; i < (int)ARRAY_LEN(wanted); i++)
        ck_assert_str_eq(json_str(cJSON_GetArrayItem(volumes, i), "name"), wanted[i]);
    cluster_free(c);
}
END_TEST

extern int log_verbosity;
int main(void)
{
    log_verbosity = getenv("V") ? atoi(getenv("V")) : 0;
    Suite *s = suite_create("statefulset");
    ADD(s, pods_start_in_order_and_have_an_identity);
    ADD(s, every_claim_gets_a_volume_beside_those_of_the_template);
    ADD(s, pods_end_from_the_highest_and_wait_for_the_sick);
    ADD(s, parallel_pods_start_and_end_at_once);
    ADD(s, ordinals_may_start_anywhere);
    ADD(s, a_new_template_rolls_down_to_the_partition);
    ADD(s, old_revisions_go);
    ADD(s, as_many_as_max_unavailable_are_replaced_at_once);
    ADD(s, on_delete_nothing_is_replaced_unasked);
    ADD(s, a_good_template_mends_a_broken_rollout);
    ADD(s, a_pod_that_is_down_only_in_the_cache_waits_for_its_turn);
    ADD(s, a_broken_rollout_takes_no_pod_of_the_good_template);
    ADD(s, a_revision_is_bad_once_all_its_pods_crash);
    ADD(s, a_pod_that_never_starts_is_replaced_after_a_minute);
    ADD(s, claims_are_saved_while_a_lower_pod_is_down);
    ADD(s, a_claim_goes_with_its_pod_though_the_cache_lacked_it);
    ADD(s, pods_must_be_ready_for_long_enough);
    ADD(s, failed_pods_are_replaced_and_orphans_adopted);
    ADD(s, claims_go_by_the_retention_policy);
    ADD(s, a_size_that_comes_back_in_time_saves_the_claims);
    ADD(s, no_claim_is_lost_and_no_pod_there_twice_whatever_happens);
    return suite_run(s);
}
