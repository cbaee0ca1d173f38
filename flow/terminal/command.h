/* `kubectl flow KIND/NAME`. */
#pragma once
#include "flow/client/api.h"
#include "flow/terminal/options.h"

/* Prints to standard output. With --watch it returns only on failure. */
bool command_show_object(struct api *api, const struct options *options, struct error **err);
