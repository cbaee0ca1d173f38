/* The text against which packed objects are compressed (packed.h). Each holds a reference. */
#pragma once
#include <stdlib.h>

struct dictionary {
    int refs; /* atomic */
    int len;
    char text[];
};

static inline void dictionary_unref(struct dictionary *dictionary)
{
    if (dictionary && __atomic_sub_fetch(&dictionary->refs, 1, __ATOMIC_ACQ_REL) == 0)
        free(dictionary);
}
