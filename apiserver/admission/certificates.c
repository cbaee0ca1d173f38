/* https://kubernetes.io/docs/reference/access-authn-authz/certificate-signing-requests/#authorization
 */
#include <string.h>
#include "apiserver/admission/builtin.h"
#include "apiserver/auth/auth.h"
#include "common/csr.h"
#include "common/json.h"
#include "common/mem.h"

#define CLIENT_SIGNER "kubernetes.io/kube-apiserver-client"

static bool may_use_signer(const struct admission_request *a, const char *verb, const char *name)
{
    cleanup_buf struct buf reason = {0};
    struct auth_attributes asked = {.user = a->user,
                                .verb = verb,
                                .is_resource = true,
                                .group = "certificates.k8s.io",
                                .version = "*",
                                .resource = "signers",
                                .subresource = "",
                                .ns = "",
                                .name = name,
                                .path = ""};
    return auth_allowed(&asked, &reason);
}

/* For this signer, or for all of its domain. */
static bool may_for_signer(struct admission_request *a, const char *verb, const char *signer,
                           struct error **err)
{
    cleanup_free char *domain = mem_printf("%.*s/*", (int)strcspn(signer, "/"), signer);
    if (may_use_signer(a, verb, signer) || may_use_signer(a, verb, domain))
        return true;
    cleanup_free char *why =
        mem_printf("user not permitted to %s requests with signerName \"%s\"", verb, signer);
    api_error_forbidden(err, a->r, a->name, why);
    return false;
}

static const cJSON *failed(const cJSON *request)
{
    const cJSON *c;
    cJSON_ArrayForEach(c, json_path(request, "status.conditions"))
    {
        if (!strcmp(json_str_or(c, "type", ""), "Failed"))
            return c;
    }
    return NULL;
}

static bool signs(const cJSON *request, const cJSON *old)
{
    const cJSON *now = failed(request), *before = failed(old);
    return strcmp(json_str_or(request, "status.certificate", ""),
                  json_str_or(old, "status.certificate", "")) != 0 ||
           (now != before && !json_equal(now, before));
}

static bool subject_is_restricted(struct admission_request *a, const cJSON *request, struct error **err)
{
    cleanup_csr struct csr csr = {0};
    if (strcmp(json_str_or(request, "spec.signerName", ""), CLIENT_SIGNER) != 0 ||
        !csr_parse_base64(json_str(request, "spec.request"), &csr, NULL))
        return true; /* validation says what is wrong with it */
    for (char **o = csr.organizations; *o; o++)
        if (!strcmp(*o, GROUP_MASTERS)) {
            api_error_forbidden(err, a->r, json_str_or(request, "metadata.name", ""),
                                "use of " CLIENT_SIGNER " signer with " GROUP_MASTERS
                                " group is not allowed");
            return false;
        }
    return true;
}

bool certificate_subject_validate(struct admission_request *a, struct error **err)
{
    return subject_is_restricted(a, a->object, err);
}

bool certificate_approval_validate(struct admission_request *a, struct error **err)
{
    return may_for_signer(a, "approve", json_str_or(a->old, "spec.signerName", ""), err);
}

bool certificate_signing_validate(struct admission_request *a, struct error **err)
{
    return !signs(a->object, a->old) ||
           may_for_signer(a, "sign", json_str_or(a->old, "spec.signerName", ""), err);
}
