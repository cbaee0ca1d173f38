/* Adds the token to Secrets of type kubernetes.io/service-account-token, as Kubernetes' token
 * controller does. This is a write of its own, so that the right to create such a Secret does not
 * reveal its token. Every apiserver follows the watch cache, and the first to write wins. A start
 * looks at all Secrets, and so completes what a crash has left. */
#include <string.h>
#include "apiserver/auth/jwt.h"
#include "apiserver/auth/token.h"
#include "apiserver/auth/token_internal.h"
#include "apiserver/storage/deferred.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"
#include "common/client/workqueue.h"
#include "common/json/json.h"

#define ACCOUNT_NAME "kubernetes.io/service-account.name"
#define ACCOUNT_UID  "kubernetes.io/service-account.uid"
/* The queue's other keys are "NAMESPACE/NAME", and "NAMESPACE/" for all Secrets there. */
#define RESYNC_KEY "*"
enum { POLL_MS = 200, FIRST_RETRY_MS = 50, LAST_RETRY_MS = 5000 };

static struct {
    struct storage *storage;
    const char *ca_file;
    struct cache *secrets, *accounts;
    struct cache_watcher secret_watcher, account_watcher;
    struct workqueue *queue;
} self;

/* --- one Secret --- */

static void set_data(cJSON *secret, const char *key, const char *text)
{
    cleanup_buf struct buf encoded = {0};
    buf_add_base64(&encoded, text, strlen(text));
    json_map_set_str(json_ensure_object(secret, "data"), key, buf_str(&encoded));
}

static bool has_data(const cJSON *secret, const char *key)
{
    const char *value = json_map_str(json_get(secret, "data"), key);
    return value && *value;
}

/* Prefers the CA that the namespace's pods get. Our own file replaces no other apiserver's, because
 * two that differ would overwrite each other for ever. */
static void set_ca(cJSON *secret, const char *ns)
{
    cleanup_stored struct stored *s = token_cached("configmaps", ns, "kube-root-ca.crt");
    cleanup_json cJSON *map = s ? json_parse(s->json, s->len, NULL) : NULL;
    const char *published = json_map_str(json_get(map, "data"), "ca.crt");
    bool is_complete = has_data(secret, "token") && has_data(secret, "ca.crt");
    cleanup_buf struct buf own = {0};
    if (published)
        set_data(secret, "ca.crt", published);
    else if (!is_complete && self.ca_file && buf_read_file(&own, self.ca_file, NULL))
        set_data(secret, "ca.crt", buf_str(&own));
}

/* Returns a reference to the ServiceAccount that the Secret names, or NULL. */
static struct stored *find_account(const cJSON *secret, const char *ns)
{
    const cJSON *annotations = json_path(secret, "metadata.annotations");
    const char *name = json_map_str(annotations, ACCOUNT_NAME);
    const char *uid = json_map_str(annotations, ACCOUNT_UID);
    cleanup_stored struct stored *account = name ? cache_get(self.accounts, ns, name) : NULL;
    return account && (!uid || !*uid || same_text(uid, account->uid)) ? stored_ref(account) : NULL;
}

/* Returns the completed Secret. NULL without an error means that there is nothing to write. */
static cJSON *complete_secret(const struct stored *stored, struct error **err)
{
    cleanup_json cJSON *before = json_parse(stored->json, stored->len, err);
    cleanup_stored struct stored *account = find_account(before, stored->ns);
    if (!account || json_bool(before, "immutable", false))
        return NULL;
    cleanup_json cJSON *secret = json_dup(before);
    json_map_set_str(json_path(secret, "metadata.annotations"), ACCOUNT_UID, account->uid);
    set_ca(secret, stored->ns);
    if (!has_data(secret, "namespace"))
        set_data(secret, "namespace", stored->ns);
    if (!has_data(secret, "token")) {
        cleanup_free char *token = token_sign_for_secret(stored, account, err);
        if (!token)
            return NULL;
        set_data(secret, "token", token);
    }
    return json_equal(secret, before) ? NULL : json_dup(secret);
}

struct replacement {
    uint64_t revision;
    const cJSON *secret;
};

/* A later revision gets an event of its own, by when the cache also has its ServiceAccount. */
static cJSON *replace_if_unchanged(void *userdata, cJSON *current, const struct stored *stored,
                                   struct error **err)
{
    (void)current, (void)err;
    const struct replacement *replacement = userdata;
    return stored->revision == replacement->revision ? json_dup(replacement->secret) : NULL;
}

