/* The elements of the policies' sets and maps, and how they differ from the kernel's. An element is
 * the text "FAMILY TABLE SET\tKEY" or "FAMILY TABLE MAP\tKEY : VALUE". It may have several owners.
 */
#pragma once
#include "common/base/buf.h"
#include "common/base/strmap.h"
#include "kube-proxy/kernel/element_list.h"

/* Zero-initialized is empty. */
struct elements {
    struct strmap owners;  /* element -> how many it has */
    struct strmap changed; /* element -> whether the kernel has it */
};

/* Replaces the list of one owner. `taken` may be NULL for an empty one. */
void elements_replace(struct elements *e, struct element_list *owned, struct element_list *taken);
/* Appends the commands for what changed since the last call, one for each set. */
void elements_take_changes(struct elements *e, struct buf *removals, struct buf *additions);
void elements_clear(struct elements *e);
