/* Issues and verifies service account tokens, and publishes the keys for other verifiers. Only the
 * check of the signature is cached: issuer, expiry, audiences and the bound objects are checked at
 * every use, the objects by UID in the watch cache. Legacy tokens, which are kept in Secrets, go on
 * to token_secret.c. */
#include "apiserver/auth/token.h"
#include <gnutls/crypto.h>
#include <pthread.h>
#include <string.h>
#include "apiserver/auth/jwt.h"
#include "apiserver/auth/token_internal.h"
#include "apiserver/object/metadata.h"
#include "apiserver/schema/field_errors.h"
#include "apiserver/storage/cacher.h"
#include "apiserver/storage/deferred.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/base/timefmt.h"

#define DEFAULT_ISSUER "https://kubernetes.default.svc.cluster.local"
enum {
    SHA256_SIZE = 32,
    VERIFIED_MAX = 256,
    DEFAULT_SECONDS = 3600,
    MIN_SECONDS = 600,
    LEEWAY_SECONDS = 10,
    DELETION_LEEWAY_SECONDS = 60
};

/* Constant after token_start. */
static struct {
    struct jwt_keys *keys;
    char *issuer;        /* of new tokens */
    const char *issuers; /* all that are accepted, joined by commas */
    cJSON *audiences; /* of the API */
    struct storage *storage;
    struct cache *pods, *secrets;
} tokens;

/* Claims of tokens whose signature was good, by the token's hash: a signature costs more than all
 * other checks, and those are made every time. */
static struct {
    pthread_mutex_t mutex;
    struct {
        unsigned char hash[SHA256_SIZE];
        cJSON *claims;
    } slots[VERIFIED_MAX];
} verified = {.mutex = PTHREAD_MUTEX_INITIALIZER};

/* --- start --- */

static char **split(const char *text)
{
    size_t n = 0;
    char **list = mem_alloc(sizeof *list * ((text ? strlen(text) : 0) + 2));
    while (text && *text) {
        size_t len = strcspn(text, ",");
        if (len)
            list[n++] = mem_strndup(text, len);
        text += len + (text[len] == ',');
    }
    return list;
}

bool token_start(const struct api_config *config, struct storage *storage, struct error **err)
{
    tokens.storage = storage;
    tokens.pods = storage ? storage_cache(storage, resource_find("", "v1", "pods")) : NULL;
    tokens.secrets = storage ? storage_cache(storage, resource_find("", "v1", "secrets")) : NULL;
    char **issuers = split(config->service_account_issuer);
    tokens.issuer = mem_strdup(*issuers ? *issuers : DEFAULT_ISSUER);
    tokens.issuers = mem_strdup(*issuers ? config->service_account_issuer : DEFAULT_ISSUER);
    text_list_free(issuers);
    char **audiences = split(config->api_audiences && *config->api_audiences ? config->api_audiences
                                                                             : tokens.issuers);
    tokens.audiences = cJSON_CreateArray();
    for (char **a = audiences; *a; a++)
        cJSON_AddItemToArray(tokens.audiences, cJSON_CreateString(*a));
    text_list_free(audiences);
    char **files = split(config->service_account_key_file);
    tokens.keys =
        jwt_keys_load((const char *const *)files, config->service_account_signing_key_file, err);
    text_list_free(files);
    if (!tokens.keys)
        error_wrap(err, "load the keys of service account tokens");
    return tokens.keys != NULL;
}

/* --- whose token is it? --- */

const cJSON *token_api_audiences(void)
{
    return tokens.audiences;
}

const struct jwt_keys *token_keys(void)
{
    return tokens.keys;
}

struct stored *token_cached(const char *plural, const char *ns, const char *name)
{
    const struct resource *r = resource_find("", "v1", plural);
    struct cache *c = r && tokens.storage ? storage_cache(tokens.storage, r) : NULL;
    if (cache_is_loading(c))
        return storage_get(tokens.storage, r, ns, name, NULL);
    return c ? cache_get(c, ns, name) : NULL;
}

bool token_must_ask_store(void)
{
    return cache_is_loading(tokens.pods) || cache_is_loading(tokens.secrets);
}

