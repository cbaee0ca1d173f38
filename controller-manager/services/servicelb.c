/* Gives Services of type LoadBalancer addresses out of a pool, in place of a cloud:
 * status.loadBalancer.ingress. The Services themselves are the record of what is taken: each sync
 * releases what its Service neither shows nor is about to get. Those with a loadBalancerClass are
 * another's. */
#include <arpa/inet.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include "common/json/json.h"
#include "common/json/json_find.h"
#include "common/base/legacy_address.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/strmap.h"
#include "controller-manager/framework/cidr_set.h"
#include "controller-manager/framework/controller.h"
#include "controller-manager/framework/objects.h"
#include "controller-manager/framework/requests.h"
#include "controller-manager/services/service_pods.h"
#include "controller-manager/services/servicelb_ports.h"

enum { MAX_RANGES = 2 };

struct service_lb {
    struct informer *services;
    struct recorder *recorder;
    struct strmap waiting; /* keys of the Services that found no address; the one worker's */
    pthread_mutex_t lock; /* of what follows */
    struct cidr_set pools[MAX_RANGES];
    int pool_count;       /* 0: LoadBalancers stay pending, as without a cloud */
    struct strmap held;   /* a Service's key -> the struct strmap of the addresses reserved for it */
};

static char *as_cidr(const char *ip)
{
    return mem_printf("%s/%d", ip, strchr(ip, ':') ? 128 : 32);
}

static struct cidr_set *pool_of(struct service_lb *s, const char *family)
{
    for (int i = 0; i < s->pool_count; i++)
        if ((s->pools[i].family == AF_INET6) == (strcmp(family, "IPv6") == 0))
            return &s->pools[i];
    return NULL;
}

static bool of_family(const char *ip, const char *family)
{
    return (strchr(ip, ':') != NULL) == (strcmp(family, "IPv6") == 0);
}

/* --- who has what; with the lock held --- */

static void free_addresses(void *addresses)
{
    strmap_clear(addresses, NULL);
    free(addresses);
}

static void hold(struct service_lb *s, const char *key, const char *ip)
{
    struct strmap_entry *held = strmap_at(&s->held, key);
    if (!held->value)
        held->value = mem_alloc(sizeof(struct strmap));
    strmap_add(held->value, ip);
}

/* Takes an address of the pool for a Service; true also if it has it already. */
static bool reserve_address(struct service_lb *s, struct cidr_set *pool, const char *ip,
                            const char *key)
{
    const struct strmap *held = strmap_get(&s->held, key);
    if (held && strmap_has(held, ip))
        return true;
    cleanup_free char *cidr = as_cidr(ip);
    if (strlen(ip) >= CIDR_TEXT_MAX || !cidr_set_is_free(pool, cidr))
        return false;
    cidr_set_occupy(pool, cidr);
    hold(s, key, ip);
    return true;
}

/* The address that the Service has in this family, asks for, or gets. False when there is none. */
static bool address_for(struct service_lb *s, const cJSON *service, const char *key,
                        const char *family, char out[CIDR_TEXT_MAX], struct error **err)
{
    struct cidr_set *pool = pool_of(s, family);
    const char *asked = CANONICAL_ADDRESS(json_str_or(service, "spec.loadBalancerIP", "")), *found = NULL;
    if (*asked && of_family(asked, family)) {
        if (!reserve_address(s, pool, asked, key)) {
            error_setf(err, "address %.60s is not free in the pool", asked);
            return false;
        }
        found = asked;
    }
    const cJSON *item;
    cJSON_ArrayForEach (item, json_path(service, "status.loadBalancer.ingress")) {
        const char *ip = json_str(item, "ip");
        if (!found && ip && of_family(ip, family) && reserve_address(s, pool, ip, key))
            found = ip;
    }
    /* The status lacks it after a failed write, and while the cache is behind. */
    const struct strmap *held = strmap_get(&s->held, key);
    for (const struct strmap_entry *ip = held ? held->first : NULL; ip && !found; ip = ip->next)
        if (of_family(ip->key, family))
            found = ip->key;
    if (found) {
        strcpy(out, found);
    } else if (cidr_set_allocate(pool, out)) {
        *strchr(out, '/') = '\0';
        hold(s, key, out);
    } else {
        error_setf(err, "no %s address is left in the pool", family);
        return false;
    }
    return true;
}

