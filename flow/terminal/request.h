/* `kubectl flow URL`: prints the path of a request. */
#pragma once
#include "flow/client/api.h"
#include "flow/terminal/options.h"

bool request_show_path(struct api *api, const struct options *options, struct error **err);
