#include "kube-proxy/policy/writer.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "kube-proxy/kernel/nft.h"
#include "kube-proxy/kernel/table_query.h"
#include "kube-proxy/policy/port_rules.h"

struct policy_writer {
    struct policies *policies;
    struct nft *nft;
    struct strmap ports; /* of pod_ports_update() */
    struct port_rules *port_rules;
    bool succeeded, has_tables, has_warned;
    uint64_t handle, port_handle; /* of the tables, when they were last written whole */
};

struct policy_writer *policy_writer_new(struct policies *policies, struct error **err)
{
    struct nft *nft = nft_new(err);
    if (!nft)
        return NULL;
    const struct policy_writer w = {
        .policies = policies, .nft = nft, .port_rules = port_rules_new()};
    return mem_dup(&w, sizeof w);
}

void policy_writer_free(struct policy_writer *w)
{
    port_rules_free(w->port_rules);
    strmap_clear(&w->ports, free);
    nft_free(w->nft);
    free(w);
}

bool policy_writer_is_current(const struct policy_writer *w)
{
    /* Another handle means that a saved ruleset has brought back an earlier table. */
    return w->succeeded && table_handle(AF_UNSPEC, POLICY_TABLE_NAME) == w->handle &&
           table_handle(AF_BRIDGE, POLICY_TABLE_NAME) == w->port_handle &&
           (!w->handle || table_has_rules(AF_UNSPEC, POLICY_TABLE_NAME, "always")) &&
           (!w->port_handle || table_has_rules(AF_BRIDGE, POLICY_TABLE_NAME, "prerouting"));
}

static bool run_commands(void *writer, const char *commands, struct error **err)
{
    const struct policy_writer *w = writer;
    if (!*commands)
        return true;
    log_debug(5, "Running nftables transaction", "commands", commands);
    return nft_run(w->nft, commands, err);
}

static bool has_bridge_family(struct policy_writer *w)
{
    cleanup_error struct error *err = NULL;
    if (table_handle(AF_BRIDGE, POLICY_TABLE_NAME) || run_commands(w, port_rules_probe, &err))
        return true;
    if (!w->has_warned)
        log_warn("The kernel lacks CONFIG_NF_TABLES_BRIDGE, so pods can get past NetworkPolicies "
                 "with forged addresses and with frames that are not IP",
                 "err", error_message(err));
    w->has_warned = true;
    return false;
}

/* policy_commands: those of the policies' own table. */
static bool write_with_ports(struct policy_writer *w, const struct buf *policy_commands,
                             struct error **err)
{
    cleanup_buf struct buf commands = {0}, additions = {0};
    if (!pod_ports_update(&w->ports, err))
        return false;
    port_rules_take_changes(w->port_rules, &w->ports, w->policies, &commands, &additions);
    pod_ports_pin_addresses(&w->ports);
    buf_adds(&commands, buf_str(policy_commands));
    buf_adds(&commands, buf_str(&additions));
    return run_commands(w, buf_str(&commands), err);
}

static bool remove_tables(struct policy_writer *w, struct buf *commands, struct error **err)
{
    port_rules_free(w->port_rules);
    w->port_rules = port_rules_new();
    strmap_clear(&w->ports, free);
    if (table_handle(AF_BRIDGE, POLICY_TABLE_NAME))
        nft_print_removal(commands, POLICY_PORT_TABLE);
    return run_commands(w, buf_str(commands), err);
}

static bool write_everything(struct policy_writer *w, struct error **err)
{
    cleanup_buf struct buf commands = {0};
    policies_take_all(w->policies, &commands);
    w->has_tables = !policies_none(w->policies);
    if (w->has_tables)
        port_rules_reset(w->port_rules, has_bridge_family(w), &commands);
    bool ok =
        w->has_tables ? write_with_ports(w, &commands, err) : remove_tables(w, &commands, err);
    w->handle = table_handle(AF_UNSPEC, POLICY_TABLE_NAME);
    w->port_handle = table_handle(AF_BRIDGE, POLICY_TABLE_NAME);
    return ok;
}

static bool write_changes(struct policy_writer *w, struct policy_write *write, struct error **err)
{
    cleanup_buf struct buf commands = {0};
    write->was_touched = policies_take_changes(w->policies, &commands);
    if (!w->has_tables)
        return true;
    return write->was_touched || write->read_ports ? write_with_ports(w, &commands, err)
                                                   : run_commands(w, buf_str(&commands), err);
}

bool policy_writer_run(struct policy_writer *w, struct policy_write *write, struct error **err)
{
    cleanup_error struct error *failure = NULL;
    bool everything = !policy_writer_is_current(w) || w->has_tables == policies_none(w->policies) ||
                      policies_need_renumbering(w->policies);
    write->was_touched = true;
    w->succeeded = everything ? write_everything(w, &failure) : write_changes(w, write, &failure);
    if (w->succeeded)
        return true;
    log_debug(1, "Trying each NetworkPolicy alone", "err", error_message(failure));
    policies_close_refused(w->policies, run_commands, w);
    write->was_touched = true;
    w->succeeded = write_everything(w, err);
    return w->succeeded;
}
