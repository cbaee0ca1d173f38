/* The optional admission plugins. The input is a JSON object that serves as each plugin's
 * configuration, as the namespace with its annotations, and (with its spec) as the pod. */
#include "apiserver/admission/builtin.h"
#include "apiserver/admission/configured.h"
#include "apiserver/schema/decode.h"
#include "common/base/mem.h"
#include "common/json/json.h"
#include "tests/fuzz/json_mutator.h"
#include "tests/unit/apiserver/kinds.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* A plugin explains each refusal, and accepts what it has produced. */
static void admit(const cJSON *input, admission_step *mutate, admission_step *validate)
{
    const struct resource *pods = resource_find("", "v1", "pods");
    cleanup_json cJSON *pod = json_dup(input);
    if (!schema_decode(pods->type, pod, NULL, NULL))
        return;
    cleanup_free char *text = json_text(pod);
    struct stored ns = {.json = text, .len = strlen(text)};
    struct admission_request request = {.operation = ADMISSION_CREATE,
                                        .r = pods,
                                        .ns = "default",
                                        .name = "p",
                                        .sub = "",
                                        .object = pod,
                                        .home = &ns};
    cleanup_error struct error *err = NULL;
    bool admitted = mutate(&request, &err);
    if (admitted == (err != NULL) || (admitted && !validate(&request, NULL)))
        abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    cleanup_json cJSON *input = json_parse((const char *)data, size, NULL);
    if (!cJSON_IsObject(input))
        return 0;
    cleanup_json cJSON *configuration = json_dup(input);
    json_remove(configuration, "metadata");
    json_remove(configuration, "spec");
    if (node_selector_configure(configuration, NULL))
        admit(input, node_selector_mutate, node_selector_validate);
    if (toleration_restriction_configure(configuration, NULL))
        admit(input, toleration_restriction_mutate, toleration_restriction_validate);
    cleanup_free char *text = json_text(configuration);
    if (!strstr(text, "kubeConfigFile") && image_policy_configure(configuration, NULL))
        abort(); /* it needs that file, which a fuzzer must not choose */
    return 0;
}
