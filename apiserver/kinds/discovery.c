/* EndpointSlices. */
#include <arpa/inet.h>
#include <string.h>
#include "apiserver/kinds/kind.h"
#include "common/base/legacy_address.h"

static const struct resource_column columns_endpointslice[] = {
    COL_NAME,
    COL("AddressType", "Type of the addresses of the slice."),
    COL("Ports", "Ports of each endpoint of the slice."),
    COL("Endpoints", "Addresses of the slice."),
    COL_AGE,
    COL_END,
};

static void row_endpointslice(const cJSON *slice, cJSON *cells)
{
    cell_name(cells, slice);
    cell_str(cells, json_str(slice, "addressType"));
    struct first_few some = {0};
    const cJSON *item, *address;
    cJSON_ArrayForEach (item, json_get(slice, "ports")) {
        const cJSON *number = json_get(item, "port");
        const char *name = json_str_or(item, "name", "");
        cleanup_buf struct buf b = {0};
        if (cJSON_IsNumber(number))
            buf_printf(&b, "%d", number->valueint);
        else
            buf_adds(&b, *name ? name : "*");
        first_few_add(&some, buf_str(&b));
    }
    cell_first_few(cells, &some, "<unset>");
    some = (struct first_few){0};
    cJSON_ArrayForEach (item, json_get(slice, "endpoints"))
        cJSON_ArrayForEach (address, json_get(item, "addresses"))
            first_few_add(&some, cJSON_IsString(address) ? address->valuestring : "");
    cell_first_few(cells, &some, "<unset>");
    cell_age(cells, json_str(slice, "metadata.creationTimestamp"));
}

static void default_endpointslice(cJSON *object)
{
    EACH (port, json_get(object, "ports")) {
        if (cJSON_IsObject(port) && !json_get(port, "name"))
            json_map_set_str(port, "name", "");
        default_missing(port, "protocol", "TCP");
    }
}

/* Their form follows the slice's type; what is stored already may stay. */
static void validate_endpointslice(const cJSON *object, const cJSON *old,
                                   const struct subresource *sub, struct field_errors *e)
{
    (void)sub;
    const char *type = text_of(object, "addressType");
    const cJSON *endpoints = json_get(object, "endpoints");
    int i = 0;
    if (old && json_equal(endpoints, json_get(old, "endpoints")))
        return;
    EACH (endpoint, endpoints) {
        const struct field_path at = {PATH_ROOT("endpoints"), NULL, NULL, i++},
                                list = {&at, "addresses", NULL, 0};
        int k = 0;
        EACH (a, json_get(endpoint, "addresses")) {
            const struct field_path one = {&list, NULL, NULL, k++};
            const char *s = cJSON_IsString(a) ? a->valuestring : "",
                       *why = !strcmp(type, "FQDN") ? name_dns_subdomain(s) : NULL;
            if (why)
                field_invalid_str(e, &one, s, "%s", why);
            else if (!strcmp(type, "FQDN") && !strchr(s, '.'))
                field_invalid_str(
                    e, &one, s, "should be a domain with at least two segments separated by dots");
            if (!one_of(type, "IPv4,IPv6"))
                continue;
            const char *ip = CANONICAL_ADDRESS(s);
            if (is_ip(ip, 0) && !is_ip(ip, !strcmp(type, "IPv4") ? AF_INET : AF_INET6))
                field_invalid_str(e, &list, s, "must be an %s address", type);
            check_endpoint_ip(a, &one, e);
            check_canonical_ip(s, &one, e);
        }
    }
}

/* deprecatedTopology cannot be written through v1. New labels start a new generation. */
static bool endpointslice_prepare(cJSON *slice, const cJSON *old, const struct subresource *sub,
                                  struct error **err)
{
    (void)sub, (void)err;
    if (!old || !json_equal_at(slice, old, "endpoints"))
        EACH (endpoint, json_get(slice, "endpoints"))
            json_remove(endpoint, "deprecatedTopology");
    if (old && !json_equal_at(slice, old, "metadata.labels"))
        json_set_int(slice, "metadata.generation", json_int(old, "metadata.generation", 0) + 1);
    return true;
}

static struct resource resource_endpointslices = {
    .group = "discovery.k8s.io",
    .version = "v1",
    .kind = "EndpointSlice",
    .plural = "endpointslices",
    .singular = "endpointslice",
    .namespaced = true,
    .verbs = VERBS_ALL,
    .storage_prefix = "endpointslices",
    .columns = columns_endpointslice,
    .row = row_endpointslice,
    .generation = true,
    .set_defaults = default_endpointslice,
    .validate = validate_endpointslice,
    .prepare = endpointslice_prepare,
};

struct resource *const kinds_discovery[] = {&resource_endpointslices, NULL};
