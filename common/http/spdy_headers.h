/* Reads the compressed headers of a SPDY/3.1 frame. */
#pragma once
#include <stdbool.h>
#include <stddef.h>

/* Whether the first header block of a connection has this header. Later blocks cannot be read
 * alone, because they continue the compression. The name is in lower case. */
bool spdy_first_headers_have(const void *block, size_t len, const char *name, const char *value);