/* --- giving addresses back --- */

/* Releases all that is reserved for the Service, except the addresses of two ingress lists, which
 * may be NULL. */
static void release_others(struct controller *c, const char *key, const cJSON *shown, const cJSON *wanted)
{
    struct service_lb *s = c->state;
    bool released = false;
    pthread_mutex_lock(&s->lock);
    struct strmap *held = strmap_remove(&s->held, key);
    for (const struct strmap_entry *ip = held ? held->first : NULL; ip; ip = ip->next) {
        if (json_find(shown, "ip", ip->key) || json_find(wanted, "ip", ip->key)) {
            hold(s, key, ip->key);
            continue;
        }
        cleanup_free char *cidr = as_cidr(ip->key);
        for (int i = 0; i < s->pool_count; i++)
            cidr_set_release(&s->pools[i], cidr);
        released = true;
    }
    if (held)
        free_addresses(held);
    /* Not for what a Service that goes on waiting has only tried, or those would wake each other. */
    if (released && !strmap_has(&s->waiting, key))
        STRMAP_EACH (waiting, &s->waiting)
            workqueue_add(c->queue, waiting->key);
    pthread_mutex_unlock(&s->lock);
}

/* --- one Service --- */

static bool write_ingress(struct controller *c, const struct kube_object *service,
                          cJSON *ingress_taken, struct error **err)
{
    cleanup_json cJSON *object = json_dup(service->json);
    cJSON *lb = cJSON_CreateObject();
    if (ingress_taken->child)
        cJSON_AddItemToObject(lb, "ingress", ingress_taken);
    else
        cJSON_Delete(ingress_taken);
    json_set(object, "status.loadBalancer", lb);
    cleanup_error struct error *e = NULL;
    cleanup_json cJSON *answer = update_status(c->client, "v1", "services", object, &e);
    return write_settled(answer != NULL, &e, "NotFound", err);
}

/* A Service that is no load balancer any more shows no address. */
static bool clean_up(struct controller *c, const struct kube_object *service, struct error **err)
{
    struct service_lb *s = c->state;
    if (cJSON_GetArraySize(json_path(service->json, "status.loadBalancer.ingress")) == 0)
        return true;
    recorder_event(s->recorder, service->json, "Normal", "DeletingLoadBalancer",
                   "Deleting load balancer");
    if (!write_ingress(c, service, cJSON_CreateArray(), err))
        return false;
    recorder_event(s->recorder, service->json, "Normal", "DeletedLoadBalancer",
                   "Deleted load balancer");
    return true;
}

static bool ensure_load_balancer(struct controller *c, const struct kube_object *service,
                                 struct error **err)
{
    struct service_lb *s = c->state;
    cleanup_json cJSON *ingress = cJSON_CreateArray();
    const cJSON *have = json_path(service->json, "status.loadBalancer.ingress");
    const char *family;
    for (int i = 0; (family = service_ip_family(service->json, i)); i++) {
        char ip[CIDR_TEXT_MAX];
        if (!pool_of(s, family))
            continue;
        pthread_mutex_lock(&s->lock);
        bool found = address_for(s, service->json, service->key, family, ip, err);
        pthread_mutex_unlock(&s->lock);
        if (!found) {
            strmap_add(&s->waiting, service->key);
            release_others(c, service->key, have, NULL);
            return false;
        }
        cJSON *item = cJSON_CreateObject();
        json_map_set_str(item, "ip", ip);
        json_map_set_str(item, "ipMode", "VIP");
        cJSON_AddItemToArray(ingress, item);
    }
    /* A write that seems to fail may have taken effect, so the new addresses stay reserved. */
    release_others(c, service->key, have, ingress);
    if (have ? json_equal(have, ingress) : !ingress->child)
        return true;
    recorder_event(s->recorder, service->json, "Normal", "EnsuringLoadBalancer",
                   "Ensuring load balancer");
    if (!write_ingress(c, service, json_dup(ingress), err))
        return false;
    recorder_event(s->recorder, service->json, "Normal", "EnsuredLoadBalancer",
                   "Ensured load balancer");
    return true;
}

