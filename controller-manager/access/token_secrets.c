/* Deletes the Secrets of type kubernetes.io/service-account-token whose ServiceAccount does not
 * exist, and takes a deleted one out of its ServiceAccount's list. The apiserver adds the token
 * after such a Secret is written. */
#include <stdlib.h>
#include <string.h>
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/json/json.h"
#include "controller-manager/framework/controller.h"
#include "controller-manager/framework/objects.h"
#include "controller-manager/framework/requests.h"

#define TOKEN_TYPE   "kubernetes.io/service-account-token"
#define ACCOUNT_NAME "kubernetes.io/service-account.name"
#define ACCOUNT_UID  "kubernetes.io/service-account.uid"

/* The queue's keys are Secrets. After a deletion, a space and the ServiceAccount's name follow. */
struct token_secrets {
    struct informer *secrets, *accounts;
};

/* NULL if the Secret holds no token. */
static const char *account_name(const cJSON *secret)
{
    bool is_token = same_text(json_str_or(secret, "type", ""), TOKEN_TYPE);
    return is_token ? meta_annotation(secret, ACCOUNT_NAME) : NULL;
}

static bool read_in_namespace(struct controller *c, const char *resource, const char *ns,
                              const char *name, cJSON **live, struct error **err)
{
    cleanup_free char *path = kube_path_new("v1", resource, ns, name, NULL);
    return read_live(c->client, path, NULL, live, err);
}

static bool write_back(struct controller *c, const char *resource, const cJSON *object,
                       struct error **err)
{
    cleanup_error struct error *e = NULL;
    cleanup_json cJSON *answer = update_object(c->client, "v1", resource, object, &e);
    return write_settled(answer != NULL, &e, "NotFound", err);
}

static bool remove_reference(struct controller *c, const char *key, struct error **err)
{
    struct token_secrets *s = c->state;
    cleanup_free char *secret_key = mem_strndup(key, strcspn(key, " "));
    cleanup_free char *ns = mem_strndup(key, strcspn(key, "/"));
    const char *name = strchr(key, ' ') + 1;
    cleanup_object struct kube_object *successor = informer_get(s->secrets, secret_key);
    cleanup_json cJSON *account = NULL;
    if (successor)
        return true;
    if (!read_in_namespace(c, "serviceaccounts", ns, name, &account, err))
        return false;
    cJSON *references = json_get(account, "secrets");
    int count = cJSON_GetArraySize(references);
    for (int i = count - 1; i >= 0; i--)
        if (same_text(json_str_or(cJSON_GetArrayItem(references, i), "name", ""),
                      secret_key + strlen(ns) + 1))
            cJSON_DeleteItemFromArray(references, i);
    return count == cJSON_GetArraySize(references) ||
           write_back(c, "serviceaccounts", account, err);
}

static bool sync_token_secret(struct controller *c, const char *key, struct error **err)
{
    struct token_secrets *s = c->state;
    if (strchr(key, ' '))
        return remove_reference(c, key, err);
    cleanup_object struct kube_object *secret = informer_get(s->secrets, key);
    const char *name = secret ? account_name(secret->json) : NULL;
    if (!name)
        return true;
    const char *uid = meta_annotation(secret->json, ACCOUNT_UID);
    bool has_uid = uid && *uid;
    cleanup_object struct kube_object *cached = informer_get_ns(s->accounts, secret->ns, name);
    if (cached && has_uid && same_text(cached->uid, uid))
        return true;
    cleanup_json cJSON *account = NULL;
    if (!read_in_namespace(c, "serviceaccounts", secret->ns, name, &account, err))
        return false;
    if (account && (!has_uid || same_text(meta_uid(account), uid)))
        return true;
    cleanup_free char *path = object_path("v1", "secrets", secret->json);
    return delete_observed(c->client, path, secret->json, (struct deletion){0}, err);
}

static void on_secret(void *userdata, enum informer_event event, const struct kube_object *old,
                      const struct kube_object *new_object)
{
    struct controller *c = userdata;
    if (event != INFORMER_DELETED) {
        workqueue_add(c->queue, new_object->key);
        return;
    }
    struct token_secrets *s = c->state;
    const char *name = account_name(old->json), *uid = meta_annotation(old->json, ACCOUNT_UID);
    cleanup_object struct kube_object *account =
        name ? informer_get_ns(s->accounts, old->ns, name) : NULL;
    if (account && (!uid || !*uid || same_text(uid, account->uid))) {
        cleanup_free char *key = mem_printf("%s %s", old->key, name);
        workqueue_add(c->queue, key);
    }
}

static void on_account(void *userdata, enum informer_event event, const struct kube_object *old,
                       const struct kube_object *new_object)
{
    struct controller *c = userdata;
    struct token_secrets *s = c->state;
    cleanup_objects struct kube_object_list secrets = {0};
    if (event == INFORMER_DELETED || (old && !same_text(old->uid, new_object->uid)))
        informer_by_index(s->secrets, "namespace", old->ns, &secrets);
    for (size_t i = 0; i < secrets.count; i++)
        workqueue_add(c->queue, secrets.items[i]->key);
}

static void setup_token_secrets(struct controller *c)
{
    struct token_secrets *s = mem_alloc(sizeof(*s));
    c->state = s;
    /* Not a shared informer, which would hold the annotations of all Secrets. */
    s->secrets = informer_new(&(struct informer_options){.client = c->client,
                                                         .api_version = "v1",
                                                         .resource = "secrets",
                                                         .field_selector = "type=" TOKEN_TYPE,
                                                         .fields = "type metadata.annotations"});
    s->accounts = manager_metadata_informer(c->manager, "v1", "serviceaccounts");
    informer_add_handler(s->secrets, on_secret, c);
    informer_add_handler(s->accounts, on_account, c);
}

static void start_token_secrets(struct controller *c)
{
    informer_start(((struct token_secrets *)c->state)->secrets);
}

static void stop_token_secrets(struct controller *c)
{
    informer_stop(((struct token_secrets *)c->state)->secrets);
}

static void free_token_secrets(struct controller *c)
{
    struct token_secrets *s = c->state;
    informer_free(s->secrets);
    free(s);
}

const struct controller_type token_secret_controller = {.name = "serviceaccount-token-controller",
                                                        .queue = "serviceaccount_tokens_secret",
                                                        .workers = 1,
                                                        .setup = setup_token_secrets,
                                                        .start = start_token_secrets,
                                                        .reconcile = sync_token_secret,
                                                        .stop = stop_token_secrets,
                                                        .free_state = free_token_secrets};
