#include "apiserver/encryption/providers_metric.h"
#include "common/api/encryption_metric.h"
#include "common/base/mem.h"
#include "common/json/json.h"
#include "common/tls/sha256.h"

enum { ID_DIGITS = 16 };

/* Two providers can read each other's values if their prefixes and keys are the same. */
static char *provider_id(const struct transformer *provider)
{
    if (!*provider->prefix)
        return mem_strdup(ENCRYPTION_METRIC_IDENTITY);
    cleanup_buf struct buf text = {0};
    buf_adds(&text, provider->prefix);
    buf_add_base64(&text, provider->key.data, provider->key.len);
    cleanup_free char *hash = sha256_hex(text.data);
    return mem_strndup(hash, ID_DIGITS);
}

void providers_metric_write(const struct encryption_config *config, struct buf *out)
{
    buf_adds(out, "# HELP " ENCRYPTION_METRIC " The position of a provider among those of a "
                  "resource; the first one encrypts.\n" ENCRYPTION_METRIC_TYPE);
    cleanup_json cJSON *by_resource = cJSON_CreateObject();
    for (size_t i = 0; config && i < config->count; i++) {
        cleanup_free char *id = provider_id(&config->items[i]);
        const cJSON *resource;
        cJSON_ArrayForEach (resource, config->items[i].resources) {
            cJSON *ids = json_get(by_resource, resource->valuestring);
            if (!ids)
                ids = cJSON_AddArrayToObject(by_resource, resource->valuestring);
            if (json_has_str(ids, id))
                continue;
            json_append_str(ids, id);
            /* The parser allows no character in a resource that a label would have to escape. */
            buf_printf(out, ENCRYPTION_METRIC "{resource=\"%s\",provider=\"%s\"} %d\n",
                       resource->valuestring, id, cJSON_GetArraySize(ids));
        }
    }
}
