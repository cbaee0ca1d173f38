/* May a user do something?
 *
 * The authorizers are asked in their order until one allows or denies. When none does, the answer
 * is no, with the reasons of all; if one of them failed, that is the server's fault and a 500. */
#include <string.h>
#include "apiserver/auth/authorizers.h"
#include "apiserver/auth/rbac.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/text.h"

void auth_attributes_of(const struct api_request *req, struct auth_attributes *out)
{
    const struct request_info *i = &req->info;
    *out = (struct auth_attributes){
        .user = &req->user,
        .verb = i->verb,
        .is_resource = i->is_resource,
        .group = i->group,
        .version = i->version,
        .resource = i->resource,
        .subresource = i->subresource,
        .ns = i->ns,
        .name = i->name,
        .field_selector = i->field_selector,
        .label_selector = i->label_selector,
        .path = i->path,
    };
}

static struct authorizer node_and_rbac[] = {{.type = AUTHORIZER_NODE}, {.type = AUTHORIZER_RBAC}};
static const struct authorizers usual = {.count = ARRAY_LEN(node_and_rbac), .items = node_and_rbac};
static struct config_slot configured = {.mutex = PTHREAD_MUTEX_INITIALIZER};
static atomic_bool has_webhook;

static void use_chain(struct authorizers *chain)
{
    atomic_store(&has_webhook, (chain->types >> AUTHORIZER_WEBHOOK) & 1);
    config_replace(&configured, &chain->base);
}

static bool apply_config(const char *text, struct error **err)
{
    /* Only this function replaces it. */
    const struct authorizers *before = (struct authorizers *)configured.current;
    struct authorizers *chain = authorizers_parse(text, err);
    if (!chain)
        return false;
    if (before && ((before->types ^ chain->types) & ~(1u << AUTHORIZER_WEBHOOK))) {
        error_setf(err, "non-webhook authorizer types must not change");
        chain->base.free(&chain->base);
        return false;
    }
    use_chain(chain);
    return true;
}

bool authorization_configure(const struct authorization_options *o, struct error **err)
{
    if (o->config_file && (o->modes || o->webhook_file || o->webhook_version)) {
        error_setf(err, "--authorization-config can not be specified when --authorization-mode or "
                        "--authorization-webhook-* flags are defined");
        return false;
    }
    if (o->config_file)
        return config_follow("authorization", o->config_file, apply_config, err);
    struct authorizers *chain = authorizers_of_flags(o, err);
    if (chain)
        use_chain(chain);
    return chain != NULL;
}

bool auth_has_webhook(void)
{
    return atomic_load(&has_webhook);
}

static enum auth_decision ask_authorizer(const struct authorizer *authorizer,
                                         const struct auth_attributes *a, unsigned flags,
                                         struct buf *reason, struct error **err)
{
    switch (authorizer->type) {
    case AUTHORIZER_NODE:
        if (node_authorize(a, flags & AUTH_MAY_WAIT, reason, err))
            return AUTH_ALLOW;
        /* A later authorizer must not deny what this one would allow. The client gets the error. */
        return *err ? AUTH_DENY : AUTH_NO_OPINION;
    case AUTHORIZER_RBAC:
        if (!rbac_allowed(a))
            return AUTH_NO_OPINION;
        if (flags & AUTH_EXPLAIN)
            rbac_explain(a, reason);
        return AUTH_ALLOW;
    case AUTHORIZER_WEBHOOK:
        return webhook_authorize(&authorizer->webhook, a, flags & AUTH_MAY_WAIT, reason, err);
    case AUTHORIZER_ALLOW:
        return AUTH_ALLOW;
    case AUTHORIZER_DENY:
        buf_adds(reason, "Everything is forbidden.");
    }
    return AUTH_NO_OPINION;
}

