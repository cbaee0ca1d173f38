#include "apiserver/server/nat_route.h"
#include <poll.h>
#include "apiserver/backend/node_tunnels.h"
#include "common/api/node_nat.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/http/connection.h"

enum { CONFIRMATION_MS = 5000 }; /* one round trip; the kubelet then opens another tunnel */

/* The credentials alone decide whose tunnel it is. NULL if they are not a node's. */
static const char *node_of(const struct api_user *user)
{
    return api_user_in_group(user, "system:nodes") ? text_after(user->name, "system:node:") : NULL;
}

static bool is_confirmed(int fd)
{
    char byte;
    return poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, CONFIRMATION_MS) > 0 &&
           recv(fd, &byte, 1, MSG_DONTWAIT) == 1;
}

static void accept_tunnel(struct server_request *q)
{
    httpd_add_header(q->pub.http, "Upgrade", NODE_TUNNEL_PROTOCOL);
    struct httpd_upgrade *upgrade = httpd_upgrade(api_answered(&q->pub, 101));
    int fd = upgrade ? httpd_upgrade_detach(upgrade) : -1;
    if (fd >= 0 && is_confirmed(fd)) {
        connection_socket_options(fd);
        node_tunnels_add(node_of(&q->pub.user), fd);
    } else if (fd >= 0) {
        close(fd);
    }
    request_done(q);
}

void nat_route_serve_tunnel(struct server_request *q)
{
    cleanup_error struct error *err = NULL;
    if (!node_of(&q->pub.user))
        error_set(&err, 403, "Forbidden", "only a node may open a tunnel");
    else if (!httpd_header_lists(q->pub.http, "Upgrade", NODE_TUNNEL_PROTOCOL))
        api_error_bad_request(&err, "Upgrade request required");
    if (err)
        reply_error_done(q, err);
    else
        request_to_long_worker(q, accept_tunnel);
}

void nat_route_serve_addresses(struct server_request *q)
{
    cleanup_json cJSON *addresses = cJSON_CreateObject();
    json_set_str(addresses, "client", httpd_client_address(q->pub.http));
    json_set_str(addresses, "server", q->pub.config->advertise_address);
    char *text = json_text(addresses);
    httpd_reply_take(api_answered(&q->pub, 200), 200, "application/json", text, strlen(text));
    request_done(q);
}
