/* Follows APIServices: those that name a Service become the remotes to which requests are passed,
 * the others are kept in line with what this server serves. Admission looks up the kinds of
 * aggregated APIs in the remotes' discovery. */
#include <string.h>
#include "apiserver/admission/remote_kinds.h"
#include "apiserver/aggregator/aggregator.h"
#include "apiserver/aggregator/availability.h"
#include "apiserver/aggregator/local.h"
#include "apiserver/outbound/outbound.h"
#include "apiserver/backend/client_config.h"
#include "apiserver/storage/follower.h"
#include "common/program/component.h"
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"

enum { REMOTES_MAX = 256, LOOK_EVERY_MS = 1000, RESYNC_MS = 60000, REST_MS = 50 };

static struct {
    const struct api_config *config;
    struct storage *storage;
    struct cache_follower follower;
    sem_t wake;
} self;

/* Without these two nobody could take a wrong APIService back. */
static bool is_remote(const cJSON *apiservice)
{
    const char *group = json_str_or(apiservice, "spec.group", "");
    return json_path(apiservice, "spec.service") && *group &&
           strcmp(group, "apiregistration.k8s.io") != 0;
}

static struct remote_api *find_by_name(const struct remotes *all, const char *name)
{
    for (size_t i = 0; i < all->count; i++)
        if (!strcmp(all->items[i]->name, name))
            return all->items[i];
    return NULL;
}

/* Held; NULL when there is no thread for it. */
static struct remote_api *keep_or_renew(struct remote_api *before, const cJSON *apiservice)
{
    if (before && json_equal(json_get(before->object, "spec"), json_get(apiservice, "spec")) &&
        json_equal_at(before->object, apiservice, "metadata.uid"))
        return remote_hold(before);
    cleanup_remote struct remote_api *r =
        remote_new(json_dup(apiservice), self.config, self.storage);
    for (int i = 0; before && i < REMOTE_DOCUMENTS; i++)
        remote_set_document(r, i, remote_document(before, i));
    return availability_start(r) ? remote_hold(r) : NULL;
}

/* Most are local and say so: a thousand definitions need no thousand trees. */
static bool is_reported_local(const struct stored *s)
{
    return !strstr(s->json, "\"service\":") && strstr(s->json, "\"reason\":\"Local\"");
}

static void sync_apiservice(const struct stored *s, const struct remotes *before,
                            struct remotes *now)
{
    if (is_reported_local(s))
        return;
    cleanup_json cJSON *apiservice = json_parse(s->json, s->len, NULL);
    if (!is_remote(apiservice)) {
        local_apiservice_report(self.storage, apiservice);
        return;
    }
    if (client_config_is_skipped(json_get(apiservice, "spec"))) {
        apiservice_report(self.storage, apiservice, "Skipped",
                          "this control plane for tests does not serve the API");
        return;
    }
    struct remote_api *r =
        now->count < REMOTES_MAX ? keep_or_renew(find_by_name(before, s->name), apiservice) : NULL;
    if (!r) {
        apiservice_report(self.storage, apiservice, "TooManyAPIServices",
                          "this server passes requests on for at most 256 APIServices");
        return;
    }
    r->said_available = apiservice_is_available(apiservice);
    if (r->said_available && !r->answers)
        availability_check_now(r);
    now->items[now->count++] = r;
}

static bool sync_apiservices(void)
{
    cleanup_remotes struct remotes before = remotes_all();
    struct remotes now = {.items = mem_alloc(REMOTES_MAX * sizeof(struct remote_api *))};
    cleanup_cache_walk struct cache_walk walk;
    cache_walk_start(&walk, self.follower.cache);
    for (const struct stored *s; (s = cache_walk_next(&walk));)
        sync_apiservice(s, &before, &now);
    for (size_t i = 0; i < before.count; i++)
        if (find_by_name(&now, before.items[i]->name) != before.items[i])
            availability_stop(before.items[i]);
    remotes_replace(now);

    cleanup_error struct error *err = NULL;
    if (!local_apiservices_sync(self.storage, &err))
        log_warn("Cannot register the local APIServices; will retry", "err", error_message(err));
    return !err;
}

static unsigned long served_generation(void)
{
    cleanup_resource_list const struct resource_list *all = resource_all();
    return all->generation;
}

static void *follow_apiservices(void *arg)
{
    unsigned long synced = 0;
    for (int64_t due_ms = 0; !component_stopping();) {
        thread_sem_wait_until(&self.wake, time_next_tick_ms(LOOK_EVERY_MS));
        unsigned long generation = served_generation();
        if (!cache_follower_take(&self.follower) && generation == synced &&
            time_monotonic_ms() < due_ms)
            continue;
        synced = generation;
        due_ms = sync_apiservices() ? time_monotonic_ms() + RESYNC_MS : 0;
        time_sleep_ms(REST_MS); /* a burst of changes is one round */
    }
    return arg;
}

void aggregator_write_metrics(struct storage *storage, struct buf *out)
{
    buf_adds(out, "# HELP aggregator_unavailable_apiservice Whether an APIService is unavailable.\n"
                  "# TYPE aggregator_unavailable_apiservice gauge\n");
    cleanup_cache_walk struct cache_walk walk;
    cache_walk_start(&walk, storage_cache(storage, apiservice_resource()));
    for (const struct stored *s; (s = cache_walk_next(&walk));) {
        bool local = is_reported_local(s);
        cleanup_json cJSON *apiservice = local ? NULL : json_parse(s->json, s->len, NULL);
        /* Validation leaves no character in a name that a label would have to escape. */
        buf_printf(out, "aggregator_unavailable_apiservice{name=\"%s\"} %d\n", s->name,
                   !local && !apiservice_is_available(apiservice));
    }
}

static char *discover_resources(const char *api_version)
{
    cleanup_free char *path = mem_printf("/apis/%s", api_version);
    cleanup_remote struct remote_api *remote = remote_find(path);
    return remote ? remote_document(remote, REMOTE_RESOURCES) : NULL;
}

static cJSON *get_from_remote(const char *path, struct error **err)
{
    cleanup_remote struct remote_api *remote = remote_find(path);
    cJSON *document = NULL;
    if (!remote || !remote->answers) {
        error_setf(err, "the server of %s is not available", path);
    } else if (outbound_wait_begin(err)) {
        if (availability_get(remote, path, &document, err) && !document)
            error_setf(err, "the response from %s is not JSON", path);
        outbound_wait_end();
    }
    return document;
}

bool aggregator_start(const struct api_config *config, struct storage *storage, struct error **err)
{
    self.config = config;
    self.storage = storage;
    remote_kinds_set((struct remote_kinds){discover_resources, get_from_remote});
    sem_init(&self.wake, 0, 0);
    cache_follow(&self.follower, storage_cache(storage, apiservice_resource()), &self.wake);
    sync_apiservices(); /* before the first request: no remote group is ever answered with 404 */
    return thread_start_detached(follow_apiservices, NULL, err);
}
