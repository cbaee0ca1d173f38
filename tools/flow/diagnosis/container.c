/* What can be read about one container: its Events, log, variables, command and mounts. All reads
 * use the user's rights, so each answer may be empty. Of a Secret only the names of the keys are
 * known, never the values. */
#include "tools/flow/diagnosis/container.h"
#include "common/client/kube_path.h"
#include "common/pod/containers.h"
#include "tools/flow/path/sockets.h"
#include "tools/flow/path/trace.h"

/* The diagnosis continues without the log of a node that does not answer. */
enum { LOG_BYTES = 1 << 20, LOG_TIMEOUT_MS = 4000 };

struct container container_in(struct inquiry *inquiry, const cJSON *pod, const cJSON *spec)
{
    const char *name = json_str_or(spec, "name", "");
    enum container_kind kind = CONTAINER_MAIN;
    pod_find_container(pod, name, &kind);
    return (struct container){
        .inquiry = inquiry,
        .pod = pod,
        .spec = spec,
        .status =
            json_find(json_get(json_get(pod, "status"), container_kind_status(kind)), "name", name),
        .name = name,
        .title = kind == CONTAINER_MAIN ? "container" : "init container",
        .runs_to_completion = kind == CONTAINER_INIT,
        .is_sidecar = kind == CONTAINER_SIDECAR};
}

const cJSON *event_of(const struct container *container, const char *reasons,
                      const char *containing)
{
    return inquiry_event(container->inquiry, container->pod,
                         (struct event_filter){reasons, container->name, containing, false});
}

const struct log *container_log(const struct container *container, bool previous)
{
    struct inquiry *inquiry = container->inquiry;
    const char *node = json_str_or(container->pod, "spec.nodeName", "");
    cleanup_free char *silence = mem_printf("no logs from %s", node);
    if (inquiry->api_is_failing || strmap_has(&inquiry->done, silence))
        return NULL;
    cleanup_buf struct buf path = {0}, text = {0};
    kube_path(&path, "v1", "pods", namespace_of(container->pod), name_of(container->pod), "log");
    kube_query(&path, "container", container->name);
    buf_printf(&path, "&tailLines=%d&limitBytes=%d&timestamps=true%s", LOG_LINES, LOG_BYTES,
               previous ? "&previous=true" : "");
    if (!strmap_add(&inquiry->logs, path.data))
        return strmap_get(&inquiry->logs, path.data);
    cleanup_error struct error *err = NULL;
    struct api_call call = {.path = path.data, .timeout_ms = LOG_TIMEOUT_MS};
    if (!api_read(inquiry->api, &call, &text, &err)) {
        if (err->code == 403)
            strmap_at(&inquiry->unreadable, "logs")->number |= !error_is(err, NOT_RECORDED);
        if (path_is_unanswered(err) && strmap_add(&inquiry->done, silence))
            add_doubt(inquiry, SAY("node/no-logs", ARG(node, node)));
        return NULL;
    }
    cleanup_free char *lines = json_text_of_bytes(buf_str(&text), text.len),
                      *masked = mask_learn_log(&inquiry->mask, lines);
    struct log *log = log_parse(masked);
    strmap_put(&inquiry->logs, path.data, log);
    phrase_append(inquiry->checked, SAY("checked/logs"));
    return log;
}

struct logged_error container_error(const struct container *container)
{
    const struct log *log = container_log(container, false);
    if (!json_path(container->status, "state.running"))
        return last_error(log);
    int64_t now = container->inquiry->now;
    struct logged_error error = recurring_error(log, now, 0);
    if (error.line || !log || !log->count)
        return error;
    /* A program may have fallen silent after an error, long ago. */
    error = recurring_error(log, log->lines[log->count - 1].time_ms / 1000, 0);
    error.seconds_ago = now - error.time_ms / 1000;
    error.is_ongoing = false;
    return error.is_last && error.kind == LINE_ERROR ? error : (struct logged_error){0};
}

bool container_shows_life(const struct container *container)
{
    if (!json_bool(container->status, "ready", false))
        return false;
    if (json_get(container->spec, "readinessProbe") || json_get(container->spec, "ports"))
        return true;
    cleanup_json cJSON *sockets = sockets_read(&container->inquiry->reader, container->pod);
    return sockets_first_port(sockets) != 0;
}

const cJSON *container_config_map(const struct container *container, const char *name)
{
    return inquiry_get(container->inquiry, "configmaps", namespace_of(container->pod),
                       name ? name : "", NULL);
}

const cJSON *container_mounted_map(const struct container *container, const cJSON *mount)
{
    return container_config_map(container,
                                json_str(container_volume(container, mount), "configMap.name"));
}

cJSON *container_environment(const struct container *container)
{
    enum { KEYS_MAX = 500 };
    cJSON *variables = cJSON_CreateObject();
    const cJSON *source, *item;
    int count = 0;
    cJSON_ArrayForEach (source, json_get(container->spec, "envFrom")) {
        const char *secret = json_str(source, "secretRef.name");
        cleanup_json cJSON *keys =
            container_source_keys(container, secret ? "secrets" : "configmaps",
                                  json_str_or(source, "configMapRef.name", secret));
        for (item = keys ? keys->child : NULL; item && count++ < KEYS_MAX; item = item->next) {
            cleanup_free char *name =
                mem_printf("%s%s", json_str_or(source, "prefix", ""), item->string);
            json_map_set(variables, name, json_dup(item));
        }
    }
    cJSON_ArrayForEach (item, json_get(container->spec, "env")) {
        const cJSON *reference = json_path(item, "valueFrom.configMapKeyRef");
        const cJSON *map = container_config_map(container, json_str(reference, "name"));
        const char *value = json_str_or(
            item, "value", json_map_str(json_get(map, "data"), json_str_or(reference, "key", "")));
        json_map_set(variables, json_str_or(item, "name", ""),
                     value ? cJSON_CreateString(value) : cJSON_CreateNull());
    }
    return variables;
}

