#include "kube-proxy/config_watch.h"
#include "common/base/log.h"
#include "common/base/text.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"
#include "common/program/component.h"

enum { PERIOD_MS = 2000 };

static struct buf content_at_start;

static bool has_changed(const char *path)
{
    cleanup_buf struct buf content = {0};
    return buf_read_file(&content, path, NULL) &&
           !same_text(buf_str(&content), buf_str(&content_at_start));
}

static void *watch_file(void *path)
{
    while (!has_changed(path))
        time_sleep_ms(PERIOD_MS);
    log_info("The configuration file has changed; exiting to start with it", "path", path);
    component_request_stop();
    return NULL;
}

bool config_watch_start(const char *path, struct error **err)
{
    return buf_read_file(&content_at_start, path, err) &&
           thread_start_detached(watch_file, (void *)path, err);
}
