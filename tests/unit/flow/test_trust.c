/* What the collector believes of each sender, and what it shows to each user. */
#include "tests/unit/flow/reports.h"

START_TEST(only_a_component_reports_as_itself)
{
    static const struct sender impostors[] = {
        {.user = "alice", .component = "scheduler"},
        {.user = "system:apiserver", .component = "apiserver"},
        {.user = NODE("worker-2"), .component = "scheduler"},
        {.user = NODE("worker-2"), .component = "apiserver"},
        {.user = PROXY, .component = "kubelet"},
    };
    cleanup_collector struct collector *collector = with_pod_start(new_collector(MEBIBYTE));
    for (size_t i = 0; i < ARRAY_LEN(impostors); i++)
        ck_assert_int_eq(SEND(collector, impostors[i], .name = "forged", .resource = "pods",
                              .object = "web-1", .id = 7, .woken_by = 3),
                         403);
    ASSERT_OUTLINE(collector, "*", "replicasets", "web", POD_START);
}
END_TEST

START_TEST(a_node_has_no_say_about_others)
{
    cleanup_collector struct collector *collector = with_pod_start(new_collector(MEBIBYTE));
    struct sender other = {.user = NODE("worker-2"), .component = "kubelet", .host = "worker-1"};
    struct sender proxy = {.user = PROXY, .component = "kube-proxy", .host = "worker-2"};
    SEND(collector, apiserver, .verb = "create", .resource = "pods", .object = "own", .revision = 4,
         .node = "worker-2");
    SEND(collector, other, .name = "forged", .resource = "pods", .object = "web-1", .id = 7,
         .woken_by = 3);
    SEND(collector, other, .name = "forged", .resource = "replicasets", .object = "web", .id = 8,
         .woken_by = 1);
    SEND(collector, other, .verb = "delete", .resource = "pods", .object = "own", .revision = 9,
         .user = "alice");
    /* About its own pod, but with another's cause, owner and step. */
    SEND(collector, other, .name = "caused", .resource = "pods", .object = "own", .id = 3,
         .woken_by = 3, .owner = "web");
    SEND(collector, other, .name = "phase", .resource = "pods", .object = "own", .id = 10,
         .parent = 2);
    SEND(collector, proxy, .name = "forged", .resource = "pods", .object = "web-1", .id = 11,
         .woken_by = 3);
    SEND(collector, proxy, .name = "caused", .resource = "services", .object = "web", .id = 12,
         .woken_by = 3);
    ASSERT_OUTLINE(collector, "*", "replicasets", "web", POD_START);
    ASSERT_OUTLINE(collector, "*", "pods", "own", "0:create/own 0:caused/own 0:phase/own");
    cleanup_free char *own = ask(collector, "*", "pods", "own", NULL);
    ASSERT_LACKS(own, "worker-1");
}
END_TEST

START_TEST(a_users_traceparent_leads_to_no_step)
{
    cleanup_collector struct collector *collector = with_pod_start(new_collector(MEBIBYTE));
    SEND(collector, apiserver, .verb = "create", .resource = "pods", .object = "planted",
         .revision = 4, .user = _i ? "mallory" : NODE("worker-2"), .link = 1);
    ASSERT_OUTLINE(collector, "*", "replicasets", "web", POD_START);
    ASSERT_OUTLINE(collector, "*", "pods", "planted", "0:create/planted");
}
END_TEST

START_TEST(a_proxy_keeps_its_host)
{
    cleanup_collector struct collector *collector = new_collector(MEBIBYTE);
    struct sender proxy = {
        .user = PROXY, .component = "kube-proxy", .host = "worker-1", .credential = "one"};
    ck_assert_int_eq(send_report(collector, proxy, NULL), 200);
    proxy.credential = "another";
    ck_assert_int_eq(send_report(collector, proxy, NULL), 403);
    int accepted = 0;
    for (int i = 0; i < 100; i++) {
        cleanup_free char *host = mem_printf("invented-%d", i);
        proxy.host = host;
        accepted += send_report(collector, proxy, NULL) == 200;
    }
    ck_assert_int_lt(accepted, 10);
}
END_TEST

START_TEST(a_proxy_may_renew_its_credential)
{
    cleanup_collector struct collector *collector = new_collector(MEBIBYTE);
    struct sender proxy = {.user = PROXY, .component = "kube-proxy", .host = "worker-1"};
    proxy.credential = "old";
    proxy.instance = "first";
    ck_assert_int_eq(send_report(collector, proxy, NULL), 200);
    proxy.credential = "renewed";
    ck_assert_int_eq(send_report(collector, proxy, NULL), 200);
    proxy.instance = "restarted";
    ck_assert_int_eq(send_report(collector, proxy, NULL), 200);
    proxy.credential = "another node's";
    proxy.instance = "another process";
    ck_assert_int_eq(send_report(collector, proxy, NULL), 403);
}
END_TEST

