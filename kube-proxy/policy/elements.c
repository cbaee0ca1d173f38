#include "kube-proxy/policy/elements.h"
#include <string.h>
#include "common/base/mem.h"

static void count_owner(struct elements *e, const char *element, int by)
{
    if (!strmap_has(&e->changed, element))
        strmap_at(&e->changed, element)->number = strmap_has(&e->owners, element);
    strmap_count(&e->owners, element, by);
}

static void remove_owner(void *elements, const char *element)
{
    count_owner(elements, element, -1);
}

static void add_owner(void *elements, const char *element)
{
    count_owner(elements, element, 1);
}

void elements_replace(struct elements *e, struct element_list *owned, struct element_list *taken)
{
    struct element_list now = taken ? *taken : (struct element_list){0};
    element_list_sort(&now);
    element_list_compare(owned, &now, e, remove_owner, add_owner);
    element_list_clear(owned);
    *owned = now;
}

/* sets: name -> struct buf, with the elements joined by commas. */
static void add_to_set(struct strmap *sets, const char *element, bool with_value)
{
    const char *tab = strchr(element, '\t'), *end = with_value ? NULL : strstr(tab, " : ");
    cleanup_free char *name = mem_strndup(element, (size_t)(tab - element));
    struct strmap_entry *set = strmap_at(sets, name);
    if (set->value)
        buf_adds(set->value, ", ");
    else
        set->value = mem_alloc(sizeof(struct buf));
    buf_add(set->value, tab + 1, end ? (size_t)(end - tab - 1) : strlen(tab + 1));
}

static void print_set(struct strmap *sets, const char *name, const char *verb, struct buf *out)
{
    struct buf *elements = strmap_get(sets, name);
    if (!elements)
        return;
    buf_printf(out, "%s element %s { %s }\n", verb, name, buf_str(elements));
    buf_free(elements);
    free(strmap_remove(sets, name));
}

void elements_take_changes(struct elements *e, struct buf *removals, struct buf *additions)
{
    cleanup_strmap struct strmap removed = {0}, added = {0};
    STRMAP_EACH (element, &e->changed) {
        bool is_wanted = strmap_has(&e->owners, element->key);
        if (is_wanted != (element->number != 0))
            add_to_set(is_wanted ? &added : &removed, element->key, is_wanted);
    }
    strmap_clear(&e->changed, NULL);
    /* An element that changes its value returns at once, even if the transaction must be split. */
    STRMAP_EACH (set, &removed) {
        cleanup_free char *name = mem_strdup(set->key);
        print_set(&removed, name, "delete", removals);
        print_set(&added, name, "add", additions);
    }
    STRMAP_EACH (set, &added)
        print_set(&added, set->key, "add", additions);
}

void elements_clear(struct elements *e)
{
    strmap_clear(&e->owners, NULL);
    strmap_clear(&e->changed, NULL);
}
