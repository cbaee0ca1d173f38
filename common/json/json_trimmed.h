/* Finds reads of fields that a cache has dropped, which would otherwise look like absent fields.
 *
 * While the check is on, each object node of a trimmed tree is marked with what was kept of it. The
 * mark is in spare bits of `type`, so it follows copies, and shared and packed trees. A lookup that
 * finds nothing in a marked node is reported if the name is one that gets dropped, whether or not
 * this document had it. The check is on in all tests. Thread-safe once it is on. */
#pragma once
#include <cjson/cJSON.h>
#include <stdbool.h>
#include <stddef.h>

enum { JSON_MARK_SHIFT = 10 }; /* above cJSON's own bits */

/* Switches the check on; call it before threads start. Each distinct finding is one line, which is
 * written to standard error and given to `report`, unless that is NULL. */
void json_check_trimmed(void (*report)(const char *line));
extern bool json_checks_trimmed;

/* The bits to add to the type of a node that has only, or that lacks, the members with these names,
 * which are joined by commas. 0 while the check is off. */
int json_trimmed_mark(bool are_kept, const char *names);
/* Replaces a node's mark. The node may be NULL. */
void json_mark_trimmed(cJSON *node, bool are_kept, const char *names);

static inline bool json_is_trimmed(const cJSON *node)
{
    return node && node->type >> JSON_MARK_SHIFT;
}
/* For a lookup that has found nothing in a marked node. */
void json_check_name(const cJSON *marked, const char *name, size_t length);