bool token_object_deleted_before(const struct stored *object, int64_t micros)
{
    if (!strstr(object->json, "\"deletionTimestamp\"")) /* saves parsing most objects */
        return false;
    cleanup_json cJSON *parsed = json_parse(object->json, object->len, NULL);
    const char *text = json_str(parsed, "metadata.deletionTimestamp");
    int64_t deleted;
    return !parsed || (text && (!time_parse(text, &deleted) || deleted < micros));
}

/* A finalizer or a lost node can keep a deleted object for ever, but not its tokens. */
static bool exists_with_uid(const char *plural, const char *ns, const char *name, const char *uid)
{
    cleanup_stored struct stored *s = token_cached(plural, ns, name);
    int64_t limit = time_now_micros() - DELETION_LEEWAY_SECONDS * INT64_C(1000000);
    return s && *uid && !strcmp(s->uid, uid) && !token_object_deleted_before(s, limit);
}

static cJSON *claims_of(const char *token, struct error **err)
{
    unsigned char hash[SHA256_SIZE];
    if (gnutls_hash_fast(GNUTLS_DIG_SHA256, token, strlen(token), hash)) {
        error_setf(err, "cannot hash a token");
        return NULL;
    }
    size_t at = hash[0] % VERIFIED_MAX;
    pthread_mutex_lock(&verified.mutex);
    bool known = verified.slots[at].claims && !memcmp(verified.slots[at].hash, hash, sizeof hash);
    cJSON *claims = known ? json_dup(verified.slots[at].claims) : NULL;
    pthread_mutex_unlock(&verified.mutex);
    if (known)
        return claims;
    claims = jwt_verify(tokens.keys, token, err);
    if (!claims)
        return NULL;
    cJSON *copy = json_dup(claims);
    pthread_mutex_lock(&verified.mutex);
    cJSON *before = verified.slots[at].claims;
    memcpy(verified.slots[at].hash, hash, sizeof hash);
    verified.slots[at].claims = copy;
    pthread_mutex_unlock(&verified.mutex);
    cJSON_Delete(before);
    return claims;
}

static bool contains(const cJSON *list, const char *text)
{
    if (cJSON_IsString(list))
        return !strcmp(list->valuestring, text);
    return json_has_str(list, text);
}

cJSON *token_common_audiences(const cJSON *wanted, const cJSON *named)
{
    cJSON *out = cJSON_CreateArray();
    const cJSON *a;
    cJSON_ArrayForEach(a, wanted) if (cJSON_IsString(a) && contains(named, a->valuestring))
        cJSON_AddItemToArray(out, cJSON_CreateString(a->valuestring));
    return out;
}

static bool refuse(struct error **err, const char *why)
{
    error_setf(err, "%s", why);
    return false;
}

#define INVALIDATED "TokenInvalidated"

bool token_invalidated(struct error **err, const char *why)
{
    error_set(err, 401, INVALIDATED, "%s", why);
    return false;
}

static bool check_times(const cJSON *claims, struct error **err)
{
    int64_t now = time_now_seconds(), expires = json_int(claims, "exp", 0);
    if (expires <= now - LEEWAY_SECONDS)
        return refuse(err, "service account token has expired");
    if (json_int(claims, "nbf", 0) > now + LEEWAY_SECONDS)
        return refuse(err, "service account token is not valid yet");
    return true;
}

/* What the token is bound to, and the account itself. */
static bool check_bound(const cJSON *own, const char *ns, const char *account, struct error **err)
{
    if (!exists_with_uid("serviceaccounts", ns, account,
                         json_str_or(own, "serviceaccount.uid", "")))
        return token_invalidated(err, "service account token has been invalidated: its account is gone");
    if (json_get(own, "pod") && !exists_with_uid("pods", ns, json_str_or(own, "pod.name", ""),
                                                 json_str_or(own, "pod.uid", "")))
        return token_invalidated(err, "service account token has been invalidated: its pod is gone");
    if (json_get(own, "secret") &&
        !exists_with_uid("secrets", ns, json_str_or(own, "secret.name", ""),
                         json_str_or(own, "secret.uid", "")))
        return token_invalidated(err, "service account token has been invalidated: its secret is gone");
    /* A pod's token names the node for the record alone. */
    if (json_get(own, "node") && !json_get(own, "pod") &&
        !exists_with_uid("nodes", "", json_str_or(own, "node.name", ""),
                         json_str_or(own, "node.uid", "")))
        return token_invalidated(err, "service account token has been invalidated: its node is gone");
    return true;
}

