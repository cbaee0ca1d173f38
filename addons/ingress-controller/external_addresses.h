/* The addresses of ExternalName Services, for the relay. Only the controller's worker calls these
 * functions. */
#pragma once
#include <cjson/cJSON.h>

struct external_addresses;
/* `changed` is called, on another thread, when a name has got other addresses. */
struct external_addresses *external_addresses_new(void (*changed)(void *userdata), void *userdata);
void external_addresses_free(struct external_addresses *x);
/* Call it once in each round. A name that the rounds no longer ask for is forgotten. */
void external_addresses_next_round(struct external_addresses *x);
/* What is known so far for "HOST:PORT", as a list of [ADDRESS, PORT]. The caller frees it. */
cJSON *external_addresses_get(struct external_addresses *x, const char *host_and_port);
