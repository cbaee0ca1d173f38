/* What a node needs of the kernel. */
#pragma once
#include "skiff/machine/machine.h"

/* Whether a module is loaded, is built in, or can be loaded. If the machine has no list of its
 * kernel's modules, as in a container, this cannot be known and the answer is true. */
bool kernel_has_module(const char *name);
bool kernel_has_cgroup_controller(const char *name);
/* Whether nftables has the fib expression for IPv4 but not for IPv6, as in some WSL2 kernels. */
bool kernel_lacks_ipv6_fib(void);
/* Loads modules and turns forwarding on. Runs at each start, so nothing is left in /etc. */
bool kernel_prepare(const struct machine *machine, struct error **err);
/* Creates such a link in a network namespace of its own. False only if the kernel lacks the type.
 */
bool kernel_has_link_type(const char *type);
