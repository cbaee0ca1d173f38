/* A client that acts as a ServiceAccount, with tokens that another client requests. */
#pragma once
#include "common/client/kube_client.h"

/* `issuer` must be allowed to create the ServiceAccount and its tokens, and must outlive the new
 * client. Nothing is requested before the first use, and a token that the server refuses is
 * replaced. One call at a time for an issuer. Free the client with kube_client_free(). */
struct kube_client *kube_client_for_account(struct kube_client *issuer, const char *namespace,
                                            const char *name, struct error **err);
/* Creates a ServiceAccount. It is no error if it exists. */
bool kube_create_account(struct kube_client *c, const char *namespace, const char *name,
                         struct error **err);
