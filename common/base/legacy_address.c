#include "common/base/legacy_address.h"
#include <ctype.h>
#include <stdio.h>
#include <string.h>

enum { TEXT_MAX = 128, MAPPED_PREFIX = 96 };

/* Removes the leading zeros of decimal numbers. Those of IPv6's groups are standard. */
static void strip_zeros(const char *text, char *out)
{
    bool starts_number = true;
    for (const char *c = text; *c; c++) {
        if (starts_number && *c == '0' && isdigit((unsigned char)c[1]) &&
            (c[strspn(c, "0123456789")] == '.' || strcspn(text, "./") < (size_t)(c - text)))
            continue;
        *out++ = *c;
        starts_number = strchr(".:/", *c);
    }
    *out = '\0';
}

bool legacy_address_parse(const char *text, struct legacy_address *out)
{
    char plain[TEXT_MAX];
    if (!text || strnlen(text, TEXT_MAX) == TEXT_MAX)
        return false;
    strip_zeros(text, plain);
    out->has_leading_zeros = strcmp(text, plain) != 0;
    struct address first = {0};
    uint8_t prefix = 0, bytes[16], family = strchr(plain, ':') ? AF_INET6 : AF_INET;
    bool is_range = strchr(plain, '/');
    if (is_range && !address_parse_cidr(plain, &first, &prefix))
        return false;
    *strchrnul(plain, '/') = '\0';
    if (inet_pton(family, plain, bytes) != 1)
        return false;
    out->ip = address_from_bytes(family, bytes);
    out->is_mapped = out->ip.family != family;
    first = is_range ? address_from_bytes(family, first.bytes) : out->ip;
    out->has_host_bits = !address_equal(&first, &out->ip);
    size_t length = strlen(address_text(&first, out->canonical));
    if (is_range)
        snprintf(out->canonical + length, sizeof out->canonical - length, "/%d",
                 first.family == family ? prefix : prefix - MAPPED_PREFIX);
    return true;
}

const char *legacy_address_canonical(const char *text, struct legacy_address *storage)
{
    return legacy_address_parse(text, storage) ? storage->canonical : text;
}
