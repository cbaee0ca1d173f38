/* Starting the store of a control plane for tests from a snapshot. */
#pragma once
#include "etcd-lite/member/cluster.h"

/* Restores the file that SKIFF_ENVTEST_SNAPSHOT names, if it is set and the member has no data yet.
 */
bool test_snapshot_restore(const struct cluster_options *options, struct error **err);
