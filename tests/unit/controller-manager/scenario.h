/* Short forms for tests that follow a few objects. JSON is written with single quotes, as a format
 * for printf, and objects are named by their keys: "NAMESPACE/NAME" or "NAME". */
#pragma once
#include <check.h>
#include <stdarg.h>
#include "tests/unit/controller-manager/cluster.h"

#define NODES   "v1/nodes"
#define PODS    "v1/pods"
#define CLAIMS  "v1/persistentvolumeclaims"
#define VOLUMES "v1/persistentvolumes"

static inline char *with_double_quotes(char *text)
{
    for (char *at = text; (at = strchr(at, '\''));)
        *at = '"';
    return text;
}

static inline char *namespace_of_key(const char *key)
{
    return mem_strndup(key, strchr(key, '/') ? strcspn(key, "/") : 0);
}

static inline const char *name_of_key(const char *key)
{
    return strchr(key, '/') ? strchr(key, '/') + 1 : key;
}

static inline void add_text(struct cluster *c, const char *collection, const char *key, char *text)
{
    cJSON *object = json_parse(with_double_quotes(text), strlen(text), NULL);
    ck_assert_msg(object, "not JSON: %s", text);
    cleanup_free char *ns = namespace_of_key(key);
    json_set_str(object, "metadata.name", name_of_key(key));
    pthread_mutex_lock(&c->api->lock);
    fake_insert(c->api, collection, ns, object);
    pthread_mutex_unlock(&c->api->lock);
    free(text);
}
#define add(c, collection, key, ...) add_text(c, collection, key, mem_printf(__VA_ARGS__))

static inline void change_text(struct cluster *c, const char *collection, const char *key,
                               char *patch)
{
    cleanup_free char *ns = namespace_of_key(key);
    cleanup_json cJSON *parsed = json_parse(with_double_quotes(patch), strlen(patch), NULL);
    ck_assert_msg(parsed, "not JSON: %s", patch);
    fake_change(c->api, collection, ns, name_of_key(key), patch);
    free(patch);
}
#define change(c, collection, key, ...) change_text(c, collection, key, mem_printf(__VA_ARGS__))

/* "" if the field or the object is missing. The caller frees it. */
static inline char *field_of(struct cluster *c, const char *collection, const char *key,
                             const char *path)
{
    cleanup_free char *ns = namespace_of_key(key);
    return fake_field(c->api, collection, ns, name_of_key(key), path);
}

static inline bool shows(struct cluster *c, const char *collection, const char *key,
                         const char *path, const char *wanted)
{
    cleanup_free char *value = field_of(c, collection, key, path);
    return strcmp(value, wanted) == 0;
}

static inline bool exists(struct cluster *c, const char *collection, const char *key)
{
    return !shows(c, collection, key, "metadata.uid", "");
}

/* It exists and is not being deleted. */
static inline bool is_alive(struct cluster *c, const char *collection, const char *key)
{
    return shows(c, collection, key, "metadata.deletionTimestamp", "") &&
           exists(c, collection, key);
}

/* Deletes an object as a user does, so its finalizers hold it. */
static inline void request_deletion(struct cluster *c, const char *collection, const char *key,
                                    const char *propagation)
{
    cleanup_free char *ns = namespace_of_key(key);
    cleanup_json cJSON *options = cJSON_CreateObject();
    json_set_str(options, "propagationPolicy", propagation);
    pthread_mutex_lock(&c->api->lock);
    struct fake_object *object = fake_find(c->api, collection, ns, name_of_key(key));
    if (object)
        cluster_delete_object(c->api, object, options);
    pthread_mutex_unlock(&c->api->lock);
    ck_assert_msg(object, "%s does not exist", key);
}

static inline bool event_contains(const cJSON *event, const void *text)
{
    cleanup_free char *all =
        mem_printf("%s: %s", json_str_or(event, "reason", ""), json_str_or(event, "message", ""));
    return strstr(all, text) != NULL;
}

/* Searches in "REASON: MESSAGE". */
static inline bool has_event(struct cluster *c, const char *text)
{
    cleanup_json cJSON *found = cluster_find(c, "v1/events", event_contains, text);
    return found != NULL;
}
