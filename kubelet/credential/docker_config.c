/* Reads Docker's configuration files. As in Go's decoders, the case of keys and line breaks in
 * base64 are ignored. The problems that it reports never quote the file, except for a host. */
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "common/base/text.h"
#include "common/json/json.h"
#include "kubelet/credential/credential.h"

#define BYTE_ORDER_MARK "\xef\xbb\xbf"

static const cJSON *member(const cJSON *object, const char *key)
{
    const cJSON *exact = json_get(object, key);
    return exact || !cJSON_IsObject(object) ? exact : cJSON_GetObjectItem(object, key);
}

static const char *text_of(const cJSON *entry, const char *key)
{
    const char *text = cJSON_GetStringValue(member(entry, key));
    return text ? text : "";
}

/* Returns "USER:PASSWORD", which the caller frees, or NULL. */
static char *decode_login(const char *encoded)
{
    cleanup_buf struct buf digits = {0}, login = {0};
    for (const char *c = encoded; *c; c++)
        if (!json_is_space(*c))
            buf_addc(&digits, *c);
    if (!buf_add_base64_decoded(&login, buf_str(&digits), digits.len) ||
        !strchr(buf_str(&login), ':'))
        return NULL;
    /* `echo USER:PASSWORD | base64` encodes the end of the line too. */
    while (login.data[login.len - 1] == '\n' || login.data[login.len - 1] == '\r')
        login.data[--login.len] = '\0';
    return buf_take(&login);
}

/* Returns what is wrong with the entry, or NULL if it has been added. */
static const char *add_entry(struct credentials *c, struct arena *a, const cJSON *config,
                             const cJSON *entry)
{
    cleanup_free char *login = decode_login(text_of(entry, "auth"));
    char *rest = login;
    const char *user = login ? strsep(&rest, ":") : text_of(entry, "username");
    const char *password = login ? rest : text_of(entry, "password");
    const char *token = text_of(entry, "identitytoken");
    /* Docker saves a token next to a user without a password, and containerd would prefer that. */
    bool has_login = *user && (*password || !*token);
    if (has_login)
        credential_add(c, a, user, password, NULL);
    if (*token)
        credential_add(c, a, NULL, NULL, token);
    if (has_login || *token)
        return NULL;
    if (!login && *text_of(entry, "auth"))
        return "has an \"auth\" that is not USER:PASSWORD in base64";
    if (member(config, "credsStore") || member(config, "credHelpers"))
        return "is empty, because Docker keeps the password in a credential helper";
    return "has no \"auth\", \"username\" or \"identitytoken\"";
}

static int longer_first(const void *x, const void *y)
{
    const char *a = (*(const cJSON *const *)x)->string, *b = (*(const cJSON *const *)y)->string;
    size_t n = strlen(a), m = strlen(b);
    return n != m ? (n > m ? -1 : 1) : strcmp(b, a);
}

bool credentials_from_docker_config(struct credentials *c, struct arena *a, const char *text,
                                    size_t len, const char *repository, struct error **err)
{
    size_t skipped = text_after(text, BYTE_ORDER_MARK) ? strlen(BYTE_ORDER_MARK) : 0;
    cleanup_json cJSON *config = json_parse(text + skipped, len - skipped, NULL);
    /* The older form has the registries at the top. */
    const cJSON *auths = member(config, "auths") ? member(config, "auths") : config, *entry;
    if (!cJSON_IsObject(auths)) {
        error_setf(err, "it is not JSON in UTF-8 of the form {\"auths\": {\"REGISTRY\": {...}}}");
        return false;
    }
    size_t count = 0;
    cleanup_free const cJSON **found =
        mem_alloc(((size_t)cJSON_GetArraySize(auths) + 1) * sizeof(const cJSON *));
    cJSON_ArrayForEach (entry, auths)
        if (credential_matches(entry->string, repository))
            found[count++] = entry;
    array_sort(found, count, sizeof(const cJSON *), longer_first);
    const char *first_problem = NULL;
    for (size_t i = 0; i < count; i++) {
        const char *problem = add_entry(c, a, config, found[i]);
        first_problem = first_problem ? first_problem : problem;
    }
    if (first_problem)
        error_setf(err, "its entry for %.*s %s", (int)strcspn(repository, "/"), repository,
                   first_problem);
    return !first_problem;
}
