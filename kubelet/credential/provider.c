/* Credential provider plug-ins: programs that are asked for an image's credentials by JSON on their
 * standard input. The pulling thread waits up to 60 s for the answer, which is cached per image,
 * per registry or globally, as its cacheKeyType says. */
#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <pthread.h>
#include <string.h>
#include "common/linux/child.h"
#include "common/program/component.h"
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"
#include "common/json/yaml.h"
#include "kubelet/credential/credential.h"
#include "kubelet/credential/provider_account.h"

/* Kubernetes also gives a plugin one minute. */
enum { TIMEOUT_MS = 60000, ANSWER_MAX = 1 << 20, CACHE_MAX = 256 };
static const char group[] = "credentialprovider.kubelet.k8s.io/";

struct cached {
    char *provider; /* its name, and the ServiceAccount or token that it was given */
    char *key;
    int64_t until_ms;
    cJSON *auth; /* the answer's map */
};
struct credential_providers {
    cJSON *config;
    char *bin_dir;
    pthread_mutex_t lock;
    struct cached cache[CACHE_MAX]; /* a ring; guarded by lock */
    size_t next;
};

/* --- configuration --- */

static const cJSON *token_attributes(const cJSON *provider)
{
    const cJSON *attributes = json_get(provider, "tokenAttributes");
    return cJSON_IsNull(attributes) ? NULL : attributes;
}

static bool check_provider(const cJSON *p, struct error **err)
{
    const char *name = json_str_or(p, "name", ""), *version = json_str_or(p, "apiVersion", "");
    int64_t ms;
    if (!*name || strchr(name, '/') || strcmp(name, ".") == 0 || strcmp(name, "..") == 0) {
        error_setf(err,
                   "providers.name: Invalid value: \"%s\": provider name cannot be empty, contain "
                   "'/' or be '.' or '..'",
                   name);
        return false;
    }
    if (!cJSON_GetArraySize(json_get(p, "matchImages"))) {
        error_setf(err,
                   "providers.matchImages: Required value: at least 1 item in matchImages is "
                   "required for %s",
                   name);
        return false;
    }
    if (strncmp(version, group, sizeof(group) - 1) != 0) {
        error_setf(err, "providers.apiVersion: Unsupported value: \"%s\" of %s", version, name);
        return false;
    }
    if (!json_str(p, "defaultCacheDuration") ||
        !component_parse_duration(json_str(p, "defaultCacheDuration"), &ms) || ms < 0) {
        error_setf(err, "providers.defaultCacheDuration: Required value: a duration, for %s", name);
        return false;
    }
    return !token_attributes(p) || provider_account_check(token_attributes(p), err);
}

struct credential_providers *credential_providers_parse(const char *text, size_t len,
                                                        const char *bin_dir, struct error **err)
{
    cleanup_json cJSON *config = yaml_to_json(text, len, err);
    if (!config)
        return NULL;
    if (strcmp(json_str_or(config, "kind", ""), "CredentialProviderConfig") != 0 ||
        strncmp(json_str_or(config, "apiVersion", ""), "kubelet.config.k8s.io/", 22) != 0) {
        error_setf(err, "a CredentialProviderConfig of kubelet.config.k8s.io is required");
        return NULL;
    }
    const cJSON *p;
    if (!cJSON_GetArraySize(json_get(config, "providers"))) {
        error_setf(err, "providers: Required value: at least 1 item in plugins is required");
        return NULL;
    }
    cJSON_ArrayForEach(p, json_get(config, "providers"))
    {
        if (!check_provider(p, err))
            return NULL;
    }
    struct credential_providers *out = mem_alloc(sizeof(*out));
    out->config = json_dup(config);
    out->bin_dir = mem_strdup(bin_dir);
    pthread_mutex_init(&out->lock, NULL);
    return out;
}

static struct credential_providers *load_file(const char *path, const char *bin_dir, struct error **err)
{
    cleanup_buf struct buf text = {0};
    if (!buf_read_file(&text, path, err))
        return NULL;
    struct credential_providers *p =
        credential_providers_parse(buf_str(&text), text.len, bin_dir, err);
    if (!p)
        error_wrap(err, "%s", path);
    return p;
}

static int is_config_name(const struct dirent *entry)
{
    return fnmatch("*.@(json|yaml|yml)", entry->d_name, FNM_EXTMATCH) == 0;
}

