/* Services that collide, are too large or are refused, beside a bystander in a real kernel. */
#include "kube-proxy/kernel/table_query.h"
#include "kube-proxy/services/reserved_addresses.h"
#include "kube-proxy/services/service_table.h"
#include "tests/unit/kube-proxy/in_kernel.h"

#define NODE "10.89.0.21"
enum { BYSTANDER, TENANT }; /* as positions in endpoint_ips */

static struct service_table table;
static struct reserved_addresses reserved;
static struct strmap problems;
static int servers[2];

/* Reads JSON with single quotes. */
static cJSON *parse(const char *text)
{
    cleanup_free char *json = mem_strdup(text);
    for (char *quote; (quote = strchr(json, '\''));)
        *quote = '"';
    cJSON *object = json_parse(json, strlen(json), NULL);
    ck_assert_msg(object != NULL, "%.500s", json);
    return object;
}

/* name: "namespace/name". */
static struct proxy_service *build(const char *name, const char *fields, const char *slice_text)
{
    cleanup_json cJSON *service = parse(fields), *slice = parse(slice_text);
    json_set_str(service, "metadata.namespace", "any");
    json_set_str(service, "metadata.name", name);
    struct proxy_service *s =
        proxy_service_build(service, (const cJSON *[]){slice}, 1, &here, AF_INET);
    ck_assert_ptr_nonnull(s);
    reserved_addresses_apply(&reserved, s);
    return s;
}

static struct proxy_service *build_for(int who, const char *name, const char *fields)
{
    cleanup_free char *slice = mem_printf(
        "{'ports':[{'port':8080}],'endpoints':[{'addresses':['%s']}]}", endpoint_ips[who]);
    return build(name, fields, slice);
}

static void set(int who, const char *name, const char *fields)
{
    rules_set(rules, name, build_for(who, name, fields));
}

static void program(void)
{
    cleanup_error struct error *err = NULL;
    ck_assert_msg(service_table_program(&table, nft, &(bool){false}, &err), "%s",
                  error_message(err));
    strmap_clear(&problems, free);
    problems = rules_take_problems(rules);
}

static void check_problem(const char *name, const char *text)
{
    const struct rules_problem *problem = strmap_get(&problems, name);
    ck_assert_msg(problem && strstr(problem->message, text), "%s: %s", name,
                  problem ? problem->message : "no problem");
}

static int answerer(const char *ip, int port)
{
    return reach(servers, NULL, ip, port, NULL);
}

static void set_bystander(void)
{
    set(BYSTANDER, "a/web",
        "{'spec':{'type':'NodePort','clusterIP':'10.96.0.7','ports':[{'port':80,'nodePort':30080}]}}");
}

static void set_up_table(void)
{
    const struct settings settings = {.cluster_cidr = "10.244.0.0/16", .configure_routes = true};
    setup();
    shell("ip route add 192.0.0.0/8 dev lo src " NODE);
    table = (struct service_table){.family = AF_INET, .rules = rules};
    reserved_addresses_update(&reserved, &settings, &(struct kube_object_list){0}, NULL,
                              "https://192.0.2.100:7443");
    for (size_t i = 0; i < ARRAY_LEN(servers); i++)
        servers[i] = server(SOCK_STREAM, endpoint_ips[i]);
    program();
}

static void tear_down_table(void)
{
    strmap_clear(&problems, free);
    reserved_addresses_clear(&reserved);
    teardown();
}

static const struct {
    const char *ip;
    int port;
    const char *user;
} collisions[] = {
    {"10.96.0.7", 80, "the cluster IP of another Service"},
    {"010.096.000.007", 80, "the cluster IP of another Service"},
    {"::ffff:10.96.0.7", 80, "the cluster IP of another Service"},
    {"10.96.0.8", 80, "own cluster IP"},
    {NODE, 30080, "a node port of another Service"},
    {NODE, 10250, "the kubelet"},
    {NODE, 22, "ssh"},
    {"192.0.2.100", 7443, "the apiserver"},
    {"10.244.1.2", 8080, "the pod network"},
};

