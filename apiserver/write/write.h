/* The write path, in Kubernetes' order: decode -> default -> mutating admission -> prepare ->
 * validate -> store.
 *
 * Each file takes one verb or one idea; all share `struct write`, the request as a handler sees
 * it. */
#pragma once
#include <cjson/cJSON.h>
#include <stdbool.h>
#include <stdint.h>
#include "apiserver/admission/admission.h"
#include "apiserver/kinds/allocator.h"
#include "apiserver/kinds/handlers.h"
#include "apiserver/object/metadata.h"
#include "apiserver/object/resource.h"
#include "apiserver/request/request.h"
#include "apiserver/schema/decode.h"
#include "apiserver/schema/field_errors.h"
#include "apiserver/storage/storage.h"

/* --- write.c --- */
/* create, update, patch, delete, deletecollection of resources and subresources; also GET of every
 * subresource except "status" (scale, log, ...). Worker thread; straight-line code; answers before
 * it returns. Long-running ones (log, exec, attach, portforward, proxy) are called on a thread of
 * their own. The verb was checked against resource->verbs, the namespace and authorization too; the
 * body (httpd_body) was not looked at. */
void write_handle(struct api_request *req);
/* Of the subresource, if it has a kind of its own; else of the resource. */
const struct schema_type *write_body_type(const struct write *w);
/* The body against a type; refuses content types that we don't read. NULL with an error. */
cJSON *write_decode(struct write *w, const struct schema_type *type, struct error **err);
/* A YAML (or JSON) document that is an object; 400 otherwise. */
cJSON *write_parse_yaml(const char *body, size_t len, struct buf *duplicates, struct error **err);
/* Judges keys that came twice (yaml_to_json_noting) by the request's field validation: refused,
 * with `before` in front of it, warned of, or ignored. */
bool write_judge_yaml(struct write *w, const struct buf *duplicates, const char *before,
                      struct error **err);
/* Who writes, for managedFields. */
struct field_manager;
#define MANAGER_BUFFER 400
bool write_manager(struct write *w, struct field_manager *out, char buffer[MANAGER_BUFFER],
                   struct error **err);
/* 422 about the request's own options, if there are errors; true otherwise. */
bool write_check_options(const struct write *w, const struct field_errors *errors,
                         struct error **err);
/* 422 with all that is wrong with it. The client of req is warned of what may stay wrong. */
bool write_validate(struct api_request *req, const struct resource *r, const cJSON *object,
                    const cJSON *old, const char *sub, struct error **err);
/* What a client would read if the object were stored in place of `old`, which may be NULL. */
cJSON *write_dry_run_view(const struct write *w, const cJSON *object, const cJSON *old,
                          struct error **err);
/* Answers with a stored object in the client's form. */
void write_reply_stored(struct write *w, int status, struct stored *s);
/* Status "Success" with 201. */
void write_reply_created(struct write *w);

/* --- meta.c --- */

/* The namespace of the body must be the one of the URL; sets it (or removes it from cluster-scoped
 * objects). */
bool meta_check_namespace(const struct write *w, cJSON *object, struct error **err);
bool meta_check_name(const struct write *w, const cJSON *object, struct error **err);
/* uid, creationTimestamp, generation; removes what the server alone sets. */
void meta_before_create(const struct write *w, cJSON *object);
/* Refuses a new object that has a resourceVersion. As in Kubernetes, it follows admission. */
bool meta_check_no_version(const struct write *w, const cJSON *object, struct error **err);
/* Removes what only the server sets in a new object. */
void meta_drop_server_fields(cJSON *object);
/* 409 if the object names another uid than the stored one has. `old` may be NULL. */
bool meta_check_uid(const struct write *w, const cJSON *object, const cJSON *old,
                    struct error **err);
/* Carries over what the server alone sets. Validation refuses another uid. */
void meta_before_update(cJSON *object, const cJSON *old);
/* Refuses a stale or missing resourceVersion. As in Kubernetes, it follows mutating admission. */
bool meta_check_version(const struct write *w, cJSON *object, const cJSON *old, struct error **err);
/* The generation after a change of what is wanted (all but metadata and status). */
void meta_bump_generation(const struct resource *r, cJSON *object, const cJSON *old);

/* --- create.c --- */
void write_create(struct write *w);
/* Creates `object` (taken). Answers. */
void write_create_object(struct write *w, cJSON *object);
enum create_result {
    CREATE_ANSWERED,
    CREATE_REFUSED, /* nothing was stored */
    CREATE_FAILED,  /* in the store, which may have taken the object */
};
/* The same, but the caller keeps the object and answers an error. `err` must not be NULL. */
enum create_result write_try_create(struct write *w, cJSON *object, struct error **err);

