#include "common/program/unenforced.h"
#include <stdio.h>
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/json/json.h"
#include "common/program/validate_only.h"

bool unenforced_is_harmless(const char *value, const char *harmless_values)
{
    cleanup_free char *items = mem_strdup(value);
    for (char *rest = items, *item; (item = strsep(&rest, ","));)
        if (*item && !one_of(item, harmless_values))
            return false;
    return true;
}

void unenforced_report(const char *setting, const char *instead)
{
    log_warn("Ignoring a protective setting", "setting", setting, "instead", instead);
    if (!validate_protection)
        return;
    cleanup_json cJSON *finding = cJSON_CreateObject();
    json_set_str(finding, "setting", setting);
    json_set_str(finding, "instead", instead);
    cleanup_free char *line = json_text(finding);
    puts(line);
    fflush(stdout);
}
