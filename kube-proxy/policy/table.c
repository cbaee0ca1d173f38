/* Remembers what of the NetworkPolicies is in the kernel, and prints the difference. A changed
 * policy is built anew; a changed pod has its elements compared. A transaction adds chains under
 * new names, changes the elements, and deletes the old chains, so nothing refers to what is
 * missing. What was printed counts as programmed: after a failure the whole table must be written.
 */
#include "kube-proxy/policy/table.h"
#include <netinet/in.h>
#include <string.h>
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "common/base/strmap.h"
#include "kube-proxy/kernel/nft.h"
#include "kube-proxy/policy/cost.h"
#include "kube-proxy/policy/elements.h"
#include "kube-proxy/policy/merge.h"
#include "kube-proxy/policy/rules_text.h"

#define TRIAL_TABLE POLICY_TABLE "-trial"

struct space { /* a namespace */
    const char *name;
    cJSON *labels;
    struct strmap policies; /* key -> struct entry */
    struct strmap pods;     /* key -> struct pod_entry */
    struct strmap local;    /* those of them that own their addresses on this node */
    size_t element_count;   /* of its policies */
};

/* A policy, and what of it is in the kernel. */
struct entry {
    struct policy *policy;
    struct space *space;
    bool is_measured, passed_trial;
    bool allows_everything[POLICY_DIRECTIONS];
    struct policy_cost cost;    /* without what depends on pods */
    size_t selected;            /* how many pods of this node it selects */
    char *excess;               /* it is closed for as long as this is true */
    char *failure;              /* it is closed until it changes or is retried */
    uint32_t id;                /* 0: it is not in the kernel */
    struct element_list chains; /* their names */
    struct strmap members;      /* pod key -> struct element_list, in the shared sets */
    size_t element_count;
};

/* The chain that pods under the same policies share. */
struct combination {
    char chain[32];
    size_t users;
};

struct pod_entry {
    const char *key;
    struct space *space;
    struct policy_pod *pod;        /* NULL: gone */
    struct element_list isolation; /* its elements in the maps */
    struct combination *combinations[POLICY_DIRECTIONS];
    bool waiting; /* another pod has one of its addresses */
};

struct policies {
    struct strmap spaces;       /* name -> struct space */
    struct strmap built;        /* key -> struct entry, of those in the kernel */
    struct strmap combinations; /* a direction and the ids of policies -> struct combination */
    struct strmap owners;       /* address of a local pod -> its struct pod_entry */
    struct strmap waiting;      /* key -> struct pod_entry */
    struct strmap dirty;        /* key -> struct pod_entry, of those that changed */
    struct strmap touched;      /* name -> struct space whose policies or local pods changed */
    size_t policy_count, pod_count;
    uint32_t last_id; /* of a rule or a combination */
    struct elements elements;
    struct buf old_chains, new_chains; /* commands for the next transaction */
};

struct policies *policies_new(void)
{
    return mem_alloc(sizeof(struct policies));
}

/* --- a policy's share of the table --- */

static void touch(struct policies *p, struct space *space)
{
    strmap_put(&p->touched, space->name, space);
}

static void set_member(struct policies *p, struct entry *e, const char *key,
                       struct element_list *taken)
{
    struct element_list *member = strmap_get(&e->members, key);
    if (!member && (!taken || taken->count == 0))
        return;
    if (!member) {
        member = mem_alloc(sizeof *member);
        strmap_put(&e->members, key, member);
    }
    size_t before = member->count;
    elements_replace(&p->elements, member, taken);
    e->element_count = e->element_count - before + member->count;
    e->space->element_count = e->space->element_count - before + member->count;
    if (member->count == 0)
        free(strmap_remove(&e->members, key));
}

static void tear_down(struct policies *p, struct entry *e)
{
    STRMAP_EACH (member, &e->members)
        set_member(p, e, member->key, NULL);
    strmap_clear(&e->members, NULL);
    for (size_t i = 0; i < e->chains.count; i++)
        buf_printf(&p->old_chains, "flush chain " POLICY_TABLE " %s\n", e->chains.items[i]);
    for (size_t i = 0; i < e->chains.count; i++)
        buf_printf(&p->old_chains, "delete chain " POLICY_TABLE " %s\n", e->chains.items[i]);
    element_list_clear(&e->chains);
    strmap_remove(&p->built, e->policy->key);
    e->id = 0;
}

