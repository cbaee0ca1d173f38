#include "common/ingress/names.h"
#define PCRE2_CODE_UNIT_WIDTH 8
#include <ctype.h>
#include <pcre2.h>
#include <string.h>

#define REGEX_MAX 1024

static bool label_valid(const char *s, size_t n)
{
    if (n == 0 || n > 63 || s[0] == '-' || s[n - 1] == '-')
        return false;
    for (size_t i = 0; i < n; i++)
        if (!((s[i] >= 'a' && s[i] <= 'z') || (s[i] >= '0' && s[i] <= '9') || s[i] == '-'))
            return false;
    return true;
}

bool ingress_name_valid(const char *name)
{
    return *name && *name != '*' && ingress_host_valid(name);
}

bool ingress_regex_valid(const char *pattern, struct error **err)
{
    int code;
    PCRE2_SIZE offset;
    if (strlen(pattern) > REGEX_MAX) {
        error_setf(err, "a regular expression has more than %d characters", REGEX_MAX);
        return false;
    }
    pcre2_code *compiled = pcre2_compile((PCRE2_SPTR)pattern, PCRE2_ZERO_TERMINATED, PCRE2_CASELESS,
                                         &code, &offset, NULL);
    if (!compiled) {
        PCRE2_UCHAR text[120];
        pcre2_get_error_message(code, text, sizeof(text));
        error_setf(err, "path \"%.200s\": %s", pattern, (const char *)text);
        return false;
    }
    pcre2_code_free(compiled);
    return true;
}

bool ingress_host_valid(const char *host)
{
    if (!*host)
        return true;
    if (strlen(host) > 253)
        return false;
    if (!strncmp(host, "*.", 2))
        host += 2;
    for (;;) {
        size_t n = strcspn(host, ".");
        if (!label_valid(host, n))
            return false;
        if (!host[n])
            return true;
        host += n + 1;
    }
}
