#include "common/linux/policy_query.h"
#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/base/timefmt.h"

#define SOCKET_NAME "skiff-network-policy"

enum { MESSAGE_MAX = 4096, BACKLOG = 128, ACCEPT_RETRY_MS = 100 };

/* The first byte of an abstract name is NUL, and there is none at its end. */
static const struct sockaddr_un socket_address = {AF_UNIX, "\0" SOCKET_NAME};
static const socklen_t socket_address_size =
    offsetof(struct sockaddr_un, sun_path) + sizeof SOCKET_NAME;

uint64_t policy_query_hash(const char *name, const char *resource_version)
{
    return text_hash(text_hash(text_hash(TEXT_HASH_START, resource_version), "/"), name);
}

static bool limit_waiting(int fd)
{
    /* Both ends are on this node, and the kubelet asks again until it has an answer. */
    const struct timeval limit = {.tv_sec = 1};
    return setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit) == 0 &&
           setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit) == 0;
}

/* An abstract socket has no file permissions. */
static bool peer_is_trusted(int fd)
{
    struct ucred peer;
    socklen_t size = sizeof peer;
    return getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0 &&
           (peer.uid == 0 || peer.uid == geteuid());
}

static bool send_message(int fd, const cJSON *message)
{
    cleanup_free char *text = json_text(message);
    return send(fd, text, strlen(text), MSG_NOSIGNAL) > 0;
}

static cJSON *receive_message(int fd)
{
    char text[MESSAGE_MAX];
    ssize_t size = recv(fd, text, sizeof text, 0);
    return size > 0 ? json_parse(text, (size_t)size, NULL) : NULL;
}

enum policy_answer policy_query_ask(const struct policy_query *query, struct error **err)
{
    cleanup_close int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
    if (fd < 0 || !limit_waiting(fd) ||
        connect(fd, (const struct sockaddr *)&socket_address, socket_address_size) != 0) {
        bool absent = errno == ECONNREFUSED;
        if (absent)
            error_setf(err, "Skiff's kube-proxy is not running on this node");
        else
            error_set_errno(err, errno, "connecting to kube-proxy");
        return absent ? POLICY_NO_LISTENER : POLICY_PENDING;
    }
    if (!peer_is_trusted(fd)) {
        error_setf(err, "the process that listens on @" SOCKET_NAME " does not run as root");
        return POLICY_PENDING;
    }
    cleanup_json cJSON *question = cJSON_CreateObject();
    cleanup_free char *policies = mem_printf("%" PRIx64, query->policies);
    json_set_str(question, "pod", query->pod);
    json_set_str(question, "uid", query->uid);
    json_set_str(question, "ips", query->ips);
    json_set_str(question, "policies", query->knows_policies ? policies : NULL);
    cleanup_json cJSON *answer = send_message(fd, question) ? receive_message(fd) : NULL;
    if (json_bool(answer, "inForce", false))
        return POLICY_IN_FORCE;
    error_setf(err, "%s", json_str_or(answer, "reason", "kube-proxy does not answer"));
    return POLICY_PENDING;
}

int policy_query_listen(struct error **err)
{
    int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
    if (fd >= 0 && bind(fd, (const struct sockaddr *)&socket_address, socket_address_size) == 0 &&
        listen(fd, BACKLOG) == 0)
        return fd;
    error_set_errno(err, errno, "listening on the Unix socket @" SOCKET_NAME);
    if (fd >= 0)
        close(fd);
    return -1;
}

bool policy_query_answer(int listener, policy_query_handler *handler, void *userdata)
{
    cleanup_close int fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
    if (fd < 0 && errno == EINVAL)
        return false;
    if (fd < 0) {
        time_sleep_ms(ACCEPT_RETRY_MS);
        return true;
    }
    cleanup_json cJSON *question =
        peer_is_trusted(fd) && limit_waiting(fd) ? receive_message(fd) : NULL;
    const char *policies = json_str(question, "policies");
    const struct policy_query query = {.pod = json_str(question, "pod"),
                                       .uid = json_str(question, "uid"),
                                       .ips = json_str(question, "ips"),
                                       .policies = policies ? strtoull(policies, NULL, 16) : 0,
                                       .knows_policies = policies != NULL};
    /* Time spent on a question that has timed out would make those behind it time out too. */
    bool is_abandoned = poll(&(struct pollfd){.fd = fd}, 1, 0) > 0;
    if (!query.pod || !query.ips || is_abandoned)
        return true;
    cleanup_error struct error *why = NULL;
    cleanup_json cJSON *answer = cJSON_CreateObject();
    json_set_bool(answer, "inForce", handler(userdata, &query, &why));
    json_set_str(answer, "reason", why ? error_message(why) : NULL);
    send_message(fd, answer);
    return true;
}
