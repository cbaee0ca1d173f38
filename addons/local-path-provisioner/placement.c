/* Chooses a directory from config.json and the claim, and checks that it is safe to remove later.
 * The format of config.json and the StorageClass's parameters are those of Rancher's provisioner:
 * https://github.com/rancher/local-path-provisioner#configuration */
#include "addons/local-path-provisioner/placement.h"
#include "common/api/volumes.h"
#include "common/base/go_template.h"
#include "common/base/mem.h"
#include "common/base/names.h"
#include "common/base/text.h"

#define DEFAULT_NODE    "DEFAULT_PATH_FOR_NON_LISTED_NODES"
#define DEFAULT_PATTERN "{{ .PVName }}_{{ .PVC.Namespace }}_{{ .PVC.Name }}"
#define PARAMETERS      "nodePath,pathPattern,allowUnsafePathPattern,nodeAffinityKey"

static bool refuse(struct error **err, const char *problem, const char *name)
{
    error_setf(err, "%s%s%.200s", problem, *name ? ": " : "", name);
    return false;
}

static bool check_request(const struct placement_request *request, struct error **err)
{
    const cJSON *parameter, *spec = json_get(request->claim, "spec");
    cJSON_ArrayForEach (parameter, json_get(request->class, "parameters"))
        if (!one_of(parameter->string, PARAMETERS))
            return refuse(err, "Skiff does not implement this parameter", parameter->string);
    if (!same_text(json_str_or(spec, "volumeMode", "Filesystem"), "Filesystem"))
        return refuse(err, PROVISIONER_NAME " does not support block volume provisioning", "");
    if (json_get(spec, "selector"))
        return refuse(err, "claim.Spec.Selector is not supported", "");
    return !json_get(spec, "dataSourceRef") || refuse(err, "data sources are not supported", "");
}

static const cJSON *paths_of_node(const cJSON *config, const char *node)
{
    const cJSON *entry, *paths = NULL;
    cJSON_ArrayForEach (entry, json_get(config, "nodePathMap")) {
        if (same_text(json_str_or(entry, "node", ""), node))
            return json_get(entry, "paths");
        if (same_text(json_str_or(entry, "node", ""), DEFAULT_NODE))
            paths = json_get(entry, "paths");
    }
    return paths;
}

/* Among several paths the claim's UID chooses, so that a second attempt chooses the same. */
static const char *choose_root(const cJSON *config, const struct placement_request *request,
                               struct error **err)
{
    const char *node = json_str(request->node, "metadata.name");
    const char *wanted = json_str(request->class, "parameters.nodePath");
    const cJSON *paths = node ? paths_of_node(config, node) : NULL;
    int count = cJSON_IsArray(paths) ? cJSON_GetArraySize(paths) : 0;
    if (!node) {
        refuse(err, "no node was specified; use volumeBindingMode WaitForFirstConsumer", "");
    } else if (!count) {
        refuse(err, "config.json has no path for the node", node);
    } else if (wanted && !json_has_str(paths, wanted)) {
        refuse(err, "config.json does not list the class's nodePath", wanted);
    } else {
        uint64_t hash = text_hash(TEXT_HASH_START, json_str_or(request->claim, "metadata.uid", ""));
        const cJSON *path = cJSON_GetArrayItem(paths, (int)(hash % (uint64_t)count));
        return wanted ? wanted : cJSON_IsString(path) ? path->valuestring : "";
    }
    return NULL;
}

static const char *value_of_field(const char *field, const cJSON *claim, const char *volume_name)
{
    const char *label = text_after(field, ".PVC.Labels.");
    const char *annotation = text_after(field, ".PVC.Annotations.");
    if (label || annotation)
        return json_map_str(json_path(claim, label ? "metadata.labels" : "metadata.annotations"),
                            label ? label : annotation);
    return same_text(field, ".PVName")          ? volume_name
           : same_text(field, ".PVC.Name")      ? json_str(claim, "metadata.name")
           : same_text(field, ".PVC.Namespace") ? json_str(claim, "metadata.namespace")
                                                : NULL;
}

bool placement_is_unrestricted(const cJSON *class)
{
    const char *allowed =
        json_str_or(class, "parameters.allowUnsafePathPattern",
                    json_str_or(class, "metadata.annotations.allowUnsafePathPattern", ""));
    return one_of(allowed, "1,t,T,true,TRUE,True");
}

