/* The DaemonSet controller against an API inside the test's process. */
#include <check.h>
#include <stdlib.h>
#include <string.h>
#include "controller-manager/workloads/daemonset/backoff.h"
#include "controller-manager/workloads/daemonset/pod.h"
#include "tests/unit/controller-manager/sets.h"

#define SETS "apps/v1/daemonsets"
#define PODS "v1/pods"
#define NAME "daemonset-controller"

#define DAEMONSET(image, strategy)                                                                                             \
    "{\"apiVersion\":\"apps/v1\",\"kind\":\"DaemonSet\",\"metadata\":{\"name\":\"log\",\"namespace\":\"x\",\"generation\":1}," \
    "\"spec\":{\"updateStrategy\":" strategy                                                                                   \
    ",\"revisionHistoryLimit\":2,\"selector\":{\"matchLabels\":{\"app\":\"web\"}},"                                            \
    "\"template\":" POD_TEMPLATE(image) "}}"
#define ONE_BY_ONE                                                                                 \
    "{\"type\":\"RollingUpdate\",\"rollingUpdate\":{\"maxUnavailable\":1,\"maxSurge\":0}}"
#define SURGE        "{\"type\":\"RollingUpdate\",\"rollingUpdate\":{\"maxUnavailable\":0,\"maxSurge\":1}}"
#define ON_DELETE    "{\"type\":\"OnDelete\"}"
#define IMAGE(image) "{\"spec\":{\"template\":" POD_TEMPLATE(image) "}}"

static void add_node(struct cluster *c, const char *name, const char *taints)
{
    cleanup_free char *text = mem_printf(
        "{\"apiVersion\":\"v1\",\"kind\":\"Node\",\"metadata\":{\"name\":\"%s\",\"labels\":{\"host\":"
        "\"%s\"}},\"spec\":{\"taints\":%s}}",
        name, name, taints);
    cluster_add(c, "v1/nodes", text);
}

static struct cluster *begin_nodes(int count)
{
    struct cluster *c = begin_sets(NAME);
    for (int i = 1; i <= count; i++) {
        cleanup_free char *name = mem_printf("n%d", i);
        add_node(c, name, "[]");
    }
    return c;
}

static void change(struct cluster *c, const char *patch)
{
    cleanup_free char *generation = fake_field(c->api, SETS, "x", "log", "metadata.generation");
    cleanup_free char *next =
        mem_printf("{\"metadata\":{\"generation\":%lld}}", atoll(generation) + 1);
    fake_change(c->api, SETS, "x", "log", patch);
    fake_change(c->api, SETS, "x", "log", next);
}

static bool status_is(struct cluster *c, const char *field, const char *want)
{
    cleanup_free char *path = mem_printf("status.%s", field);
    return field_is(c, SETS, "log", path, want);
}

/* Has the controller seen the newest spec, and are so many pods of its template available? */
static bool settled(struct cluster *c, const char *count)
{
    cleanup_free char *generation = fake_field(c->api, SETS, "x", "log", "metadata.generation");
    return status_is(c, "observedGeneration", generation) &&
           status_is(c, "desiredNumberScheduled", count) &&
           status_is(c, "numberAvailable", count) &&
           status_is(c, "updatedNumberScheduled", count) &&
           cluster_count(c, PODS, "x") == atoi(count);
}

struct counted {
    int all, ending, ready;
};

/* Pods for a node (NULL: all) with an image (NULL: any). */
static struct counted pods_of(struct cluster *c, const char *node, const char *image)
{
    struct counted n = {0};
    pthread_mutex_lock(&c->api->lock);
    for (struct fake_object *o = c->api->objects; o; o = o->next) {
        const cJSON *containers = json_path(o->json, "spec.containers");
        if (strcmp(o->collection, PODS) != 0 ||
            (node && strcmp(daemon_pod_node(o->json), node) != 0) ||
            (image && strcmp(json_str_or(containers->child, "image", ""), image) != 0))
            continue;
        n.all++;
        n.ending += meta_deleting(o->json);
        n.ready += pod_ready(o->json);
    }
    pthread_mutex_unlock(&c->api->lock);
    return n;
}

