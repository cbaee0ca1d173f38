/* The metric by which an apiserver shows how it encrypts. Each resource or wildcard of its
 * EncryptionConfiguration has a line for each provider, in the order of the file:
 *     skiff_encryption_provider{resource="secrets",provider="HASH"} 1 */
#pragma once

#define ENCRYPTION_METRIC "skiff_encryption_provider"
/* This line is there even if nothing is encrypted. */
#define ENCRYPTION_METRIC_TYPE     "# TYPE " ENCRYPTION_METRIC " gauge\n"
#define ENCRYPTION_METRIC_IDENTITY "identity"
