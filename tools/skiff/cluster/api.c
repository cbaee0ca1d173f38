/* Clients of the API for commands and the agent.
 * A control plane normally acts as the administrator. Readiness checks and revocation use the
 * apiserver's client certificate instead, because the administrator's may have been revoked. */
#include "tools/skiff/cluster/api.h"
#include <stdarg.h>
#include <string.h>
#include <sys/param.h>
#include "common/base/address.h"
#include "common/component/component_main.h"
#include "common/json/json_find.h"
#include "common/api/conditions.h"
#include "common/http/http_client.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"
#include "tools/skiff/base/files.h"
#include "tools/skiff/base/patience.h"
#include "tools/skiff/machine/kind_node.h"
#include "tools/skiff/pki/kubeconfig.h"

#define APISERVER_PAIR PKI_DIR "/apiserver-kubelet-client"
enum { GET_TIMEOUT_MS = 10000, READY_TIMEOUT_MS = 5000, RETRY_FOR_MS = 4000, RETRY_PAUSE_MS = 200 };
enum { WRITE_ATTEMPTS_MIN = 6 }; /* a single timeout takes longer than RETRY_FOR_MS */

void api_cleanup(struct kube_client **client)
{
    if (*client)
        kube_client_free(*client);
}

struct kube_client *api_connect_with(struct kube_client_config *config, struct error **err)
{
    return component_connect(config, "skiff", err);
}

struct kube_client *api_connect(const struct machine *machine, const char *kubeconfig,
                                struct error **err)
{
    struct kube_client_config config;
    if (!kube_client_config_load(kubeconfig, &config, err))
        return NULL;
    if (machine_is_worker(machine))
        config.servers_file = mem_strdup(API_SERVERS_FILE);
    if (kind_node_is_this_machine() && strcmp(kubeconfig, ADMIN_KUBECONFIG) == 0) {
        free(config.server); /* it may be the load balancer */
        config.server = mem_strdup(LOCAL_API_URL);
    }
    /* A kubeconfig from before certificate rotation still names the kubelet's first certificate. */
    if (strcmp(kubeconfig, KUBELET_KUBECONFIG) == 0 && file_exists(KUBELET_CLIENT_PAIR)) {
        char **replaced[] = {&config.cert_data, &config.key_data, &config.cert_file,
                             &config.key_file};
        for (size_t i = 0; i < ARRAY_LEN(replaced); i++) {
            free(*replaced[i]);
            *replaced[i] = i < 2 ? NULL : mem_strdup(KUBELET_CLIENT_PAIR);
        }
    }
    return api_connect_with(&config, err);
}

struct kube_client *api_connect_as_machine(const struct machine *machine, struct error **err)
{
    return api_connect(machine, machine_is_worker(machine) ? KUBELET_KUBECONFIG : ADMIN_KUBECONFIG,
                       err);
}

cJSON *api_get(struct kube_client *client, struct error **err, const char *format, ...)
{
    char path[1024];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(path, sizeof path, format, arguments);
    va_end(arguments);
    return kube_request_timeout(client, "GET", path, NULL, NULL, patience_ms(GET_TIMEOUT_MS), err);
}

cJSON *api_request_retrying(struct kube_client *client, const char *method, const cJSON *body,
                            struct error **err, const char *format, ...)
{
    char path[1024];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(path, sizeof path, format, arguments);
    va_end(arguments);
    const char *type = strcmp(method, "PATCH") == 0 ? "application/merge-patch+json" : NULL;
    /* A command reads before it writes, so a server that does not answer a write is only busy. */
    int attempts_min = strcmp(method, "GET") == 0 ? 1 : WRITE_ATTEMPTS_MIN;
    int64_t end = time_monotonic_ms() + patience_ms(RETRY_FOR_MS);
    for (int attempt = 1;; attempt++, time_sleep_ms(RETRY_PAUSE_MS)) {
        struct error *failure = NULL;
        int timeout_ms = GET_TIMEOUT_MS * MIN(attempt, WRITE_ATTEMPTS_MIN);
        cJSON *answer = kube_request_timeout(client, method, path, type, body,
                                             patience_ms(timeout_ms), &failure);
        if (answer)
            return answer;
        bool may_pass = failure->code == 0 || failure->code == 503 || failure->code == 504;
        if (!may_pass || (attempt >= attempts_min && time_monotonic_ms() >= end)) {
            error_move(err, failure);
            return NULL;
        }
        error_free(failure);
    }
}

