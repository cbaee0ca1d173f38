#include "apiserver/storage/store_check.h"
#include "apiserver/encryption/encryption.h"
#include "apiserver/storage/cacher_internal.h"
#include "apiserver/storage/stored_value.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/json/json.h"

#define CLUSTER_KEY "namespaces/kube-system"
/* The first page has one key, so that a store that does not answer is reported soon. */
enum { FIRST_TIMEOUT_MS = 3000, PAGE_KEYS = 500, PAGE_TIMEOUT_MS = 60000 };

static const struct resource *builtin_resource_of(const char *key)
{
    const struct resource_list *all = resource_builtin();
    for (size_t i = 0; i < all->count; i++) {
        const struct resource *resource = all->items[i];
        const char *rest =
            resource->storage_prefix && !resource->stored_as
                ? text_after(key + strlen(storage_prefix()), resource->storage_prefix)
                : NULL;
        if (rest && *rest == '/')
            return resource;
    }
    return NULL;
}

/* As an EncryptionConfiguration names it, or NULL for a key that no server reads. A custom resource
 * is stored under GROUP/PLURAL/. The caller frees it. */
static char *resource_name_of(const char *key)
{
    const struct resource *builtin = builtin_resource_of(key);
    if (builtin)
        return mem_printf("%s%s%s", builtin->plural, *builtin->group ? "." : "", builtin->group);
    const char *group = key + strlen(storage_prefix());
    size_t length = strcspn(group, "/");
    if (!group[length] || !memchr(group, '.', length))
        return NULL;
    const char *plural = group + length + 1;
    return mem_printf("%.*s.%.*s", (int)strcspn(plural, "/"), plural, (int)length, group);
}

static char *uid_of(const char *key, struct buf *value, struct error **err)
{
    struct stored *object = stored_value_read(builtin_resource_of(key), key, 1, value, err);
    char *uid = object ? mem_strdup(object->uid) : NULL;
    if (object)
        stored_unref(object);
    return uid;
}

static bool check_object(const cJSON *item, struct buf *key, char **cluster, struct error **err)
{
    cleanup_buf struct buf value = {0};
    buf_clear(key);
    if (!etcd_bytes(item, "key", key) || !text_after(buf_str(key), storage_prefix())) {
        error_setf(err, "the store sent a key that was not asked for");
        return false;
    }
    etcd_bytes(item, "value", &value);
    cleanup_free char *resource = resource_name_of(key->data);
    if (resource && !encryption_open(resource, key->data, &value, true, err))
        return false;
    if (*cluster || !same_text(key->data + strlen(storage_prefix()), CLUSTER_KEY))
        return true;
    *cluster = uid_of(key->data, &value, err);
    return *cluster != NULL;
}

static cJSON *read_page(struct etcd_client *etcd, const struct buf *from, struct error **err)
{
    cleanup_buf struct buf body = {0};
    bool is_first = same_text(from->data, storage_prefix());
    buf_printf(&body, "{\"serializable\":true,\"limit\":%d,", is_first ? 1 : PAGE_KEYS);
    etcd_add_bytes(&body, "key", from->data, from->len);
    buf_addc(&body, ',');
    etcd_add_bytes(&body, "range_end", storage_prefix_end(), strlen(storage_prefix_end()));
    buf_addc(&body, '}');
    cJSON *page = NULL;
    if (etcd_call(etcd, "/v3/kv/range", body.data, true,
                  is_first ? FIRST_TIMEOUT_MS : PAGE_TIMEOUT_MS, &page, err) == ETCD_DONE)
        return page;
    cJSON_Delete(page);
    return NULL;
}

static bool check_all(struct etcd_client *etcd, char **cluster, struct error **err)
{
    cleanup_buf struct buf key = {0};
    for (buf_adds(&key, storage_prefix());; buf_addc(&key, '\0')) {
        cleanup_json cJSON *page = read_page(etcd, &key, err);
        const cJSON *item;
        cJSON_ArrayForEach (item, json_get(page, "kvs"))
            if (!check_object(item, &key, cluster, err))
                return false;
        if (!json_bool(page, "more", false))
            return page != NULL;
    }
}

char *store_check(const struct storage_options *options, struct error **err)
{
    struct etcd_client *etcd =
        etcd_client_new(&(struct etcd_options){options->servers, options->ca_file,
                                               options->cert_file, options->key_file},
                        err);
    if (!etcd)
        return NULL;
    cleanup_free char *cluster = NULL;
    bool ok = check_all(etcd, &cluster, err);
    etcd_client_free(etcd);
    if (ok && !cluster)
        error_setf(err, "the store holds no cluster; restore a snapshot into it first");
    return ok ? mem_strdup(cluster) : NULL;
}