START_TEST(daemons_stay_on_unreachable_nodes_for_ever)
{
    static const char text[] =
        "{\"spec\":{\"template\":{\"spec\":{\"tolerations\":[{\"key\":\"node.kubernetes.io/"
        "unreachable\",\"operator\":\"Exists\",\"effect\":\"NoExecute\",\"tolerationSeconds\":30}]}}}}";
    cleanup_json cJSON *set = json_parse(text, strlen(text), NULL);
    cleanup_json cJSON *spec = daemon_pod_spec(set);
    const cJSON *tolerations = json_get(spec, "tolerations");
    ck_assert_int_eq(cJSON_GetArraySize(tolerations), 6);
    ck_assert_ptr_null(json_get(tolerations->child, "tolerationSeconds"));
}
END_TEST

START_TEST(each_node_gets_one_pod)
{
    struct cluster *c = begin_nodes(3);
    cluster_add(c, SETS, DAEMONSET("a:1", ONE_BY_ONE));
    fake_change(
        c->api, SETS, "x", "log",
        "{\"metadata\":{\"annotations\":{\"deprecated.daemonset.template.generation\":\"1\"}}}");
    reaches(c, settled(c, "3"));
    for (int i = 1; i <= 3; i++) {
        cleanup_free char *node = mem_printf("n%d", i);
        ck_assert_int_eq(pods_of(c, node, NULL).all, 1);
    }
    cleanup_free char *status = fake_field(c->api, SETS, "x", "log", "status");
    ck_assert_str_eq(
        status,
        "{\"currentNumberScheduled\":3,\"numberMisscheduled\":0,\"desiredNumberScheduled\":3,\"numberReady\":3,"
        "\"observedGeneration\":1,\"updatedNumberScheduled\":3,\"numberAvailable\":3}");
    cleanup_json cJSON *pod = cluster_find(c, PODS, NULL, NULL),
                       *revision = cluster_find(c, "apps/v1/controllerrevisions", NULL, NULL);
    ck_assert_str_eq(json_map_str(meta_labels(pod), DAEMON_HASH_LABEL),
                     json_map_str(meta_labels(revision), DAEMON_HASH_LABEL));
    ck_assert_int_eq(strncmp(meta_name(pod), "log-", 4), 0);
    const struct taint cordoned = {"node.kubernetes.io/unschedulable", "", "NoSchedule", NULL};
    ck_assert(taint_tolerated(json_path(pod, "spec.tolerations"), &cordoned));
    fake_eventually(has_event(c, "SuccessfulCreate", "Created pod: log-"));
    /* Nodes come and go. */
    add_node(c, "n4", "[]");
    reaches(c, settled(c, "4"));
    cleanup_free char *name = mem_strdup(meta_name(pod));
    delete_politely(c, PODS, name);
    reaches(c, settled(c, "4") && field_is(c, PODS, name, "metadata.name", ""));
    cluster_free(c);
}
END_TEST

START_TEST(only_nodes_that_fit)
{
    struct cluster *c = begin_nodes(2);
    add_node(c, "cordoned",
             "[{\"key\":\"node.kubernetes.io/unschedulable\",\"effect\":\"NoSchedule\"}]");
    add_node(c, "kept", "[{\"key\":\"mine\",\"effect\":\"NoSchedule\"}]");
    cluster_add(c, SETS, DAEMONSET("a:1", ONE_BY_ONE));
    reaches(c, settled(c, "3"));
    ck_assert_int_eq(pods_of(c, "kept", NULL).all, 0);
    /* A new NoSchedule taint lets it stay, NoExecute does not. */
    fake_change(c->api, "v1/nodes", "", "n1",
                "{\"spec\":{\"taints\":[{\"key\":\"mine\",\"effect\":\"NoSchedule\"}]}}");
    cluster_wait_seen(c, "nodes");
    change(c, "{}");
    fake_eventually(status_is(c, "numberMisscheduled", "1") &&
                    status_is(c, "desiredNumberScheduled", "2"));
    ck_assert_int_eq(pods_of(c, "n1", NULL).all, 1);
    fake_change(c->api, "v1/nodes", "", "n1",
                "{\"spec\":{\"taints\":[{\"key\":\"mine\",\"effect\":\"NoExecute\"}]}}");
    reaches(c, pods_of(c, "n1", NULL).all == 0);
    change(c, "{\"spec\":{\"template\":{\"spec\":{\"nodeSelector\":{\"host\":\"n2\"}}}}}");
    reaches(c, settled(c, "1"));
    ck_assert_int_eq(pods_of(c, "n2", NULL).all, 1);
    cluster_free(c);
}
END_TEST

