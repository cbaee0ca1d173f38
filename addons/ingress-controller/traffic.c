/* Uses a connection of its own to nginx, because the status port still serves after the controller
 * has been freed. */
#include "addons/ingress-controller/traffic.h"
#include "addons/ingress-controller/nginx.h"
#include "common/base/mem.h"
#include "common/base/names.h"
#include "common/http/http_client.h"

enum {
    TIMEOUT_MS = 3000,
    WINDOW_SECONDS = 300, /* as in nginx/traffic.lua */
};

static int render_traffic(const void *run_dir, const char *namespace, struct buf *body)
{
    if (!namespace || name_dns_label(namespace)) {
        buf_printf(body, "the parameter \"namespace\" must be the name of a namespace\n");
        return 400;
    }
    if (nginx_is_dormant()) {
        buf_printf(body, "{\"windowSeconds\":%d,\"backends\":[]}\n", WINDOW_SECONDS);
        return 200;
    }
    cleanup_free char *socket = mem_printf("%s/control.sock", (const char *)run_dir);
    cleanup_free char *url = mem_printf("http://nginx/traffic?namespace=%s", namespace);
    struct http_request request = {
        .method = "GET", .url = url, .unix_socket = socket, .timeout_ms = TIMEOUT_MS};
    cleanup_http_response struct http_response response = {0};
    cleanup_error struct error *why = NULL;
    struct http_client *client = http_client_new(NULL, 0, 0);
    if (http_exchange(client, &request, &response, &why) && response.status != 200)
        error_setf(&why, "it answered %d", response.status);
    http_client_free(client);
    if (why) {
        buf_printf(body, "reading the counts from nginx: %s\n", error_message(why));
        return 503;
    }
    buf_printf(body, "%s", buf_str(&response.body));
    return 200;
}

struct component_page traffic_page(const char *run_dir)
{
    return (struct component_page){.path = "/traffic",
                                   .parameter = "namespace",
                                   .render = render_traffic,
                                   .userdata = run_dir};
}
