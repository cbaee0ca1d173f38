/* Checks whether this machine can be a node.
 * Every check has a name, by which --ignore-preflight-errors turns it into a warning, and every
 * message says how to fix the problem. */
#include "tools/skiff/node/preflight.h"
#include <stdarg.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include "common/base/mem.h"
#include "common/base/timefmt.h"
#include "common/linux/kernel_tunables.h"
#include "tools/skiff/base/console.h"
#include "tools/skiff/base/files.h"
#include "tools/skiff/base/network.h"
#include "tools/skiff/base/process.h"
#include "tools/skiff/machine/floating_address.h"
#include "tools/skiff/node/disk_space.h"
#include "tools/skiff/node/firewall.h"
#include "tools/skiff/node/floating_checks.h"
#include "tools/skiff/node/inventory.h"
#include "tools/skiff/node/kernel.h"
#include "tools/skiff/node/kernel_settings.h"
#include "tools/skiff/node/runtime.h"

struct findings {
    const struct machine *machine;
    struct buf errors;
};

bool preflight_is_ignored(const struct machine *machine, const char *check)
{
    const cJSON *ignored = json_path(machine->settings, "nodeRegistration.ignorePreflightErrors");
    return json_has_str(ignored, check) || json_has_str(ignored, "all");
}

__attribute__((format(printf, 3, 4))) static void report(struct findings *findings,
                                                         const char *check, const char *format, ...)
{
    char message[2048];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(message, sizeof message, format, arguments);
    va_end(arguments);
    if (preflight_is_ignored(findings->machine, check))
        console_warn("[%s] %s", check, message);
    else
        buf_printf(&findings->errors, "\n  [%s] %s", check, message);
}

static void require_program(struct findings *findings, const char *program, const char *package)
{
    if (!process_is_installed(program))
        report(findings, "Programs", "%s is missing. Install the package %s.", program, package);
}

static void check_programs(struct findings *findings)
{
    const struct machine *machine = findings->machine;
    if (machine_uses_systemd(machine) && !file_exists("/run/systemd/system"))
        report(findings, "Init",
               "systemd does not run on this machine. With runit, set services.manager to runit. "
               "To try Skiff without installing services, use `skiff up`.");
    if (machine_is_control_plane(machine)) {
        require_program(findings, "tar", "tar");
        require_program(findings, "gzip", "gzip");
    }
    if (!machine_runs_pods(machine))
        return;
    if (machine_uses_systemd(machine) && file_exists("/run/systemd/system") &&
        !file_exists("/run/dbus/system_bus_socket"))
        report(findings, "DBus",
               "The kubelet reaches systemd through D-Bus, which does not run. Install the package "
               "dbus, and run `systemctl start dbus`.");
    require_program(findings, "containerd", "containerd");
    require_program(findings, "ctr", "containerd");
    if (!process_is_installed("crun"))
        require_program(findings, "runc", "crun or runc");
}

static void check_port(struct findings *findings, const char *protocol, int port,
                       const char *purpose, const char *alternative)
{
    cleanup_free char *user = network_port_user(protocol, port);
    cleanup_free char *check = mem_printf("Port-%d", port);
    if (user)
        report(findings, check, "%s needs port %d, but %s uses it. Stop that program%s.", purpose,
               port, user, alternative);
}

static void check_ports(struct findings *findings)
{
    const struct machine *machine = findings->machine;
    if (machine_runs_store(machine)) {
        const char *external = ", or use it as the store with the settings etcd.external";
        check_port(findings, "tcp", STORE_CLIENT_PORT, "The store", external);
        check_port(findings, "tcp", STORE_PEER_PORT, "The store", external);
    }
    if (machine_is_control_plane(machine)) {
        check_port(findings, "tcp", API_PORT, "The apiserver", "");
        check_port(findings, "tcp", 10257, "The controller-manager", "");
        check_port(findings, "tcp", 10259, "The scheduler", "");
    }
    check_port(findings, "tcp", 10249, "kube-proxy", "");
    check_port(findings, "tcp", 10256, "kube-proxy", "");
    if (!machine_runs_pods(machine))
        return;
    check_port(findings, "tcp", KUBELET_PORT, "The kubelet", "");
    check_port(findings, "tcp", 10248, "The kubelet", "");
    check_port(findings, "udp", VXLAN_PORT, "VXLAN", "");
    if (settings_bool(machine->settings, "addons.ingress") && machine_balances_on_nodes(machine) &&
        strcmp(settings_text(machine->settings, "ingress.serviceType"), "NodePort") != 0) {
        const char *without = json_str(machine->state, "server")
                                  ? ", or it will no longer be reached at this node's address"
                                  : ", or add --disable ingress";
        check_port(findings, "tcp", 80, "Ingress", without);
        check_port(findings, "tcp", 443, "Ingress", without);
    }
}

