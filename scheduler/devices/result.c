/* From the devices that a search has picked to a claim's status.allocation. */
#include <gnutls/crypto.h>
#include "common/json/json.h"
#include "common/api/node_selector.h"
#include "common/base/text.h"
#include "common/base/timefmt.h"
#include "common/program/features.h"
#include "scheduler/devices/allocator.h"

static void copy_member(cJSON *to, const cJSON *from, const char *name)
{
    if (json_get(from, name))
        json_set(to, name, json_dup(json_get(from, name)));
}

static cJSON *device_result(const struct device_pick *p)
{
    const struct device *d = p->candidate->device;
    cJSON *result = cJSON_CreateObject();
    json_set_str(result, "request", p->request->name);
    json_set_str(result, "driver", d->driver);
    json_set_str(result, "pool", d->pool);
    json_set_str(result, "device", d->name);
    copy_member(result, p->request->json, "adminAccess");
    copy_member(result, p->request->json, "tolerations");
    copy_member(result, d->json, "bindingConditions");
    copy_member(result, d->json, "bindingFailureConditions");
    if (d->shareable) {
        unsigned char random[16] = {0};
        char id[37];
        gnutls_rnd(GNUTLS_RND_NONCE, random, sizeof random);
        uuid_text(random, id);
        json_set_str(result, "shareID", id);
        json_set(result, "consumedCapacity", json_dup(p->candidate->consumed));
    }
    return result;
}

static cJSON *add_config(cJSON *allocation, const cJSON *config, const char *source)
{
    cJSON *copy = json_dup(config);
    json_set_str(copy, "source", source);
    cJSON_AddItemToArray(json_ensure_array(allocation, "devices.config"), copy);
    return copy;
}

static bool uses_class_of(const struct device_pick *p, const struct device_request *r)
{
    return p->request->claim == r->claim && p->request->class == r->class;
}

/* A class's configuration is added once, at the first pick that uses it, and names all of its
 * requests. */
static void add_class_configs(cJSON *allocation, const struct allocator *a, size_t pick)
{
    const struct device_request *r = a->picks[pick].request;
    cleanup_json cJSON *names = cJSON_CreateArray();
    for (size_t i = 0; i < a->pick_count; i++) {
        if (!uses_class_of(&a->picks[i], r))
            continue;
        if (i < pick)
            return;
        if (!json_has_str(names, a->picks[i].request->name))
            json_append_str(names, a->picks[i].request->name);
    }
    const cJSON *config;
    cJSON_ArrayForEach (config, json_path(r->class->json, "spec.config"))
        json_set(add_config(allocation, config, "FromClass"), "requests", json_dup(names));
}

/* Without those for subrequests that were not chosen. Kubernetes 1.34 repeats a configuration for
 * each request that it names. */
static void add_claim_configs(cJSON *allocation, const struct allocator *a,
                              const struct kube_object *claim)
{
    const cJSON *config;
    cJSON_ArrayForEach (config, json_path(claim->json, "spec.devices.config")) {
        bool is_for_all = !cJSON_GetArraySize(json_get(config, "requests"));
        size_t copies = is_for_all;
        for (size_t i = 0; i < a->pick_count && !is_for_all; i++) {
            const struct device_request *r = a->picks[i].request;
            copies += r->claim == claim && (!i || a->picks[i - 1].request != r) &&
                      request_is_named(r, config);
        }
        for (size_t i = 0; i < copies && (!i || !version_reached(35)); i++)
            add_config(allocation, config, "FromClaim");
    }
}

static void add_requirement(cJSON *term, const char *list, const cJSON *requirement)
{
    const cJSON *known;
    cJSON_ArrayForEach (known, json_get(term, list)) {
        if (json_equal(known, requirement))
            return;
    }
    cJSON_AddItemToArray(json_ensure_array(term, list), json_dup(requirement));
}

/* Narrows a NodeSelectorTerm to the nodes that can reach the device. */
static void narrow_term(cJSON *term, const struct device *d, const struct node_info *n)
{
    if (*json_str_or(d->place, "nodeName", "") || json_bool(d->json, "bindsToNode", false)) {
        cleanup_json cJSON *named = cJSON_CreateObject();
        json_set_str(named, "key", "metadata.name");
        json_set_str(named, "operator", "In");
        cJSON_AddItemToArray(json_ensure_array(named, "values"), cJSON_CreateString(n->name));
        add_requirement(term, "matchFields", named);
        return;
    }
    const cJSON *own, *list, *requirement;
    cJSON_ArrayForEach (own, json_path(d->place, "nodeSelector.nodeSelectorTerms")) {
        if (node_selector_term_matches(own, n->labels, n->name))
            break;
    }
    cJSON_ArrayForEach (list, own) {
        cJSON_ArrayForEach (requirement, list)
            add_requirement(term, list->string, requirement);
    }
}

cJSON *allocator_result(const struct allocator *a, const struct kube_object *claim,
                        const struct node_info *n)
{
    cJSON *allocation = cJSON_CreateObject();
    cleanup_json cJSON *term = cJSON_CreateObject();
    for (size_t i = 0; i < a->pick_count; i++) {
        const struct device_pick *p = &a->picks[i];
        if (p->request->claim != claim)
            continue;
        cJSON_AddItemToArray(json_ensure_array(allocation, "devices.results"), device_result(p));
        narrow_term(term, p->candidate->device, n);
        add_class_configs(allocation, a, i);
    }
    add_claim_configs(allocation, a, claim);
    if (term->child)
        cJSON_AddItemToArray(json_ensure_array(allocation, "nodeSelector.nodeSelectorTerms"),
                             json_dup(term));
    char now[TIME_TEXT_MAX];
    json_set_str(allocation, "allocationTimestamp", time_format(time_now_seconds(), now));
    return allocation;
}