struct origin variable_origin(const struct container *container, const char *variable)
{
    struct origin origin = {0};
    const cJSON *entry;
    cJSON_ArrayForEach (entry, json_get(container->spec, "envFrom")) {
        struct reference source = container_source_of(container, entry);
        const char *key = text_after(variable, json_str_or(entry, "prefix", ""));
        cleanup_json cJSON *keys =
            source.kind ? container_source_keys(container, source.kind->name, source.name) : NULL;
        if (key && json_get(keys, key))
            origin = (struct origin){entry, source.kind->name, source.name, key};
    }
    cJSON_ArrayForEach (entry, json_get(container->spec, "env"))
        if (same_text(json_str_or(entry, "name", ""), variable)) {
            struct reference source = container_source_of(container, entry);
            origin = (struct origin){entry, source.kind ? source.kind->name : NULL, source.name,
                                     json_str(source.parent, "key")};
        }
    return origin;
}

struct reference container_source_of(const struct container *container, const cJSON *item)
{
    const cJSON *node = json_get(item, "mountPath") ? container_volume(container, item) : item;
    cleanup_references struct references all =
        sources_in(container->inquiry, container->pod, json_get(node, "projected") ? NULL : node);
    return all.count ? *all.items : (struct reference){0};
}

char *container_command(const struct container *container)
{
    static const char *const lists[] = {"command", "args"};
    struct buf text = {0};
    const cJSON *word;
    for (size_t i = 0; i < ARRAY_LEN(lists); i++)
        cJSON_ArrayForEach (word, json_get(container->spec, lists[i]))
            buf_printf(&text, "%s%s", text.len ? " " : "",
                       cJSON_IsString(word) ? word->valuestring : "");
    return buf_take(&text);
}

const cJSON *container_mount_at(const struct container *container, const char *path)
{
    const cJSON *mount, *deepest = NULL;
    size_t longest = 0;
    cJSON_ArrayForEach (mount, json_get(container->spec, "volumeMounts")) {
        const char *at = json_str_or(mount, "mountPath", "");
        size_t length = strlen(at) - (*at && at[strlen(at) - 1] == '/');
        if (length > longest && strncmp(path, at, length) == 0 &&
            (!path[length] || path[length] == '/')) {
            deepest = mount;
            longest = length;
        }
    }
    return deepest;
}

const cJSON *container_volume(const struct container *container, const cJSON *mount)
{
    return json_find(json_path(container->pod, "spec.volumes"), "name",
                     json_str_or(mount, "name", ""));
}

const cJSON *container_security(const struct container *container, const char *field)
{
    const cJSON *own = json_path(json_get(container->spec, "securityContext"), field);
    return own ? own : json_path(json_path(container->pod, "spec.securityContext"), field);
}

void add_keys(struct buf *out, const cJSON *map)
{
    const cJSON *item;
    cJSON_ArrayForEach (item, map)
        list_add(out, "%s", item->string);
}

/* A Secret's content is not read, but its managedFields name the keys. */
cJSON *container_source_keys(const struct container *container, const char *kind, const char *name)
{
    static const char *const maps[] = {"fieldsV1.f:data", "fieldsV1.f:stringData",
                                       "fieldsV1.f:binaryData"};
    enum { KEYS_MAX = 500 };
    const cJSON *source = inquiry_get(container->inquiry, kind, namespace_of(container->pod),
                                      name ? name : "", NULL),
                *entry, *field;
    if (cJSON_IsObject(json_get(source, "data")) && !json_get(source, "binaryData"))
        return json_dup(json_get(source, "data"));
    cJSON *keys = cJSON_CreateObject();
    int count = 0;
    cJSON_ArrayForEach (entry, json_path(source, "metadata.managedFields"))
        for (size_t i = 0; i < ARRAY_LEN(maps); i++)
            cJSON_ArrayForEach (field, json_path(entry, maps[i]))
                if (field->string && text_after(field->string, "f:") && ++count <= KEYS_MAX)
                    json_map_set(keys, field->string + 2, cJSON_CreateNull());
    if (count && count <= KEYS_MAX)
        return keys;
    cJSON_Delete(keys);
    return NULL;
}

cJSON *container_volume_keys(const struct container *container, const cJSON *volume)
{
    const char *secret = json_str(volume, "secret.secretName");
    const cJSON *item, *items = json_path(volume, secret ? "secret.items" : "configMap.items");
    if (!items)
        return container_source_keys(container, secret ? "secrets" : "configmaps",
                                     json_str_or(volume, "configMap.name", secret));
    cJSON *paths = cJSON_CreateObject();
    cJSON_ArrayForEach (item, items)
        cJSON_AddNullToObject(paths, json_str_or(item, "path", ""));
    return paths;
}

bool container_mentions(const struct container *container, const char *word)
{
    cleanup_free char *command = container_command(container);
    return has_word(command, word);
}

bool container_seems_endless(const cJSON *spec)
{
    cleanup_free char *command = container_command(&(struct container){.spec = spec});
    return pattern_occurs(
               command,
               "tail (-n ?\\S+ )?-f|while (true|:|sleep \\d+)\\s*[;\\n]|sleep inf|crond -f") &&
           !pattern_occurs(command, "\\b(break|exit|timeout|kill|grep -[qm])|[^&>]&[^&>]");
}
