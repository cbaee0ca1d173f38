/* The sockets of a pod, which `kubectl flow` compares with its probes and Services. */
#pragma once
#include "common/http/httpd.h"
#include "kubelet/kubelet.h"

/* Answers /podSockets/NAMESPACE/POD, of which `key` is the last two parts, with
 *   {"listening": [{"protocol": "TCP", "address": "0.0.0.0", "port": 80}], "connecting": [...]}
 * "connecting" has the peers that have left a TCP handshake unanswered. "connected" has the
 * distinct peers of established or recently closed TCP connections whose local port is not a
 * listening one. "rejected" is described in rejected.h. The answer is {} where the sockets are not
 * known or not the pod's alone. May block. */
void sockets_serve(struct kubelet *k, struct httpd_request *request, const char *key);