/* --- update.c --- */
void write_update(struct write *w);
void write_patch(struct write *w);
/* A subresource that shows the object as another kind (scale). Clients and admission see that
 * alone. */
struct object_view {
    cJSON *(*show)(const struct resource *r, const cJSON *object); /* a new document */
    void (*take)(const struct resource *r, cJSON *object, const cJSON *changed_view);
    /* What an applied view says of its object, as a new document of the object's kind. */
    cJSON *(*applied)(const struct write *w, const cJSON *view);
};
/* PATCH as server-side apply (apply.c). view may be NULL. */
void write_apply(struct write *w, const struct object_view *view);
bool write_is_apply(struct write *w);
/* May the user also create? A PUT or an apply that makes the object needs that right. */
bool write_may_create(struct write *w, struct error **err);
/* A change of the stored object: make() gives the whole new object in the client's form, from the
 * current one; it may be called more than once. NULL with an error stops. */
struct update {
    struct write *w;
    cJSON *(*make)(struct update *u, const cJSON *current, struct error **err);
    void *userdata;
    bool applies;                   /* make() sees to managedFields itself */
    bool is_shown_whole;            /* set for make(): a webhook or a policy may see its result */
    const char *sub;                /* how strategies and validation see it; "" for scale */
    const struct object_view *view; /* NULL: the object itself */
    struct storage_update u;        /* filled by update_run */
    cJSON *result; /* dry run: what would have been stored, in the client's form; caller frees */
    bool deleted;  /* the last finalizer went */
    cJSON *last;   /* of a deleted object; caller frees */
};
/* NULL with an error. Dry run: NULL without error, and u->result set. The same for a deleted
 * object, and u->last set. */
struct stored *update_run(struct update *u, struct error **err);
/* Answers with what update_run() gave. */
void update_reply(struct update *u, struct stored *s, const struct error *err);
void update_clear(struct update *u);
/* The patch in the request's body applied to `target` (of `type`), decoded; NULL with an error. */
cJSON *update_patched(const struct update *u, const struct schema_type *type, const cJSON *target,
                      struct error **err);

/* --- delete.c, delete_options.c, delete_decision.c --- */
void write_delete(struct write *w);
void write_delete_collection(struct write *w);

struct delete_options {
    bool has_grace;
    int64_t grace;
    char *uid, *resource_version; /* preconditions, or NULL */
    char *propagation;            /* or NULL */
    int orphan_dependents;        /* -1: not said */
    bool dry_run;
    bool is_unsafe; /* unsafe_delete.h */
};
void delete_options_clear(struct delete_options *o);
/* --enable-garbage-collector. Without a collector, nobody would remove its finalizers. */
extern bool delete_uses_gc_finalizers;
bool delete_options_from_query(const char *(*get)(void *ctx, const char *name), void *ctx,
                               struct delete_options *out, struct error **err);
bool delete_options_of_request(struct write *w, struct delete_options *out, struct error **err);
/* From a parsed DeleteOptions; NULL json: none. */
bool delete_options_from_json(const cJSON *body, struct delete_options *out, struct error **err);
enum delete_outcome {
    DELETE_NOW,
    DELETE_MARKED,  /* its grace period is 0: watches see it marked, and then it is deleted */
    DELETE_LATER,   /* it is marked, and stays */
    DELETE_PENDING, /* it is being deleted already and nothing changes */
    DELETE_FAILED,
};
/* Returns false with 409 if the object is not the one that the options name. */
bool delete_check_preconditions(const struct resource *r, const cJSON *object,
                                const struct delete_options *o, struct error **err);
/* Decides what deleting does to the object, and marks it. */
enum delete_outcome delete_decide(const struct resource *r, cJSON *object,
                                  const struct delete_options *o, struct error **err);

/* Deletes w->name. Its last state is given in *last (stored form, caller frees), also in a dry run.
 */
bool delete_object(struct write *w, const struct delete_options *o, enum delete_outcome *outcome,
                   cJSON **last, struct error **err);
/* Deletes resource.companion after the object has gone. A failure is only logged. */
void delete_companion(const struct write *w);

/* --- admission.c: a write as admission/ sees it --- */
/* type: of object, where it is another than the resource's own; or NULL. Borrows all; *out is
 * cleared by the caller (admission_clear). */
void write_admission(struct write *w, enum admission_operation operation,
                     const struct schema_type *type, cJSON *object, const cJSON *old,
                     struct admission_request *out);
/* Both passes, for what is no object that is stored (a binding, an eviction, options to connect).
 */
bool write_admit(struct write *w, enum admission_operation operation,
                 const struct schema_type *type, cJSON *object, struct error **err);
/* What people are likely to regret; old is NULL on create. */
void write_warn(const struct write *w, const cJSON *object, const cJSON *old);
