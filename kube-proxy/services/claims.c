/* Keeps a list of claims for each address and port, in the order in which the Services asked. The
 * winner is the first one of the best rank. Losers stay in the list, so a change only concerns the
 * Services in the lists that it touches. */
#include "kube-proxy/services/claims.h"
#include <netinet/in.h>
#include <stdio.h>
#include "common/base/mem.h"

/* A frontend at a node's address also has a claim on the node port of its number. That claim never
 * wins; it only gets the Service notified when another one takes the port or gives it up. */
enum { RANK_OBSERVER = 100 };

static const struct address no_address;

const char *frontend_key(char key[FRONTEND_KEY_MAX], uint8_t protocol, const struct address *ip,
                         uint16_t port)
{
    char text[ADDRESS_TEXT_MAX];
    /* The protocol's number: for a name, nft reads /etc/protocols each time. */
    if (ip->family)
        snprintf(key, FRONTEND_KEY_MAX, "%s . %d . %d", address_text(ip, text), protocol, port);
    else
        snprintf(key, FRONTEND_KEY_MAX, "%d . %d", protocol, port);
    return key;
}

static void free_list(void *first)
{
    for (struct claim *claim = first, *next; claim; claim = next) {
        next = claim->next;
        free(claim);
    }
}

void claims_clear(struct claims *claims)
{
    strmap_clear(&claims->by_key, free_list);
}

static const struct claim *winner_of(const struct claim *list)
{
    const struct claim *best = NULL;
    for (; list; list = list->next)
        if (list->rank < (best ? best->rank : RANK_OBSERVER))
            best = list;
    return best;
}

static const char *winning_owner(const struct claim *list)
{
    const struct claim *winner = winner_of(list);
    return winner ? winner->owner : NULL;
}

/* --- changes --- */

struct change {
    struct claims *claims;
    const char *owner;
    struct strmap *affected;
    bool is_removal;
};

/* A Service has at most one claim in a list, which keeps its place when the Service changes. */
static struct claim *changed_list(struct claim *list, struct claim wanted, bool is_removal)
{
    struct claim **place = &list;
    while (*place && (*place)->owner != wanted.owner)
        place = &(*place)->next;
    struct claim *own = *place;
    if (is_removal) {
        if (own && own->service == wanted.service) {
            *place = own->next;
            free(own);
        }
    } else if (!own) {
        *place = mem_dup(&wanted, sizeof wanted);
    } else if (own->service != wanted.service || wanted.rank < own->rank) {
        wanted.next = own->next;
        *own = wanted;
    }
    return list;
}

static void change_claim(const struct change *change, const char *key, struct claim wanted)
{
    struct strmap_entry *entry = strmap_at(&change->claims->by_key, key);
    const char *before = winning_owner(entry->value);
    wanted.owner = change->owner;
    entry->value = changed_list(entry->value, wanted, change->is_removal);
    if (winning_owner(entry->value) != before)
        for (const struct claim *claim = entry->value; claim; claim = claim->next)
            strmap_add(change->affected, claim->owner);
    if (!entry->value)
        strmap_remove(&change->claims->by_key, key);
}

static void change_claims(const struct change *change, const struct proxy_service *s)
{
    char key[FRONTEND_KEY_MAX];
    for (size_t i = 0; s && i < s->frontend_count; i++) {
        const struct proxy_frontend *f = &s->frontends[i];
        const struct proxy_group *g = &s->groups[f->has_inside ? f->inside_group : f->group];
        struct claim claim = {.service = s, .frontend = f};
        if (f->used_by)
            continue;
        claim.rank = 2 * (int)f->kind + (g->count == 0);
        change_claim(change, frontend_key(key, g->protocol, &f->ip, f->port), claim);
        claim.rank = RANK_OBSERVER;
        if (f->is_on_node)
            change_claim(change, frontend_key(key, g->protocol, &no_address, f->port), claim);
    }
    if (s && s->health_port)
        change_claim(change, frontend_key(key, IPPROTO_TCP, &no_address, s->health_port),
                     (struct claim){.service = s, .rank = 2 * FRONTEND_ALLOCATED + 1});
}

void claims_replace(struct claims *claims, const char *owner, const struct proxy_service *old,
                    const struct proxy_service *now, struct strmap *affected)
{
    struct change change = {.claims = claims, .owner = owner, .affected = affected};
    change_claims(&change, now);
    change.is_removal = true;
    change_claims(&change, old);
}

/* --- questions --- */

static const struct claim *winner_at(const struct claims *claims, uint8_t protocol,
                                     const struct address *ip, uint16_t port)
{
    char key[FRONTEND_KEY_MAX];
    return winner_of(strmap_get(&claims->by_key, frontend_key(key, protocol, ip, port)));
}

const struct claim *claims_find(const struct claims *claims, uint8_t protocol,
                                const struct address *ip, uint16_t port)
{
    const struct claim *claim = winner_at(claims, protocol, ip, port);
    if (!claim || !claim->frontend || !claim->frontend->is_on_node)
        return claim;
    const struct claim *node_port = winner_at(claims, protocol, &no_address, port);
    return node_port && node_port->owner != claim->owner ? node_port : claim;
}

static const struct claim *winner_for(const struct claims *claims, const struct proxy_service *s,
                                      const struct proxy_frontend *f)
{
    return claims_find(claims, s->groups[f->group].protocol, &f->ip, f->port);
}

bool claims_serve(const struct claims *claims, const struct proxy_service *service,
                  const struct proxy_frontend *frontend)
{
    const struct claim *winner = winner_for(claims, service, frontend);
    return winner && winner->frontend == frontend;
}

/* NULL if the frontend is served, or only repeats another one of the Service. It does not name the
 * other Service, which may be in another namespace. */
static const char *other_user(const struct claims *claims, const struct proxy_service *s,
                              const struct proxy_frontend *f)
{
    if (f->used_by)
        return f->used_by;
    const struct claim *winner = winner_for(claims, s, f);
    const struct proxy_frontend *other = winner->frontend;
    if (winner->service == s)
        return other && other->kind == FRONTEND_ALLOCATED && f->kind != FRONTEND_ALLOCATED
                   ? "the Service's own cluster IP"
                   : NULL;
    if (!other || !other->ip.family)
        return "a node port of another Service";
    return other->kind == FRONTEND_ALLOCATED ? "the cluster IP of another Service"
                                             : "another Service";
}

char *claims_explain_losses(const struct claims *claims, const struct proxy_service *service)
{
    struct buf text = {0};
    size_t count = 0;
    for (size_t i = 0; service && i < service->frontend_count; i++) {
        const struct proxy_frontend *f = &service->frontends[i];
        const char *user = other_user(claims, service, f);
        char ip[ADDRESS_TEXT_MAX];
        if (user && count++ == 0)
            buf_printf(&text, "Ignoring port %d/%s of %s, which is used by %s", f->port,
                       proxy_protocol_name(service->groups[f->group].protocol),
                       f->ip.family ? address_text(&f->ip, ip) : "the nodes", user);
    }
    if (count > 1)
        buf_printf(&text, ", and %zu more", count - 1);
    return count ? buf_take(&text) : NULL;
}
