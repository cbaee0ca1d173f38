/* The node's Services as one nftables table a family, kept as text commands. Pure: nothing here
 * touches the kernel.
 *
 * The table has a fixed skeleton of chains and maps; Services are elements of the maps, so that an
 * update costs what changed. A connection's first packet takes this way:
 *
 *   address, protocol, port -> goto pick-N-PORT, N the number of endpoints   map service-ips
 *   the same, random below N -> dnat to an endpoint's address                map targets
 *
 * Node ports do the same by protocol and port (node-ports, node-targets). Nothing is written on the
 * packet or its connection on the way, except one bit of the packet's mark, and only until it
 * leaves: that the answers must come back through this node. What comes from outside goes through
 * masquerade/pick-N-PORT, which sets it. Where a traffic policy keeps clients from outside on this
 * node, by-source/... leads pods and processes of the node to all endpoints, others to the node's
 * own (local-targets).
 *
 * The kernel checks the whole of `targets` for each new chain that uses it. So a Service with many
 * ports goes to pick-N-0, which takes the endpoints' port from the map target-ports.
 *
 * With session affinity, with endpoints that have several ports, or with many addresses and many
 * endpoints, the Service's port has a chain of its own, service-HASH. For affinity each endpoint
 * has a dynamic set of the clients that it was given; who is in none is given to one and
 * remembered.
 *
 * A Service's address without endpoints is in `no-endpoints`, where the filter chains reject its
 * connections; so they do at other ports of `cluster-ips`. The rest of the Services' range is
 * dropped. Addresses that only some clients may use are in `firewall`, which leads to a
 * chain of the Service with the clients' ranges. The tables of both families, ip and ip6, have the
 * same skeleton. */
#pragma once
#include <stdbool.h>
#include "common/base/buf.h"
#include "common/base/strmap.h"
#include "kube-proxy/kernel/element_list.h"
#include "kube-proxy/rules_options.h"
#include "kube-proxy/kernel/rules_udp.h"
#include "kube-proxy/services/claims.h"

struct rules;
struct rules *rules_new(const struct rules_options *o);
void rules_free(struct rules *r);
/* Other options; they are in the next whole table. False: they are the same as before. */
bool rules_configure(struct rules *r, const struct rules_options *o);
/* Makes the state of one Service the desired one (taken; NULL: no such Service any more). One that
 * is too large is left out (service_size.h). */
void rules_set(struct rules *r, const char *name, struct proxy_service *desired);
/* Leaves the Service out of the table until rules_set(), or until a call with why == NULL. */
void rules_leave_out(struct rules *r, const char *name, const char *why);
/* Lists the Services that are not left out, by whether their rules have changed since the last
 * rules_confirm(). Call that when the kernel has accepted a transaction. */
void rules_list_services(const struct rules *r, struct element_list *unchanged,
                         struct element_list *changed);
void rules_confirm(struct rules *r);
/* Which Service has which address. Valid until rules_set(). */
const struct claims *rules_claims(const struct rules *r);
/* Appends the transaction that brings the kernel from the state of the last call to now; nothing
 * when all is equal. */
void rules_take_changes(struct rules *r, struct buf *out);
/* Appends the transaction that makes the whole table anew, whatever was there; clients keep their
 * affinity. */
void rules_take_all(struct rules *r, struct buf *out);
/* May there be chains and sets that no Service uses? Some of an earlier process, or some since
 * the last call of rules_print_garbage. */
bool rules_has_garbage(const struct rules *r);
/* Appends the transaction that removes those of the table's chains and sets. Not together with
 * changes: older kernels hold on to a chain for a moment after the element that led to it is gone.
 */
void rules_print_garbage(struct rules *r, const struct element_list *chains,
                         const struct element_list *sets, struct buf *out);

struct rules_problem {
    bool is_left_out; /* false: only some of its addresses are */
    char message[];
};
/* The problems of the Services that went into a transaction since the last call: name -> struct
 * rules_problem. The caller clears it with free(). */
struct strmap rules_take_problems(struct rules *r);

/* What changed since the last call. The caller clears it, before the next rules_set(). */
struct rules_udp_list rules_take_udp(struct rules *r);
/* May an address have lost an endpoint since the last call? False if Services have only gained
 * some.
 */
bool rules_take_removal(struct rules *r);
/* Counts all UDP Services as changed: flows that began while the table was missing lead nowhere. */
void rules_recheck_udp(struct rules *r);
