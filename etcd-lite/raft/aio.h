/* What libraft asks of the disk, with less waiting: see aio.c. */
#pragma once
#include <stddef.h>

/* How many bytes of log the next segments will take; none are prepared before this is said. Any
 * thread. */
void aio_expect_log(size_t bytes);
