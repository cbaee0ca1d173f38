/* The flags that skiff gives each component. Each function fills a map from name to value. */
#pragma once
#include "tools/skiff/machine/machine.h"

void flags_of_store(const struct machine *machine, cJSON *flags);
void flags_of_apiserver(const struct machine *machine, cJSON *flags);
void flags_of_controller_manager(const struct machine *machine, cJSON *flags);
void flags_of_scheduler(const struct machine *machine, cJSON *flags);
void flags_of_flow(const struct machine *machine, cJSON *flags);
void flags_of_floating_address(const struct machine *machine, cJSON *flags);
void flags_of_containerd(const struct machine *machine, cJSON *flags);
void flags_of_kubelet(const struct machine *machine, cJSON *flags);
void flags_of_proxy(const struct machine *machine, cJSON *flags);

/* Skiff's own controllers, without which workers get no certificates. */
#define WORKER_CONTROLLERS "node-certificate-approver-controller,node-renewal-token-controller"
/* Here the flow collector asks etcd-lite whether it is the leader. */
#define STORE_METRICS_URL "unix://" STORE_DIR "/metrics.sock"
