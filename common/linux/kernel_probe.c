/* A kernel answers a request for an unknown feature with other error codes than an invalid request
 * for a known one. So an interface is requested without queues, and an expression without
 * attributes. All of nftables' probes share one transaction, which is never committed, because
 * aborting one takes several milliseconds. A message's sequence number is the index of its probe.
 */
#include "common/linux/kernel_probe.h"
#include <arpa/inet.h>
#include <errno.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/nfnetlink_conntrack.h>
#include <linux/rtnetlink.h>
#include <string.h>
#include "common/base/buf.h"
#include "common/base/mem.h"
#include "common/linux/netlink.h"

#define TRIAL "skiff-trial"

static bool lacks_link_type(const char *type)
{
    cleanup_netlink struct netlink netlink = {0};
    struct netlink_request request;
    netlink_request_begin(&request, RTM_NEWLINK, NLM_F_ACK | NLM_F_CREATE,
                          sizeof(struct ifinfomsg));
    mnl_attr_put_u32(request.header, IFLA_NUM_TX_QUEUES, 0);
    struct nlattr *info = mnl_attr_nest_start(request.header, IFLA_LINKINFO);
    mnl_attr_put_strz(request.header, IFLA_INFO_KIND, type);
    mnl_attr_nest_end(request.header, info);
    return netlink_open(&netlink, NETLINK_ROUTE, NULL) &&
           !netlink_exchange(&netlink, request.header, NULL, NULL) && errno == EOPNOTSUPP;
}

static bool lacks_conntrack(void)
{
    cleanup_netlink struct netlink netlink = {0};
    struct netlink_request request;
    netlink_request_begin(&request, NFNL_SUBSYS_CTNETLINK << 8 | IPCTNL_MSG_CT_GET_STATS, NLM_F_ACK,
                          sizeof(struct nfgenmsg));
    return netlink_open(&netlink, NETLINK_NETFILTER, NULL) &&
           !netlink_exchange(&netlink, request.header, NULL, NULL) && errno == EINVAL;
}

struct trial {
    const struct kernel_probe *probe;
    uint32_t index;
    struct buf *batch;
    struct netlink_request request;
};

static struct nlmsghdr *begin_object(struct trial *trial, uint8_t type, uint16_t table_attribute)
{
    struct nfgenmsg *info = netlink_request_begin(&trial->request, NFNL_SUBSYS_NFTABLES << 8 | type,
                                                  NLM_F_CREATE, sizeof *info);
    info->nfgen_family = trial->probe->family;
    trial->request.header->nlmsg_seq = trial->index;
    cleanup_free char *table = mem_printf(TRIAL "-%u", trial->index);
    mnl_attr_put_strz(trial->request.header, table_attribute, table);
    return trial->request.header;
}

static void add_message(struct buf *batch, const struct nlmsghdr *message)
{
    buf_add(batch, message, message->nlmsg_len);
}

static void add_chain(struct trial *trial)
{
    struct nlmsghdr *message = begin_object(trial, NFT_MSG_NEWCHAIN, NFTA_CHAIN_TABLE);
    mnl_attr_put_strz(message, NFTA_CHAIN_NAME, TRIAL);
    if (trial->probe->chain_type) {
        mnl_attr_put_strz(message, NFTA_CHAIN_TYPE, trial->probe->chain_type);
        struct nlattr *hook = mnl_attr_nest_start(message, NFTA_CHAIN_HOOK);
        mnl_attr_put_u32(message, NFTA_HOOK_HOOKNUM, htonl(NF_INET_PRE_ROUTING));
        mnl_attr_put_u32(message, NFTA_HOOK_PRIORITY, 0);
        mnl_attr_nest_end(message, hook);
    }
    add_message(trial->batch, message);
}

static void add_rule(struct trial *trial)
{
    struct nlmsghdr *message = begin_object(trial, NFT_MSG_NEWRULE, NFTA_RULE_TABLE);
    mnl_attr_put_strz(message, NFTA_RULE_CHAIN, TRIAL);
    struct nlattr *list = mnl_attr_nest_start(message, NFTA_RULE_EXPRESSIONS);
    struct nlattr *expression = mnl_attr_nest_start(message, NFTA_LIST_ELEM);
    mnl_attr_put_strz(message, NFTA_EXPR_NAME, trial->probe->name);
    mnl_attr_nest_end(message, expression);
    mnl_attr_nest_end(message, list);
    add_message(trial->batch, message);
}

