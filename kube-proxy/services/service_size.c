#include "kube-proxy/services/service_size.h"
#include <string.h>
#include "common/base/mem.h"

/* The kernel finds a set by going through all sets of the table, so they cost more than entries. */
enum { ENTRIES_PER_SET = 30, MANY_ADDRESSES = 16, MANY_ENDPOINTS = 16 };

uint16_t service_numbered_port(const struct proxy_service *s, const struct proxy_group *g)
{
    if (g->count == 0 || g->affinity_seconds > 0 ||
        (g->count > MANY_ENDPOINTS && s->frontend_count > MANY_ADDRESSES * s->group_count))
        return 0;
    for (size_t i = 1; i < g->count; i++)
        if (g->endpoints[i].port != g->endpoints[0].port)
            return 0;
    return g->endpoints[0].port;
}

static size_t size_of(const struct proxy_service *s)
{
    cleanup_free size_t *uses = mem_alloc((s->group_count + 1) * sizeof *uses);
    for (size_t i = 0; i < s->frontend_count; i++) {
        uses[s->frontends[i].group]++;
        if (s->frontends[i].has_inside)
            uses[s->frontends[i].inside_group]++;
    }
    size_t size = s->sources.count + 2 * s->frontend_count;
    for (size_t i = 0; i < s->group_count; i++) {
        const struct proxy_group *g = &s->groups[i];
        if (!uses[i] || !g->count)
            continue;
        /* With affinity, the kernel validates the endpoints' rules for each frontend. */
        if (g->affinity_seconds > 0)
            size += uses[i] * g->count + ENTRIES_PER_SET * (g->count + 1);
        else if (service_numbered_port(s, g))
            size += uses[i] * g->count;
        else
            size += g->count + ENTRIES_PER_SET;
    }
    return size;
}

char *service_size_admit(struct strmap *totals, const char *name, const struct proxy_service *s,
                         size_t *counted)
{
    cleanup_free char *ns = mem_strndup(name, strcspn(name, "/"));
    size_t others = (size_t)strmap_count(totals, ns, -(int64_t)*counted);
    *counted = 0;
    if (!s)
        return NULL;
    size_t size = s->refused_size ? s->refused_size : size_of(s);
    if (size <= SMALL_SERVICE_SIZE)
        return NULL;
    if (size > PROXY_SERVICE_SIZE_MAX)
        return mem_printf(
            "The Service is left out, because its ports, addresses and endpoints need "
            "more than %d entries in the node's rules",
            PROXY_SERVICE_SIZE_MAX);
    if (others + size > NAMESPACE_SIZE_MAX)
        return mem_printf(
            "The Service is left out, because the large Services of its namespace need "
            "more than %d entries in the node's rules",
            NAMESPACE_SIZE_MAX);
    *counted = size;
    strmap_count(totals, ns, (int64_t)size);
    return NULL;
}
