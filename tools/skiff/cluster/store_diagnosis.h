/* Finds out why a control plane's store does not work. The errors are problems of problems.h. */
#pragma once
#include "tools/skiff/machine/machine.h"

enum store_condition {
    STORE_WORKS,
    STORE_IS_STOPPED, /* its service does not run, and nothing else is known */
    STORE_HAS_PROBLEM,
};
/* For a machine whose setup has finished. `url` is that of its store. The error is set for
 * STORE_HAS_PROBLEM. */
enum store_condition store_diagnose(const struct machine *machine, const char *url,
                                    struct error **err);
/* Fails if the local member has learned that it was removed. It only reads a file. */
bool store_check_not_removed(const struct machine *machine, struct error **err);
/* Fails if the error from store_is_healthy() says that the member cannot write or is far behind. */
bool store_check_keeps_up(const struct error *health, const char *name, struct error **err);
