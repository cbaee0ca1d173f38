/* Where a pod's shim listens: found again by who starts a container of the same pod, and by a new
 * containerd. */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include "common/base/error.h"

#define ADDRESS_SCHEME "unix://"

/* directory: for the sockets, or NULL for containerd's default. group: the pod. The caller frees
 * the result. */
char *address_of(const char *directory, const char *containerd, const char *namespace,
                 const char *group);
/* A listening socket; -1 without an error when a shim listens there. */
int address_listen(const char *address, struct error **err);
/* Removes its socket when no shim listens there. */
void address_clean(const char *address);
/* The file `address` of a bundle, for containerd. */
bool address_write(const char *bundle, const char *address, struct error **err);
