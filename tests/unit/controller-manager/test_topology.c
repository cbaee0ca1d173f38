#include <check.h>
#include <stdlib.h>
#include <string.h>
#include "common/json/json.h"
#include "common/base/mem.h"
#include "controller-manager/services/topology.h"
#include "tests/unit/suite.h"

/* Nodes: "zone:cpu ..."; "-" is no zone, a "!" before it a node that is not ready, a "^" a control
 * plane. Endpoints: a word each, of its zone's letter; "-" is none, upper case is not ready. */
static const struct {
    const char *nodes, *endpoints, *want; /* want: the zones that they are meant for, or why not */
} cases[] = {
    {"a:1 b:1", "a b", "a b"},
    {"a:1 b:1", "a a b b", "a a b b"},
    {"a:1 b:1", "a a a b", "a a b b"}, /* three were too much for the one of b */
    {"a:1 b:1", "a b c", "Minimum allocation of endpoints"},
    {"a:1 b:1 c:1", "a b c", "a b c"},
    {"a:1 b:1", "a a a a", "a a b b"}, /* a zone without endpoints gets its share */
    {"a:3 b:1", "a b b b", "a b a a"},
    {"a:1 b:1", "a b c c", "a b c c"}, /* no clients in c: nobody has any to spare */
    {"a:1 b:1", "a a a a a a a b b b b b", "a a a a a a b b b b b b"}, /* although b had its minimum */
    {"a:1", "a a", "Insufficient Node information"},
    {"a:1 b:1", "a", "Insufficient number of endpoints"},
    {"a:1 -:1 b:1", "a b", "Insufficient Node information"},
    {"a:1 b:0", "a b", "Insufficient Node information"},
    {"a:1 b:1 ^-:8", "a b", "a b"},
    {"a:1 b:1 !-:8", "a b", "a b"},
    {"a:1 b:1 !a:100", "a b", "a b"},
    {"a:1 b:1", "a -", "One or more endpoints do not have a zone"},
    {"a:1 b:1", "a B b", "a - b"},
    {"a:1 b:1 c:98", "a b c", "Minimum allocation of endpoints"},
    {"a:1 b:2", "a a a b b b", "a a b b b b"},
};

static void nodes_of(const char *text, struct kube_object_list *nodes)
{
    cleanup_free char *copy = mem_strdup(text);
    char *rest;
    nodes->items = mem_alloc(32 * sizeof(*nodes->items));
    for (char *word = strtok_r(copy, " ", &rest); word; word = strtok_r(NULL, " ", &rest)) {
        bool ready = *word != '!', control = *word == '^';
        word += !ready || control;
        cJSON *node = cJSON_CreateObject();
        cleanup_free char *name = mem_printf("n%zu", nodes->count);
        json_set_str(node, "metadata.name", name);
        cJSON *labels = json_ensure_object(node, "metadata.labels");
        cleanup_free char *zone = mem_strndup(word, strcspn(word, ":"));
        if (*zone != '-')
            json_map_set_str(labels, "topology.kubernetes.io/zone", zone);
        if (control)
            json_map_set_str(labels, "node-role.kubernetes.io/control-plane", "");
        json_set_str(node, "status.allocatable.cpu", strchr(word, ':') + 1);
        cJSON *condition = cJSON_CreateObject();
        json_map_set_str(condition, "type", "Ready");
        json_map_set_str(condition, "status", ready ? "True" : "Unknown");
        cJSON_AddItemToArray(json_ensure_array(node, "status.conditions"), condition);
        nodes->items[nodes->count++] = kube_object_new(node);
    }
}

static size_t endpoints_of(const char *text, struct slice_endpoint *out)
{
    size_t count = 0;
    for (const char *c = text; *c; c++) {
        if (*c == ' ')
            continue;
        cJSON *e = cJSON_CreateObject();
        cleanup_free char *ip = mem_printf("10.0.0.%zu", count + 1);
        char zone[2] = {(char)(*c | 0x20), 0};
        cJSON_AddItemToArray(json_ensure_array(e, "addresses"), cJSON_CreateString(ip));
        json_set_bool(e, "conditions.ready", *c == '-' || *c >= 'a');
        if (*c != '-')
            json_map_set_str(e, "zone", zone);
        out[count++] = (struct slice_endpoint){.endpoint = e};
    }
    return count;
}

static char *hints_of(const struct slice_endpoint *endpoints, size_t count)
{
    cleanup_buf struct buf b = {0};
    for (size_t i = 0; i < count; i++) {
        const cJSON *zones = json_path(endpoints[i].endpoint, "hints.forZones");
        ck_assert_int_le(cJSON_GetArraySize(zones), 1);
        buf_printf(&b, "%s%s", i ? " " : "", zones ? json_str(zones->child, "name") : "-");
    }
    return mem_strdup(buf_str(&b));
}

