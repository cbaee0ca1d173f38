/* The proxy-ssl annotations that nginx cannot vary by request. The relay makes the TLS connections
 * of an Ingress that has one of them; its settings then have "relay-tls". */
#pragma once
#include "common/ingress/ingress.h"

/* The relay's policy for one backend of such an Ingress: {"hostname": for SNI, "pairFile",
 * "protocols", "ciphers"}, with either "unverified": true, or "ca", "depth" and "hosts", the names
 * of which the certificate must have one. The caller frees it. */
cJSON *ingress_backend_tls(const struct ingress *i, const char *backend);
