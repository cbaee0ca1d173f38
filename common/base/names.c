/* Syntax checks for the API's strings: DNS names, label keys and values, port names, paths and
 * addresses. The messages quote Kubernetes' regular expressions, but none is run here: each check
 * walks the bytes, allocates nothing and reports the first fault only. */
#include "common/base/names.h"
#include "common/base/address.h"
#include <arpa/inet.h>
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LABEL_WRONG                                                                                \
    "a lowercase RFC 1123 label must consist of lower case alphanumeric characters or '-', and "   \
    "must start "                                                                                  \
    "and end with "                                                                                \
    "an alphanumeric character (e.g. 'my-name',  or '123-abc', regex used for validation is "      \
    "'[a-z0-9]([-a-z0-9]*[a-z0-9])?')"
#define SUBDOMAIN_WRONG                                                                            \
    "a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, '-' or "   \
    "'.', and "                                                                                    \
    "must start and "                                                                              \
    "end with an alphanumeric character (e.g. 'example.com', regex used for validation is "        \
    "'[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*')"
#define DNS1035_WRONG                                                                              \
    "a DNS-1035 label must consist of lower case alphanumeric characters or '-', start with an "   \
    "alphabetic "                                                                                  \
    "character, "                                                                                  \
    "and end with an alphanumeric character (e.g. 'my-name',  or 'abc-123', regex used for "       \
    "validation is "                                                                               \
    "'[a-z]([-a-z0-9]*[a-z0-9])?')"
#define QUALIFIED_WRONG                                                                            \
    "must consist of alphanumeric characters, '-', '_' or '.', and must start and end with an "    \
    "alphanumeric "                                                                                \
    "character "                                                                                   \
    "(e.g. 'MyName',  or 'my.name',  or '123-abc', regex used for validation is "                  \
    "'([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9]')"

static bool lower_or_digit(char c)
{
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9');
}

static bool alnum(char c)
{
    return lower_or_digit(c) || (c >= 'A' && c <= 'Z');
}

static bool is_label(const char *s, size_t n)
{
    if (!n || !lower_or_digit(s[0]) || !lower_or_digit(s[n - 1]))
        return false;
    for (size_t i = 0; i < n; i++)
        if (!lower_or_digit(s[i]) && s[i] != '-')
            return false;
    return true;
}

const char *name_dns_label(const char *s)
{
    size_t n = strlen(s);
    if (n > 63)
        return "must be no more than 63 characters";
    if (is_label(s, n))
        return NULL;
    return name_dns_subdomain(s) ? LABEL_WRONG : "must not contain dots";
}

const char *name_dns_label_if_any(const char *s)
{
    return *s ? name_dns_label(s) : NULL;
}

const char *name_dns_subdomain_if_any(const char *s)
{
    return *s ? name_dns_subdomain(s) : NULL;
}

const char *name_pool(const char *s)
{
    enum { POOL_MAX = 253 };
    if (strlen(s) > POOL_MAX)
        return "must be no more than 253 bytes";
    for (;; s++) {
        char part[POOL_MAX + 1];
        size_t n = strcspn(s, "/");
        memcpy(part, s, n);
        part[n] = '\0';
        const char *why = name_dns_subdomain(part);
        if (why || !s[n])
            return why;
        s += n;
    }
}

const char *name_dns1035_label(const char *s)
{
    size_t n = strlen(s);
    if (n > 63)
        return "must be no more than 63 characters";
    return is_label(s, n) && s[0] >= 'a' ? NULL : DNS1035_WRONG;
}

static const char *subdomain(const char *s, size_t n, const char *too_long, const char *wrong)
{
    if (n > 253)
        return too_long;
    for (size_t from = 0;;) {
        const char *dot = memchr(s + from, '.', n - from);
        size_t to = dot ? (size_t)(dot - s) : n;
        if (!is_label(s + from, to - from))
            return wrong;
        if (!dot)
            return NULL;
        from = to + 1;
    }
}

const char *name_dns_subdomain(const char *s)
{
    return subdomain(s, strlen(s), "must be no more than 253 characters", SUBDOMAIN_WRONG);
}

const char *name_path_segment(const char *s)
{
    if (!strcmp(s, "."))
        return "may not be '.'";
    if (!strcmp(s, ".."))
        return "may not be '..'";
    if (strchr(s, '/'))
        return "may not contain '/'";
    return strchr(s, '%') ? "may not contain '%'" : NULL;
}

