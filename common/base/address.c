#include "common/base/address.h"
#include <stdlib.h>
#include <string.h>
#include "common/base/mem.h"

static bool parse(const char *text, struct address *a)
{
    *a = (struct address){0};
    if (!text)
        return false;
    a->family = strchr(text, ':') ? AF_INET6 : AF_INET;
    if (inet_pton(a->family, text, a->bytes) == 1)
        return true;
    *a = (struct address){0};
    return false;
}

bool address_parse(const char *text, struct address *a)
{
    static const struct address zero[] = {{.family = AF_INET}, {.family = AF_INET6}};
    if (!parse(text, a) || address_equal(a, &zero[0]) || address_equal(a, &zero[1])) {
        *a = (struct address){0};
        return false;
    }
    return true;
}

const char *address_text(const struct address *a, char out[ADDRESS_TEXT_MAX])
{
    out[0] = '\0';
    if (a->family)
        inet_ntop(a->family, a->bytes, out, ADDRESS_TEXT_MAX);
    return out;
}

struct address address_from_bytes(uint8_t family, const void *bytes)
{
    static const uint8_t mapped_prefix[12] = {[10] = 0xff, [11] = 0xff};
    bool mapped = family == AF_INET6 && memcmp(bytes, mapped_prefix, sizeof mapped_prefix) == 0;
    struct address a = {.family = mapped ? AF_INET : family};
    memcpy(a.bytes, (const uint8_t *)bytes + (mapped ? sizeof mapped_prefix : 0), address_size(&a));
    return a;
}

struct address address_of_socket(const struct sockaddr_storage *socket_address)
{
    if (socket_address->ss_family == AF_INET)
        return address_from_bytes(AF_INET, &((const struct sockaddr_in *)socket_address)->sin_addr);
    return address_from_bytes(AF_INET6, &((const struct sockaddr_in6 *)socket_address)->sin6_addr);
}

bool address_equal(const struct address *a, const struct address *b)
{
    return a->family == b->family && memcmp(a->bytes, b->bytes, sizeof a->bytes) == 0;
}

/* To the first address of its range. */
static void cut(struct address *a, uint8_t prefix)
{
    for (int i = 0; i < (int)sizeof a->bytes; i++) {
        int keep = prefix - 8 * i;
        a->bytes[i] &= keep >= 8 ? 0xff : keep <= 0 ? 0 : (uint8_t)(0xff00 >> keep);
    }
}

bool address_parse_cidr(const char *text, struct address *a, uint8_t *prefix)
{
    char ip[ADDRESS_TEXT_MAX], *end;
    const char *slash = text ? strchr(text, '/') : NULL;
    if (!slash || slash - text >= (long)sizeof ip || slash[1] < '0' || slash[1] > '9')
        return false;
    memcpy(ip, text, (size_t)(slash - text));
    ip[slash - text] = '\0';
    unsigned long bits = strtoul(slash + 1, &end, 10);
    if (!parse(ip, a) || *end || bits > (a->family == AF_INET ? 32 : 128))
        return false;
    *prefix = (uint8_t)bits;
    cut(a, *prefix);
    return true;
}

bool address_within(const struct address *a, const struct address *start, uint8_t prefix)
{
    struct address first = *a;
    cut(&first, prefix);
    return address_equal(&first, start);
}

char *address_join(const char *host, int port)
{
    return mem_printf(strchr(host, ':') ? "[%s]:%d" : "%s:%d", host, port);
}