static void report_dns(struct collector *collector, const char *pod)
{
    struct sender dns = {
        .user = "system:serviceaccount:kube-system:coredns", .component = "dns", .pod = pod};
    ck_assert_int_eq(send_report(collector, dns, NULL), 200);
}

static void delete_pod(struct collector *collector, const char *pod, bool removed)
{
    static uint64_t revision;
    revision++;
    SEND(collector, apiserver, .verb = "delete", .resource = "pods", .object = pod,
         .revision = revision, .removed = removed);
}

static bool lists_dns(struct collector *collector)
{
    cleanup_json cJSON *caller = cJSON_CreateObject();
    json_set_str(caller, "user", "reader");
    struct viewer viewer = {.caller = caller, .authorize = has_right, .userdata = "*"};
    cleanup_buf struct buf out = {0};
    ck_assert(collector_components(collector, &viewer, &out, NULL));
    viewer_clear(&viewer);
    return strstr(out.data, "\"dns\"") != NULL;
}

START_TEST(a_component_leaves_a_host_with_its_last_pod)
{
    cleanup_collector struct collector *collector = new_collector(MEBIBYTE);
    report_dns(collector, "dns-1");
    report_dns(collector, "dns-2");
    delete_pod(collector, "dns-2", true);
    delete_pod(collector, "another", true);
    delete_pod(collector, "dns-1", false);
    ck_assert(lists_dns(collector));
    delete_pod(collector, "dns-1", true);
    ck_assert(!lists_dns(collector));
    report_dns(collector, "dns-2"); /* held up at another collector */
    ck_assert(!lists_dns(collector));
    for (int i = 3; i < 20; i++) {
        cleanup_free char *pod = mem_printf("dns-%d", i);
        report_dns(collector, pod);
        ck_assert(lists_dns(collector));
        delete_pod(collector, pod, true);
        ck_assert(!lists_dns(collector));
    }
    report_dns(collector, NULL); /* now a service of the host */
    ck_assert(lists_dns(collector));
}
END_TEST

START_TEST(a_node_that_floods_is_slowed_down_alone)
{
    cleanup_collector struct collector *collector = with_pod_start(new_collector(MEBIBYTE));
    cleanup_free char *summary = mem_printf("%900000s", "");
    int status = 200;
    for (int i = 0; i < 100 && status == 200; i++)
        status = SEND(collector, kubelet, .name = "flood", .resource = "nodes",
                      .object = "worker-1", .id = 7, .summary = summary);
    ck_assert_int_eq(status, 429);
    ck_assert_int_eq(send_report(collector,
                                 (struct sender){.user = NODE("worker-2"), .component = "kubelet"},
                                 NULL),
                     200);
}
END_TEST

#define READER "list pods shop,list replicasets shop,list services shop"

static struct collector *with_private_things(void)
{
    struct collector *collector = with_pod_start(new_collector(MEBIBYTE));
    SEND(collector, apiserver, .verb = "create", .resource = "secrets", .object = "db-password",
         .owner = "web", .revision = 4, .changes = "[{\"path\":\"data.key\",\"new\":\"hunter2\"}]");
    SEND(collector, apiserver, .verb = "create", .resource = "pods", .object = "foreign",
         .namespace = "bank", .owner = "web", .revision = 5);
    SEND(collector, apiserver, .verb = "update", .resource = "pods", .object = "web-1", .id = 20,
         .user = "bob", .error = "invalid value bobs-attempt");
    SEND(collector, apiserver, .verb = "update", .resource = "pods", .object = "web-1", .id = 21,
         .user = "reader", .error = "own-attempt");
    SEND(collector, apiserver, .verb = "create", .resource = "services", .object = "front",
         .owner = "web", .revision = 6);
    for (unsigned i = 0; i < 3; i++)
        SEND(collector,
             ((struct sender){
                 .user = PROXY, .component = "kube-proxy", .host = i ? "cp-1" : "worker-2"}),
             .name = "program-service", .resource = "services", .object = "front", .id = 30 + i,
             .woken_by = 6);
    return collector;
}

