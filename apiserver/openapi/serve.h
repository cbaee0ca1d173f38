/* Discovery and OpenAPI. On an I/O thread: they never block. True when the path was theirs and was
 * answered. */
#pragma once
#include "apiserver/request/request.h"

bool discovery_serve(struct api_request *req);
bool openapi_serve(struct api_request *req);
