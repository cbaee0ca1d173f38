/* Flags are recognized by Kubernetes' naming conventions, so a new `--something-file` needs no
 * change here. A request must spell its path as the configuration does: the broker never resolves
 * a path that the component has chosen. */
#include "common/confine/grants.h"
#include <fnmatch.h>
#include <netinet/in.h>
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/json/yaml.h"

#define CONFIGURATION_FLAGS "*config?(-file)"
#define FILE_FLAGS          "*@(file|-key|-certificate|-authority)"
#define VARIABLES           "@(ETCD_*|OTEL_*|SSL_CERT_FILE|KUBECONFIG)=*"
#define CONFIGURATION_KEYS  "kubeConfigFile,kubeconfig"
#define FILE_KEYS                                                                                  \
    "certificate-authority,client-certificate,client-key,tokenFile,caFile,certFile,keyFile"
enum { PATHS_MAX = 1000 };

static bool matches(const char *pattern, const char *text)
{
    return fnmatch(pattern, text, FNM_EXTMATCH | FNM_CASEFOLD) == 0;
}

static void add_path(cJSON *paths, const char *path)
{
    if (path && *path && !json_has_str(paths, path) && cJSON_GetArraySize(paths) < PATHS_MAX)
        json_append_str(paths, path);
}

static void note_port(struct grants *grants, const char *address)
{
    const char *colon = strrchr(address, ':');
    long port = strtol(colon ? colon + 1 : address, NULL, 10);
    grants->has_privileged_port |= port > 0 && port < IPPORT_RESERVED;
}

static void add_value(struct grants *grants, const char *flag, const char *value)
{
    if (matches(CONFIGURATION_FLAGS, flag)) {
        add_path(grants->configurations, value);
    } else if (matches(FILE_FLAGS, flag)) {
        add_path(grants->files, value);
    } else if (matches("@(*listen-*-urls|secure-port)", flag)) {
        add_path(grants->listeners, text_after(value, "unix://"));
        note_port(grants, value);
    } else if (same_text(flag, "socket")) {
        add_path(grants->listeners, value);
    } else {
        add_path(grants->servers, matches("*-socket", flag) ? value : text_after(value, "unix://"));
    }
}

/* NAME=VALUE, or NAME with its value in the next word. */
static void add_setting(struct grants *grants, const char *word, const char *next)
{
    size_t length = strcspn(word, "=");
    const char *value = word[length] ? word + length + 1 : next;
    if (!value)
        return;
    cleanup_free char *flag = mem_strndup(word, length);
    for (char *at = flag; (at = strchr(at, '_'));)
        *at = '-';
    if (same_text(flag, "audit-log-path")) {
        free(grants->audit_log);
        grants->audit_log = *value && !same_text(value, "-") ? mem_strdup(value) : NULL;
        return;
    }
    add_value(grants, flag, value);
    cleanup_json cJSON *items = json_split_commas(value);
    const cJSON *item;
    cJSON_ArrayForEach (item, items)
        add_value(grants, flag, item->valuestring);
}

void grants_init(struct grants *grants, char *const *argv, char *const *environment)
{
    *grants = (struct grants){.files = cJSON_CreateArray(),
                              .configurations = cJSON_CreateArray(),
                              .manifests = cJSON_CreateArray(),
                              .ca_directories = cJSON_CreateArray(),
                              .servers = cJSON_CreateArray(),
                              .listeners = cJSON_CreateArray()};
    for (; *argv; argv++)
        if (**argv == '-')
            add_setting(grants, *argv + strspn(*argv, "-"), argv[1]);
    for (; *environment; environment++) {
        if (matches(VARIABLES, *environment))
            add_setting(grants, *environment, NULL);
        cleanup_free char *directories = mem_strdup(text_after(*environment, "SSL_CERT_DIR="));
        for (char *rest = directories; rest;)
            add_path(grants->ca_directories, strsep(&rest, ":"));
    }
}

void grants_clear(struct grants *grants)
{
    cJSON_Delete(grants->files);
    cJSON_Delete(grants->configurations);
    cJSON_Delete(grants->manifests);
    cJSON_Delete(grants->ca_directories);
    cJSON_Delete(grants->servers);
    cJSON_Delete(grants->listeners);
    free(grants->audit_log);
}

/* Including the last slash. */
static int directory_length(const char *path)
{
    return (int)(basename(path) - path);
}

