/* Each name is looked up again and again, at the intervals of
 * nginx/external_names.lua. While DNS does not answer, the earlier addresses stay in use. A
 * round never waits for DNS: a new name has no addresses, and its answer starts another round. */
#include "addons/ingress-controller/external_addresses.h"
#include <netdb.h>
#include <netinet/in.h>
#include <pthread.h>
#include <string.h>
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/strmap.h"
#include "common/client/workqueue.h"
#include "common/json/json.h"

enum { VALID_MS = 30000, RETRY_MS = 2000, THREADS = 16, ADDRESSES_MAX = 32 };

struct external_addresses {
    struct workqueue *queue; /* of hosts */
    void (*changed)(void *userdata);
    void *userdata;
    pthread_mutex_t lock; /* for what follows, and the names' addresses and rounds */
    struct strmap names;  /* by host */
    int64_t round;
};

struct name {
    struct strmap addresses;
    int64_t round; /* the last that asked for it */
};

static void free_name(void *value)
{
    struct name *name = value;
    strmap_clear(&name->addresses, NULL);
    free(name);
}

/* As in an EndpointSlice: no name may lead to the controller's own ports, or to its link. */
static bool may_be_endpoint(const struct sockaddr *address)
{
    if (address->sa_family == AF_INET) {
        uint32_t ip = ntohl(((const struct sockaddr_in *)address)->sin_addr.s_addr);
        return ip >> 24 != 0 && ip >> 24 != IN_LOOPBACKNET && ip >> 16 != (169 << 8 | 254) &&
               !IN_MULTICAST(ip);
    }
    const struct in6_addr *ip = &((const struct sockaddr_in6 *)address)->sin6_addr;
    return !IN6_IS_ADDR_UNSPECIFIED(ip) && !IN6_IS_ADDR_LOOPBACK(ip) && !IN6_IS_ADDR_V4MAPPED(ip) &&
           !IN6_IS_ADDR_LINKLOCAL(ip) && !IN6_IS_ADDR_MULTICAST(ip);
}

/* Returns false if DNS does not answer. Takes only the first address's family, because the C
 * library sorts those first that have a route. */
static bool look_up(const char *host, struct strmap *addresses)
{
    bool is_number = !host[strspn(host, "0123456789.")];
    cleanup_free char *absolute = mem_printf("%s%s", host, is_number ? "" : ".");
    struct addrinfo *list;
    int failure =
        getaddrinfo(absolute, NULL, &(struct addrinfo){.ai_socktype = SOCK_STREAM}, &list);
    if (failure)
        return failure == EAI_NONAME || failure == EAI_NODATA;
    for (const struct addrinfo *at = list; at && addresses->count < ADDRESSES_MAX;
         at = at->ai_next) {
        char text[NI_MAXHOST];
        if (at->ai_family != list->ai_family || !may_be_endpoint(at->ai_addr) ||
            getnameinfo(at->ai_addr, at->ai_addrlen, text, sizeof text, NULL, 0, NI_NUMERICHOST))
            continue;
        cleanup_free char *address = mem_printf(at->ai_family == AF_INET6 ? "[%s]" : "%s", text);
        strmap_add(addresses, address);
    }
    freeaddrinfo(list);
    return true;
}

static bool are_same(const struct strmap *a, const struct strmap *b)
{
    STRMAP_EACH (entry, a)
        if (!strmap_has(b, entry->key))
            return false;
    return a->count == b->count;
}

static void refresh(struct external_addresses *x, const char *host)
{
    cleanup_strmap struct strmap found = {0};
    bool is_answered = look_up(host, &found);
    if (!found.count)
        log_debug(1, "An ExternalName has no usable address", "name", host);
    pthread_mutex_lock(&x->lock);
    struct name *name = strmap_get(&x->names, host);
    bool is_used = x->round - name->round < 2, /* the present round may not have asked yet */
        has_changed = is_used && is_answered && !are_same(&found, &name->addresses);
    if (has_changed) {
        struct strmap old = name->addresses;
        name->addresses = found;
        found = old;
    }
    if (is_used)
        workqueue_add_after(x->queue, host, name->addresses.count ? VALID_MS : RETRY_MS);
    else
        free_name(strmap_remove(&x->names, host));
    pthread_mutex_unlock(&x->lock);
    if (has_changed)
        x->changed(x->userdata);
}

static void work(void *context)
{
    struct external_addresses *x = context;
    for (char *host; (host = workqueue_get(x->queue)); free(host)) {
        refresh(x, host);
        workqueue_done(x->queue, host);
    }
}

struct external_addresses *external_addresses_new(void (*changed)(void *userdata), void *userdata)
{
    struct external_addresses *x = mem_alloc(sizeof *x);
    x->queue = workqueue_new("external_names", RETRY_MS, VALID_MS);
    x->changed = changed;
    x->userdata = userdata;
    pthread_mutex_init(&x->lock, NULL);
    workqueue_start_workers(x->queue,
                            &(struct workqueue_workers){
                                .run = work, .context = x, .max = THREADS, .idle_ms = VALID_MS});
    return x;
}

void external_addresses_free(struct external_addresses *x)
{
    workqueue_shut_down(x->queue);
    workqueue_join_workers(x->queue);
    workqueue_free(x->queue);
    strmap_clear(&x->names, free_name);
    pthread_mutex_destroy(&x->lock);
    free(x);
}

void external_addresses_next_round(struct external_addresses *x)
{
    pthread_mutex_lock(&x->lock);
    x->round++;
    pthread_mutex_unlock(&x->lock);
}

cJSON *external_addresses_get(struct external_addresses *x, const char *host_and_port)
{
    const char *colon = strrchr(host_and_port, ':');
    cleanup_free char *host = mem_strndup(host_and_port, (size_t)(colon - host_and_port));
    pthread_mutex_lock(&x->lock);
    struct name *name = strmap_get(&x->names, host);
    if (!name) {
        name = mem_alloc(sizeof *name);
        strmap_put(&x->names, host, name);
        workqueue_add(x->queue, host);
    }
    name->round = x->round;
    cJSON *endpoints = cJSON_CreateArray();
    STRMAP_EACH (address, &name->addresses) {
        cJSON *endpoint = cJSON_CreateArray();
        json_append_str(endpoint, address->key);
        cJSON_AddItemToArray(endpoint, json_create_number(strtol(colon + 1, NULL, 10)));
        cJSON_AddItemToArray(endpoints, endpoint);
    }
    pthread_mutex_unlock(&x->lock);
    return endpoints;
}
