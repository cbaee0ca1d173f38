/* The fields are read back from the flags, into which the configuration files have been merged. So
 * a value that the kubelet ignores never appears. */
#include "kubelet/configz.h"
#include <string.h>
#include "common/base/log.h"
#include "common/json/json.h"
#include "common/json/yaml.h"
#include "common/program/config_render.h"
#include "kubelet/config.h"

/* What the kubelet does where it has no flag, or the flag is empty. */
static const char built_in[] =
    "authentication: {x509: {}}\n"
    "authorization: {mode: Webhook, webhook: {cacheUnauthorizedTTL: 30s}}\n"
    "cgroupsPerQOS: true\n"
    "cpuCFSQuota: true\n"
    "cpuCFSQuotaPeriod: 100ms\n"
    "cpuManagerPolicy: none\n"
    "crashLoopBackOff: {}\n"
    "enableControllerAttachDetach: true\n"
    "enableDebugFlagsHandler: false\n"
    "enableProfilingHandler: false\n"
    "enforceNodeAllocatable: [pods]\n"
    "localStorageCapacityIsolation: true\n"
    "logging: {format: text}\n"
    "makeIPTablesUtilChains: false\n"
    "memoryManagerPolicy: None\n"
    "memorySwap: {}\n"
    "podLogsDir: /var/log/pods\n"
    "topologyManagerPolicy: none\n";

char *configz_render(const struct flag *flags)
{
    cleanup_json cJSON *page = cJSON_CreateObject();
    cJSON *config = yaml_to_json(built_in, strlen(built_in), NULL);
    json_set(page, "kubeletconfig", config);
    config_render(config, config_list_fields(), flags);
    json_set_int(config, "logging.verbosity", log_verbosity);
    return json_text(page);
}
