#include "apiserver/storage/scope.h"
#include "apiserver/object/status.h"
#include "common/base/log.h"

static _Thread_local const struct storage_scope *write_limit;

bool storage_scope_refuse(const struct resource *r, const char *ns, const char *name,
                          struct error **err)
{
    log_warn("Refused a key outside what was authorized", "resource", r->plural, "namespace",
             ns ? ns : "", "name", name ? name : "");
    api_error_forbidden(err, r, name ? name : "",
                        "it is outside what the request was authorized for");
    return false;
}

bool storage_scope_check(const struct storage_scope *scope, const struct resource *r,
                         const char *ns, const char *name, struct error **err)
{
    name = name ? name : "";
    const char *home = r->is_namespace ? name : r->namespaced && ns ? ns : "";
    bool is_within =
        scope->resource && (!*scope->ns || same_text(home, scope->ns)) &&
        (!*scope->name || !same_text(r->plural, scope->resource) || same_text(name, scope->name));
    return is_within || storage_scope_refuse(r, ns, name, err);
}

void storage_scope_limit_writes(const struct storage_scope *scope)
{
    write_limit = scope;
}

bool storage_scope_check_write(const struct resource *r, const char *ns, const char *name,
                               bool is_side_effect, struct error **err)
{
    if (!write_limit)
        return true;
    struct storage_scope scope = *write_limit;
    if (is_side_effect)
        scope.name = "";
    return storage_scope_check(&scope, r, ns, name, err);
}
