/* The rules that say how a setting may change, and the values that they compare. */
#include <string.h>
#include "common/base/mem.h"
#include "tools/skiff/node/components.h"
#include "tools/skiff/node/harmful_options.h"
#include "tools/skiff/node/setting_checks.h"
#include "tools/skiff/upgrade/transition.h"
#include "tests/unit/suite.h"

static cJSON *parse(const char *text)
{
    cleanup_error struct error *err = NULL;
    cJSON *settings = settings_parse(text, strlen(text), &err);
    ck_assert_msg(settings, "%s: %s", text, error_message(err));
    return settings;
}

static struct machine control_plane_with(const char *settings)
{
    const char *state = "{\"name\":\"one\",\"address\":\"192.0.2.10\",\"controlPlane\":true}";
    return (struct machine){.settings = parse(settings),
                            .state = json_parse(state, strlen(state), NULL)};
}

START_TEST(every_row_has_a_rule_and_a_refusal_has_advice)
{
    for (const struct setting *setting = settings_table; setting->path; setting++) {
        ck_assert_msg(setting->changes, "%s", setting->path);
        ck_assert_msg(setting->changes->kind != CHANGE_NEVER || setting->changes->note, "%s",
                      setting->path);
        cleanup_free char *parent = setting->type == FLAG ? settings_flag_parent(setting) : NULL;
        ck_assert_msg(!parent || settings_find(parent)->type == ARGUMENTS, "%s", setting->path);
    }
}
END_TEST

static const struct {
    const char *path, *settings;
    bool differs_from_default;
} comparisons[] = {
    {"containerd.root", "containerd: {root: /var/lib/skiff/containerd}", false},
    {"containerd.root", "containerd: {root: ''}", false},
    {"containerd.root", "containerd: {root: /srv/images}", true},
    {"nodeRegistration.enabled", "nodeRegistration: {enabled: true}", false},
    {"networking.backend", "networking: {backend: vxlan}", false},
    {"networking.backend", "networking: {backend: none}", true},
    {"networking.podSubnet",
     "networking: {podSubnet: '10.244.0.0/16,fd00::/56', serviceSubnet: '10.96.0.0/16,fd01::/112'}",
     false},
    {"etcd.external.endpoints", "etcd: {external: {endpoints: []}}", false},
    {"apiServer.extraArgs.secure-port", "apiServer: {extraArgs: {secure-port: 6443}}", false},
    {"apiServer.extraArgs.secure-port", "apiServer: {extraArgs: {secure_port: 1}}", true},
    {"apiServer.extraArgs.secure-port",
     "apiServer: {extraArgs: [{name: secure-port, value: 6443}, {name: secure-port, value: 1}]}",
     true},
    {"apiServer.extraArgs.encryption-provider-config",
     "apiServer: {extraArgs: {encryption-provider-config: ''}}", true},
};

START_TEST(only_what_a_rule_is_about_counts_as_a_change)
{
    cleanup_json cJSON *settings = parse(comparisons[_i].settings);
    ck_assert_msg(settings_differ(NULL, settings, settings_find(comparisons[_i].path)) ==
                      comparisons[_i].differs_from_default,
                  "%s", comparisons[_i].settings);
}
END_TEST

/* The applied settings, those of the trial, and what an undo leaves if it cannot return. */
static const char *const undone[][3] = {
    {"", "apiServer: {extraArgs: {v: 2, encryption-provider-config: /new}}",
     "apiServer: {extraArgs: {encryption-provider-config: /new}}"},
    {"apiServer: {extraArgs: [{name: encryption-provider-config, value: /old}, {name: v, value: 1}]}",
     "apiServer: {extraArgs: {encryption-provider-config: /new}}",
     "apiServer: {extraArgs: [{name: v, value: 1}, {name: encryption-provider-config, value: /new}]}"},
    {"clusterName: old",
     "{clusterName: new, etcd: {external: {endpoints: ['https://a'], caFile: /ca}}}",
     "{clusterName: old, etcd: {external: {endpoints: ['https://a'], caFile: /ca}}}"},
};

START_TEST(an_undo_keeps_only_the_settings_that_change_in_one_direction)
{
    cleanup_machine struct machine machine = control_plane_with(undone[_i][0]);
    cleanup_json cJSON *tried = parse(undone[_i][1]), *expected = parse(undone[_i][2]);
    ck_assert_ptr_nonnull(transition_find_one_way(&machine, tried));
    transition_keep_one_way(machine.settings, tried);
    ck_assert(json_equal(machine.settings, expected));
    ck_assert_ptr_null(transition_find_one_way(&machine, tried));
}
END_TEST

