/* Who asks: by a client certificate, by a bearer token, or nobody in particular.
 *
 * A token is shown to the token file, service accounts, bootstrap tokens, OIDC issuers and the
 * webhook, in Kubernetes' order; the first that knows it says whose it is. */
#include <string.h>
#include <strings.h>
#include "apiserver/auth/auth.h"
#include "apiserver/auth/oidc.h"
#include "apiserver/auth/rbac.h"
#include "apiserver/auth/request_header.h"
#include "apiserver/auth/revocation.h"
#include "apiserver/auth/token.h"
#include "apiserver/auth/token_bootstrap.h"
#include "apiserver/auth/token_file.h"
#include "apiserver/auth/token_webhook.h"
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/json/json_find.h"
#include "common/program/features.h"

/* Constant after authentication_configure(). */
static struct authentication_options options = {.anonymous = true};
static const char *own_issuers; /* joined by commas; may be NULL */
static cJSON *anonymous_config; /* of the file; NULL when the flag decides */

static struct config_slot configured = {.mutex = PTHREAD_MUTEX_INITIALIZER};

/* Why the configuration does not go with the flags or with the one in force; NULL when it does. */
static const char *conflict_of(const cJSON *document)
{
    const cJSON *anonymous = json_get(document, "anonymous"), *jwt;
    if (configured.current && !json_equal(anonymous, anonymous_config))
        return "anonymous: Forbidden: changed from initial configuration file";
    if (anonymous && options.anonymous_given)
        return "anonymous: Forbidden: --anonymous-auth flag cannot be set when anonymous field is "
               "configured in authentication configuration file";
    cJSON_ArrayForEach(jwt, json_get(document, "jwt"))
    {
        if (own_issuers && one_of(json_str(jwt, "issuer.url"), own_issuers))
            return "issuer.url: URL must not overlap with --service-account-issuer";
    }
    return NULL;
}

/* Takes c, which is NULL after an error. One thread at a time replaces the configuration. */
static bool use_config(struct authentication_config *c, struct error **err)
{
    if (!c)
        return false;
    const char *why = conflict_of(c->document);
    if (why) {
        error_setf(err, "%s", why);
        c->base.free(&c->base);
        return false;
    }
    if (!configured.current)
        anonymous_config = json_dup(json_get(c->document, "anonymous"));
    config_replace(&configured, &c->base);
    return true;
}

static bool apply_config(const char *text, struct error **err)
{
    const struct authentication_config *before = (struct authentication_config *)configured.current;
    return use_config(authentication_config_parse(text, before, err), err);
}

bool authentication_configure(const struct authentication_options *o,
                              const char *service_account_issuers, struct error **err)
{
    options = *o;
    own_issuers = service_account_issuers;
    if ((o->token_file && !token_file_load(o->token_file, err)) ||
        (o->webhook_file && !token_webhook_configure(o, err)))
        return false;
    if (!oidc_flags_given(&o->oidc))
        return !o->config_file ||
               config_follow("authentication", o->config_file, apply_config, err);
    if (o->config_file) {
        error_setf(err, "authentication-config file and oidc-* flags are mutually exclusive");
        return false;
    }
    return use_config(oidc_flags_config(&o->oidc, err), err);
}

bool auth_start(const struct api_config *config, struct storage *storage, struct error **err)
{
    node_graph_start(storage);
    return token_start(config, storage, err) && rbac_watch_start(storage, err) &&
           revocation_start(storage, err);
}

bool auth_must_wait(struct error **err)
{
    error_set(err, 0, AUTH_MUST_WAIT, "another server must be asked");
    return false;
}

/* --- tokens --- */

/* UserInfo of a bootstrap token or an ID token. */
static cJSON *user_of_local_token(const char *token, bool may_wait, struct error **err)
{
    cJSON *info = options.bootstrap_tokens ? token_bootstrap_authenticate(token) : NULL;
    struct compiled *c = info ? NULL : config_hold(&configured);
    if (c)
        info = oidc_authenticate((struct authentication_config *)c, token, may_wait, err);
    compiled_release(c);
    return info;
}

/* named: the audiences that a token is for; none stands for the API's. */
static bool check_audiences(const cJSON *wanted, const cJSON *named, cJSON **found,
                            struct error **err)
{
    if (!cJSON_GetArraySize(named))
        named = token_api_audiences();
    if (wanted == named && !found)
        return true;
    cleanup_json cJSON *both = token_common_audiences(wanted, named);
    if (!both->child)
        error_setf(err, "token audiences is invalid for the target audiences");
    else if (found)
        *found = json_dup(both);
    return both->child != NULL;
}

