/* Pods' ways in and out in a real kernel: each test has a network namespace of its own as the host,
 * and one more as a pod. */
#include <check.h>
#include <netinet/in.h>
#include <sched.h>
#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>
#include "runtime/cni/network.h"
#include "common/base/buf.h"
#include "common/base/mem.h"
#include "tests/unit/suite.h"

static char root[64], netns[64];
static pid_t pod;

static void shell(const char *command)
{
    cleanup_free char *text =
        mem_printf("pod() { nsenter --net=%s \"$@\"; }; root=%s; %s", netns, root, command);
    ck_assert_msg(system(text) == 0, "%s", text);
}

static void setup(void)
{
    int ready[2];
    char byte;
    strcpy(root, "/tmp/skiff-cni-XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(root));
    ck_assert_int_eq(unshare(CLONE_NEWNET), 0);
    ck_assert_int_eq(pipe(ready), 0);
    pod = fork();
    if (pod == 0) {
        if (unshare(CLONE_NEWNET) != 0 || write(ready[1], "", 1) != 1)
            _exit(1);
        for (;;)
            pause();
    }
    ck_assert_int_eq(read(ready[0], &byte, 1), 1);
    close(ready[0]);
    close(ready[1]);
    snprintf(netns, sizeof netns, "/proc/%d/ns/net", (int)pod);
    shell("ip link set lo up");
}

static void teardown(void)
{
    kill(pod, SIGKILL);
    waitpid(pod, NULL, 0);
    shell("rm -rf $root");
}

static cJSON *config(const char *more)
{
    cleanup_free char *text = mem_printf(
        "{\"cniVersion\":\"1.0.0\",\"name\":\"net\",\"type\":\"skiff\",\"mtu\":1400,\"dataDir\":"
        "\"%s\",\"ranges\":[\"10.9.1.0/24\",\"fd00:9::/64\"]}",
        root);
    cleanup_json cJSON *extra = json_parse(more, strlen(more), NULL);
    cJSON *json = json_parse(text, strlen(text), NULL);
    while (extra && extra->child) {
        cJSON *item = cJSON_DetachItemViaPointer(extra, extra->child);
        json_map_set(json, item->string, item);
    }
    return json;
}

/* In a process of its own, as the runtime does it: "" or the error's message. The result of an ADD
 * is in the file `result`. */
static const char *call(char command, const char *container, const char *path, const char *more)
{
    static char message[512];
    cleanup_json cJSON *json = config(more);
    cleanup_free char *text = json_text(json), *file = mem_printf("%s/result", root);
    int out[2];
    ck_assert_int_eq(pipe(out), 0);
    pid_t pid = fork();
    if (pid == 0) {
        struct cni_config c;
        struct error *err = NULL;
        const struct cni_call who = {container, "eth0", path};
        if (!cni_config_parse(text, strlen(text), &c, &err))
            _exit(1);
        cJSON *result = command == 'A' ? network_add(&c, &who, &err) : NULL;
        bool ok = command == 'A'   ? result != NULL
                  : command == 'D' ? network_delete(&c, &who, &err)
                                   : network_check(&c, &who, &err);
        if (result) {
            char *printed = json_text(result);
            buf_write_file_atomic(file, printed, strlen(printed), 0600, NULL);
        }
        const char *why = ok ? "" : error_message(err);
        _exit(write(out[1], why, strlen(why)) < 0);
    }
    close(out[1]);
    ssize_t n = read(out[0], message, sizeof message - 1);
    close(out[0]);
    message[n > 0 ? n : 0] = '\0';
    int status;
    ck_assert_int_eq(waitpid(pid, &status, 0), pid);
    ck_assert_int_eq(status, 0);
    return message;
}

START_TEST(in_and_out)
{
    ck_assert_str_eq(call('A', "one", netns, "{}"), "");
    shell("ip -o addr show cni0 | grep -q 'inet 10.9.1.1/24'");
    shell("pod ip -o addr show eth0 | grep -q 'inet 10.9.1.2/24 brd 10.9.1.255'");
    shell("pod ip -o addr show eth0 | grep 'inet6 fd00:9::2/64' | grep -vq tentative");
    shell("pod ip route | grep -q 'default via 10.9.1.1'");
    shell("pod ip -6 route | grep -q 'default via fd00:9::1'");
    shell("pod ip link show eth0 | grep -q 'mtu 1400'");
    shell("bridge -d link | grep -q 'hairpin on'");
    shell("pod bash -c 'exec 3<>/dev/udp/10.9.1.1/9; echo x >&3'");
    ck_assert_str_ne(call('C', "one", netns, "{}"), ""); /* without prevResult */
    cleanup_buf struct buf result = {0}, previous = {0};
    cleanup_free char *file = mem_printf("%s/result", root);
    ck_assert(buf_read_file(&result, file, NULL));
    buf_printf(&previous, "{\"prevResult\":%s}", buf_str(&result));
    ck_assert_str_eq(call('C', "one", netns, buf_str(&previous)), "");
    shell("pod ip addr del 10.9.1.2/24 dev eth0");
    ck_assert_str_eq(call('C', "one", netns, buf_str(&previous)),
                     "address 10.9.1.2 has changed since it was created");
    ck_assert_ptr_nonnull(strstr(call('A', "one", netns, "{}"), "has its interface"));
    ck_assert_str_eq(call('D', "one", netns, "{}"), "");
    ck_assert_str_eq(call('D', "one", netns, "{}"), ""); /* as often as one likes */
    shell("! pod ip link show eth0 2>/dev/null && test ! -e $root/net/10.9.1.2");
}
END_TEST

/* CVE-2020-10749. In the second run, the bridge is one that an earlier release has left. */
START_TEST(router_advertisements_are_ignored)
{
    if (_i)
        shell("ip link add cni0 up type bridge && echo 2 >/proc/sys/net/ipv6/conf/cni0/accept_ra");
    ck_assert_str_eq(call('A', "one", netns, "{\"ranges\":[\"10.9.1.0/24\"]}"), "");
    shell("grep -qx 0 /proc/sys/net/ipv6/conf/cni0/accept_ra");
    shell("grep -qx 1 /proc/sys/net/ipv6/conf/veth*/disable_ipv6");
    shell("pod grep -qx 0 /proc/sys/net/ipv6/conf/eth0/accept_ra");
}
END_TEST

START_TEST(failure_leaves_nothing)
{
    shell("pod ip link add eth0 type veth peer name other");
    ck_assert_ptr_nonnull(strstr(call('A', "one", netns, "{}"), "File exists"));
    shell("test ! -e $root/net/10.9.1.2 && ! ip link show type veth | grep -q .");
    ck_assert_ptr_nonnull(strstr(call('A', "one", "/nowhere", "{}"), "/nowhere"));
}
END_TEST

START_TEST(of_another_plugin)
{
    /* What a pod has that was there before the node changed to this plugin. */
    cleanup_free char *make =
        mem_printf("ip link add vethold type veth peer name eth0 netns %d", (int)pod);
    shell(make);
    shell("mkdir -p $root/net && printf 'old\\r\\neth0' >$root/net/10.9.1.2");
    ck_assert_str_eq(call('D', "old", netns, "{}"), "");
    shell("! ip link show vethold 2>/dev/null && test ! -e $root/net/10.9.1.2");
}
END_TEST

#define PORTS                                                                                      \
    "{\"runtimeConfig\":{\"portMappings\":[{\"hostPort\":8080,\"containerPort\":80},{"             \
    "\"hostPort\":"                                                                                \
    "53,\"containerPort\":53,\"protocol\":\"UDP\"}]}}"

START_TEST(host_ports)
{
    ck_assert_str_eq(call('A', "one", netns, PORTS), "");
    shell("nft list table ip host-ports | grep -q 'dnat to 10.9.1.2:80'");
    shell("nft list table ip6 host-ports | grep -q 'dnat to .fd00:9::2.:53'");
    /* Whoever has one port later gets it; when they are gone it is the other's again. */
    shell("printf 'add rule ip host-ports to-pods tcp dport 8080 dnat to 10.9.1.9:80\\n' "
          ">$root/net/host-ports/two");
    kill(pod, SIGKILL);
    ck_assert_str_eq(call('D', "one", "/gone", "{}"), "");
    shell("nft list table ip host-ports | grep -q 'dnat to 10.9.1.9:80'");
    shell("! nft list table ip6 host-ports 2>/dev/null");
    shell("grep -q 1 /proc/sys/net/ipv4/conf/cni0/route_localnet");
    ck_assert_str_eq(call('D', "two", "/gone", "{}"), "");
    shell("! nft list table ip host-ports 2>/dev/null");
    shell("grep -q 0 /proc/sys/net/ipv4/conf/cni0/route_localnet");
}
END_TEST

START_TEST(files_of_an_earlier_boot_are_removed)
{
    ck_assert_str_eq(call('A', "one", netns, PORTS), "");
    shell("echo garbage >$root/net/10.9.1.9");
    ck_assert_str_eq(call('D', "other", "/gone", "{}"), "");
    shell("test -e $root/net/10.9.1.2 -a -e $root/net/10.9.1.9 -a -e $root/net/host-ports/one");
    shell("ln -sfn another-boot $root/net/boot && touch $root/net/10.9.1.8");
    ck_assert_str_eq(call('D', "other", "/gone", "{}"), "");
    shell("! ls $root/net | grep -E '^(10|fd00|host-ports)' && test -z \"$(nft list tables)\"");
    shell("test $(readlink $root/net/boot) != another-boot");
}
END_TEST

#define FIVE_ADDRESSES "{\"ranges\":[\"10.9.1.0/29\"]}"

START_TEST(a_full_range_gives_away_only_the_address_of_a_pod_that_is_gone)
{
    ck_assert_int_eq(unshare(CLONE_NEWNS), 0);
    shell("mount --make-rprivate / && mount -t tmpfs results /var/lib");
    ck_assert_str_eq(call('A', "running", netns, FIVE_ADDRESSES), "");
    /* The runtime has saved a result for each pod that it has not deleted yet. */
    shell("pod ip link set eth0 down name first && mkdir -p /var/lib/cni/results && "
          "touch /var/lib/cni/results/net-known-eth0 && cd $root/net && "
          "for i in 3 4 5; do printf 'known\\r\\neth0' >10.9.1.$i; done && "
          "touch -d '1 hour ago' 10.9.1.* && printf 'gone\\r\\neth0' >10.9.1.6");
    ck_assert_str_eq(call('A', "new", netns, FIVE_ADDRESSES),
                     "all addresses of 10.9.1.0/29 are taken");
    shell("cd $root/net && touch -d '1 hour ago' 10.9.1.6 && mkdir host-ports && "
          "rule='add rule ip host-ports to-pods tcp dport %s dnat to 10.9.1.%s:80\\n' && "
          "printf \"$rule\" 8080 6 >host-ports/gone && printf \"$rule\" 8081 3 >host-ports/known");
    ck_assert_str_eq(call('A', "new", netns, FIVE_ADDRESSES), "");
    shell("test ! -e $root/net/host-ports/gone && nft list table ip host-ports >$root/table && "
          "grep -q 10.9.1.3:80 $root/table && ! grep -q 10.9.1.6:80 $root/table");
    shell("cd $root/net && grep -q new 10.9.1.6 && grep -q running 10.9.1.2 && "
          "grep -q known 10.9.1.3");
}
END_TEST

/* Does a pod that sends to 127.0.0.1 by way of the host get to what listens there? */
static bool pod_reaches_host_loopback(void)
{
    shell("pod ip route replace default via 10.9.1.1 table 9"
          " && pod sysctl -qw net.ipv4.conf.eth0.route_localnet=1");
    cleanup_free char *connect = mem_printf("nsenter --net=%s timeout 1 bash -c "
                                            "'exec 3<>/dev/tcp/127.0.0.1/7000' 2>/dev/null",
                                            netns);
    return system(connect) == 0;
}

START_TEST(host_loopback_is_not_for_pods)
{
    struct sockaddr_in a = {
        .sin_family = AF_INET, .sin_port = htons(7000), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    ck_assert_int_eq(bind(listener, (struct sockaddr *)&a, sizeof a), 0);
    ck_assert_int_eq(listen(listener, 8), 0);
    shell("pod ip rule add pref 5 to 127.0.0.1 lookup 9 && pod ip rule add pref 10 lookup local && "
          "pod ip rule del pref 0");
    ck_assert_str_eq(call('A', "one", netns, PORTS), "");
    ck_assert(!pod_reaches_host_loopback());
    ck_assert_str_eq(call('D', "one", netns, "{}"), "");
    ck_assert_str_eq(call('A', "one", netns, "{}"), "");
    ck_assert(!pod_reaches_host_loopback());
    /* As earlier versions have left it: the next pod ends that. */
    shell("echo 1 >/proc/sys/net/ipv4/conf/cni0/route_localnet");
    ck_assert(pod_reaches_host_loopback());
    ck_assert_str_eq(call('D', "one", netns, "{}"), "");
    ck_assert_str_eq(call('A', "one", netns, "{}"), "");
    ck_assert(!pod_reaches_host_loopback());
    close(listener);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("network");
    TCase *t = tcase_create("network");
    tcase_set_timeout(t, 60);
    tcase_add_checked_fixture(t, setup, teardown);
    tcase_add_test(t, in_and_out);
    tcase_add_loop_test(t, router_advertisements_are_ignored, 0, 2);
    tcase_add_test(t, failure_leaves_nothing);
    tcase_add_test(t, of_another_plugin);
    tcase_add_test(t, host_ports);
    tcase_add_test(t, files_of_an_earlier_boot_are_removed);
    tcase_add_test(t, a_full_range_gives_away_only_the_address_of_a_pod_that_is_gone);
    tcase_add_test(t, host_loopback_is_not_for_pods);
    suite_add_tcase(s, t);
    return suite_run(s);
}