struct pattern_values {
    const struct placement_request *request;
    const char *volume_name;
};

/* A claim must not add or remove a level of the pattern's directories. */
static bool expand_field(char *const *words, const void *context, struct buf *out)
{
    const struct pattern_values *values = context;
    const char *value =
        words[1] ? NULL : value_of_field(words[0], values->request->claim, values->volume_name);
    if (!value ||
        ((!*value || strchr(value, '/')) && !placement_is_unrestricted(values->request->class)))
        return false;
    buf_adds(out, value);
    return true;
}

static bool is_safe_directory(const char *path)
{
    const char *last = strrchr(path, '/');
    return *path == '/' && last > path && last[1] && !same_text(last, "/.") &&
           !strstr(path, "//") && !strstr(path, "/./") && !name_path_without_backsteps(path);
}

static void trim_slashes(struct buf *path)
{
    while (path->len && path->data[path->len - 1] == '/')
        path->data[--path->len] = '\0';
}

static char *choose_directory(const char *root, const struct placement_request *request,
                              const char *volume_name, struct error **err)
{
    cleanup_buf struct buf path = {0};
    buf_adds(&path, root);
    trim_slashes(&path);
    buf_addc(&path, '/');
    const char *pattern = json_str_or(request->class, "parameters.pathPattern", DEFAULT_PATTERN);
    size_t root_length = path.len;
    const struct pattern_values values = {request, volume_name};
    const char *refused = go_template_expand(pattern, expand_field, &values, &path);
    if (refused) {
        refuse(err, "pathPattern names something that the claim lacks, or that is empty or has a /",
               refused);
        return NULL;
    }
    trim_slashes(&path);
    if (path.len > root_length && is_safe_directory(buf_str(&path)))
        return buf_take(&path);
    refuse(err, "a volume must be a directory below an absolute path other than /", buf_str(&path));
    return NULL;
}

static bool pin_to_node(cJSON *volume, const struct placement_request *request, struct error **err)
{
    const char *key =
        json_str_or(request->class, "parameters.nodeAffinityKey", "kubernetes.io/hostname");
    const char *value = json_map_str(json_path(request->node, "metadata.labels"), key);
    if (!value)
        return refuse(err, "the node lacks this label", key);
    volume_require_node_label(volume, key, value);
    return true;
}

static bool set_source(cJSON *volume, const struct placement_request *request,
                       const char *directory, struct error **err)
{
    const char *type = json_str_or(
        request->claim, "metadata.annotations.volumeType",
        json_str_or(request->class, "metadata.annotations.defaultVolumeType", "hostPath"));
    if (strcasecmp(type, "local") == 0) {
        json_set_str(volume, "spec.local.path", directory);
    } else if (strcasecmp(type, "hostPath") == 0) {
        json_set_str(volume, "spec.hostPath.path", directory);
        json_set_str(volume, "spec.hostPath.type", "DirectoryOrCreate");
    } else {
        return refuse(err, "the volume type must be hostPath or local", type);
    }
    return true;
}

cJSON *placement_describe_volume(const struct placement_request *request, struct error **err)
{
    cleanup_json cJSON *whole = json_parse(request->config, strlen(request->config), err);
    if (!whole) {
        error_wrap(err, "config.json");
        return NULL;
    }
    const cJSON *own = json_get(json_get(whole, "storageClassConfigs"),
                                json_str_or(request->class, "metadata.name", ""));
    const cJSON *config = own ? own : whole;
    const char *shared = json_str_or(config, "sharedFileSystemPath", "");
    if (!check_request(request, err))
        return NULL;
    const char *root = *shared ? shared : choose_root(config, request, err);
    cleanup_json cJSON *volume = volume_for_claim(request->claim, request->class, PROVISIONER_NAME);
    cleanup_free char *directory =
        root ? choose_directory(root, request, json_str(volume, "metadata.name"), err) : NULL;
    return directory && set_source(volume, request, directory, err) &&
                   (*shared || pin_to_node(volume, request, err))
               ? json_dup(volume)
               : NULL;
}

const char *placement_directory_of(const cJSON *volume)
{
    const char *path =
        json_str_or(volume, "spec.hostPath.path", json_str_or(volume, "spec.local.path", ""));
    return is_safe_directory(path) ? path : NULL;
}