static const char *add_hints(const struct kube_object_list *nodes, struct slice_endpoint *endpoints, size_t count)
{
    cleanup_json cJSON *cpus = topology_zone_cpus(nodes);
    return topology_add_hints(cpus, &(struct json_list){0}, endpoints, count);
}

START_TEST(hints)
{
    cleanup_objects struct kube_object_list nodes = {0};
    struct slice_endpoint endpoints[32];
    nodes_of(cases[_i].nodes, &nodes);
    size_t count = endpoints_of(cases[_i].endpoints, endpoints);
    const char *why = add_hints(&nodes, endpoints, count);
    cleanup_free char *got = hints_of(endpoints, count);
    if (why)
        for (const char *c = got; *c; c++)
            ck_assert(*c == '-' || *c == ' '); /* none rather than some */
    ck_assert_msg(why ? !strncmp(why, cases[_i].want, strlen(cases[_i].want))
                      : !strcmp(got, cases[_i].want),
                  "%s | %s: wanted %s, got %s", cases[_i].nodes, cases[_i].endpoints,
                  cases[_i].want, why ? why : got);
    for (size_t i = 0; i < count; i++)
        cJSON_Delete(endpoints[i].endpoint);
}
END_TEST

/* Whatever the zones are, the order in which endpoints come changes nothing, and no zone keeps a
 * whole endpoint more than its share and its minimum while another lacks one. */
START_TEST(balanced_in_any_order)
{
    srand((unsigned)_i);
    cleanup_objects struct kube_object_list nodes = {0};
    struct slice_endpoint endpoints[32], turned[32];
    cleanup_buf struct buf n = {0}, e = {0};
    int zones = 2 + rand() % 3, count = zones + rand() % (31 - zones), total = 0, cpu[5];
    for (int i = 0; i < zones; i++) {
        total += cpu[i] = 1 + rand() % 4;
        buf_printf(&n, "%s%c:%d", i ? " " : "", 'a' + i, cpu[i]);
    }
    for (int i = 0; i < count; i++)
        buf_printf(&e, " %c", 'a' + rand() % (zones + 1));
    nodes_of(buf_str(&n), &nodes);
    endpoints_of(buf_str(&e), endpoints);
    for (int i = 0; i < count; i++) {
        turned[i] = endpoints[count - 1 - i];
        turned[i].endpoint = json_dup(turned[i].endpoint);
    }
    const char *why = add_hints(&nodes, endpoints, (size_t)count),
               *again = add_hints(&nodes, turned, (size_t)count);
    ck_assert(why == again || strcmp(why, again) == 0);
    bool has_surplus = false, has_deficit = false;
    for (int z = 0; z < zones && !why; z++) {
        int has = 0;
        for (int i = 0; i < count; i++)
            has += json_str(json_path(endpoints[i].endpoint, "hints.forZones")->child, "name")[0] ==
                   'a' + z;
        double share = (double)cpu[z] / total * count;
        has_surplus |= has >= share + 1 && has >= share / 1.2 + 2;
        has_deficit |= has <= share - 1;
    }
    ck_assert_msg(!has_surplus || !has_deficit, "%s | %s", buf_str(&n), buf_str(&e));
    for (int i = 0; i < count; i++) {
        ck_assert(json_equal(endpoints[i].endpoint, turned[count - 1 - i].endpoint));
        cJSON_Delete(endpoints[i].endpoint);
        cJSON_Delete(turned[count - 1 - i].endpoint);
    }
}
END_TEST

START_TEST(which_changes_matter)
{
    static const char *const states[] = {"a:1", "a:1", "a:2", "b:1", "-:1", "!a:1", "^a:1"};
    static const bool changed[] = {false, false, false, true, true, true, false};
    for (size_t i = 0; i < ARRAY_LEN(states); i++) {
        cleanup_objects struct kube_object_list old = {0}, new_list = {0};
        nodes_of(states[0], &old);
        nodes_of(states[i], &new_list);
        ck_assert_msg(topology_node_changed(old.items[0]->json, new_list.items[0]->json) ==
                          changed[i],
                      "%s", states[i]);
        ck_assert(topology_node_changed(NULL, new_list.items[0]->json));
    }
}
END_TEST

int main(void)
{
    Suite *s = suite_create("topology");
    TCase *t = tcase_create("topology");
    tcase_add_loop_test(t, hints, 0, (int)ARRAY_LEN(cases));
    tcase_add_loop_test(t, balanced_in_any_order, 0, 200);
    tcase_add_test(t, which_changes_matter);
    suite_add_tcase(s, t);
    return suite_run(s);
}
