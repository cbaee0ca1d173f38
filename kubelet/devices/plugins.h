/* The device plugins of this node: their registration, their devices, and calls to them.
 * Thread-safe; calls to plugins block. Device IDs are passed as JSON arrays of strings. */
#pragma once
#include <cjson/cJSON.h>
#include <stdbool.h>
#include "common/base/error.h"
#include "kubelet/csi/registration.pb-c.h"

struct device_plugins;
/* changed is called, on any thread, when a plugin's devices have changed. */
struct device_plugins *device_plugins_new(const char *root_dir, void (*changed)(void *userdata),
                                          void *userdata);
/* Removes the plugins' sockets, which tells them to register again, and serves kubelet.sock. */
bool device_plugins_start(struct device_plugins *all, struct error **err);

/* For a plugin that registers through this socket in plugins_registry instead. */
bool device_plugins_register(struct device_plugins *all, const Pluginregistration__PluginInfo *info,
                             const char *socket, struct error **err);
/* Whether the plugin of that socket is still connected. */
bool device_plugins_have_socket(struct device_plugins *all, const char *socket);
/* Disconnects the plugins whose socket in plugins_registry is gone. */
void device_plugins_drop_absent(struct device_plugins *all);

/* Whether a plugin has ever registered this resource on this node. */
bool device_plugins_own(struct device_plugins *all, const char *resource);
/* {resource: IDs of its healthy devices}; the caller's. */
cJSON *device_plugins_healthy(struct device_plugins *all);
/* "Healthy" or "Unhealthy"; "Unknown" while the device's plugin is not connected. */
const char *device_plugins_health(struct device_plugins *all, const char *resource, const char *id);
/* {ID: numbers of its NUMA nodes} for the devices that have any; the caller's, or NULL. */
cJSON *device_plugins_topology(struct device_plugins *all, const char *resource);
/* Adds the resources to the capacity and allocatable of a NodeStatus. */
void device_plugins_report(struct device_plugins *all, cJSON *status);

/* The IDs that the plugin would choose; the caller's. NULL if it has no preference. */
cJSON *device_plugin_prefer(struct device_plugins *all, const char *resource,
                            const cJSON *available, const cJSON *required, int count);
/* What a container needs to use these devices; the caller's:
 * {ids, preStart, envs: {}, annotations: {}, cdi: [], mounts: [{host, container, readOnly}],
 * devices: [{host, container, permissions}]}. */
cJSON *device_plugin_allocate(struct device_plugins *all, const char *resource, const cJSON *ids,
                              struct error **err);
bool device_plugin_pre_start(struct device_plugins *all, const char *resource, const cJSON *ids,
                             struct error **err);
