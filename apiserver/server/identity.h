/* The Lease in kube-system by which clients find the running apiservers.
 * https://kubernetes.io/docs/concepts/architecture/leases/#api-server-identity */
#pragma once
#include "apiserver/storage/storage.h"

/* Call it every few seconds, from one thread at a time. Renews this server's Lease when that is
 * due, and deletes those that have expired. A failure is logged, and repeated by the next call. */
void identity_keep(struct storage *storage);
