/* What Services need of bridges: pods of one node answer each other across one, and only what
 * passes the node's tables there gets the Service's address back. */
#pragma once

/* Loads br_netfilter where it is missing, and says what is still amiss. */
void bridge_see_to_netfilter(void);