/* The tenant is first, so the bystander must displace it. */
START_TEST(external_ips_yield)
{
    cleanup_free char *tenant = mem_printf(
        "{'spec':{'clusterIP':'10.96.0.8','externalIPs':['%s','192.0.2.1','%s','192.0.2.1'],"
        "'ports':[{'port':%d}]}}",
        collisions[_i].ip, collisions[_i].ip, collisions[_i].port);
    set(TENANT, "b/tenant", tenant);
    program();
    set_bystander();
    set(TENANT, "b/tenant", tenant);
    commit();
    program();
    check_problem("b/tenant", collisions[_i].user);
    ck_assert_uint_eq(problems.count, 1);
    ck_assert_int_eq(answerer("10.96.0.7", 80), BYSTANDER);
    ck_assert_int_eq(answerer(NODE, 30080), BYSTANDER);
    ck_assert_int_eq(answerer("10.244.1.2", 8080), BYSTANDER);
    ck_assert_int_eq(answerer("192.0.2.1", collisions[_i].port), TENANT);
}
END_TEST

START_TEST(a_node_port_comes_and_goes)
{
    set(TENANT, "b/tenant",
        "{'spec':{'clusterIP':'10.96.0.8','externalIPs':['" NODE "'],'ports':[{'port':30080}]}}");
    commit();
    ck_assert_int_eq(answerer(NODE, 30080), TENANT);
    set_bystander();
    commit();
    ck_assert_int_eq(answerer(NODE, 30080), BYSTANDER);
    rules_set(rules, "a/web", NULL);
    commit();
    ck_assert_int_eq(answerer(NODE, 30080), TENANT);
}
END_TEST

START_TEST(source_ranges_of_a_loser_have_no_effect)
{
    set_bystander();
    set(TENANT, "b/tenant",
        "{'spec':{'type':'LoadBalancer','clusterIP':'10.96.0.8','ports':[{'port':80}],"
        "'loadBalancerSourceRanges':['1.0.0.0/8','1.2.0.0/16','1.0.0.0/8']},"
        "'status':{'loadBalancer':{'ingress':[{'ip':'10.96.0.7'},{'ip':'192.0.2.1'}]}}}");
    commit();
    ck_assert_int_eq(answerer("10.96.0.7", 80), BYSTANDER);
}
END_TEST

/* Several changes go into one transaction, and commit() fails if the kernel refuses it. */
START_TEST(random_collisions_give_valid_transactions)
{
    static const char *const ips[] = {"10.96.0.1", "10.96.0.2", NODE, "192.0.2.1"};
    static const char *const extras[] = {
        "", ",'sessionAffinity':'ClientIP'",
        ",'externalTrafficPolicy':'Local','healthCheckNodePort':30001",
        ",'loadBalancerSourceRanges':['10.0.0.0/8']"};
    unsigned seed = 98;
    for (int round = 0; round < 600; round++) {
        int n = rand_r(&seed) % 4, draw = rand_r(&seed);
        cleanup_free char *name = mem_printf("ns/s%d", n);
        cleanup_free char *fields = mem_printf(
            "{'spec':{'type':'LoadBalancer','clusterIP':'10.96.0.%d','externalIPs':['%s'],'ports':"
            "[{'port':%d,'nodePort':%d}]%s},'status':{'loadBalancer':{'ingress':[{'ip':'%s'}]}}}",
            n + 1, ips[draw % 4], 30000 + draw / 4 % 2, 30000 + draw / 8 % 3, extras[draw / 24 % 4],
            ips[draw / 96 % 4]);
        int state = rand_r(&seed) % 5;
        if (state < 2)
            rules_set(rules, name, state ? build(name, fields, "{}") : NULL);
        else
            set(n % 2, name, fields);
        if (rand_r(&seed) % 3 == 0)
            commit();
    }
    for (int n = 0; n < 4; n++) {
        cleanup_free char *name = mem_printf("ns/s%d", n);
        rules_set(rules, name, NULL);
    }
    commit();
    ck_assert_uint_eq(rules_claims(rules)->by_key.count, 0);
    shell("! nft list maps | grep -q elements");
}
END_TEST

