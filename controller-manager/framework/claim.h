/* Which children belong to an owner: adoption of matching orphans, release of children that match
 * no more. */
#pragma once
#include "common/client/informer.h"
#include "common/api/selector.h"

struct claim {
    struct kube_client *client;
    const cJSON *owner;
    const char *owner_api_version, *owner_kind, *owner_resource;
    const char *child_api_version, *child_resource;
    const struct label_selector *selector;
    bool (*eligible)(const cJSON *child); /* only such are adopted or released; NULL: all */
    const char *finalizer; /* comes with adoption and goes with release; NULL: none */
    /* What a child must be beside having the labels; NULL: nothing. */
    bool (*belongs)(const cJSON *owner, const cJSON *child);
    /* The owner's own children that need not be returned; it must hold for whole groups of the
     * index. NULL: none. */
    bool (*ignored)(const cJSON *child);
};
/* Whether the owner may have this child. */
bool claim_matches(const struct claim *c, const cJSON *child);
/* Whether the selector matches a child without a controller. */
bool claim_has_orphans(const struct claim *c, struct informer *children);
/* Counts the owner's children a group at a time, for claims without `belongs`. `count` runs under
 * the informer's lock. False when a child must be adopted or released: call claim_children. */
bool claim_count(const struct claim *c, struct informer *children,
                 void (*count)(void *ctx, const cJSON *sample, size_t children), void *ctx);
/* Looks at the children known by the informer (index "controller", see index_controller) and
 * appends those that the owner has or could adopt. False when a child could not be adopted or
 * released; what was found is in out nonetheless. */
bool claim_children(const struct claim *c, struct informer *children, struct kube_object_list *out,
                    struct error **err);
/* The controller of a child, as the informer of such owners has it. NULL: it has none, one of
 * another kind, or one that is gone. */
struct kube_object *known_controller(struct informer *owners, const char *kind, const cJSON *child);

/* What a controller wrote and must see in its cache before it may count again.
 *
 * Counting with a stale cache would create what exists already. Writes carry the resource version
 * that the store gave them, so the cache is known to contain them when it has reached that version;
 * a deletion is known to be seen when the object is gone or marked. Thread-safe. */
struct expectations;
struct expectations *expectations_new(void);
void expectations_free(struct expectations *e);
void expectations_wrote(struct expectations *e, const char *key,
                        unsigned long long resource_version);
void expectations_deleted(struct expectations *e, const char *key, const char *object_key,
                          const char *uid);
/* The answer to a create was lost: expectations_met() asks the API for that path. */
void expectations_maybe_created(struct expectations *e, const char *key, struct kube_client *client,
                                const char *path);
/* The same for an object with a generated name: after delay_ms, expectations_met() reads a list
 * that would contain it. */
void expectations_maybe_generated(struct expectations *e, const char *key,
                                  struct kube_client *client, const char *list_path,
                                  int64_t delay_ms);
/* True when the cache shows all that was written for the key (or five minutes have passed:
 * something is odd, look again). */
bool expectations_met(struct expectations *e, const char *key, struct informer *cache);
void expectations_forget(struct expectations *e, const char *key);