static void check_range(struct findings *findings, const char *setting, const char *what,
                        const char *flag)
{
    cleanup_json cJSON *ranges = settings_split(findings->machine->settings, setting);
    const cJSON *range;
    cJSON_ArrayForEach (range, ranges) {
        cleanup_free char *route = network_overlapping_route(range->valuestring);
        if (route)
            report(findings, "Routes",
                   "The %s range %s overlaps this machine's route to %s. Choose a free range with "
                   "`skiff init %s RANGE`, or remove the route.",
                   what, range->valuestring, route, flag);
    }
}

static void check_leftovers(struct findings *findings)
{
    static const char *const paths[] = {KUBELET_KUBECONFIG, ADMIN_KUBECONFIG,
                                        STORE_DATA_DIR "/member"};
    for (size_t i = 0; i < ARRAY_LEN(paths); i++)
        if (file_exists(paths[i]))
            report(findings, "Files",
                   "%s exists, so another Kubernetes is or was installed here. Remove it first, "
                   "for example with `kubeadm reset`.",
                   paths[i]);
}

static void check_containerd_root(struct findings *findings)
{
    const char *root = settings_text(findings->machine->settings, "containerd.root");
    struct stat status;
    cleanup_names char **names = directory_names(root);
    if (!machine_is_set_up() && names[0] && stat(root, &status) == 0 &&
        (status.st_mode & (S_IRGRP | S_IROTH)))
        console_warn(
            "[ContainerdRoot] containerd will make %s accessible to root only. If other users need the files in it, set containerd.root to a subdirectory.",
            root);
    if (inventory_is_foreign_containerd(root))
        report(findings, "ContainerdRoot",
               "%s holds the data of another containerd. Set containerd.root to another directory.",
               root);
}

static void check_cgroups(struct findings *findings)
{
    const char *boot_file = file_exists("/boot/firmware/cmdline.txt") ? "/boot/firmware/cmdline.txt"
                            : file_exists("/boot/cmdline.txt")        ? "/boot/cmdline.txt"
                                                                      : NULL;
    if (!kernel_has_cgroup_controller("memory"))
        report(
            findings, "MemoryCgroup",
            "The memory cgroup is disabled. Add \"cgroup_enable=memory cgroup_memory=1\" to %s%s "
            "and reboot.",
            boot_file ? "the end of the line in " : "the kernel's command line",
            boot_file ? boot_file : " (GRUB_CMDLINE_LINUX in /etc/default/grub, then update-grub)");
    if (!kernel_has_cgroup_controller("cpu"))
        report(findings, "CPUCgroup",
               "The cpu cgroup is missing. Remove cgroup_disable=cpu from the kernel's command "
               "line, or use a kernel with CONFIG_CGROUP_SCHED.");
}

static void check_kernel_options(struct findings *findings)
{
    kernel_option_set missing = kernel_find_missing(findings->machine);
    cleanup_free char *required = kernel_options_describe(missing, KERNEL_REQUIRED);
    cleanup_free char *limits = kernel_options_describe(missing, KERNEL_LIMITS);
    if (required)
        report(findings, "Modules", "%s " KERNEL_REMEDY, required);
    if (limits)
        console_warn("[Modules] %s", limits);
}

static void check_kernel_settings(struct findings *findings)
{
    cleanup_error struct error *err = NULL;
    if (kernel_settings_are_protected(findings->machine) && !kernel_tunables_check(&err))
        report(findings, "KernelSettings",
               "%s. Set these values with sysctl, or turn the kubelet's protectKernelDefaults off.",
               error_message(err));
}