static bool is_token_secret(const struct stored *secret)
{
    const char *type = secret->fields[0]; /* a Secret's only selectable field */
    return type && same_text(type, TOKEN_SECRET_TYPE);
}

static void fill_secret(const char *ns, const char *name, struct error **err)
{
    cleanup_stored struct stored *stored = cache_get(self.secrets, ns, name);
    cleanup_json cJSON *secret =
        stored && is_token_secret(stored) ? complete_secret(stored, err) : NULL;
    if (!secret)
        return;
    struct replacement replacement = {stored->revision, secret};
    struct storage_update update = {.change = replace_if_unchanged, .userdata = &replacement};
    stored_unref(
        storage_update(self.storage, cache_resource(self.secrets), ns, name, &update, err));
}

/* --- the queue --- */

static void enqueue(const char *ns, const char *name)
{
    cleanup_free char *key = mem_printf("%s/%s", ns, name);
    workqueue_add(self.queue, key);
}

/* With NULL, those of all namespaces. */
static void enqueue_token_secrets(const char *ns)
{
    uint64_t revision;
    struct tree_root *root = cache_snapshot(self.secrets, &revision);
    cleanup_buf struct buf prefix = {0};
    cache_prefix(self.secrets, ns, &prefix);
    struct tree_cursor cursor;
    tree_seek(&cursor, root, prefix.data, false);
    for (const struct stored *s; (s = tree_next(&cursor)) && text_after(s->key, prefix.data);)
        if (is_token_secret(s))
            enqueue(s->ns, s->name);
    tree_root_unref(root);
}

static void on_secret(struct cache_watcher *watcher, struct cache_event *event)
{
    (void)watcher;
    if (event->type != EVENT_DELETED && is_token_secret(event->object))
        enqueue(event->object->ns, event->object->name);
}

static void on_account(struct cache_watcher *watcher, struct cache_event *event)
{
    (void)watcher;
    if (event->type == EVENT_ADDED)
        enqueue(event->object->ns, "");
}

static void request_resync(struct cache_watcher *watcher)
{
    (void)watcher;
    workqueue_add(self.queue, RESYNC_KEY);
}

static void watch(struct cache *cache, struct cache_watcher *watcher,
                  void (*deliver)(struct cache_watcher *, struct cache_event *))
{
    uint64_t revision;
    cache_unwatch(cache, watcher);
    *watcher = (struct cache_watcher){.deliver = deliver, .reset = request_resync};
    tree_root_unref(cache_watch_list(cache, watcher, &revision));
}

static void resync(void)
{
    while (cache_is_loading(self.secrets))
        time_sleep_ms(POLL_MS);
    watch(self.secrets, &self.secret_watcher, on_secret);
    watch(self.accounts, &self.account_watcher, on_account);
    enqueue_token_secrets(NULL);
}

static void sync_key(const char *key, struct error **err)
{
    const char *slash = strchr(key, '/');
    cleanup_free char *ns = slash ? mem_strndup(key, (size_t)(slash - key)) : NULL;
    if (!slash)
        resync();
    else if (!slash[1])
        enqueue_token_secrets(ns);
    else
        fill_secret(ns, slash + 1, err);
}

static void *run_filler(void *unused)
{
    for (char *key; (key = workqueue_get(self.queue)); free(key)) {
        cleanup_error struct error *err = NULL;
        sync_key(key, &err);
        if (err && !error_is(err, "NotFound")) {
            if (!workqueue_retries(self.queue, key))
                log_warn("Cannot add the token to a Secret; will retry", "secret", key, "err",
                         error_message(err));
            workqueue_add_rate_limited(self.queue, key);
        } else {
            workqueue_forget(self.queue, key);
        }
        workqueue_done(self.queue, key);
    }
    return unused;
}

bool token_filler_start(const struct api_config *config, struct storage *storage,
                        struct error **err)
{
    const struct resource *secrets = resource_find("", "v1", "secrets");
    const struct resource *accounts = resource_find("", "v1", "serviceaccounts");
    if (!secrets || !accounts || !jwt_can_sign(token_keys()))
        return true;
    self.storage = storage;
    self.ca_file = config->client_ca_file;
    self.secrets = storage_cache(storage, secrets);
    self.accounts = storage_cache(storage, accounts);
    self.queue = workqueue_new("token_secrets", FIRST_RETRY_MS, LAST_RETRY_MS);
    request_resync(NULL);
    return thread_start_detached(run_filler, NULL, err);
}
