/* The credential decides which component a sender is, whatever its report says. Only API servers
 * report writes, and a kubelet's steps count only for pods that a write has placed on its node.
 * Ids are hashed with the name of whoever they belong to. So a write's link leads to a step only if
 * the same component sent both, whatever traceparent header a user makes up. */
#include "tools/flow/collector/intake.h"
#include <gnutls/crypto.h>
#include "common/api/controller_accounts.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/base/timefmt.h"
#include "tools/flow/collector/history.h"

enum {
    /* What one credential on a node may send, so that it cannot quickly push out all history. */
    ALLOWANCE_BYTES = 4 << 20,
    ALLOWANCE_BYTES_PER_MS = 16,
    ALLOWANCES_MAX = 12000,
    HOSTS_PER_CREDENTIAL = 8,
    /* A kubelet's step may overtake the write that placed its pod. */
    WAITING_MAX = 512,
    WAITING_MS = 5000,
    PLACEMENT_SETS = 8192,
    PLACEMENT_WAYS = 4,
};

struct allowance {
    int64_t bytes, at_ms;
    uint64_t hosts[HOSTS_PER_CREDENTIAL];
};
struct intake {
    struct components *components;
    const char *host;
    void (*accept)(void *userdata, const cJSON *item);
    void *userdata;
    struct strmap allowances;
    /* Fingerprints of (pod, node). Each set keeps the most recently written. */
    uint64_t placements[PLACEMENT_SETS][PLACEMENT_WAYS];
    struct waiting {
        cJSON *step;
        uint64_t placement;
        int64_t until_ms;
    } waiting[WAITING_MAX];
    size_t waiting_count;
};

struct intake *intake_new(struct components *components, const char *host,
                          void (*accept)(void *userdata, const cJSON *item), void *userdata)
{
    struct intake *intake = mem_alloc(sizeof *intake);
    intake->components = components;
    intake->host = host;
    intake->accept = accept;
    intake->userdata = userdata;
    return intake;
}

void intake_free(struct intake *intake)
{
    for (size_t i = 0; i < intake->waiting_count; i++)
        cJSON_Delete(intake->waiting[i].step);
    strmap_clear(&intake->allowances, free);
    free(intake);
}

/* --- who is who --- */

static const char *node_of(const char *user)
{
    return text_after(user, "system:node:");
}

/* NULL for users and for other programs. */
static const char *component_of(const char *user)
{
    static const struct {
        const char *user, *component;
    } known[] = {
        {"system:kube-scheduler", "scheduler"},
        {CONTROLLER_MANAGER_USER, "controller-manager"},
        {"system:kube-proxy", "kube-proxy"},
        {"system:serviceaccount:kube-system:kube-proxy", "kube-proxy"},
        {"system:serviceaccount:kube-system:kindnet", "kube-proxy"},
        {"system:serviceaccount:ingress-nginx:ingress-nginx", "ingress-controller"},
        {"system:serviceaccount:kube-system:coredns", "dns"},
        {"system:serviceaccount:kube-system:dns", "dns"},
        {"system:apiserver", "apiserver"},
    };
    for (size_t i = 0; i < ARRAY_LEN(known); i++)
        if (same_text(user, known[i].user))
            return known[i].component;
    return node_of(user) ? "kubelet" : NULL;
}

/* With --use-service-account-credentials, each controller writes as a ServiceAccount of its own. */
static const char *author_of(const char *user)
{
    return user_is_controller(user) ? CONTROLLER_MANAGER_USER : user;
}

static const char *extra_of(const cJSON *caller, const char *key)
{
    const cJSON *first = cJSON_GetArrayItem(json_get(json_get(caller, "extra"), key), 0);
    return cJSON_GetStringValue(first);
}

static uint64_t digest(const char *text)
{
    uint64_t words[4] = {0};
    gnutls_hash_fast(GNUTLS_DIG_SHA256, text, strlen(text), words);
    return words[0] | 1;
}

static void set_id(cJSON *step, const char *member, const char *user, const char *span_id)
{
    if (!span_id)
        return;
    cleanup_free char *text = mem_printf("%s %s", span_id, user);
    cleanup_free char *id = mem_printf("%016llx", (unsigned long long)digest(text));
    json_set_str(step, member, id);
}

/* --- pods and their nodes --- */

static uint64_t placement_of(const cJSON *step, const char *node)
{
    cleanup_free char *text =
        mem_printf("%s/%s/%s/%s", json_str_or(step, "object.namespace", ""),
                   json_str_or(step, "object.name", ""), json_str_or(step, "object.uid", ""), node);
    return digest(text);
}

