#include "flow/client/redact.h"
#include "flow/client/objects.h"
#include "flow/client/patterns.h"

#define CREDENTIAL                                                                                 \
    "((?<!by|proxy_)pass(word|wd|phrase)?|pwd|secret|token|credentials?|(api|access|secret|private)[_-]?key)"

bool names_credential(const char *name)
{
    PATTERN(credential, "(" CREDENTIAL "|[_.-](key|auth|pw)|secret_key_base)(\\](\\.value)?)?\\z");
    return pattern_test(&credential, name);
}

char *redact_text(const char *text)
{
    PATTERN(password,
            "://[^\\s/:@]{0,200}:\\K[^\\s/$][^\\s/]{0,200}(?=@)"
            "|(" CREDENTIAL "(=| = |\": ?(?=\"))|^[ \\w.-]{0,80}" CREDENTIAL
            ": (?=\\S+$)|(requirepass|masterauth|bearer|--password|--token) |password (?='))"
            "[\"']?\\K[^\\s\"'&;$][^\\s\"'&;]*"
            "|PRIVATE KEY-----\\K[^-]+(?=-----END)");
    return pattern_replace(&password, text, REDACTED);
}

char *redact_value(const char *name, const char *value)
{
    return *value && names_credential(name) ? mem_strdup(REDACTED) : redact_text(value);
}

/* managedFields are half of an object. Only the owners of keys and finalizers are of use. */
static void trim_managed_fields(cJSON *fields)
{
    json_keep_only(fields, (const char *const[]){"f:data", "f:stringData", "f:binaryData",
                                                 "f:metadata", NULL});
    json_keep_only(json_get(fields, "f:metadata"), (const char *const[]){"f:finalizers", NULL});
}

/* What says whether a string is a credential: its variable, its key, or the flag before it. */
static const char *name_of_string(const cJSON *parent, const cJSON *item)
{
    if (!item->string) {
        const char *flag = item == parent->child ? NULL : cJSON_GetStringValue(item->prev);
        return flag && *flag == '-' ? flag : "";
    }
    if (one_of(item->string, "value,old,new"))
        return json_str_or(parent, "name", json_str_or(parent, "path", ""));
    return parent->string && one_of(parent->string, "labels,matchLabels,selector,annotations")
               ? ""
               : item->string;
}

static void redact_tree(cJSON *node)
{
    /* This annotation repeats the whole object, with a Secret's values. */
    if (cJSON_IsObject(node))
        cJSON_DeleteItemFromObjectCaseSensitive(node,
                                                "kubectl.kubernetes.io/last-applied-configuration");
    trim_managed_fields(json_get(node, "fieldsV1"));
    cJSON *item;
    cJSON_ArrayForEach (item, node) {
        if (!cJSON_IsString(item)) {
            redact_tree(item);
            continue;
        }
        bool is_binary = node->string && same_text(node->string, "binaryData");
        cleanup_free char *masked =
            redact_value(name_of_string(node, item), is_binary ? "" : item->valuestring);
        if (!same_text(masked, item->valuestring) && !cJSON_SetValuestring(item, masked))
            abort();
    }
}

static void keep_only_metadata(cJSON *secret)
{
    json_keep_only(secret, (const char *const[]){"kind", "apiVersion", "metadata", "items", NULL});
    json_remove(secret, "metadata.annotations");
}

void redact_answer(const char *path, cJSON *answer)
{
    PATTERN(secrets, "\\A/api/v1/(namespaces/[^/]+/)?secrets([/?]|\\z)");
    cJSON *item;
    if (pattern_test(&secrets, path)) {
        keep_only_metadata(answer);
        cJSON_ArrayForEach (item, json_get(answer, "items"))
            keep_only_metadata(item);
    }
    /* A write's text repeats the values in its changes. */
    cJSON_ArrayForEach (item, json_get(answer, "steps")) {
        const cJSON *change;
        cJSON_ArrayForEach (change, json_get(item, "changes"))
            if (names_credential(json_str_or(change, "path", "")))
                json_set_str(item, "text", json_str(change, "path"));
    }
    redact_tree(answer);
}
