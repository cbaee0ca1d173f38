/* What a signed certificate takes from its request. As in Kubernetes, that is the public key, the
 * common attributes of the subject, and four types of subjectAltNames. An approver that uses Go's
 * parser sees no other names, so no others are signed. */
#pragma once
#include <gnutls/x509.h>
#include "common/base/buf.h"
#include "common/base/error.h"

/* Appends an unsigned certificate in DER, for x509_terms.draft. */
bool certificate_draft(gnutls_x509_crq_t request, struct buf *out, struct error **err);
