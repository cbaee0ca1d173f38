/* Random numbers for names, not for secrets: the ids of audit events and spans. */
#pragma once
#include <stdint.h>

/* Never 0. Any thread. */
uint64_t random_bits(void);