static bool sync_load_balancer(struct controller *c, const char *key, struct error **err)
{
    struct service_lb *s = c->state;
    cleanup_object struct kube_object *service = informer_get(s->services, key);
    strmap_remove(&s->waiting, key);
    if (!service || !lb_is_ours(service->json))
        release_others(c, key, service ? json_path(service->json, "status.loadBalancer.ingress") : NULL, NULL);
    if (!s->pool_count || !service || meta_deleting(service->json))
        return true;
    if (!lb_is_ours(service->json))
        return json_str(service->json, "spec.loadBalancerClass") || clean_up(c, service, err);
    cleanup_error struct error *e = NULL;
    if (ensure_load_balancer(c, service, &e))
        return true;
    if (!kube_error_is(e, "Conflict"))
        recorder_event(s->recorder, service->json, "Warning", "SyncLoadBalancerFailed",
                       "Error syncing load balancer: failed to ensure load balancer: %s",
                       error_message(e));
    return write_settled(false, &e, NULL, err);
}

/* --- what feeds the queue --- */

static void occupy_shown(struct service_lb *s, const struct kube_object *service)
{
    const cJSON *item;
    pthread_mutex_lock(&s->lock);
    cJSON_ArrayForEach(item, json_path(service->json, "status.loadBalancer.ingress"))
    {
        const char *ip = json_str(item, "ip");
        struct cidr_set *pool = ip ? pool_of(s, strchr(ip, ':') ? "IPv6" : "IPv4") : NULL;
        if (pool)
            reserve_address(s, pool, ip, service->key);
    }
    pthread_mutex_unlock(&s->lock);
}

static bool is_concerned(const struct kube_object *service)
{
    return service && (lb_is_ours(service->json) ||
                       cJSON_GetArraySize(json_path(service->json, "status.loadBalancer.ingress")) > 0);
}

static void on_service(void *userdata, enum informer_event event, const struct kube_object *old,
                       const struct kube_object *new_object)
{
    struct controller *c = userdata;
    struct service_lb *s = c->state;
    if (event != INFORMER_DELETED && lb_is_ours(new_object->json))
        occupy_shown(s, new_object);
    if (is_concerned(old) || is_concerned(new_object))
        workqueue_add(c->queue, (new_object ? new_object : old)->key);
}

static bool add_pool(struct service_lb *s, const char *cidr, struct error **err)
{
    bool v6 = strchr(cidr, ':') != NULL;
    if (s->pool_count == MAX_RANGES || pool_of(s, v6 ? "IPv6" : "IPv4")) {
        error_setf(err, "at most one range of each IP family");
        return false;
    }
    struct cidr_set *pool = &s->pools[s->pool_count];
    if (!cidr_set_init(pool, cidr, v6 ? 128 : 32, err))
        return false;
    s->pool_count++;
    /* A network's first address, and IPv4's last, may mean something else to a router. */
    if (pool->count > 2) {
        pool->used[0] = 1;
        pool->used[pool->count - 1] = !v6;
    }
    return true;
}

static void setup_load_balancers(struct controller *c)
{
    struct service_lb *s = mem_alloc(sizeof(*s));
    c->state = s;
    pthread_mutex_init(&s->lock, NULL);
    s->recorder = manager_recorder(c->manager, "service-controller");
    cleanup_error struct error *e = NULL;
    bool ok = true;
    for (const char *p = manager_config(c->manager)->load_balancer_ranges; ok && p && *p;
         p += strcspn(p, ","), p += *p == ',') {
        cleanup_free char *cidr = mem_strndup(p, strcspn(p, ","));
        ok = add_pool(s, cidr, &e);
    }
    if (!ok) {
        log_error("No load balancer addresses will be assigned: --load-balancer-ip-range", "err",
                  error_message(e));
        s->pool_count = 0;
    }
    s->services = manager_informer(c->manager, "v1", "services");
    informer_add_handler(s->services, on_service, c);
}

static void free_load_balancers(struct controller *c)
{
    struct service_lb *s = c->state;
    for (int i = 0; i < MAX_RANGES; i++)
        cidr_set_free(&s->pools[i]);
    strmap_clear(&s->held, free_addresses);
    strmap_clear(&s->waiting, NULL);
    pthread_mutex_destroy(&s->lock);
    free(s);
}

const struct controller_type service_lb_controller = {.name = "service-lb-controller",
                                                      .queue = "service",
                                                      .workers = 1,
                                                      .setup = setup_load_balancers,
                                                      .reconcile = sync_load_balancer,
                                                      .free_state = free_load_balancers};
