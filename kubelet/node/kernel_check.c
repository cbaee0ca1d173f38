#include "kubelet/node/kernel_check.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/base/timefmt.h"
#include "common/json/json.h"
#include "common/linux/cni_file.h"
#include "common/linux/kernel_options.h"

enum { RETRY_MS = 5000 };

/* Under kind, a pod writes the configuration to the usual directory. */
static bool uses_skiff_network(const char *directory)
{
    cleanup_free char *name = NULL;
    cleanup_json cJSON *config =
        cni_read_active(directory && *directory ? directory : "/etc/cni/net.d", &name);
    return same_text(json_str_or(config, "name", ""), "skiff");
}

const char *kernel_check_run(struct kernel_check *check, const char *cni_directory, bool has_ipv6)
{
    if (check->has_passed || !uses_skiff_network(cni_directory))
        return NULL;
    if (time_monotonic_ms() >= check->retry_at_ms) {
        unsigned uses = KERNEL_FOR_POD_NETWORK | KERNEL_FOR_SERVICES |
                        (has_ipv6 ? KERNEL_FOR_IPV6_SERVICES : 0);
        free(check->problem);
        check->problem = kernel_options_describe(kernel_options_missing(uses), KERNEL_REQUIRED);
        check->has_passed = !check->problem;
        check->retry_at_ms = time_monotonic_ms() + RETRY_MS;
    }
    return check->problem;
}
