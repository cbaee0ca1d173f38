/* Who joins a cluster with a token reads ConfigMap cluster-info in kube-public without any other
 * right, and believes it because it is signed with that token. One controller signs it with every
 * token there is, the other removes tokens that have expired.
 *
 * The caches that the garbage collector has anyway wake them; what they need is read anew, as it is
 * rarely that anything happens. */
#include "controller-manager/access/bootstraptokens.h"
#include <gnutls/crypto.h>
#include <gnutls/gnutls.h>
#include <stdlib.h>
#include <string.h>
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"
#include "controller-manager/framework/controller.h"
#include "controller-manager/framework/objects.h"
#include "controller-manager/framework/requests.h"

#define INFO_NAMESPACE  "kube-public"
#define INFO_NAME       "cluster-info"
#define INFO_PATH       "/api/v1/namespaces/" INFO_NAMESPACE "/configmaps/" INFO_NAME
#define TOKEN_NAMESPACE "kube-system"
#define TOKEN_NAME      "bootstrap-token-"
#define TOKENS_PATH                                                                                \
    "/api/v1/namespaces/" TOKEN_NAMESPACE "/secrets?fieldSelector=type%3Dbootstrap.kubernetes.io/" \
    "token"
#define SIGNATURE "jws-kubeconfig-"

enum { SHA256_SIZE = 32, ID_LENGTH = 6 };

/* --- one token --- */

/* A member of a Secret's data as text; NULL if there is none. The caller frees. */
static char *data_of(const cJSON *secret, const char *name)
{
    const char *encoded = json_map_str(json_get(secret, "data"), name);
    struct buf b = {0};
    if (encoded && buf_add_base64_decoded(&b, encoded, strlen(encoded)) && b.len)
        return buf_take(&b);
    buf_free(&b);
    return NULL;
}

bool bootstrap_token_expired(const cJSON *secret, int64_t now, int64_t *left_seconds)
{
    cleanup_free char *text = data_of(secret, "expiration");
    int64_t end_us;
    *left_seconds = 0;
    if (!text)
        return false;
    if (!time_parse(text, &end_us) || end_us / 1000000 <= now) /* what nobody can read has ended */
        return true;
    *left_seconds = end_us / 1000000 - now;
    return false;
}

bool bootstrap_token_signs(const cJSON *secret, int64_t now, char **id, char **token)
{
    cleanup_free char *usage = data_of(secret, "usage-bootstrap-signing");
    cleanup_free char *own_id = data_of(secret, "token-id");
    cleanup_free char *own_token = data_of(secret, "token-secret");
    const char *name = meta_name(secret);
    int64_t left;
    bool named = !strncmp(name, TOKEN_NAME, strlen(TOKEN_NAME)) && own_id &&
                 strlen(own_id) == ID_LENGTH &&
                 strspn(own_id, "abcdefghijklmnopqrstuvwxyz0123456789") == ID_LENGTH &&
                 !strcmp(name + strlen(TOKEN_NAME), own_id);
    if (!named || !own_token || !usage || strcmp(usage, "true") != 0 ||
        bootstrap_token_expired(secret, now, &left))
        return false;
    *id = mem_strdup(own_id);
    *token = mem_strdup(own_token);
    return true;
}

char *detached_signature(const char *text, const char *id, const char *token)
{
    cleanup_free char *header = mem_printf("{\"alg\":\"HS256\",\"kid\":\"%s\"}", id);
    cleanup_buf struct buf head = {0}, signed_text = {0}, out = {0};
    unsigned char digest[SHA256_SIZE];
    buf_add_base64_url(&head, header, strlen(header));
    buf_printf(&signed_text, "%s.", buf_str(&head));
    buf_add_base64_url(&signed_text, text, strlen(text));
    if (gnutls_hmac_fast(GNUTLS_MAC_SHA256, token, strlen(token), signed_text.data, signed_text.len,
                         digest) != 0)
        return NULL;
    buf_printf(&out, "%s..", buf_str(&head));
    buf_add_base64_url(&out, digest, sizeof digest);
    return buf_take(&out);
}

/* --- the signer --- */

static bool is_signature(const char *name)
{
    return !strncmp(name, SIGNATURE, strlen(SIGNATURE));
}

