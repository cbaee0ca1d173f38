/* Lifecycle handlers: exec, httpGet and sleep. The API accepts tcpSocket, but as in Kubernetes it fails. */
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"
#include "common/pod/handlers.h"
#include "kubelet/pod/pod.h"
#include "kubelet/probe/check.h"
#include <string.h>
#include <time.h>

bool pod_run_hook(struct pod *p, const cJSON *pod, const cJSON *container, const char *container_id, const cJSON *handler,
                  int64_t timeout_ms, struct error **err)
{
    if (!hook_check(handler, container, err))
        return false;
    const cJSON *exec = json_get(handler, "exec"), *http = json_get(handler, "httpGet");
    if (exec) {
        struct check_argv argv;
        check_argv_from_json(json_get(exec, "command"), &argv);
        cleanup_buf struct buf output = {0};
        int code = 0;
        bool ok = cri_exec_sync(&p->kubelet->cri, container_id, argv.items, argv.count, timeout_ms / 1000, &output, &code,
                                err);
        check_argv_clear(&argv);
        if (ok && code != 0) {
            error_setf(err, "command exited with %d: %s", code, buf_str(&output));
            ok = false;
        }
        return ok;
    }
    if (http) {
        pthread_mutex_lock(&p->lock);
        const char *ips = pod_ips(p);
        cleanup_free char *ip = ips ? mem_strndup(ips, strcspn(ips, ",")) : mem_strdup("");
        pthread_mutex_unlock(&p->lock);
        cleanup_buf struct buf message = {0};
        struct check_http check;
        if (!check_http_from_json(http, container, ip, &check, err))
            return false;
        check.any_status = true;
        enum check_result r = check_http(&check, timeout_ms > 0 ? timeout_ms : 30000, p->kubelet->version, &message);
        check_http_clear(&check);
        bool ok = r == CHECK_SUCCESS || r == CHECK_WARNING;
        if (!ok)
            error_setf(err, "%s", buf_str(&message));
        return ok;
    }
    int64_t ms = json_int(handler, "sleep.seconds", 0) * 1000;
    if (timeout_ms > 0 && ms > timeout_ms)
        ms = timeout_ms;
    time_sleep_ms(ms);
    (void)pod;
    return true;
}
