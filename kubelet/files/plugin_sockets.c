#include "kubelet/files/plugin_sockets.h"
#include <dirent.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include "common/base/mem.h"
#include "common/json/json.h"

/* A socket's path has at most 107 bytes, so no deeper one can be dialled. */
enum { DEPTH_MAX = 50 };

static void add_if_socket(cJSON *sockets, const char *path)
{
    struct stat status;
    if (stat(path, &status) != 0 || !S_ISSOCK(status.st_mode))
        return;
    cleanup_free char *stamp = mem_printf("%llu %lld.%ld", (unsigned long long)status.st_ino,
                                          (long long)status.st_mtim.tv_sec, status.st_mtim.tv_nsec);
    json_map_set_str(sockets, path, stamp);
}

/* The directory is watched before it is listed, so that no socket is missed. */
static void add_directory(cJSON *sockets, const char *directory, int notify_fd, int depth)
{
    if (notify_fd >= 0)
        inotify_add_watch(notify_fd, directory,
                          IN_CREATE | IN_MOVED_TO | IN_DELETE | IN_MOVED_FROM);
    DIR *listing = opendir(directory);
    for (const struct dirent *entry; listing && (entry = readdir(listing));) {
        cleanup_free char *path = mem_printf("%s/%s", directory, entry->d_name);
        struct stat status;
        if (entry->d_name[0] == '.' || lstat(path, &status) != 0)
            continue;
        if (!S_ISDIR(status.st_mode))
            add_if_socket(sockets, path);
        else if (depth < DEPTH_MAX)
            add_directory(sockets, path, notify_fd, depth + 1);
    }
    if (listing)
        closedir(listing);
}

cJSON *plugin_sockets_find(const char *directory, int notify_fd)
{
    cJSON *sockets = cJSON_CreateObject();
    add_directory(sockets, directory, notify_fd, 0);
    return sockets;
}
