/* The format is in Linux' Documentation/networking/proc_net_tcp.rst. Listening TCP sockets come
 * first in their table. */
#include "kubelet/server/socket_table.h"
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <string.h>
#include "common/base/address.h"
#include "common/base/mem.h"
#include "common/base/strmap.h"

/* The ingress controller listens on more than 256 ports. */
enum { SOCKETS_MAX = 1024, LINES_MAX = 20000 };
enum { LOCAL = 1, REMOTE, STATE, RETRANSMITS = 6, COLUMNS };

/* text is ADDRESS:PORT in hexadecimal, with the address as 32-bit words in host byte order. */
static void add_socket(cJSON *list, bool udp, const char *text)
{
    struct in6_addr bytes = {0};
    size_t digits = strcspn(text, ":");
    if ((digits != 8 && digits != 32) || !text[digits])
        return;
    for (size_t i = 0; i < digits / 8; i++) {
        char word[9] = {0};
        memcpy(word, text + 8 * i, 8);
        bytes.s6_addr32[i] = (uint32_t)strtoul(word, NULL, 16);
    }
    char address[INET6_ADDRSTRLEN];
    struct address ip = address_from_bytes(digits == 8 ? AF_INET : AF_INET6, &bytes);
    cJSON *entry = cJSON_CreateObject();
    json_set_str(entry, "protocol", udp ? "UDP" : "TCP");
    json_set_str(entry, "address", address_text(&ip, address));
    json_set_int(entry, "port", strtol(text + digits + 1, NULL, 16));
    cJSON_AddItemToArray(list, entry);
}

static bool was_established(long state)
{
    return state == TCP_ESTABLISHED || state == TCP_FIN_WAIT1 || state == TCP_FIN_WAIT2 ||
           state == TCP_TIME_WAIT || state == TCP_CLOSE_WAIT || state == TCP_LAST_ACK ||
           state == TCP_CLOSING;
}

/* An IPv4 peer can be in both tables, because IPv6 sockets reach it by a mapped address. */
static void remove_duplicates(cJSON *list)
{
    cleanup_strmap struct strmap seen = {0};
    for (cJSON *entry = list->child, *next; entry; entry = next) {
        next = entry->next;
        cleanup_free char *text = json_text(entry);
        if (!strmap_add(&seen, text))
            cJSON_Delete(cJSON_DetachItemViaPointer(list, entry));
    }
}

bool socket_table_read(FILE *file, bool udp, cJSON *sockets)
{
    cleanup_strmap struct strmap listening = {0}, connecting = {0}, connected = {0};
    cleanup_strmap struct strmap listening_ports = {0};
    char line[256];
    for (int count = 0; count < LINES_MAX && fgets(line, sizeof line, file); count++) {
        char *columns[COLUMNS], *rest = NULL;
        for (size_t i = 0; i < COLUMNS; i++)
            columns[i] = strtok_r(i ? NULL : line, " ", &rest);
        if (!columns[RETRANSMITS])
            continue;
        long state = strtol(columns[STATE], NULL, 16);
        const char *local_port = strchrnul(columns[LOCAL], ':');
        if (state == TCP_LISTEN)
            strmap_add(&listening_ports, local_port);
        if (state == (udp ? TCP_CLOSE : TCP_LISTEN) && strmap_add(&listening, columns[LOCAL]))
            add_socket(json_get(sockets, "listening"), udp, columns[LOCAL]);
        else if (state == TCP_SYN_SENT && strtol(columns[RETRANSMITS], NULL, 16) > 0 &&
                 connecting.count < SOCKETS_MAX && strmap_add(&connecting, columns[REMOTE]))
            add_socket(json_get(sockets, "connecting"), udp, columns[REMOTE]);
        else if (!udp && was_established(state) && !strmap_has(&listening_ports, local_port) &&
                 connected.count < SOCKETS_MAX && strmap_add(&connected, columns[REMOTE]))
            add_socket(json_get(sockets, "connected"), udp, columns[REMOTE]);
        if (listening.count > SOCKETS_MAX)
            return false;
    }
    remove_duplicates(json_get(sockets, "connected"));
    return true;
}
