/* Whom the settings and Services let in and masquerade, and what the table holds. */
#include <poll.h>
#include "kube-proxy/kernel/table_query.h"
#include "tests/unit/kube-proxy/in_kernel.h"

START_TEST(load_balancers_let_some_in)
{
    int servers[2] = {server(SOCK_STREAM, endpoint_ips[0]), server(SOCK_STREAM, endpoint_ips[1])};
    shell("ip route add 192.0.2.9/32 dev lo src 10.89.0.21");
    static const char service[] = "{\"metadata\":{\"name\":\"web\",\"namespace\":\"default\"},"
                                  "\"spec\":{\"type\":\"LoadBalancer\",\"clusterIP\":"
                                  "\"10.96.0.7\",\"loadBalancerSourceRanges\":[\"10.244.0.0/"
                                  "16\",\"10.244.1.0/24\",\"fd00::/8\"],\"ports\":[{\"port\":80}]},"
                                  "\"status\":{\"loadBalancer\":{\"ingress\":[{\"ip\":\"192.0.2."
                                  "9\"},{\"ip\":\"192.0.2.10\",\"ipMode\":\"Proxy\"}]}}}";
    set_json(rules, AF_INET, service, "{\"addresses\":[\"10.244.1.2\"],\"nodeName\":\"here\"}");
    reach(servers, "10.244.1.3", "192.0.2.9", 80, NULL);
    reach(servers, "10.89.0.21", "10.96.0.7", 80, NULL); /* the cluster IP has no such limit */
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
    struct sockaddr_in from = address("10.89.0.21", 0), to = address("192.0.2.9", 80);
    ck_assert_int_eq(bind(fd, (struct sockaddr *)&from, sizeof from), 0);
    ck_assert_int_eq(connect(fd, (struct sockaddr *)&to, sizeof to), -1);
    ck_assert_int_eq(errno, EINPROGRESS); /* dropped: nothing comes back */
    struct pollfd p = {.fd = fd, .events = POLLOUT};
    ck_assert_int_eq(poll(&p, 1, 300), 0);
    close(fd);
    rules_set(rules, "default/web", NULL);
    commit();
    shell("! nft list map ip kube-proxy firewall | grep -q elements");
}
END_TEST

START_TEST(local_is_for_those_outside)
{
    int servers[2] = {server(SOCK_STREAM, endpoint_ips[0]), server(SOCK_STREAM, endpoint_ips[1])};
    static const char service[] = "{\"metadata\":{\"name\":\"web\",\"namespace\":\"default\"},"
                                  "\"spec\":{\"type\":\"NodePort\",\"clusterIP\":"
                                  "\"10.96.0.7\",\"externalTrafficPolicy\":\"Local\",\"ports\":[{"
                                  "\"port\":80,\"nodePort\":30080}]}}";
    set_json(rules, AF_INET, service,
             "{\"addresses\":[\"10.244.1.2\"],\"nodeName\":\"elsewhere\"}");
    /* The node itself and its pods get there all the same. */
    reach(servers, NULL, "10.89.0.21", 30080, NULL);
    reach(servers, "10.244.1.3", "10.89.0.21", 30080, NULL);
}
END_TEST

/* With the settings, who does a node port's or a Service's endpoint see as its client? */
static uint32_t client_seen(const struct rules_options *o, const char *from, const char *ip,
                            int port)
{
    int servers[2] = {server(SOCK_STREAM, endpoint_ips[0]), server(SOCK_STREAM, endpoint_ips[1])};
    uint32_t peer = 0;
    rules_configure(rules, o);
    rewrite();
    reach(servers, from, ip, port, &peer);
    close(servers[0]);
    close(servers[1]);
    return peer;
}

START_TEST(masquerades_only_what_it_must)
{
    const uint32_t pod = inet_addr("10.244.1.2"), host = inet_addr("10.89.0.22");
    struct rules_options o = options;
    shell("ip addr add 10.89.0.22/32 dev lo");
    set_service("TCP", "", 1, 1);
    /* From outside of the pods' range, the answer must come back this way. */
    ck_assert_uint_ne(client_seen(&o, "10.89.0.22", "10.96.0.7", 80), host);
    ck_assert_uint_eq(client_seen(&o, "10.244.1.2", "10.96.0.7", 80), pod);
    o.masquerade_all = true;
    ck_assert_uint_ne(client_seen(&o, "10.244.1.2", "10.96.0.7", 80), pod);
    /* Without a way to know pods nothing that goes to cluster IPs is masqueraded. */
    o.masquerade_all = false;
    o.pods = o.pods_by = NULL;
    ck_assert_uint_eq(client_seen(&o, "10.89.0.22", "10.96.0.7", 80), host);
    o.pods_by = "iifname", o.pods = "\"veth*\"";
    ck_assert_uint_ne(client_seen(&o, "10.89.0.22", "10.96.0.7", 80), host);
    /* Other bits of the mark stay as they were. */
    o = options;
    o.masquerade_mark = 1u << 31;
    run("table ip other {\n chain before { type filter hook output priority -150; meta mark set "
        "0x4005; }\n"
        " chain after { type filter hook postrouting priority 300; ip daddr 10.244.1.3 ct state "
        "new "
        "meta mark 0x4005 counter; }\n}\n");
    ck_assert_uint_ne(client_seen(&o, "10.89.0.22", "10.89.0.21", 30080), host);
    shell("nft list table ip other | grep -q 'counter packets [1-9]'");
}
END_TEST

