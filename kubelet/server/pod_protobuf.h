/* A Pod in Kubernetes' protobuf encoding, without the API server's envelope. */
#pragma once
#include <cjson/cJSON.h>
#include "common/base/buf.h"

/* Appends the pod. It may be a static pod that nothing has validated: unknown fields are left out,
 * and a value of the wrong type counts as empty. */
void pod_protobuf_encode(const cJSON *pod, struct buf *out);
