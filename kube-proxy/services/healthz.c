#include "kube-proxy/services/healthz.h"
#include <string.h>
#include "common/base/buf.h"
#include "common/http/httpd.h"
#include "common/program/component.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"

struct healthz {
    void (*check)(void *userdata, struct proxy_health *out);
    health_page_fn *other_pages;
    void *userdata;
    struct metric *healthz_total, *livez_total;
};

static void print_time(struct buf *out, const char *name, int64_t micros)
{
    char text[TIME_TEXT_MAX] = "0001-01-01T00:00:00Z";
    if (micros)
        time_format_micro(micros, text);
    buf_printf(out, "\"%s\":\"%s\"", name, text);
}

static unsigned report_health(void *userdata, const struct health_request *request,
                              struct health_answer *answer)
{
    const char *path = request->path;
    struct healthz *s = userdata;
    bool healthz = strcmp(path, "/healthz") == 0;
    if (!healthz && strcmp(path, "/livez") != 0)
        return s->other_pages(s->userdata, request, answer);
    struct proxy_health health = {0};
    if (component_enter()) {
        s->check(s->userdata, &health);
        component_leave();
    }
    bool ok = health.healthy && (health.node_eligible || !healthz);
    int64_t now = time_now_micros();
    buf_addc(&answer->json, '{');
    print_time(&answer->json, "lastUpdated", ok ? now : health.updated_micros);
    buf_addc(&answer->json, ',');
    print_time(&answer->json, "currentTime", now);
    if (healthz)
        buf_printf(&answer->json, ",\"nodeEligible\":%s", health.node_eligible ? "true" : "false");
    buf_printf(&answer->json, ",\"healthy\":%s,\"status\":{", health.healthy ? "true" : "false");
    for (size_t i = 0; i < health.family_count; i++) {
        buf_printf(&answer->json, "%s\"%s\":{", i ? "," : "", health.families[i]);
        print_time(&answer->json, "lastUpdated", health.updated_micros);
        buf_printf(&answer->json, ",\"healthy\":%s}", health.healthy ? "true" : "false");
    }
    buf_adds(&answer->json, "}}");
    metric_add(healthz ? s->healthz_total : s->livez_total, ok ? "200" : "503", 1);
    return ok ? 200 : 503;
}

bool healthz_serve(const char *address, void (*check)(void *userdata, struct proxy_health *out),
                   health_page_fn *other_pages, void *userdata, struct error **err)
{
    struct healthz *s = mem_alloc(sizeof *s);
    *s = (struct healthz){
        .check = check,
        .other_pages = other_pages,
        .userdata = userdata,
        .healthz_total = metric_new(METRIC_COUNTER, "kubeproxy_proxy_healthz_total",
                                    "Cumulative proxy healthz HTTP status", "code", NULL),
        .livez_total = metric_new(METRIC_COUNTER, "kubeproxy_proxy_livez_total",
                                  "Cumulative proxy livez HTTP status", "code", NULL)};
    struct health_page *page = health_page_start(report_health, s, err);
    if (page && health_page_listen(page, httpd_listen_dual_stack, address, err) >= 0) {
        log_info("Serving /healthz", "address", address);
        return true;
    }
    if (page)
        health_page_stop(page);
    free(s);
    error_wrap(err, "serving /healthz on %s", address);
    return false;
}
