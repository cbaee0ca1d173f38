#include "tools/skiff/node/firewall.h"
#include <string.h>
#include "common/base/mem.h"
#include "tools/skiff/base/files.h"
#include "tools/skiff/base/process.h"
#include "tools/skiff/base/vrrp.h"
#include "tools/skiff/machine/floating_address.h"
#include "tools/skiff/node/firewall_rules.h"

/* Whether the command succeeds and prints `present`, but not `absent`. */
static bool prints(const char *const *command, const char *present, const char *absent)
{
    cleanup_buf struct buf output = {0};
    return process_run(command, -1, &output, NULL) && strstr(buf_str(&output), present) &&
           !strstr(buf_str(&output), absent);
}

static char *advise_on_frontends(const struct machine *machine, const char *pods)
{
    bool uses_vrrp = floating_address_runs_on(machine);
    struct vrrp_channel vrrp = vrrp_channel_of(floating_address(machine));
    if (prints(ARGV("ufw", "status"), "Status: active", pods))
        return mem_printf("ufw would drop the cluster's traffic. Allow it with:\n"
                          "    ufw allow from %s\n"
                          "    ufw route allow from %s\n"
                          "    ufw route allow to %s\n"
                          "    ufw allow 2379,2380,6443,10250/tcp\n"
                          "    ufw allow 8472/udp%s%s",
                          pods, pods, pods, uses_vrrp ? "\n    ufw allow to " : "",
                          uses_vrrp ? vrrp.group : "");
    if (prints(ARGV("firewall-cmd", "--get-active-zones"), "", pods))
        return mem_printf(
            "firewalld would drop the cluster's traffic. Allow it with:\n"
            "    firewall-cmd --permanent --zone=trusted --add-source=%s\n"
            "    firewall-cmd --permanent --add-port={2379,2380,6443,10250}/tcp --add-port=8472/udp\n"
            "%s    firewall-cmd --reload",
            pods, uses_vrrp ? "    firewall-cmd --permanent --add-protocol=vrrp\n" : "");
    return NULL;
}

static char *advise_on_iptables(const char *program, const char *pods, bool with_input)
{
    cleanup_buf struct buf listing = {0}, commands = {0};
    if (!process_run(ARGV(program, "-S"), -1, &listing, NULL))
        return NULL;
    const char *rules = buf_str(&listing), *first = strstr(rules, "-A FORWARD ");
    /* Docker keeps its jump in the first place, and leaves that chain to the user. */
    const char *chain =
        first && first == strstr(rules, "-A FORWARD -j DOCKER-USER") ? "DOCKER-USER" : "FORWARD";
    if (firewall_iptables_blocks(rules, "FORWARD", pods))
        buf_printf(&commands, "\n    %s -I %s -s %s -j ACCEPT\n    %s -I %s -d %s -j ACCEPT",
                   program, chain, pods, program, chain, pods);
    if (with_input && firewall_iptables_blocks(rules, "INPUT", pods))
        buf_printf(&commands, "\n    %s -I INPUT -s %s -j ACCEPT", program, pods);
    if (!commands.len)
        return NULL;
    return mem_printf(
        "The firewall%s would drop or reject the pods' traffic. Allow it, now and at each boot, with:%s",
        strstr(commands.data, "DOCKER") ? ", or Docker's FORWARD policy," : "", commands.data);
}

/* Listing the legacy tables would create them. */
static char *advise_on_legacy_iptables(const char *pods, bool with_input)
{
    bool is_ipv6 = strchr(pods, ':') != NULL;
    cleanup_free char *tables =
        file_text(is_ipv6 ? "/proc/net/ip6_tables_names" : "/proc/net/ip_tables_names");
    if (!tables || !strstr(tables, "filter"))
        return NULL;
    return advise_on_iptables(is_ipv6 ? "ip6tables-legacy" : "iptables-legacy", pods, with_input);
}

static char *advise_on_nftables(const char *pods, bool with_input)
{
    static const char *const needs[][2] = {
        {"forward", "saddr"}, {"forward", "daddr"}, {"input", "saddr"}};
    cleanup_buf struct buf listing = {0}, commands = {0};
    if (!process_run(ARGV("nft", "--terse", "list", "ruleset"), -1, &listing, NULL))
        return NULL;
    for (size_t i = 0; i < ARRAY_LEN(needs) - !with_input; i++) {
        cleanup_free char *chain = firewall_nftables_blocker(buf_str(&listing), needs[i][0], pods);
        if (chain)
            buf_printf(&commands, "\n    nft insert rule %s %s %s %s accept", chain,
                       strchr(pods, ':') ? "ip6" : "ip", needs[i][1], pods);
    }
    if (!commands.len)
        return NULL;
    return mem_printf(
        "The nftables firewall would drop or reject the pods' traffic. Allow it with these rules, and add them to /etc/nftables.conf:%s",
        commands.data);
}

static char *advise(const struct machine *machine, bool with_input)
{
    cleanup_json cJSON *ranges = settings_split(machine->settings, "networking.podSubnet");
    const char *pods = ranges->child->valuestring;
    char *advice = advise_on_frontends(machine, pods);
    if (!advice)
        advice = advise_on_iptables(strchr(pods, ':') ? "ip6tables" : "iptables", pods, with_input);
    if (!advice)
        advice = advise_on_legacy_iptables(pods, with_input);
    return advice ? advice : advise_on_nftables(pods, with_input);
}

char *firewall_advice(const struct machine *machine)
{
    return advise(machine, false);
}

char *firewall_advice_after_failure(const struct machine *machine)
{
    return advise(machine, true);
}
