#include "tools/skiff/chaos/undo_log.h"
#include <errno.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include "common/base/mem.h"
#include "common/base/text.h"
#include "tools/skiff/base/console.h"
#include "tools/skiff/base/files.h"

/* Other runs do not see the file before it is locked. */
static bool create_file(struct undo_log *log, struct error **err)
{
    const char *directory = log->cluster->undo_directory;
    cleanup_free char *hidden = mem_printf("%s/.%sXXXXXX", directory, log->cluster->undo_prefix);
    if (!file_exists(directory) && !make_directories(directory, 0700, err))
        return false;
    log->fd = mkostemp(hidden, O_APPEND | O_CLOEXEC);
    log->path = mem_printf("%s/%s", directory, hidden + strlen(directory) + strlen("/."));
    if (log->fd >= 0 && flock(log->fd, LOCK_EX) == 0 && rename(hidden, log->path) == 0) {
        log->actions = cJSON_CreateArray();
        return true;
    }
    error_set_errno(err, errno, "create %s", log->path);
    mem_cleanup_close(&log->fd);
    free(log->path);
    log->path = NULL;
    return false;
}

enum action_result undo_log_do(struct undo_log *log, const cJSON *action, struct error **err)
{
    if (!action_needs_undo(action))
        return action_do(log->cluster, action, err);
    if (!log->path && !create_file(log, err))
        return ACTION_FAILED;
    cleanup_free char *line = json_text(action);
    if (dprintf(log->fd, "%s\n", line) < 0 || fdatasync(log->fd) != 0) {
        error_set_errno(err, errno, "write %s", log->path);
        return ACTION_FAILED;
    }
    json_array_insert(log->actions, 0, json_dup(action));
    return action_do(log->cluster, action, err);
}

struct undoing {
    const struct test_cluster *cluster;
    const cJSON *action;
};

static bool try_undo(void *argument, struct error **err)
{
    const struct undoing *undoing = argument;
    return action_undo(undoing->cluster, undoing->action, err);
}

bool undo_log_undo(struct undo_log *log, struct error **err)
{
    if (!log->path)
        return true;
    bool is_complete = true;
    const cJSON *action;
    cJSON_ArrayForEach (action, log->actions)
        is_complete &=
            wait_until(log->timeout_ms, try_undo, &(struct undoing){log->cluster, action},
                       is_complete ? err : NULL);
    if (is_complete)
        unlink(log->path);
    else
        error_wrap(err, "a fault was not undone, and `skiff chaos --undo` tries again");
    close(log->fd);
    cJSON_Delete(log->actions);
    free(log->path);
    log->path = NULL;
    return is_complete;
}

/* False if its run is alive, or has just removed it. */
static bool adopt(struct undo_log *log, const char *name)
{
    cleanup_free char *path = mem_printf("%s/%s", log->cluster->undo_directory, name);
    struct stat status;
    log->fd = open(path, O_RDWR | O_CLOEXEC);
    if (log->fd < 0 || flock(log->fd, LOCK_EX | LOCK_NB) != 0 || fstat(log->fd, &status) != 0 ||
        !status.st_nlink) {
        mem_cleanup_close(&log->fd);
        return false;
    }
    log->path = mem_strdup(path);
    log->actions = cJSON_CreateArray();
    cleanup_free char *text = file_text(path);
    char *rest = text;
    for (const char *line; (line = strsep(&rest, "\n"));) {
        cJSON *action = json_parse(line, strlen(line), NULL);
        if (action)
            json_array_insert(log->actions, 0, action);
    }
    return true;
}

int undo_log_recover(const struct test_cluster *cluster, int64_t timeout_ms, struct error **err)
{
    int count = 0;
    cleanup_names char **names = directory_names(cluster->undo_directory);
    for (char **name = names; *name; name++) {
        struct undo_log log = {.cluster = cluster, .timeout_ms = timeout_ms};
        if (!text_after(*name, cluster->undo_prefix) || !adopt(&log, *name))
            continue;
        const cJSON *action;
        cJSON_ArrayForEach (action, log.actions) {
            if (!action->next || !json_equal_at(action, action->next, "text"))
                console_say("Undoing what an earlier run has left: %s",
                            json_str_or(action, "text", ""));
            count++;
        }
        if (!undo_log_undo(&log, err))
            return -1;
    }
    return count;
}