static const char *const mistaken[][2] = {
    {"timeout: 0", "timeout: "},
    {"networking: {loadBalancerSubnet: 10.96.1.0/24}", "overlaps networking.serviceSubnet"},
    {"networking: {loadBalancerSubnet: 192.0.2.0/28}", "contains this machine's address"},
    {"networking: {loadBalancerSubnet: 'fd00:1::/64'}", "use at most a /112"},
    {"containerd: {root: /var/lib}", "containerd.root: "},
    {"containerd: {shim: io.containerd.none.v9}", "containerd-shim-none-v9 is not installed"},
    {"scheduler: {extraArgs: {bind-address: 192.0.2.99}}", "scheduler.extraArgs: bind-address: "},
    {"scheduler: {extraArgs: {bind_address: 192.0.2.99}}", "scheduler.extraArgs: bind-address: "},
    {"scheduler: {extraArgs: {tls-cert-file: /etc/passwd}}", "holds no certificate"},
    {"proxy: {extraArgs: {cleanup: true}}", "makes the program exit"},
    {"proxy: {extraArgs: {init-only: true}}", "makes the program exit"},
    {"backup: {timeout: 10ms}", "too short for a backup"},
    {"localAPIEndpoint: {publicAddress: 127.0.0.1}", "other machines can reach"},
    {"tracing: {endpoint: 'http://:4318'}", "has no host"},
    {"nodeRegistration: {behindNAT: true}", "only a worker"},
    {"scheduler: {extraArgs: {tls-private-key-file: /etc/passwd}}", "holds no key"},
    {"scheduler: {extraArgs: {kubeconfig: /etc/passwd}}", "is not a kubeconfig"},
    {"etcd: {local: {extraArgs: {client-crl-file: /etc/passwd}}}", "holds no revocation list"},
    {"nodeRegistration: {kubeletExtraArgs: {node-ip: '127.0.0.1,192.0.2.99'}}",
     "not an address of"},
    {"nodeRegistration: {kubeletExtraArgs: {node-labels: 'a=b,c=d e'}}", "must be valid labels"},
    {"nodeRegistration: {kubeletExtraArgs: {node-labels: node-role.kubernetes.io/a=}}",
     "may not set"},
    {"nodeRegistration: {kubeletExtraArgs: {cgroup-root: pods}}", "must begin with a slash"},
    {"nodeRegistration: {kubeletExtraArgs: {container-runtime-endpoint: 'unix:///none'}}",
     "no such socket"},
};

START_TEST(a_mistaken_value_is_refused_only_when_it_is_new)
{
    cleanup_machine struct machine machine = control_plane_with(mistaken[_i][0]);
    cleanup_error struct error *err = NULL;
    ck_assert(!setting_checks_run(NULL, &machine, &err));
    ck_assert_msg(strstr(err->message, mistaken[_i][1]), "%s", err->message);
    ck_assert(setting_checks_run(machine.settings, &machine, NULL));
}
END_TEST

static const char *const unsupported[][2] = {
    {"apiServer: {extraArgs: {etcd-prefix: /other}}", "must be /registry"},
    {"apiServer: {extraArgs: [{name: etcd_prefix, value: ''}]}", "must be /registry"},
    {"apiServer: {extraArgs: {etcd-prefix: /registry, admission-control: ''}}", "every plugin"},
};

START_TEST(flags_for_test_suites_are_refused_even_on_a_new_machine)
{
    cleanup_machine struct machine machine = control_plane_with(unsupported[_i][0]);
    cleanup_error struct error *err = NULL;
    ck_assert(!transition_check(&machine, &err));
    ck_assert_msg(strstr(err->message, unsupported[_i][1]), "%s", err->message);
}
END_TEST

#define KUBELET(flags) "nodeRegistration: {kubeletExtraArgs: {" flags "}}"
/* The settings, and the refusal or NULL. */
static const char *const harmful[][2] = {
    {"controllerManager: {extraArgs: {controllers: -ttl}}", "as in \"*,-ttl\""},
    {"controllerManager: {extraArgs: {controllers: 'bootstrapsigner,-ttl'}}", "with a star"},
    {"controllerManager: {extraArgs: {controllers: '-ttl,*'}}", NULL},
    {"controllerManager: {extraArgs: {node-monitor-grace-period: 5s}}", "report every 10s"},
    {"controllerManager: {extraArgs: {node-monitor-grace-period: 5s}}\n" KUBELET(
         "node-lease-duration-seconds: 4"),
     NULL},
    {KUBELET("resolv-conf: /etc/missing.conf"), "resolv-conf: there is no such file"},
    {KUBELET("resolv_conf: /etc"), "resolv-conf: there is no such file"},
    {KUBELET("resolv-conf: ''"), NULL},
    {KUBELET("container-log-max-size: 10m"), "as in 10Mi"},
    {KUBELET("container-log-max-size: 10"), "as in 10Mi"},
    {KUBELET("container-log-max-size: 100k"), NULL},
    {KUBELET("system-reserved: 'cpu=500m,memory=500m'"), "thousandth of a byte"},
    {KUBELET("system-reserved: 'cpu=500m,memory=500Mi'"), NULL},
    {KUBELET("eviction-hard: memory.available<100m"), "thousandth of a byte"},
};

