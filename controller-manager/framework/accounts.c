#include "controller-manager/framework/accounts.h"
#include "common/api/controller_accounts.h"
#include "common/base/backoff.h"
#include "common/base/log.h"
#include "common/base/text.h"
#include "common/base/timefmt.h"
#include "common/client/kube_client_account.h"
#include "common/json/json.h"
#include "common/linux/service_notify.h"
#include "common/program/component.h"

#define NAMESPACE "kube-system"
enum { RETRY_MIN_MS = 10, RETRY_MAX_MS = 500 };
enum { REFUSALS_MAX = 20 }; /* a kube-apiserver that is starting refuses everything */

/* A part of a controller has that controller's account, unless it has one of its own. */
static const char *account_of(const struct controller_type *type)
{
    const char *own = controller_account_name(type->name);
    return own || !type->part_of ? own : controller_account_name(type->part_of);
}

struct kube_client *account_client_new(struct kube_client *manager_client,
                                       const struct controller_type *type)
{
    const char *name = account_of(type);
    return name ? kube_client_for_account(manager_client, NAMESPACE, name, NULL) : NULL;
}

void account_create(const struct controller *c)
{
    const char *name = controller_account_name(c->type->name);
    struct informer *accounts = manager_find_informer(c->manager, "v1", "serviceaccounts");
    cleanup_object struct kube_object *cached =
        name && accounts ? informer_get_ns(accounts, NAMESPACE, name) : NULL;
    if (name && !cached)
        kube_create_account(manager_config(c->manager)->client, NAMESPACE, name, NULL);
}

bool accounts_are_needed(struct kube_client *manager_client)
{
    cleanup_json cJSON *request = cJSON_CreateObject();
    for (int attempt = 0, refusals = 0; !component_stopping(); attempt++) {
        cleanup_error struct error *err = NULL;
        cleanup_json cJSON *review = kube_create(
            manager_client, "/apis/authentication.k8s.io/v1/selfsubjectreviews", request, &err);
        if (review || err->code == 404 || (err->code == 403 && ++refusals > REFUSALS_MAX))
            return same_text(json_str_or(review, "status.userInfo.username", ""),
                             CONTROLLER_MANAGER_USER) &&
                   !json_has_str(json_path(review, "status.userInfo.groups"), "system:masters");
        if (!attempt) {
            log_warn("Cannot ask the API server for the user's name; will retry", "err",
                     error_message(err));
            service_notify_ready("Waiting for the API server");
        }
        time_sleep_ms(backoff_delay(RETRY_MIN_MS, RETRY_MAX_MS, attempt));
    }
    return false;
}
