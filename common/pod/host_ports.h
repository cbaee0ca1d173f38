/* Ports of the host that two pods both ask for. The scheduler keeps such pods apart, but not those
 * that name their node themselves. */
#pragma once
#include <cjson/cJSON.h>
#include <stdbool.h>

bool host_ports_conflict(const cJSON *pod, const cJSON *other);
bool pod_has_host_ports(const cJSON *pod);
