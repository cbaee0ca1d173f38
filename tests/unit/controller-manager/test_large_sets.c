/* Controllers that look only at what has changed reach the same result as those that read
 * everything: seeded changes to many pods, compared with the pods that the API has. */
#include <check.h>
#include "common/base/strmap.h"
#include "tests/unit/controller-manager/cluster.h"
#include "tests/unit/suite.h"

#define SLICES "discovery.k8s.io/v1/endpointslices"
enum { ROUNDS = 12, CHANGES = 15, ENDPOINTS_MAX = 1000 };

/* Which state each pod of the test is in. */
enum state { ABSENT, READY, UNREADY, UNSELECTED, STATES };
struct pods {
    int count;
    enum state states[ENDPOINTS_MAX + 60];
};

static void set_pod(struct cluster *c, struct pods *pods, int i, enum state state)
{
    cleanup_free char *name = mem_printf("p%d", i);
    cleanup_free char *text = mem_printf(
        "{\"apiVersion\":\"v1\",\"kind\":\"Pod\",\"metadata\":{\"name\":\"%s\",\"namespace\":\"x\","
        "\"labels\":{\"app\":\"%s\"}},\"spec\":{\"nodeName\":\"n\",\"containers\":[{\"ports\":[{"
        "\"name\":\"http\",\"containerPort\":%d}]}]},"
        "\"status\":{\"phase\":\"Running\",\"podIP\":\"10.0.%d.%d\","
        "\"conditions\":[{\"type\":\"Ready\",\"status\":\"%s\"}]}}",
        name, state == UNSELECTED ? "other" : "web", i % 7 ? 80 : 81, i / 250, i % 250 + 1,
        state == UNREADY ? "False" : "True");
    if (pods->states[i] == ABSENT && state != ABSENT)
        cluster_add(c, "v1/pods", text);
    else if (pods->states[i] != ABSENT && state == ABSENT)
        fake_delete(c->api, "v1/pods", "x", name);
    else if (state != ABSENT)
        fake_change(c->api, "v1/pods", "x", name, text);
    pods->states[i] = state;
}

static struct cluster *begin(const char *controller, struct pods *pods)
{
    struct cluster *c = cluster_new();
    cluster_add(c, "v1/nodes", "{\"kind\":\"Node\",\"metadata\":{\"name\":\"n\"}}");
    for (int i = 0; i < pods->count; i++)
        set_pod(c, pods, i, READY);
    cluster_add(c, "v1/services",
                "{\"apiVersion\":\"v1\",\"kind\":\"Service\",\"metadata\":{\"name\":\"web\","
                "\"namespace\":\"x\"},\"spec\":{\"clusterIP\":\"10.96.0.9\",\"selector\":{\"app\":"
                "\"web\"},\"ports\":[{\"port\":80,\"targetPort\":\"http\"}]}}");
    cluster_start(c, controller, NULL);
    return c;
}

static int count_in(const struct pods *pods, enum state state)
{
    int n = 0;
    for (int i = 0; i < pods->count; i++)
        n += pods->states[i] == state;
    return n;
}

/* True if the endpoint is of a pod in that state, and the first of that pod. */
static bool is_right(const struct pods *pods, const cJSON *endpoint, bool ready,
                     struct strmap *seen)
{
    const char *name = json_str_or(endpoint, "targetRef.name", "p0");
    return strmap_add(seen, name) &&
           pods->states[strtol(name + 1, NULL, 10)] == (ready ? READY : UNREADY);
}

static bool slices_are_right(struct cluster *c, const struct pods *pods)
{
    cleanup_strmap struct strmap seen = {0};
    bool right = true;
    pthread_mutex_lock(&c->api->lock);
    for (const struct fake_object *o = c->api->objects; o; o = o->next) {
        const cJSON *endpoints = json_get(o->json, "endpoints"), *e;
        right &= strcmp(o->collection, SLICES) != 0 || cJSON_GetArraySize(endpoints) > 0;
        cJSON_ArrayForEach (e, endpoints)
            right &= is_right(pods, e, json_bool(e, "conditions.ready", false), &seen);
    }
    pthread_mutex_unlock(&c->api->lock);
    return right && (int)seen.count == count_in(pods, READY) + count_in(pods, UNREADY);
}

static void change_pods(struct cluster *c, struct pods *pods, unsigned *seed)
{
    for (int n = 0; n < CHANGES; n++) {
        int i = rand_r(seed) % pods->count;
        set_pod(c, pods, i, (enum state)(rand_r(seed) % STATES));
    }
}

