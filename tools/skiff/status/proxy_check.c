/* Asks kube-proxy whether the kernel refuses its rules or routes (kube-proxy/report.h), and which
 * nodes it avoids. */
#include <string.h>
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/http/http_client.h"
#include "tools/skiff/base/patience.h"
#include "tools/skiff/node/components.h"
#include "tools/skiff/status/checks.h"

enum { TIMEOUT_MS = 2000, AVOIDED_NODES_SHOWN = 8 };

/* The caller frees it. NULL if the server is turned off. */
static char *page_url(const struct machine *machine, const char *page)
{
    cleanup_json cJSON *words = component_command(component_named("kube-proxy"), machine);
    const char *address = "127.0.0.1";
    const cJSON *word;
    cJSON_ArrayForEach (word, words)
        if (text_after(word->valuestring, "--metrics-bind-address="))
            address = text_after(word->valuestring, "--metrics-bind-address=");
    const char *colon = strrchr(address, ':');
    bool has_port = colon && !strchr(colon, ']');
    return *address ? mem_printf("http://%s%s/%s", address, has_port ? "" : ":10249", page) : NULL;
}

static cJSON *fetch_page(const struct machine *machine, const char *page)
{
    cleanup_free char *url = page_url(machine, page);
    if (!url)
        return NULL;
    struct http_client *http = http_client_new(NULL, 0, 0);
    cleanup_http_response struct http_response response = {0};
    struct http_request request = {
        .method = "GET", .url = url, .timeout_ms = patience_ms(TIMEOUT_MS)};
    bool ok = http_exchange(http, &request, &response, NULL) && response.status == 200;
    http_client_free(http);
    return ok ? json_parse(buf_str(&response.body), response.body.len, NULL) : NULL;
}

void status_check_proxy(struct report *report)
{
    if (!machine_runs_proxy(report->machine) || report->has_cause)
        return;
    cleanup_json cJSON *failures = fetch_page(report->machine, "failures");
    if (!cJSON_IsObject(failures)) {
        report_untested("kube-proxy",
                        "its metrics port does not tell whether its rules are accepted");
        return;
    }
    const cJSON *failure;
    cJSON_ArrayForEach (failure, failures)
        if (cJSON_IsString(failure))
            report_problem(report, PROBLEM_PROXY_FAILING,
                           ARGV(failure->string, failure->valuestring));
}

void status_check_avoided_nodes(struct report *report)
{
    if (!machine_runs_proxy(report->machine))
        return;
    cleanup_json cJSON *page = fetch_page(report->machine, "avoided-nodes");
    cleanup_name_list struct name_list recovering = {0};
    int avoided = 0;
    const cJSON *node;
    cJSON_ArrayForEach (node, json_get(page, "nodes")) {
        const char *name = json_str_or(node, "name", ""), *state = json_str_or(node, "state", "");
        if (same_text(state, "recovering"))
            name_list_add(&recovering, name);
        else if (avoided++ < AVOIDED_NODES_SHOWN)
            report_problem(report, PROBLEM_NODE_AVOIDED,
                           ARGV(name, json_str_or(node, "address", ""),
                                json_str_or(node, "since", ""),
                                same_text(state, "frozen") ? "only its kernel answers"
                                                           : "it does not answer"));
    }
    if (avoided > AVOIDED_NODES_SHOWN)
        report_skipped("traffic", "more nodes are avoided");
    if (recovering.count)
        report_ok("traffic", "answering again, and avoided for a little longer: %s",
                  buf_str(&recovering.text));
}