START_TEST(a_rollout_keeps_within_max_unavailable)
{
    struct cluster *c = begin_nodes(4);
    cluster_add(c, SETS, DAEMONSET("a:1", ONE_BY_ONE));
    reaches(c, settled(c, "4"));
    change(c, IMAGE("broken"));
    fake_eventually(pods_of(c, NULL, NULL).ending == 1);
    let_controllers_work();
    ck_assert_int_eq(pods_of(c, NULL, NULL).ending, 1);
    reaches(c, pods_of(c, NULL, "broken").all == 1 && pods_of(c, NULL, "a:1").all == 3);
    let_controllers_work();
    ck_assert_int_eq(pods_of(c, NULL, "a:1").ready, 3);
    /* What is broken is replaced first, and costs nothing. */
    change(
        c,
        "{\"spec\":{\"updateStrategy\":{\"rollingUpdate\":{\"maxUnavailable\":\"50%\"}},\"template\":" POD_TEMPLATE(
            "a:2") "}}");
    reaches(c, settled(c, "4") && pods_of(c, NULL, "a:2").all == 4);
    /* Back to the first template: its revision has the greatest number again. */
    change(c, IMAGE("a:1"));
    reaches(c, settled(c, "4") && pods_of(c, NULL, "a:1").all == 4);
    ck_assert_int_eq(cluster_count(c, "apps/v1/controllerrevisions", "x"), 3);
    change(c, IMAGE("a:5"));
    reaches(c, settled(c, "4") && pods_of(c, NULL, "a:5").all == 4);
    fake_eventually(cluster_count(c, "apps/v1/controllerrevisions", "x") ==
                    3); /* the present one and two others */
    cluster_free(c);
}
END_TEST

START_TEST(a_rollout_with_surge_leaves_no_node_without)
{
    struct cluster *c = begin_nodes(3);
    cluster_add(c, SETS, DAEMONSET("a:1", SURGE));
    reaches(c, settled(c, "3"));
    change(c, IMAGE("broken"));
    reaches(c, pods_of(c, NULL, "broken").all == 1);
    let_controllers_work();
    ck_assert(pods_of(c, NULL, "broken").all == 1 && pods_of(c, NULL, "a:1").ready == 3 &&
              pods_of(c, NULL, "a:1").ending == 0);
    change(c, IMAGE("a:2"));
    int64_t until = time_monotonic_ms() + FAKE_PATIENCE_MS;
    while (!(settled(c, "3") && pods_of(c, NULL, "a:2").all == 3) && time_monotonic_ms() < until) {
        kubelet_round(c, 100, NULL);
        for (int i = 1; i <= 3; i++) {
            cleanup_free char *node = mem_printf("n%d", i);
            ck_assert_int_ge(pods_of(c, node, NULL).ready, 1);
        }
        nanosleep(&(struct timespec){.tv_nsec = 2000000}, NULL);
    }
    ck_assert(settled(c, "3"));
    cluster_free(c);
}
END_TEST

START_TEST(on_delete_nothing_is_replaced_unasked)
{
    struct cluster *c = begin_nodes(2);
    cluster_add(c, SETS, DAEMONSET("a:1", ON_DELETE));
    reaches(c, settled(c, "2"));
    change(c, IMAGE("a:2"));
    fake_eventually(status_is(c, "updatedNumberScheduled", ""));
    let_controllers_work();
    ck_assert_int_eq(pods_of(c, NULL, "a:1").all, 2);
    cleanup_json cJSON *pod = cluster_find(c, PODS, NULL, NULL);
    delete_politely(c, PODS, meta_name(pod));
    reaches(c, pods_of(c, NULL, "a:2").ready == 1 && pods_of(c, NULL, "a:1").ready == 1);
    cluster_free(c);
}
END_TEST

START_TEST(failed_pods_are_replaced_more_and_more_slowly)
{
    struct cluster *c = begin_nodes(1);
    cluster_add(c, SETS, DAEMONSET("a:1", ONE_BY_ONE));
    reaches(c, settled(c, "1"));
    int64_t begun = time_monotonic_ms();
    for (int i = 0; i < 2; i++) {
        cleanup_json cJSON *pod = cluster_find(c, PODS, NULL, NULL);
        fake_change(c->api, PODS, "x", meta_name(pod), "{\"status\":{\"phase\":\"Failed\"}}");
        reaches(c, settled(c, "1") && field_is(c, PODS, meta_name(pod), "metadata.name", ""));
    }
    ck_assert_int_ge(time_monotonic_ms() - begun, 990);
    fake_eventually(has_event(c, "FailedDaemonPod", "on node n1, will try to kill it"));
    cluster_free(c);
}
END_TEST

