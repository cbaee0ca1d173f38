#include "common/client/kube_client_account.h"
#include <string.h>
#include "common/json/json.h"
#include "common/client/kube_client_internal.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"
#include "common/trace/span_step.h"

enum {
    TOKEN_SECONDS = 3600,
    RENEW_MS = TOKEN_SECONDS / 2 * 1000,
    RETRY_MS = 200, /* the least time between two requests for a token */
};

struct account_tokens {
    struct kube_client *issuer;
    char *namespace, *name;
    pthread_mutex_t lock; /* of the rest; held while a token is requested */
    char *token;
    int64_t requested_at_ms, renew_at_ms;
};

static cJSON *request_token(const struct account_tokens *a, struct error **err)
{
    cleanup_free char *path =
        kube_path_new("v1", "serviceaccounts", a->namespace, a->name, "token");
    cleanup_json cJSON *request = cJSON_CreateObject();
    json_set_int(request, "spec.expirationSeconds", TOKEN_SECONDS);
    return kube_create(a->issuer, path, request, err);
}

bool kube_create_account(struct kube_client *c, const char *namespace, const char *name,
                         struct error **err)
{
    cleanup_free char *path = kube_path_new("v1", "serviceaccounts", namespace, NULL, NULL);
    cleanup_json cJSON *account = cJSON_CreateObject();
    json_set_str(account, "metadata.name", name);
    struct error *why = NULL;
    cleanup_json cJSON *created = kube_create(c, path, account, &why);
    bool exists = created || kube_error_is(why, "AlreadyExists");
    error_move(exists ? NULL : err, why);
    return exists;
}

static void renew_token(struct account_tokens *a)
{
    struct step *step = step_current();
    step_set_current(NULL); /* these requests are no part of the caller's work */
    cleanup_error struct error *err = NULL;
    cleanup_json cJSON *answer = request_token(a, &err);
    if (kube_error_is(err, "NotFound")) {
        error_free(err);
        err = NULL;
        if (kube_create_account(a->issuer, a->namespace, a->name, &err))
            answer = request_token(a, &err);
    }
    step_set_current(step);
    const char *token = json_str(answer, "status.token");
    a->requested_at_ms = time_monotonic_ms();
    a->renew_at_ms = a->requested_at_ms + (token ? RENEW_MS : RETRY_MS);
    if (!token) {
        log_warn("Cannot get a token for a ServiceAccount", "name", a->name, "err",
                 error_message(err));
        return;
    }
    free(a->token);
    a->token = mem_strdup(token);
}

char *account_tokens_authorization(struct account_tokens *a)
{
    pthread_mutex_lock(&a->lock);
    if (time_monotonic_ms() >= a->renew_at_ms)
        renew_token(a);
    /* Without a token the request must fail, not pass as an anonymous one. */
    char *header = mem_printf("Authorization: Bearer %s", a->token ? a->token : "none");
    pthread_mutex_unlock(&a->lock);
    return header;
}

void account_tokens_refused(struct account_tokens *a)
{
    pthread_mutex_lock(&a->lock);
    a->renew_at_ms = a->requested_at_ms + RETRY_MS;
    pthread_mutex_unlock(&a->lock);
}

void account_tokens_free(struct account_tokens *a)
{
    if (!a)
        return;
    pthread_mutex_destroy(&a->lock);
    free(a->namespace);
    free(a->name);
    free(a->token);
    free(a);
}

struct kube_client *kube_client_for_account(struct kube_client *issuer, const char *namespace,
                                            const char *name, struct error **err)
{
    cleanup_free char *user_agent =
        mem_printf("%s/system:serviceaccount:%s:%s", issuer->config.user_agent, namespace, name);
    const struct kube_client_config config = {.server = issuer->config.server,
                                              .ca_file = issuer->config.ca_file,
                                              .insecure = issuer->config.insecure,
                                              .proxy_url = issuer->config.proxy_url,
                                              .server_name = issuer->config.server_name,
                                              .user_agent = user_agent};
    /* All accounts share connections, but not the issuer's: its certificate would count. */
    if (!issuer->anonymous && !(issuer->anonymous = kube_client_new(&config, err)))
        return NULL;
    struct kube_client *client = kube_client_new(&config, err);
    if (!client)
        return NULL;
    http_client_free(client->http);
    client->http = issuer->anonymous->http;
    client->dials_max = issuer->dials_max;
    write_gate_free(client->gate);
    client->gate = issuer->gate;
    client->account = mem_alloc(sizeof *client->account);
    *client->account = (struct account_tokens){.issuer = issuer,
                                               .namespace = mem_strdup(namespace),
                                               .name = mem_strdup(name),
                                               .lock = PTHREAD_MUTEX_INITIALIZER};
    return client;
}
