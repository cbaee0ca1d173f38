/* What is in one of nftables' tables, asked of the kernel by its names alone: what that costs does
 * not grow with the elements, as it does for what libnftables lists. */
#pragma once
#include <stdbool.h>
#include <stdint.h>
#include "kube-proxy/kernel/element_list.h"

/* Has the chain any rules? Also true when the kernel cannot be asked. family: AF_INET, AF_INET6,
 * AF_BRIDGE, or AF_UNSPEC for an inet table. Any thread. */
bool table_has_rules(int family, const char *table, const char *chain);
/* Returns the kernel's number for the table, or 0 if there is none. A table that is deleted and
 * created again, for example from a saved ruleset, gets a new number. */
uint64_t table_handle(int family, const char *table);
/* Adds the names of the table's chains, and those of its sets. False when they are not all of them.
 */
bool table_names(int family, const char *table, struct element_list *chains,
                 struct element_list *sets);
