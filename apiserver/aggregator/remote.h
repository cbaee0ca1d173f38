/* The APIServices that name a Service, and what is known of their servers. */
#pragma once
#include <pthread.h>
#include <stdatomic.h>
#include "apiserver/backend/backend.h"

/* What a server has said of its group version, as JSON text. */
enum remote_document {
    REMOTE_RESOURCES,  /* the array `resources` of aggregated discovery */
    REMOTE_OPENAPI_V2, /* {paths, definitions} */
    REMOTE_OPENAPI_V3, /* the whole document */
    REMOTE_DOCUMENTS,
};

/* One spec of one APIService: a changed spec makes a new one. */
struct remote_api {
    atomic_int holders;
    cJSON *object;
    const char *name, *group, *version; /* within object */
    int64_t group_priority, version_priority;
    struct backend backend;
    struct backend probe; /* does not verify the server: only for the condition Available */
    struct storage *storage;
    atomic_bool answers;        /* when this apiserver last asked */
    atomic_bool said_available; /* by the object's status, which any apiserver may have written */

    pthread_mutex_t mutex; /* guards what follows */
    pthread_cond_t wake;
    bool retired, check_now;
    char *documents[REMOTE_DOCUMENTS];
};

/* object: an APIService, taken. Held by the caller. */
struct remote_api *remote_new(cJSON *object, const struct api_config *config,
                              struct storage *storage);
struct remote_api *remote_hold(struct remote_api *r);
void remote_cleanup(struct remote_api **r); /* releases; *r may be NULL */
#define cleanup_remote __attribute__((cleanup(remote_cleanup)))

/* "https://10.96.0.7:443"; the caller frees it. May wait for the store. */
char *remote_server(const struct remote_api *r, struct error **err);
/* A copy for the caller; NULL when the server has given none. */
char *remote_document(struct remote_api *r, enum remote_document which);
/* Takes text. True when it differs from what was there. */
bool remote_set_document(struct remote_api *r, enum remote_document which, char *text);

/* In the order of discovery, each held. */
struct remotes {
    struct remote_api **items;
    size_t count;
};
struct remotes remotes_all(void);
void remotes_release(struct remotes *all);
#define cleanup_remotes __attribute__((cleanup(remotes_release)))
void remotes_replace(struct remotes all); /* taken; in any order */
/* Who serves "/apis/<group>/<version>" and what lies below it, held; NULL: this server. */
struct remote_api *remote_find(const char *path);
struct remote_api *remote_find_version(const char *group, const char *version); /* likewise */
/* Is this path of a built-in version that must not be served? Beside a metrics server that has only
 * v1beta1, the built-in v1 would give newer clients other numbers than older ones. */
bool remote_displaces(const char *path);
