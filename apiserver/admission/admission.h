/* Admission: a write is first completed or changed, then judged, by one plug-in after the other,
 * before anything is stored.
 * https://kubernetes.io/docs/reference/access-authn-authz/admission-controllers/
 *
 * Built-in checks, webhooks and policies all are steps of the same chain (chain.c has their order):
 * each may have a part that changes the object and one that judges what came out of it. */
#pragma once
#include <cjson/cJSON.h>
#include <stdbool.h>
#include "apiserver/object/resource.h"
#include "apiserver/request/request.h"
#include "apiserver/storage/storage.h"
#include "common/base/error.h"

enum admission_operation {
    ADMISSION_CREATE = 1,
    ADMISSION_UPDATE = 2, /* patch and apply too */
    ADMISSION_DELETE = 4,
    ADMISSION_CONNECT = 8, /* exec, attach, portforward, proxy */
};

/* What somebody wants to write (Kubernetes' admission attributes). No string is NULL. */
struct admission_request {
    enum admission_operation operation;
    const struct resource *r;    /* as the client named it */
    const char *ns, *name, *sub; /* "" when absent: ns of what belongs to no namespace, name while
                                  * the server has not chosen it */
    const struct schema_type
        *type;        /* of object and old: a Pod, a Binding, a Scale, PodExecOptions, ... */
    cJSON *object;    /* NULL on delete; changed in place, so that it stays where it is */
    const cJSON *old; /* NULL on create and connect */
    const char *verb; /* as it was authorized; NULL if the server itself writes */
    bool dry_run;
    const struct api_user *user;
    struct storage *storage;

    /* For who changes the object as somebody outside told him to: all that came before looks at it
     * once more. */
    bool changed;
    bool again;                    /* that second time */
    struct webhook_rounds *rounds; /* what webhooks remember from the first time */
    cJSON *reinvoked; /* names of the policies' invocations that want a second time, or NULL */

    char *object_name;   /* a new object's; name points to it */
    bool name_is_late;   /* the request had none: it was generated, or a mutating step chose it */
    bool is_charged;     /* quotas have counted it, so a repeated validation does not */
    struct stored *home; /* the namespace, once somebody has looked at it; held */
    cJSON *options;      /* once somebody has asked for them */
    cJSON *(*make_options)(void *ctx, enum admission_operation operation);
    void (*complete_user)(void *ctx); /* adds what only webhooks and policies see; may be NULL */
    void (*warn)(void *ctx, const char *text);
    void (*annotate)(void *ctx, const char *key, const char *value); /* for the audit log */
    int64_t (*deadline_ms)(void *ctx); /* monotonic: when the client must have his answer */
    void *ctx;                         /* of these */
};
void admission_clear(struct admission_request *a);
#define cleanup_admission __attribute__((cleanup(admission_clear)))

/* --- the two passes (chain.c); false with the error that the client gets --- */
bool admission_mutate(struct admission_request *a, struct error **err);
/* When all else about the object is known to be good. */
bool admission_validate(struct admission_request *a, struct error **err);
/* Whether any mutating webhook or policy is configured. */
bool admission_has_mutators(void);
/* Both passes for a token or access review, which only webhooks see. */
bool admission_call_webhooks(struct admission_request *a, struct error **err);

/* --- for plug-ins --- */
/* Is it one of these, joined by commas? "pods", "pods/status", "leases.coordination.k8s.io". A star
 * stands for any resource; after a slash, for any subresource or none. */
bool admission_concerns(const struct admission_request *a, const char *resources);
/* The namespace of what is written; borrowed. NULL: it belongs to none, or there is no such
 * namespace. */
const struct stored *admission_home(struct admission_request *a);
/* The same for a namespaced object; NULL comes with an error, such as 404. */
const struct stored *admission_require_home(struct admission_request *a, struct error **err);
cJSON *admission_parse_home(struct admission_request *a, struct error **err); /* a new tree */
/* CreateOptions, UpdateOptions or DeleteOptions as they were given; borrowed. NULL on connect. */
const cJSON *admission_options(struct admission_request *a);
/* The object's name, or what its name will begin with. */
const char *admission_object_name(const struct admission_request *a);
void admission_warn(const struct admission_request *a, const char *text);
/* 403 'pods "x" is forbidden: <why>'; returns false. */
bool admission_refuse(const struct admission_request *a, const char *why, struct error **err);
/* Calls fn with each object of a namespace (all, of a cluster-scoped resource) as the watch cache
 * has it, until it returns false; returns whether it went through. */
bool admission_each(struct storage *storage, const char *group, const char *plural, const char *ns,
                    bool (*fn)(void *ctx, const cJSON *object), void *ctx);

/* --- what others than the chain need of plug-ins --- */
/* NamespaceLifecycle once more, as the store has the namespace now: it changed since
 * admission_mutate(). */
bool namespace_lifecycle_recheck(struct admission_request *a, struct error **err);
/* Returns a new, active Namespace that is ready to be stored. */
cJSON *namespace_new(const char *name);
/* Makes the classes that every cluster has. */
bool priority_bootstrap(struct storage *storage, struct error **err);
