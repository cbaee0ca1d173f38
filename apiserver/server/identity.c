#include "apiserver/server/identity.h"
#include <gnutls/crypto.h>
#include <limits.h>
#include <string.h>
#include <unistd.h>
#include "apiserver/object/resource.h"
#include "apiserver/object/metadata.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"
#include "common/json/json.h"
#include "common/program/features.h"

#define NAMESPACE "kube-system"
#define LABEL     "apiserver.kubernetes.io/identity"
#define COMPONENT "kube-apiserver"

enum { DURATION_SECONDS = 3600, RENEW_MS = 60000, NAME_BITS = 128 };

static struct {
    char host[HOST_NAME_MAX + 1];
    int64_t due_ms;
} self;

/* Kubernetes' name, so that either server takes the other's Lease over: base32 of half the SHA-256
 * of the host's and the component's names, each after its length in two bytes. */
static void add_lease_name(struct buf *name)
{
    cleanup_buf struct buf hashed = {0};
    const char *const parts[] = {self.host, COMPONENT};
    for (size_t i = 0; i < ARRAY_LEN(parts); i++) {
        buf_add(&hashed, (char[]){0, (char)strlen(parts[i])}, 2);
        buf_adds(&hashed, parts[i]);
    }
    unsigned char digest[32] = {0};
    gnutls_hash_fast(GNUTLS_DIG_SHA256, hashed.data, hashed.len, digest);
    digest[NAME_BITS / 8] = 0;
    buf_adds(name, "apiserver-");
    for (unsigned bit = 0; bit < NAME_BITS; bit += 5) {
        unsigned pair = (unsigned)digest[bit / 8] << 8 | digest[bit / 8 + 1];
        buf_addc(name, "abcdefghijklmnopqrstuvwxyz234567"[pair >> (11 - bit % 8) & 31]);
    }
}

static cJSON *renewed(void *userdata, cJSON *current, const struct stored *stored,
                      struct error **err)
{
    (void)userdata, (void)stored, (void)err;
    cJSON *lease = json_dup(current), *labels = json_ensure_object(lease, "metadata.labels");
    json_map_set_str(labels, LABEL, COMPONENT);
    json_map_set_str(labels, "kubernetes.io/hostname", self.host);
    char now[TIME_TEXT_MAX];
    json_set_int(lease, "spec.leaseDurationSeconds", DURATION_SECONDS);
    json_set_str(lease, "spec.renewTime", time_format_micro(time_now_micros(), now));
    return lease;
}

static void renew(struct storage *storage, const struct resource *leases, struct error **err)
{
    cleanup_buf struct buf name = {0};
    add_lease_name(&name);
    struct storage_update update = {.change = renewed};
    stored_unref(storage_update(storage, leases, NAMESPACE, name.data, &update, err));
    if (!error_is(*err, "NotFound"))
        return;
    error_cleanup(err);
    cleanup_json cJSON *empty =
        meta_new_object("coordination.k8s.io/v1", "Lease", NAMESPACE, name.data);
    char uuid[37];
    meta_uuid(uuid);
    cleanup_free char *holder = mem_printf("%s_%s", name.data, uuid);
    json_set_str(empty, "spec.holderIdentity", holder);
    cleanup_json cJSON *lease = renewed(NULL, empty, NULL, NULL);
    stored_unref(storage_create(storage, leases, lease, NULL, NULL, 0, err));
}

static bool has_expired(const struct stored *s)
{
    cleanup_json cJSON *lease = json_parse(s->json, s->len, NULL);
    int64_t renewed_us;
    return time_parse(json_str_or(lease, "spec.renewTime", ""), &renewed_us) &&
           !json_path(lease, "metadata.finalizers") &&
           (time_now_micros() - renewed_us) / 1000000 >
               json_int(lease, "spec.leaseDurationSeconds", DURATION_SECONDS);
}

static void delete_expired(struct storage *storage, const struct resource *leases)
{
    cleanup_free struct stored **items = NULL;
    size_t count = 0;
    storage_list(storage, leases, NAMESPACE, &items, &count, NULL, NULL);
    for (size_t i = 0; i < count; i++) {
        cleanup_stored struct stored *s = items[i];
        if (stored_has_label(s, LABEL, COMPONENT) && has_expired(s))
            stored_unref(storage_delete(storage, leases, NAMESPACE, s->name, s->uid, s->revision,
                                        NULL, 0, NULL));
    }
}

void identity_keep(struct storage *storage)
{
    if (!feature_enabled(FEATURE_APIServerIdentity) || time_monotonic_ms() < self.due_ms)
        return;
    if (!*self.host)
        gethostname(self.host, sizeof self.host - 1);
    const struct resource *leases = resource_find("coordination.k8s.io", "v1", "leases");
    cleanup_error struct error *failure = NULL;
    renew(storage, leases, &failure);
    if (failure) {
        log_warn("Cannot renew this apiserver's Lease", "err", error_message(failure));
        return;
    }
    delete_expired(storage, leases);
    self.due_ms = time_monotonic_ms() + RENEW_MS;
}
