/* Deletion of an object that cannot be read (KEP-3926), without finalizers or admission. */
#pragma once
#include "apiserver/write/write.h"

#define UNSAFE_DELETE_OPTION "ignoreStoreReadErrorWithClusterBreakingPotential"

bool unsafe_delete_is_asked(const struct delete_options *options);
/* Answers a DELETE for which that is true. */
void unsafe_delete(struct write *w, const struct delete_options *options);
