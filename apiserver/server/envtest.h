/* envtest starts only a store and an apiserver. With SKIFF_ENVTEST_GC=true, the apiserver runs the
 * controller-manager beside it with the controllers that delete objects. For a snapshot with
 * simulated nodes, it runs all that `skiff test` ran. */
#pragma once
#include <stdbool.h>
#include <stdint.h>
#include "apiserver/request/request.h"

/* Completes feature_flags and --runtime-config from the variables and the snapshot. */
bool envtest_choose_api(char **runtime_config, struct error **err);
/* Reads the variables, and adapts the configuration to a snapshot. Call it before any other part is
 * configured. */
bool envtest_configure(struct api_config *config, struct error **err);
/* Call it on the main thread, once the port is open. */
bool envtest_start(const char *bind_address, int64_t port, struct error **err);
void envtest_stop(void);
