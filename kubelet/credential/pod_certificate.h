/* The keys and certificates of the projected volume source podCertificate (KEP-4317). They are kept
 * in memory only, so a restarted kubelet requests new ones. Calls for one pod must not overlap. */
#pragma once
#include "common/pod/kubelet_api.h"

bool pod_has_certificates(const cJSON *pod);

struct certificate_progress {
    bool answered;    /* a signer's answer has arrived, so the volumes should be set up again */
    int64_t delay_ms; /* until the next call has something to do; 0: never */
};
/* Creates the PodCertificateRequests that are due and reads the answers to those that are pending.
 * `node` is this node's object, and now_ms the wall clock. */
struct certificate_progress pod_certificates_sync(const struct kubelet_api *api, const cJSON *pod,
                                                  const cJSON *node, int64_t now_ms);

/* Both are PEM, and valid until the pod's next sync. */
struct pod_credential {
    const char *key, *chain;
};
/* The newest credential for the source with this index in a volume. The error says why there is
 * none yet. */
bool pod_certificate_get(const cJSON *pod, const char *volume, int index,
                         struct pod_credential *out, struct error **err);

/* Erases the keys of a pod. */
void pod_certificates_forget(const char *uid);