/* The data of the ConfigMap, signed with all these tokens and no others. */
static cJSON *sign_data(const cJSON *data, const char *kubeconfig, const cJSON *tokens)
{
    cJSON *out = cJSON_CreateObject();
    const cJSON *m, *secret;
    int64_t now = time_now_seconds();
    cJSON_ArrayForEach (m, data) {
        if (!is_signature(m->string))
            json_map_set(out, m->string, json_dup(m));
    }
    cJSON_ArrayForEach (secret, tokens) {
        cleanup_free char *id = NULL;
        cleanup_free char *token = NULL;
        if (!bootstrap_token_signs(secret, now, &id, &token))
            continue;
        cleanup_free char *name = mem_printf(SIGNATURE "%s", id);
        cleanup_free char *signature = detached_signature(kubeconfig, id, token);
        json_map_set_str(out, name, signature);
    }
    return out;
}

static bool sign_info(struct controller *c, const char *key, struct error **err)
{
    (void)key;
    cleanup_error struct error *e = NULL;
    cleanup_json cJSON *info = kube_get(c->client, INFO_PATH, &e);
    const char *kubeconfig = json_map_str(json_get(info, "data"), "kubeconfig");
    if (!info || !kubeconfig)
        return write_settled(info != NULL, &e, "NotFound", err);
    cleanup_json cJSON *tokens = kube_get(c->client, TOKENS_PATH, err);
    if (!tokens)
        return false;
    cJSON *data = sign_data(json_get(info, "data"), kubeconfig, json_get(tokens, "items"));
    bool same = json_equal(data, json_get(info, "data"));
    json_map_set(info, "data", data);
    if (same)
        return true;
    cleanup_json cJSON *answer = kube_update(c->client, INFO_PATH, info, &e);
    return write_settled(answer != NULL, &e, "NotFound", err);
}

/* --- the cleaner --- */

static bool clean_tokens(struct controller *c, const char *key, struct error **err)
{
    cleanup_json cJSON *tokens = kube_get(c->client, TOKENS_PATH, err);
    int64_t now = time_now_seconds(), next = 0, left;
    const cJSON *secret;
    cJSON_ArrayForEach (secret, json_get(tokens, "items")) {
        if (!bootstrap_token_expired(secret, now, &left)) {
            next = left && (!next || left < next) ? left : next;
            continue;
        }
        cleanup_free char *path =
            kube_path_new("v1", "secrets", TOKEN_NAMESPACE, meta_name(secret), NULL);
        if (!delete_observed(c->client, path, secret, (struct deletion){0}, err))
            return false;
        log_info("Removed an expired bootstrap token", "secret", meta_name(secret));
    }
    if (next)
        workqueue_add_after(c->queue, key, next * 1000);
    return tokens != NULL;
}

/* --- both --- */

static void on_secret(void *userdata, enum informer_event event, const struct kube_object *old,
                      const struct kube_object *new_object)
{
    struct controller *c = userdata;
    const struct kube_object *o = new_object ? new_object : old;
    (void)event;
    if (!strcmp(o->ns, TOKEN_NAMESPACE))
        workqueue_add(c->queue, "tokens");
}

static void on_configmap(void *userdata, enum informer_event event, const struct kube_object *old,
                         const struct kube_object *new_object)
{
    struct controller *c = userdata;
    (void)old;
    if (event != INFORMER_DELETED && !strcmp(new_object->ns, INFO_NAMESPACE) &&
        !strcmp(new_object->name, INFO_NAME))
        workqueue_add(c->queue, "tokens");
}

static void setup_cleaner(struct controller *c)
{
    informer_add_handler(manager_metadata_informer(c->manager, "v1", "secrets"), on_secret, c);
}

static void setup_signer(struct controller *c)
{
    setup_cleaner(c);
    informer_add_handler(manager_metadata_informer(c->manager, "v1", "configmaps"), on_configmap,
                         c);
}

/* What was there before is looked at once, whatever its name is. */
static void start_token_checks(struct controller *c)
{
    workqueue_add(c->queue, "tokens");
}

const struct controller_type bootstrap_signer_controller = {.name = "bootstrap-signer-controller",
                                                            .queue = "bootstrap_signer_queue",
                                                            .workers = 1,
                                                            .setup = setup_signer,
                                                            .start = start_token_checks,
                                                            .reconcile = sign_info};
const struct controller_type token_cleaner_controller = {.name = "token-cleaner-controller",
                                                         .queue = "token_cleaner",
                                                         .workers = 1,
                                                         .setup = setup_cleaner,
                                                         .start = start_token_checks,
                                                         .reconcile = clean_tokens};