/* --- refusals --- */

/* An IPv6 endpoint in the IPv4 table, which no object of the API leads to. */
static void set_numbered(int number, bool is_broken)
{
    cleanup_free char *name = mem_printf("b/s%d", number);
    cleanup_free char *fields =
        mem_printf("{'spec':{'clusterIP':'10.96.1.%d','ports':[{'port':80}]}}", number);
    struct proxy_service *s = build_for(TENANT, name, fields);
    if (is_broken)
        address_parse("fd00::1", &s->groups[0].endpoints[0].ip);
    rules_set(rules, name, s);
}

START_TEST(refused_services_are_left_out)
{
    table.is_current = _i; /* at the start, and later */
    for (int n = 1; n <= 20; n++)
        set_numbered(n, n == 7 || n == 20);
    set_bystander();
    program();
    ck_assert_uint_eq(problems.count, 2);
    check_problem("b/s7", "nftables refuses");
    check_problem("b/s20", "nftables refuses");
    ck_assert_int_eq(answerer("10.96.0.7", 80), BYSTANDER);
    ck_assert_int_eq(answerer("10.96.1.8", 80), TENANT);
    bool had_work = false;
    ck_assert(service_table_program(&table, nft, &had_work, NULL));
    ck_assert(!had_work);
    set_numbered(7, false);
    program();
    ck_assert_uint_eq(problems.count, 0);
    ck_assert_int_eq(answerer("10.96.1.7", 80), TENANT);
}
END_TEST

START_TEST(a_general_failure_blames_nobody)
{
    set_bystander();
    program();
    struct nft *other = nft_new(NULL);
    ck_assert(
        nft_run(other, "flush ruleset\nadd table ip " RULES_TABLE " { flags owner; }\n", NULL));
    set_numbered(1, false);
    cleanup_error struct error *err = NULL;
    ck_assert(!service_table_program(&table, nft, &(bool){false}, &err));
    ck_assert_ptr_nonnull(strstr(error_message(err), "not permitted"));
    nft_free(other);
    program();
    ck_assert_uint_eq(problems.count, 0);
    ck_assert_int_eq(answerer("10.96.0.7", 80), BYSTANDER);
    ck_assert_int_eq(answerer("10.96.1.1", 80), TENANT);
}
END_TEST

/* --- sizes --- */

struct shape {
    int ports, external_ips, endpoints;
    const char *extra;
};

/* Only the last port leads to 8080, and only the first endpoint answers. */
static void set_large(const char *name, int number, struct shape shape)
{
    cleanup_buf struct buf fields = {0}, slice = {0};
    buf_printf(&fields, "{'spec':{'clusterIP':'10.96.2.%d',%s'externalIPs':[''", number,
               shape.extra ? shape.extra : "");
    for (int i = 0; i < shape.external_ips; i++)
        buf_printf(&fields, ",'192.%d.%d.%d'", number, i / 256, i % 256);
    buf_adds(&fields, "],'ports':[{}");
    buf_adds(&slice, "{'ports':[{}");
    for (int i = 1; i <= shape.ports; i++) {
        buf_printf(&fields, ",{'name':'p%d','port':%d}", i, i);
        buf_printf(&slice, ",{'name':'p%d','port':%d}", i, i == shape.ports ? 8080 : 10000 + i);
    }
    buf_adds(&fields, "]}}");
    buf_printf(&slice, "],'endpoints':[{'addresses':['%s']}", endpoint_ips[TENANT]);
    for (int i = 1; i < shape.endpoints; i++)
        buf_printf(&slice, ",{'addresses':['10.245.%d.%d']}", i / 256, i % 256);
    buf_adds(&slice, "]}");
    rules_set(rules, name, build(name, buf_str(&fields), buf_str(&slice)));
}

