/* Resource usage: what is read from control groups and /proc, rates, and who may see it. */
#include <check.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include "common/base/mem.h"
#include "kubelet/files/resolv.h"
#include "kubelet/server/auth.h"
#include "kubelet/stats/stats.h"
#include "tests/unit/suite.h"

static char root[64];

static void put(const char *file, const char *text)
{
    cleanup_free char *path = mem_printf("%s/%s", root, file);
    for (char *p = path + strlen(root) + 1; (p = strchr(p, '/')); p++) {
        *p = '\0';
        mkdir(path, 0755);
        *p = '/';
    }
    ck_assert(buf_write_file_atomic(path, text, strlen(text), 0644, NULL));
}

static void setup(void)
{
    strcpy(root, "/tmp/test-stats-XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(root));
}

static void teardown(void)
{
    cleanup_free char *command = mem_printf("rm -rf %s", root);
    ck_assert_int_eq(system(command), 0);
}

START_TEST(test_cgroup_v1)
{
    put("cpu,cpuacct/cgroup.procs", "");
    put("memory/cgroup.procs", "");
    put("pids/cgroup.procs", "");
    put("cpu,cpuacct/h/kubepods/podx/cpuacct.usage", "123456789\n");
    put("memory/h/kubepods/podx/memory.usage_in_bytes", "1000000\n");
    put("memory/h/kubepods/podx/memory.limit_in_bytes", "9223372036854771712\n");
    put("memory/h/kubepods/podx/memory.stat",
        "inactive_file 1\ntotal_rss 700\ntotal_pgfault 5\ntotal_pgmajfault 2\ntotal_inactive_file "
        "400000\n");
    put("pids/h/kubepods/podx/pids.current", "7\n");
    put("memory/h/kubepods/podx/c/cgroup.procs", "4711\n");
    struct cgroups *g = cgroups_new(root, "/h");
    struct cgroup_usage u;
    usage_of_cgroup(g, "/h/kubepods/podx", &u);
    ck_assert(u.has_cpu && u.has_memory && u.has_pids);
    ck_assert_uint_eq(u.cpu_ns, 123456789);
    ck_assert_uint_eq(u.working_set, 600000);
    ck_assert_uint_eq(u.rss, 700);
    ck_assert_uint_eq(u.page_faults, 5);
    ck_assert_uint_eq(u.major_page_faults, 2);
    ck_assert_uint_eq(u.memory_limit, 0); /* the kernel's "none" */
    ck_assert_uint_eq(u.pids, 7);
    ck_assert_int_eq(usage_any_pid(g, "/h/kubepods/podx"), 4711);
    usage_of_cgroup(g, "/h/kubepods/gone", &u);
    ck_assert(!u.has_cpu && !u.has_memory && !u.has_pids);
    cgroups_free(g);
}
END_TEST

START_TEST(test_cgroup_v2)
{
    put("cgroup.controllers", "cpu memory pids\n");
    put("kubepods/podx/cpu.stat", "usage_usec 2500\nuser_usec 1\n");
    put("kubepods/podx/memory.current", "5000\n");
    put("kubepods/podx/memory.max", "max\n");
    put("kubepods/podx/memory.stat", "anon 10\ninactive_file 9000\npgfault 3\n");
    put("kubepods/podx/memory.swap.current", "12\n");
    put("kubepods/podx/memory.swap.max", "4096\n");
    struct cgroups *g = cgroups_new(root, "/");
    struct cgroup_usage u;
    usage_of_cgroup(g, "/kubepods/podx", &u);
    ck_assert_uint_eq(u.cpu_ns, 2500000);
    ck_assert_uint_eq(u.memory, 5000);
    ck_assert_uint_eq(u.working_set, 0); /* never below zero */
    ck_assert_uint_eq(u.memory_limit, 0);
    ck_assert_uint_eq(u.swap, 12);
    ck_assert(u.has_swap_limit && u.swap_limit == 4096);
    ck_assert(!u.has_pids);
    put("kubepods/podx/memory.swap.max", "max\n");
    usage_of_cgroup(g, "/kubepods/podx", &u);
    ck_assert(!u.has_swap_limit);
    cgroups_free(g);
}
END_TEST

/* No machine that runs this test has used so little. */
static void check_node(bool own_cpu, bool own_memory)
{
    struct cgroups *g = cgroups_new(root, "/");
    struct cgroup_usage node, machine;
    usage_of_node(g, &node);
    usage_of_machine(&machine);
    ck_assert(node.has_cpu && node.has_memory);
    ck_assert_int_eq(node.cpu_ns == 2000, own_cpu);
    ck_assert_int_eq(node.working_set == 4000, own_memory);
    ck_assert_uint_eq(node.memory_limit, machine.memory_limit);
    cgroups_free(g);
}

START_TEST(test_node_v1)
{
    put("cpu,cpuacct/cgroup.procs", "");
    put("cpu,cpuacct/cpuacct.usage", "2000\n");
    put("memory/cgroup.procs", "");
    put("memory/memory.usage_in_bytes", "5000\n");
    put("memory/memory.stat", "total_inactive_file 1000\n");
    check_node(true, true);
    put("cpu,cpuacct/release_agent", "");
    check_node(false, true);
    put("memory/release_agent", "");
    check_node(false, true);
}
END_TEST

START_TEST(test_node_v2)
{
    put("cgroup.controllers", "cpu\n");
    put("cpu.stat", "usage_usec 2\n");
    check_node(false, false); /* an old kernel */
    put("memory.stat", "anon 2000\nfile 3000\nslab 70000\ninactive_file 1000\n");
    check_node(false, true);
    put("cgroup.type", "domain\n");
    put("memory.stat", "anon 1\ninactive_file 1000\n");
    put("memory.current", "5000\n");
    put("memory.max", "8000\n");
    check_node(true, true);
}
END_TEST

/* Waiting for processors, memory and disks, as a line of the kernel's each. */
#define PRESSURE "some avg10=1.50 avg60=0.25 avg300=0.00 total=1234567\nfull avg10=0.50 avg60=0.00 avg300=0.00 total=89\n"

START_TEST(test_details_v1)
{
    put("cpu,cpuacct/cgroup.procs", "");
    put("memory/cgroup.procs", "");
    put("blkio/cgroup.procs", "");
    put("cpu,cpuacct/p/cpu.stat", "nr_periods 10\nnr_throttled 3\nthrottled_time 2000000000\n");
    put("cpu,cpuacct/p/cpu.cfs_quota_us", "50000\n");
    put("cpu,cpuacct/p/cpu.cfs_period_us", "100000\n");
    put("cpu,cpuacct/p/cpuacct.usage_user", "7\n");
    put("memory/p/memory.stat", "cache 1\ntotal_cache 4096\n");
    put("memory/p/memory.oom_control", "oom_kill_disable 0\nunder_oom 0\noom_kill 2\n");
    put("blkio/p/blkio.throttle.io_service_bytes", "250:7 Read 100\n250:7 Write 200\n250:7 Sync 1\nTotal 301\n");
    put("blkio/p/blkio.throttle.io_serviced", "250:7 Read 1\n250:7 Write 2\n251:0 Read 9\n");
    struct cgroups *g = cgroups_new(root, "/");
    struct group_details d;
    details_of_cgroup(g, "/p", &d);
    ck_assert(d.has_cpu && d.has_memory && !d.pressure[STALLED_CPU].known);
    ck_assert_uint_eq(d.throttled_periods, 3);
    ck_assert_uint_eq(d.throttled_ns, 2000000000);
    ck_assert_int_eq(d.cpu_quota_us, 50000);
    ck_assert_uint_eq(d.user_ns, 7);
    ck_assert_uint_eq(d.cache, 4096);
    ck_assert_uint_eq(d.oom_kills, 2);
    ck_assert_uint_eq(d.io_count, 2);
    ck_assert_uint_eq(d.io[0].write_bytes, 200);
    ck_assert_uint_eq(d.io[0].writes, 2);
    ck_assert_uint_eq(d.io[1].reads, 9);
    cgroups_free(g);
}
END_TEST

START_TEST(test_details_v2)
{
    put("cgroup.controllers", "cpu memory io\n");
    put("p/cpu.stat", "usage_usec 9\nuser_usec 5\nsystem_usec 4\nnr_periods 10\nnr_throttled 3\nthrottled_usec 2000000\n");
    put("p/cpu.max", "50000 100000\n");
    put("unlimited/cpu.max", "max 100000\n");
    put("p/memory.stat", "anon 1\nfile 4096\nfile_mapped 512\n");
    put("p/memory.events", "low 0\nhigh 0\nmax 5\noom 2\noom_kill 2\n");
    put("p/io.stat", "250:7 rbytes=100 wbytes=200 rios=1 wios=2 dbytes=0 dios=0\nbroken\n");
    put("p/cpu.pressure", PRESSURE);
    put("p/io.pressure", "some avg10=0.00 avg60=0.00 avg300=0.00 total=5\n");
    struct cgroups *g = cgroups_new(root, "/");
    struct group_details d;
    details_of_cgroup(g, "/p", &d);
    ck_assert_uint_eq(d.system_ns, 4000);
    ck_assert_uint_eq(d.throttled_ns, 2000000000);
    ck_assert_int_eq(d.cpu_quota_us, 50000);
    ck_assert_uint_eq(d.cache, 4096);
    ck_assert_uint_eq(d.mapped_files, 512);
    ck_assert_uint_eq(d.oom_kills, 2);
    ck_assert_uint_eq(d.io_count, 1);
    ck_assert_uint_eq(d.io[0].writes, 2);
    ck_assert(d.pressure[STALLED_CPU].known && d.pressure[STALLED_IO].known && !d.pressure[STALLED_MEMORY].known);
    ck_assert_double_eq(d.pressure[STALLED_CPU].some.avg10, 1.5);
    ck_assert_uint_eq(d.pressure[STALLED_CPU].some.total_us, 1234567);
    ck_assert_uint_eq(d.pressure[STALLED_CPU].full.total_us, 89);
    ck_assert_uint_eq(d.pressure[STALLED_IO].full.total_us, 0);
    details_of_cgroup(g, "/unlimited", &d);
    ck_assert_int_eq(d.cpu_quota_us, -1);
    cgroups_free(g);
}
END_TEST

/* The servers that systemd-resolved asks, not itself. */
START_TEST(test_resolv_conf)
{
    put("uplink", "nameserver 192.0.2.1\n");
    cleanup_free char *uplink = mem_printf("%s/uplink", root), *path = mem_printf("%s/resolv.conf", root);
    static const struct {
        const char *text;
        bool real;
    } cases[] = {
        {"# stub\nnameserver 127.0.0.53\noptions edns0 trust-ad\nsearch .\n", true},
        {" nameserver\t127.0.0.54", true},
        {"nameserver 127.0.0.53\nnameserver 192.0.2.9\n", false},
        {"nameserver 127.0.0.1\n", false}, /* another server, of which nothing is known */
        {"nameserver 127.0.0.530\n", false},
        {"search example\n", false},
        {"", false},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        put("resolv.conf", cases[i].text);
        cleanup_buf struct buf out = {0};
        resolv_conf_read_beside(path, uplink, &out);
        ck_assert_str_eq(buf_str(&out), cases[i].real ? "nameserver 192.0.2.1\n" : cases[i].text);
    }
    cleanup_buf struct buf stub = {0}, none = {0};
    put("resolv.conf", cases[0].text);
    resolv_conf_read_beside(path, "/nowhere", &stub);
    ck_assert_str_eq(buf_str(&stub), cases[0].text);
    resolv_conf_read_beside("", uplink, &none);
    ck_assert_str_eq(buf_str(&none), "");
}
END_TEST

START_TEST(test_net_dev)
{
    static const char text[] =
        "Inter-|   Receive                                                |  Transmit\n"
        " face |bytes    packets errs drop fifo frame compressed multicast|bytes    packets errs "
        "drop fifo colls carrier compressed\n"
        "    lo: 1 1 0 0 0 0 0 0 1 1 0 0 0 0 0 0\n"
        "  eth0:1000 10 3 0 0 0 0 0 2000 20 4 0 0 0 0 0\n"
        "broken: x\n";
    struct net_interface i[4];
    ck_assert_uint_eq(usage_parse_net_dev(text, i, 4), 1);
    ck_assert_str_eq(i[0].name, "eth0");
    ck_assert_uint_eq(i[0].rx_bytes, 1000);
    ck_assert_uint_eq(i[0].rx_errors, 3);
    ck_assert_uint_eq(i[0].tx_bytes, 2000);
    ck_assert_uint_eq(i[0].tx_errors, 4);
    ck_assert_uint_eq(i[0].rx_packets, 10);
    ck_assert_uint_eq(i[0].tx_packets, 20);
    ck_assert_uint_eq(usage_parse_net_dev("", i, 4), 0);
    ck_assert_uint_eq(usage_parse_net_dev("eth0:", i, 4), 0);
}
END_TEST

static bool note(struct rates *r, int64_t ms, uint64_t cpu_ms, uint64_t *nanocores)
{
    struct cgroup_usage u = {
        .time_us = 1000000 + ms * 1000, .has_cpu = true, .cpu_ns = cpu_ms * 1000000};
    int64_t window;
    return rates_note(r, "/a", &u, nanocores, &window);
}

START_TEST(test_rates)
{
    struct rates *r = rates_new();
    uint64_t rate = 0;
    ck_assert(!note(r, 0, 0, &rate));
    ck_assert(!note(r, 1000, 1000, &rate)); /* too short to tell */
    ck_assert(note(r, 10000, 5000, &rate));
    ck_assert_uint_eq(rate, 500000000);
    ck_assert(note(r, 11000, 5000, &rate)); /* over eleven seconds, from the older look */
    ck_assert_uint_eq(rate, 454545454);
    ck_assert(note(r, 20000, 15000, &rate));
    ck_assert_uint_eq(rate, 1000000000);
    ck_assert(!note(r, 30000, 10, &rate)); /* a new group under the old name */
    ck_assert(note(r, 40000, 10, &rate));
    ck_assert_uint_eq(rate, 0);
    rates_expire(r, 1000000 + 40000000 + 61000000);
    ck_assert(!note(r, 200000, 10, &rate));
    rates_free(r);
}
END_TEST

START_TEST(test_attributes)
{
    static const struct {
        const char *method, *path, *verb, *first, *second;
    } cases[] = {
        {"GET", "/stats/summary", "get", "stats", NULL},
        {"GET", "/metrics", "get", "metrics", NULL},
        {"GET", "/metrics/cadvisor", "get", "metrics", NULL},
        {"GET", "/statusz", "get", "statusz", NULL},
        {"GET", "/flagz", "get", "configz", NULL},
        {"GET", "/metricsx", "get", "proxy", NULL},
        {"GET", "/logs/x", "get", "log", NULL},
        {"GET", "/containerLogs/a/b/c", "get", "proxy", NULL},
        {"POST", "/exec/a/b/c", "create", "proxy", NULL},
        {"GET", "/pods", "get", "pods", "proxy"},
        {"GET", "/healthz", "get", "healthz", "proxy"},
        {"BREW", "/pods", "", "pods", "proxy"},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct server_attributes a;
        server_attributes(cases[i].method, cases[i].path, &a);
        ck_assert_str_eq(a.verb, cases[i].verb);
        ck_assert_str_eq(a.subresources[0], cases[i].first);
        ck_assert_pstr_eq(a.subresources[1], cases[i].second);
    }
}
END_TEST

int main(void)
{
    Suite *s = suite_create("stats");
    TCase *t = tcase_create("usage");
    tcase_add_checked_fixture(t, setup, teardown);
    tcase_add_test(t, test_cgroup_v1);
    tcase_add_test(t, test_cgroup_v2);
    tcase_add_test(t, test_node_v1);
    tcase_add_test(t, test_node_v2);
    tcase_add_test(t, test_details_v1);
    tcase_add_test(t, test_details_v2);
    tcase_add_test(t, test_resolv_conf);
    suite_add_tcase(s, t);
    t = tcase_create("rest");
    tcase_add_test(t, test_net_dev);
    tcase_add_test(t, test_rates);
    tcase_add_test(t, test_attributes);
    suite_add_tcase(s, t);
    return suite_run(s);
}
