/* An EndpointSlice, reduced to what one node needs to route its traffic. */
#pragma once
#include <cjson/cJSON.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include "common/base/address.h"

/* The fields that proxy_slice_new() reads, as paths of json_fields.h. */
#define PROXY_SLICE_FIELDS                                                                         \
    "addressType ports endpoints.addresses endpoints.conditions endpoints.nodeName endpoints.hints"

/* Identifies the machine that an endpoint is on: by its nodeName, or without one by its address. */
uint64_t proxy_machine_of_node(const char *name);
uint64_t proxy_machine_of_address(const struct address *ip);

struct proxy_slice_endpoint {
    uint64_t machine;
    struct address ip; /* none if it is not an address of the slice's family */
    bool ready : 1;
    bool serving : 1;
    bool terminating : 1;
    bool local : 1; /* on this node */
    bool has_node : 1;
    bool has_node_hints : 1;
    bool hinted_here : 1; /* its hints name this node */
    uint16_t zone_hints;  /* its position in the slice's zone_hints plus one; 0: none */
};

struct proxy_slice_port {
    char *name;
    uint8_t protocol;
    uint16_t number;
};

struct proxy_slice {
    int family;                     /* AF_INET or AF_INET6; 0 for other address types */
    struct proxy_slice_port *ports; /* sorted */
    size_t port_count;
    struct proxy_slice_endpoint *endpoints;
    size_t endpoint_count;
    cJSON **zone_hints; /* the different values of hints.forZones */
    size_t zone_hint_count;
    int64_t trigger_time; /* for the caller's use */
};

/* A port's protocol as the API names it; NULL is TCP. False for others than TCP, UDP and SCTP. */
bool proxy_protocol_parse(const char *text, uint8_t *protocol);

struct proxy_slice *proxy_slice_new(const cJSON *slice, const char *node_name);
void proxy_slice_free(void *slice);
/* The number of the port with that name and protocol, or 0. */
uint16_t proxy_slice_port(const struct proxy_slice *slice, const char *name, uint8_t protocol);
/* Whether the endpoint's hints name the zone. */
bool proxy_slice_hints_zone(const struct proxy_slice *slice,
                            const struct proxy_slice_endpoint *endpoint, const char *zone);
