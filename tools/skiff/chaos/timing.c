/* The running kube-proxy of each node is asked, because a settings file may have changed since it
 * started, and a flag may override the setting. A release without the setting answers 404. */
#include "tools/skiff/chaos/timing.h"
#include "common/base/mem.h"
#include "common/linux/child.h"

#define ASK_PROXY "curl -s --noproxy '*' --max-time $1 http://127.0.0.1:10249/avoided-nodes"
enum timing { FAST, KUBERNETES, UNKNOWN, TIMING_COUNT };

/* NULL without an answer. */
static cJSON *ask_proxy(const struct test_cluster *cluster, const char *node)
{
    cleanup_buf struct buf text = {0};
    cleanup_free char *seconds = mem_printf("%d", 10 * cluster->slowness);
    if (test_cluster_run(cluster, node, ASK_PROXY, ARGV(seconds), &text, NULL) != 0)
        return NULL;
    cJSON *answer = json_parse(buf_str(&text), text.len, NULL);
    return answer ? answer : cJSON_CreateObject();
}

static enum timing read_timing(const struct test_cluster *cluster, const char *node)
{
    cleanup_json cJSON *answer = ask_proxy(cluster, node);
    return !answer ? UNKNOWN : json_bool(answer, "enabled", false) ? FAST : KUBERNETES;
}

bool timing_check_not_avoided(const struct test_cluster *cluster, const cJSON *hosts,
                              struct error **err)
{
    const cJSON *node, *avoided;
    cJSON_ArrayForEach (node, cluster->nodes) {
        cleanup_json cJSON *answer = ask_proxy(cluster, node->valuestring);
        cJSON_ArrayForEach (avoided, json_get(answer, "nodes"))
            if (json_has_str(hosts, json_str_or(avoided, "name", ""))) {
                error_setf(err, "%s still avoids %s", node->valuestring, json_str(avoided, "name"));
                return false;
            }
    }
    return true;
}

bool timing_print(const struct test_cluster *cluster)
{
    static const char *const names[] = {"fast", "kubernetes", "unknown"};
    struct buf nodes[TIMING_COUNT] = {0};
    int different = 0;
    const cJSON *node;
    cJSON_ArrayForEach (node, cluster->nodes) {
        struct buf *list = &nodes[read_timing(cluster, node->valuestring)];
        different += !list->len;
        buf_printf(list, "%s%s", list->len ? ", " : " on ", node->valuestring);
    }
    bool is_fast = !nodes[KUBERNETES].len;
    const char *separator = "Failover timing: ";
    for (int i = 0; i < TIMING_COUNT; i++) {
        if (nodes[i].len) {
            printf("%s%s%s", separator, names[i], different > 1 ? nodes[i].data : "");
            separator = "; ";
        }
        buf_free(&nodes[i]);
    }
    puts(".");
    return is_fast;
}