enum auth_decision auth_decide(const struct auth_attributes *a, unsigned flags, struct buf *reason,
                               struct error **failure)
{
    if (api_user_in_group(a->user, GROUP_MASTERS))
        return AUTH_ALLOW;
    struct compiled *held = config_hold(&configured);
    const struct authorizers *chain = held ? (struct authorizers *)held : &usual;
    enum auth_decision decision = AUTH_NO_OPINION;
    cleanup_buf struct buf reasons = {0}, own = {0};
    struct error *failed = NULL;
    for (size_t i = 0; i < chain->count && decision == AUTH_NO_OPINION; i++) {
        struct error *why = NULL;
        decision = ask_authorizer(&chain->items[i], a, flags, &own, &why);
        if (decision != AUTH_NO_OPINION) /* who decides speaks alone */
            buf_clear(&reasons);
        if (decision != AUTH_NO_OPINION || why) {
            error_free(failed);
            failed = why;
        }
        if (own.len)
            buf_printf(&reasons, "%s%s", reasons.len ? "\n" : "", own.data);
        buf_clear(&own);
    }
    compiled_release(held);
    if (reason && reasons.len)
        buf_adds(reason, reasons.data);
    error_move(failure, failed);
    return decision;
}

bool auth_allowed(const struct auth_attributes *a, struct buf *reason)
{
    return auth_decide(a, AUTH_MAY_WAIT, reason, NULL) == AUTH_ALLOW;
}

void auth_forbidden(struct error **err, const struct auth_attributes *a, const char *reason)
{
    if (!err)
        return;
    cleanup_buf struct buf b = {0};
    if (!a->is_resource) {
        buf_printf(&b, "forbidden: User \"%s\" cannot %s path \"%s\"", a->user->name, a->verb,
                   a->path);
    } else {
        buf_adds(&b, a->resource);
        if (*a->group)
            buf_printf(&b, ".%s", a->group);
        if (*a->name)
            buf_printf(&b, " \"%s\"", a->name);
        buf_printf(&b,
                   " is forbidden: User \"%s\" cannot %s resource \"%s%s%s\" in API group \"%s\"",
                   a->user->name, a->verb, a->resource, *a->subresource ? "/" : "", a->subresource,
                   a->group);
        if (*a->ns)
            buf_printf(&b, " in the namespace \"%s\"", a->ns);
        else
            buf_adds(&b, " at the cluster scope");
    }
    if (reason && *reason)
        buf_printf(&b, ": %s", reason);
    error_set(err, 403, "Forbidden", "%s", buf_str(&b));
    cleanup_json cJSON *details = cJSON_CreateObject();
    if (a->is_resource) {
        if (*a->name)
            json_map_set_str(details, "name", a->name);
        if (*a->group)
            json_map_set_str(details, "group", a->group);
        json_map_set_str(details, "kind", a->resource);
    }
    (*err)->details = json_text(details);
}

bool auth_authorize_with(struct api_request *req, unsigned flags, struct error **err)
{
    if (auth_has_webhook())
        api_note_credential(req);
    struct auth_attributes a;
    auth_attributes_of(req, &a);
    cleanup_buf struct buf reason = {0};
    struct error *failure = NULL;
    enum auth_decision decision = auth_decide(&a, flags, &reason, &failure);
    if (decision == AUTH_UNDECIDED)
        return auth_must_wait(err);
    if (flags & AUTH_EXPLAIN) {
        if (!failure)
            api_annotate(req, "authorization.k8s.io/decision",
                         decision == AUTH_ALLOW ? "allow" : "forbid");
        api_annotate(req, "authorization.k8s.io/reason",
                     failure ? "internal error" : buf_str(&reason));
    }
    if (failure)
        error_move(err, failure);
    else if (decision != AUTH_ALLOW)
        auth_forbidden(err, &a, buf_str(&reason));
    else if (a.is_resource)
        req->scope = (struct storage_scope){.resource = a.resource, .ns = a.ns, .name = a.name};
    return decision == AUTH_ALLOW;
}
