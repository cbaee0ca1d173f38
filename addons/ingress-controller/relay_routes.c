/* Reads the relay's document: which route a port and a host name have, which backend and endpoints
 * a connection gets, with which TLS settings, and whether its client's address is allowed. A target
 * is a copy, so it stays valid when the document is replaced. */
#include "addons/ingress-controller/relay_routes.h"
#include <errno.h>
#include <netdb.h>
#include <string.h>
#include <sys/param.h>
#include "common/base/mem.h"
#include "common/ingress/annotation_values.h"
#include "common/json/json.h"

enum { TRIES_MAX = 3 }; /* as ingress-nginx's proxy-next-upstream-tries */

const cJSON *relay_find_port(const cJSON *document, int port)
{
    char key[12];
    snprintf(key, sizeof key, "%d", port);
    return json_get(json_get(document, "streams"), key);
}

/* The host itself, else the longest wildcard, else the entry for all hosts. */
static const cJSON *find_most_specific(const cJSON *hosts, const char *host)
{
    const cJSON *found = json_get(hosts, host);
    for (const char *dot = strchr(host, '.'); dot && !found; dot = strchr(dot + 1, '.')) {
        cleanup_free char *wildcard = mem_printf("*%s", dot);
        found = json_get(hosts, wildcard);
    }
    return found ? found : json_get(hosts, "");
}

const cJSON *relay_find_route(const cJSON *document, int port, const char *host)
{
    const cJSON *listener =
        find_most_specific(json_get(relay_find_port(document, port), "listeners"), host);
    return cJSON_IsTrue(listener) ? listener : find_most_specific(listener, host);
}

static int64_t rank_of(const cJSON *document, const cJSON *endpoint)
{
    const char *address = cJSON_GetStringValue(cJSON_GetArrayItem(endpoint, 0));
    const cJSON *addresses = json_path(document, "avoided.addresses");
    const cJSON *rank = address ? json_get(addresses, address) : NULL;
    return rank ? json_number_int(rank) : RANK_USABLE;
}

static int64_t best_rank(const cJSON *document, const cJSON *endpoints)
{
    int64_t best = RANK_LOST;
    const cJSON *endpoint;
    cJSON_ArrayForEach (endpoint, endpoints)
        if ((best = MIN(best, rank_of(document, endpoint))) == RANK_USABLE)
            break;
    return best;
}

static bool should_leave(const cJSON *document, const cJSON *endpoints, const cJSON *endpoint)
{
    return rank_of(document, endpoint) == RANK_LOST && best_rank(document, endpoints) < RANK_LOST;
}

/* The endpoints that a target was chosen from, as the document has them at present. */
static const cJSON *source_of(const cJSON *document, const cJSON *target)
{
    const cJSON *list = json_get(json_get(document, json_str_or(target, "table", "")),
                                 json_str_or(target, "key", ""));
    return cJSON_IsArray(list) ? list : NULL;
}

/* `first` may be NULL. If it is among the best endpoints, it is tried first. */
static void choose_endpoints(const cJSON *document, cJSON *target, unsigned turn,
                             const cJSON *first)
{
    const cJSON *endpoints = source_of(document, target), *endpoint;
    cleanup_free const cJSON **best =
        mem_alloc(((size_t)cJSON_GetArraySize(endpoints) + 1) * sizeof(cJSON *));
    int64_t rank = best_rank(document, endpoints);
    unsigned count = 0;
    cJSON_ArrayForEach (endpoint, endpoints) {
        if (rank_of(document, endpoint) != rank)
            continue;
        if (first && json_equal(endpoint, first))
            turn = count;
        best[count++] = endpoint;
    }
    cJSON *chosen = cJSON_CreateArray();
    for (unsigned i = 0; i < count && i < TRIES_MAX; i++)
        cJSON_AddItemToArray(chosen, json_dup(best[(turn + i) % count]));
    json_map_set(target, "endpoints", chosen);
}

static cJSON *new_target(const char *table, const char *key)
{
    cJSON *target = cJSON_CreateObject();
    json_set_str(target, "table", table);
    json_set_str(target, "key", key);
    return target;
}

cJSON *relay_target_of_passthrough(const cJSON *document, const char *host, unsigned turn)
{
    cJSON *target = new_target("passthrough", host);
    choose_endpoints(document, target, turn, NULL);
    return target;
}

bool relay_retarget(const cJSON *document, cJSON *target, int index)
{
    const cJSON *endpoint = cJSON_GetArrayItem(json_get(target, "endpoints"), index);
    if (!should_leave(document, source_of(document, target), endpoint))
        return false;
    choose_endpoints(document, target, (unsigned)random(), NULL);
    return true;
}