/* As check judges s in small letters. */
static const char *caseless(const char *(*check)(const char *), const char *s)
{
    enum { LONG = 512 }; /* too long for any name */
    char small[LONG + 1];
    size_t n = 0;
    for (; n < LONG && s[n]; n++)
        small[n] = (char)(s[n] >= 'A' && s[n] <= 'Z' ? s[n] + 'a' - 'A' : s[n]);
    small[n] = '\0';
    return check(small);
}

const char *name_caseless_dns_subdomain(const char *s)
{
    return caseless(name_dns_subdomain, s);
}

const char *name_caseless_qualified(const char *s)
{
    return caseless(name_qualified, s);
}

static bool name_part(const char *s)
{
    size_t n = strlen(s);
    if (!n || !alnum(s[0]) || !alnum(s[n - 1]))
        return false;
    for (size_t i = 0; i < n; i++)
        if (!alnum(s[i]) && !strchr("-_.", s[i]))
            return false;
    return true;
}

bool names_use_words_of_1_34;
#define IN_BYTES(text) (names_use_words_of_1_34 ? text " characters" : text " bytes")
#define KEY_WRONG QUALIFIED_WRONG " with an optional DNS subdomain prefix and '/' (e.g. 'example.com/MyName')"

const char *name_qualified(const char *s)
{
    const char *slash = strchr(s, '/'), *name = s;
    if (slash) {
        name = slash + 1;
        if (strchr(name, '/'))
            return names_use_words_of_1_34 ? "a qualified name " KEY_WRONG : "a valid label key " KEY_WRONG;
        if (slash == s)
            return "prefix part must be non-empty";
        const char *why =
            subdomain(s, (size_t)(slash - s), IN_BYTES("prefix part must be no more than 253"),
                      "prefix part " SUBDOMAIN_WRONG);
        if (why)
            return why;
    }
    if (!*name)
        return "name part must be non-empty";
    if (strlen(name) > 63)
        return IN_BYTES("name part must be no more than 63");
    return name_part(name) ? NULL : "name part " QUALIFIED_WRONG;
}

const char *name_label_value(const char *s)
{
    if (strlen(s) > 63)
        return IN_BYTES("must be no more than 63");
    return !*s || name_part(s)
               ? NULL
               : "a valid label must be an empty string or consist of alphanumeric "
                 "characters, '-', '_' or '.', and must start and "
                 "end with an alphanumeric character (e.g. 'MyValue',  or 'my_value',  or "
                 "'12345', regex used for validation is "
                 "'(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?')";
}

const char *name_config_key(const char *s)
{
    if (strlen(s) > 253)
        return "must be no more than 253 characters";
    size_t n = 0;
    while (s[n] && (alnum(s[n]) || strchr("-_.", s[n])))
        n++;
    if (!n || s[n])
        return "a valid config key must consist of alphanumeric characters, '-', '_' or '.' (e.g. "
               "'key.name',  or 'KEY_NAME',  or "
               "'key-name', regex used for validation is '[-._a-zA-Z0-9]+')";
    if (!strcmp(s, "."))
        return "must not be '.'";
    if (!strcmp(s, ".."))
        return "must not be '..'";
    return !strncmp(s, "..", 2) ? "must not start with '..'" : NULL;
}

const char *name_port(const char *s)
{
    size_t n = strlen(s);
    bool letter = false;
    if (n > 15)
        return "must be no more than 15 characters";
    for (size_t i = 0; i < n; i++) {
        if (!lower_or_digit(s[i]) && s[i] != '-')
            return "must contain only alpha-numeric characters (a-z, 0-9), and hyphens (-)";
        letter |= s[i] >= 'a' && s[i] <= 'z';
    }
    if (!letter)
        return "must contain at least one letter (a-z)";
    if (strstr(s, "--"))
        return "must not contain consecutive hyphens";
    return s[0] == '-' || s[n - 1] == '-' ? "must not begin or end with a hyphen" : NULL;
}

const char *name_env_var(const char *s)
{
    for (; *s; s++)
        if (*s < 0x20 || *s > 0x7e || *s == '=')
            return "a valid environment variable name must consist only of printable ASCII "
                   "characters other "
                   "than '='";
    return NULL;
}

const char *name_prefix(const char *(*check)(const char *), const char *s)
{
    /* It may end with '-': what is appended ends with a letter or digit. */
    char copy[512];
    size_t n = strlen(s);
    if (n < 2 || n >= sizeof copy || s[n - 1] != '-' || check == name_path_segment)
        return check(s);
    memcpy(copy, s, n + 1);
    copy[n - 1] = 'a';
    return check(copy);
}

