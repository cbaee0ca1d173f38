/* Checks that kinds of several groups have in common. */
#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>
#include "apiserver/validation/common.h"
#include "common/json.h"
#include "common/strmap.h"

void check_wildcard(const cJSON *rule, const char *name, const char *called,
                    const struct field_path *p, struct field_errors *e)
{
    const cJSON *list = json_get(rule, name);
    if (cJSON_GetArraySize(list) > 1 && json_has_str(list, "*"))
        field_invalid(e, PATH_CHILD(p, name), list, "if '*' is present, must not specify other %s",
                      called);
}

void check_name_of_many(const cJSON *port, bool many, struct strmap *names,
                        const struct field_path *p, struct field_errors *e)
{
    const char *name = text_of(port, "name"), *why = *name ? name_dns_label(name) : NULL;
    const struct field_path *at = PATH_CHILD(p, "name");
    if (!*name && many)
        field_required(e, at, "");
    if (why)
        field_invalid_str(e, at, name, "%s", why);
    if (names && *name && strmap_has(names, name))
        field_duplicate_str(e, at, name);
    if (names)
        strmap_add(names, name);
}

/* Addresses that mean something else on each node are no place to send others' traffic to. */
void check_endpoint_ip(const cJSON *v, const struct field_path *p, struct field_errors *e)
{
    const char *ip = cJSON_IsString(v) ? v->valuestring : "", *why = name_ip(ip);
    struct in6_addr a = IN6ADDR_ANY_INIT;
    struct in_addr v4;
    if (why) {
        field_invalid_str(e, p, ip, "%s", why);
        return;
    }
    bool four = inet_pton(AF_INET, ip, &v4) == 1;
    if (!four && inet_pton(AF_INET6, ip, &a) == 1 && IN6_IS_ADDR_V4MAPPED(&a)) {
        memcpy(&v4, &a.s6_addr[12], sizeof v4);
        four = true;
    }
    uint32_t n = four ? ntohl(v4.s_addr) : 0;
    if (four ? n == 0 : IN6_IS_ADDR_UNSPECIFIED(&a))
        field_invalid_str(e, p, ip, "may not be unspecified (%s)", ip);
    if (four ? n >> 24 == 127 : IN6_IS_ADDR_LOOPBACK(&a))
        field_invalid_str(e, p, ip, "may not be in the loopback range (127.0.0.0/8, ::1/128)");
    if (four ? n >> 16 == 0xa9fe : IN6_IS_ADDR_LINKLOCAL(&a))
        field_invalid_str(e, p, ip,
                          "may not be in the link-local range (169.254.0.0/16, fe80::/10)");
    if (four ? n >> 8 == 0xe00000 : IN6_IS_ADDR_MC_LINKLOCAL(&a))
        field_invalid_str(e, p, ip,
                          "may not be in the link-local multicast range (224.0.0.0/24, ff02::/10)");
}

void check_token_expiration(const cJSON *seconds, const struct field_path *p,
                            struct field_errors *e)
{
    int64_t n = json_number_int(seconds);
    if (n < 600)
        field_invalid_int(e, p, n, "may not specify a duration less than 10 minutes");
    if (n > INT64_C(1) << 32)
        field_invalid_int(e, p, n, "may not specify a duration larger than 2^32 seconds");
}

int64_t percentage_of(const cJSON *v)
{
    const char *s = cJSON_GetStringValue(v);
    size_t digits = s ? strspn(s, "0123456789") : 0;
    return digits && !strcmp(s + digits, "%") ? strtoll(s, NULL, 10) : -1;
}

void check_int_or_percent(const cJSON *v, const struct field_path *p, struct field_errors *e)
{
    if (cJSON_IsString(v) && percentage_of(v) < 0)
        field_invalid_str(
            e, p, v->valuestring,
            "a valid percent string must be a numeric string followed by an ending '%%' (e.g. "
            "'1%%',  or '93%%', regex used "
            "for validation is '[0-9]+%%')");
    else if (cJSON_IsNumber(v) && v->valuedouble < 0)
        field_invalid_int(e, p, json_number_int(v), NEGATIVE);
}

void check_share(const cJSON *v, const struct field_path *p, struct field_errors *e)
{
    check_int_or_percent(v, p, e);
    if (percentage_of(v) > 100)
        field_invalid(e, p, v, "must not be greater than 100%%");
}

const cJSON *find_named(const cJSON *list, const char *name)
{
    EACH (element, list) {
        if (!strcmp(text_of(element, "name"), name))
            return element;
    }
    return NULL;
}
