/* The node's address, in a network namespace whose only interface changes. */
#include <sched.h>
#include "common/linux/child.h"
#include "kubelet/node/address_watch.h"
#include "tests/unit/suite.h"

static void run(const char *script)
{
    ck_assert_int_eq(
        child_run(&(struct child_command){.argv = ARGV("sh", "-ec", script), .timeout_ms = 60000},
                  NULL),
        0);
}

START_TEST(the_address_follows_the_machine_and_stays_while_it_has_none)
{
    ck_assert_int_eq(unshare(CLONE_NEWNET), 0);
    static struct kubelet k = {.node_name = (char *)"localhost", .node_ip = (char *)"192.0.2.1"};
    run("ip link add v0 type veth peer name v1; ip link set v0 up; ip link set v1 up;"
        "ip address add 192.0.2.1/24 dev v0; ip route add default via 192.0.2.9");
    ck_assert(!node_address_refresh(&k, false));
    run("ip address flush dev v0");
    ck_assert(!node_address_refresh(&k, false));
    ck_assert_str_eq(k.node_ip, "192.0.2.1");
    run("ip address add 192.0.2.2/24 dev v0; ip route replace default via 192.0.2.9");
    ck_assert(node_address_refresh(&k, false));
    ck_assert_str_eq(k.node_ip, "192.0.2.2");
}
END_TEST

int main(void)
{
    Suite *s = suite_create("node address");
    TCase *t = tcase_create("node address");
    tcase_add_test(t, the_address_follows_the_machine_and_stays_while_it_has_none);
    suite_add_tcase(s, t);
    return suite_run(s);
}