/* Returns false, with a failure in the entry, as soon as it has too many elements. wasted: those
 * that its namespace has already made in vain. */
static bool update_members(struct policies *p, struct entry *e, const struct strmap *pods,
                           size_t wasted)
{
    if (!e->cost.of[COST_TERMS] && !e->cost.of[COST_WIDE_TERMS])
        return true;
    STRMAP_EACH (h, pods) {
        const struct pod_entry *pod = h->value;
        if (pod->space != e->space && !e->cost.of[COST_WIDE_TERMS])
            continue;
        struct element_list now = {0};
        size_t before = e->element_count;
        /* What a pod may reach must not pass to the pod that has its address now. */
        if (pod->pod && !pod->waiting)
            policy_elements(e->policy, e->id, pod->pod, pod->space->labels, &now);
        set_member(p, e, h->key, &now);
        if (e->element_count <= before)
            continue;
        struct policy_cost own = {0}, others = {0};
        own.of[COST_ELEMENTS] = e->element_count;
        others.of[COST_ELEMENTS] = e->space->element_count - e->element_count + wasted;
        e->failure = policy_check_limits(&own, &others, p->pod_count);
        if (e->failure)
            return false;
    }
    return true;
}

static void build(struct policies *p, struct entry *e, size_t *wasted)
{
    e->id = p->last_id + 1;
    p->last_id += policy_id_count(e->policy);
    bool fits = e->cost.of[COST_WIDE_TERMS] || update_members(p, e, &e->space->pods, *wasted);
    if (e->cost.of[COST_WIDE_TERMS])
        STRMAP_EACH (h, &p->spaces)
            fits = fits && update_members(p, e, &((struct space *)h->value)->pods, *wasted);
    if (fits) {
        policy_print_chains(POLICY_TABLE, e->policy, e->id, &e->chains, &p->new_chains);
        strmap_put(&p->built, e->policy->key, e);
    } else {
        *wasted += e->element_count;
        tear_down(p, e);
    }
}

static void update_built_policies(struct policies *p)
{
    STRMAP_EACH (h, &p->built) {
        struct entry *e = h->value;
        if (!update_members(p, e, &p->dirty, 0)) {
            tear_down(p, e);
            touch(p, e->space);
        }
    }
}

/* --- what changed --- */

/* key: a namespace's name, or "namespace/name". */
static struct space *find_space(struct policies *p, const char *key)
{
    cleanup_free char *name = mem_strndup(key, strcspn(key, "/"));
    struct strmap_entry *slot = strmap_at(&p->spaces, name);
    if (!slot->value)
        slot->value = mem_dup(&(struct space){.name = slot->key}, sizeof(struct space));
    return slot->value;
}

static void free_entry(struct policies *p, struct entry *e)
{
    tear_down(p, e);
    policy_free(e->policy);
    free(e->excess);
    free(e->failure);
    free(e);
    p->policy_count--;
}

static void free_pod(void *value)
{
    struct pod_entry *pod = value;
    policy_pod_free(pod->pod);
    element_list_clear(&pod->isolation);
    free(pod);
}

static void free_space(struct policies *p, struct space *space)
{
    STRMAP_EACH (h, &space->policies)
        free_entry(p, h->value);
    strmap_clear(&space->policies, NULL);
    strmap_clear(&space->pods, free_pod);
    strmap_clear(&space->local, NULL);
    cJSON_Delete(space->labels);
    strmap_remove(&p->touched, space->name);
    strmap_remove(&p->spaces, space->name);
    free(space);
}

static void free_space_if_empty(struct policies *p, struct space *space)
{
    if (!space->labels && !space->policies.count && !space->pods.count)
        free_space(p, space);
}

void policies_free(struct policies *p)
{
    STRMAP_EACH (h, &p->spaces)
        free_space(p, h->value);
    struct strmap *maps[] = {&p->spaces,  &p->built, &p->owners,
                             &p->waiting, &p->dirty, &p->touched};
    for (size_t i = 0; i < ARRAY_LEN(maps); i++)
        strmap_clear(maps[i], NULL);
    strmap_clear(&p->combinations, free);
    elements_clear(&p->elements);
    buf_free(&p->old_chains);
    buf_free(&p->new_chains);
    free(p);
}

