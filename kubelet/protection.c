#include "kubelet/protection.h"
#include "common/api/quantity.h"
#include "common/base/mem.h"
#include "common/base/saturate.h"
#include "common/base/text.h"
#include "common/json/json.h"
#include "common/linux/kernel_tunables.h"

void protection_merge_thresholds(char **thresholds)
{
    cleanup_json cJSON *defaults = json_split_commas(DEFAULT_HARD_THRESHOLDS);
    cleanup_free char *given = *thresholds;
    struct buf merged = {0};
    buf_adds(&merged, given);
    const cJSON *entry;
    cJSON_ArrayForEach (entry, defaults) {
        cleanup_free char *name = mem_strndup(entry->valuestring, strcspn(entry->valuestring, "<"));
        if (!strstr(given, name))
            buf_printf(&merged, "%s%s", merged.len ? "," : "", entry->valuestring);
    }
    *thresholds = buf_take(&merged);
}

/* A kernel without swap has no such file. Its first line is a heading. */
bool protection_refuse_swap(const char *path, struct error **err)
{
    cleanup_buf struct buf table = {0};
    if (access(path, F_OK) == 0 && !buf_read_file(&table, path, err))
        return false;
    if (text_is_blank(strchrnul(buf_str(&table), '\n')))
        return true;
    error_setf(err, "swap is on, which failSwapOn forbids; turn swap off, or set it to false");
    return false;
}

bool protection_check_kernel(struct error **err)
{
    if (kernel_tunables_check(err))
        return true;
    error_wrap(err, "set these values with sysctl, or turn protectKernelDefaults off");
    return false;
}

bool protection_check_reserved(const char *flag, const char *list, int64_t *pids,
                               struct error **err)
{
    cleanup_json cJSON *entries = json_split_commas(list);
    const cJSON *entry;
    cJSON_ArrayForEach (entry, entries) {
        cleanup_free char *name = mem_strndup(entry->valuestring, strcspn(entry->valuestring, "="));
        if (!one_of(name, "cpu,memory,ephemeral-storage,pid")) {
            error_setf(err, "%s: cannot reserve \"%s\" resource", flag, name);
            return false;
        }
        const char *count = text_after(entry->valuestring, "pid=");
        if (count)
            *pids = saturating_add(*pids, quantity_text_value(count));
    }
    return true;
}
