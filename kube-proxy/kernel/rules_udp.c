#include "kube-proxy/kernel/rules_udp.h"
#include <string.h>
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "common/program/features.h"

void rules_udp_add(struct rules_udp_list *l, struct rules_udp frontend,
                   const struct proxy_group *serving)
{
    frontend.endpoints = serving ? serving->endpoints : NULL;
    frontend.count = serving ? serving->count : 0;
    /* Before 1.37, flows stay as long as there is no other endpoint for them. */
    if (frontend.count == 0 && emulated_minor() < 37)
        return;
    ARRAY_GROW(l->items, l->count);
    l->items[l->count++] = frontend;
}

static int compare_frontends(const void *left, const void *right)
{
    const struct rules_udp *a = left, *b = right;
    return a->port != b->port ? a->port - b->port : memcmp(&a->ip, &b->ip, sizeof a->ip);
}

void rules_udp_sort(struct rules_udp_list *l)
{
    array_sort(l->items, l->count, sizeof *l->items, compare_frontends);
}

const struct rules_udp *rules_udp_find(const struct rules_udp_list *l, const struct address *ip,
                                       uint16_t port)
{
    const struct rules_udp wanted = {.ip = *ip, .port = port};
    return array_search(&wanted, l->items, l->count, sizeof wanted, compare_frontends);
}

void rules_udp_clear(struct rules_udp_list *l)
{
    free(l->items);
    *l = (struct rules_udp_list){0};
}
