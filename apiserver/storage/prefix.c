#include "apiserver/storage/prefix.h"
#include "common/base/mem.h"
#include "common/base/path.h"
#include "common/base/text.h"

static const char *start = "/registry/", *end = "/registry0";

void storage_set_prefix(const char *prefix)
{
    cleanup_free char *clean = path_clean_absolute(prefix);
    const char *directory = same_text(clean, "/") ? "" : clean;
    start = mem_printf("%s/", directory);
    end = mem_printf("%s%c", directory, '/' + 1);
}

const char *storage_prefix(void)
{
    return start;
}

const char *storage_prefix_end(void)
{
    return end;
}
