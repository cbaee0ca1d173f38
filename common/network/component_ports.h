/* The ports that the cluster's components use on its machines, and that no Service gets there. */
#pragma once
#include <stdint.h>

/* Who uses the port, such as "the kubelet", or NULL. protocol: IPPROTO_TCP or another. */
const char *component_at_port(uint8_t protocol, int port);