/* This request is valid, so here EINVAL means that the kernel does not know its flags. */
static void add_set_of_ranges(struct trial *trial)
{
    enum { FIELD_COUNT = 2, FIELD_SIZE = 4 };
    struct nlmsghdr *message = begin_object(trial, NFT_MSG_NEWSET, NFTA_SET_TABLE);
    mnl_attr_put_strz(message, NFTA_SET_NAME, TRIAL);
    mnl_attr_put_u32(message, NFTA_SET_ID, htonl(1));
    mnl_attr_put_u32(message, NFTA_SET_FLAGS, htonl(NFT_SET_INTERVAL | NFT_SET_CONCAT));
    mnl_attr_put_u32(message, NFTA_SET_KEY_LEN, htonl(FIELD_COUNT * FIELD_SIZE));
    struct nlattr *description = mnl_attr_nest_start(message, NFTA_SET_DESC);
    struct nlattr *fields = mnl_attr_nest_start(message, NFTA_SET_DESC_CONCAT);
    for (int i = 0; i < FIELD_COUNT; i++) {
        struct nlattr *field = mnl_attr_nest_start(message, NFTA_LIST_ELEM);
        mnl_attr_put_u32(message, NFTA_SET_FIELD_LEN, htonl(FIELD_SIZE));
        mnl_attr_nest_end(message, field);
    }
    mnl_attr_nest_end(message, fields);
    mnl_attr_nest_end(message, description);
    add_message(trial->batch, message);
}

/* A kernel without nftables refuses the batch's first message, which counts for the first probe. */
static void add_trial(struct trial *trial)
{
    if (!trial->batch->len) {
        struct nfgenmsg *info =
            netlink_request_begin(&trial->request, NFNL_MSG_BATCH_BEGIN, 0, sizeof *info);
        info->res_id = htons(NFNL_SUBSYS_NFTABLES);
        trial->request.header->nlmsg_seq = trial->index;
        add_message(trial->batch, trial->request.header);
    }
    add_message(trial->batch, begin_object(trial, NFT_MSG_NEWTABLE, NFTA_TABLE_NAME));
    add_chain(trial);
    if (trial->probe->name)
        add_rule(trial);
    if (trial->probe->kind == PROBE_NFTABLES)
        add_set_of_ranges(trial);
}

static uint64_t run_trials(const struct buf *batch, const struct kernel_probe *probes, size_t count)
{
    struct {
        struct nlmsghdr header;
        struct nlmsgerr result;
    } answer;
    memcpy(&answer.header, batch->data, sizeof answer.header);
    cleanup_close int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_NETFILTER);
    if (fd < 0 || send(fd, batch->data, batch->len, 0) < 0)
        return errno == EPROTONOSUPPORT ? UINT64_C(1) << answer.header.nlmsg_seq : 0;
    uint64_t missing = 0;
    /* The kernel has queued all its answers when send returns. */
    while (recv(fd, &answer, sizeof answer, MSG_DONTWAIT) == sizeof answer) {
        uint32_t index = answer.header.nlmsg_seq;
        int code = -answer.result.error;
        if (answer.header.nlmsg_type == NLMSG_ERROR && index < count &&
            (code == ENOENT || code == EOPNOTSUPP ||
             (code == EINVAL && probes[index].kind == PROBE_NFTABLES)))
            missing |= UINT64_C(1) << index;
    }
    return missing;
}

uint64_t kernel_probe_all(const struct kernel_probe *probes, size_t count)
{
    cleanup_buf struct buf batch = {0};
    uint64_t missing = 0;
    for (uint32_t i = 0; i < count; i++) {
        bool is_missing = false;
        switch (probes[i].kind) {
        case PROBE_NONE:
            break;
        case PROBE_FILE:
            is_missing = access(probes[i].name, F_OK) != 0 && errno == ENOENT;
            break;
        case PROBE_LINK:
            is_missing = lacks_link_type(probes[i].name);
            break;
        case PROBE_CONNTRACK:
            is_missing = lacks_conntrack();
            break;
        case PROBE_NFTABLES:
        case PROBE_RULE:
            add_trial(&(struct trial){.probe = &probes[i], .index = i, .batch = &batch});
            break;
        }
        missing |= (uint64_t)is_missing << i;
    }
    return batch.len ? missing | run_trials(&batch, probes, count) : missing;
}
