#include "kubelet/node/resource_managers.h"
#include <string.h>
#include <sys/sysinfo.h>
#include <unistd.h>
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/linux/id_map.h"
#include "kubelet/devices/allocations.h"
#include "kubelet/pod/device_health.h"
#include "kubelet/pod/pod.h"
#include "kubelet/pod/shared_cpus.h"

enum { RECONCILE_MS = 10000 };

static bool is_set(const char *flag)
{
    return flag && *flag;
}

bool resource_managers_check(const struct resource_manager_flags *flags,
                             int64_t *reserved_cpu_milli, struct error **err)
{
    cpu_set_t reserved;
    if (is_set(flags->cpu_policy) && !one_of(flags->cpu_policy, "none,static")) {
        error_setf(err, "--cpu-manager-policy must be none or static");
    } else if (is_set(flags->swap_behavior) &&
               !one_of(flags->swap_behavior, "NoSwap,LimitedSwap")) {
        error_setf(err, "--swap-behavior must be NoSwap or LimitedSwap");
    } else if (!cpus_parse(is_set(flags->reserved_cpus) ? flags->reserved_cpus : "", &reserved)) {
        error_setf(err, "--reserved-cpus must be a list of CPUs, such as 0-1,4");
    } else {
        *reserved_cpu_milli = (int64_t)CPU_COUNT(&reserved) * 1000;
        return true;
    }
    return false;
}

static bool reserve_cpus(const struct resource_manager_flags *flags, const struct node_facts *facts,
                         struct cpu_topology *topology, cpu_set_t *reserved, struct error **err)
{
    if (!cpus_read_topology("/sys/devices/system/cpu", topology)) {
        error_setf(err, "cannot read the CPUs' topology in /sys/devices/system/cpu");
        return false;
    }
    cpu_set_t online = topology->online;
    if (is_set(flags->reserved_cpus)) {
        cpus_parse(flags->reserved_cpus, reserved);
        CPU_AND(&online, &online, reserved);
        if (CPU_EQUAL(&online, reserved))
            return true;
        error_setf(err, "--reserved-cpus names a CPU that is not online");
        return false;
    }
    int count = (int)((facts->cpu_milli - facts->allocatable_cpu_milli + 999) / 1000);
    if (count == 0)
        log_warn("The static CPU policy keeps one CPU for the other containers; set "
                 "--reserved-cpus so that the scheduler knows");
    cpus_take(topology, &online, count ? count : 1, reserved);
    return true;
}

static void on_devices_changed(void *kubelet)
{
    struct kubelet *k = kubelet;
    struct node_agent *agent = __atomic_load_n(&k->agent, __ATOMIC_ACQUIRE);
    if (agent)
        node_agent_report(agent);
    device_health_changed(k);
    pods_retry_all(k);
}

static void on_allocations_changed(void *kubelet)
{
    struct kubelet *k = kubelet;
    pool_run(k->pool, shared_cpus_apply, k);
    pods_retry_all(k);
}

static void reconcile_cpus(void *kubelet)
{
    struct kubelet *k = kubelet;
    if (atomic_load(&k->stopping))
        return;
    shared_cpus_apply(k);
    pool_run_after(k->pool, RECONCILE_MS, reconcile_cpus, k);
}

static void apply_swap_behavior(struct kubelet *k, const char *behavior)
{
    bool is_v2 = cgroups_v2(k->cgroups);
    cleanup_free char *pods = cgroups_all_pods(k->cgroups);
    cleanup_free char *dir = cgroups_dir(k->cgroups, "memory", pods);
    cleanup_free char *limit = mem_printf(
        "%s/%s", dir ? dir : "", is_v2 ? "memory.swap.max" : "memory.memsw.limit_in_bytes");
    struct sysinfo machine;
    k->translate.limits_swap = access(limit, F_OK) == 0;
    if (is_set(behavior) && !(is_v2 && k->translate.limits_swap))
        log_warn("--swap-behavior has no effect: it needs cgroup v2 with swap accounting");
    else if (is_set(behavior) && same_text(behavior, "LimitedSwap") && sysinfo(&machine) == 0)
        k->translate.swap = (int64_t)machine.totalswap * machine.mem_unit;
}

/* By default, systemd does not delegate this controller to users. */
static bool require_cpuset(struct error **err)
{
    if (!id_map_is_partial() || access("/sys/fs/cgroup/cpuset.cpus.effective", F_OK) == 0 ||
        access("/sys/fs/cgroup/cpuset", F_OK) == 0)
        return true;
    error_setf(err, "the static CPU policy needs the cpuset cgroup controller; on the computer, "
                    "add cpuset to Delegate= with `sudo systemctl edit user@.service`, and reboot");
    return false;
}

bool resource_managers_start(struct kubelet *k, const struct resource_manager_flags *flags,
                             const struct node_facts *facts, struct error **err)
{
    static struct cpu_topology topology;
    apply_swap_behavior(k, flags->swap_behavior);
    k->device_plugins = device_plugins_new(k->root_dir, on_devices_changed, k);
    struct allocations_options o = {.root_dir = k->root_dir,
                                    .plugins = k->device_plugins,
                                    .changed = on_allocations_changed,
                                    .userdata = k};
    if (is_set(flags->cpu_policy) && !strcmp(flags->cpu_policy, "static")) {
        if (!require_cpuset(err) || !reserve_cpus(flags, facts, &topology, &o.reserved_cpus, err))
            return false;
        o.topology = &topology;
    }
    k->allocations = allocations_new(&o, err);
    if (!k->allocations)
        return false;
    if (o.topology)
        pool_run_after(k->pool, 1000, reconcile_cpus, k);
    return device_plugins_start(k->device_plugins, err);
}
