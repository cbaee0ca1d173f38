/* Some addresses are reserved only against external IPs, which any user may choose. A load
 * balancer's address is the administrator's choice, and may well be on an interface of this host or
 * in front of the API. */
#include "kube-proxy/services/reserved_addresses.h"
#include <netinet/in.h>
#include <stdio.h>
#include "common/base/legacy_address.h"
#include "common/base/mem.h"
#include "common/json/json.h"
#include "common/linux/own_addresses.h"
#include "common/network/component_ports.h"

enum { KEY_SIZE = ADDRESS_TEXT_MAX + 16, SSH_PORT = 22 };

/* port: 0 for the machine. */
static const char *entry_key(const struct address *ip, int port, char key[KEY_SIZE])
{
    char text[ADDRESS_TEXT_MAX];
    snprintf(key, KEY_SIZE, "%s %d", address_text(ip, text), port);
    return key;
}

static void reserve(struct strmap *entries, const struct address *ip, int port,
                    enum proxy_frontend_kind against)
{
    char key[KEY_SIZE];
    if (!strmap_has(entries, entry_key(ip, port, key)))
        strmap_at(entries, key)->number = against;
}

static void reserve_text(struct strmap *entries, const char *text, int port,
                         enum proxy_frontend_kind against)
{
    struct address ip;
    if (text && address_parse(CANONICAL_ADDRESS(text), &ip))
        reserve(entries, &ip, port, against);
}

static void reserve_apiservers(struct strmap *entries, const cJSON *slice)
{
    const cJSON *endpoint;
    int port = (int)json_int(cJSON_GetArrayItem(json_get(slice, "ports"), 0), "port", 0);
    cJSON_ArrayForEach (endpoint, json_get(slice, "endpoints")) {
        const char *ip =
            cJSON_GetStringValue(cJSON_GetArrayItem(json_get(endpoint, "addresses"), 0));
        reserve_text(entries, ip, 0, FRONTEND_LOAD_BALANCER);
        reserve_text(entries, ip, port, FRONTEND_LOAD_BALANCER);
    }
}

static void reserve_api_url(struct strmap *entries, const char *url)
{
    char host[64] = "", port[8] = "443";
    if (sscanf(url, "https://[%63[^]]]:%5[0-9]", host, port) > 0 ||
        sscanf(url, "https://%63[^:/]:%5[0-9]", host, port) > 0)
        reserve_text(entries, host, (int)strtol(port, NULL, 10), FRONTEND_EXTERNAL_IP);
}

/* Link-local addresses come and go with pods, and the API refuses them as external IPs. */
static void reserve_own_addresses(struct strmap *entries)
{
    static const struct address link_local = {AF_INET6, {0xfe, 0x80}};
    cleanup_free struct address *own = NULL;
    size_t count = own_addresses(&own);
    for (size_t i = 0; i < count; i++)
        if (!address_within(&own[i], &link_local, 10))
            reserve(entries, &own[i], 0, FRONTEND_EXTERNAL_IP);
}

void reserved_addresses_clear(struct reserved_addresses *reserved)
{
    strmap_clear(&reserved->entries, NULL);
}

bool reserved_addresses_update(struct reserved_addresses *reserved, const struct settings *settings,
                               const struct kube_object_list *nodes, const cJSON *apiservers,
                               const char *api_url)
{
    struct strmap entries = {0};
    for (size_t i = 0; i < nodes->count; i++) {
        const cJSON *address;
        cJSON_ArrayForEach (address, json_path(nodes->items[i]->json, "status.addresses"))
            reserve_text(&entries, json_str(address, "address"), 0, FRONTEND_LOAD_BALANCER);
    }
    reserve_apiservers(&entries, apiservers);
    reserve_text(&entries, settings->floating_address, 0, FRONTEND_LOAD_BALANCER);
    reserve_api_url(&entries, api_url);
    reserve_own_addresses(&entries);
    bool changed = entries.count != reserved->entries.count;
    STRMAP_EACH (entry, &entries)
        changed |= strmap_number(&reserved->entries, entry->key, -1) != entry->number;
    reserved_addresses_clear(reserved);
    reserved->entries = entries;
    /* Beside another network plugin, the range may include more than pods. */
    if (settings->configure_routes) {
        reserved->pods[0] = settings_range(settings->cluster_cidr, AF_INET);
        reserved->pods[1] = settings_range(settings->cluster_cidr, AF_INET6);
    }
    return changed;
}

static bool is_reserved(const struct reserved_addresses *reserved, const struct proxy_frontend *f,
                        int port)
{
    char key[KEY_SIZE];
    return f->kind >= strmap_number(&reserved->entries, entry_key(&f->ip, port, key), INT64_MAX);
}

static const char *user_of(const struct reserved_addresses *reserved,
                           const struct proxy_frontend *f, uint8_t protocol)
{
    bool is_external_ip = f->kind == FRONTEND_EXTERNAL_IP;
    if (protocol == IPPROTO_TCP && is_reserved(reserved, f, f->port))
        return "the apiserver";
    /* For load balancers, --load-balancer-reserved-ports decides about ssh. */
    if (f->is_on_node && is_external_ip && protocol == IPPROTO_TCP && f->port == SSH_PORT)
        return "ssh";
    const struct cidr_range *pods = &reserved->pods[f->ip.family == AF_INET6];
    if (is_external_ip && pods->prefix && address_within(&f->ip, &pods->start, pods->prefix))
        return "the pod network";
    return f->is_on_node ? component_at_port(protocol, f->port) : NULL;
}

void reserved_addresses_apply(const struct reserved_addresses *reserved, struct proxy_service *s)
{
    for (size_t i = 0; i < s->frontend_count; i++) {
        struct proxy_frontend *f = &s->frontends[i];
        if (f->kind == FRONTEND_ALLOCATED)
            continue;
        f->is_on_node = is_reserved(reserved, f, 0);
        f->used_by = user_of(reserved, f, s->groups[f->group].protocol);
    }
}
