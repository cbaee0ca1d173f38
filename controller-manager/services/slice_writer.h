/* Brings the EndpointSlices of one Service to what is wanted: for both controllers that write them.
 */
#pragma once
#include <cjson/cJSON.h>
#include <stdbool.h>
#include "common/client/informer.h"
#include "controller-manager/framework/claim.h"
#include "controller-manager/framework/controller.h"
#include "controller-manager/framework/objects.h"
#include "controller-manager/services/slices.h"

#define SLICE_SERVICE_LABEL "kubernetes.io/service-name"
#define SLICE_MANAGER_LABEL "endpointslice.kubernetes.io/managed-by"
#define HEADLESS_LABEL      "service.kubernetes.io/headless"

struct slice_writer {
    struct kube_client *client;
    struct expectations *expectations;
    const char *key; /* of what is reconciled, for the expectations */
    const char *ns, *service;
    const cJSON *owner;  /* the ownerReference */
    const cJSON *labels; /* all of them */
    /* All of them, for mirrored slices; NULL for the others, which keep theirs. */
    const cJSON *mirrored_annotations;
    bool
        is_owner_deleted; /* then nothing is created, which would race with the garbage collector */
    const char *trigger;  /* text of the annotation, or NULL */
    const char *family;   /* "IPv4", "IPv6" */
    uint64_t mark;        /* follows the writes: see service_changes.h */
};
/* slices: the existing ones, of any family. Frees the wanted endpoints, but not their ports. */
bool slices_write(struct slice_writer *w, const struct kube_object_list *slices,
                  struct slice_endpoint *wanted, size_t count, struct error **err);
/* As in Kubernetes, a change of annotations, finalizers or owners waits for the next sync. */
bool slice_edit_starts_sync(const cJSON *old, const cJSON *slice);
/* Does it now belong to another Service or controller? */
bool slice_is_relabelled(const cJSON *old, const cJSON *slice);
/* Records that the Service has lost this slice in a way that Kubernetes does not recover from. */
void slice_report_replacement(struct recorder *recorder, const cJSON *service, const cJSON *slice);
bool slice_is_owned(const struct slice_writer *w, const cJSON *slice);
bool slice_delete(struct slice_writer *w, const cJSON *slice, struct error **err);
/* The slices that slices_write() would leave alone, apart from their hints. `wanted` has no hints
 * yet. The caller frees the items. */
struct json_list slices_unchanged(const struct slice_writer *w,
                                  const struct kube_object_list *slices,
                                  const struct slice_endpoint *wanted, size_t count);