/* Adds the providers of a file to *all, which is NULL at first. */
static bool add_file(struct credential_providers **all, const char *path, const char *bin_dir, struct error **err)
{
    struct credential_providers *more = load_file(path, bin_dir, err);
    if (!more || !*all) {
        *all = more ? more : *all;
        return more != NULL;
    }
    cJSON *list = json_get((*all)->config, "providers");
    const cJSON *added, *known, *duplicate = NULL;
    cJSON_ArrayForEach (added, json_get(more->config, "providers")) {
        cJSON_ArrayForEach (known, list)
            if (json_equal_at(known, added, "name"))
                duplicate = added;
        cJSON_AddItemToArray(list, json_dup(added));
    }
    if (duplicate)
        error_setf(err, "%s: providers.name: Duplicate value: \"%s\"", path, json_str(duplicate, "name"));
    credential_providers_free(more);
    return !duplicate;
}

struct credential_providers *credential_providers_load(const char *path, const char *bin_dir,
                                                       struct error **err)
{
    struct dirent **entries = NULL;
    int count = scandir(path, &entries, is_config_name, alphasort);
    if (count < 0)
        return load_file(path, bin_dir, err);
    struct credential_providers *all = NULL;
    bool ok = true;
    for (int i = 0; i < count; i++) {
        cleanup_free char *file = mem_printf("%s/%s", path, entries[i]->d_name);
        ok = ok && (entries[i]->d_type == DT_DIR || add_file(&all, file, bin_dir, err));
        free(entries[i]);
    }
    free(entries);
    if (ok && !all)
        error_setf(err, "%s has no file named *.json, *.yaml or *.yml", path);
    if (ok)
        return all;
    credential_providers_free(all);
    return NULL;
}

static void cached_clear(struct cached *c)
{
    free(c->provider);
    free(c->key);
    cJSON_Delete(c->auth);
    *c = (struct cached){0};
}

void credential_providers_free(struct credential_providers *p)
{
    if (!p)
        return;
    for (size_t i = 0; i < CACHE_MAX; i++)
        cached_clear(&p->cache[i]);
    cJSON_Delete(p->config);
    free(p->bin_dir);
    pthread_mutex_destroy(&p->lock);
    free(p);
}

/* --- running one --- */

/* The variables that the configuration adds. */
static const char **environment(const cJSON *provider, struct arena *a)
{
    size_t n = 0;
    const cJSON *more = json_get(provider, "env"), *e;
    const char **out = arena_alloc(a, ((size_t)cJSON_GetArraySize(more) + 1) * sizeof(*out));
    cJSON_ArrayForEach(e, more)
    {
        const char *name = json_str_or(e, "name", "");
        if (*name && !strchr(name, '='))
            out[n++] = arena_printf(a, "%s=%s", name, json_str_or(e, "value", ""));
    }
    return out;
}

static const char **arguments(const cJSON *provider, const char *program, struct arena *a)
{
    const cJSON *args = json_get(provider, "args"), *e;
    size_t n = 0;
    const char **out = arena_alloc(a, ((size_t)cJSON_GetArraySize(args) + 2) * sizeof(*out));
    out[n++] = arena_strdup(a, program);
    cJSON_ArrayForEach(e, args)
    {
        if (cJSON_IsString(e))
            out[n++] = arena_strdup(a, e->valuestring);
    }
    return out;
}

static cJSON *exec_provider(struct credential_providers *p, const cJSON *provider,
                            const char *image, cJSON *request, struct error **err)
{
    cleanup_arena struct arena a = {0};
    const char *name = json_str_or(provider, "name", ""),
               *version = json_str_or(provider, "apiVersion", "");
    char *program = arena_printf(&a, "%s/%s", p->bin_dir, name);
    json_set_str(request, "apiVersion", version);
    json_set_str(request, "kind", "CredentialProviderRequest");
    json_set_str(request, "image", image);
    cleanup_buf struct buf question = {0}, answer = {0};
    json_print(request, &question);
    struct child_command command = {.argv = arguments(provider, program, &a),
                                    .timeout_ms = TIMEOUT_MS,
                                    .env = environment(provider, &a),
                                    .in.buffer = &question,
                                    .out.buffer = &answer,
                                    .output_max = ANSWER_MAX,
                                    .own_session = true};
    if (child_run(&command, err) != 0) {
        error_wrap(err, "error execing credential provider plugin %s for image %s", name, image);
        return NULL;
    }
    cJSON *response = json_parse(buf_str(&answer), answer.len, NULL);
    if (strcmp(json_str_or(response, "kind", ""), "CredentialProviderResponse") != 0 ||
        strcmp(json_str_or(response, "apiVersion", ""), version) != 0) {
        error_setf(
            err,
            "the answer of credential provider plugin %s is not a CredentialProviderResponse of %s",
            name, version);
        cJSON_Delete(response);
        return NULL;
    }
    return response;
}

