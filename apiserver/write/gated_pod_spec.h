/* The gates of a pod's spec that are about more than whether a field is set. The spec may be NULL.
 */
#pragma once
#include "apiserver/schema/field_errors.h"
#include "common/base/strmap.h"

/* Adds the names of those of these gates that the spec needs. */
void pod_spec_note_gates(const cJSON *spec, struct strmap *gates);
/* ImageVolume: removes image volumes and their mounts. */
void pod_spec_drop_image_volumes(cJSON *spec);
/* ContainerRestartRules: removes containers' restart policies, except those of sidecars. */
void pod_spec_drop_restart_policies(cJSON *spec);
/* ContainerStopSignals: removes each `lifecycle` that has nothing but a stop signal. */
void pod_spec_drop_stop_signals(cJSON *spec);
/* RestartAllContainersOnContainerExits: adds an error for each rule with that action. */
void pod_spec_refuse_restart_all(const cJSON *spec, const struct field_path *path,
                                 struct field_errors *errors);
