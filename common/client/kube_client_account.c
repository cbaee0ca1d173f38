#include "common/client/kube_client_account.h"
#include <string.h>
#include "common/json/json.h"
#include "common/client/kube_client_internal.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"

enum {
    TOKEN_SECONDS = 3600,
    /* Much earlier than it expires: a token also ends when its account is deleted, or when the
     * server's clock jumps. */
    RENEW_MS = 5 * 60 * 1000,
    RETRY_MS = 1000,
};

struct account_tokens {
    struct kube_client *issuer;
    char *namespace, *name;
    pthread_mutex_t lock; /* of the rest; held while a token is requested */
    char *token;
    int64_t renew_at_ms;
};

static cJSON *request_token(const struct account_tokens *a, struct error **err)
{
    cleanup_free char *path =
        kube_path_new("v1", "serviceaccounts", a->namespace, a->name, "token");
    cleanup_json cJSON *request = cJSON_CreateObject();
    json_set_int(request, "spec.expirationSeconds", TOKEN_SECONDS);
    return kube_create(a->issuer, path, request, err);
}

static cJSON *create_account_and_token(const struct account_tokens *a, struct error **err)
{
    cleanup_free char *path = kube_path_new("v1", "serviceaccounts", a->namespace, NULL, NULL);
    cleanup_json cJSON *account = cJSON_CreateObject();
    json_set_str(account, "metadata.name", a->name);
    struct error *why = NULL;
    cleanup_json cJSON *created = kube_create(a->issuer, path, account, &why);
    if (!created && !kube_error_is(why, "AlreadyExists")) {
        error_move(err, why);
        return NULL;
    }
    error_free(why);
    return request_token(a, err);
}

static void renew_token(struct account_tokens *a)
{
    cleanup_error struct error *err = NULL;
    cleanup_json cJSON *answer = request_token(a, &err);
    if (kube_error_is(err, "NotFound")) {
        error_free(err);
        err = NULL;
        answer = create_account_and_token(a, &err);
    }
    const char *token = json_str(answer, "status.token");
    a->renew_at_ms = time_monotonic_ms() + (token ? RENEW_MS : RETRY_MS);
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
    struct kube_client *client = kube_client_new(&config, err);
    if (!client)
        return NULL;
    client->account = mem_alloc(sizeof *client->account);
    *client->account = (struct account_tokens){.issuer = issuer,
                                               .namespace = mem_strdup(namespace),
                                               .name = mem_strdup(name),
                                               .lock = PTHREAD_MUTEX_INITIALIZER};
    return client;
}
