/* The proxy-ssl annotations that nginx cannot vary by request. The relay makes the TLS connections
 * of an Ingress that has one of them. */
#pragma once
#include "common/ingress/ingress.h"

/* Sets "relay-tls" in the settings if they need the relay. Closes them if they cannot be met. */
void ingress_check_backend_tls(struct ingress_settings *s);
/* The relay's policy for one backend of such an Ingress: {"hostname": for SNI, "pairFile",
 * "protocols", "ciphers"}, with either "unverified": true, or "ca", "depth" and "hosts", the names
 * of which the certificate must have one. The caller frees it. */
cJSON *ingress_backend_tls(const struct ingress *i, const char *backend);
