/* The whole scheduler against an API inside this process. */
#include <check.h>
#include "scheduler/scheduler.h"
#include "tests/unit/common/fake_api.h"
#include "tests/unit/suite.h"

struct world {
    struct fake_api *api;
    struct kube_client *client;
    struct config *config;
    struct scheduler *scheduler;
};

static void begin(struct world *w)
{
    w->api = fake_api_new();
    w->client = fake_client(w->api);
}

/* What was added before is in the first lists. Later changes of different kinds reach the scheduler in any order. */
static void make_scheduler(struct world *w)
{
    w->config = config_parse(NULL, 0, NULL);
    w->config->queue.backoff_initial_ms = 50;
    w->config->queue.backoff_max_ms = 200;
    w->scheduler = scheduler_new(w->client, w->config);
}

static void start_scheduler(struct world *w)
{
    make_scheduler(w);
    scheduler_run(w->scheduler);
}

static void end(struct world *w)
{
    scheduler_free(w->scheduler);
    config_free(w->config);
    kube_client_free(w->client);
    fake_api_free(w->api);
}

static void add_node(struct world *w, const char *name, const char *cpu)
{
    cleanup_free char *text =
        mem_printf("{\"apiVersion\":\"v1\",\"kind\":\"Node\",\"metadata\":{\"name\":\"%s\",\"labels\":{"
                   "\"kubernetes.io/hostname\":\"%s\"}},\"status\":{\"allocatable\":{\"cpu\":\"%s\","
                   "\"memory\":\"8Gi\",\"pods\":\"110\"}}}",
                   name, name, cpu);
    fake_add(w->api, "v1/nodes", text);
}

static void add_pod(struct world *w, const char *name, const char *cpu, const char *more)
{
    cleanup_free char *text = mem_printf(
        "{\"apiVersion\":\"v1\",\"kind\":\"Pod\",\"metadata\":{\"name\":\"%s\",\"namespace\":\"default\","
        "\"labels\":{\"app\":\"web\"}},\"spec\":{\"schedulerName\":\"default-scheduler\",\"containers\":[{"
        "\"name\":\"c\",\"resources\":{\"requests\":{\"cpu\":\"%s\"}}}]%s%s}}",
        name, cpu, *more ? "," : "", more);
    fake_add(w->api, "v1/pods", text);
}

static bool is_on(struct world *w, const char *pod, const char *node)
{
    cleanup_free char *got = fake_field(w->api, "v1/pods", "default", pod, "spec.nodeName");
    return node ? !strcmp(got, node) : *got != 0;
}

/* Is there an event for the pod with this reason and message? */
static bool has_event(struct world *w, const char *pod, const char *reason, const char *message)
{
    bool found = false;
    pthread_mutex_lock(&w->api->lock);
    for (struct fake_object *o = w->api->objects; o; o = o->next)
        found = found || (!strcmp(o->collection, "v1/events") &&
                          !strcmp(json_str_or(o->json, "involvedObject.name", ""), pod) &&
                          !strcmp(json_str_or(o->json, "reason", ""), reason) &&
                          !strcmp(json_str_or(o->json, "message", ""), message));
    pthread_mutex_unlock(&w->api->lock);
    return found;
}

static bool is_unscheduled(struct world *w, const char *pod, const char *reason,
                           const char *message)
{
    cleanup_free char *text = fake_field(w->api, "v1/pods", "default", pod, "status.conditions");
    return strstr(text, "\"PodScheduled\"") && strstr(text, "\"False\"") && strstr(text, reason) &&
           strstr(text, message);
}

START_TEST(binds)
{
    struct world w;
    begin(&w);
    add_node(&w, "n1", "4");
    add_pod(&w, "before", "1", "");
    start_scheduler(&w);
    fake_eventually(is_on(&w, "before", "n1"));
    add_pod(&w, "after", "1", "");
    fake_eventually(is_on(&w, "after", "n1"));
    fake_eventually(has_event(&w, "after", "Scheduled", "Successfully assigned default/after to n1"));
    end(&w);
}
END_TEST

START_TEST(not_before_it_leads)
{
    struct world w;
    begin(&w);
    add_node(&w, "n1", "4");
    add_pod(&w, "a", "1", "");
    make_scheduler(&w);
    fake_eventually(scheduler_synced(w.scheduler));
    nanosleep(&(struct timespec){.tv_nsec = 100000000}, NULL);
    ck_assert(!is_on(&w, "a", NULL));
    scheduler_run(w.scheduler);
    fake_eventually(is_on(&w, "a", "n1"));
    end(&w);
}
END_TEST

