/* AdmissionReview: what a webhook is asked, and what it answers.
 * https://kubernetes.io/docs/reference/access-authn-authz/extensible-admission-controllers/#webhook-request-and-response
 */
#include <stdlib.h>
#include <string.h>
#include "apiserver/admission/builtin.h"
#include "apiserver/admission/webhook.h"
#include "common/json.h"
#include "common/mem.h"

/* --- the question --- */

void webhook_review_print(const struct webhook_question *q, struct admission_request *a,
                          struct buf *b)
{
    buf_printf(
        b,
        "{\"kind\":\"AdmissionReview\",\"apiVersion\":\"admission.k8s.io/%s\",\"request\":{\"uid\":\"%s\"",
        q->hook->version, q->uid);
    view_print_request(a, q->shown, q->object, q->old, b);
    buf_adds(b, "}}");
}

/* --- the answer --- */

void webhook_answer_clear(struct webhook_answer *w)
{
    json_cleanup(&w->review);
    json_cleanup(&w->patch);
}

static bool invalid(struct error **err, char *why_taken)
{
    error_setf(err, "received invalid webhook response: %s", why_taken);
    free(why_taken);
    return false;
}

static bool check_identity(const struct webhook_question *q, const struct webhook_answer *w,
                           struct error **err)
{
    const char *uid = json_str_or(w->response, "uid", ""),
               *version = json_str_or(w->review, "apiVersion", ""),
               *kind = json_str_or(w->review, "kind", "");
    if (!strcmp(q->hook->version, "v1beta1")) /* which was never looked at so closely */
        return true;
    if (strcmp(uid, q->uid) != 0)
        return invalid(err,
                       mem_printf("expected response.uid=\"%s\", got \"%.100s\"", q->uid, uid));
    if (strcmp(version, "admission.k8s.io/v1") != 0 || strcmp(kind, "AdmissionReview") != 0)
        return invalid(
            err,
            mem_printf(
                "expected webhook response of admission.k8s.io/v1, Kind=AdmissionReview, got %s%.100s, Kind=%.100s",
                strchr(version, '/') ? "" : "/", version, kind));
    return true;
}

static bool read_patch(const struct webhook_question *q, struct webhook_answer *w,
                       struct error **err)
{
    const char *patch = json_str_or(w->response, "patch", ""),
               *type = json_str(w->response, "patchType");
    bool old = !strcmp(q->hook->version, "v1beta1");
    if (!q->hook->mutating) {
        if ((*patch || type) && !old)
            return invalid(err, mem_printf("validating webhook may not return response.%s",
                                           *patch ? "patch" : "patchType"));
        return true;
    }
    if (!old && *patch && !type)
        return invalid(err,
                       mem_strdup("webhook returned response.patch but not response.patchType"));
    if (!old && !*patch && type)
        return invalid(err,
                       mem_strdup("webhook returned response.patchType but not response.patch"));
    if (!*patch)
        return true;
    if (!old && !*type)
        return invalid(err, mem_strdup("webhook returned invalid response.patchType of \"\""));
    if (!old && strcmp(type, "JSONPatch") != 0) {
        error_setf(err, "unsupported patch type \"%.100s\"", type);
        return false;
    }
    cleanup_buf struct buf text = {0};
    if (!buf_add_base64_decoded(&text, patch, strlen(patch))) {
        error_setf(err, "failed to call webhook: illegal base64 data in response.patch");
        return false;
    }
    struct error *why = NULL;
    w->patch = json_parse(buf_str(&text), text.len, &why);
    if (!w->patch)
        error_setf(err, "response.patch: %s", error_message(why));
    error_free(why);
    return w->patch != NULL;
}

bool webhook_review_read(const struct webhook_question *q, const struct outbound_call *call,
                         struct webhook_answer *w, struct error **err)
{
    struct error *why = NULL;
    if (outbound_succeeded(call, &why))
        w->review = json_parse(buf_str(&call->answer), call->answer.len, &why);
    if (!w->review) {
        error_setf(err, "failed to call webhook: %s", error_message(why));
        error_free(why);
        return false;
    }
    w->response = json_get(w->review, "response");
    if (!cJSON_IsObject(w->response))
        return invalid(err, mem_strdup("webhook response was absent"));
    w->allowed = json_bool(w->response, "allowed", false);
    return check_identity(q, w, err) && (!w->allowed || read_patch(q, w, err));
}

void webhook_denial(const struct webhook *h, const struct webhook_answer *answer,
                    struct error **err)
{
    const cJSON *status = json_get(answer->response, "status"),
                *details = json_get(status, "details");
    const char *message = json_str_or(status, "message", ""),
               *reason = json_str_or(status, "reason", "");
    int64_t code = json_int(status, "code", 0);
    const char *why = *message ? message : reason;
    error_set(err, code < 400 || code > 599 ? 400 : (int)code, "",
              "admission webhook \"%s\" denied the request%s%s", h->name,
              *why ? ": " : " without explanation", why);
    if (!err || !*err)
        return;
    error_set_reason(*err, reason);
    if (cJSON_IsObject(details))
        (*err)->details = json_text(details);
}
