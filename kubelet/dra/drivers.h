/* The DRA drivers that have registered on this node, and the calls to them. Thread-safe. */
#pragma once
#include "common/pod/kubelet_api.h"
#include "kubelet/csi/registration.pb-c.h"

struct dra_drivers;
/* api and node_name must outlive it. `changed` is called when a driver arrives, and when the health
 * of a device changes. */
struct dra_drivers *dra_drivers_new(const struct kubelet_api *api, const char *node_name,
                                    void (*changed)(void *userdata), void *userdata);

/* --- for the one thread that follows plugins_registry --- */
bool dra_drivers_register(struct dra_drivers *all, const Pluginregistration__PluginInfo *info,
                          const char *socket, struct error **err);
bool dra_drivers_have_socket(struct dra_drivers *all, const char *socket);
/* Probes the drivers, and deletes the ResourceSlices of those that stay unavailable. The first call
 * must follow the registration of the sockets that were there at startup. now_ms is monotonic.
 * Returns true if it must be called again within a few seconds. */
bool dra_drivers_expire(struct dra_drivers *all, int64_t now_ms);

/* A new {health, message} for a device as dra_driver_prepare() describes it. */
cJSON *dra_device_health(struct dra_drivers *all, const cJSON *device);

/* --- calls; they block. claim: {namespace, name, uid} --- */
bool dra_driver_is_registered(struct dra_drivers *all, const char *driver, struct error **err);
/* Appends {driver, pool, device, shareID, requests: [...], cdi: [...]} to devices for each one that
 * the driver has prepared. */
bool dra_driver_prepare(struct dra_drivers *all, const char *driver, const cJSON *claim,
                        cJSON *devices, struct error **err);
bool dra_driver_unprepare(struct dra_drivers *all, const char *driver, const cJSON *claim,
                          struct error **err);
