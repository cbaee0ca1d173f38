/* ImagePolicyWebhook: another server decides, from an ImageReview, whether a pod may use its
 * images. Its decisions are cached; its failures are not. */
#include <sys/param.h>
#include "apiserver/admission/builtin.h"
#include "apiserver/admission/configured.h"
#include "apiserver/auth/review_cache.h"
#include "apiserver/config/config_file.h"
#include "apiserver/outbound/remote.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/json/json.h"

#define KEY_DOMAIN   ".image-policy.k8s.io/"
#define AUDIT_PREFIX "imagepolicywebhook" KEY_DOMAIN
#define SHAPE                                                                                      \
    "{kubeConfigFile: string, allowTTL: integer, denyTTL: integer, retryBackoff: integer, "        \
    "defaultAllow: boolean}"
/* Kubernetes also waits 30 s for this webhook. */
enum { TIMEOUT_MS = 30000, TTL_MAX_SECONDS = 1800, BACKOFF_MAX_MS = 300000 };

static struct {
    struct remote remote;
    struct review_cache *cache;
    int64_t allow_seconds, deny_seconds;
    bool default_allow;
} webhook = {.remote.timeout_ms = TIMEOUT_MS};

/* In the file, 0 stands for the default and -1 for no time at all. */
static int64_t read_time(const cJSON *settings, const char *name, int64_t usual, int most,
                         struct field_errors *errors)
{
    int64_t value = json_int(settings, name, 0);
    if (value < -1 || value > most)
        field_invalid(errors, PATH_ROOT(name), json_get(settings, name),
                      "valid value is between -1 and %d", most);
    return value ? MAX(value, 0) : usual;
}

bool image_policy_configure(const cJSON *configuration, struct error **err)
{
    cleanup_json cJSON *settings = json_dup(json_get(configuration, "imagePolicy"));
    if (!settings) {
        error_setf(err, "imagePolicy: Required value");
        return false;
    }
    cleanup_field_errors struct field_errors errors = {0};
    config_check_shape(&errors, PATH_ROOT("imagePolicy"), settings, SHAPE);
    webhook.allow_seconds = read_time(settings, "allowTTL", 300, TTL_MAX_SECONDS, &errors);
    webhook.deny_seconds = read_time(settings, "denyTTL", 30, TTL_MAX_SECONDS, &errors);
    int64_t backoff_ms = read_time(settings, "retryBackoff", 500, BACKOFF_MAX_MS, &errors);
    webhook.remote.first_pause_ms = MAX(backoff_ms, 1);
    webhook.default_allow = json_bool(settings, "defaultAllow", false);
    const char *kubeconfig = json_str_or(settings, "kubeConfigFile", "");
    if (!*kubeconfig)
        field_required(&errors, PATH_ROOT("kubeConfigFile"), "");
    if (!config_is_valid(&errors, err) || !remote_load(&webhook.remote, kubeconfig, err))
        return false;
    webhook.cache = review_cache_new();
    return true;
}

static void add_images(cJSON *spec, const cJSON *containers)
{
    const cJSON *container;
    cJSON_ArrayForEach (container, containers) {
        cJSON *item = cJSON_CreateObject();
        json_set_str(item, "image", json_str(container, "image"));
        cJSON_AddItemToArray(json_ensure_array(spec, "containers"), item);
    }
}

static cJSON *make_review_spec(const struct admission_request *a)
{
    cJSON *spec = cJSON_CreateObject();
    if (*a->sub) {
        add_images(spec, json_path(a->object, "spec.ephemeralContainers"));
    } else {
        add_images(spec, json_path(a->object, "spec.containers"));
        add_images(spec, json_path(a->object, "spec.initContainers"));
    }
    const cJSON *annotation;
    cJSON_ArrayForEach (annotation, json_path(a->object, "metadata.annotations"))
        if (strstr(annotation->string, KEY_DOMAIN))
            cJSON_AddItemToObject(json_ensure_object(spec, "annotations"), annotation->string,
                                  json_dup(annotation));
    json_set_str(spec, "namespace", a->ns);
    return spec;
}

/* Returns the review's status. */
static cJSON *review_images(const struct admission_request *a, struct error **err)
{
    cleanup_json cJSON *spec = make_review_spec(a);
    cleanup_free char *question = json_text(spec);
    cJSON *status = review_cache_get(webhook.cache, question);
    if (status)
        return status;
    /* Not the request's deadline: with defaultAllow, a short ?timeout= would skip the review. */
    status =
        remote_review(&webhook.remote, "imagepolicy.k8s.io/v1alpha1", "ImageReview", spec, err);
    int64_t seconds =
        json_bool(status, "allowed", false) ? webhook.allow_seconds : webhook.deny_seconds;
    if (status)
        review_cache_put(webhook.cache, question, status, seconds * 1000);
    return status;
}

static bool handle_failure(struct admission_request *a, const char *why, struct error **err)
{
    if (!webhook.default_allow)
        return admission_refuse(a, why, err);
    log_warn("Admitting a pod although the image policy webhook failed", "err", why);
    a->annotate(a->ctx, AUDIT_PREFIX "failed-open", "true");
    return true;
}

bool image_policy_validate(struct admission_request *a, struct error **err)
{
    cleanup_error struct error *failure = NULL;
    cleanup_json cJSON *status = review_images(a, &failure);
    if (!status)
        return handle_failure(a, error_message(failure), err);
    const cJSON *annotation;
    cJSON_ArrayForEach (annotation, json_get(status, "auditAnnotations"))
        if (annotation->string && cJSON_IsString(annotation)) {
            cleanup_free char *key = mem_printf(AUDIT_PREFIX "%s", annotation->string);
            a->annotate(a->ctx, key, annotation->valuestring);
        }
    if (json_bool(status, "allowed", false))
        return true;
    const char *reason = json_str_or(status, "reason", "");
    cleanup_free char *why =
        mem_printf("image policy webhook backend denied one or more images: %s", reason);
    return admission_refuse(a, *reason ? why : "one or more images rejected by webhook backend",
                            err);
}