static void add_extra(struct api_user *u, const char *name, const char *value)
{
    if (!value || !*value)
        return;
    if (!u->extra)
        u->extra = cJSON_CreateObject();
    cJSON *list = cJSON_CreateArray();
    cJSON_AddItemToArray(list, cJSON_CreateString(value));
    cleanup_free char *key = mem_printf("authentication.kubernetes.io/%s", name);
    json_map_set(u->extra, key, list);
}

static void set_user(struct api_user *out, const cJSON *claims, const cJSON *own, const char *ns,
                     const char *account)
{
    cleanup_free char *name = mem_printf(SA_USER_PREFIX "%s:%s", ns, account);
    cleanup_free char *group = mem_printf("system:serviceaccounts:%s", ns);
    api_user_set(out, name,
                 (const char *const[]){"system:serviceaccounts", group, GROUP_AUTHENTICATED, NULL});
    out->uid = mem_strdup(json_str(own, "serviceaccount.uid"));
    const char *id = json_str(claims, "jti");
    cleanup_free char *credential = id ? mem_printf("JTI=%s", id) : NULL;
    add_extra(out, "credential-id", credential);
    add_extra(out, "node-name", json_str(own, "node.name"));
    add_extra(out, "node-uid", json_str(own, "node.uid"));
    add_extra(out, "pod-name", json_str(own, "pod.name"));
    add_extra(out, "pod-uid", json_str(own, "pod.uid"));
}

static bool authenticate_from_cache(const char *token, const cJSON *audiences, struct api_user *out,
                                    cJSON **found, struct error **err)
{
    cleanup_json cJSON *claims = claims_of(token, err);
    if (!claims)
        return false;
    if (token_is_of_secret(claims)) {
        cleanup_json cJSON *wanted =
            token_common_audiences(audiences && cJSON_GetArraySize(audiences) ? audiences : tokens.audiences,
                   tokens.audiences);
        if (!cJSON_GetArraySize(wanted))
            return refuse(err, "token audiences is invalid for the target audiences");
        if (!token_authenticate_secret(token, claims, out, err))
            return false;
        if (found)
            *found = json_dup(wanted);
        return true;
    }
    const cJSON *own = json_get(claims, "kubernetes.io");
    const char *ns = json_str_or(own, "namespace", ""),
               *account = json_str_or(own, "serviceaccount.name", "");
    cleanup_free char *subject = mem_printf(SA_USER_PREFIX "%s:%s", ns, account);
    if (!one_of(json_str_or(claims, "iss", ""), tokens.issuers))
        return refuse(err, "unknown issuer");
    if (!*ns || !*account || strcmp(json_str_or(claims, "sub", ""), subject) != 0)
        return refuse(err, "sub claim does not match the account");
    if (!check_times(claims, err))
        return false;
    cleanup_json cJSON *both =
        token_common_audiences(audiences && cJSON_GetArraySize(audiences) ? audiences : tokens.audiences,
               json_get(claims, "aud"));
    if (cJSON_GetArraySize(both) == 0)
        return refuse(err, "token audiences is invalid for the target audiences");
    if (!check_bound(own, ns, account, err))
        return false;
    set_user(out, claims, own, ns, account);
    if (found)
        *found = json_dup(both);
    return true;
}

bool token_authenticate(const char *token, const cJSON *audiences, bool may_wait,
                        struct api_user *out, cJSON **found, struct error **err)
{
    struct error *why = NULL;
    if (authenticate_from_cache(token, audiences, out, found, &why))
        return true;
    if (!error_is(why, INVALIDATED) || !tokens.storage) {
        error_move(err, why);
        return false;
    }
    /* Another apiserver may have issued it for an object that this one has not seen yet. */
    error_free(why);
    if (!may_wait)
        return auth_must_wait(err);
    return storage_catch_up(tokens.storage, err) &&
           authenticate_from_cache(token, audiences, out, found, err);
}

void token_annotate_legacy_use(struct api_request *req, const char *token)
{
    /* Every other ServiceAccount token has a credential ID among the user's extras. */
    if (req->user.extra || !text_after(req->user.name, SA_USER_PREFIX))
        return;
    cleanup_json cJSON *claims = claims_of(token, NULL);
    if (token_is_of_secret(claims))
        token_annotate_secret(req, claims);
}

