#include "tools/skiff/floating/api_health.h"
#include <stdatomic.h>
#include "common/base/timefmt.h"
#include "common/http/http_client.h"
#include "common/program/component.h"
#include "tools/skiff/base/network.h"
#include "tools/skiff/base/patience.h"
#include "tools/skiff/cluster/api.h"
#include "tools/skiff/pki/kubeconfig.h"

enum { INTERVAL_MS = 1000, TIMEOUT_MS = 5000, IDLE_MS = 60000 };

static _Atomic enum api_health last = API_HEALTH_DOWN;

static enum api_health probe(struct http_client *http)
{
    cleanup_http_response struct http_response response = {0};
    struct http_request request = {
        .method = "GET", .url = LOCAL_API_URL "/readyz", .timeout_ms = patience_ms(TIMEOUT_MS)};
    if (http_exchange(http, &request, &response, NULL))
        return response.status == 200 ? API_HEALTH_READY : API_HEALTH_UNREADY;
    /* A busy apiserver may also fail a TLS handshake, but its port stays open. */
    return network_can_connect("127.0.0.1", API_PORT, NETWORK_CONNECT_MS, NULL) ? API_HEALTH_SILENT
                                                                                : API_HEALTH_DOWN;
}

/* One connection serves until a probe fails. The next one reads the certificates again. */
void *api_health_run(void *unused)
{
    while (!component_stopping()) {
        struct tls_client *tls = api_new_tls_client();
        struct http_client *http = http_client_new(tls, 1, IDLE_MS);
        do {
            last = probe(http);
            time_sleep_ms(INTERVAL_MS);
        } while (last == API_HEALTH_READY && !component_stopping());
        http_client_free(http);
        tls_client_free(tls);
    }
    return unused;
}

enum api_health api_health_now(void)
{
    return last;
}

void api_health_rate(struct api_health_rating *rating, enum api_health observed, bool is_holder,
                     int64_t now_ms, int64_t grace_ms)
{
    if (!is_holder || observed >= rating->health || observed == API_HEALTH_DOWN ||
        now_ms - rating->confirmed_ms >= grace_ms)
        *rating = (struct api_health_rating){observed, now_ms};
}