START_TEST(unschedulable_then_a_node_comes)
{
    struct world w;
    begin(&w);
    start_scheduler(&w);
    add_pod(&w, "a", "2", "");
    fake_eventually(
        is_unscheduled(&w, "a", "Unschedulable", "no nodes available to schedule pods"));
    fake_eventually(has_event(&w, "a", "FailedScheduling", "no nodes available to schedule pods"));
    add_node(&w, "small", "1");
    const char *message = "0/1 nodes are available: 1 Insufficient cpu. preemption: 0/1 nodes are available: "
                          "1 Preemption is not "
                          "helpful for scheduling.";
    fake_eventually(is_unscheduled(&w, "a", "Unschedulable", message));
    fake_eventually(has_event(&w, "a", "FailedScheduling", message));
    add_node(&w, "big", "4");
    fake_eventually(is_on(&w, "a", "big"));
    end(&w);
}
END_TEST

START_TEST(room_is_made_by_deletion_and_by_change)
{
    struct world w;
    begin(&w);
    add_node(&w, "n1", "1");
    start_scheduler(&w);
    add_pod(&w, "a", "1", "");
    fake_eventually(is_on(&w, "a", "n1"));
    add_pod(&w, "b", "1", "");
    fake_eventually(is_unscheduled(&w, "b", "Unschedulable", "Insufficient cpu"));
    fake_delete(w.api, "v1/pods", "default", "a");
    fake_eventually(is_on(&w, "b", "n1"));
    add_pod(&w, "c", "1", "");
    fake_eventually(is_unscheduled(&w, "c", "Unschedulable", "Insufficient cpu"));
    /* A finished pod holds nothing. */
    fake_change(w.api, "v1/pods", "default", "b", "{\"status\":{\"phase\":\"Succeeded\"}}");
    fake_eventually(is_on(&w, "c", "n1"));
    add_pod(&w, "d", "1", "\"nodeSelector\":{\"disk\":\"ssd\"}");
    fake_eventually(is_unscheduled(&w, "d", "Unschedulable", "affinity/selector"));
    fake_change(
        w.api, "v1/nodes", "", "n1",
        "{\"metadata\":{\"labels\":{\"disk\":\"ssd\"}},\"status\":{\"allocatable\":{\"cpu\":\"2\"}}}");
    fake_eventually(is_on(&w, "d", "n1"));
    end(&w);
}
END_TEST

START_TEST(leaves_others_alone)
{
    struct world w;
    begin(&w);
    add_node(&w, "n1", "4");
    start_scheduler(&w);
    fake_add(w.api, "v1/pods",
             "{\"metadata\":{\"name\":\"other\",\"namespace\":\"default\"},\"spec\":{\"schedulerName\":"
             "\"mine\"}}");
    add_pod(&w, "gated", "1", "\"schedulingGates\":[{\"name\":\"g\"}]");
    fake_add(w.api, "v1/pods",
             "{\"metadata\":{\"name\":\"leaving\",\"namespace\":\"default\",\"deletionTimestamp\":"
             "\"2026-01-01T00:00:00Z\"},\"spec\":{}}");
    add_pod(&w, "a", "1", "");
    fake_eventually(is_on(&w, "a", "n1"));
    nanosleep(&(struct timespec){.tv_nsec = 50000000}, NULL);
    ck_assert(!is_on(&w, "other", NULL));
    ck_assert(!is_on(&w, "gated", NULL));
    ck_assert(!is_on(&w, "leaving", NULL));
    fake_change(w.api, "v1/pods", "default", "gated", "{\"spec\":{\"schedulingGates\":null}}");
    fake_eventually(is_on(&w, "gated", "n1"));
    end(&w);
}
END_TEST

START_TEST(failed_bindings_are_tried_again)
{
    struct world w;
    begin(&w);
    add_node(&w, "n1", "1");
    start_scheduler(&w);
    fake_eventually(scheduler_synced(w.scheduler));
    pthread_mutex_lock(&w.api->lock);
    w.api->refuse_writes = true;
    pthread_mutex_unlock(&w.api->lock);
    add_pod(&w, "a", "1", "");
    fake_eventually(fake_counter(w.api, &w.api->lists) >= 5);
    nanosleep(&(struct timespec){.tv_nsec = 200000000}, NULL);
    ck_assert(!is_on(&w, "a", NULL));
    pthread_mutex_lock(&w.api->lock);
    w.api->refuse_writes = false;
    pthread_mutex_unlock(&w.api->lock);
    fake_eventually(is_on(&w, "a", "n1"));
    end(&w);
}
END_TEST

