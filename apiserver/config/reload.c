#include "apiserver/config/reload.h"
#include <string.h>
#include "apiserver/config/config_file.h"
#include "common/program/component.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"

enum { POLL_MS = 500, RETRY_POLLS = 120 };

struct compiled *config_hold(struct config_slot *slot)
{
    pthread_mutex_lock(&slot->mutex);
    struct compiled *c = slot->current;
    if (c)
        atomic_fetch_add(&c->holders, 1);
    pthread_mutex_unlock(&slot->mutex);
    return c;
}

void config_replace(struct config_slot *slot, struct compiled *fresh)
{
    atomic_store(&fresh->holders, 1);
    pthread_mutex_lock(&slot->mutex);
    struct compiled *before = slot->current;
    slot->current = fresh;
    pthread_mutex_unlock(&slot->mutex);
    compiled_release(before);
}

struct followed_file {
    const struct config_source *source;
    char *text; /* as read last */
};

static void report_reload(const struct config_source *f, const struct error *failed)
{
    const char *status = failed ? "failure" : "success";
    cleanup_free char *stem =
        mem_printf("apiserver_%s_config_controller_automatic_reload", f->what);
    cleanup_free char *total = mem_printf("%ss_total", stem),
                      *last = mem_printf("%s_last_timestamp_seconds", stem);
    const char *names = f->plugin ? "status,plugin" : "status";
    cleanup_free char *labels =
        f->plugin ? mem_printf("%s\x1f%s", status, f->plugin) : mem_strdup(status);
    metric_add(metric_new(METRIC_COUNTER, total, "Reloads of the file.", names, NULL), labels, 1);
    metric_set(metric_new(METRIC_GAUGE, last, "Time of the last reload.", names, NULL), labels,
               (double)time_now_seconds());
    if (failed)
        log_error("Failed to reload the configuration; keeping the previous one", "file", f->path,
                  "err", error_message(failed));
    else
        log_info("Reloaded the configuration", "file", f->path);
}

/* Polling sees through renames and the symbolic links of a mounted ConfigMap. A text must be read
 * twice to count, since half a file may be valid and lack a rule. A refused one is tried again each
 * minute: a file that it names may have come. */
static void *poll_file(void *arg)
{
    struct followed_file *f = arg;
    for (int polls_to_reload = 0;;) {
        time_sleep_ms(POLL_MS);
        cleanup_error struct error *err = NULL;
        char *text = f->source->read(f->source->path, &err);
        bool same = text && f->text ? !strcmp(text, f->text) : text == f->text;
        free(f->text);
        f->text = text;
        if (!same) {
            polls_to_reload = 1;
        } else if (polls_to_reload && !--polls_to_reload) {
            if (!text || !f->source->apply(f->source, text, &err))
                polls_to_reload = RETRY_POLLS;
            report_reload(f->source, err);
        }
    }
    return NULL;
}

bool config_follow_source(const struct config_source *source, struct error **err)
{
    cleanup_free char *text = source->read(source->path, err);
    if (!text || !source->apply(source, text, err)) {
        error_wrap(err, "invalid %s configuration", source->what);
        return false;
    }
    struct followed_file *f = mem_alloc(sizeof *f);
    *f = (struct followed_file){source, mem_strdup(text)};
    pthread_t thread;
    int rc = pthread_create(&thread, NULL, poll_file, f);
    if (rc) {
        error_set_errno(err, rc, "start a thread that follows %s", source->path);
        free(f->text);
        free(f);
        return false;
    }
    pthread_detach(thread);
    return true;
}

struct file_source {
    struct config_source source;
    bool (*apply)(const char *text, struct error **err);
};

static bool apply_file(const struct config_source *source, const char *text, struct error **err)
{
    return ((const struct file_source *)source)->apply(text, err);
}

bool config_follow(const char *what, const char *path,
                   bool (*apply)(const char *text, struct error **err), struct error **err)
{
    struct file_source *file = mem_alloc(sizeof *file);
    *file = (struct file_source){{what, path, NULL, config_read_text, apply_file}, apply};
    if (config_follow_source(&file->source, err))
        return true;
    free(file);
    return false;
}
