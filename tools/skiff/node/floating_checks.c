#include "tools/skiff/node/floating_checks.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "tools/skiff/base/arp_probe.h"
#include "tools/skiff/base/network.h"
#include "tools/skiff/base/process.h"
#include "tools/skiff/base/vrrp.h"
#include "tools/skiff/machine/floating_address.h"
#include "tools/skiff/node/directory_checks.h"

static bool check_network(const struct machine *machine, struct lan *lan, struct error **err)
{
    const char *address = floating_address(machine);
    uint32_t number = lan_number_of(address);
    if (strchr(machine_address(machine), ':'))
        return REFUSE(err, "a cluster whose nodes use IPv6 cannot have one");
    if (!lan_find(address, lan))
        return REFUSE(err, "%s is not in a network of this machine; `ip address` lists them",
                      address);
    return (number != lan->first && number != lan->last) ||
           REFUSE(err, "%s is the first or last address of its network, which no machine can use",
                  address);
}

static bool check_pool(const char *address, const char *pool, const cJSON *list, struct error **err)
{
    cleanup_free char *single = mem_printf("%s/32", address);
    if (pool && network_ranges_overlap(single, pool))
        return REFUSE(err, "%s lies in networking.loadBalancerSubnet; choose another", address);
    return cJSON_GetArraySize(list) - 1 <= FLOATING_POOL_MAX ||
           REFUSE(err,
                  "at most %d addresses of networking.loadBalancerSubnet can be announced with it; "
                  "use a smaller range than %s",
                  FLOATING_POOL_MAX, pool);
}

static const char *origin_of(const cJSON *list, const cJSON *address)
{
    return address == list->child ? "" : " of networking.loadBalancerSubnet";
}

static bool check_not_own(const cJSON *list, struct error **err)
{
    const cJSON *address;
    cJSON_ArrayForEach (address, list)
        if (network_has_address(address->valuestring) && !lan_holds_floating(address->valuestring))
            return REFUSE(err, "%s%s is this machine's own address; choose one that is unused",
                          address->valuestring, origin_of(list, address));
    return true;
}

/* A control plane's own address serves the API too, but nobody announces it. */
static bool is_held_by_cluster(const struct lan *lan, const char *address,
                               bool (*serves_cluster)(const char *address))
{
    cleanup_free char *holder = serves_cluster ? vrrp_find_holder(lan, address) : NULL;
    return holder && serves_cluster(address);
}

static bool check_unused(const struct lan *lan, const cJSON *list, const cJSON *announced,
                         bool (*serves_cluster)(const char *address), struct error **err)
{
    cleanup_json cJSON *answers = arp_probe(lan, list, err);
    if (!answers)
        return false;
    /* Another control plane may have been given the new settings first. */
    const char *floating = list->child->valuestring, *holder = json_map_str(answers, floating);
    if (holder && !json_has_str(announced, floating) &&
        !is_held_by_cluster(lan, floating, serves_cluster))
        return REFUSE(err, "%s is in use by the machine with the MAC address %s; choose another%s",
                      floating, holder,
                      serves_cluster
                          ? ". If another control plane holds it, allow VRRP in the firewall"
                          : "");
    const cJSON *address;
    cJSON_ArrayForEach (address, list) {
        const char *user = json_map_str(answers, address->valuestring);
        if (user && !json_has_str(announced, address->valuestring) &&
            !(holder && same_text(user, holder)))
            return REFUSE(err, "%s%s is in use by the machine with the MAC address %s",
                          address->valuestring, origin_of(list, address), user);
    }
    return true;
}

bool floating_checks_run(const cJSON *former, const struct machine *machine,
                         bool (*serves_cluster)(const char *address), struct error **err)
{
    const struct machine before = {.settings = (cJSON *)former, .state = machine->state};
    const char *address = floating_address(machine);
    cleanup_free char *pool = floating_address_pool(machine);
    cleanup_free char *former_pool = floating_address_pool(&before);
    struct lan lan;
    if (!check_network(machine, &lan, err))
        return false;
    cleanup_json cJSON *list = floating_address_list(address, pool, &lan);
    cleanup_json cJSON *announced =
        floating_address_list(floating_address(&before), former_pool, &lan);
    if (!check_pool(address, pool, list, err) || !check_not_own(list, err) ||
        (!json_equal(list, announced) && !check_unused(&lan, list, announced, serves_cluster, err)))
        return false;
    return process_is_installed("keepalived") ||
           REFUSE(err, "keepalived is missing; install the package keepalived");
}
