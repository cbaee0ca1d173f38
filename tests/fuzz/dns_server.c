/* A running DNS server, between an arbitrary client and an arbitrary upstream server.
 *
 * The input is a byte of options, the length of the upstream's reply, that reply without its ID and
 * question, and the client's TCP stream. The stream's first message is also sent over UDP. */
#include <assert.h>
#include <errno.h>
#include <netinet/in.h>
#include <poll.h>
#include "addons/dns/server.h"
#include "tests/fuzz/dns_zone.h"

enum { WRONG_LENGTH = 1, WRONG_ID = 2, FLAGS_AND_COUNTS = DNS_HEADER_SIZE - 2, OPT_SIZE = 11 };

struct reply {
    uint8_t options, size;
    uint8_t bytes[UINT8_MAX];
};
static struct server *server;
static int upstream_udp = -1, upstream_tcp = -1, client_udp = -1;

static struct sockaddr_in loopback(int port)
{
    return (struct sockaddr_in){.sin_family = AF_INET,
                                .sin_port = htons((uint16_t)port),
                                .sin_addr = {htonl(INADDR_LOOPBACK)}};
}

static int connect_to_server(int type)
{
    struct sockaddr_in address = loopback(server_port(server));
    int fd = socket(AF_INET, type | SOCK_CLOEXEC, 0);
    if (fd < 0 || TEMP_FAILURE_RETRY(connect(fd, (struct sockaddr *)&address, sizeof address)))
        abort();
    return fd;
}

static struct sockaddr_in open_upstream(void)
{
    struct sockaddr_in address = loopback(0);
    socklen_t size = sizeof address;
    upstream_tcp = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    upstream_udp = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (bind(upstream_tcp, (struct sockaddr *)&address, size) || listen(upstream_tcp, SOMAXCONN) ||
        getsockname(upstream_tcp, (struct sockaddr *)&address, &size) ||
        bind(upstream_udp, (struct sockaddr *)&address, size))
        abort();
    return address;
}

static bool is_synced(void *unused)
{
    (void)unused;
    return true;
}

static void start(void)
{
    static struct forward_servers upstream = {.count = 2};
    static struct shared_settings shared = {.lock = PTHREAD_MUTEX_INITIALIZER};
    shared_settings_replace(&shared, &shared.settings, corefile_ref(sample_zone()->settings));
    shared_settings_replace(&shared, &shared.corefile, corefile_ref(sample_zone()->corefile));
    struct sockaddr_in address = open_upstream();
    for (size_t i = 0; i < upstream.count; i++)
        memcpy(&upstream.addresses[i], &address, sizeof address);
    const struct server_options options = {.address = "127.0.0.1",
                                           .answers = sample_zone(),
                                           .upstream = &upstream,
                                           .settings = &shared,
                                           .synced = is_synced};
    server_metrics();
    /* It takes a free UDP port, whose number may be in use for TCP. */
    for (int attempt = 0; !server && attempt < 100; attempt++)
        server = server_start(&options, NULL);
    assert(server);
    client_udp = connect_to_server(SOCK_DGRAM);
}

static void add_reply(struct buf *out, const struct reply *reply, const uint8_t *query,
                      ssize_t size)
{
    assert(size > DNS_HEADER_SIZE);
    size_t opt_size = LDNS_ARCOUNT(query) ? OPT_SIZE : 0;
    buf_add(out, (uint8_t[]){query[0], query[1] ^ (reply->options & WRONG_ID)}, 2);
    buf_add(out, reply->bytes, FLAGS_AND_COUNTS);
    buf_add(out, query + DNS_HEADER_SIZE, (size_t)size - DNS_HEADER_SIZE - opt_size);
    buf_add(out, reply->bytes + FLAGS_AND_COUNTS, reply->size - FLAGS_AND_COUNTS);
}

/* A truncated answer follows, so that the server goes on over TCP if it ignores the first. */
static void reply_over_udp(const struct reply *reply)
{
    enum { TRUNCATED_RESPONSE = 0x82 };
    uint8_t query[512];
    struct sockaddr from;
    socklen_t from_size = sizeof from;
    ssize_t size = recvfrom(upstream_udp, query, sizeof query, 0, &from, &from_size);
    cleanup_buf struct buf message = {0};
    add_reply(&message, reply, query, size);
    sendto(upstream_udp, message.data, message.len, 0, &from, from_size);
    query[2] |= TRUNCATED_RESPONSE;
    sendto(upstream_udp, query, (size_t)size, 0, &from, from_size);
}

static void reply_over_tcp(const struct reply *reply)
{
    cleanup_close int fd = accept4(upstream_tcp, NULL, NULL, SOCK_CLOEXEC);
    uint8_t query[512];
    ssize_t size = TEMP_FAILURE_RETRY(recv(fd, query, sizeof query, 0));
    if (size <= 0)
        return;
    cleanup_buf struct buf message = {0};
    buf_add(&message, reply->bytes, 2);
    add_reply(&message, reply, query + 2, size - 2);
    if (!(reply->options & WRONG_LENGTH))
        dns_put16((uint8_t *)message.data, (uint16_t)(message.len - 2));
    send(fd, message.data, message.len, MSG_NOSIGNAL);
}

/* libFuzzer's -timeout reports a server that never closes the connection. */
static void serve_until_closed(int client, const struct reply *reply, struct buf *answers)
{
    for (;;) {
        struct pollfd ready[] = {
            {upstream_udp, POLLIN, 0}, {upstream_tcp, POLLIN, 0}, {client, POLLIN, 0}};
        poll(ready, ARRAY_LEN(ready), -1);
        if (ready[0].revents)
            reply_over_udp(reply);
        if (ready[1].revents)
            reply_over_tcp(reply);
        if (!ready[2].revents)
            continue;
        char bytes[4096];
        ssize_t size = recv(client, bytes, sizeof bytes, 0);
        if (size <= 0)
            return;
        buf_add(answers, bytes, (size_t)size);
    }
}

/* Of the complete messages with this QR bit. -1 if one is so long that the server hangs up. */
static int count_messages(const uint8_t *stream, size_t size, bool responses)
{
    int count = 0;
    for (size_t at = 0, length; at + 2 <= size; at += 2 + length) {
        length = dns_get16(stream + at);
        if (!responses && length > 4096)
            return -1;
        count += length >= DNS_HEADER_SIZE && at + 2 + length <= size &&
                 stream[at + 4] >> 7 == responses;
    }
    return count;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (!server)
        start();
    if (size < 2 || data[1] < FLAGS_AND_COUNTS || size < 4U + data[1])
        return 0;
    struct reply reply = {0};
    memcpy(&reply, data, 2U + data[1]);
    data += 2 + reply.size;
    size -= 2 + reply.size;
    cleanup_close int client = connect_to_server(SOCK_STREAM);
    send(client_udp, data + 2, size - 2, 0);
    send(client, data, size, MSG_NOSIGNAL);
    shutdown(client, SHUT_WR);
    cleanup_buf struct buf answers = {0};
    serve_until_closed(client, &reply, &answers);
    int asked = count_messages(data, size, false);
    assert(asked < 0 || asked == count_messages((const uint8_t *)answers.data, answers.len, true));
    return 0;
}