/* --- the cache of answers --- */

static char *registry_of(const char *repository)
{
    return mem_strndup(repository, strcspn(repository, "/"));
}

static cJSON *from_cache(struct credential_providers *p, const char *provider,
                         const char *repository, const char *image)
{
    cleanup_free char *registry = registry_of(repository);
    const char *keys[] = {image, registry, "*"};
    cJSON *found = NULL;
    pthread_mutex_lock(&p->lock);
    for (size_t i = 0; i < CACHE_MAX && !found; i++) {
        const struct cached *c = &p->cache[i];
        if (!c->key || c->until_ms <= time_monotonic_ms() || strcmp(c->provider, provider) != 0)
            continue;
        for (size_t n = 0; n < ARRAY_LEN(keys) && !found; n++)
            if (strcmp(c->key, keys[n]) == 0)
                found = json_dup(c->auth);
    }
    pthread_mutex_unlock(&p->lock);
    return found;
}

static void into_cache(struct credential_providers *p, const cJSON *provider, const cJSON *response,
                       const char *scoped_name, const char *repository, const char *image)
{
    int64_t ms = 0;
    const char *text = json_str(response, "cacheDuration");
    if (!text || !component_parse_duration(text, &ms))
        component_parse_duration(json_str_or(provider, "defaultCacheDuration", "0s"), &ms);
    const char *type = json_str_or(response, "cacheKeyType", "Image");
    if (ms <= 0)
        return;
    cleanup_free char *registry = registry_of(repository);
    const char *key = strcmp(type, "Global") == 0     ? "*"
                      : strcmp(type, "Registry") == 0 ? registry
                                                      : image;
    pthread_mutex_lock(&p->lock);
    struct cached *c = &p->cache[p->next++ % CACHE_MAX];
    cached_clear(c);
    *c = (struct cached){mem_strdup(scoped_name), mem_strdup(key),
                         time_monotonic_ms() + ms, json_dup(json_get(response, "auth"))};
    pthread_mutex_unlock(&p->lock);
}

static bool is_for(const cJSON *provider, const char *repository)
{
    const cJSON *m;
    cJSON_ArrayForEach(m, json_get(provider, "matchImages"))
    {
        if (cJSON_IsString(m) && credential_matches(m->valuestring, repository))
            return true;
    }
    return false;
}

/* Returns the response's `auth`, or NULL. */
static cJSON *ask_provider(struct credential_providers *p, const cJSON *provider, const char *repository,
                           const char *image, const struct provider_account *who, struct error **err)
{
    cleanup_json cJSON *request = cJSON_CreateObject();
    cleanup_free char *scope = who ? provider_account_add(who, token_attributes(provider), request, err) : mem_strdup("");
    if (!scope)
        return NULL;
    cleanup_free char *scoped_name = mem_printf("%s/%s", json_str_or(provider, "name", ""), scope);
    cJSON *auth = from_cache(p, scoped_name, repository, image);
    cleanup_json cJSON *response = auth ? NULL : exec_provider(p, provider, image, request, err);
    if (!response)
        return auth;
    into_cache(p, provider, response, scoped_name, repository, image);
    return json_dup(json_get(response, "auth"));
}

bool credential_providers_use_account(const struct credential_providers *p, const char *image)
{
    cleanup_arena struct arena a = {0};
    const cJSON *providers = p ? json_get(p->config, "providers") : NULL, *provider;
    cJSON_ArrayForEach (provider, providers)
        if (token_attributes(provider) && is_for(provider, credential_repository(&a, image)))
            return true;
    return false;
}

void credentials_from_providers(struct credentials *c, struct arena *a,
                                struct credential_providers *p, const char *image,
                                const struct provider_account *who, struct buf *notes)
{
    if (!p)
        return;
    char *repository = credential_repository(a, image);
    const cJSON *provider, *e;
    cJSON_ArrayForEach(provider, json_get(p->config, "providers"))
    {
        if (!is_for(provider, repository) || !who != !token_attributes(provider))
            continue;
        cleanup_error struct error *failure = NULL;
        cleanup_json cJSON *auth = ask_provider(p, provider, repository, image, who, &failure);
        if (failure) {
            log_error("Failed getting credential from external registry credential provider",
                      "err", error_message(failure));
            buf_printf(notes, "; the credential provider %s failed (see the kubelet's log)", json_str_or(provider, "name", ""));
        }
        cJSON_ArrayForEach(e, auth)
        {
            const char *user = json_str(e, "username"), *password = json_str(e, "password");
            if (e->string && user && password && credential_matches(e->string, repository))
                credential_add(c, a, user, password, NULL);
        }
    }
}
