/* The records are one JSON file, which is written only when they change:
 *   images       {image ID: {repository: [grant]}}
 *   pulling      the names of images that are being pulled with a pod's credentials
 *   interrupted  those whose pull may have ended unnoticed, for example when a kubelet stopped
 *   incomplete   true once the file has been unreadable
 * A grant is ANY_POD, the UID of a Secret or ServiceAccount, or the hash of a credential. */
#include "kubelet/credential/pull_records.h"
#include <pthread.h>
#include <unistd.h>
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/json/json.h"
#include "common/linux/durable.h"
#include "common/program/features.h"
#include "common/tls/sha256.h"
#include "common/cri-client/rpc_message.h"
#include "common/linux/file_fault.h"

#define ANY_POD          "*"
#define DEFAULT_POLICY   "NeverVerifyPreloadedImages"
#define ALLOWLIST_POLICY "NeverVerifyAllowlistedImages"
#define POLICIES         "NeverVerify," DEFAULT_POLICY "," ALLOWLIST_POLICY ",AlwaysVerify"
enum { GRANTS_MAX = 200 }; /* the oldest are dropped; their pods pull again */

struct pull_records {
    char *path;
    const char *policy;
    cJSON *allowlist;
    const struct cri *cri;
    pthread_mutex_t lock;
    cJSON *all, *images, *pulling, *interrupted;
};

static const char *policy_name(const struct pull_policy *policy)
{
    return policy->name && *policy->name ? policy->name : DEFAULT_POLICY;
}

bool pull_policy_check(const struct pull_policy *policy, struct error **err)
{
    if (policy->name && *policy->name && !feature_enabled(FEATURE_KubeletEnsureSecretPulledImages))
        error_setf(
            err,
            "imagePullCredentialsVerificationPolicy needs the feature gate KubeletEnsureSecretPulledImages");
    else if (!one_of(policy_name(policy), POLICIES))
        error_setf(err, "imagePullCredentialsVerificationPolicy must be one of " POLICIES);
    else if (policy->allowlist && *policy->allowlist &&
             !same_text(policy_name(policy), ALLOWLIST_POLICY))
        error_setf(err, "preloadedImagesVerificationAllowlist needs the policy " ALLOWLIST_POLICY);
    else
        return true;
    return false;
}

/* Replaces a member that is missing or has another type. */
static cJSON *ensure_member(cJSON *object, const char *key, bool is_array)
{
    if (!(is_array ? cJSON_IsArray : cJSON_IsObject)(json_get(object, key)))
        json_map_set(object, key, is_array ? cJSON_CreateArray() : cJSON_CreateObject());
    return json_get(object, key);
}

struct pull_records *pull_records_load(const char *root_dir, const struct pull_policy *policy,
                                       const struct cri *cri)
{
    if (!feature_enabled(FEATURE_KubeletEnsureSecretPulledImages))
        return NULL;
    struct pull_records *r = mem_alloc(sizeof *r);
    *r = (struct pull_records){.path = mem_printf("%s/pulled-images.json", root_dir),
                               .policy = policy_name(policy),
                               .allowlist = json_split_commas(policy->allowlist),
                               .cri = cri};
    pthread_mutex_init(&r->lock, NULL);
    cleanup_buf struct buf text = {0};
    cleanup_json cJSON *saved =
        buf_read_file(&text, r->path, NULL) ? json_parse(buf_str(&text), text.len, NULL) : NULL;
    r->all = cJSON_IsObject(saved) ? json_dup(saved) : cJSON_CreateObject();
    if (!cJSON_IsObject(saved) && file_may_exist(r->path)) {
        log_error("Cannot read the records of image pulls; pods must pull their images again",
                  "path", r->path);
        json_set_bool(r->all, "incomplete", true);
    }
    json_remove(r->all, "pulling");
    r->images = ensure_member(r->all, "images", false);
    r->pulling = ensure_member(r->all, "pulling", true);
    r->interrupted = ensure_member(r->all, "interrupted", true);
    const cJSON *image;
    cJSON_ArrayForEach (image, json_get(saved, "pulling"))
        if (cJSON_IsString(image) && !json_has_str(r->interrupted, image->valuestring))
            json_append_str(r->interrupted, image->valuestring);
    return r;
}

static bool save(const struct pull_records *r, struct error **err)
{
    cleanup_free char *text = json_text(r->all);
    return durable_write(r->path, text, strlen(text), 0600, err);
}

static void unlock_and_save(struct pull_records *r, bool changed)
{
    cleanup_error struct error *failure = NULL;
    if (changed && !save(r, &failure))
        log_warn("Could not save the records of image pulls", "err", error_message(failure));
    pthread_mutex_unlock(&r->lock);
}

static bool remove_name(cJSON *names, const char *name)
{
    for (cJSON *item = names->child; item; item = item->next) {
        if (cJSON_IsString(item) && same_text(item->valuestring, name)) {
            cJSON_Delete(cJSON_DetachItemViaPointer(names, item));
            return true;
        }
    }
    return false;
}

bool pull_records_begin(struct pull_records *r, const char *image, struct error **err)
{
    if (!r)
        return true;
    pthread_mutex_lock(&r->lock);
    json_append_str(r->pulling, image);
    bool ok = save(r, err);
    if (!ok)
        remove_name(r->pulling, image);
    pthread_mutex_unlock(&r->lock);
    return ok;
}

void pull_records_end(struct pull_records *r, const char *image)
{
    if (!r)
        return;
    pthread_mutex_lock(&r->lock);
    unlock_and_save(r, remove_name(r->pulling, image));
}

