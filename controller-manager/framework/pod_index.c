/* A group's name is a Bloom filter of its pods' labels, their state, and a hash of their labels and
 * controller. With the filter, a selector skips most groups of a namespace without reading a pod.
 * It consists of letters with six bits each. */
#include "controller-manager/framework/pod_index.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "controller-manager/framework/objects.h"

bool pod_retired(const cJSON *pod)
{
    const cJSON *finalizers = json_path(pod, "metadata.finalizers");
    return !strcmp(pod_phase(pod), "Succeeded") && !(finalizers && finalizers->child);
}

enum { FILTER_LETTERS = 16, BITS_PER_LETTER = 6, BITS_PER_LABEL = 2, EMPTY_LETTER = '@' };

/* Returns the label's hash. */
static uint64_t add_to_filter(char filter[FILTER_LETTERS], const char *key, const char *value)
{
    uint64_t hash = text_hash(text_hash(text_hash(TEXT_HASH_START, key), "="), value);
    uint64_t rest = (hash ^ hash >> 32) * 0x9e3779b97f4a7c15 >> 32;
    for (int i = 0; i < BITS_PER_LABEL; i++, rest >>= 16) {
        char *letter = &filter[rest % FILTER_LETTERS];
        *letter = (char)(*letter | 1 << rest / FILTER_LETTERS % BITS_PER_LETTER);
    }
    return hash;
}

static void add_group(const cJSON *pod, const char *value, const char *ignored_label,
                      void (*add)(void *, const char *), void *ctx)
{
    const char *controller = controller_uid(pod);
    uint64_t hash = text_hash(TEXT_HASH_START, controller ? controller : "");
    char filter[FILTER_LETTERS];
    memset(filter, EMPTY_LETTER, sizeof filter);
    const cJSON *label;
    cJSON_ArrayForEach (label, meta_labels(pod)) {
        if (!cJSON_IsString(label) || !label->string || same_text(label->string, ignored_label))
            continue;
        hash = (hash ^ hash >> 32) * 0x9e3779b97f4a7c15 +
               add_to_filter(filter, label->string, label->valuestring);
    }
    int state =
        pod_ready(pod) + 2 * pod_terminal(pod) + 4 * meta_deleting(pod) + 8 * pod_retired(pod);
    cleanup_buf struct buf text = {0};
    buf_adds(&text, value);
    buf_adds(&text, INFORMER_GROUP);
    buf_add(&text, filter, sizeof filter);
    buf_addc(&text, (char)('a' + state));
    buf_add_uint(&text, hash);
    add(ctx, text.data);
}

void index_pod_group(const cJSON *pod, const char *value, void (*add)(void *, const char *),
                     void *ctx)
{
    /* Otherwise each finished pod of an indexed Job would be a group of its own. */
    bool of_job = !strcmp(json_str_or(controller_ref(pod), "kind", ""), "Job");
    add_group(pod, value, of_job && pod_retired(pod) ? JOB_INDEX : "", add, ctx);
}

void index_pod_labels(const cJSON *pod, void (*add)(void *, const char *), void *ctx)
{
    add_group(pod, meta_ns(pod), "", add, ctx);
}

struct selection {
    const struct label_selector *selector;
    pod_group_fn *visit;
    void *ctx;
    char required[FILTER_LETTERS];
};

static bool may_be_selected(void *ctx, const char *group)
{
    const struct selection *s = ctx;
    for (int i = 0; i < FILTER_LETTERS; i++)
        if (s->required[i] & ~group[i])
            return false;
    return true;
}

static bool is_selected(void *ctx, const cJSON *pod, size_t count)
{
    const struct selection *s = ctx;
    bool selected = label_selector_matches(s->selector, meta_labels(pod));
    if (selected && s->visit)
        s->visit(s->ctx, pod, count);
    return selected;
}

static void select_groups(struct informer *pods, const char *ns, struct selection s,
                          struct kube_object_list *out)
{
    cleanup_json cJSON *requirements = label_selector_requirements(s.selector);
    for (const cJSON *r = requirements->child; r; r = r->next) {
        const cJSON *values = json_get(r, "values");
        if (same_text(json_str(r, "operator"), "In") && cJSON_GetArraySize(values) == 1)
            add_to_filter(s.required, json_str(r, "key"), values->child->valuestring);
    }
    const struct informer_group_filter filter = {may_be_selected, is_selected, &s};
    informer_filter_groups(pods, POD_LABELS_INDEX, ns, &filter, out);
}

void pods_visit_selected(struct informer *pods, const char *ns,
                         const struct label_selector *selector, pod_group_fn *visit, void *ctx)
{
    select_groups(pods, ns, (struct selection){.selector = selector, .visit = visit, .ctx = ctx},
                  NULL);
}

void pods_selected(struct informer *pods, const char *ns, const struct label_selector *selector,
                   struct kube_object_list *out)
{
    select_groups(pods, ns, (struct selection){.selector = selector}, out);
}

static void count_ready(void *ready, const cJSON *pod, size_t count)
{
    if (pod_active(pod) && pod_ready(pod))
        *(size_t *)ready += count;
}

size_t pods_selected_ready(struct informer *pods, const char *ns,
                           const struct label_selector *selector)
{
    size_t ready = 0;
    pods_visit_selected(pods, ns, selector, count_ready, &ready);
    return ready;
}

/* label: NULL for selectors that require no particular one. */
static char *selector_value(const char *ns, const cJSON *label)
{
    return cJSON_IsString(label) ? mem_printf("%s/%s=%s", ns, label->string, label->valuestring)
                                 : mem_strdup(ns);
}

void index_selector(const cJSON *object, void (*add)(void *, const char *), void *ctx)
{
    const cJSON *selector = json_path(object, "spec.selector"), *label, *chosen = NULL;
    const cJSON *required = json_get(selector, "matchLabels");
    if (!cJSON_IsObject(selector))
        return;
    if (!cJSON_IsObject(required))
        required = selector;
    cJSON_ArrayForEach (label, required)
        if (cJSON_IsString(label))
            chosen = label;
    cleanup_free char *value = selector_value(meta_ns(object), chosen);
    add(ctx, value);
}

static void add_candidates(struct informer *objects, const char *ns, const cJSON *label,
                           struct kube_object_list *out)
{
    cleanup_free char *value = selector_value(ns, label);
    cleanup_objects struct kube_object_list found = {0};
    informer_by_index(objects, SELECTOR_INDEX, value, &found);
    for (size_t i = 0; i < found.count; i++)
        object_list_add(out, found.items[i]);
}

void selector_candidates(struct informer *objects, const cJSON *labeled,
                         struct kube_object_list *out)
{
    const cJSON *label;
    add_candidates(objects, meta_ns(labeled), NULL, out);
    cJSON_ArrayForEach (label, meta_labels(labeled))
        if (cJSON_IsString(label))
            add_candidates(objects, meta_ns(labeled), label, out);
}

void index_controller(const cJSON *object, void (*add)(void *, const char *), void *ctx)
{
    cleanup_free char *value = children_index_value(meta_ns(object), controller_uid(object));
    if (strcmp(json_str_or(object, "kind", ""), "Pod") == 0)
        index_pod_group(object, value, add, ctx);
    else
        add(ctx, value);
}
