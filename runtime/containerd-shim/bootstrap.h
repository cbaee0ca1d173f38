/* How containerd starts a shim. From 2.3 it writes BootstrapParams to the standard input and reads
 * a BootstrapResult. Earlier releases pass flags and read the address as text. */
#pragma once
#include "common/base/buf.h"
#include "runtime/containerd-shim/messages.pb-c.h"

/* Appends the whole standard input; false if it cannot be read or is longer than 1 MiB. */
bool bootstrap_read_input(struct buf *input);
/* NULL unless the input is BootstrapParams; an earlier containerd writes the runtime's options
 * there. Free it with shim__bootstrap_params__free_unpacked(). */
Shim__BootstrapParams *bootstrap_parse(const void *input, size_t len);
/* Appends the BootstrapResult of a shim that listens at this address. */
void bootstrap_add_result(struct buf *out, const char *address);
