/* Tokens of service accounts, for volumes and their drivers. */
#pragma once
#include "common/pod/kubelet_api.h"

/* A token of the pod's service account, at least a fifth of its life before its end. audience "":
 * the API's. expires: when it ends, as the API writes times; may be NULL. Both are the caller's. */
char *volume_token(const struct kubelet_api *api, const cJSON *pod, const char *audience,
                   int64_t seconds, char **expires, struct error **err);
/* Drops the cached tokens of a pod that is gone. */
void volume_tokens_forget(const char *pod_uid);