START_TEST(slices_follow_their_pods)
{
    unsigned seed = (unsigned)_i;
    struct pods pods = {.count = 350};
    struct cluster *c = begin("endpointslice-controller", &pods);
    for (int round = 0; round < ROUNDS; round++) {
        fake_eventually(slices_are_right(c, &pods));
        if (round % 4 == 3) { /* somebody else's change */
            cleanup_json cJSON *slice = cluster_find(c, SLICES, NULL, NULL);
            fake_change(c->api, SLICES, "x", meta_name(slice), "{\"endpoints\":[]}");
        }
        change_pods(c, &pods, &seed);
    }
    fake_eventually(slices_are_right(c, &pods));
    ck_assert_int_le(cluster_count(c, SLICES, "x"), 6);
    cluster_free(c);
}
END_TEST

static bool endpoints_are_right(struct cluster *c, const struct pods *pods)
{
    cleanup_json cJSON *endpoints = cluster_find(c, "v1/endpoints", NULL, NULL);
    cleanup_strmap struct strmap seen = {0};
    const cJSON *subset, *address;
    bool right = true;
    int ready = 0, all = count_in(pods, READY) + count_in(pods, UNREADY);
    cJSON_ArrayForEach (subset, json_get(endpoints, "subsets")) {
        ready += cJSON_GetArraySize(json_get(subset, "addresses"));
        cJSON_ArrayForEach (address, json_get(subset, "addresses"))
            right &= is_right(pods, address, true, &seen);
        cJSON_ArrayForEach (address, json_get(subset, "notReadyAddresses"))
            right &= is_right(pods, address, false, &seen);
    }
    bool marked = meta_annotation(endpoints, "endpoints.kubernetes.io/over-capacity");
    return right && marked == (all > ENDPOINTS_MAX) &&
           (int)seen.count == (marked ? ENDPOINTS_MAX : all) &&
           (ready == ENDPOINTS_MAX || ready == count_in(pods, READY));
}

START_TEST(endpoints_shrink_below_their_capacity)
{
    unsigned seed = 1;
    struct pods pods = {.count = ENDPOINTS_MAX + 40};
    struct cluster *c = begin("endpoints-controller", &pods);
    while (count_in(&pods, READY) + count_in(&pods, UNREADY) >= ENDPOINTS_MAX) {
        fake_eventually(endpoints_are_right(c, &pods));
        change_pods(c, &pods, &seed);
    }
    fake_eventually(endpoints_are_right(c, &pods));
    cluster_free(c);
}
END_TEST

START_TEST(one_slice_mirrors_a_thousand_addresses_of_a_subset)
{
    struct cluster *c = cluster_new();
    cleanup_buf struct buf text = {0};
    buf_adds(&text, "{\"kind\":\"Endpoints\",\"metadata\":{\"name\":\"db\",\"namespace\":\"x\"},"
                    "\"subsets\":[{\"addresses\":[");
    for (int i = 0; i <= ENDPOINTS_MAX; i++)
        buf_printf(&text, "%s{\"ip\":\"10.0.%d.%d\"}", i ? "," : "", i / 250, i % 250 + 1);
    buf_adds(&text, "]}]}");
    cluster_add(c, "v1/endpoints", buf_str(&text));
    cluster_add(c, "v1/services", "{\"metadata\":{\"name\":\"db\",\"namespace\":\"x\"}}");
    cluster_start(c, "endpointslice-mirroring-controller", NULL);
    fake_eventually(cluster_count(c, SLICES, "x") == 1 && cluster_count(c, "v1/events", "x") == 1);
    cleanup_json cJSON *slice = cluster_find(c, SLICES, NULL, NULL);
    cleanup_json cJSON *event = cluster_find(c, "v1/events", NULL, NULL);
    ck_assert_int_eq(cJSON_GetArraySize(json_get(slice, "endpoints")), ENDPOINTS_MAX);
    ck_assert_str_eq(json_str_or(event, "reason", ""), "TooManyAddressesToMirror");
    cluster_free(c);
}
END_TEST

/* --- a ReplicaSet and a quota --- */

enum { MEMBERS = 200 };

/* The lower a pod's number, the lower its deletion cost. since: when it became ready, or NULL. */
static void set_member(struct cluster *c, int i, const char *since, bool is_new)
{
    cleanup_free char *name = mem_printf("p%d", i);
    cleanup_free char *text = mem_printf(
        "{\"apiVersion\":\"v1\",\"kind\":\"Pod\",\"metadata\":{\"name\":\"%s\",\"namespace\":\"x\","
        "\"labels\":{\"app\":\"web\"},\"annotations\":{\"controller.kubernetes.io/pod-deletion-cost\":"
        "\"%d\"},\"ownerReferences\":[{\"apiVersion\":\"apps/v1\",\"kind\":\"ReplicaSet\",\"name\":"
        "\"web\",\"uid\":\"uid-1\",\"controller\":true}]},\"spec\":{\"containers\":[{\"resources\":{"
        "\"requests\":{\"memory\":\"%dMi\"}}}]},\"status\":{\"phase\":\"Running\",\"conditions\":[{"
        "\"type\":\"Ready\",\"status\":\"%s\",\"lastTransitionTime\":\"%s\"}]}}",
        name, i, 1 + i % 2, since ? "True" : "False", since ? since : "2020-01-01T00:00:00Z");
    if (is_new)
        cluster_add(c, "v1/pods", text);
    else
        fake_change(c->api, "v1/pods", "x", name, text);
}

