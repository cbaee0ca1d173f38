#include "apiserver/auth/revocation.h"
#include <semaphore.h>
#include "apiserver/backend/node_tunnels.h"
#include "apiserver/request/request.h"
#include "apiserver/storage/cacher.h"
#include "apiserver/storage/deferred.h"
#include "common/api/revocation_list.h"
#include "common/base/text.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"
#include "common/http/httpd_revocation.h"

static struct {
    struct storage *storage;
    struct cache *config_maps;

    struct cache_watcher watcher;
    sem_t changed;
    pthread_mutex_t mutex; /* guards the list */
    cJSON *list;
} self = {.mutex = PTHREAD_MUTEX_INITIALIZER};

static bool is_revoked(const char *user, const struct issuance *issuance)
{
    pthread_mutex_lock(&self.mutex);
    bool revoked = revocation_list_has(json_get(self.list, "data"), user, issuance);
    pthread_mutex_unlock(&self.mutex);
    return revoked;
}

bool revocation_denies_review(const cJSON *spec)
{
    struct issuance issuance;
    return revocation_read_extra(json_get(spec, "extra"), &issuance) &&
           is_revoked(json_str_or(spec, "user", ""), &issuance);
}

static void request_reload(struct cache_watcher *watcher)
{
    (void)watcher;
    sem_post(&self.changed);
}

static void on_event(struct cache_watcher *watcher, struct cache_event *event)
{
    if (same_text(event->object->name, REVOCATION_LIST_NAME) &&
        same_text(event->object->ns, "kube-system"))
        request_reload(watcher);
}

static void use_list(const struct stored *stored)
{
    cJSON *list = stored ? json_parse(stored->json, stored->len, NULL) : NULL;
    pthread_mutex_lock(&self.mutex);
    bool is_same = json_equal(list, self.list);
    cJSON_Delete(self.list);
    self.list = list;
    pthread_mutex_unlock(&self.mutex);
    if (is_same)
        return;
    httpd_revoke_clients(is_revoked);
    node_tunnels_close_all();
}

static void load_list(void)
{
    /* A reset of the cache has ended the watch. */
    uint64_t revision;
    cache_unwatch(self.config_maps, &self.watcher);
    self.watcher = (struct cache_watcher){.deliver = on_event, .reset = request_reload};
    tree_root_unref(cache_watch_list(self.config_maps, &self.watcher, &revision));
    if (!cache_readable(self.config_maps, "kube-system", REVOCATION_LIST_NAME, NULL))
        return;
    cleanup_stored struct stored *stored =
        cache_get(self.config_maps, "kube-system", REVOCATION_LIST_NAME);
    use_list(stored);
}

static bool load_list_from_store(struct error **err)
{
    struct error *why = NULL;
    cleanup_stored struct stored *stored = storage_get(
        self.storage, cache_resource(self.config_maps), "kube-system", REVOCATION_LIST_NAME, &why);
    bool ok = stored || why->code == 404;
    if (ok)
        use_list(stored);
    error_move(ok ? NULL : err, why);
    return ok;
}

static void *follow_changes(void *unused)
{
    enum { POLL_MS = 200 };
    for (; cache_is_loading(self.config_maps); time_sleep_ms(POLL_MS))
        load_list_from_store(NULL);
    load_list();
    for (;;)
        if (sem_wait(&self.changed) == 0)
            load_list();
    return unused;
}

bool revocation_start(struct storage *storage, struct error **err)
{
    const struct resource *resource = resource_find("", "v1", "configmaps");
    self.config_maps = resource ? storage_cache(storage, resource) : NULL;
    if (!self.config_maps)
        return true;
    sem_init(&self.changed, 0, 0);
    self.storage = storage;
    httpd_revoke_clients(is_revoked);
    if (!cache_is_loading(self.config_maps))
        load_list();
    else if (!load_list_from_store(err))
        return false;
    return thread_start_detached(follow_changes, NULL, err);
}