static char *url_of_host(const char *host)
{
    cleanup_free char *authority = address_join(host, API_PORT);
    return mem_printf("https://%s", authority);
}

struct kube_client *api_connect_as_apiserver(const char *host, struct error **err)
{
    struct kube_client_config config = {.server = url_of_host(host),
                                        .ca_file = mem_strdup(CA_FILE),
                                        .cert_file = mem_strdup(APISERVER_PAIR ".crt"),
                                        .key_file = mem_strdup(APISERVER_PAIR ".key")};
    return api_connect_with(&config, err);
}

bool api_refuses(const struct machine *machine, const char *kubeconfig)
{
    cleanup_error struct error *failure = NULL;
    cleanup_api struct kube_client *client = api_connect(machine, kubeconfig, &failure);
    cleanup_json cJSON *version = client ? api_get(client, &failure, "/version") : NULL;
    return !version && failure->code == 401;
}

struct tls_client *api_new_tls_client(void)
{
    return tls_client_new(CA_FILE, APISERVER_PAIR ".crt", APISERVER_PAIR ".key", false);
}

static bool get_page(const char *server, const char *path, struct http_response *response,
                     struct error **err)
{
    struct tls_client *tls = api_new_tls_client();
    struct http_client *http = http_client_new(tls, 0, 0);
    cleanup_free char *url = mem_printf("%s%s", server, path);
    struct http_request request = {
        .method = "GET", .url = url, .timeout_ms = patience_ms(READY_TIMEOUT_MS)};
    bool answered = http_exchange(http, &request, response, err);
    http_client_free(http);
    tls_client_free(tls);
    return answered;
}

char *api_get_metrics(const char *host, struct error **err)
{
    cleanup_free char *server = url_of_host(host);
    cleanup_http_response struct http_response response = {0};
    if (!get_page(server, "/metrics", &response, err))
        return NULL;
    if (response.status == 200)
        return buf_take(&response.body);
    error_setf(err, "%s/metrics returned status %d", server, (int)response.status);
    return NULL;
}

bool api_is_ready(const char *server, struct error **err)
{
    cleanup_http_response struct http_response response = {0};
    bool answered = get_page(server, "/readyz", &response, err);
    if (!answered || response.status == 200)
        return answered;
    const char *failed = strstr(buf_str(&response.body), "[-]");
    failed = failed ? failed + strlen("[-]") : buf_str(&response.body);
    error_setf(err, "the apiserver is not ready: %.*s", (int)strcspn(failed, "\n"), failed);
    return false;
}

bool api_answers_at(const char *host, struct error **err)
{
    cleanup_free char *server = url_of_host(host);
    cleanup_http_response struct http_response response = {0};
    return get_page(server, "/version", &response, err);
}

cJSON *api_server_addresses(struct kube_client *client, struct error **err)
{
    cleanup_json cJSON *endpoints =
        api_get(client, err, "/api/v1/namespaces/default/endpoints/kubernetes");
    if (!endpoints)
        return NULL;
    cJSON *addresses = cJSON_CreateArray();
    const cJSON *subset, *address;
    cJSON_ArrayForEach (subset, json_get(endpoints, "subsets"))
        cJSON_ArrayForEach (address, json_get(subset, "addresses"))
            json_append_str(addresses, json_str_or(address, "ip", ""));
    return addresses;
}

bool node_is_ready(const cJSON *node)
{
    return condition_is(node, "Ready", "True");
}

const char *node_address(const cJSON *node)
{
    const cJSON *address = json_find(json_path(node, "status.addresses"), "type", "InternalIP");
    return json_str_or(address, "address", "");
}
