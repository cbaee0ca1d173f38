/* Reads an EncryptionConfiguration (apiserver.config.k8s.io/v1) into a list of transformers. A slip
 * in this file would leave Secrets plain without a sign, so unknown fields, names that no resource
 * can have, and entries that an earlier wildcard hides are all refused. */
#include "apiserver/encryption/config.h"
#include <string.h>
#include "common/program/component.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/json/yaml.h"

/* KMS_TIMEOUT_MS is the default of a provider's field "timeout". */
enum { TRANSFORMERS_MAX = 1000, KMS_TIMEOUT_MS = 3000 };

static bool refuse(struct error **err, const char *why)
{
    error_setf(err, "%s", why);
    return false;
}

static bool has_only(const cJSON *o, const char *fields, struct error **err)
{
    if (!cJSON_IsObject(o))
        return refuse(err, "must be an object");
    for (const cJSON *m = o->child; m; m = m->next) {
        if (!one_of(m->string, fields)) {
            error_setf(err, "unknown field \"%s\"", m->string);
            return false;
        }
    }
    return true;
}

/* Where the file is being read. */
struct reader {
    struct encryption_config *config;
    const cJSON *resources;
    const struct cipher *cipher;
};

static bool read_list(struct reader *r, const cJSON *o, const char *field,
                      bool (*read_item)(struct reader *, const cJSON *, struct error **),
                      struct error **err)
{
    const cJSON *list = json_get(o, field);
    if (!cJSON_IsArray(list) || !list->child) {
        error_setf(err, "%s: Required value: at least one is required", field);
        return false;
    }
    int i = 0;
    for (const cJSON *item = list->child; item; item = item->next, i++) {
        if (r->config->count >= TRANSFORMERS_MAX || i >= TRANSFORMERS_MAX)
            return refuse(err, "at most 1000 keys and resources are taken");
        if (!read_item(r, item, err)) {
            error_wrap(err, "%s[%d]", field, i);
            return false;
        }
    }
    return true;
}

static struct transformer *add_transformer(const struct reader *r, char *prefix)
{
    struct encryption_config *c = r->config;
    ARRAY_GROW(c->items, c->count);
    c->items[c->count] = (struct transformer){.resources = r->resources, .prefix = prefix};
    return &c->items[c->count++];
}

static bool read_key(struct reader *r, const cJSON *key, struct error **err)
{
    const char *name = json_str_or(key, "name", ""), *secret = json_str_or(key, "secret", "");
    if (!has_only(key, "name,secret", err))
        return false;
    if (!*name)
        return refuse(err, "name is a mandatory field for a key");
    struct transformer *t =
        add_transformer(r, mem_printf(ENCRYPTED_PREFIX "%s:v1:%s:", r->cipher->name, name));
    t->cipher = r->cipher;
    if (!buf_add_base64_decoded(&t->key, secret, strlen(secret)))
        return refuse(err, "secrets must be base64 encoded");
    bool aes = r->cipher != &cipher_secretbox;
    if (t->key.len == 32 || (aes && (t->key.len == 16 || t->key.len == 24)))
        return true;
    error_setf(err, "secret is not of the expected length, got %zu, expected one of [%s]",
               t->key.len, aes ? "16 24 32" : "32");
    return false;
}

static bool read_kms(const struct reader *r, const cJSON *kms, struct error **err)
{
    const char *name = json_str_or(kms, "name", ""), *endpoint = json_str_or(kms, "endpoint", "");
    int64_t timeout_ms = KMS_TIMEOUT_MS;
    if (strcmp(json_str_or(kms, "apiVersion", "v1"), "v2") != 0)
        return refuse(err, "kms.apiVersion: only v2 is supported");
    if (!has_only(kms, "apiVersion,name,endpoint,timeout", err))
        return false;
    if (!*name || strchr(name, ':'))
        return refuse(err, "kms.name is mandatory, and must not contain ':'");
    if (strncmp(endpoint, "unix:///", 8) != 0)
        return refuse(err, "kms.endpoint must begin with unix:///");
    if (json_get(kms, "timeout") &&
        (!component_parse_duration(json_str_or(kms, "timeout", ""), &timeout_ms) ||
         timeout_ms <= 0))
        return refuse(err, "kms.timeout should be a positive duration");
    const char *socket = endpoint + strlen(endpoint[8] == '@' ? "unix:///" : "unix://");
    add_transformer(r, mem_printf(ENCRYPTED_PREFIX "kms:v2:%s:", name))->kms =
        kms_new(socket, timeout_ms);
    return true;
}

