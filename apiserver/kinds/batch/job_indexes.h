/* Lists of completion indexes in Jobs: "1,3-5". */
#pragma once
#include <stdbool.h>
#include <stdint.h>

/* What is wrong with a list, in Kubernetes' words (caller frees); NULL: nothing. *total gets how
 * many indexes it has. */
char *index_list_fault(const char *text, int64_t completions, int64_t *total);
/* The first index that both lists have; -1: none. */
int64_t index_lists_overlap(const char *a, const char *b);
