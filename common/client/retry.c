#include "common/client/retry.h"
#include <string.h>
#include <sys/param.h>
#include "common/base/timefmt.h"
#include "common/client/kube_client_internal.h"
#include "common/json/json.h"

enum { SHORTEST_MS = 10, THROTTLED_MAX_SECONDS = 30 };

int retry_pause_when_unreachable(struct kube_client *client, int64_t since_ms, int usual_ms)
{
    cleanup_kube_server struct kube_server *server = kube_servers_current(client->servers);
    int64_t pause_ms = SHORTEST_MS + (time_monotonic_ms() - since_ms) / 10;
    return kube_server_is_local(server->url) && pause_ms < usual_ms ? (int)pause_ms : usual_ms;
}

int retry_pause_when_throttled(const struct error *failure)
{
    cleanup_json cJSON *details =
        failure->details ? json_parse(failure->details, strlen(failure->details), NULL) : NULL;
    int64_t seconds = json_int(details, "retryAfterSeconds", 1);
    return (int)MIN(MAX(seconds, 1), THROTTLED_MAX_SECONDS) * 1000;
}
