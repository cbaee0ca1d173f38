/* Reports which machine holds the floating address, and whether the API answers there. */
#include "common/base/mem.h"
#include "common/base/text.h"
#include "tools/skiff/base/arp_probe.h"
#include "tools/skiff/base/network.h"
#include "tools/skiff/base/vrrp.h"
#include "tools/skiff/cluster/api.h"
#include "tools/skiff/machine/floating_address.h"
#include "tools/skiff/node/services.h"
#include "tools/skiff/status/checks.h"

#define TOPIC "floating IP"

/* Machines that do not hear each other's announcements all take the address. */
static bool check_sole_holder(struct report *report, const struct lan *lan, const char *address)
{
    cleanup_json cJSON *addresses = floating_address_list(address, NULL, lan);
    cleanup_json cJSON *answers = arp_probe(lan, addresses, NULL);
    const char *other = json_map_str(answers, address);
    if (!other || !lan_holds_floating(address))
        return true;
    struct vrrp_channel channel = vrrp_channel_of(address);
    report_problem(report, PROBLEM_FLOATING_ADDRESS_CONFLICT, ARGV(address, other, channel.group));
    return false;
}

/* "skiff-2 at 192.0.2.12", or only the address. The caller frees it. */
static char *describe_machine(const struct report *report, const char *address)
{
    cleanup_api struct kube_client *client =
        report->has_cause ? NULL : api_connect_as_machine(report->machine, NULL);
    cleanup_json cJSON *nodes =
        client ? api_get(client, NULL,
                         "/api/v1/nodes?labelSelector=node-role.kubernetes.io/control-plane")
               : NULL;
    const cJSON *node;
    cJSON_ArrayForEach (node, json_get(nodes, "items"))
        if (same_text(node_address(node), address))
            return mem_printf("%s at %s", json_str_or(node, "metadata.name", ""), address);
    return mem_strdup(address);
}

/* Returns NULL after it has reported a problem. The caller frees the text. */
static char *find_holder(struct report *report, const char *address)
{
    struct lan lan;
    if (!lan_find(address, &lan))
        return mem_strdup("a machine in another network");
    if (lan_holds_floating(address))
        return check_sole_holder(report, &lan, address)
                   ? mem_printf("%s, this machine", machine_name(report->machine))
                   : NULL;
    cleanup_free char *holder = vrrp_find_holder(&lan, address);
    return holder ? describe_machine(report, holder)
                  : mem_strdup("a machine whose announcements do not arrive here");
}

/* A worker's copy of the setting may be outdated. */
void status_check_floating_address(struct report *report)
{
    const struct machine *machine = report->machine;
    if (!floating_address_runs_on(machine))
        return;
    const char *address = floating_address(machine);
    cleanup_error struct error *err = NULL;
    if (api_answers_at(address, &err)) {
        cleanup_free char *holder = find_holder(report, address);
        if (holder)
            report_ok(TOPIC, "%s is held by %s", address, holder);
    } else if (report->has_cause) {
        report_skipped(TOPIC, NULL);
    } else {
        report_problem(report, PROBLEM_FLOATING_ADDRESS_SILENT, ARGV(address, error_message(err)));
    }
}
