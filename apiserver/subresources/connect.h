/* Admission of connections: exec, attach, portforward and proxy change no object; what is judged is
 * the options with which they are asked for. */
#pragma once
#include "apiserver/write/write.h"

/* path: that of a proxied request, else NULL. */
bool admit_connection(struct write *w, const char *path, struct error **err);
/* Sets the array `ports` in the options, if the query names any. An invalid one is a BadRequest. */
bool connect_add_ports(cJSON *options, const struct httpd_request *http, struct error **err);