static bool is_placed(const struct intake *intake, uint64_t placement)
{
    const uint64_t *set = intake->placements[(placement >> 1) % PLACEMENT_SETS];
    for (size_t i = 0; i < PLACEMENT_WAYS; i++)
        if (set[i] == placement)
            return true;
    return false;
}

static void release_waiting(struct intake *intake)
{
    size_t kept = 0;
    int64_t now_ms = time_monotonic_ms();
    for (size_t i = 0; i < intake->waiting_count; i++) {
        struct waiting waiting = intake->waiting[i];
        bool placed = is_placed(intake, waiting.placement);
        if (placed)
            intake->accept(intake->userdata, waiting.step);
        if (placed || waiting.until_ms < now_ms)
            cJSON_Delete(waiting.step);
        else
            intake->waiting[kept++] = waiting;
    }
    intake->waiting_count = kept;
}

static bool is_about(const cJSON *step, const char *core_resource)
{
    return !json_str(step, "object.group") &&
           same_text(json_str_or(step, "object.resource", ""), core_resource);
}

void intake_observe(struct intake *intake, const cJSON *step)
{
    const char *node = json_str(step, "node");
    if (!node || !json_get(step, "revision") || !is_about(step, "pods"))
        return;
    uint64_t placement = placement_of(step, node);
    if (is_placed(intake, placement))
        return;
    uint64_t *set = intake->placements[(placement >> 1) % PLACEMENT_SETS];
    memmove(set + 1, set, (PLACEMENT_WAYS - 1) * sizeof *set);
    set[0] = placement;
    release_waiting(intake);
}

static void accept_from_kubelet(struct intake *intake, cJSON *step, const char *node)
{
    bool is_pod = is_about(step, "pods");
    if (!is_pod && (!is_about(step, "nodes") || json_str(step, "object.namespace") ||
                    !same_text(json_str_or(step, "object.name", ""), node)))
        return;
    json_set_str(step, "object.kind", is_pod ? "Pod" : "Node");
    uint64_t placement = placement_of(step, node);
    if (!is_pod || is_placed(intake, placement))
        intake->accept(intake->userdata, step);
    else if (intake->waiting_count < WAITING_MAX)
        intake->waiting[intake->waiting_count++] =
            (struct waiting){json_dup(step), placement, time_monotonic_ms() + WAITING_MS};
}

/* --- steps --- */

static void prepare_write(cJSON *step)
{
    const char *user = author_of(json_str_or(step, "user", ""));
    json_set_str(step, "type", "write");
    json_set_str(step, "by", component_of(user));
    if (component_of(user))
        set_id(step, "step", user, json_str(step, "link"));
    char *client = cJSON_GetStringValue(json_get(step, "client"));
    if (client)
        client[strcspn(client, "/")] = '\0';
    if (is_about(step, "secrets"))
        json_remove(step, "changes");
    json_remove(step, "wokenBy");
}

static void prepare_step(cJSON *step, const char *user)
{
    static const char *const of_writes[] = {"verb",    "subresource", "revision",
                                            "removed", "user",        "client",
                                            "storeUs", "changes",     "object.ownerUid"};
    for (size_t i = 0; i < ARRAY_LEN(of_writes); i++)
        json_remove(step, of_writes[i]);
    /* A step's parent is the write that woke it. Any other parent makes it a phase. */
    bool is_phase = json_get(step, "parent") && !json_get(step, "wokenBy");
    json_set_str(step, "type", is_phase ? "phase" : "step");
    if (is_phase)
        set_id(step, "step", user, json_str(step, "parent"));
}

static void take_step(struct intake *intake, cJSON *step, const cJSON *sign, const char *user)
{
    const char *component = json_str(sign, "component"), *name = json_str(step, "name");
    bool is_write = name && same_text(name, "write");
    if (!name || !json_get(step, "id") || !json_str(step, "object.resource") ||
        (is_write && !same_text(component, "apiserver")))
        return;
    set_id(step, "id", user, json_str(step, "id"));
    if (is_write)
        prepare_write(step);
    else
        prepare_step(step, user);
    json_remove(step, "parent");
    json_remove(step, "link");
    json_set_str(step, "component", component);
    json_set_str(step, "host", json_str(sign, "host"));
    if (!one_of(component, "apiserver,scheduler")) {
        json_remove(step, "node");
        json_remove(step, "scores");
        json_remove(step, "rejections");
    }
    if (node_of(user))
        accept_from_kubelet(intake, step, node_of(user));
    else if (one_of(component, "apiserver,scheduler,controller-manager") ||
             history_is_network_kind(json_get(step, "object")))
        intake->accept(intake->userdata, step);
    intake_observe(intake, step);
}

