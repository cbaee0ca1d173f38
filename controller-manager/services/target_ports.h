/* The ports at which pods serve a Service. Pods that agree in their named ports share one list, so
 * the work does not grow with the product of pods and ports. */
#pragma once
#include <cjson/cJSON.h>
#include "common/base/strmap.h"

struct target_ports {
    const cJSON *service;
    bool omits_empty_name;
    struct strmap names; /* "name/protocol" of the Service's named target ports */
    struct strmap lists; /* the numbers that a pod has for those -> the array */
};
/* omits_empty_name: the form of Endpoints rather than that of EndpointSlices. */
struct target_ports target_ports_new(const cJSON *service, bool omits_empty_name);
void target_ports_clear(struct target_ports *t);
#define cleanup_target_ports __attribute__((cleanup(target_ports_clear)))

/* An array of EndpointPort, without the named ports that the pod lacks. `t` owns it. */
const cJSON *target_ports_of_pod(struct target_ports *t, const cJSON *pod);
