/* Sets of CPUs, and the choice of those that a container gets for itself. */
#pragma once
#include <sched.h>
#include <stdbool.h>

/* "0-3,8". False if it is malformed or names a CPU beyond CPU_SETSIZE. */
bool cpus_parse(const char *text, cpu_set_t *out);
char *cpus_format(const cpu_set_t *set); /* the caller frees it */

struct cpu_topology {
    cpu_set_t online;
    short core[CPU_SETSIZE]; /* the lowest CPU among its hardware threads */
    short package[CPU_SETSIZE];
};
/* dir: "/sys/devices/system/cpu". */
bool cpus_read_topology(const char *dir, struct cpu_topology *out);
/* Moves count CPUs from `available` to `taken`: from one package if one has enough, and whole cores
 * before single threads. False, and nothing is moved, if there are too few. */
bool cpus_take(const struct cpu_topology *t, cpu_set_t *available, int count, cpu_set_t *taken);