/* --- paths --- */
const char *name_path_without_backsteps(const char *s)
{
    for (const char *at = s; (at = strstr(at, "..")); at += 2)
        if ((at == s || at[-1] == '/') && (!at[2] || at[2] == '/'))
            return "must not contain '..'";
    return NULL;
}

const char *name_descending_path(const char *s)
{
    return *s == '/' ? "must be a relative path" : name_path_without_backsteps(s);
}

const char *name_local_path(const char *s)
{
    const char *why = name_descending_path(s);
    return why || strncmp(s, "..", 2) != 0 ? why : "must not start with '..'";
}

const char *name_absolute_path(const char *s)
{
    return *s == '/' ? NULL : "must be an absolute path";
}

/* --- others --- */
const char *name_unpadded(const char *s)
{
    size_t n = strlen(s);
    return n && (strchr(" \t\n\r", s[0]) || strchr(" \t\n\r", s[n - 1]))
               ? "must not have leading or trailing whitespace"
               : NULL;
}

const char *name_http_header(const char *s)
{
    size_t n = 0;
    while (alnum(s[n]) || s[n] == '-')
        n++;
    return n && !s[n] ? NULL
                      : "a valid HTTP header must consist of alphanumeric characters or '-' (e.g. "
                        "'X-Header-Name', regex used "
                        "for validation is '[-A-Za-z0-9]+')";
}

const char *name_iscsi_name(const char *s)
{
    size_t n = strlen(s);
    bool plain = n > 4 && s[3] == '.';
    for (size_t i = 4; i < n; i++)
        plain &= alnum(s[i]);
    if (!strncmp(s, "eui", 3))
        return plain && n == 20 ? NULL : "must be valid format";
    if (!strncmp(s, "naa", 3))
        return plain && n == 36 ? NULL : "must be valid format";
    if (strncmp(s, "iqn", 3) != 0)
        return "must be valid format starting with iqn, eui, or naa";
    /* iqn.2003-01.org.example:name */
    static const char form[] = "iqn.0000-00.";
    for (size_t i = 3; form[i]; i++)
        if (form[i] == '0' ? !isdigit((unsigned char)s[i]) : s[i] != form[i])
            return "must be valid format";
    const char *colon = strchr(s, ':');
    return colon && colon[1] && !strpbrk(colon + 1, ",;*&$| ") ? NULL : "must be valid format";
}

const char *name_sysctl(const char *s)
{
    static const char wrong[] =
        "must have at most 253 characters and match regex "
        "^([a-z0-9]([-_a-z0-9]*[a-z0-9])?[\\./])*[a-z0-9]([-_a-z0-9]*[a-z0-9])?$";
    if (strlen(s) > 253)
        return wrong;
    for (;; s++) {
        size_t n = strcspn(s, "./");
        if (!n || !lower_or_digit(s[0]) || !lower_or_digit(s[n - 1]) ||
            strspn(s, "abcdefghijklmnopqrstuvwxyz0123456789-_") < n)
            return wrong;
        s += n;
        if (!*s)
            return NULL;
    }
}

/* KEP-4858: no form that programs read in different ways. */
const char *name_ip(const char *s)
{
    struct in6_addr a;
    if (inet_pton(AF_INET6, s, &a) == 1 && IN6_IS_ADDR_V4MAPPED(&a))
        return "must not be an IPv4-mapped IPv6 address";
    return is_ip(s, 0) ? NULL : "must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)";
}

const char *name_cidr(const char *s)
{
    char address[ADDRESS_TEXT_MAX];
    struct address first, given;
    uint8_t prefix;
    if (!is_cidr(s) || !address_parse_cidr(s, &first, &prefix))
        return "must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)";
    snprintf(address, sizeof address, "%.*s", (int)strcspn(s, "/"), s);
    if (address_parse(address, &given) && !address_equal(&given, &first))
        return "must not have bits set beyond the prefix length";
    return name_ip(address);
}

bool is_ip(const char *s, int family)
{
    unsigned char raw[16];
    return (family != AF_INET6 && inet_pton(AF_INET, s, raw) == 1) ||
           (family != AF_INET && inet_pton(AF_INET6, s, raw) == 1);
}

bool is_cidr(const char *s)
{
    struct address first;
    uint8_t prefix;
    return address_parse_cidr(s, &first, &prefix) && strlen(strchr(s, '/') + 1) <= 3;
}

const char *name_account_or_all(const char *s)
{
    return !strcmp(s, "*") ? NULL : name_dns_subdomain(s);
}

bool name_is_or_below(const char *s, const char *domain)
{
    size_t n = strlen(s), d = strlen(domain);
    return n >= d && !strcmp(s + n - d, domain) && (n == d || s[n - d - 1] == '.');
}
