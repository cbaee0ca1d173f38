/* The forms of IP addresses and CIDRs that Kubernetes accepts without StrictIPCIDRValidation
 * (KEP-4858). A number with leading zeros is decimal. */
#pragma once
#include "common/base/address.h"

struct legacy_address {
    struct address ip;
    bool has_leading_zeros, is_mapped, has_host_bits;
    char canonical[ADDRESS_TEXT_MAX + 4]; /* of a CIDR: without the host's bits */
};

/* Reads an address, or a CIDR if the text has a slash. The text may be NULL. */
bool legacy_address_parse(const char *text, struct legacy_address *out);
const char *legacy_address_canonical(const char *text, struct legacy_address *storage);
/* For reading the API's objects: the canonical form, which lives until the end of the block, or the
 * text itself if it is malformed. */
#define CANONICAL_ADDRESS(text) legacy_address_canonical((text), &(struct legacy_address){0})
