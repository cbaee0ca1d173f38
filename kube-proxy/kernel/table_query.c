#include "kube-proxy/kernel/table_query.h"
#include <endian.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <string.h>
#include <sys/socket.h>
#include "common/linux/netlink.h"

struct query {
    uint16_t type;            /* NFT_MSG_GET... */
    uint16_t table_attribute; /* these two have the same meaning in questions and answers */
    uint16_t name_attribute;
    const char *table, *name;   /* name: NULL for all */
    struct element_list *names; /* may be NULL */
    size_t count;
    uint64_t handle; /* of the last table that matched */
};

static int on_answer(const struct nlmsghdr *h, void *data)
{
    struct query *q = data;
    const char *table = NULL, *name = NULL;
    uint64_t handle = 0;
    const struct nlattr *a;
    mnl_attr_for_each(a, h, sizeof(struct nfgenmsg))
    {
        if (mnl_attr_get_type(a) == q->table_attribute)
            table = mnl_attr_get_str(a);
        if (mnl_attr_get_type(a) == q->name_attribute)
            name = mnl_attr_get_str(a);
        if (q->type == NFT_MSG_GETTABLE && mnl_attr_get_type(a) == NFTA_TABLE_HANDLE)
            handle = be64toh(mnl_attr_get_u64(a));
    }
    if (!table || !name || strcmp(table, q->table) != 0 || (q->name && strcmp(name, q->name) != 0))
        return MNL_CB_OK;
    q->count++;
    q->handle = handle;
    if (q->names)
        element_list_append(q->names, name);
    return MNL_CB_OK;
}

static bool dump_table_objects(int family, struct query *q)
{
    cleanup_netlink struct netlink n = {0};
    if (!netlink_open(&n, NETLINK_NETFILTER, NULL))
        return false;
    struct netlink_request request;
    struct nfgenmsg *m = netlink_request_begin(
        &request, (uint16_t)(NFNL_SUBSYS_NFTABLES << 8 | q->type), NLM_F_DUMP, sizeof *m);
    m->nfgen_family = family == AF_INET     ? NFPROTO_IPV4
                      : family == AF_INET6  ? NFPROTO_IPV6
                      : family == AF_BRIDGE ? NFPROTO_BRIDGE
                                            : NFPROTO_INET;
    m->version = NFNETLINK_V0;
    mnl_attr_put_strz(request.header, q->table_attribute, q->table);
    if (q->name)
        mnl_attr_put_strz(request.header, q->name_attribute, q->name);
    return netlink_list(&n, request.header, on_answer, q);
}

bool table_has_rules(int family, const char *table, const char *chain)
{
    struct query q = {.type = NFT_MSG_GETRULE,
                      .table_attribute = NFTA_RULE_TABLE,
                      .name_attribute = NFTA_RULE_CHAIN,
                      .table = table,
                      .name = chain};
    return !dump_table_objects(family, &q) || q.count > 0;
}

uint64_t table_handle(int family, const char *table)
{
    struct query q = {.type = NFT_MSG_GETTABLE,
                      .table_attribute = NFTA_TABLE_NAME,
                      .name_attribute = NFTA_TABLE_NAME,
                      .table = table};
    dump_table_objects(family, &q);
    return q.handle;
}

bool table_names(int family, const char *table, struct element_list *chains,
                 struct element_list *sets)
{
    struct query of_chains = {.type = NFT_MSG_GETCHAIN,
                              .table_attribute = NFTA_CHAIN_TABLE,
                              .name_attribute = NFTA_CHAIN_NAME,
                              .table = table,
                              .names = chains},
                 of_sets = {.type = NFT_MSG_GETSET,
                            .table_attribute = NFTA_SET_TABLE,
                            .name_attribute = NFTA_SET_NAME,
                            .table = table,
                            .names = sets};
    return dump_table_objects(family, &of_chains) && dump_table_objects(family, &of_sets);
}
