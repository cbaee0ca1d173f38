/* A worker's certificates, which it gets from the API by certificate signing requests. The kubelet
 * requests and rotates its own; skiff requests kube-proxy's with the kubelet's credentials. */
#pragma once
#include "skiff/machine/machine.h"

/* Requests kube-proxy's certificate if it is missing or due, or in any case, and takes over a
 * renewed certificate of the CA. */
bool worker_credentials_ensure(const struct machine *machine, bool renew, struct error **err);
/* Replaces the kubelet's client certificate and deletes its serving certificate. The kubelet must
 * be restarted afterwards. */
bool worker_credentials_renew_kubelet(const struct machine *machine, struct error **err);
