/* Errors about a file, compared with the container's volumes and securityContext. Programs word
 * these errors differently, but nearly all quote the path and the text of errno. Within a line the
 * last path is tried first, because the first is often the program
 * itself. */
#include "flow/diagnosis/container.h"

enum { ANY_GROUP = 1000 };

struct file {
    const struct container *container;
    const char *path;
    const cJSON *mount, *volume; /* NULL if the file is the image's */
};

static bool is_projected(const cJSON *volume)
{
    return json_get(volume, "configMap") || json_get(volume, "secret") ||
           json_get(volume, "projected") || json_get(volume, "downwardAPI");
}

static bool has_key(const struct container *container, const cJSON *volume, const char *key)
{
    cleanup_json cJSON *keys = container_volume_keys(container, volume);
    return json_get(keys, key) != NULL;
}

static void add_volume_keys(struct buf *out, const struct file *file)
{
    cleanup_json cJSON *keys = container_volume_keys(file->container, file->volume);
    add_keys(out, keys);
}

/* An emptyDir hides the image's files and is lost with the pod, which suits only scratch files. */
static bool explain_read_only_root(const struct file *file, cJSON *finding)
{
    const cJSON *setting = container_security(file->container, "readOnlyRootFilesystem");
    if (!cJSON_IsTrue(setting))
        return false;
    cleanup_free char *scratch =
        pattern_find(file->path, "^(/tmp|/var/tmp|/run|/var/run|/var/cache/[^/]+(?=/))(?:/|$)");
    explain(finding, SAY("read-only/root", ARG(path, file->path), ARG(scratch, scratch)));
    confirm_part(finding, file->container->pod, setting);
    if (scratch)
        fix_by_empty_dir(file->container, finding, scratch, NULL);
    else
        fix_container(file->container, finding, "volumeMounts", NULL);
    return true;
}

static bool explain_read_only(const struct file *file, cJSON *finding)
{
    if (text_after(file->path, "/proc/sys/") || text_after(file->path, "/sys/"))
        return false;
    if (!file->mount)
        return explain_read_only_root(file, finding);
    const cJSON *const flags[] = {json_get(file->mount, "readOnly"),
                                  json_get(volume_source(file->volume), "readOnly")};
    bool always = is_projected(file->volume);
    if (!always && !cJSON_IsTrue(flags[0]) && !cJSON_IsTrue(flags[1]))
        return false;
    explain(finding, SAY("read-only/volume", ARG(path, file->path),
                         ARG(volume, json_str(file->mount, "name")), ARG(always, always)));
    confirm_part(finding, file->container->pod, always ? file->volume : NULL);
    for (size_t i = 0; i < ARRAY_LEN(flags) && !always; i++)
        if (cJSON_IsTrue(flags[i])) {
            confirm_part(finding, file->container->pod, flags[i]);
            fix_part(file->container, finding, flags[i], "", cJSON_CreateNull());
        }
    return true;
}

static bool explain_permission(const struct file *file, cJSON *finding)
{
    long long user = json_number_int(container_security(file->container, "runAsUser"));
    if (!user && (!file->mount || container_security(file->container, "capabilities.drop")))
        return false;

    explain(finding, SAY("file-permission", ARG(user, user), ARG(path, file->path),
                         ARG(volume, json_str(file->mount, "name")),
                         ARG(isProjected, is_projected(file->volume))));
    if (is_projected(file->volume) && !container_security(file->container, "fsGroup"))
        fix_pod(file->container, finding, "securityContext.fsGroup",
                json_create_number(user ? user : ANY_GROUP));
    else
        fix_pod(file->container, finding, "securityContext", NULL);
    return true;
}

static bool explain_directory(const struct file *file, cJSON *finding)
{
    if (!field_is(file->mount, "mountPath", file->path))
        return false;
    const char *part = json_str(file->mount, "subPath");
    if (part && has_key(file->container, file->volume, part)) {
        explain(finding, SAY("sub-path/is-file", ARG(subPath, part), ARG(path, file->path)));
        fix_part(file->container, finding, file->mount, "mountPath", NULL);
        return true;
    }
    if (part)
        explain(finding, SAY("sub-path", ARG(subPath, part), ARG(path, file->path)));
    else
        explain(finding, SAY("sub-path/missing", ARG(path, file->path)));
    advise_sub_path(file->container, finding, file->mount);
    return true;
}

/* A volume may have a file of this name, but be mounted elsewhere or not at all. */
static bool explain_misplaced(const struct file *file, cJSON *finding)
{
    const cJSON *volume;
    cJSON_ArrayForEach (volume, json_path(file->container->pod, "spec.volumes")) {
        const char *name = json_str_or(volume, "name", "");
        const cJSON *mount = find_named(json_get(file->container->spec, "volumeMounts"), name);
        if (!has_key(file->container, volume, strrchr(file->path, '/') + 1))
            continue;
        const char *rest =
            mount ? text_after(file->path, json_str_or(mount, "mountPath", "")) : NULL;
        if (rest && (!*rest || !strchr(rest + 1, '/')))
            continue; /* it is there */
        explain(finding, SAY("mount-path", ARG(path, file->path), ARG(volume, name),
                             ARG(mountPath, json_str_or(mount, "mountPath", ""))));
        fix_part(file->container, finding, mount ? mount : file->container->spec,
                 mount ? "mountPath" : "volumeMounts", NULL);
        return true;
    }
    return false;
}

