#include "common/linux/kernel_tunables.h"
#include "common/base/buf.h"
#include "common/base/mem.h"
#include "common/base/text.h"

const struct kernel_tunable kernel_tunables[] = {
    {"vm/overcommit_memory", "1"}, /* cgroups limit memory, and no allocation is refused */
    {"vm/panic_on_oom", "0"},
    {"kernel/panic", "10"}, /* seconds until the reboot */
    {"kernel/panic_on_oops", "1"},
    {"kernel/keys/root_maxkeys", "1000000"}, /* each container takes one */
    {"kernel/keys/root_maxbytes", "25000000"},
    {0},
};

char *kernel_tunable_read(const char *name)
{
    cleanup_free char *path = mem_printf("/proc/sys/%s", name);
    cleanup_buf struct buf text = {0};
    if (!buf_read_file(&text, path, NULL))
        return NULL;
    return mem_strndup(buf_str(&text), strcspn(buf_str(&text), "\n"));
}

bool kernel_tunables_check(struct error **err)
{
    cleanup_buf struct buf problems = {0};
    for (const struct kernel_tunable *tunable = kernel_tunables; tunable->name; tunable++) {
        cleanup_free char *value = kernel_tunable_read(tunable->name);
        if (value && !same_text(value, tunable->value))
            buf_printf(&problems, "%sinvalid kernel flag: %s, expected value: %s, actual value: %s",
                       problems.len ? "; " : "", tunable->name, tunable->value, value);
    }
    if (problems.len)
        error_setf(err, "%s", problems.data);
    return !problems.len;
}