/* --- giving one --- */

static bool bad_duration(int64_t seconds, const char *account, struct error **err)
{
    cleanup_field_errors struct field_errors errors = {0};
    const struct field_path *p = PATH_CHILD(PATH_ROOT("spec"), "expirationSeconds");
    if (seconds < MIN_SECONDS)
        field_invalid_int(&errors, p, seconds, "may not specify a duration less than 10 minutes");
    if (seconds > (int64_t)1 << 32)
        field_invalid_int(&errors, p, seconds,
                          "may not specify a duration larger than 2^32 seconds");
    return !field_errors_check(&errors, "authentication.k8s.io", "TokenRequest", account, err);
}

/* A member of "kubernetes.io" for an object: name and uid. */
static void name_object(cJSON *own, const char *member, const char *name, const char *uid)
{
    cJSON *o = cJSON_AddObjectToObject(own, member);
    json_map_set_str(o, "name", name);
    json_map_set_str(o, "uid", uid);
}

static void name_node(struct api_request *req, cJSON *own, const char *node)
{
    name_object(own, "node", node, NULL);
    cleanup_stored struct stored *s =
        storage_get(req->storage, resource_find("", "v1", "nodes"), "", node, NULL);
    if (s)
        json_set_str(own, "node.uid", s->uid);
}

static bool bind_object(struct api_request *req, const cJSON *request, const char *account,
                        cJSON *own, struct error **err)
{
    const cJSON *ref = json_path(request, "spec.boundObjectRef");
    const char *kind = json_str_or(ref, "kind", ""), *api = json_str_or(ref, "apiVersion", "");
    const char *name = json_str_or(ref, "name", ""), *uid = json_str_or(ref, "uid", "");
    if (!ref)
        return true;
    bool pod = !strcmp(kind, "Pod"), secret = !strcmp(kind, "Secret"), node = !strcmp(kind, "Node");
    if (strcmp(api, "v1") != 0 || (!pod && !secret && !node)) {
        api_error_bad_request(err, "cannot bind token to object of type %s, Kind=%s",
                              *api ? api : "/", kind);
        return false;
    }
    const struct resource *r = resource_find("", "v1", pod ? "pods" : secret ? "secrets" : "nodes");
    cleanup_stored struct stored *s =
        storage_get(req->storage, r, node ? "" : req->info.ns, name, err);
    if (!s)
        return false;
    cleanup_json cJSON *object = json_parse(s->json, s->len, err);
    if (!object)
        return false;
    if (*uid && strcmp(uid, s->uid) != 0) {
        error_set(err, 409, "Conflict",
                  "Operation cannot be fulfilled on %s \"%s\": the UID in the bound object "
                  "reference (%s) does not "
                  "match the UID in record. The object might have been deleted and then recreated",
                  r->plural, name, uid);
        return false;
    }
    const char *pods_node = json_str_or(object, "spec.nodeName", "");
    if (pod && strcmp(json_str_or(object, "spec.serviceAccountName", ""), account) != 0) {
        api_error_bad_request(err,
                              "cannot bind token for serviceaccount \"%s\" to pod running with "
                              "different serviceaccount name.",
                              account);
        return false;
    }
    name_object(own, pod ? "pod" : secret ? "secret" : "node", name, s->uid);
    if (pod && *pods_node)
        name_node(req, own, pods_node);
    return true;
}

static int64_t limit_validity(struct api_request *req, int64_t seconds)
{
    int64_t most = req->config->max_token_ms / 1000;
    if (!most || seconds <= most)
        return seconds;
    cleanup_free char *warning =
        mem_printf("requested expiration of %lld seconds shortened to %lld seconds",
                   (long long)seconds, (long long)most);
    api_warn(req, warning);
    return most;
}

