#include "apiserver/kinds/core/cidr.h"

bool cidr_parse(const char *text, struct cidr *out, struct error **err)
{
    *out = (struct cidr){0};
    if (!address_parse_cidr(text, &out->base, &out->prefix)) {
        error_setf(err, "invalid CIDR address: %s", text);
        return false;
    }
    int bits = 8 * (int)address_size(&out->base);
    int host = bits - out->prefix > 32 ? 32 : bits - out->prefix;
    out->size = (uint64_t)1 << host;
    if (out->size < 4) {
        error_setf(err, "CIDR %s is too small for Services", text);
        return false;
    }
    out->first = 1;
    out->last = out->base.family == AF_INET6 ? out->size - 1 : out->size - 2;
    /* https://kubernetes.io/docs/concepts/services-networking/cluster-ip-allocation/: min(max(16,
     * size / 16), 256) */
    uint64_t band = out->size / 16;
    band = band < 16 ? 16 : band > 256 ? 256 : band;
    out->band = band < out->last ? band : 0;
    return true;
}

char *cidr_address(const struct cidr *c, uint64_t offset, char out[ADDRESS_TEXT_MAX])
{
    struct address a = c->base;
    for (int i = (int)address_size(&a) - 1; offset && i >= 0; i--) {
        offset += a.bytes[i];
        a.bytes[i] = (uint8_t)offset;
        offset >>= 8;
    }
    address_text(&a, out);
    return out;
}

bool cidr_offset(const struct cidr *c, const char *address, uint64_t *offset)
{
    struct address a;
    unsigned __int128 distance = 0;
    if (!address_parse(address, &a) || !address_within(&a, &c->base, c->prefix))
        return false;
    for (size_t i = 0; i < address_size(&a); i++)
        distance = distance << 8 | (a.bytes[i] ^ c->base.bytes[i]);
    if (distance >= c->size)
        return false;
    *offset = (uint64_t)distance;
    return true;
}