START_TEST(spreads_replicas_over_hosts)
{
    struct world w;
    begin(&w);
    fake_add(w.api, "v1/services",
             "{\"metadata\":{\"name\":\"web\",\"namespace\":\"default\"},\"spec\":{\"selector\":{\"app\":"
             "\"web\"}}}");
    add_node(&w, "n1", "16");
    add_node(&w, "n2", "8");
    start_scheduler(&w);
    for (int i = 0; i < 6; i++) {
        char name[32];
        snprintf(name, sizeof(name), "p%d", i);
        add_pod(&w, name, "100m", "");
        fake_eventually(is_on(&w, name, NULL));
    }
    int on_first = 0;
    for (int i = 0; i < 6; i++) {
        char name[32];
        snprintf(name, sizeof(name), "p%d", i);
        on_first += is_on(&w, name, "n1");
    }
    ck_assert_int_eq(on_first, 3);
    end(&w);
}
END_TEST

START_TEST(never_overcommits)
{
    struct world w;
    begin(&w);
    add_node(&w, "n1", "2");
    add_node(&w, "n2", "2");
    start_scheduler(&w);
    for (int i = 0; i < 30; i++) {
        char name[32];
        snprintf(name, sizeof(name), "p%d", i);
        add_pod(&w, name, "100m", "");
    }
    for (int i = 0; i < 20; i++) {
        char name[32];
        snprintf(name, sizeof(name), "q%d", i);
        add_pod(&w, name, "100m", "");
    }
    int placed = 0, waiting = 0;
    int64_t until = time_monotonic_ms() + FAKE_PATIENCE_MS;
    do {
        nanosleep(&(struct timespec){.tv_nsec = 2000000}, NULL);
        placed = waiting = 0;
        for (int i = 0; i < 50; i++) {
            char name[32];
            snprintf(name, sizeof(name), "%c%d", i < 30 ? 'p' : 'q', i < 30 ? i : i - 30);
            placed += is_on(&w, name, NULL);
            waiting += is_unscheduled(&w, name, "Unschedulable", "2 Insufficient cpu");
        }
    } while ((placed < 40 || waiting < 10) && time_monotonic_ms() < until);
    ck_assert_int_eq(placed, 40);
    ck_assert_int_eq(waiting, 10);
    end(&w);
}
END_TEST

START_TEST(preempts)
{
    struct world w;
    begin(&w);
    add_node(&w, "n1", "1");
    start_scheduler(&w);
    add_pod(&w, "low", "1", "\"priority\":1");
    fake_eventually(is_on(&w, "low", "n1"));
    add_pod(&w, "vip", "1", "\"priority\":1000");
    fake_eventually(is_on(&w, "vip", "n1"));
    cleanup_free char *gone = fake_field(w.api, "v1/pods", "default", "low", "metadata.name");
    ck_assert_str_eq(gone, "");
    fake_eventually(has_event(&w, "vip", "FailedScheduling",
                              "0/1 nodes are available: 1 Insufficient cpu. preemption: found a potential "
                              "placement for pod on node n1, preempting 1 victims"));
    end(&w);
}
END_TEST

/* Of two pods, the more important one goes, as a budget protects the other. */
START_TEST(preemption_minds_budgets)
{
    struct world w;
    begin(&w);
    add_node(&w, "n1", "1");
    fake_add(w.api, "policy/v1/poddisruptionbudgets",
             "{\"metadata\":{\"name\":\"b\",\"namespace\":\"default\"},\"spec\":{\"selector\":{\"matchLabels\":{\"app\":"
             "\"db\"}}},\"status\":{\"disruptionsAllowed\":0}}");
    fake_add(w.api, "v1/pods",
             "{\"metadata\":{\"name\":\"db\",\"namespace\":\"default\",\"labels\":{\"app\":\"db\"}},\"spec\":{\"nodeName\":\"n1\","
             "\"priority\":1,\"containers\":[{\"name\":\"c\",\"resources\":{\"requests\":{\"cpu\":\"500m\"}}}]}}");
    start_scheduler(&w);
    add_pod(&w, "web", "500m", "\"priority\":2");
    fake_eventually(is_on(&w, "web", "n1"));
    add_pod(&w, "vip", "500m", "\"priority\":1000");
    fake_eventually(is_on(&w, "vip", "n1"));
    ck_assert(is_on(&w, "db", "n1"));
    end(&w);
}
END_TEST