/* `user`: the route or the socket, which may name a certificate for the backend. */
static cJSON *target_of_backend(const cJSON *document, const char *name, const cJSON *policy,
                                const cJSON *user)
{
    const char *identity = policy ? json_str(user, "identity") : NULL;
    const cJSON *pair = identity ? json_get(json_get(document, "pairs"), identity) : NULL;
    if ((policy && !policy->child) || (identity && !pair))
        return cJSON_CreateObject();
    cJSON *target = new_target("endpoints", name);
    choose_endpoints(document, target, (unsigned)random(), json_get(user, "endpoint"));
    if (policy)
        json_set(target, "tls", json_dup(policy));
    if (pair)
        json_set(target, "tls.pair", json_dup(pair));
    return target;
}

cJSON *relay_target_of_socket(const cJSON *document, const cJSON *socket)
{
    const char *name = json_str_or(socket, "backend", "");
    const cJSON *policy = json_get(socket, "tls");
    if (!policy)
        policy = json_get(json_get(document, "tls"), name);
    if (!policy) /* it has just gone */
        return cJSON_CreateObject();
    cJSON *target = target_of_backend(document, name, policy, socket);
    json_set_str(target, "alpn", json_str(socket, "alpn"));
    return target;
}

/* "" for an invalid backend, which keeps its share. */
static const char *choose_by_weight(const cJSON *backends)
{
    const cJSON *backend;
    int64_t total = 0;
    cJSON_ArrayForEach (backend, backends)
        total += json_int(backend, "weight", 0);
    int64_t left = total ? random() % total : 0;
    cJSON_ArrayForEach (backend, backends) {
        left -= json_int(backend, "weight", 0);
        if (left < 0)
            return json_str_or(backend, "name", "");
    }
    return "";
}

cJSON *relay_target_of_route(const cJSON *document, const cJSON *route)
{
    const char *secret = json_str(route, "secret");
    const cJSON *pair = secret ? json_get(json_get(document, "pairs"), secret) : NULL;
    if (secret && !pair)
        return cJSON_CreateObject();
    const char *name = choose_by_weight(json_get(route, "backends"));
    cJSON *target = target_of_backend(
        document, name, pair ? json_get(json_get(document, "tls"), name) : NULL, route);
    if (pair) {
        json_set(target, "pair", json_dup(pair));
        json_set_str(target, "pair.clientCA", json_str(route, "clientCA"));
    }
    return target;
}

bool relay_admits(const cJSON *document, const char *host, const struct address *client)
{
    const cJSON *rules = host ? json_get(json_get(document, "ranges"), host) : NULL, *allowed;
    cJSON_ArrayForEach (allowed, json_get(rules, "allow"))
        if (!ingress_ranges_have(allowed, client))
            return false;
    return client->family && !json_get(document, "closed") &&
           !ingress_ranges_have(json_get(document, "blocked"), client) &&
           !ingress_ranges_have(json_get(rules, "deny"), client);
}

bool relay_route_has_endpoint(const cJSON *document, const cJSON *route, const cJSON *endpoint)
{
    const cJSON *backend, *other, *all = json_get(document, "endpoints");
    cJSON_ArrayForEach (backend, json_get(route, "backends")) {
        const cJSON *endpoints = json_get(all, json_str_or(backend, "name", ""));
        cJSON_ArrayForEach (other, endpoints)
            if (json_equal(other, endpoint) && json_int(backend, "weight", 0) &&
                !should_leave(document, endpoints, endpoint))
                return true;
    }
    return false;
}

int relay_connect(const cJSON *endpoint, int type)
{
    const char *text = cJSON_GetStringValue(cJSON_GetArrayItem(endpoint, 0));
    if (!text)
        return -1;
    text += *text == '[';
    cleanup_free char *host = mem_strndup(text, strcspn(text, "]"));
    cleanup_free char *port =
        mem_printf("%d", (int)json_number_int(cJSON_GetArrayItem(endpoint, 1)));
    struct addrinfo *to, hints = {.ai_socktype = type, .ai_flags = AI_NUMERICHOST | AI_NUMERICSERV};
    if (getaddrinfo(host, port, &hints, &to) != 0)
        return -1;
    int fd = socket(to->ai_family, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd >= 0 && connect(fd, to->ai_addr, to->ai_addrlen) < 0 && errno != EINPROGRESS) {
        close(fd);
        fd = -1;
    }
    freeaddrinfo(to);
    return fd;
}
