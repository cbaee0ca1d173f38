/* Users whom an authenticating proxy names in request headers.
 * https://kubernetes.io/docs/reference/access-authn-authz/authentication/#authenticating-proxy */
#pragma once
#include "apiserver/request/request.h"

/* The CA file of such proxies; NULL unless the flags also name a header for the user's name. */
const char *request_header_ca_file(const struct front_proxy *flags);
/* The UserInfo in the headers, which the caller frees. NULL if there is none, or if the client is
 * not an allowed proxy. */
cJSON *request_header_user(const struct api_request *req);
/* Could this header name a user? Such a header of a client is never passed on to another server. */
bool request_header_names_user(const struct api_request *req, const char *header);