static void set_authenticated(struct api_user *user, cJSON *info)
{
    if (!cJSON_IsArray(json_get(info, "groups")))
        json_set(info, "groups", cJSON_CreateArray());
    cJSON *groups = json_get(info, "groups");
    if (strcmp(json_str_or(info, "username", ""), USER_ANONYMOUS) != 0 &&
        !json_has_str(groups, GROUP_AUTHENTICATED) && !json_has_str(groups, GROUP_UNAUTHENTICATED))
        json_append_str(groups, GROUP_AUTHENTICATED);
    api_user_from_json(user, info);
}

bool auth_authenticate_token(const char *token, const cJSON *audiences, bool may_wait,
                             struct api_user *user, cJSON **found, struct error **err)
{
    const cJSON *wanted = audiences && audiences->child ? audiences : token_api_audiences();
    if (token_file_authenticate(token, user))
        return check_audiences(wanted, NULL, found, err);
    if (!may_wait && token_must_ask_store())
        return auth_must_wait(err);
    cleanup_error struct error *of_account = NULL, *of_issuer = NULL, *of_webhook = NULL;
    if (token_authenticate(token, audiences, may_wait, user, found, &of_account))
        return true;
    if (error_is(of_account, AUTH_MUST_WAIT))
        return auth_must_wait(err);
    cleanup_json cJSON *local = user_of_local_token(token, may_wait, &of_issuer), *review = NULL;
    if (!local && !error_is(of_issuer, AUTH_MUST_WAIT))
        review = token_webhook_review(token, wanted, may_wait, &of_webhook);
    if (!local && !review) {
        const struct error *why = of_webhook ? of_webhook : of_issuer ? of_issuer : of_account;
        if (error_is(why, AUTH_MUST_WAIT))
            return auth_must_wait(err);
        error_setf(err, "%s", error_message(why));
        return false;
    }
    if (!check_audiences(wanted, json_get(review, "audiences"), found, err))
        return false;
    set_authenticated(user, local ? local : json_get(review, "user"));
    return true;
}

/* --- requests --- */

static bool anonymous_may_ask(const char *path)
{
    if (!anonymous_config)
        return options.anonymous;
    const cJSON *conditions = json_get(anonymous_config, "conditions");
    if (json_find(conditions, "path", path))
        return true;
    return !cJSON_GetArraySize(conditions) && json_bool(anonymous_config, "enabled", false);
}

static bool unauthorized(struct error **err)
{
    error_set(err, 401, "Unauthorized", "Unauthorized");
    return false;
}

static bool authenticate_bearer(struct api_request *req, const char *token, bool may_wait,
                                struct error **err)
{
    cleanup_error struct error *why = NULL;
    if (auth_authenticate_token(token, NULL, may_wait, &req->user, NULL, &why)) {
        if (req->user.warning)
            api_warn(req, req->user.warning);
        token_annotate_legacy_use(req, token);
        return true;
    }
    if (error_is(why, AUTH_MUST_WAIT))
        return auth_must_wait(err);
    log_debug(2, "Unable to authenticate the request", "err", error_message(why));
    return unauthorized(err);
}

static void set_certificate_user(struct api_request *req, const char *cn, const char *uid)
{
    const char *const *orgs = httpd_client_orgs(req->http);
    size_t n = 0;
    while (orgs && orgs[n])
        n++;
    cleanup_free const char **groups = mem_alloc(sizeof *groups * (n + 2));
    if (n)
        memcpy(groups, orgs, n * sizeof *groups);
    groups[n] = GROUP_AUTHENTICATED;
    api_user_set(&req->user, cn, groups);
    req->user.uid = mem_strdup(uid);
}

bool auth_authenticate(struct api_request *req, bool may_wait, struct error **err)
{
    struct httpd_request *http = req->http;
    cleanup_json cJSON *of_proxy = request_header_user(req);
    if (of_proxy) {
        set_authenticated(&req->user, of_proxy);
        return true;
    }
    const char *cn = httpd_client_cn(http);
    const char *uid =
        feature_enabled(FEATURE_AllowParsingUserUIDFromCertAuth) ? httpd_client_uid(http) : NULL;
    /* A refused certificate leaves the decision to the token, but is never anonymous. */
    bool is_refused = httpd_client_cert_invalid(http) || (uid && !*uid) || (!cn && httpd_proxy_cn(http));
    if (!is_refused && cn && *cn) {
        set_certificate_user(req, cn, uid);
        return true;
    }
    /* A token that nobody can vouch for is a failed login, not an anonymous request. */
    const char *authorization = httpd_header(http, "Authorization");
    if (authorization && !strncasecmp(authorization, "Bearer ", 7)) {
        const char *token = authorization + 7;
        while (*token == ' ')
            token++;
        return authenticate_bearer(req, token, may_wait, err);
    }
    if (is_refused || !anonymous_may_ask(req->info.path))
        return unauthorized(err);
    api_user_set(&req->user, USER_ANONYMOUS, (const char *const[]){GROUP_UNAUTHENTICATED, NULL});
    return true;
}
