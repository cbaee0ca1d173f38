/* Admission webhooks: servers of other people that are asked about writes.
 * https://kubernetes.io/docs/reference/access-authn-authz/extensible-admission-controllers/
 *
 * webhook_list.c knows them, webhook_match.c which of them a write concerns, webhook_review.c what
 * they are asked and what they answer, webhook_call.c asks; webhook_mutate.c and webhook_validate.c
 * are the steps of the chain. */
#pragma once
#include "apiserver/admission/admission.h"
#include "apiserver/admission/followed.h"
#include "apiserver/admission/match.h"
#include "apiserver/admission/view.h"
#include "apiserver/outbound/outbound.h"
#include "apiserver/validation/expressions.h"

struct webhook {
    const char *name, *configuration;
    const cJSON *client_config;
    char *authority; /* PEM, or NULL */
    struct match match;
    struct expressions conditions;
    bool mutating;
    bool is_static;        /* from a file */
    bool ignores_failures; /* failurePolicy */
    bool takes_dry_runs;   /* sideEffects */
    bool reinvoked;        /* reinvocationPolicy */
    const char *version; /* of AdmissionReview: "v1", "v1beta1"; NULL: it takes none that we know */
    int64_t timeout_ms;
    atomic_int under_way; /* calls */
};

/* All of one kind, in the order in which they are asked. */
struct webhook_list {
    struct compiled compiled;
    cJSON *configurations; /* strings and JSON of the webhooks lie in it */
    size_t count;
    struct webhook items[];
};
void webhooks_start(struct storage *storage);
/* Replaces those from files, which are called first. Copies the array. */
void webhooks_set_static(bool mutating, const cJSON *configurations);
/* Held until released (compiled_release); NULL: there are none. */
struct webhook_list *webhooks_hold(bool mutating);
struct webhook_list *webhook_list_new(cJSON *configurations_taken,
                                      bool mutating); /* NULL: there are none */

/* --- webhook_match.c --- */
/* Whether h is to be asked: *shown is the resource in whose form it wants to see the object, or
 * NULL. Borrowed: it is served at the moment, like a->r. False with an error when that cannot be
 * told. */
bool webhook_matches(const struct webhook *h, struct admission_request *a,
                     const struct resource_list *served, const struct resource **shown,
                     struct error **err);

/* --- webhook_review.c --- */
struct webhook_question {
    struct webhook *hook;
    const struct resource *shown;
    const cJSON *object, *old; /* in its form */
    size_t index;              /* among those that are asked */
    char uid[37];
};
void webhook_review_print(const struct webhook_question *q, struct admission_request *a,
                          struct buf *out);
struct webhook_answer {
    cJSON *review;
    const cJSON *response; /* in it */
    bool allowed;
    cJSON *patch; /* a JSON patch, or NULL */
};
void webhook_answer_clear(struct webhook_answer *w);
#define cleanup_webhook_answer __attribute__((cleanup(webhook_answer_clear)))
/* False with the error without HTTP meaning when the answer is none. */
bool webhook_review_read(const struct webhook_question *q, const struct outbound_call *call,
                         struct webhook_answer *out, struct error **err);
/* The Status with which the client is refused. */
void webhook_denial(const struct webhook *h, const struct webhook_answer *answer,
                    struct error **err);

/* --- webhook_call.c --- */
/* Asks all at once. errors[i] is set where the write must not go on: refused, or failed and not to
 * be ignored. answers[i] (zeroed) is the answer of who allowed it, to be cleared. */
void webhooks_ask(struct webhook_question *questions, size_t count, struct admission_request *a,
                  struct webhook_answer *answers, struct error **errors);
