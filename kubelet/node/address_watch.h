/* Without --node-ip, the node's address follows the machine's. */
#pragma once
#include "kubelet/kubelet.h"

/* Finds the address again. If it has changed, sets k->node_ip and returns true. May wait for DNS.
 */
bool node_address_refresh(struct kubelet *k, bool prefer_ipv6);
/* Does that every ten seconds, and reports a new address. given: the value of --node-ip, or NULL;
 * nothing is done if it is an address. */
void node_address_watch(struct kubelet *k, const char *given);
