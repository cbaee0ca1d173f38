/* The fields as, as-uid, as-groups and as-user-extra of a kubeconfig's user. */
#pragma once
#include "common/json/json.h"

/* Appends their Impersonate-* headers, as http_add_header() does. */
bool impersonation_add_headers(const cJSON *user, struct buf *headers, struct error **err);