START_TEST(failures_are_forgotten)
{
    enum { HALF_AN_HOUR = 30 * 60 * 1000 };
    struct daemon_backoff *b = daemon_backoff_new();
    int64_t now = 1000000, wait = 1000;
    ck_assert_int_eq(daemon_backoff_left(b, "a", now), 0);
    for (int i = 0; i < 12; i++) {
        ck_assert_int_eq(daemon_backoff_left(b, "a", now), wait);
        now += wait;
        ck_assert_int_eq(daemon_backoff_left(b, "a", now), 0);
        wait = wait * 2 < HALF_AN_HOUR / 2 ? wait * 2 : HALF_AN_HOUR / 2;
    }
    ck_assert_int_eq(daemon_backoff_left(b, "b", now), 0);
    now += HALF_AN_HOUR;
    ck_assert_int_eq(daemon_backoff_left(b, "a", now), 0);
    ck_assert_int_eq(daemon_backoff_left(b, "a", now), 1000);
    daemon_backoff_free(b);
}
END_TEST

/* --- whatever happens --- */

enum { NODES = 5 };

static void do_anything(struct cluster *c, unsigned *seed)
{
    cleanup_free char *node = mem_printf("n%d", 1 + rand_r(seed) % NODES);
    cleanup_free char *template =
        mem_printf("{\"spec\":{\"template\":{\"metadata\":{\"annotations\":{\"n\":\"%d\"}}}}}",
                   rand_r(seed) % 4);
    cleanup_json cJSON *pod = cluster_find(c, PODS, NULL, NULL);
    switch (rand_r(seed) % 12) {
    case 0:
        change(c, template);
        break;
    case 1:
        fake_change(c->api, "v1/nodes", "", node,
                    "{\"spec\":{\"taints\":[{\"key\":\"mine\",\"effect\":\"NoExecute\"}]}}");
        break;
    case 2:
        fake_change(c->api, "v1/nodes", "", node, "{\"spec\":{\"taints\":[]}}");
        break;
    case 3:
        if (pod)
            delete_politely(c, PODS, meta_name(pod));
        break;
    case 4:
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

START_TEST(never_two_pods_on_a_node_whatever_happens)
{
    for (unsigned n = 1; n <= 8; n++) {
        unsigned seed = getenv("SEED") ? (unsigned)atoi(getenv("SEED")) : n;
        struct cluster *c = begin_nodes(NODES);
        cluster_add(c, SETS, n % 2 ? DAEMONSET("a:1", ONE_BY_ONE) : DAEMONSET("a:1", SURGE));
        for (int i = 0; i < 80; i++) {
            do_anything(c, &seed);
            for (int k = 1; k <= NODES; k++) {
                cleanup_free char *node = mem_printf("n%d", k);
                struct counted pods = pods_of(c, node, NULL);
                ck_assert_int_le(pods.all - pods.ending, n % 2 ? 1 : 2);
                ck_assert(n % 2 == 0 || pods.all <= 1);
            }
            nanosleep(&(struct timespec){.tv_nsec = rand_r(&seed) % 4 * 1000000L}, NULL);
        }
        for (int k = 1; k <= NODES; k++) {
            cleanup_free char *node = mem_printf("n%d", k);
            fake_change(c->api, "v1/nodes", "", node, "{\"spec\":{\"taints\":[]}}");
        }
        reaches(c, settled(c, "5"));
        cluster_free(c);
    }
}
END_TEST

extern int log_verbosity;
int main(void)
{
    log_verbosity = getenv("V") ? atoi(getenv("V")) : 0;
    Suite *s = suite_create("daemonset");
    ADD(s, daemons_stay_on_unreachable_nodes_for_ever);
    ADD(s, each_node_gets_one_pod);
    ADD(s, only_nodes_that_fit);
    ADD(s, a_rollout_keeps_within_max_unavailable);
    ADD(s, a_rollout_with_surge_leaves_no_node_without);
    ADD(s, on_delete_nothing_is_replaced_unasked);
    ADD(s, failed_pods_are_replaced_more_and_more_slowly);
    ADD(s, failures_are_forgotten);
    ADD(s, never_two_pods_on_a_node_whatever_happens);
    return suite_run(s);
}