static bool explain_unlisted(const struct file *file, cJSON *finding)
{
    const cJSON *source = volume_source(file->volume);
    const char *key = strrchr(file->path, '/') + 1, *secret = json_str(source, "secretName");
    cleanup_json cJSON *keys =
        json_get(source, "items")
            ? container_source_keys(file->container, secret ? "secrets" : "configmaps",
                                    json_str_or(source, "name", secret))
            : NULL;
    if (!json_get(keys, key))
        return false;
    explain(finding, SAY("hidden-file/items", ARG(volume, json_str(file->mount, "name")),
                         ARG(key, key), ARG(path, file->path)));
    cJSON *item = cJSON_CreateObject();
    const char *below = text_after(file->path, json_str_or(file->mount, "mountPath", ""));
    json_set_str(item, "key", key);
    json_set_str(item, "path", below ? below + (*below == '/') : key);
    fix_part(file->container, finding, source, "items[]", item);
    return true;
}

static bool explain_missing(const struct file *file, cJSON *finding)
{
    if (explain_unshared(file->container, finding, file->path))
        return true;
    if (!file->mount)
        return explain_misplaced(file, finding);
    if (json_get(file->volume, "hostPath")) {
        explain(finding, SAY("host-path", ARG(path, file->path),
                             ARG(hostPath, json_str_or(file->volume, "hostPath.path", "")),
                             ARG(node, json_str_or(file->container->pod, "spec.nodeName", ""))));
        fix_part(file->container, finding, file->volume, "hostPath", NULL);
        return true;
    }
    /* The volume itself is there. */
    if (field_is(file->mount, "mountPath", file->path))
        return false;
    if (has_key(file->container, file->volume, strrchr(file->path, '/') + 1))
        return explain_misplaced(file, finding);
    if (explain_unlisted(file, finding))
        return true;
    cleanup_buf struct buf keys = {0};
    add_volume_keys(&keys, file);
    explain(finding,
            SAY("hidden-file", ARG(volume, json_str_or(file->mount, "name", "")),
                ARG(path, file->path), ARG(mountPath, json_str_or(file->mount, "mountPath", ""))));
    fix_part(file->container, finding, file->mount, "mountPath", NULL);
    if (keys.len)
        add_detail(finding, SAY("hidden-file/keys",
                                ARG(hasItems, json_path(file->volume, "configMap.items") ||
                                                  json_path(file->volume, "secret.items")),
                                ARG(keys, keys.data)));
    return true;
}

static bool explain_volume_root(const struct file *file, cJSON *finding)
{
    if (!field_is(file->mount, "mountPath", file->path))
        return false;
    explain(finding, SAY("mount-point", ARG(path, file->path)));
    return true;
}

static bool explain_open_mode(const struct file *file, cJSON *finding)
{
    if (!file->mount)
        return false;
    explain(finding, SAY("file-mode/too-open", ARG(path, file->path),
                         ARG(isProjected, is_projected(file->volume))));
    if (is_projected(file->volume))
        fix_part(file->container, finding, volume_source(file->volume), "defaultMode", NULL);
    return true;
}

static bool explain_relative(const struct container *container, cJSON *finding, const char *log)
{
    cleanup_free char *name =
        pattern_find(log, "(?<![\\w/.-])(?:\\./)?([\\w.-]++)['`\"]?:? (?:no such file|not found)");
    cleanup_free char *path = name ? mem_printf("./%s", name) : NULL;
    return path && explain_misplaced(&(struct file){.container = container, .path = path}, finding);
}

/* The command, and the mount points that are named like files. */
static char *likely_files(const struct container *container)
{
    cleanup_free char *command = container_command(container);
    struct buf text = {0};
    const cJSON *mount;
    buf_adds(&text, command);
    cJSON_ArrayForEach (mount, json_get(container->spec, "volumeMounts"))
        if (!json_get(mount, "subPath") &&
            pattern_occurs(json_str_or(mount, "mountPath", ""), "\\.\\w{2,}$"))
            buf_printf(&text, " %s", json_str(mount, "mountPath"));
    return buf_take(&text);
}

bool explain_files(const struct container *container, cJSON *finding, const char *log)
{
    static const struct {
        const char *lines;
        bool (*explain)(const struct file *file, cJSON *finding);
    } errors[] = {
        {"^.*(read-only file ?system|EROFS).*", explain_read_only},
        {"^.*(permission denied|EACCES).*", explain_permission},
        {"^.*(not empty|has files in it|resource busy|EBUSY).*", explain_volume_root},
        {"^.*(too open|world.(access|readable|writable)|wrong ownership|invalid permissions).*",
         explain_open_mode},
        {"^.*((is|not) a directory|EISDIR).*", explain_directory},
        {"^.*(no such file|ENOENT|not found|not exist|nonexistent|missing|cannot find|can't open).*",
         explain_missing},
    };
    cleanup_free char *suspects = likely_files(container);
    for (size_t i = 0; i < ARRAY_LEN(errors); i++) {
        cleanup_json cJSON *lines = pattern_matches(log, errors[i].lines);
        for (int line = cJSON_GetArraySize(lines) - 1; line >= 0; line--) {
            const char *text = match_group(cJSON_GetArrayItem(lines, line), 0);
            /* An error of read() names no file. */
            bool is_nameless = errors[i].explain == explain_directory && !strchr(text, '/');
            cleanup_json cJSON *paths =
                pattern_matches(is_nameless ? suspects : text, "(?<![\\w:/.])/[\\w./@-]*\\w");
            for (int at = cJSON_GetArraySize(paths) - 1; at >= 0; at--) {
                const char *path = match_group(cJSON_GetArrayItem(paths, at), 0);
                const cJSON *mount = container_mount_at(container, path);
                if (errors[i].explain(
                        &(struct file){container, path, mount, container_volume(container, mount)},
                        finding))
                    return true;
            }
        }
    }
    return explain_relative(container, finding, log);
}
