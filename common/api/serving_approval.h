/* Kubernetes leaves the approval of a kubelet's serving certificate to people or their programs.
 * Skiff approves it itself, unless the Node has this label. */
#pragma once

#define MANUAL_SERVING_APPROVAL_LABEL "skiff.dev/manual-serving-approval"