void policies_set_policy(struct policies *p, const char *key, struct policy *taken)
{
    struct space *space = find_space(p, key);
    struct entry *old = strmap_remove(&space->policies, key);
    if (old)
        free_entry(p, old);
    if (taken) {
        const struct entry e = {.policy = taken, .space = space};
        strmap_put(&space->policies, key, mem_dup(&e, sizeof e));
        p->policy_count++;
    }
    touch(p, space);
}

void policies_set_pod(struct policies *p, const char *key, struct policy_pod *taken)
{
    struct space *space = find_space(p, key);
    struct pod_entry *pod = strmap_get(&space->pods, key);
    if (policy_pod_equal(pod ? pod->pod : NULL, taken)) {
        policy_pod_free(taken);
        free_space_if_empty(p, space);
        return;
    }
    if (!pod) {
        struct strmap_entry *slot = strmap_at(&space->pods, key);
        pod = slot->value = mem_alloc(sizeof *pod);
        *pod = (struct pod_entry){.key = slot->key, .space = space};
        p->pod_count++;
    }
    policy_pod_free(pod->pod);
    pod->pod = taken;
    strmap_put(&p->dirty, key, pod);
}

void policies_set_namespace(struct policies *p, const char *name, cJSON *labels_taken)
{
    struct space *space = find_space(p, name);
    cJSON_Delete(space->labels);
    space->labels = labels_taken;
    STRMAP_EACH (h, &space->pods)
        strmap_put(&p->dirty, h->key, h->value);
    free_space_if_empty(p, space);
}

/* --- whose address it is --- */

/* combinations: for each direction, or NULL to take the pod out of the maps. */
static void isolate(struct policies *p, struct pod_entry *pod, struct combination **combinations)
{
    struct element_list now = {0};
    for (int d = 0; d < POLICY_DIRECTIONS; d++) {
        if (pod->combinations[d])
            pod->combinations[d]->users--;
        pod->combinations[d] = combinations ? combinations[d] : NULL;
        if (pod->combinations[d])
            pod->combinations[d]->users++;
    }
    for (size_t i = 0; combinations && i < pod->pod->address_count; i++) {
        char ip[ADDRESS_TEXT_MAX];
        int version = pod->pod->addresses[i].family == AF_INET ? 4 : 6;
        address_text(&pod->pod->addresses[i], ip);
        if (!pod->pod->privileged)
            element_list_add(&now, POLICY_TABLE " confined%d\t%s . %s", version, ip, ip);
        for (int d = 0; d < POLICY_DIRECTIONS; d++) {
            if (!combinations[d])
                continue;
            element_list_add(&now, POLICY_TABLE " %s-pods%d\t%s : goto %s",
                             policy_direction_names[d], version, ip, combinations[d]->chain);
            element_list_add(&now, POLICY_TABLE " self%d\t%s . %s", version, ip, ip);
        }
    }
    elements_replace(&p->elements, &pod->isolation, &now);
}

static void release_addresses(struct policies *p, struct pod_entry *pod)
{
    if (!strmap_remove(&pod->space->local, pod->key))
        return;
    /* Its old addresses are not known here any more, and there are few local pods. */
    STRMAP_EACH (owner, &p->owners)
        if (owner->value == pod)
            strmap_remove(&p->owners, owner->key);
    isolate(p, pod, NULL);
    touch(p, pod->space);
}

static void set_waiting(struct policies *p, struct pod_entry *pod, bool waiting)
{
    if (pod->waiting != waiting)
        strmap_put(&p->dirty, pod->key, pod);
    pod->waiting = waiting;
    if (waiting)
        strmap_put(&p->waiting, pod->key, pod);
}

static struct pod_entry *find_owner(const struct policies *p, const struct address *ip)
{
    char text[ADDRESS_TEXT_MAX];
    return strmap_get(&p->owners, address_text(ip, text));
}

