#include "kube-proxy/policy/merge.h"
#include "common/base/buf.h"
#include "common/base/mem.h"
#include "common/base/strmap.h"

/* --- texts that are equal for equal peers and ports --- */

static void describe_ranges(const struct ranges *ranges, struct buf *out)
{
    ranges_print_addresses(ranges, AF_INET6, out); /* this form holds any number */
    buf_addc(out, ';');
}

static char *describe_peer(const struct policy_peer *peer)
{
    cleanup_free char *namespaces = label_selector_text(peer->namespaces);
    cleanup_free char *pods = label_selector_text(peer->pods);
    return mem_printf("%s\t%s\n", peer->namespaces ? namespaces : "\t", pods);
}

static void describe_peers(const struct policy_rule *rule, struct buf *out)
{
    buf_addc(out, rule->any_peer ? '*' : '-');
    describe_ranges(&rule->blocks4, out);
    describe_ranges(&rule->blocks6, out);
    for (size_t i = 0; i < rule->peer_count; i++) {
        cleanup_free char *peer = describe_peer(&rule->peers[i]);
        buf_adds(out, peer);
    }
}

static void describe_ports(const struct policy_rule *rule, struct buf *out)
{
    buf_addc(out, rule->any_port ? '*' : '-');
    describe_ranges(&rule->tcp, out);
    describe_ranges(&rule->udp, out);
    describe_ranges(&rule->sctp, out);
    for (size_t i = 0; i < rule->named_count; i++)
        buf_printf(out, "%u %s\n", rule->named[i].protocol, rule->named[i].name);
}

/* --- joining --- */

static void collect_all(struct ranges *to, const struct ranges *from)
{
    for (size_t i = 0; i < from->count; i++)
        ranges_collect(to, from->items[i].first, from->items[i].last);
}

static void move_peers(struct policy_rule *to, struct policy_rule *from)
{
    to->any_peer |= from->any_peer;
    collect_all(&to->blocks4, &from->blocks4);
    collect_all(&to->blocks6, &from->blocks6);
    while (from->peer_count) {
        ARRAY_GROW(to->peers, to->peer_count);
        to->peers[to->peer_count++] = from->peers[--from->peer_count];
    }
}

static void move_ports(struct policy_rule *to, struct policy_rule *from)
{
    to->any_port |= from->any_port;
    collect_all(&to->tcp, &from->tcp);
    collect_all(&to->udp, &from->udp);
    collect_all(&to->sctp, &from->sctp);
    while (from->named_count) {
        ARRAY_GROW(to->named, to->named_count);
        to->named[to->named_count++] = from->named[--from->named_count];
    }
}

static void drop_needless_peers(struct policy_rule *rule)
{
    cleanup_strmap struct strmap seen = {0};
    size_t kept = 0;
    for (size_t i = 0; i < rule->peer_count; i++) {
        cleanup_free char *text = describe_peer(&rule->peers[i]);
        if (!rule->any_peer && strmap_add(&seen, text)) {
            rule->peers[kept++] = rule->peers[i];
        } else {
            label_selector_free(rule->peers[i].namespaces);
            label_selector_free(rule->peers[i].pods);
        }
    }
    rule->peer_count = kept;
}

/* Joins the rules that `describe` finds equal. */
static void join_rules(struct policy_rules *rules,
                       void (*describe)(const struct policy_rule *, struct buf *),
                       void (*move)(struct policy_rule *, struct policy_rule *))
{
    cleanup_strmap struct strmap firsts = {0};
    cleanup_buf struct buf text = {0};
    size_t kept = 0;
    for (size_t i = 0; i < rules->count; i++) {
        buf_clear(&text);
        describe(&rules->items[i], &text);
        struct strmap_entry *first = strmap_at(&firsts, buf_str(&text));
        if (first->value) {
            move(first->value, &rules->items[i]);
            policy_rule_clear(&rules->items[i]);
        } else {
            rules->items[kept] = rules->items[i];
            first->value = &rules->items[kept++];
        }
    }
    rules->count = kept;
    for (size_t i = 0; i < kept; i++) {
        policy_rule_sort(&rules->items[i]);
        drop_needless_peers(&rules->items[i]);
    }
}

void policy_merge_rules(struct policy *p)
{
    for (int d = 0; d < POLICY_DIRECTIONS; d++) {
        struct policy_rules *rules = &p->directions[d];
        while (!rules->applies && rules->count)
            policy_rule_clear(&rules->items[--rules->count]);
        join_rules(rules, describe_ports, move_peers);
        join_rules(rules, describe_peers, move_ports);
    }
}

bool policy_allows_everything(const struct policy_rules *rules)
{
    for (size_t i = 0; i < rules->count; i++)
        if (rules->items[i].any_peer && rules->items[i].any_port)
            return true;
    return false;
}