static int node_port_at(const char *addresses, const char *ip)
{
    struct rules_options o = options;
    o.node_port_addresses = addresses;
    rules_configure(rules, &o);
    rewrite();
    int fd = client(SOCK_STREAM, NULL, ip, 30080);
    if (fd >= 0)
        close(fd);
    return fd < 0 ? fd : 0;
}

START_TEST(node_ports_have_addresses)
{
    int listener = server(SOCK_STREAM, endpoint_ips[0]);
    shell("ip addr add 10.89.0.22/32 dev lo");
    set_service("TCP", "", 0, 1);
    ck_assert_int_eq(node_port_at(NULL, "10.89.0.21"), 0);
    ck_assert_int_eq(node_port_at(NULL, "127.0.0.1"), -ECONNREFUSED);
    ck_assert_int_eq(node_port_at("10.89.0.22, 172.16.0.0-172.16.255.255", "10.89.0.22"), 0);
    ck_assert_int_eq(node_port_at("10.89.0.22, 172.16.0.0-172.16.255.255", "10.89.0.21"),
                     -ECONNREFUSED);
    ck_assert_int_eq(node_port_at("127.0.0.0-127.255.255.255", "127.0.0.1"), -ECONNREFUSED);
    ck_assert_int_eq(node_port_at("", "10.89.0.21"), -ECONNREFUSED);
    close(listener);
}
END_TEST

START_TEST(the_table_can_be_listed_and_missed)
{
    set_service("TCP", ",\"sessionAffinity\":\"ClientIP\"", 0, 2);
    shell("nft list ruleset | grep -q 'table ip kube-proxy'"); /* the Debian release's own nft */
    ck_assert(table_has_rules(AF_INET, RULES_TABLE, "services"));
    ck_assert(!table_has_rules(AF_INET, RULES_TABLE, "no-such-chain"));
    ck_assert(!table_has_rules(AF_INET6, RULES_TABLE, "services"));
    run("flush table ip kube-proxy\n");
    ck_assert(!table_has_rules(AF_INET, RULES_TABLE, "services"));
    run("flush ruleset\n");
    ck_assert(!table_has_rules(AF_INET, RULES_TABLE, "services"));
}
END_TEST

START_TEST(what_services_leave_is_removed)
{
    struct element_list chains = {0}, sets = {0};
    cleanup_buf struct buf garbage = {0}, none = {0};
    static const char affinity[] = ",\"sessionAffinity\":\"ClientIP\"";
    set_service("TCP", affinity, 0, 2);
    ck_assert(table_names(AF_INET, RULES_TABLE, &chains, &sets));
    rules_print_garbage(rules, &chains, &sets, &none);
    ck_assert_uint_eq(none.len, 0);
    ck_assert(!rules_has_garbage(rules));
    set_service("TCP", "", 0, 2);
    ck_assert(rules_has_garbage(rules));
    rules_print_garbage(rules, &chains, &sets, &garbage);
    run(buf_str(&garbage));
    element_list_clear(&chains);
    element_list_clear(&sets);
    ck_assert(table_names(AF_INET, RULES_TABLE, &chains, &sets));
    for (size_t i = 0; i < chains.count; i++)
        ck_assert_ptr_null(strstr(chains.items[i], "service-"));
    for (size_t i = 0; i < sets.count; i++)
        ck_assert_ptr_null(strstr(sets.items[i], "clients-"));
    element_list_clear(&chains);
    element_list_clear(&sets);
    set_service("TCP", affinity, 0, 2); /* and may come again */
}
END_TEST

int main(void)
{
    if (geteuid() != 0) {
        printf("0%%: Checks: 0, Failures: 0, Errors: 0 (needs root)\n");
        return 0;
    }
    Suite *s = suite_create("kube-proxy's limits in the kernel");
    TCase *t = tcase_create("limits");
    tcase_add_checked_fixture(t, setup, teardown);
    tcase_set_timeout(t, 60);
    tcase_add_test(t, load_balancers_let_some_in);
    tcase_add_test(t, local_is_for_those_outside);
    tcase_add_test(t, masquerades_only_what_it_must);
    tcase_add_test(t, node_ports_have_addresses);
    tcase_add_test(t, the_table_can_be_listed_and_missed);
    tcase_add_test(t, what_services_leave_is_removed);
    suite_add_tcase(s, t);
    return suite_run(s);
}