START_TEST(many_ports_share_their_chains)
{
    set_large("b/ports", 1, (struct shape){.ports = 2000, .external_ips = 1, .endpoints = 1});
    program();
    ck_assert_int_eq(answerer("10.96.2.1", 2000), TENANT);
    ck_assert_int_eq(answerer("192.1.0.0", 2000), TENANT);
    struct element_list chains = {0}, sets = {0};
    ck_assert(table_names(AF_INET, RULES_TABLE, &chains, &sets));
    ck_assert_uint_lt(chains.count + sets.count, 100);
    element_list_clear(&chains);
    element_list_clear(&sets);
}
END_TEST

START_TEST(addresses_and_endpoints_are_not_multiplied)
{
    set_large("b/wide", 1, (struct shape){.ports = 1, .external_ips = 2000, .endpoints = 2000});
    cleanup_buf struct buf commands = {0};
    rules_take_changes(rules, &commands);
    run(buf_str(&commands));
    ck_assert_ptr_nonnull(strstr(commands.data, "192.1.7.0 . 6 . 1 : goto"));
    ck_assert_uint_lt(commands.len, 1 << 20);
}
END_TEST

static const struct shape oversized[] = {
    {.ports = 5000, .external_ips = 5000, .endpoints = 1},
    {.ports = 5000, .endpoints = 1000},
    {.ports = 500, .external_ips = 14, .endpoints = 15},
    {.ports = 100, .endpoints = 100, .extra = "'sessionAffinity':'ClientIP',"},
};

START_TEST(an_oversized_service_is_left_out)
{
    set_large("b/large", 1, (struct shape){.ports = 1, .endpoints = 1});
    program();
    set_large("b/large", 1, oversized[_i]);
    set_bystander();
    program();
    check_problem("b/large", "more than 100000 entries");
    ck_assert_int_eq(answerer("10.96.0.7", 80), BYSTANDER);
    shell("! nft list ruleset | grep -q 10.96.2.1");
}
END_TEST

START_TEST(a_namespace_has_a_limit_too)
{
    const struct shape large = {.ports = 90, .endpoints = 1000};
    set_large("b/first", 1, large);
    set_large("b/second", 2, large);
    set_large("b/second", 2, large);
    set_large("b/third", 3, large);
    set_large("b/small", 4, (struct shape){.ports = 1, .endpoints = 1});
    set_large("c/other", 5, large);
    struct rules_udp_list rendered = rules_take_udp(rules);
    rules_udp_clear(&rendered);
    strmap_clear(&problems, free);
    problems = rules_take_problems(rules);
    ck_assert_uint_eq(problems.count, 1);
    check_problem("b/third", "of its namespace");
}
END_TEST

int main(void)
{
    if (geteuid() != 0) {
        printf("0%%: Checks: 0, Failures: 0, Errors: 0 (needs root)\n");
        return 0;
    }
    Suite *s = suite_create("kube-proxy isolates Services");
    TCase *t = tcase_create("isolation");
    tcase_add_checked_fixture(t, set_up_table, tear_down_table);
    tcase_set_timeout(t, 120);
    tcase_add_loop_test(t, external_ips_yield, 0, ARRAY_LEN(collisions));
    tcase_add_test(t, a_node_port_comes_and_goes);
    tcase_add_test(t, source_ranges_of_a_loser_have_no_effect);
    tcase_add_test(t, random_collisions_give_valid_transactions);
    tcase_add_loop_test(t, refused_services_are_left_out, 0, 2);
    tcase_add_test(t, a_general_failure_blames_nobody);
    tcase_add_test(t, many_ports_share_their_chains);
    tcase_add_test(t, addresses_and_endpoints_are_not_multiplied);
    tcase_add_loop_test(t, an_oversized_service_is_left_out, 0, ARRAY_LEN(oversized));
    tcase_add_test(t, a_namespace_has_a_limit_too);
    suite_add_tcase(s, t);
    return suite_run(s);
}
