/* What is made of a configuration and used by many requests while the next is being made. */
#pragma once
#include <stdatomic.h>

/* The first member of what is made. Never changes; freed when nobody holds it. */
struct compiled {
    atomic_int holders;
    void (*free)(struct compiled *c);
};

/* c may be NULL. */
static inline void compiled_release(struct compiled *c)
{
    if (c && atomic_fetch_sub(&c->holders, 1) == 1)
        c->free(c);
}