void pull_records_set_interrupted(struct pull_records *r, const char *image, bool is_interrupted)
{
    if (!r)
        return;
    pthread_mutex_lock(&r->lock);
    bool was_interrupted = remove_name(r->interrupted, image);
    if (is_interrupted)
        json_append_str(r->interrupted, image);
    unlock_and_save(r, is_interrupted != was_interrupted);
}

void pull_records_remove(struct pull_records *r, const char *id)
{
    if (!r)
        return;
    pthread_mutex_lock(&r->lock);
    cleanup_json cJSON *removed = cJSON_DetachItemFromObjectCaseSensitive(r->images, id);
    unlock_and_save(r, removed != NULL);
}

/* --- deciding --- */

static char *credential_hash(const struct pull_secret *secret)
{
    const cri_auth *auth = secret ? secret->auth : NULL;
    if (!auth)
        return NULL;
    cleanup_free char *text =
        mem_printf("%s\n%s\n%s", auth->username, auth->password, auth->identity_token);
    return sha256_hex(text);
}

static bool is_in_repository(const char *image, const char *repository)
{
    cleanup_arena struct arena a = {0};
    return image && same_text(credential_repository(&a, image), repository);
}

static bool is_being_pulled(const struct pull_records *r, const char *repository)
{
    const cJSON *lists[] = {r->pulling, r->interrupted}, *image;
    for (size_t i = 0; i < ARRAY_LEN(lists); i++)
        cJSON_ArrayForEach (image, lists[i])
            if (is_in_repository(cJSON_GetStringValue(image), repository))
                return true;
    return false;
}

static bool trusts_preloaded(const struct pull_records *r, const char *repository)
{
    const cJSON *pattern;
    cJSON_ArrayForEach (pattern, r->allowlist) {
        cleanup_arena struct arena a = {0};
        const char *name = credential_repository(&a, pattern->valuestring);
        size_t len = strlen(name);
        if (same_text(name + len - 2, "/*") ? !strncmp(repository, name, len - 1)
                                            : same_text(name, repository))
            return true;
    }
    return same_text(r->policy, DEFAULT_POLICY);
}

static bool is_public(const cJSON *record)
{
    for (const cJSON *grants = record->child; grants; grants = grants->next)
        if (json_has_str(grants, ANY_POD))
            return true;
    return false;
}

/* A runtime also finds an image by its ID, which must not be a way around its records. A pull adds
 * a name with a digest, which an imported image lacks. */
static bool has_name_in(const struct cri *cri, const char *id, const char *repository,
                        bool must_be_imported)
{
    cleanup_message Runtime__V1__ListImagesResponse *list = cri_list_images(cri, 0, NULL);
    bool found = false;
    for (size_t i = 0; list && i < list->n_images; i++) {
        const Runtime__V1__Image *image = list->images[i];
        if (!same_text(image->id, id) || (must_be_imported && image->n_repo_digests))
            continue;
        for (size_t n = 0; n < image->n_repo_tags; n++)
            found |= is_in_repository(image->repo_tags[n], repository);
        for (size_t n = 0; n < image->n_repo_digests; n++)
            found |= is_in_repository(image->repo_digests[n], repository);
    }
    return found;
}

bool pull_records_allow(struct pull_records *r, const char *image, const char *id,
                        const struct pull_secret *secret)
{
    if (!r || same_text(r->policy, "NeverVerify"))
        return true;
    cleanup_arena struct arena a = {0};
    const char *repository = credential_repository(&a, image);
    cleanup_free char *hash = credential_hash(secret);
    pthread_mutex_lock(&r->lock);
    const cJSON *record = json_get(r->images, id), *grants;
    bool is_granted = false, is_preloaded = !is_being_pulled(r, repository);
    /* Earlier releases recorded "app:1@sha256:..." under "app:1". */
    cJSON_ArrayForEach (grants, record) {
        if (!is_in_repository(grants->string, repository))
            continue;
        is_preloaded = false;
        is_granted |= json_has_str(grants, ANY_POD) ||
                      (secret && json_has_str(grants, secret->uid)) ||
                      (hash && json_has_str(grants, hash));
    }
    bool may_be_private = record ? !is_public(record) : r->pulling->child || r->interrupted->child;
    bool is_incomplete = json_bool(r->all, "incomplete", false);
    pthread_mutex_unlock(&r->lock);
    return is_granted || (is_preloaded && trusts_preloaded(r, repository) &&
                          (!(may_be_private || is_incomplete) ||
                           has_name_in(r->cri, id, repository, is_incomplete)));
}

static bool add_grant(cJSON *grants, const char *grant)
{
    if (json_has_str(grants, ANY_POD) || json_has_str(grants, grant))
        return false;
    json_append_str(grants, grant);
    if (cJSON_GetArraySize(grants) > GRANTS_MAX)
        cJSON_DeleteItemFromArray(grants, 0);
    return true;
}

void pull_records_add(struct pull_records *r, const char *image, const char *id,
                      const struct pull_secret *secret)
{
    if (!r)
        return;
    cleanup_arena struct arena a = {0};
    cleanup_free char *hash = credential_hash(secret);
    pthread_mutex_lock(&r->lock);
    cJSON *grants =
        ensure_member(ensure_member(r->images, id, false), credential_repository(&a, image), true);
    bool changed = add_grant(grants, secret ? secret->uid : ANY_POD);
    changed |= hash && add_grant(grants, hash);
    changed |= remove_name(r->interrupted, image);
    unlock_and_save(r, changed);
}
