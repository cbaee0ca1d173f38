/* A pod as the scheduler keeps it: what is its own, and references to what it shares with other
 * pods. Immutable and reference-counted. */
#pragma once
#include "scheduler/records/pod_template.h"

/* A PersistentVolumeClaim that one of the pod's volumes uses. */
struct pod_claim {
    char *key;        /* "namespace/name" */
    const char *name; /* the end of the key */
    bool ephemeral;
};

/* What only few pods need. */
struct pod_extras {
    struct pod_claim *claims;
    size_t claim_count;
    cJSON *disks;          /* spec.volumes, if one of them may be an inline disk */
    cJSON *conditions;     /* status.conditions of a pending pod */
    cJSON *claim_statuses; /* status.resourceClaimStatuses of a pending pod */
    char *text;            /* the whole object, for extenders */
};

struct pod_info {
    const struct pod_template *template;
    const struct label_set *labels;
    int32_t priority;
    int refs;
    bool terminating;
    bool preempted;                  /* it is terminating because a scheduler preempted it */
    bool finished;                   /* it has succeeded or failed, and holds no resources */
    int64_t started_micros;          /* INT64_MAX if it has not started */
    const struct pod_extras *extras; /* never NULL */
    const char *key, *ns, *name, *uid;
    const char *node_name, *nominated_node; /* "" when there is none */
    int64_t generation;
    uint64_t resource_version;
};

/* Which pods keep their whole text. */
enum pod_text { POD_TEXT_NONE, POD_TEXT_PENDING, POD_TEXT_ALL };

/* From a Pod in JSON. Fields that are missing or malformed count as absent. */
struct pod_info *pod_info_parse(const char *text, size_t len, enum pod_text keep);
struct pod_info *pod_info_ref(struct pod_info *p);
void pod_info_unref(struct pod_info *p);
void pod_info_cleanup(struct pod_info **p);
#define cleanup_pod __attribute__((cleanup(pod_info_cleanup)))

/* Do the plugins treat this pending pod like all others with its template? */
static inline bool pod_is_interchangeable(const struct pod_info *p)
{
    return !p->extras->claim_count && !p->extras->disks && !p->template->claims_devices &&
           !*p->nominated_node;
}
/* A new object with the pod's kind and identity, for Events and ownership checks. */
cJSON *pod_info_identity(const struct pod_info *p);
