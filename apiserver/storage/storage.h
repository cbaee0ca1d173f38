/* Where objects live: etcd's v3 API below (etcd-lite or etcd itself), a watch cache above.
 *
 * Reads are answered from the cache; a consistent read first asks the store for its revision and
 * waits until the cache has reached it (many readers share one question). Writes are transactions
 * on the store; they return the object as stored. Blocking calls: worker threads only. */
#pragma once
#include <cjson/cJSON.h>
#include <stdbool.h>
#include <stdint.h>
#include "apiserver/storage/stored.h"
#include "common/base/error.h"

struct resource;
struct storage;

/* Keys that must be taken or given up together with an object (a Service's IPAddresses and node
 * ports): in the same store transaction, so that none is ever handed out twice or leaked, whatever
 * crashes. */
struct storage_claim {
    char *key;     /* under /registry/, e.g. "ipaddresses/10.96.0.10" */
    bool release;  /* false: must not exist yet, is made; true: is deleted */
    cJSON *object; /* what is stored there; NULL: the key of the object that it belongs to */
};

/* Blocks until the caches have everything that the store held when this was called. */
bool storage_catch_up(struct storage *s, struct error **err);
/* Consistent read. NULL and 404 NotFound (with Kubernetes' message and details) when absent. */
struct stored *storage_get(struct storage *s, const struct resource *r, const char *ns,
                           const char *name, struct error **err);
/* What the cache has, without a word to the store (another apiserver's last milliseconds may be
 * missing); a consistent read when it has nothing. */
struct stored *storage_seen(struct storage *s, const struct resource *r, const char *ns,
                            const char *name, struct error **err);
/* Whether the cache lacks the object, although it has seen what this apiserver created. Only a
 * hint: another apiserver may just have created it. */
bool storage_seems_absent(struct storage *s, const struct resource *r, const char *ns,
                          const char *name);
/* 409 AlreadyExists when present; 409 Conflict with reason "ClaimTaken" when a claim is taken, or
 * with reason "WitnessChanged" when `witness` (an object that this one depends on; may be NULL) is
 * no longer what was seen: the store looks at it in the same transaction. Nothing was written then.
 * Takes no ownership. The object's metadata.resourceVersion is ignored. */
struct stored *storage_create(struct storage *s, const struct resource *r, const cJSON *object,
                              const struct stored *witness, const struct storage_claim *claims,
                              int claim_count, struct error **err);
/* Reads, lets `change` make the new object, writes if nobody wrote in between, else again
 * (Kubernetes' GuaranteedUpdate). change: returns the new object (owned by storage afterwards), or
 * NULL with an error to stop, or NULL without an error when nothing changes. current is a private
 * copy that it may consume parts of but not free. It may be called several times. */
struct json_fields;
struct storage_update {
    cJSON *(*change)(void *userdata, cJSON *current, const struct stored *stored,
                     struct error **err);
    void *userdata;
    /* NULL, or which parts of `current` stay text (json_fields.h). It must leave out nothing. */
    const struct json_fields *fields;
    struct stored *known; /* NULL, or a state to start from, which the cache may not have yet */
    bool is_side_effect;  /* of a request for another object, as a quota's usage is (scope.h) */
    /* Set by change() in each call if needed; owned by the caller. */
    struct storage_claim *claims;
    int claim_count;
    bool delete_instead; /* set by change(): delete the object rather than write it (the last
                            finalizer went) */
};
struct stored *storage_update(struct storage *s, const struct resource *r, const char *ns,
                              const char *name, struct storage_update *u, struct error **err);
/* Deletes an object only if its stored value cannot be decrypted or decoded; 409 otherwise. */
bool storage_delete_unreadable(struct storage *s, const struct resource *r, const char *ns,
                               const char *name, bool dry_run, struct error **err);
/* Deletes if uid and revision match (NULL / 0: any). Claims are released in the same transaction.
 * Returns the last state. */
struct stored *storage_delete(struct storage *s, const struct resource *r, const char *ns,
                              const char *name, const char *uid, uint64_t revision,
                              const struct storage_claim *claims, int claim_count,
                              struct error **err);
/* A snapshot of a collection at one revision (consistent). items: references, caller unrefs each
 * and frees the array. ns NULL: all. */
bool storage_list(struct storage *s, const struct resource *r, const char *ns,
                  struct stored ***items, size_t *count, uint64_t *revision, struct error **err);
/* The same for a collection that may be large: the items may lack their text (packed.h), and it
 * fails with 429 while the cache is loading. */
bool storage_list_packed(struct storage *s, const struct resource *r, const char *ns,
                         struct stored ***items, size_t *count, uint64_t *revision,
                         struct error **err);

/* --- start and stop --- */
struct storage_options {
    const char *servers;                        /* --etcd-servers */
    const char *ca_file, *cert_file, *key_file; /* or NULL */
    int64_t compaction_interval_ms;             /* 0: never; Kubernetes: 5 minutes */
    bool loads_all_first;                       /* defer no cache */
    int64_t event_ttl_seconds;  /* for resources that expire; 0: as their descriptors say */
    int64_t request_timeout_ms; /* how long a request may wait for the store; 0: 15 s, which is the
                                   most */
};
/* Starts the threads. All built-in resources (resource_all) are cached. The objects are there once
 * storage_wait_ready says so. */
struct storage *storage_start(const struct storage_options *o, struct error **err);
/* Waits for the first load (but see deferred.h), as long as the store cannot be reached; false when
 * timeout_ms (-1: none) is over. */
bool storage_wait_ready(struct storage *s, int64_t timeout_ms);
/* Does the store answer? Asks it (worker threads). */
bool storage_healthy(struct storage *s, struct error **err);
void storage_stop(struct storage *s);

/* The cache of a custom resource's objects, held until the caller releases it. If there is none
 * yet, blocks until its objects are there, unless may_defer leaves them to a later call of
 * storage_load_deferred(). One call at a time for a resource. */
struct cache *storage_add_cache(struct storage *s, const struct resource *r, bool may_defer,
                                struct error **err);
void cache_release(struct cache *c); /* may be NULL */

/* A key with a time to live, beside the objects (the addresses of living apiservers). Made or
 * replaced. key is below /registry/. `used_lease` may be NULL. */
bool storage_put_ttl(struct storage *s, const char *key, const char *value, int64_t ttl_seconds,
                     uint64_t *used_lease, struct error **err);
/* Gives that lease its whole time again, which writes nothing to the store's disk. False if the
 * lease is gone or was granted for another time; the key must then be put again. */
bool storage_renew_ttl(struct storage *s, uint64_t lease, int64_t ttl_seconds);
/* The last parts of the keys below a prefix ("masterleases/"); an array ended by NULL, the caller
 * frees it and each. */
char **storage_keys(struct storage *s, const char *prefix, struct error **err);
