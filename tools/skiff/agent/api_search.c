/* Finds an apiserver, and checks by its certificate that it belongs to the cluster.
 * The kubelet and kube-proxy switch between the servers in API_SERVERS_FILE by themselves, and
 * kube-proxy keeps that file current. This code is for the case that none of them is left. */
#include "tools/skiff/agent/api_search.h"
#include <string.h>
#include <time.h>
#include "common/base/address.h"
#include "common/http/http_client.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/names.h"
#include "common/base/timefmt.h"
#include "common/tls/x509.h"
#include "tools/skiff/agent/beacon.h"
#include "tools/skiff/base/files.h"
#include "tools/skiff/base/network.h"
#include "tools/skiff/base/patience.h"
#include "tools/skiff/cluster/worker_credentials.h"
#include "tools/skiff/pki/kubeconfig.h"

/* The CA also signs the kubelets' addresses, but only apiservers get this name. */
#define API_NAME "kubernetes.default.svc"
enum { PROBE_TIMEOUT_MS = 10000 };

static bool has_address_as_host(const char *url)
{
    int port;
    cleanup_free char *host = network_split_port(url, &port);
    return host && is_ip(host, 0);
}

/* Frees `tls`. */
static bool probe(struct tls_client *tls, const char *url, int64_t *now, struct error **err)
{
    struct http_client *http = http_client_new(tls, 0, 0);
    cleanup_free char *full = mem_printf("%s/version", url);
    cleanup_http_response struct http_response response = {0};
    struct http_request request = {.method = "GET",
                                   .url = full,
                                   .connect_timeout_ms = patience_ms(NETWORK_CONNECT_MS),
                                   .timeout_ms = patience_ms(PROBE_TIMEOUT_MS)};
    bool answered = http_exchange(http, &request, &response, err);
    http_client_free(http);
    tls_client_free(tls);
    const char *date = answered ? http_header(&response, "Date") : NULL;
    struct tm parts = {0};
    *now = date && strptime(date, "%a, %d %b %Y %H:%M:%S GMT", &parts) ? timegm(&parts)
                                                                       : time_now_seconds();
    return answered;
}

/* A load balancer may route by the name that it is asked for. */
bool api_search_probe_with(const char *url, const char *ca, int64_t *now, struct error **err)
{
    int port;
    cleanup_free char *host = network_split_port(url, &port);
    const char *name = !host || is_ip(host, 0) ? API_NAME : host;
    return probe(tls_client_new_named(name, ca, NULL, NULL, false), url, now, err);
}

bool api_search_probe(const char *url, int64_t *now, struct error **err)
{
    cleanup_buf struct buf ca = {0};
    if (!buf_read_file(&ca, CA_FILE, err))
        return false;
    return has_address_as_host(url)
               ? api_search_probe_with(url, buf_str(&ca), now, err)
               : probe(tls_client_new(CA_FILE, NULL, NULL, false), url, now, err);
}

static void add_url(cJSON *urls, const char *url)
{
    if (url && *url && !json_has_str(urls, url))
        json_append_str(urls, url);
}

cJSON *api_search_known(const struct machine *machine)
{
    cJSON *urls = cJSON_CreateArray();
    add_url(urls, json_str(machine->state, "server"));
    cleanup_free char *lines = file_text(API_SERVERS_FILE);
    for (char *rest = lines; rest;)
        add_url(urls, strsep(&rest, "\n"));
    return urls;
}

/* Another machine may get the address in the kubeconfigs. A name or a load balancer stays. */
static bool replace_first_server(struct machine *machine, const char *url, struct error **err)
{
    const char *old = json_str(machine->state, "server");
    if (!old || strcmp(old, url) == 0 || !has_address_as_host(old) ||
        *settings_text(machine->settings, "controlPlaneEndpoint"))
        return true;
    json_set_str(machine->state, "server", url);
    return kubeconfig_set_server(KUBELET_KUBECONFIG, url, err) &&
           kubeconfig_set_server(PROXY_KUBECONFIG, url, err) && machine_save_state(machine, err);
}

static bool replace_list(const char *url, struct error **err)
{
    log_info("Found a control plane at a new address", "server", url);
    cleanup_free char *line = mem_printf("%s\n", url);
    return file_write(API_SERVERS_FILE, line, 0644, err);
}

static void add_discovered(cJSON *urls)
{
    cleanup_json cJSON *addresses = beacon_discovered();
    const cJSON *address;
    cJSON_ArrayForEach (address, addresses) {
        cleanup_free char *authority = address_join(address->valuestring, API_PORT);
        cleanup_free char *url = mem_printf("https://%s", authority);
        add_url(urls, url);
    }
}

/* Returns the index of a server that answers, or -1. A control plane whose clock is wrong refuses
 * the node's certificate, so one that accepts it is preferred. */
static int choose_server(const cJSON *urls, int64_t *now, bool *accepts, struct error **err)
{
    cleanup_free char *ca = file_text(CA_FILE);
    cleanup_free char *certificate = file_text(KUBELET_CLIENT_PAIR);
    int chosen = -1;
    *accepts = false;
    for (int i = 0; i < cJSON_GetArraySize(urls) && !*accepts; i++) {
        const char *url = cJSON_GetArrayItem(urls, i)->valuestring;
        int64_t its_time;
        if (x509_expiry(ca) < time_now_seconds())
            worker_credentials_replace_expired_ca(url);
        if (!api_search_probe(url, &its_time, *err ? NULL : err))
            continue;
        *accepts = !certificate || x509_is_valid_at(certificate, its_time);
        if (chosen < 0 || *accepts) {
            chosen = i;
            *now = its_time;
        }
    }
    return chosen;
}

bool api_search_run(struct machine *machine, int64_t *now, bool *has_moved, struct error **err)
{
    cleanup_json cJSON *urls = api_search_known(machine);
    int known = cJSON_GetArraySize(urls);
    add_discovered(urls);
    cleanup_error struct error *failure = NULL;
    bool accepts;
    int chosen = choose_server(urls, now, &accepts, &failure);
    if (!accepts)
        beacon_send(machine, BEACON_WHERE, NULL);
    if (chosen < 0) {
        error_setf(err, "no control plane answers: %s",
                   failure ? failure->message : "none is known");
        return false;
    }
    const char *url = cJSON_GetArrayItem(urls, chosen)->valuestring;
    *has_moved |= chosen >= known;
    return (chosen < known || replace_list(url, err)) && replace_first_server(machine, url, err);
}
