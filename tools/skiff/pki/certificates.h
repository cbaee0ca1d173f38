/* The CAs, and the certificates and kubeconfigs that a control plane signs for itself. */
#pragma once
#include "tools/skiff/machine/machine.h"

#define ADMIN_USER  "kubernetes-admin"
#define ADMIN_GROUP "system:masters"

/* Creates the CAs and the service account key that `directory` lacks. */
bool certificates_create_cas(const char *directory, struct error **err);
/* Creates the key that encrypts Secrets, if there is none. */
bool certificates_create_encryption_key(struct error **err);
/* The files of `directory` that all control planes share, as a new map from name to content. */
cJSON *certificates_read_shared(const char *directory, struct error **err);
bool certificates_is_shared(const char *name);
bool certificates_write_shared(const cJSON *files, struct error **err);

/* Signs every certificate that is missing, near its expiry or lacks a name, or all of them, and
 * writes the kubeconfigs. Keys are kept, so a running program never sees half of a pair. */
bool certificates_ensure(const struct machine *machine, bool renew_all, struct error **err);
/* Replaces the apiserver's certificate for kubelets, and its key, if an earlier release put it into
 * ADMIN_GROUP. The cluster must have the binding kubeadm:cluster-admins by then. */
bool certificates_leave_admin_group(const struct machine *machine, struct error **err);
/* Whether less than a third of the configured validity is left at the time `now`. */
bool certificates_is_due(const struct machine *machine, const char *certificate, int64_t now);
/* Signs a client certificate with the cluster's CA. The caller frees it. */
char *certificates_sign_user(const char *user, const char *groups, const char *key, int64_t seconds,
                             struct error **err);
/* Returns the key in the file, which is created if it is missing. The caller frees it. */
char *certificates_key(const char *path, struct error **err);
/* Returns the paths of this machine's certificates as a new array. */
cJSON *certificates_list(const struct machine *machine);
/* Signs the API's certificate again if the `former` settings gave it a name that these do not. */
bool certificates_drop_names(const cJSON *former, const struct machine *machine,
                             struct error **err);
