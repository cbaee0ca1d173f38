/* Encryption at rest: the store's values in Kubernetes' formats, by an EncryptionConfiguration.
 * Resources are named as there: "secrets", "deployments.apps". Any thread. */
#pragma once
#include "apiserver/encryption/ciphers.h"
#include "common/base/buf.h"

/* Once, before the storage starts; without it values stay plain. reload: follow the file's changes.
 */
bool encryption_start(const char *config_file, bool reload, struct error **err);

/* Makes *value what is written under the store's key. Never waits. */
bool encryption_seal(const char *resource, const char *key, struct buf *value, struct error **err);

/* Makes *value plain. Waits for a KMS plugin when it meets one of its keys for the first time, and,
 * with `insist`, also for one that the plugin has failed to give before. */
enum opened encryption_open(const char *resource, const char *key, struct buf *value, bool insist,
                            struct error **err);

/* Appends the metric of common/api/encryption_metric.h. */
void encryption_write_metrics(struct buf *out);

enum kms_health { KMS_UNUSED, KMS_HEALTHY, KMS_FAILING };
/* How the KMS plugins answered when they were last asked. A configuration that is reloaded may gain
 * a plugin at any time, so it is never KMS_UNUSED. Never waits. */
enum kms_health encryption_kms_health(void);
