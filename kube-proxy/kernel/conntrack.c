/* Deletes connection tracking entries that would send packets to the wrong place. Each function
 * lists the entries of one IP family, selects the stale ones, and then deletes them one by one.
 * The next packet of a deleted flow passes the NAT rules again, like that of a new one. */
#include "kube-proxy/kernel/conntrack.h"
#include <arpa/inet.h>
#include <errno.h>
#include <libnetfilter_conntrack/libnetfilter_conntrack.h>
#include <netinet/in.h>
#include <string.h>
#include "common/base/mem.h"
#include "common/linux/own_addresses.h"

/* The status of an attempt, within its mask. */
enum { ATTEMPT_STATUS = IPS_DST_NAT, ATTEMPT_MASK = IPS_DST_NAT | IPS_SEEN_REPLY };

struct dump {
    int family;
    bool (*is_stale)(const struct dump *d, struct nf_conntrack *ct);
    struct nfct_filter_dump_mark status; /* only such entries are listed; zero: all */
    const struct rules_udp_list *frontends; /* for is_stale_udp_flow */
    const struct address *reused; /* for has_reused_address */
    conntrack_attempt_filter *filter; /* for is_stale_attempt */
    void *userdata;
    struct address *own; /* this host's: those of node ports */
    size_t own_count;
    struct nf_conntrack *
        *stale; /* collected first: entries cannot be deleted while they are being listed */
    size_t stale_count;
};

static bool is_own_address(const struct dump *d, const struct address *ip)
{
    for (size_t i = 0; i < d->own_count; i++)
        if (address_equal(&d->own[i], ip))
            return true;
    return false;
}

static bool is_stale(const struct dump *d, const struct address *to, uint16_t port,
                     const struct proxy_endpoint *reached)
{
    const struct rules_udp *f = rules_udp_find(d->frontends, to, port);
    if (!f && is_own_address(d, to))
        f = rules_udp_find(d->frontends, &(struct address){0}, port);
    return f && !proxy_endpoints_contain(f->endpoints, f->count, reached);
}

static void read_address(const struct dump *d, struct nf_conntrack *ct, enum nf_conntrack_attr v4,
                         enum nf_conntrack_attr v6, struct address *out)
{
    *out = (struct address){.family = (uint8_t)d->family};
    const void *bytes = nfct_get_attr(ct, d->family == AF_INET ? v4 : v6);
    if (bytes)
        memcpy(out->bytes, bytes, address_size(out));
}

static struct proxy_endpoint read_endpoint(const struct dump *d, struct nf_conntrack *ct)
{
    struct proxy_endpoint reached = {.port = ntohs(nfct_get_attr_u16(ct, ATTR_REPL_PORT_SRC))};
    read_address(d, ct, ATTR_REPL_IPV4_SRC, ATTR_REPL_IPV6_SRC, &reached.ip);
    return reached;
}

static bool is_stale_udp_flow(const struct dump *d, struct nf_conntrack *ct)
{
    if (nfct_get_attr_u8(ct, ATTR_ORIG_L4PROTO) != IPPROTO_UDP)
        return false;
    struct address to;
    struct proxy_endpoint reached = read_endpoint(d, ct);
    read_address(d, ct, ATTR_ORIG_IPV4_DST, ATTR_ORIG_IPV6_DST, &to);
    return is_stale(d, &to, ntohs(nfct_get_attr_u16(ct, ATTR_ORIG_PORT_DST)), &reached);
}

static bool is_stale_attempt(const struct dump *d, struct nf_conntrack *ct)
{
    struct conntrack_attempt attempt = {.id = nfct_get_attr_u32(ct, ATTR_ID),
                                        .protocol = nfct_get_attr_u8(ct, ATTR_ORIG_L4PROTO),
                                        .port = ntohs(nfct_get_attr_u16(ct, ATTR_ORIG_PORT_DST)),
                                        .endpoint = read_endpoint(d, ct)};
    /* Kernels before 5.15 ignore the status in the dump's filter. */
    if ((nfct_get_attr_u32(ct, ATTR_STATUS) & ATTEMPT_MASK) != ATTEMPT_STATUS ||
        (attempt.protocol != IPPROTO_TCP && attempt.protocol != IPPROTO_SCTP))
        return false;
    read_address(d, ct, ATTR_ORIG_IPV4_DST, ATTR_ORIG_IPV6_DST, &attempt.to);
    attempt.to_this_host = is_own_address(d, &attempt.to);
    return d->filter(d->userdata, &attempt);
}