bool token_request(struct api_request *req, cJSON *request, struct error **err)
{
    const char *ns = req->info.ns, *name = req->info.name;
    cleanup_stored struct stored *account = storage_get(req->storage, req->resource, ns, name, err);
    if (!account)
        return false;
    if (!jwt_can_sign(tokens.keys)) {
        error_set(err, 404, "NotFound", "the server could not find the requested resource");
        return false;
    }
    const char *uid = json_str_or(request, "metadata.uid", "");
    if (*uid && strcmp(uid, account->uid) != 0) {
        error_set(err, 409, "Conflict",
                  "Operation cannot be fulfilled on TokenRequest.authentication.k8s.io \"%s\": the UID in "
                  "the token request (%s) does not match the UID of the service account (%s)",
                  name, uid, account->uid);
        return false;
    }
    int64_t seconds = json_int(request, "spec.expirationSeconds", DEFAULT_SECONDS),
            now = time_now_seconds();
    if (bad_duration(seconds, name, err))
        return false;
    seconds = limit_validity(req, seconds);
    if (cJSON_GetArraySize(json_path(request, "spec.audiences")) == 0)
        json_set(request, "spec.audiences", json_dup(tokens.audiences));
    json_set_int(request, "spec.expirationSeconds", seconds);

    char id[37], expires[TIME_TEXT_MAX], created[TIME_TEXT_MAX];
    meta_uuid(id);
    cleanup_free char *subject = mem_printf(SA_USER_PREFIX "%s:%s", ns, name);
    cleanup_json cJSON *claims = cJSON_CreateObject();
    json_map_set(claims, "aud", json_dup(json_path(request, "spec.audiences")));
    json_set_int(claims, "exp", now + seconds);
    json_set_int(claims, "iat", now);
    json_map_set_str(claims, "iss", tokens.issuer);
    json_map_set_str(claims, "jti", id);
    cJSON *own = cJSON_CreateObject();
    json_map_set(claims, "kubernetes.io", own);
    json_map_set_str(own, "namespace", ns);
    if (!bind_object(req, request, name, own, err))
        return false;
    name_object(own, "serviceaccount", name, account->uid);
    json_set_int(claims, "nbf", now);
    json_map_set_str(claims, "sub", subject);
    cleanup_free char *token = jwt_sign(tokens.keys, claims, err);
    if (!token)
        return false;
    cleanup_free char *credential = mem_printf("JTI=%s", id);
    api_annotate(req, "authentication.kubernetes.io/issued-credential-id", credential);
    json_set_str(request, "metadata.name", name);
    json_set_str(request, "metadata.namespace", ns);
    json_set_str(request, "metadata.uid", account->uid);
    json_set_str(request, "metadata.creationTimestamp", time_format(now, created));
    cJSON *status = cJSON_CreateObject();
    json_map_set_str(status, "token", token);
    json_map_set_str(status, "expirationTimestamp", time_format(now + seconds, expires));
    json_map_set(request, "status", status);
    return true;
}

/* --- what others need to verify them --- */

static void reply(struct api_request *req, const char *type, cJSON *taken)
{
    cleanup_json cJSON *document = taken;
    char *text = json_text(document);
    struct httpd_request *http = api_answered(req, 200);
    httpd_add_header(http, "Cache-Control", "public, max-age=3600");
    httpd_reply_take(http, 200, type, text, strlen(text));
}

bool token_issuer_serve(struct api_request *req)
{
    const char *path = req->info.path;
    if (strcmp(req->info.verb, "get") != 0)
        return false;
    if (!strcmp(path, "/openid/v1/jwks")) {
        reply(req, "application/jwk-set+json", jwt_key_set(tokens.keys));
        return true;
    }
    if (strcmp(path, "/.well-known/openid-configuration") != 0)
        return false;
    cJSON *document = cJSON_CreateObject();
    cleanup_free char *keys =
        req->config->service_account_jwks_uri
            ? mem_strdup(req->config->service_account_jwks_uri)
            : mem_printf("https://%s:%lld/openid/v1/jwks", req->config->advertise_address,
                         (long long)req->config->secure_port);
    json_map_set_str(document, "issuer", tokens.issuer);
    json_map_set_str(document, "jwks_uri", keys);
    cJSON_AddItemToArray(cJSON_AddArrayToObject(document, "response_types_supported"),
                         cJSON_CreateString("id_token"));
    cJSON_AddItemToArray(cJSON_AddArrayToObject(document, "subject_types_supported"),
                         cJSON_CreateString("public"));
    json_map_set(document, "id_token_signing_alg_values_supported", jwt_algorithms(tokens.keys));
    reply(req, "application/json", document);
    return true;
}
