/* Validation of the containers' entries in a pod's status. */
#pragma once
#include "apiserver/schema/field_errors.h"

void check_container_statuses(const cJSON *pod, const cJSON *old, struct field_errors *e);
