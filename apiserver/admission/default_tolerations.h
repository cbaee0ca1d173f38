/* The settings of the admission plugin DefaultTolerationSeconds. */
#pragma once
#include <stdint.h>

/* Call it before requests are served. */
void default_tolerations_configure(int64_t not_ready_seconds, int64_t unreachable_seconds);
