/* The files of configMap, secret, downwardAPI and projected volumes. */
#pragma once
#include "kubelet/files/atomic.h"
#include "kubelet/volume/type.h"

/* Appends the volume's files to `out`, which the caller clears, also after a failure. */
typedef bool payload_collector(const struct pod_volume *v, struct payload *out, struct error **err);
payload_collector payload_of_config_map, payload_of_secret, payload_of_downward_api,
    payload_of_projected;
