/* The address under which this server appears in the endpoints of the Service "kubernetes". */
#pragma once
#include <stdbool.h>

/* `advertised` is --advertise-address if `is_explicit`, and otherwise its default.
 * Returns NULL if nothing is to be published. The caller frees the result. */
char *endpoint_address_choose(const char *advertised, const char *bind_address, bool is_explicit);
