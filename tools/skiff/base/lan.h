/* The IPv4 networks that this machine is directly attached to, and the floating addresses that it
 * holds there (common/linux/floating_label.h). */
#pragma once
#include <net/if.h>
#include "common/base/address.h"
#include "common/base/error.h"

struct lan {
    char interface[IF_NAMESIZE];
    char own[ADDRESS_TEXT_MAX]; /* this machine's address in it */
    uint32_t first, last;       /* its network and broadcast addresses, as numbers */
};
/* Finds the network that contains an address. Of several, it prefers that of the route to it. */
bool lan_find(const char *address, struct lan *out);
/* Whether the machine still has its address on that interface. */
bool lan_is_attached(const struct lan *lan);

/* An IPv4 address in host byte order; 0 for any other text. */
uint32_t lan_number_of(const char *address);
const char *lan_text_of(uint32_t number, char out[ADDRESS_TEXT_MAX]);

bool lan_holds_floating(const char *address);
/* Makes the kernel remove the floating addresses that the machine has after so many seconds. */
bool lan_renew_floating(unsigned seconds, struct error **err);
bool lan_remove_floating(struct error **err);