/* A PersistentVolume of a driver and the claim that is bound to it. */
static void add_volume(struct world *w, const char *name)
{
    cleanup_free char *volume =
        mem_printf("{\"metadata\":{\"name\":\"%s\"},\"spec\":{\"csi\":{\"driver\":\"d\",\"volumeHandle\":\"%s\"}}}", name,
                   name);
    cleanup_free char *claim = mem_printf(
        "{\"metadata\":{\"name\":\"%s\",\"namespace\":\"default\",\"annotations\":{\"pv.kubernetes.io/bind-completed\":"
        "\"yes\"}},\"spec\":{\"volumeName\":\"%s\"},\"status\":{\"phase\":\"Bound\"}}",
        name, name);
    fake_add(w->api, "v1/persistentvolumes", volume);
    fake_add(w->api, "v1/persistentvolumeclaims", claim);
}

START_TEST(volumes_have_limits)
{
    static const char *const names[] = {"a", "b", "c"};
    struct world w;
    begin(&w);
    add_node(&w, "n1", "4");
    fake_add(w.api, "storage.k8s.io/v1/csinodes",
             "{\"metadata\":{\"name\":\"n1\"},\"spec\":{\"drivers\":[{\"name\":\"other\",\"allocatable\":{\"count\":0}},"
             "{\"name\":\"d\",\"allocatable\":{\"count\":2}}]}}");
    for (size_t i = 0; i < ARRAY_LEN(names); i++)
        add_volume(&w, names[i]);
    fake_add(w.api, "storage.k8s.io/v1/volumeattachments",
             "{\"metadata\":{\"name\":\"va\"},\"spec\":{\"attacher\":\"d\",\"nodeName\":\"n1\",\"source\":{"
             "\"persistentVolumeName\":\"a\"}}}");
    start_scheduler(&w);
#define USES(claim) "\"volumes\":[{\"name\":\"v\",\"persistentVolumeClaim\":{\"claimName\":\"" claim "\"}}]"
    add_pod(&w, "a", "100m", USES("a"));
    add_pod(&w, "b", "100m", USES("b"));
    fake_eventually(is_on(&w, "a", "n1") && is_on(&w, "b", "n1"));
    add_pod(&w, "shares-b", "100m", USES("b")); /* a volume counts once */
    add_pod(&w, "none", "100m", "");
    fake_eventually(is_on(&w, "shares-b", "n1") && is_on(&w, "none", "n1"));
    add_pod(&w, "c", "100m", USES("c"));
    fake_eventually(is_unscheduled(&w, "c", "Unschedulable",
                                   "0/1 nodes are available: 1 node(s) exceed max volume count."));
    /* A volume that is still attached takes up the room of the pod that goes. */
    fake_delete(w.api, "v1/pods", "default", "a");
    add_pod(&w, "later", "100m", "");
    fake_eventually(is_on(&w, "later", "n1"));
    ck_assert(!is_on(&w, "c", "n1"));
    fake_delete(w.api, "storage.k8s.io/v1/volumeattachments", "", "va");
    fake_eventually(is_on(&w, "c", "n1"));
    end(&w);
}
END_TEST

START_TEST(volumes_stay_in_their_zone)
{
    struct world w;
    begin(&w);
    add_volume(&w, "a");
    fake_change(w.api, "v1/persistentvolumes", "", "a",
                "{\"metadata\":{\"labels\":{\"topology.kubernetes.io/zone\":\"east__west\"}}}");
    add_node(&w, "n1", "4");
    fake_change(w.api, "v1/nodes", "", "n1",
                "{\"metadata\":{\"labels\":{\"topology.kubernetes.io/zone\":\"north\"}}}");
    start_scheduler(&w);
    add_pod(&w, "a", "100m", USES("a"));
    fake_eventually(
        is_unscheduled(&w, "a", "Unschedulable",
                       "0/1 nodes are available: 1 node(s) had no available volume zone."));
    fake_change(w.api, "v1/nodes", "", "n1",
                "{\"metadata\":{\"labels\":{\"topology.kubernetes.io/zone\":\"west\"}}}");
    fake_eventually(is_on(&w, "a", "n1"));
    end(&w);
}
END_TEST

