#include "tools/skiff/base/files.h"
#include <dirent.h>
#include <string.h>
#include <sys/stat.h>
#include "common/json/json.h"
#include "common/linux/durable.h"
#include "common/linux/file_fault.h"
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "common/linux/remove_tree.h"
#include "common/base/text.h"

enum { UNUSED_NAMES_MAX = 10000 };

/* The files whose last reading has met a fault, each with its errno. */
static _Thread_local cJSON *unread;
static _Thread_local char first_fault[512];

static void note_reading(const char *path, int code)
{
    if (!file_error_is_fault(code)) {
        cJSON_DeleteItemFromObjectCaseSensitive(unread, path);
        return;
    }
    if (!unread)
        unread = cJSON_CreateObject();
    json_map_set(unread, path, json_create_number(code));
    if (!*first_fault)
        snprintf(first_fault, sizeof first_fault, "%s: %s", path, strerror(code));
}

bool files_check_readings(struct error **err)
{
    if (*first_fault)
        error_setf(err, "cannot read %s; check the disk, and run the command again", first_fault);
    return !*first_fault;
}

bool file_exists(const char *path)
{
    return file_may_exist(path);
}

char *file_text(const char *path)
{
    cleanup_buf struct buf content = {0};
    cleanup_error struct error *failure = NULL;
    bool ok = buf_read_file(&content, path, &failure);
    note_reading(path, ok ? 0 : failure->errno_value);
    return ok ? buf_take(&content) : NULL;
}

bool file_write(const char *path, const char *text, unsigned mode, struct error **err)
{
    const cJSON *fault = json_get(unread, path);
    if (fault) {
        error_set_errno(err, (int)json_number_int(fault),
                        "%s is not replaced, because it could not be read", path);
        return false;
    }
    cleanup_buf struct buf old = {0};
    if (buf_read_file(&old, path, NULL) && strcmp(buf_str(&old), text) == 0)
        return true;
    return durable_write(path, text, strlen(text), mode, err);
}

char **directory_names(const char *path)
{
    char **names = NULL;
    size_t count = 0;
    DIR *directory = opendir(path);
    for (const struct dirent *entry; directory && (errno = 0, entry = readdir(directory));) {
        if (entry->d_name[0] == '.')
            continue;
        ARRAY_GROW(names, count);
        names[count++] = mem_strdup(entry->d_name);
    }
    note_reading(path, errno);
    if (directory)
        closedir(directory);
    ARRAY_GROW(names, count);
    names[count] = NULL;
    array_sort(names, count, sizeof *names, text_compare);
    return names;
}

void names_cleanup(char ***names)
{
    text_list_free(*names);
}

bool tree_remove(const char *path, struct buf *skipped, struct error **err)
{
    struct stat status;
    bool existed = lstat(path, &status) == 0;
    return remove_tree_around_mounts(path, skipped, err) &&
           (!existed || durable_sync_name(path, err));
}

char *file_unused_name(const char *path, const char *ending)
{
    char *name = mem_printf("%s.%s", path, ending);
    for (int number = 2; file_exists(name) && number < UNUSED_NAMES_MAX; number++) {
        free(name);
        name = mem_printf("%s.%s.%d", path, ending, number);
    }
    return name;
}
