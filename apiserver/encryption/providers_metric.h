/* Describes an encryption configuration without its keys, so that `skiff upgrade` can compare those
 * of several apiservers. */
#pragma once
#include "apiserver/encryption/config.h"

/* Appends the metric in Prometheus' text format. config is NULL if nothing is encrypted. */
void providers_metric_write(const struct encryption_config *config, struct buf *out);