START_TEST(an_exclusive_claim_has_one_pod)
{
    struct world w;
    begin(&w);
    add_node(&w, "n1", "4");
    add_volume(&w, "own");
    add_volume(&w, "shared");
    fake_change(w.api, "v1/persistentvolumeclaims", "default", "own", "{\"spec\":{\"accessModes\":[\"ReadWriteOncePod\"]}}");
    start_scheduler(&w);
    add_pod(&w, "bystander", "100m", "\"priority\":1," USES("shared"));
    add_pod(&w, "first", "100m", "\"priority\":2," USES("own"));
    fake_eventually(is_on(&w, "bystander", "n1") && is_on(&w, "first", "n1"));
    add_pod(&w, "second", "100m", "\"priority\":2," USES("own"));
    fake_eventually(is_unscheduled(&w, "second", "Unschedulable", "ReadWriteOncePod access mode already in-use"));
    add_pod(&w, "vip", "100m", "\"priority\":1000," USES("own"));
    fake_eventually(is_on(&w, "vip", "n1"));
    ck_assert(!is_on(&w, "first", NULL) && !is_on(&w, "second", NULL) && is_on(&w, "bystander", "n1"));
    fake_delete(w.api, "v1/pods", "default", "vip");
    fake_eventually(is_on(&w, "second", "n1"));
    end(&w);
}
END_TEST

START_TEST(a_failed_preemption_is_repeated)
{
    struct world w;
    begin(&w);
    add_node(&w, "n1", "1");
    add_pod(&w, "low", "1", "\"priority\":1,\"nodeName\":\"n1\"");
    add_pod(&w, "vip", "1", "\"priority\":1000");
    w.api->refuse_writes = true;
    start_scheduler(&w);
    fake_eventually(w.api->refused_deletions > 0);
    pthread_mutex_lock(&w.api->lock);
    w.api->refuse_writes = false;
    pthread_mutex_unlock(&w.api->lock);
    fake_eventually(is_on(&w, "vip", "n1"));
    ck_assert(!is_on(&w, "low", NULL));
    end(&w);
}
END_TEST

static bool has_selected_node(struct world *w, const char *claim)
{
    cleanup_free char *text = fake_field(w->api, "v1/persistentvolumeclaims", "default", claim, "metadata.annotations");
    return strstr(text, "selected-node") != NULL;
}

START_TEST(a_victim_that_waits_for_its_claim_is_queued_again)
{
    struct world w;
    begin(&w);
    add_node(&w, "n1", "1");
    fake_add(w.api, "storage.k8s.io/v1/storageclasses",
             "{\"metadata\":{\"name\":\"late\"},\"provisioner\":\"p.example\",\"volumeBindingMode\":\"WaitForFirstConsumer\"}");
    fake_add(w.api, "v1/persistentvolumeclaims",
             "{\"metadata\":{\"name\":\"c\",\"namespace\":\"default\"},\"spec\":{\"storageClassName\":\"late\"}}");
    add_pod(&w, "low", "1", "\"priority\":1," USES("c"));
    start_scheduler(&w);
    fake_eventually(has_selected_node(&w, "c"));
    add_pod(&w, "vip", "1", "\"priority\":1000");
    fake_eventually(is_on(&w, "vip", "n1"));
    fake_eventually(is_unscheduled(&w, "low", "Unschedulable", "Insufficient cpu"));
    end(&w);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("scheduler");
    TCase *t = tcase_create("scheduler");
    tcase_set_timeout(t, 60);
    tcase_add_test(t, binds);
    tcase_add_test(t, not_before_it_leads);
    tcase_add_test(t, unschedulable_then_a_node_comes);
    tcase_add_test(t, room_is_made_by_deletion_and_by_change);
    tcase_add_test(t, leaves_others_alone);
    tcase_add_test(t, failed_bindings_are_tried_again);
    tcase_add_test(t, spreads_replicas_over_hosts);
    tcase_add_test(t, never_overcommits);
    tcase_add_test(t, preempts);
    tcase_add_test(t, a_failed_preemption_is_repeated);
    tcase_add_test(t, a_victim_that_waits_for_its_claim_is_queued_again);
    tcase_add_test(t, preemption_minds_budgets);
    tcase_add_test(t, volumes_have_limits);
    tcase_add_test(t, an_exclusive_claim_has_one_pod);
    tcase_add_test(t, volumes_stay_in_their_zone);
    suite_add_tcase(s, t);
    return suite_run(s);
}
