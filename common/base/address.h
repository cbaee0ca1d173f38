/* An IPv4 or IPv6 address, comparable byte by byte. */
#pragma once
#include <arpa/inet.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct address {
    uint8_t family;    /* AF_INET, AF_INET6; 0: none */
    uint8_t bytes[16]; /* network byte order; IPv4 in the first four, zeros behind */
};
#define ADDRESS_TEXT_MAX INET6_ADDRSTRLEN
static inline size_t address_size(const struct address *a)
{
    return a->family == AF_INET ? 4 : 16;
}
/* False, and *a none, for malformed and for unspecified (all zero) ones. */
bool address_parse(const char *text, struct address *a);
/* Canonical (RFC 5952). Returns out. */
const char *address_text(const struct address *a, char out[ADDRESS_TEXT_MAX]);
/* "host:port", with brackets around an IPv6 address. The caller frees it. */
char *address_join(const char *host, int port);
/* In both, an IPv4-mapped IPv6 address becomes the IPv4 address. */
struct address address_from_bytes(uint8_t family, const void *bytes);
struct address address_of_socket(const struct sockaddr_storage *socket_address);
bool address_equal(const struct address *a, const struct address *b);
/* "10.244.1.7/24": the prefix' first address, and its length; false if malformed. */
bool address_parse_cidr(const char *text, struct address *a, uint8_t *prefix);
/* Is it in the range of this length that begins with start? */
bool address_within(const struct address *a, const struct address *start, uint8_t prefix);