static void check_runtime(struct findings *findings)
{
    cleanup_error struct error *err = NULL;
    /* After another error, the trial would only repeat it less clearly. */
    if (!findings->errors.len && !runtime_check(findings->machine, &err))
        report(findings, "Runtime",
               "%.900s. Install or upgrade the package runc, and leave containerd.runtime empty.",
               error_message(err));
    if (runtime_apparmor_support() == APPARMOR_WITHOUT_PARSER)
        console_warn(
            "[AppArmor] The kernel has AppArmor, but /sbin/apparmor_parser is missing. Containers run unconfined, and those that ask for a profile do not start. Install the package apparmor and run `skiff upgrade`.");
}

static void check_clock(void)
{
    enum { SLACK_SECONDS = 24 * 3600 };
    char now[TIME_TEXT_MAX];
    if (time_now_seconds() + SLACK_SECONDS < paths_build_time())
        console_warn("[Clock] The clock says %s, which is before Skiff was built. The cluster "
                     "works all the same, but join tokens expire when the clock is set.",
                     time_format(time_now_seconds(), now));
}

static void check_disk(struct findings *findings)
{
    enum { NEEDED_MB = 300 };
    struct statvfs disk;
    if (statvfs("/var/lib", &disk) != 0)
        return;
    unsigned long long free_mb = (unsigned long long)disk.f_bavail * disk.f_frsize >> 20;
    cleanup_error struct error *err = NULL;
    if (free_mb < NEEDED_MB)
        report(findings, "Disk", "/var/lib has %llu MB free. Make room for at least %d MB.",
               free_mb, NEEDED_MB);
    else if (machine_runs_pods(findings->machine) && !disk_space_check(findings->machine, &err))
        console_warn("[Disk] %s.", error_message(err));
}

static void check_external_store(struct findings *findings)
{
    static const char *const files[] = {"etcd.external.caFile", "etcd.external.certFile",
                                        "etcd.external.keyFile"};
    for (size_t i = 0; i < ARRAY_LEN(files); i++) {
        const char *path = settings_text(findings->machine->settings, files[i]);
        if (*path && !file_exists(path))
            report(findings, "ExternalEtcd", "%s names %s, which is missing. Copy it here.",
                   files[i], path);
    }
}

static void check_floating_address(struct findings *findings)
{
    const struct machine *machine = findings->machine;
    /* The cluster that a machine joins holds the addresses already. */
    const cJSON *in_force = json_str(machine->state, "server") ? machine->settings : NULL;
    cleanup_error struct error *err = NULL;
    if (!floating_checks_run(in_force, machine, NULL, &err))
        report(findings, FLOATING_CHECK, "floatingAddress: %s.", error_message(err));
}

bool preflight_run(const struct machine *machine, struct error **err)
{
    struct findings findings = {.machine = machine};
    check_programs(&findings);
    check_clock();
    check_disk(&findings);
    check_kernel_options(&findings);
    if (machine_is_control_plane(machine))
        check_external_store(&findings);
    if (floating_address_runs_on(machine) && !json_bool(machine->state, "complete", false))
        check_floating_address(&findings);
    if (machine_runs_pods(machine)) {
        check_containerd_root(&findings);
        check_cgroups(&findings);
        check_kernel_settings(&findings);
        check_runtime(&findings);
    }
    if (!machine_is_set_up()) {
        check_leftovers(&findings);
        check_ports(&findings);
        check_range(&findings, "networking.podSubnet", "pod", "--pod-network-cidr");
        check_range(&findings, "networking.serviceSubnet", "Service", "--service-cidr");
    }
    cleanup_free char *advice = firewall_advice(machine);
    if (advice)
        console_warn("[Firewall] %s", advice);
    if (!findings.errors.len)
        return true;
    error_setf(err,
               "this machine is not ready:%s\nTo go on despite a check, add "
               "--ignore-preflight-errors NAME.",
               findings.errors.data);
    buf_free(&findings.errors);
    return false;
}