/* A relative path starts at the file in some formats, and at the working directory in others. */
static void add_named_path(cJSON *paths, const char *path, const char *file)
{
    add_path(paths, path);
    cleanup_free char *beside = mem_printf("%.*s%s", directory_length(file), file, path);
    if (*path && *path != '/')
        add_path(paths, beside);
}

static void add_named_paths(struct grants *grants, const cJSON *node, const char *file)
{
    const cJSON *item;
    cJSON_ArrayForEach (item, node) {
        const char *key = item->string, *value = cJSON_GetStringValue(item);
        if (!key || !value)
            add_named_paths(grants, item, file);
        else if (one_of(key, FILE_KEYS))
            add_named_path(grants->files, value, file);
        else if (one_of(key, CONFIGURATION_KEYS) ||
                 (same_text(key, "path") && json_get(node, "name"))) /* an admission plugin */
            add_named_path(grants->configurations, value, file);
        else if (same_text(key, "staticManifestsDir"))
            add_path(grants->manifests, value);
        else if (same_text(key, "endpoint"))
            add_path(grants->servers, text_after(value, "unix://"));
    }
}

static void read_configurations(struct grants *grants)
{
    const cJSON *file;
    cJSON_ArrayForEach (file, grants->configurations) {
        cleanup_buf struct buf text = {0};
        if (!buf_read_file(&text, file->valuestring, NULL))
            continue;
        cleanup_json cJSON *content = yaml_to_json(buf_str(&text), text.len, NULL);
        add_named_paths(grants, content, file->valuestring);
    }
}

/* audit.log itself, or audit-TIME.log, which may be compressed. */
static bool is_audit_file(const char *log, const char *path)
{
    if (!log || same_text(log, path))
        return log != NULL;
    const char *dot = strrchr(basename(log), '.'), *extension = dot ? dot : "";
    size_t stem = strlen(log) - strlen(extension), stamp = strlen("-2026-11-24T10-26-08.123");
    if (!directory_length(log) && text_after(path, "./"))
        path += 2;
    if (strncmp(path, log, stem) != 0 || strspn(path + stem, "0123456789-T.") < stamp)
        return false;
    const char *rest = text_after(path + stem + stamp, extension);
    return rest && (!*rest || one_of(rest, ".gz,.gz.part"));
}

/* Its descriptor lists the rotated files, but opens none of them. */
static bool is_audit_directory(const char *log, const char *path)
{
    cleanup_free char *directory = log ? mem_strndup(log, (size_t)directory_length(log)) : NULL;
    return directory && same_text(*directory ? directory : "./", path);
}

bool grants_is_manifest_name(const char *name)
{
    return matches("*.@(yaml|yml|json)", name);
}

static bool is_certificate_name(const char *name)
{
    return matches("[!.]*.@(crt|cer|pem|+([0-9]))", name); /* c_rehash makes HASH.0 */
}

/* One of the directories, or a file with such a name directly in it. */
static bool is_in_directories(const cJSON *directories, const char *path,
                              bool (*is_wanted)(const char *name))
{
    int length = directory_length(path);
    cleanup_free char *parent = mem_strndup(path, length ? (size_t)length - 1 : 0);
    return json_has_str(directories, path) ||
           (json_has_str(directories, parent) && is_wanted(path + length));
}

static bool is_granted(const struct grants *grants, const struct broker_request *request)
{
    const char *path = request->path, *log = grants->audit_log;
    switch (request->operation) {
    case BROKER_OPEN:
        return json_has_str(grants->files, path) || json_has_str(grants->configurations, path) ||
               is_audit_file(log, path) || is_audit_directory(log, path) ||
               is_in_directories(grants->manifests, path, grants_is_manifest_name) ||
               is_in_directories(grants->ca_directories, path, is_certificate_name);
    case BROKER_CONNECT:
        return json_has_str(grants->servers, path);
    case BROKER_LISTEN:
        return json_has_str(grants->listeners, path);
    case BROKER_APPEND:
    case BROKER_IS_REGULAR:
        return is_audit_file(log, path);
    case BROKER_RENAME:
        return is_audit_file(log, path) && is_audit_file(log, request->new_path) &&
               broker_perform(BROKER_IS_REGULAR, path, "") == 0;
    case BROKER_UNLINK:
        return is_audit_file(log, path) && !same_text(log, path);
    default:
        return false;
    }
}

bool grants_allow(struct grants *grants, const struct broker_request *request)
{
    if (!memchr(request->path, '\0', sizeof request->path) ||
        !memchr(request->new_path, '\0', sizeof request->new_path))
        return false;
    if (is_granted(grants, request))
        return true;
    read_configurations(grants);
    return is_granted(grants, request);
}
