#include "skiff/node/kernel.h"
#include <errno.h>
#include <linux/rtnetlink.h>
#include <pthread.h>
#include <sched.h>
#include <fcntl.h>
#include <string.h>
#include <sys/utsname.h>
#include "common/base/mem.h"
#include "skiff/base/files.h"
#include "skiff/base/network.h"
#include "skiff/base/process.h"
#include "common/linux/netlink.h"

#define IPV6_SETTINGS "/proc/sys/net/ipv6/conf"

bool kernel_has_module(const char *name)
{
    struct utsname system = {0};
    uname(&system);
    cleanup_free char *loaded = mem_printf("/sys/module/%s", name);
    cleanup_free char *list = mem_printf("/lib/modules/%s/modules.dep", system.release);
    return file_exists(loaded) || !file_exists(list) || !process_is_installed("modprobe") ||
           process_run(ARGV("modprobe", "--dry-run", name), -1, NULL, NULL);
}

bool kernel_has_cgroup_controller(const char *name)
{
    cleanup_free char *controllers = file_text("/sys/fs/cgroup/cgroup.controllers");
    if (!controllers) {
        cleanup_free char *version_1 = mem_printf("/sys/fs/cgroup/%s/cgroup.procs", name);
        return file_exists(version_1);
    }
    char *rest = NULL;
    for (char *word = strtok_r(controllers, " \n", &rest); word;
         word = strtok_r(NULL, " \n", &rest))
        if (strcmp(word, name) == 0)
            return true;
    return false;
}

bool kernel_lacks_ipv6_fib(void)
{
    static const char table[] = "skiff-trial { chain c { fib daddr type local; }; }";
    return !process_run(ARGV("nft", "--check", "table", "ip6", table), -1, NULL, NULL) &&
           process_run(ARGV("nft", "--check", "table", "ip", table), -1, NULL, NULL);
}

static bool has_value(const char *path, char value)
{
    cleanup_free char *text = file_text(path);
    return text && text[0] == value;
}

static bool set_value(const char *path, char value, struct error **err)
{
    if (has_value(path, value))
        return true;
    cleanup_close int fd = open(path, O_WRONLY | O_CLOEXEC);
    if (fd >= 0 && write(fd, &value, 1) == 1)
        return true;
    error_set_errno(err, errno, "write %s", path);
    return false;
}

/* With accept_ra 1, a machine that begins to forward would lose its IPv6 default route. */
static bool forward_ipv6(struct error **err)
{
    if (has_value(IPV6_SETTINGS "/all/forwarding", '1'))
        return true;
    cleanup_names char **interfaces = directory_names(IPV6_SETTINGS);
    for (char **name = interfaces; *name; name++) {
        cleanup_free char *path = mem_printf(IPV6_SETTINGS "/%s/accept_ra", *name);
        /* Pods' interfaces inherit the default, and must not be routers for the node. */
        if (strcmp(*name, "default") != 0 && has_value(path, '1') && !set_value(path, '2', err))
            return false;
    }
    return set_value(IPV6_SETTINGS "/all/forwarding", '1', err);
}

bool kernel_prepare(const struct machine *machine, struct error **err)
{
    /* They may be built in, so a failure means nothing. The preflight checks have looked. */
    process_run(ARGV("modprobe", "-qa", "overlay", "br_netfilter", "nf_tables", "veth"), -1, NULL,
                NULL);
    if (strcmp(machine_address(machine), ISOLATED_ADDRESS) == 0 &&
        !network_set_isolated_address(true, err))
        return false;
    return set_value("/proc/sys/net/ipv4/ip_forward", '1', err) &&
           (!strchr(settings_text(machine->settings, "networking.podSubnet"), ':') ||
            forward_ipv6(err));
}

static bool refuses_link_type(const char *type)
{
    cleanup_netlink struct netlink netlink = {0};
    if (unshare(CLONE_NEWNET) != 0 || !netlink_open(&netlink, NETLINK_ROUTE, NULL))
        return false;
    struct netlink_request request;
    netlink_request_begin(&request, RTM_NEWLINK, NLM_F_ACK | NLM_F_CREATE,
                          sizeof(struct ifinfomsg));
    struct nlattr *info = mnl_attr_nest_start(request.header, IFLA_LINKINFO);
    mnl_attr_put_strz(request.header, IFLA_INFO_KIND, type);
    mnl_attr_nest_end(request.header, info);
    return !netlink_exchange(&netlink, request.header, NULL, NULL) && errno == EOPNOTSUPP;
}

/* The namespace belongs to this thread, and ends with it. */
static void *try_link_type(void *type)
{
    return refuses_link_type(type) ? NULL : type;
}

bool kernel_has_link_type(const char *type)
{
    pthread_t thread;
    void *result = NULL;
    return pthread_create(&thread, NULL, try_link_type, (void *)type) != 0 ||
           pthread_join(thread, &result) != 0 || result;
}
