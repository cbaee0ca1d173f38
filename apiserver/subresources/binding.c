/* pods/binding: a scheduler gives a pod to a node. The Binding passes admission, and its
 * annotations and labels are copied to the pod in the same write that sets spec.nodeName. That
 * write skips the pod's own admission, so it may not change the annotations that are fixed. */
#include <pthread.h>
#include <string.h>
#include "apiserver/admission/admission.h"
#include "apiserver/schema/members.h"
#include "apiserver/schema/schema.h"
#include "apiserver/write/write.h"
#include "apiserver/validation/pod_annotations.h"
#include "common/api/conditions.h"
#include "common/json/json.h"
#include "common/json/json_fields.h"
#include "common/base/mem.h"
#include "common/program/features.h"
#include "common/base/names.h"

static const struct resource *pod_resource(void)
{
    return resource_find("", "v1", "pods");
}

/* A binding changes little of a pod, so its large parts are copied as text. */
static struct json_fields pod_fields;
static pthread_once_t pod_fields_once = PTHREAD_ONCE_INIT;

static void choose_pod_fields(void)
{
    json_fields_add(&pod_fields, "* =metadata.managedFields =metadata.ownerReferences =spec.containers "
                                 "=spec.initContainers =spec.volumes =spec.tolerations =spec.affinity "
                                 "=spec.securityContext =spec.topologySpreadConstraints");
}

struct bind {
    const cJSON *binding;
    const char *node, *name;
    bool dry_run;
};

static bool refuse(const struct bind *b, struct error **err, char *why_taken)
{
    error_set(err, 409, "Conflict", "Operation cannot be fulfilled on pods/binding \"%s\": %s",
              b->name, why_taken);
    if (err && *err) {
        cleanup_json cJSON *details = cJSON_CreateObject();
        json_map_set_str(details, "name", b->name);
        json_map_set_str(details, "kind", "pods/binding");
        (*err)->details = json_text(details);
    }
    free(why_taken);
    return false;
}

static bool may_bind(const struct bind *b, const cJSON *pod, struct error **err)
{
    const char *uid = json_str_or(b->binding, "metadata.uid", ""),
               *own = json_str_or(pod, "metadata.uid", "");
    const char *node = json_str_or(pod, "spec.nodeName", "");
    if (*uid && strcmp(uid, own) != 0)
        return refuse(
            b, err,
            mem_printf("Precondition failed: UID in precondition: %s, UID in object meta: %s", uid,
                       own));
    if (meta_deleting(pod))
        return refuse(b, err,
                      mem_printf("pod %s is being deleted, cannot be assigned to a host", b->name));
    if (*node)
        return refuse(b, err,
                      mem_printf("pod %s is already assigned to node \"%s\"", b->name, node));
    if (cJSON_GetArraySize(json_path(pod, "spec.schedulingGates")))
        return refuse(b, err, mem_printf("pod %s has non-empty .spec.schedulingGates", b->name));
    return true;
}

static cJSON *bind_change(void *userdata, cJSON *current, const struct stored *stored,
                          struct error **err)
{
    (void)stored;
    struct bind *b = userdata;
    if (!may_bind(b, current, err))
        return NULL;
    cJSON *pod = json_dup(current);
    json_set_str(pod, "spec.nodeName", b->node);
    if (feature_enabled(FEATURE_ClearingNominatedNodeNameAfterBinding))
        json_remove(pod, "status.nominatedNodeName");
    static const char *const maps[] = {"metadata.annotations", "metadata.labels"};
    size_t copied = feature_enabled(FEATURE_PodTopologyLabelsAdmission) ? ARRAY_LEN(maps) : 1;
    for (size_t i = 0; i < copied; i++) {
        const cJSON *given = json_path(b->binding, maps[i]), *item;
        if (!given || !given->child)
            continue;
        cleanup_members struct members map = members_of(json_ensure_object(pod, maps[i]));
        cJSON_ArrayForEach(item, given)
            members_set(&map, item->string, json_dup(item));
    }
    cleanup_field_errors struct field_errors errors = {0};
    check_pod_annotations_kept(pod, current, &errors);
    if (!field_errors_check(&errors, "", "Pod", b->name, err)) {
        cJSON_Delete(pod);
        return NULL;
    }
    condition_set(conditions_ensure(pod), "PodScheduled", "True", NULL, NULL);
    json_remove(condition_of(pod, "PodScheduled"), "observedGeneration");
    return pod;
}

static bool check_binding(const cJSON *binding, const char *name, struct error **err)
{
    cleanup_field_errors struct field_errors errors = {0};
    const char *kind = json_str_or(binding, "target.kind", "");
    const struct field_path *target = PATH_ROOT("target");
    if (*kind && strcmp(kind, "Node") != 0)
        field_not_supported(&errors, PATH_CHILD(target, "kind"), kind, "Node,<empty>");
    if (!*json_str_or(binding, "target.name", ""))
        field_required(&errors, PATH_CHILD(target, "name"), "");
    else if (version_reached(37))
        check_name(json_str(binding, "target.name"), name_dns_subdomain, PATH_CHILD(target, "name"), &errors);
    return field_errors_check(&errors, "", "Binding", name, err);
}

void pod_bind(struct write *w)
{
    cleanup_error struct error *err = NULL;
    const struct schema_type *type = schema_find("", "v1", "Binding");
    cleanup_json cJSON *binding = write_decode(w, type, &err);
    const char *in_body = json_str_or(binding, "metadata.name", "");
    if (binding && *w->sub && *in_body && strcmp(in_body, w->name) != 0)
        api_error_bad_request(&err, "name in URL does not match name in Binding object");
    if (!binding || err || !meta_check_namespace(w, binding, &err) ||
        !write_admit(w, ADMISSION_CREATE, type, binding, &err)) {
        api_reply_error(w->req, err);
        return;
    }
    const char *name = *w->sub ? w->name : json_str_or(binding, "metadata.name", "");
    if (!check_binding(binding, name, &err)) {
        api_reply_error(w->req, err);
        return;
    }
    struct bind b = {.binding = binding, .name = name, .node = json_str(binding, "target.name")};
    if (w->dry_run) {
        cleanup_stored struct stored *s =
            storage_get(w->req->storage, pod_resource(), w->ns, name, &err);
        cleanup_json cJSON *pod = s ? json_parse(s->json, s->len, &err) : NULL;
        if (pod)
            may_bind(&b, pod, &err);
    } else {
        pthread_once(&pod_fields_once, choose_pod_fields);
        struct storage_update u = {.change = bind_change, .userdata = &b, .fields = &pod_fields};
        stored_unref(storage_update(w->req->storage, pod_resource(), w->ns, name, &u, &err));
    }
    if (err)
        api_reply_error(w->req, err);
    else
        write_reply_created(w);
}