START_TEST(a_harmful_value_is_refused_unless_the_machine_runs_with_it)
{
    cleanup_machine struct machine machine = control_plane_with(harmful[_i][0]);
    cleanup_error struct error *err = NULL;
    ck_assert_msg(harmful_options_check(NULL, &machine, &err) == !harmful[_i][1], "%s",
                  harmful[_i][0]);
    ck_assert_msg(!err || strstr(err->message, harmful[_i][1]), "%s", error_message(err));
    ck_assert(harmful_options_check(&machine, &machine, NULL));
}
END_TEST

START_TEST(a_list_of_controllers_keeps_those_that_workers_need)
{
    cleanup_machine struct machine machine =
        control_plane_with("controllerManager: {extraArgs: {controllers: '*,-ttl'}}");
    cleanup_free char *list =
        component_flag(component_named("controller-manager"), &machine, "controllers");
    ck_assert_str_eq(list,
                     "*,-ttl,node-certificate-approver-controller,node-renewal-token-controller");
}
END_TEST

START_TEST(tokens_of_an_earlier_domain_stay_valid)
{
    cleanup_machine struct machine machine = control_plane_with("networking: {dnsDomain: new}");
    json_set(machine.state, "domains", json_split_commas("old,new"));
    cleanup_free char *issuers =
        component_flag(component_named("apiserver"), &machine, "service-account-issuer");
    ck_assert_str_eq(issuers,
                     "https://kubernetes.default.svc.new,https://kubernetes.default.svc.old");
}
END_TEST

/* The settings, and the scheduler's lease duration and its minimum. */
static const char *const elections[][3] = {
    {"failover: fast", "25s", "3s"},
    {"failover: kubernetes", NULL, NULL},
    {"scheduler: {extraArgs: {leader-elect-lease-duration: 60s}}", "60s", NULL},
    {"scheduler: {extraArgs: {leader-elect-retry-period: 5s}}", "25s", NULL},
};

START_TEST(the_lease_is_adaptive_unless_other_times_are_chosen)
{
    cleanup_machine struct machine machine = control_plane_with(elections[_i][0]);
    const struct component *scheduler = component_named("scheduler");
    cleanup_free char *lease = component_flag(scheduler, &machine, "leader-elect-lease-duration");
    cleanup_free char *minimum =
        component_flag(scheduler, &machine, "leader-elect-min-lease-duration");
    ck_assert_pstr_eq(lease, elections[_i][1]);
    ck_assert_pstr_eq(minimum, elections[_i][2]);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("change rules");
    TCase *all = tcase_create("all");
    tcase_set_timeout(all, 60);
    tcase_add_test(all, every_row_has_a_rule_and_a_refusal_has_advice);
    tcase_add_loop_test(all, only_what_a_rule_is_about_counts_as_a_change, 0,
                        ARRAY_LEN(comparisons));
    tcase_add_loop_test(all, an_undo_keeps_only_the_settings_that_change_in_one_direction, 0,
                        ARRAY_LEN(undone));
    tcase_add_loop_test(all, a_mistaken_value_is_refused_only_when_it_is_new, 0,
                        ARRAY_LEN(mistaken));
    tcase_add_loop_test(all, flags_for_test_suites_are_refused_even_on_a_new_machine, 0,
                        ARRAY_LEN(unsupported));
    tcase_add_loop_test(all, a_harmful_value_is_refused_unless_the_machine_runs_with_it, 0,
                        ARRAY_LEN(harmful));
    tcase_add_test(all, a_list_of_controllers_keeps_those_that_workers_need);
    tcase_add_test(all, tokens_of_an_earlier_domain_stay_valid);
    tcase_add_loop_test(all, the_lease_is_adaptive_unless_other_times_are_chosen, 0,
                        ARRAY_LEN(elections));
    suite_add_tcase(suite, all);
    return suite_run(suite);
}
