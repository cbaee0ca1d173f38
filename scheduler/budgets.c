#include "scheduler/budgets.h"
#include <stdlib.h>
#include <string.h>
#include "common/json.h"
#include "common/mem.h"

struct budget {
    struct kube_object *object;
    struct label_selector *selector;
    int64_t allowed;
};

static void read_all(struct budgets *out)
{
    cleanup_objects struct kube_object_list all = {0};
    out->read = true;
    if (out->informer)
        informer_list(out->informer, &all);
    if (!all.count)
        return;
    out->items = mem_alloc(all.count * sizeof(*out->items));
    for (size_t i = 0; i < all.count; i++) {
        const cJSON *o = all.items[i]->json;
        struct label_selector *selector =
            label_selector_from_json(json_path(o, "spec.selector"), NULL);
        if (selector)
            out->items[out->count++] =
                (struct budget){.object = kube_object_ref(all.items[i]),
                                .selector = selector,
                                .allowed = json_int(o, "status.disruptionsAllowed", 0)};
    }
}

void budgets_clear(struct budgets *b)
{
    for (size_t i = 0; i < b->count; i++) {
        kube_object_unref(b->items[i].object);
        label_selector_free(b->items[i].selector);
    }
    free(b->items);
    *b = (struct budgets){0};
}

void budgets_mark_violations(struct budgets *b, struct pod_info *const *pods, size_t count,
                             bool *violates)
{
    if (!b->read)
        read_all(b);
    memset(violates, 0, count * sizeof(*violates));
    for (size_t i = 0; i < b->count; i++) {
        const struct budget *budget = &b->items[i];
        int64_t left = budget->allowed;
        for (size_t n = 0; n < count; n++) {
            /* One that is disrupted already was taken out of what is allowed. */
            if (strcmp(pods[n]->ns, budget->object->ns) != 0 ||
                !label_selector_matches(budget->selector, pods[n]->labels) ||
                json_map_str(json_path(budget->object->json, "status.disruptedPods"),
                             pods[n]->name))
                continue;
            if (left-- <= 0)
                violates[n] = true;
        }
    }
}
