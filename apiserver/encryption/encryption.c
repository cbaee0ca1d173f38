/* Seals and opens the store's values by the configuration of the moment. One thread keeps that up
 * to date: it asks KMS plugins for their keys and, when told to, reads the file again. A changed
 * file is used once it is valid and its plugins answer; until then the former one stays. */
#include "apiserver/encryption/encryption.h"
#include <sodium/core.h>
#include <string.h>
#include "apiserver/encryption/config.h"
#include "apiserver/encryption/providers_metric.h"
#include "apiserver/object/resource.h"
#include "common/program/component.h"
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"
#include "common/base/thread.h"
#include "common/tls/sha256.h"
#include "common/base/text.h"
#include "common/program/unenforced.h"

static struct {
    const char *file; /* NULL: nothing is encrypted. Constant after the start */
    bool reload;
    struct buf text; /* what current was made of; the thread's own */
    pthread_mutex_t mutex;
    struct encryption_config *current;
} self = {.mutex = PTHREAD_MUTEX_INITIALIZER};

static struct encryption_config *hold_config(void)
{
    if (!self.file)
        return NULL;
    pthread_mutex_lock(&self.mutex);
    struct encryption_config *c = self.current;
    atomic_fetch_add(&c->holders, 1);
    pthread_mutex_unlock(&self.mutex);
    return c;
}

/* --- values --- */

static void swap_buffers(struct buf *a, struct buf *b)
{
    struct buf before = *a;
    *a = *b;
    *b = before;
}

static bool has_prefix(const struct buf *value, const char *prefix)
{
    return !strncmp(buf_str(value), prefix, strlen(prefix));
}

bool encryption_seal(const char *resource, const char *key, struct buf *value, struct error **err)
{
    cleanup_encryption_config struct encryption_config *c = hold_config();
    const char *entry = c ? encryption_config_entry(c, resource) : NULL;
    if (!entry)
        return true;
    const struct transformer *t = c->items;
    while (!json_has_str(t->resources, entry))
        t++;
    if (!*t->prefix)
        return true;
    cleanup_buf struct buf sealed = {0};
    buf_adds(&sealed, t->prefix);
    if (t->kms && !kms_seal(t->kms, key, bytes_of(value, 0), &sealed, err))
        return false;
    if (t->cipher && !t->cipher->seal(bytes_of(&t->key, 0), key, bytes_of(value, 0), &sealed)) {
        error_setf(err, "%s cannot encrypt", t->cipher->name);
        return false;
    }
    swap_buffers(value, &sealed);
    return true;
}

/* JSON, or the protobuf that kube-apiserver stores. */
static bool begins_like_object(const struct buf *plain)
{
    return has_prefix(plain, "{\"") || (plain->len >= 4 && memcmp(plain->data, "k8s", 4) == 0);
}

static enum opened open_with(const struct transformer *t, const char *key, struct buf *value,
                             bool insist, struct error **err)
{
    if (!*t->prefix)
        return OPEN_CURRENT;
    cleanup_buf struct buf plain = {0};
    struct bytes sealed = bytes_of(value, strlen(t->prefix));
    enum opened opened = OPEN_FAILED;
    if (t->kms)
        opened = kms_open(t->kms, key, sealed, insist, &plain, err);
    /* CBC has no tag: a wrong key gives good padding once in 256 times, but no object. */
    else if (t->cipher->open(bytes_of(&t->key, 0), key, sealed, &plain) &&
             begins_like_object(&plain))
        opened = OPEN_CURRENT;
    else
        error_setf(err, "the key for %s does not fit", t->prefix);
    if (opened)
        swap_buffers(value, &plain);
    return opened;
}

enum opened encryption_open(const char *resource, const char *key, struct buf *value, bool insist,
                            struct error **err)
{
    cleanup_encryption_config struct encryption_config *c = hold_config();
    const char *entry = c ? encryption_config_entry(c, resource) : NULL;
    bool encrypted = has_prefix(value, ENCRYPTED_PREFIX), first = true;
    if (!entry && !encrypted)
        return OPEN_CURRENT;
    cleanup_error struct error *why = NULL;
    for (size_t i = 0; entry && i < c->count; i++) {
        const struct transformer *t = &c->items[i];
        if (!json_has_str(t->resources, entry))
            continue;
        bool its_own = *t->prefix ? has_prefix(value, t->prefix) : !encrypted;
        enum opened opened =
            its_own ? open_with(t, key, value, insist, why ? NULL : &why) : OPEN_FAILED;
        if (opened)
            return first ? opened : OPEN_STALE;
        first = false;
    }
    const char *missing = encrypted ? "--encryption-provider-config has no key for it"
                                    : "it is plain, and identity is not among the providers";
    error_setf(err, "unable to transform key \"%s\": %s", key, why ? why->message : missing);
    return OPEN_FAILED;
}

