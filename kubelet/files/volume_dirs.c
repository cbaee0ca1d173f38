#include "kubelet/files/volume_dirs.h"
#include <dirent.h>
#include <errno.h>
#include <libgen.h>
#include <string.h>
#include "common/base/mem.h"
#include "common/json/json.h"

static bool is_absent(int code)
{
    return code == ENOENT || code == ENOTDIR;
}

bool volume_dirs_list(const char *dir, cJSON *paths, struct error **err)
{
    struct dirent **entries;
    int count = scandir(dir, &entries, NULL, alphasort);
    if (count < 0) {
        if (is_absent(errno))
            return true;
        error_set_errno(err, errno, "list %s", dir);
        return false;
    }
    for (int i = 0; i < count; i++) {
        cleanup_free char *path = mem_printf("%s/%s", dir, entries[i]->d_name);
        if (entries[i]->d_name[0] != '.')
            json_append_str(paths, path);
        free(entries[i]);
    }
    free(entries);
    return true;
}

bool volume_dirs_list_nested(const char *parent, const char *middle, cJSON *paths,
                             struct error **err)
{
    cleanup_json cJSON *children = cJSON_CreateArray();
    if (!volume_dirs_list(parent, children, err))
        return false;
    const cJSON *child;
    cJSON_ArrayForEach (child, children) {
        cleanup_free char *dir =
            mem_printf("%s%s%s", child->valuestring, *middle ? "/" : "", middle);
        if (!volume_dirs_list(dir, paths, err))
            return false;
    }
    return true;
}

bool volume_dirs_of_pods(const char *root_dir, const char *plugin, cJSON *paths, struct error **err)
{
    cleanup_free char *pods = mem_printf("%s/pods", root_dir);
    cleanup_free char *middle = mem_printf("volumes/%s", plugin);
    return volume_dirs_list_nested(pods, middle, paths, err);
}

bool volume_file_read(const char *path, cJSON **content, struct error **err)
{
    *content = NULL;
    cleanup_buf struct buf text = {0};
    struct error *failure = NULL;
    if (!buf_read_file(&text, path, &failure)) {
        bool absent = access(path, F_OK) != 0 && is_absent(errno);
        error_move(absent ? NULL : err, failure);
        return absent;
    }
    *content = json_parse(buf_str(&text), text.len, NULL);
    if (cJSON_IsObject(*content))
        return true;
    json_cleanup(content);
    error_set(err, 0, VOLUME_FILE_DAMAGED, "%s is damaged", path);
    return false;
}

bool volume_file_write(const char *path, const cJSON *content, struct error **err)
{
    cleanup_free char *text = json_text(content), *copy = mem_strdup(path);
    return make_directories(dirname(copy), 0750, err) &&
           buf_write_file_atomic(path, text, strlen(text), 0640, err);
}
