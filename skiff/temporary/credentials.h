/* The keys and certificates of a temporary control plane. */
#pragma once
#include "skiff/temporary/directory.h"

/* Writes the pairs ca and server (.crt and .key), sa.key, and three administrators' kubeconfigs for
 * this port of 127.0.0.1: kubeconfig, spared.kubeconfig and components.conf. */
bool temporary_credentials_write(const struct temporary_directory *directory, int port,
                                 struct error **err);
