/* For clang-tidy and clang-check: leaves out glibc's inline functions, which they would parse and
 * search again for each source. <features.h> has already turned on the warnings about unused
 * results that come with _FORTIFY_SOURCE. */
#include <features.h>
#undef __USE_EXTERN_INLINES
/* Since glibc 2.40, the fortified functions give clang further warnings, so they stay. */
#if !__fortify_use_clang
#undef __USE_FORTIFY_LEVEL
#define __USE_FORTIFY_LEVEL 0
#endif
