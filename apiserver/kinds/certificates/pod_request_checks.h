/* The keys and certificates in a PodCertificateRequest. */
#pragma once
#include "apiserver/schema/field_errors.h"

/* The key has a supported type and size, and the requester holds its private key. */
void pod_request_check_key(const cJSON *spec, struct field_errors *e);
/* The status of a request that is being issued: its certificate is for the requested key, and its
 * times agree with the certificate and with the clock. */
void pod_request_check_issued(const cJSON *request, struct field_errors *e);
