/* The earlier values are recorded in /run, because a reboot ends the changes too. */
#include "tools/skiff/node/kernel_settings.h"
#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/linux/kernel_tunables.h"
#include "tools/skiff/base/console.h"
#include "tools/skiff/base/json_file.h"
#include "tools/skiff/node/component_option.h"

#define RECORD_FILE RUN_DIR "/earlier-kernel-settings.json"
/* PROC_PID_INIT_INO in the kernel. */
#define INITIAL_PID_NAMESPACE 0xEFFFFFFCU

/* Every container has a PID namespace, also a privileged one that can write to /proc/sys. There, a
 * setting is the machine's own only if another file system is mounted over it. */
static bool belongs_to_machine(const char *name)
{
    cleanup_free char *path = mem_printf("/proc/sys/%s", name);
    struct stat namespace;
    struct statfs file_system;
    return (stat("/proc/self/ns/pid", &namespace) == 0 &&
            namespace.st_ino == INITIAL_PID_NAMESPACE) ||
           (statfs(path, &file_system) == 0 && file_system.f_type != PROC_SUPER_MAGIC);
}

static bool write_setting(const char *name, const char *value, struct error **err)
{
    cleanup_free char *path = mem_printf("/proc/sys/%s", name);
    cleanup_close int fd = open(path, O_WRONLY | O_TRUNC | O_CLOEXEC);
    if (fd >= 0 && dprintf(fd, "%s\n", value) > 0)
        return true;
    error_set_errno(err, errno, "write %s", path);
    return false;
}

bool kernel_settings_are_protected(const struct machine *machine)
{
    cleanup_free char *value =
        component_option("kubelet", machine, "protect-kernel-defaults", "protectKernelDefaults");
    return value && !component_option_is_off("kubelet", machine, "protect-kernel-defaults",
                                             "protectKernelDefaults");
}

void kernel_settings_apply(const struct machine *machine)
{
    if (kernel_settings_are_protected(machine))
        return;
    cleanup_json cJSON *record = json_file_read(RECORD_FILE);
    for (const struct kernel_tunable *tunable = kernel_tunables; tunable->name; tunable++) {
        cleanup_free char *value = kernel_tunable_read(tunable->name);
        if (!value || same_text(value, tunable->value) || !belongs_to_machine(tunable->name))
            continue;
        cleanup_error struct error *failure = NULL;
        json_map_set_str(record, tunable->name, value);
        if (!json_file_write(RECORD_FILE, record, &failure) ||
            !write_setting(tunable->name, tunable->value, &failure))
            console_warn("the kernel setting %s stays %s: %s", tunable->name, value,
                         error_message(failure));
    }
}

void kernel_settings_restore(void)
{
    cleanup_json cJSON *record = json_file_read(RECORD_FILE);
    for (const struct kernel_tunable *tunable = kernel_tunables; tunable->name; tunable++) {
        const char *earlier = json_map_str(record, tunable->name);
        cleanup_free char *value = kernel_tunable_read(tunable->name);
        cleanup_error struct error *failure = NULL;
        if (earlier && value && same_text(value, tunable->value) &&
            belongs_to_machine(tunable->name) && !write_setting(tunable->name, earlier, &failure))
            console_warn("the kernel setting %s stays %s until the next boot: %s", tunable->name,
                         value, error_message(failure));
    }
    unlink(RECORD_FILE);
}