static bool read_provider(struct reader *r, const cJSON *provider, struct error **err)
{
    static const struct cipher *const ciphers[] = {&cipher_aescbc, &cipher_aesgcm,
                                                   &cipher_secretbox};
    if (!has_only(provider, "aescbc,aesgcm,secretbox,kms,identity", err))
        return false;
    const cJSON *settings = provider->child;
    if (!settings || settings->next)
        return refuse(err, "each element of the list must have exactly one provider");
    if (!strcmp(settings->string, "kms"))
        return read_kms(r, settings, err);
    for (size_t i = 0; i < ARRAY_LEN(ciphers); i++) {
        r->cipher = ciphers[i];
        if (!strcmp(settings->string, r->cipher->name))
            return has_only(settings, "keys", err) && read_list(r, settings, "keys", read_key, err);
    }
    add_transformer(r, mem_strdup(""));
    return true;
}

static bool check_resource(struct reader *r, const cJSON *item, struct error **err)
{
    char *name = cJSON_GetStringValue(item);
    if (!name || !*name)
        return refuse(err, "must be the name of a resource");
    if (!strcmp(name, "*"))
        return refuse(err, "use '*.' to encrypt all the resources from core API group or *.* to "
                           "encrypt all resources");
    const char *plain = !strncmp(name, "*.", 2) ? name + 2 : name;
    if (strcmp(name, "*.*") != 0 && plain[strspn(plain, "abcdefghijklmnopqrstuvwxyz0123456789.-")])
        return refuse(err, "must be resource, resource.group or *.group, without capital letters");
    char *dot_group = strchrnul(name, '.');
    if (!strcmp(dot_group, ".events.k8s.io"))
        return refuse(err, "'*.events.k8s.io' objects are stored using the 'events' API group in "
                           "etcd. Use 'events' instead in the config file");
    if (*name != '*' && !strcmp(dot_group, "."))
        *dot_group = 0; /* "secrets." is "secrets" */
    const char *earlier = encryption_config_entry(r->config, name);
    if (!earlier || *earlier != '*')
        return true;
    error_setf(err, "resource \"%s\" is masked by earlier rule \"%s\"", name, earlier);
    return false;
}

static bool read_entry(struct reader *r, const cJSON *entry, struct error **err)
{
    r->resources = json_get(entry, "resources");
    return has_only(entry, "resources,providers", err) &&
           read_list(r, entry, "resources", check_resource, err) &&
           read_list(r, entry, "providers", read_provider, err);
}

static bool read_document(struct encryption_config *c, struct error **err)
{
    if (strcmp(json_str_or(c->document, "kind", ""), "EncryptionConfiguration") != 0 ||
        strcmp(json_str_or(c->document, "apiVersion", ""), "apiserver.config.k8s.io/v1") != 0)
        return refuse(err, "must be an EncryptionConfiguration of apiserver.config.k8s.io/v1");
    return has_only(c->document, "kind,apiVersion,resources", err) &&
           read_list(&(struct reader){.config = c}, c->document, "resources", read_entry, err);
}

struct encryption_config *encryption_config_parse(const char *text, size_t len, struct error **err)
{
    struct encryption_config *c = mem_alloc(sizeof *c);
    c->holders = 1;
    c->document = yaml_to_json(text, len, err);
    if (c->document && read_document(c, err))
        return c;
    encryption_config_release(&c);
    return NULL;
}

void encryption_config_release(struct encryption_config **c)
{
    if (!*c || atomic_fetch_sub(&(*c)->holders, 1) != 1)
        return;
    for (size_t i = 0; i < (*c)->count; i++) {
        struct transformer *t = &(*c)->items[i];
        free(t->prefix);
        buf_free(&t->key);
        kms_free(t->kms);
    }
    free((*c)->items);
    cJSON_Delete((*c)->document);
    free(*c);
}

const char *encryption_config_entry(const struct encryption_config *c, const char *resource)
{
    const char *dot = strchr(resource, '.'), *group = dot ? dot + 1 : "", *wildcard = NULL;
    for (size_t i = 0; i < c->count; i++) {
        for (const cJSON *item = c->items[i].resources->child; item; item = item->next) {
            const char *name = item->valuestring;
            if (!strcmp(name, resource))
                return name;
            if (*name == '*' && (!strcmp(name + 2, group) || (!wildcard && name[2] == '*')))
                wildcard = name;
        }
    }
    return wildcard;
}
