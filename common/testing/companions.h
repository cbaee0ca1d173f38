/* Flags for the programs that run beside the apiserver of a control plane for tests. */
#pragma once

#define TEST_CONTROLLER_FLAGS "--leader-elect=false", "--secure-port=0"
/* With simulated nodes. A connection to a load balancer's address stays on the machine. */
#define TEST_LOAD_BALANCER_FLAG "--load-balancer-ip-range=127.17.0.0/16"
#define TEST_NODE_FLAGS         "--shared-watch", "--loopback", "--for-tests"
