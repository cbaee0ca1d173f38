/* What Kubernetes hashes is the text that go-spew prints for the port's Go struct. */
#include "controller-manager/services/port_order.h"
#include <gnutls/crypto.h>
#include <string.h>
#include "common/base/buf.h"
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "common/json/json.h"
#include "common/program/features.h"

struct hashed_port {
    cJSON *port;
    int position;
    unsigned char hash[16];
};

static void hash_text(const char *text, unsigned char hash[16])
{
    if (!version_reached(35) && gnutls_hash_fast(GNUTLS_DIG_MD5, text, strlen(text), hash) == 0)
        return;
    /* FNV-1a with 128 bits */
    unsigned __int128 sum = (unsigned __int128)0x6c62272e07bb0142 << 64 | 0x62b821756295c58d;
    for (; *text; text++)
        sum = (sum ^ (unsigned char)*text) * ((unsigned __int128)1 << 88 | 0x13b);
    for (int i = 15; i >= 0; i--, sum >>= 8)
        hash[i] = (unsigned char)sum;
}

static char *describe_port(const cJSON *port, bool of_slice)
{
    const char *name = json_str_or(port, "name", "");
    const char *protocol = json_str_or(port, "protocol", "TCP");
    const char *application = json_str_or(port, "appProtocol", "<nil>");
    long long number = json_int(port, "port", 0);
    if (of_slice)
        return mem_printf("(v1.EndpointPort){Name:(*string)%s Protocol:(*v1.Protocol)%s "
                          "Port:(*int32)%lld AppProtocol:(*string)%s}",
                          name, protocol, number, application);
    return mem_printf("(v1.EndpointPort){Name:(string)%s Port:(int32)%lld Protocol:(v1.Protocol)%s "
                      "AppProtocol:(*string)%s}",
                      name, number, protocol, application);
}

static int compare_hashes(const void *left, const void *right)
{
    const struct hashed_port *a = left, *b = right;
    int order = memcmp(a->hash, b->hash, sizeof a->hash);
    return order ? order : a->position - b->position;
}

static void sort_ports(cJSON *ports, bool of_slice)
{
    int count = cJSON_GetArraySize(ports);
    if (count < 2)
        return;
    cleanup_free struct hashed_port *all = mem_alloc((size_t)count * sizeof *all);
    for (int i = 0; i < count; i++) {
        all[i].port = cJSON_DetachItemViaPointer(ports, ports->child);
        all[i].position = i;
        cleanup_free char *text = describe_port(all[i].port, of_slice);
        hash_text(text, all[i].hash);
    }
    array_sort(all, (size_t)count, sizeof *all, compare_hashes);
    for (int i = 0; i < count; i++)
        cJSON_AddItemToArray(ports, all[i].port);
}

void sort_endpoints_ports(cJSON *ports)
{
    sort_ports(ports, false);
}

void sort_slice_ports(cJSON *ports)
{
    sort_ports(ports, true);
}