/* An address that a pod on its way out still shows may be given to a new one already. */
static bool claim_addresses(struct policies *p, struct pod_entry *pod)
{
    for (size_t i = 0; i < pod->pod->address_count; i++) {
        const struct pod_entry *owner = find_owner(p, &pod->pod->addresses[i]);
        if (owner && (!owner->pod->terminating || pod->pod->terminating))
            return false;
    }
    for (size_t i = 0; i < pod->pod->address_count; i++) {
        char text[ADDRESS_TEXT_MAX];
        struct pod_entry *owner = find_owner(p, &pod->pod->addresses[i]);
        if (owner) {
            release_addresses(p, owner);
            set_waiting(p, owner, true);
        }
        strmap_put(&p->owners, address_text(&pod->pod->addresses[i], text), pod);
    }
    strmap_put(&pod->space->local, pod->key, pod);
    touch(p, pod->space);
    return true;
}

static void assign_addresses(struct policies *p)
{
    /* A pod that had its addresses keeps them against one that waits for them. */
    cleanup_strmap struct strmap claimants = {0};
    STRMAP_EACH (h, &p->dirty) {
        struct pod_entry *pod = h->value;
        if (strmap_has(&pod->space->local, pod->key))
            strmap_put(&claimants, pod->key, pod);
        release_addresses(p, pod);
    }
    STRMAP_EACH (h, &p->waiting)
        strmap_put(&claimants, h->key, h->value);
    STRMAP_EACH (h, &p->dirty)
        strmap_put(&claimants, h->key, h->value);
    strmap_clear(&p->waiting, NULL);
    STRMAP_EACH (h, &claimants) {
        struct pod_entry *pod = h->value;
        set_waiting(p, pod, pod->pod && pod->pod->local && !claim_addresses(p, pod));
    }
}

/* --- which policies are open --- */

static void measure(struct entry *e)
{
    if (e->is_measured)
        return;
    e->is_measured = true;
    policy_merge_rules(e->policy);
    e->cost = policy_measure(e->policy);
    for (int d = 0; d < POLICY_DIRECTIONS; d++)
        e->allows_everything[d] = policy_allows_everything(&e->policy->directions[d]);
}

/* Each pod that it selects may need a jump to each of its chains. */
static struct policy_cost cost_on_node(const struct entry *e)
{
    struct policy_cost cost = e->cost;
    for (int d = 0; d < POLICY_DIRECTIONS; d++)
        cost.of[COST_RULES] += e->policy->directions[d].count ? e->selected : 0;
    return cost;
}

static size_t total_cost(const struct entry *e)
{
    struct policy_cost cost = cost_on_node(e);
    return cost.of[COST_RULES] + cost.of[COST_TERMS] + cost.of[COST_WIDE_TERMS];
}

static int compare_costs(const void *a, const void *b)
{
    const struct entry *x = *(struct entry *const *)a, *y = *(struct entry *const *)b;
    size_t first = total_cost(x), second = total_cost(y);
    return first != second ? (first > second) - (first < second)
                           : strcmp(x->policy->key, y->policy->key);
}

/* Returns those that select a pod of this node, the cheapest first. The caller frees the array. */
static struct entry **list_relevant_policies(struct policies *p, struct space *space, size_t *count)
{
    struct entry **list = NULL;
    STRMAP_EACH (h, &space->policies) {
        struct entry *e = h->value;
        e->selected = 0;
        STRMAP_EACH (local, &space->local)
            e->selected += policy_selects(e->policy, ((struct pod_entry *)local->value)->pod);
        if (e->selected) {
            measure(e);
            ARRAY_GROW(list, *count);
            list[(*count)++] = e;
        } else if (e->id) {
            tear_down(p, e);
        }
    }
    array_sort(list, *count, sizeof(struct entry *), compare_costs);
    return list;
}

/* Where a namespace has too much, its largest policies are closed. */
static void open_policies(struct policies *p, struct entry **list, size_t count)
{
    struct policy_cost used = {0};
    for (size_t i = 0; i < count; i++) {
        struct entry *e = list[i];
        struct policy_cost cost = cost_on_node(e);
        free(e->excess);
        e->excess = policy_check_limits(&cost, &used, p->pod_count);
        for (size_t kind = 0; !e->excess && kind < COST_KINDS; kind++)
            used.of[kind] += cost.of[kind];
        if (e->id && (e->excess || e->failure))
            tear_down(p, e);
    }
    size_t wasted = 0;
    for (size_t i = 0; i < count; i++) {
        struct entry *e = list[i];
        if (!e->id && !e->excess && !e->failure && policy_id_count(e->policy))
            build(p, e, &wasted);
    }
}