static struct cluster *begin_set(const char *controllers)
{
    struct cluster *c = cluster_new();
    cluster_add(c, "apps/v1/replicasets", /* the API gives it uid-1 */
                "{\"metadata\":{\"name\":\"web\",\"namespace\":\"x\"},\"spec\":{\"replicas\":200,"
                "\"minReadySeconds\":3600,\"selector\":{\"matchLabels\":{\"app\":\"web\"}}}}");
    for (int i = 0; i < MEMBERS; i++)
        set_member(c, i, "2020-01-01T00:00:00Z", true);
    cluster_start(c, controllers, NULL);
    return c;
}

static bool field_is(struct cluster *c, const char *collection, const char *path, const char *want)
{
    cleanup_free char *have = fake_field(c->api, collection, "x", "web", path);
    return strcmp(have, want) == 0;
}

static bool has_name(const cJSON *pod, const void *name)
{
    return strcmp(meta_name(pod), name) == 0;
}

static void expect_next_victim(struct cluster *c, const char *name)
{
    int left = cluster_count(c, "v1/pods", "x") - 1;
    cleanup_free char *change = mem_printf("{\"spec\":{\"replicas\":%d}}", left);
    fake_change(c->api, "apps/v1/replicasets", "x", "web", change);
    fake_eventually(cluster_count(c, "v1/pods", "x") == left);
    cleanup_json cJSON *victim = cluster_find(c, "v1/pods", has_name, name);
    ck_assert_msg(!victim, "%s is still there", name);
}

START_TEST(a_large_set_deletes_in_order)
{
    struct cluster *c = begin_set("replicaset-controller");
    for (int i = 0; i < 10; i++) { /* more than one ranking keeps */
        cleanup_free char *name = mem_printf("p%d", i);
        expect_next_victim(c, name);
    }
    set_member(c, 150, NULL, false);
    fake_eventually(field_is(c, "apps/v1/replicasets", "status.readyReplicas", "189"));
    expect_next_victim(c, "p150");
    expect_next_victim(c, "p10");
    cluster_free(c);
}
END_TEST

START_TEST(a_large_set_counts_available_pods)
{
    const char *sets = "apps/v1/replicasets", *available = "status.availableReplicas";
    char since[TIME_TEXT_MAX];
    struct cluster *c = begin_set("replicaset-controller");
    fake_eventually(field_is(c, sets, available, "200"));
    set_member(c, 1, NULL, false);
    set_member(c, 2, time_format(time_now_seconds(), since), false);
    fake_eventually(field_is(c, sets, available, "198"));
    ck_assert(field_is(c, sets, "status.readyReplicas", "199"));
    set_member(c, 1, time_format(time_now_seconds() - 3598, since), false);
    fake_eventually(field_is(c, sets, available, "199")); /* without another event */
    fake_change(c->api, sets, "x", "web", "{\"spec\":{\"minReadySeconds\":1}}");
    fake_eventually(field_is(c, sets, available, "200"));
    cluster_free(c);
}
END_TEST

START_TEST(a_quota_counts_classes_of_pods)
{
    const char *quotas = "v1/resourcequotas";
    struct cluster *c = begin_set("resourcequota-controller");
    cluster_add(c, quotas,
                "{\"metadata\":{\"name\":\"web\",\"namespace\":\"x\"},\"spec\":{\"hard\":{"
                "\"memory\":\"1Gi\",\"pods\":\"500\"}}}");
    fake_eventually(field_is(c, quotas, "status.used.memory", "300Mi"));
    set_member(c, MEMBERS + 1, NULL, true);
    fake_change(c->api, "v1/pods", "x", "p2", "{\"status\":{\"phase\":\"Failed\"}}");
    fake_delete(c->api, "v1/pods", "x", "p0");
    fake_delete(c->api, "v1/pods", "x", "p1");
    fake_eventually(field_is(c, quotas, "status.used.pods", "198"));
    ck_assert(field_is(c, quotas, "status.used.memory", "298Mi"));
    cluster_free(c);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("large_sets");
    TCase *t = tcase_create("large_sets");
    tcase_set_timeout(t, 120);
    tcase_add_loop_test(t, slices_follow_their_pods, 1, 3);
    tcase_add_test(t, one_slice_mirrors_a_thousand_addresses_of_a_subset);
    tcase_add_test(t, endpoints_shrink_below_their_capacity);
    tcase_add_test(t, a_large_set_deletes_in_order);
    tcase_add_test(t, a_large_set_counts_available_pods);
    tcase_add_test(t, a_quota_counts_classes_of_pods);
    suite_add_tcase(s, t);
    return suite_run(s);
}