/* --- reports --- */

static void refill(struct allowance *allowance)
{
    int64_t now_ms = time_monotonic_ms();
    allowance->bytes += (now_ms - allowance->at_ms) * ALLOWANCE_BYTES_PER_MS;
    if (allowance->bytes > ALLOWANCE_BYTES)
        allowance->bytes = ALLOWANCE_BYTES;
    allowance->at_ms = now_ms;
}

static bool spend_allowance(struct intake *intake, const char *credential, const char *host,
                            size_t bytes)
{
    struct allowance *allowance = strmap_get(&intake->allowances, credential);
    if (!allowance) {
        if (intake->allowances.count >= ALLOWANCES_MAX)
            free(strmap_remove(&intake->allowances, intake->allowances.first->key));
        allowance = mem_alloc(sizeof *allowance);
        allowance->bytes = ALLOWANCE_BYTES;
        strmap_put(&intake->allowances, credential, allowance);
    }
    refill(allowance);
    uint64_t name = digest(host), *slot = allowance->hosts;
    while (slot < allowance->hosts + HOSTS_PER_CREDENTIAL && *slot && *slot != name)
        slot++;
    if (slot == allowance->hosts + HOSTS_PER_CREDENTIAL || allowance->bytes < (int64_t)bytes)
        return false;
    *slot = name;
    allowance->bytes -= (int64_t)bytes;
    return true;
}

static const char *host_of(const struct intake *intake, const cJSON *caller, const cJSON *report)
{
    const char *user = json_str(caller, "user");
    const char *pods_node = extra_of(caller, "authentication.kubernetes.io/node-name");
    return !user           ? intake->host
           : node_of(user) ? node_of(user)
           : pods_node     ? pods_node
                           : json_str_or(report, "host", "unknown");
}

static bool admit(struct intake *intake, const cJSON *caller, const cJSON *sign, size_t bytes,
                  struct error **err)
{
    const char *component = json_str(sign, "component"), *host = json_str(sign, "host");
    if (one_of(component, "apiserver,scheduler,controller-manager"))
        return true;
    const char *credential = extra_of(caller, "authentication.kubernetes.io/credential-id");
    bool is_proxy = same_text(component, "kube-proxy");
    cleanup_free char *account =
        mem_printf("%s %s", component, is_proxy && credential ? credential : host);
    if (!spend_allowance(intake, account, host, bytes))
        error_set(err, 429, "TooManyRequests", "%s on %s has sent too much", component, host);
    else if (is_proxy && !components_claim(intake->components, sign, digest(account)))
        error_set(err, 403, "Forbidden", "another kube-proxy reports for %s", host);
    else
        return true;
    return false;
}

bool intake_report(struct intake *intake, const cJSON *caller, cJSON *report, size_t bytes,
                   struct error **err)
{
    const char *user = json_str_or(caller, "user", "system:apiserver");
    const char *component = component_of(user), *claimed = json_str_or(report, "component", "");
    if (!component || !same_text(component, claimed) ||
        (json_get(caller, "user") && same_text(component, "apiserver")) ||
        (node_of(user) && !json_has_str(json_get(caller, "groups"), "system:nodes"))) {
        error_set(err, 403, "Forbidden", "User \"%s\" cannot report the steps of \"%s\"", user,
                  claimed);
        return false;
    }
    int64_t now = time_now_micros();
    cleanup_free char *host = mem_strdup(host_of(intake, caller, report));
    cleanup_json cJSON *steps = cJSON_DetachItemFromObjectCaseSensitive(report, "steps");
    json_set_str(report, "type", "sign");
    json_set_str(report, "host", host);
    json_set_str(report, "pod", extra_of(caller, "authentication.kubernetes.io/pod-uid"));
    json_set_int(report, "time", now);
    if (!admit(intake, caller, report, bytes, err))
        return false;
    int64_t offset =
        components_clock_offset(intake->components, report, json_int(report, "sent", 0), now);
    intake->accept(intake->userdata, report);
    release_waiting(intake);
    cJSON *step;
    cJSON_ArrayForEach (step, steps) {
        int64_t time = json_int(step, "time", 0) + offset;
        json_set_int(step, "time", time < 0 ? 0 : time < now ? time : now);
        take_step(intake, step, report, user);
    }
    return true;
}
