/* The header with which a leader makes a write depend on its Lease: "REVISION NAME". The apiserver
 * refuses the write if the Lease with that name has changed its holder after that revision. */
#pragma once

#define LEASE_FENCE_HEADER    "Skiff-Lease"
#define LEASE_FENCE_NAMESPACE "kube-system"