/* --- the configuration --- */

static bool refresh_plugins(const struct encryption_config *c, struct error **err)
{
    bool ok = true;
    for (size_t i = 0; i < c->count; i++)
        if (c->items[i].kms)
            ok &= kms_refresh(c->items[i].kms, ok ? err : NULL);
    return ok;
}

enum kms_health encryption_kms_health(void)
{
    cleanup_encryption_config struct encryption_config *c = hold_config();
    bool used = c && self.reload;
    for (size_t i = 0; c && i < c->count; i++) {
        if (c->items[i].kms && !kms_is_healthy(c->items[i].kms))
            return KMS_FAILING;
        used |= c->items[i].kms != NULL;
    }
    return used ? KMS_HEALTHY : KMS_UNUSED;
}

void encryption_write_metrics(struct buf *out)
{
    cleanup_encryption_config struct encryption_config *c = hold_config();
    providers_metric_write(c, out);
}

/* `skiff rotate-key` waits for this. */
static void report_config(const struct buf *text, bool is_in_use)
{
    static struct metric *info;
    if (!info)
        info = metric_new(METRIC_GAUGE, "apiserver_encryption_config_controller_last_config_info",
                          "1 for the hash of the encryption configuration that is in use.", "hash",
                          NULL);
    cleanup_free char *hash = sha256_hex(buf_str(text));
    cleanup_free char *label = mem_printf("sha256:%s", hash);
    metric_set(info, label, is_in_use);
}

/* A name without a group is one of the core group, whose resources are all known. The last three
 * exist only in Kubernetes' store. */
static void report_unknown_resources(const struct encryption_config *c)
{
    const cJSON *entry, *item;
    cJSON_ArrayForEach (entry, json_get(c->document, "resources"))
        cJSON_ArrayForEach (item, json_get(entry, "resources")) {
            const char *name = item->valuestring;
            cleanup_free char *setting = mem_printf("the encryption of \"%s\"", name);
            if (!strchr(name, '.') && !resource_find("", "v1", name) &&
                !one_of(name, "apiserveripinfo,serviceipallocations,servicenodeportallocations"))
                unenforced_report(setting, "No resource has this name; it must be a plural with "
                                           "its group, such as secrets or deployments.apps");
        }
}

static bool load_file(const char *file, struct error **err)
{
    cleanup_buf struct buf text = {0};
    if (!buf_read_file(&text, file, err))
        return false;
    if (self.current && !strcmp(buf_str(&text), buf_str(&self.text)))
        return true;
    cleanup_encryption_config struct encryption_config *c =
        encryption_config_parse(buf_str(&text), text.len, err);
    if (!c || (self.current && !refresh_plugins(c, err))) {
        error_wrap(err, "%s", file);
        return false;
    }
    report_unknown_resources(c);
    pthread_mutex_lock(&self.mutex);
    encryption_config_release(&self.current);
    self.current = c;
    c = NULL;
    pthread_mutex_unlock(&self.mutex);
    if (self.text.len)
        report_config(&self.text, false);
    report_config(&text, true);
    swap_buffers(&self.text, &text);
    log_info("Loaded the encryption configuration", "file", file);
    return true;
}

static void *keep_up_to_date(void *arg)
{
    cleanup_free char *said = NULL;
    while (!component_stopping()) {
        time_sleep_ms(time_until_tick_ms(1000));
        cleanup_error struct error *err = NULL;
        if (self.reload)
            load_file(self.file, &err);
        refresh_plugins(self.current, err ? NULL : &err);
        if (err && (!said || strcmp(said, err->message) != 0))
            log_error("Keeping the previous encryption configuration", "err", err->message);
        free(said);
        said = err ? mem_strdup(err->message) : NULL;
    }
    return arg;
}

bool encryption_start(const char *config_file, bool reload, struct error **err)
{
    if (!load_file(config_file, err))
        return false;
    self.file = config_file;
    self.reload = reload;
    refresh_plugins(self.current, NULL); /* a plugin may start after this server */
    pthread_t thread;
    if (sodium_init() < 0 || pthread_create(&thread, NULL, keep_up_to_date, NULL) != 0) {
        error_setf(err, "cannot start encryption");
        return false;
    }
    pthread_detach(thread);
    return true;
}
