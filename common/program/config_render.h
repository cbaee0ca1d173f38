/* The reverse of config_fields_load(), for the page /configz. */
#pragma once
#include "common/program/config_fields.h"

/* Sets each field that has a flag to the flag's value, and sets featureGates. */
void config_render(cJSON *config, const struct config_field *fields, const struct flag *flags);
