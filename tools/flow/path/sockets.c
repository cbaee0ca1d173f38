#include "tools/flow/path/sockets.h"
#include "common/client/kube_client.h"
#include "tools/flow/path/trace.h"

/* The diagnosis continues without the sockets of a node that does not answer. */
enum { TIMEOUT_MS = 3000, FIRST_EPHEMERAL_PORT = 32768 };

bool version_is_skiff(const cJSON *version)
{
    return strstr(json_str_or(version, "gitVersion", ""), "+skiff") != NULL;
}

bool cluster_is_skiff(const struct path_query *query)
{
    cleanup_json cJSON *version = query->get(query->context, "/version", 0, NULL);
    return version_is_skiff(version);
}

cJSON *sockets_read(const struct path_query *query, const cJSON *pod)
{
    if (!cluster_is_skiff(query))
        return NULL;
    /* An older apiserver answers with the log, of which one byte cannot pass for an answer. */
    cleanup_buf struct buf path = {0};
    kube_path(&path, "v1", "pods", namespace_of(pod), name_of(pod), "log");
    buf_adds(&path, "?skiffSockets=true&limitBytes=1");
    kube_query(&path, "container", json_str_or(first_at(pod, "spec.containers"), "name", ""));
    buf_printf(&path, PATH_ON_NODE "%s", json_str_or(pod, "spec.nodeName", ""));
    cleanup_error struct error *err = NULL;
    cJSON *sockets = query->get(query->context, path.data, TIMEOUT_MS, &err);
    if (!sockets && path_is_unanswered(err))
        json_set_bool(sockets = cJSON_CreateObject(), "silent", true);
    // cppcheck-suppress returnDanglingLifetime ; it takes the call for an initializer
    return sockets;
}

static bool is_loopback(const cJSON *socket)
{
    return text_after(json_str_or(socket, "address", ""), "127.") ||
           field_is(socket, "address", "::1");
}

enum listener sockets_find(const cJSON *sockets, int port, bool udp)
{
    const cJSON *socket, *listening = json_get(sockets, "listening");
    enum listener best = listening ? LISTENER_NONE : LISTENER_UNKNOWN;
    cJSON_ArrayForEach (socket, listening) {
        enum listener found = field_is(socket, "protocol", "UDP") != udp ? LISTENER_OTHER_PROTOCOL
                              : is_loopback(socket)                      ? LISTENER_LOOPBACK
                                                                         : LISTENER_OPEN;
        if (json_int(socket, "port", 0) == port && found < best)
            best = found;
    }
    return best;
}

int sockets_first_port(const cJSON *sockets)
{
    const cJSON *socket;
    cJSON_ArrayForEach (socket, json_get(sockets, "listening"))
        if (field_is(socket, "protocol", "TCP") && !is_loopback(socket))
            return (int)json_int(socket, "port", 0);
    return 0;
}

cJSON *sockets_describe(const cJSON *sockets)
{
    enum { PORTS_MAX = 20 };
    cJSON *ports = cJSON_CreateArray();
    const cJSON *socket;
    cJSON_ArrayForEach (socket, json_get(sockets, "listening")) {
        int64_t port = json_int(socket, "port", 0);
        bool udp = field_is(socket, "protocol", "UDP");
        if ((!udp || port < FIRST_EPHEMERAL_PORT) && cJSON_GetArraySize(ports) < PORTS_MAX)
            phrase_append(ports, SAY("port/socket", ARG(isLoopback, is_loopback(socket)),
                                     ARG(port, port), ARG(udp, udp)));
    }
    return ports;
}