START_TEST(each_detail_needs_its_right)
{
    static const struct {
        const char *part, *right;
    } details[] = {
        {"db-password\",\"uid", "list secrets shop"},
        {"foreign", "list pods bank"},
        {"alice", "get details"},
        {"bobs-attempt", "get details"},
        {"saw db-password", "get details"},
        {"worker-2\":6", "list nodes"},
        {"\"host\":\"worker-2", "list nodes"},
        {"cp-1", "list nodes"},
        {"spec.replicas", "watch replicasets shop"},
    };
    cleanup_collector struct collector *collector = with_private_things();
    const char *cursor = _i ? "0" : NULL;
    cleanup_free char *least = ask(collector, READER, "replicasets", "web", cursor);
    ASSERT_HAS(least, "sandbox");
    ASSERT_HAS(least, "own-attempt");
    ASSERT_LACKS(least, "\"proxies\"");
    for (size_t i = 0; i < ARRAY_LEN(details); i++) {
        cleanup_free char *rights = mem_printf(READER ",%s", details[i].right);
        cleanup_free char *more = ask(collector, rights, "replicasets", "web", cursor);
        ASSERT_LACKS(least, details[i].part);
        ASSERT_HAS(more, details[i].part);
    }
    cleanup_free char *all = ask(collector, "*", "replicasets", "web", cursor);
    ASSERT_LACKS(all, "hunter2");
}
END_TEST

START_TEST(failed_dns_queries_need_the_right_to_details)
{
    cleanup_collector struct collector *collector = new_collector(MEBIBYTE);
    struct sender dns = {.user = "system:serviceaccount:kube-system:dns", .component = "dns"};
    SEND(collector, dns, .name = "dns-query", .resource = "services", .object = "any", .id = 7,
         .error = "orders.shop");
    cleanup_free char *least = ask(collector, READER, NULL, NULL, "0");
    cleanup_free char *more = ask(collector, READER ",get details", NULL, NULL, "0");
    ASSERT_LACKS(least, "dns-query");
    ASSERT_HAS(more, "orders.shop");
}
END_TEST

START_TEST(hidden_steps_leave_no_holes)
{
    cleanup_collector struct collector *collector = with_private_things();
    ASSERT_OUTLINE(collector, "get replicasets shop web", "replicasets", "web",
                   "0:create/web 1:reconcile/web");
    ASSERT_OUTLINE(
        collector, "get pods shop web-1", "pods", "web-1",
        "0:create/web-1 1:schedule/web-1 2:update/web-1 3:sync-pod/web-1 4:sandbox/web-1 0:update/web-1");
    ASSERT_OUTLINE(collector, READER, "services", "front",
                   "0:create/front 1:program-service/front");
}
END_TEST

START_TEST(refusals_do_not_tell_what_exists)
{
    cleanup_collector struct collector *collector = with_private_things();
    cleanup_free char *existing = ask(collector, READER, "secrets", "db-password", NULL);
    cleanup_free char *missing = ask(collector, READER, "secrets", "none", NULL);
    cleanup_free char *unchecked = ask(collector, "failing", "pods", "web-1", NULL);
    cleanup_free char *stream = ask(collector, "get pods shop web-1", NULL, NULL, "0");
    ck_assert_str_eq(existing, "403");
    ck_assert_str_eq(missing, "403");
    ck_assert_str_eq(unchecked, "503");
    ASSERT_HAS(stream, "\"steps\":[]");
}
END_TEST

START_TEST(a_namespace_of_the_same_name_starts_without_history)
{
    cleanup_collector struct collector *collector = with_pod_start(new_collector(MEBIBYTE));
    SEND(collector, apiserver, .verb = "delete", .resource = "namespaces", .object = "shop",
         .revision = 4, .removed = true);
    ASSERT_OUTLINE(collector, READER, "replicasets", "web", "");
    ASSERT_OUTLINE(collector, "*", "replicasets", "web", POD_START);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("trust");
    TCase *all = tcase_create("all");
    tcase_set_timeout(all, 120);
    tcase_add_test(all, only_a_component_reports_as_itself);
    tcase_add_test(all, a_node_has_no_say_about_others);
    tcase_add_loop_test(all, a_users_traceparent_leads_to_no_step, 0, 2);
    tcase_add_test(all, a_proxy_keeps_its_host);
    tcase_add_test(all, a_proxy_may_renew_its_credential);
    tcase_add_test(all, a_component_leaves_a_host_with_its_last_pod);
    tcase_add_test(all, a_node_that_floods_is_slowed_down_alone);
    tcase_add_loop_test(all, each_detail_needs_its_right, 0, 2);
    tcase_add_test(all, failed_dns_queries_need_the_right_to_details);
    tcase_add_test(all, hidden_steps_leave_no_holes);
    tcase_add_test(all, refusals_do_not_tell_what_exists);
    tcase_add_test(all, a_namespace_of_the_same_name_starts_without_history);
    suite_add_tcase(suite, all);
    return suite_run(suite);
}