/* --- which policies isolate a pod --- */

static struct combination *add_combination(struct policies *p, const struct strmap *members,
                                           enum policy_direction d)
{
    struct combination *c = mem_alloc(sizeof *c);
    snprintf(c->chain, sizeof c->chain, "%s-%u", policy_direction_names[d], ++p->last_id);
    buf_printf(&p->new_chains, "add chain " POLICY_TABLE " %s\n", c->chain);
    /* Every pod has a link-local address, which an ipBlock must not admit. */
    if (members->count)
        buf_printf(&p->new_chains, "add rule " POLICY_TABLE " %s ip6 %s fe80::/10 drop\n", c->chain,
                   d == POLICY_INGRESS ? "saddr" : "daddr");
    STRMAP_EACH (h, members) {
        const struct entry *e = h->value;
        cleanup_free char *chain = policy_chain_name(e->policy, e->id, d);
        buf_printf(&p->new_chains, "add rule " POLICY_TABLE " %s jump %s\n", c->chain, chain);
    }
    buf_printf(&p->new_chains, "add rule " POLICY_TABLE " %s drop\n", c->chain);
    return c;
}

/* Returns NULL if everything is allowed in this direction. */
static struct combination *find_combination(struct policies *p, const struct policy_pod *pod,
                                            enum policy_direction d, struct entry **list,
                                            size_t count)
{
    cleanup_buf struct buf key = {0};
    cleanup_strmap struct strmap members = {0};
    for (size_t i = 0; i < count; i++) {
        const struct entry *e = list[i];
        if (!e->policy->directions[d].applies || !policy_selects(e->policy, pod))
            continue;
        if (e->id && e->allows_everything[d])
            return NULL;
        if (key.len == 0)
            buf_adds(&key, policy_direction_names[d]);
        if (e->id && e->policy->directions[d].count) {
            buf_printf(&key, " %u", e->id);
            strmap_put(&members, e->policy->key, e);
        }
    }
    if (key.len == 0)
        return NULL;
    struct strmap_entry *slot = strmap_at(&p->combinations, buf_str(&key));
    if (!slot->value)
        slot->value = add_combination(p, &members, d);
    return slot->value;
}

static int compare_ids(const void *a, const void *b)
{
    uint32_t x = (*(struct entry *const *)a)->id, y = (*(struct entry *const *)b)->id;
    return (x > y) - (x < y);
}

static void update_space(struct policies *p, struct space *space)
{
    size_t count = 0;
    cleanup_free struct entry **list = list_relevant_policies(p, space, &count);
    open_policies(p, list, count);
    /* The order of the costs changes with the pods, and must not change the combinations. */
    array_sort(list, count, sizeof(struct entry *), compare_ids);
    STRMAP_EACH (h, &space->local) {
        struct pod_entry *pod = h->value;
        struct combination *combinations[POLICY_DIRECTIONS];
        for (int d = 0; d < POLICY_DIRECTIONS; d++)
            combinations[d] = find_combination(p, pod->pod, d, list, count);
        isolate(p, pod, combinations);
    }
}

/* --- transactions --- */

static void remove_unused_combinations(struct policies *p, struct buf *out)
{
    STRMAP_EACH (h, &p->combinations) {
        struct combination *c = h->value;
        if (c->users)
            continue;
        buf_printf(out, "flush chain " POLICY_TABLE " %s\ndelete chain " POLICY_TABLE " %s\n",
                   c->chain, c->chain);
        free(strmap_remove(&p->combinations, h->key));
    }
}

static void forget_what_is_gone(struct policies *p)
{
    STRMAP_EACH (h, &p->dirty) {
        struct pod_entry *pod = h->value;
        if (pod->pod)
            continue;
        touch(p, pod->space);
        free_pod(strmap_remove(&pod->space->pods, h->key));
        p->pod_count--;
    }
    strmap_clear(&p->dirty, NULL);
    STRMAP_EACH (h, &p->touched)
        free_space_if_empty(p, h->value);
    strmap_clear(&p->touched, NULL);
}