/* The two sources are the real ends of a flow, whatever was translated between them. */
static bool has_reused_address(const struct dump *d, struct nf_conntrack *ct)
{
    struct address client, server;
    read_address(d, ct, ATTR_ORIG_IPV4_SRC, ATTR_ORIG_IPV6_SRC, &client);
    read_address(d, ct, ATTR_REPL_IPV4_SRC, ATTR_REPL_IPV6_SRC, &server);
    return address_equal(&client, d->reused) || address_equal(&server, d->reused);
}

static int on_entry(enum nf_conntrack_msg_type type, struct nf_conntrack *ct, void *data)
{
    (void)type;
    struct dump *d = data;
    if (!d->is_stale(d, ct))
        return NFCT_CB_CONTINUE;
    ARRAY_GROW(d->stale, d->stale_count);
    d->stale[d->stale_count++] = nfct_clone(ct);
    return NFCT_CB_CONTINUE;
}

static bool list_entries(struct nfct_handle *h, const struct dump *d)
{
    struct nfct_filter_dump *wanted = nfct_filter_dump_create();
    if (!wanted)
        return false;
    nfct_filter_dump_set_attr_u8(wanted, NFCT_FILTER_DUMP_L3NUM, (uint8_t)d->family);
    if (d->status.mask)
        nfct_filter_dump_set_attr(wanted, NFCT_FILTER_DUMP_STATUS, &d->status);
    bool listed = nfct_query(h, NFCT_Q_DUMP_FILTER, wanted) == 0;
    nfct_filter_dump_destroy(wanted);
    return listed;
}

static int delete_stale_flows(struct dump d, struct error **err)
{
    struct nfct_handle *h = nfct_open(CONNTRACK, 0);
    if (!h) {
        error_set_errno(err, errno, "opening connection tracking");
        return -1;
    }
    d.own_count = own_addresses(&d.own);
    nfct_callback_register(h, NFCT_T_ALL, on_entry, &d);
    int deleted = 0;
    if (!list_entries(h, &d)) {
        error_set_errno(err, errno, "listing tracked connections");
        deleted = -1;
    }
    nfct_close(h);
    h = d.stale_count ? nfct_open(CONNTRACK, 0) : NULL;
    for (size_t i = 0; i < d.stale_count; i++) {
        if (h && deleted >= 0 && nfct_query(h, NFCT_Q_DESTROY, d.stale[i]) == 0)
            deleted++; /* otherwise it ended by itself meanwhile */
        nfct_destroy(d.stale[i]);
    }
    if (h)
        nfct_close(h);
    free(d.stale);
    free(d.own);
    return deleted;
}

int conntrack_clean(int family, const struct rules_udp_list *frontends, struct error **err)
{
    return delete_stale_flows(
        (struct dump){.family = family, .is_stale = is_stale_udp_flow, .frontends = frontends}, err);
}

bool conntrack_forget_address(const struct address *ip, struct error **err)
{
    struct dump d = {.family = ip->family, .is_stale = has_reused_address, .reused = ip};
    return delete_stale_flows(d, err) >= 0;
}

int conntrack_delete_attempts(int family, conntrack_attempt_filter *filter, void *userdata,
                              struct error **err)
{
    struct dump d = {.family = family,
                     .is_stale = is_stale_attempt,
                     .status = {.val = ATTEMPT_STATUS, .mask = ATTEMPT_MASK},
                     .filter = filter,
                     .userdata = userdata};
    return delete_stale_flows(d, err);
}
