/* Which of the options in kernel_options.def the running kernel has, and what follows from that. */
#pragma once
#include <stdbool.h>
#include <stdint.h>

/* Exists while br_netfilter is loaded. Unlike the other modules, it is never loaded on demand. */
#define BRIDGE_NETFILTER_SETTINGS "/proc/sys/net/bridge"

enum kernel_option {
#define OPTION(name, ...) KERNEL_##name,
#include "common/linux/kernel_options.def"
#undef OPTION
    KERNEL_OPTION_COUNT
};

typedef uint64_t kernel_option_set;
#define KERNEL_BIT(option) (UINT64_C(1) << (option))

enum kernel_use {
    KERNEL_FOR_CONTAINERS = 1 << 0,
    KERNEL_FOR_SERVICES = 1 << 1,
    KERNEL_FOR_IPV6_SERVICES = 1 << 2,
    KERNEL_FOR_POD_NETWORK = 1 << 3,
    KERNEL_FOR_VXLAN = 1 << 4,
    KERNEL_FOR_WIREGUARD = 1 << 5,
};

enum kernel_need { KERNEL_REQUIRED, KERNEL_LIMITS, KERNEL_OPTIONAL };

/* Probes the options of these uses (a sum of enum kernel_use). An option that only replaces another
 * is probed if that other one is missing. */
kernel_option_set kernel_options_missing(unsigned uses);

/* Sentences about the missing options that have this need, or NULL if there are none. The caller
 * frees them. */
char *kernel_options_describe(kernel_option_set missing, enum kernel_need need);