bool policies_take_changes(struct policies *p, struct buf *out)
{
    assign_addresses(p);
    update_built_policies(p);
    bool is_touched = p->touched.count > 0;
    STRMAP_EACH (h, &p->touched)
        update_space(p, h->value);
    buf_adds(out, buf_str(&p->new_chains));
    elements_take_changes(&p->elements, out, out);
    remove_unused_combinations(p, out);
    buf_adds(out, buf_str(&p->old_chains));
    buf_free(&p->old_chains);
    buf_free(&p->new_chains);
    forget_what_is_gone(p);
    return is_touched;
}

void policies_take_all(struct policies *p, struct buf *out)
{
    STRMAP_EACH (h, &p->built)
        tear_down(p, h->value);
    STRMAP_EACH (h, &p->owners) {
        struct pod_entry *pod = h->value;
        isolate(p, pod, NULL);
        touch(p, pod->space);
    }
    strmap_clear(&p->combinations, free);
    elements_clear(&p->elements);
    buf_free(&p->old_chains);
    p->last_id = 0;
    cleanup_buf struct buf unused = {0};
    nft_print_removal(out, POLICY_TABLE);
    if (!policies_none(p)) {
        policy_print_sets(POLICY_TABLE, out);
        policy_print_hooks(out);
    }
    policies_take_changes(p, policies_none(p) ? &unused : out);
}

bool policies_need_renumbering(const struct policies *p)
{
    return p->last_id > INT32_MAX;
}

/* --- closed policies --- */

/* e: NULL to find out whether the kernel accepts anything. */
static bool try_alone(const struct entry *e, policy_trial *run, void *userdata, struct error **err)
{
    cleanup_buf struct buf commands = {0};
    struct element_list chains = {0};
    nft_print_removal(&commands, TRIAL_TABLE);
    policy_print_sets(TRIAL_TABLE, &commands);
    if (e)
        policy_print_chains(TRIAL_TABLE, e->policy, e->id, &chains, &commands);
    element_list_clear(&chains);
    buf_adds(&commands, "delete table " TRIAL_TABLE "\n");
    return run(userdata, buf_str(&commands), err);
}

void policies_close_refused(struct policies *p, policy_trial *run, void *userdata)
{
    STRMAP_EACH (h, &p->built) {
        struct entry *e = h->value;
        cleanup_error struct error *err = NULL;
        e->passed_trial = e->passed_trial || try_alone(e, run, userdata, &err);
        if (e->passed_trial)
            continue;
        if (!try_alone(NULL, run, userdata, NULL))
            return;
        e->failure = mem_strdup(error_message(err));
        tear_down(p, e);
        touch(p, e->space);
    }
}

void policies_retry_closed(struct policies *p)
{
    STRMAP_EACH (space, &p->spaces) {
        STRMAP_EACH (h, &((struct space *)space->value)->policies) {
            struct entry *e = h->value;
            if (e->failure)
                touch(p, e->space);
            free(e->failure);
            e->failure = NULL;
        }
    }
}

void policies_each_closed(const struct policies *p,
                          void (*visit)(void *userdata, const char *key, const char *reason),
                          void *userdata)
{
    STRMAP_EACH (space, &p->spaces) {
        STRMAP_EACH (h, &((struct space *)space->value)->policies) {
            const struct entry *e = h->value;
            const char *reason = e->policy->problem ? e->policy->problem
                                 : e->excess        ? e->excess
                                                    : e->failure;
            if (e->selected && reason)
                visit(userdata, h->key, reason);
        }
    }
}

/* --- questions --- */

bool policies_none(const struct policies *p)
{
    return p->policy_count == 0;
}

const struct policy_pod *policies_local_pod(const struct policies *p, const char *key)
{
    cleanup_free char *name = mem_strndup(key, strcspn(key, "/"));
    const struct space *space = strmap_get(&p->spaces, name);
    const struct pod_entry *pod = space ? strmap_get(&space->local, key) : NULL;
    return pod ? pod->pod : NULL;
}

struct pod_isolation policies_isolation(const struct policies *p, const struct address *ip)
{
    const struct pod_entry *pod = ip->family ? find_owner(p, ip) : NULL;
    struct pod_isolation isolation = {.pod = pod ? pod->pod : NULL};
    for (int d = 0; pod && d < POLICY_DIRECTIONS; d++)
        isolation.chains[d] = pod->combinations[d] ? pod->combinations[d]->chain : NULL;
    return isolation;
}
