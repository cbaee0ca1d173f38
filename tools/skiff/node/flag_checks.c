/* Kubernetes' components name their flags alike, so a flag's name says what its value must be.
 * Each check returns what is wrong, or NULL. tests/chaos/machines/flags.sh finds the mistakes that
 * neither these checks nor a component's --validate-only refuse. */
#include "tools/skiff/node/flag_checks.h"
#include <fnmatch.h>
#include <netdb.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include "common/api/node_labels.h"
#include "common/base/mem.h"
#include "common/base/names.h"
#include "common/base/text.h"
#include "common/client/kube_client.h"
#include "common/tls/x509.h"
#include "tools/skiff/base/files.h"
#include "tools/skiff/base/network.h"
#include "tools/skiff/node/containerd.h"

struct given_flag {
    const struct component *component;
    const struct machine *machine;
    const char *name, *value;
};

static const char *refuse_exit(const struct given_flag *flag)
{
    (void)flag;
    return "makes the program exit, so it is no setting";
}

static const char *check_runs_on(const struct given_flag *flag)
{
    return same_text(flag->value, "false") ? NULL : refuse_exit(flag);
}

static const char *check_listen_address(const struct given_flag *flag)
{
    cleanup_free char *host = *flag->value == ':' && !is_ip(flag->value, 0)
                                  ? mem_strdup("0.0.0.0")
                                  : network_split_port(flag->value, &(int){0});
    const char *name = is_ip(flag->value, 0) ? flag->value : host;
    struct addrinfo *found = NULL;
    if (!name ||
        getaddrinfo(name, NULL, &(struct addrinfo){.ai_socktype = SOCK_STREAM}, &found) != 0)
        return "is not an IP address";
    cleanup_close int fd = socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    bool can_listen = fd >= 0 && bind(fd, found->ai_addr, found->ai_addrlen) == 0;
    freeaddrinfo(found);
    return can_listen ? NULL : "is not an address of this machine";
}

static const char *check_node_addresses(const struct given_flag *flag)
{
    cleanup_json cJSON *addresses = json_split_commas(flag->value);
    const cJSON *address;
    cJSON_ArrayForEach (address, addresses) {
        const char *problem =
            check_listen_address(&(struct given_flag){.value = address->valuestring});
        if (problem)
            return problem;
    }
    return NULL;
}

static const char *check_port(const struct given_flag *flag)
{
    long port = strtol(flag->value, NULL, 10);
    return port >= 0 && port <= UINT16_MAX ? NULL : "must be between 0 and 65535";
}

static const char *check_file(const struct given_flag *flag)
{
    cleanup_json cJSON *paths = json_split_commas(flag->value);
    const cJSON *path;
    cJSON_ArrayForEach (path, paths)
        if (*path->valuestring != '/')
            return "must be an absolute path";
        else if (!file_exists(path->valuestring))
            return "there is no such file";
    return NULL;
}

static const char *check_not_file(const struct given_flag *flag)
{
    struct stat status;
    return stat(flag->value, &status) == 0 && S_ISREG(status.st_mode) ? "is a regular file" : NULL;
}

static const char *check_certificate(const struct given_flag *flag)
{
    cleanup_free char *text = check_file(flag) ? NULL : file_text(flag->value);
    return !text ? check_file(flag) : x509_expiry(text) ? NULL : "holds no certificate in PEM";
}

static const char *check_revocation_list(const struct given_flag *flag)
{
    cleanup_free char *text = check_file(flag) ? NULL : file_text(flag->value);
    /* 0x30 begins one in DER. */
    return !text                                       ? check_file(flag)
           : *text == 0x30 || strstr(text, "X509 CRL") ? NULL
                                                       : "holds no revocation list";
}

static const char *check_key(const struct given_flag *flag)
{
    if (check_file(flag) || strchr(flag->value, ','))
        return check_file(flag);
    cleanup_x509_key char *text = file_text(flag->value);
    return text && strstr(text, "-----BEGIN ") ? NULL : "holds no key in PEM";
}

/* Skiff's own files may still have to be written. */
static const char *check_pair(const struct given_flag *flag)
{
    static const char *const pairs[][2] = {
        {"tls-cert-file", "tls-private-key-file"},
        {"cert-file", "key-file"},
        {"peer-cert-file", "peer-key-file"},
        {"etcd-certfile", "etcd-keyfile"},
        {"kubelet-client-certificate", "kubelet-client-key"},
        {"proxy-client-cert-file", "proxy-client-key-file"},
        {"cluster-signing-cert-file", "cluster-signing-key-file"}};
    for (size_t i = 0; i < ARRAY_LEN(pairs); i++) {
        if (!same_text(flag->name, pairs[i][0]) && !same_text(flag->name, pairs[i][1]))
            continue;
        cleanup_free char *first = component_flag(flag->component, flag->machine, pairs[i][0]);
        cleanup_free char *second = component_flag(flag->component, flag->machine, pairs[i][1]);
        cleanup_free char *certificate = first ? file_text(first) : NULL;
        cleanup_x509_key char *key = second ? file_text(second) : NULL;
        if (certificate && key && !x509_belongs_to_key(certificate, key))
            return "the certificate and the key do not belong together";
    }
    return NULL;
}

static const char *check_kubeconfig(const struct given_flag *flag)
{
    struct kube_client_config config;
    if (check_file(flag))
        return check_file(flag);
    if (!kube_client_config_load(flag->value, &config, NULL))
        return "is not a kubeconfig with a current context";
    kube_client_config_clear(&config);
    return NULL;
}

static const char *check_labels(const struct given_flag *flag)
{
    cleanup_json cJSON *labels = json_split_commas(flag->value);
    const cJSON *label;
    cJSON_ArrayForEach (label, labels) {
        const char *equals = strchrnul(label->valuestring, '=');
        cleanup_free char *key =
            mem_strndup(label->valuestring, (size_t)(equals - label->valuestring));
        if (name_qualified(key) || name_label_value(*equals ? equals + 1 : ""))
            return "must be valid labels, as in disk=ssd,zone=a";
        if (node_label_is_forbidden(key))
            return "a kubelet may not set this label of Kubernetes'; use `kubectl label node`";
    }
    return NULL;
}

static const char *check_count(const struct given_flag *flag)
{
    return *flag->value == '-' ? "must not be negative" : NULL;
}

static const char *check_cgroup(const struct given_flag *flag)
{
    return *flag->value == '/' ? NULL : "must begin with a slash";
}

static const char *check_runtime_socket(const struct given_flag *flag)
{
    cleanup_free char *own = containerd_socket(flag->machine);
    const char *path = text_after(flag->value, "unix://");
    path = path ? path : flag->value;
    return same_text(path, own) || file_exists(path) ? NULL : "there is no such socket";
}

/* A drop-in of the user's may allow more than the unit does. */
static const char *check_audit_log(const struct given_flag *flag)
{
    const char *rest = text_after(flag->value, flag->component->writable);
    return (rest && *rest == '/') || same_text(flag->value, "-") ||
                   !machine_uses_systemd(flag->machine) ||
                   file_exists("/etc/systemd/system/skiff-apiserver.service.d")
               ? NULL
               : "the apiserver may write only to /var/log/kubernetes";
}

static const struct {
    const char *names; /* a pattern of fnmatch(3) */
    const char *(*check)(const struct given_flag *flag);
} checks[] = {
    {"validate-*|print-encryption|try-pod|check-config|cleanup|init-only|help|version",
     check_runs_on},
    {"preview", refuse_exit},
    {"address|bind-address|healthz-bind-address|metrics-bind-address", check_listen_address},
    {"node-ip", check_node_addresses},
    {"port|*-port", check_port},
    {"*cert?(-)file|*ca?(-)file|kubelet-@(client-certificate|certificate-authority)",
     check_certificate},
    {"*key?(-)file|kubelet-client-key", check_key},
    {"*@(file|certificate|key)", check_pair},
    {"*-crl-file", check_revocation_list},
    {"*-dir|socket", check_not_file},
    {"kubeconfig", check_kubeconfig},
    {"node-labels", check_labels},
    {"max-pods", check_count},
    {"cgroup-root", check_cgroup},
    {"container-runtime-endpoint", check_runtime_socket},
    {"audit-log-path", check_audit_log},
};

static const char *find_problem(const struct given_flag *flag)
{
    /* kube-proxy's only says which IP family is the primary one. */
    if (!*flag->value ||
        (same_text(flag->component->name, "kube-proxy") && same_text(flag->name, "bind-address")))
        return NULL;
    for (size_t i = 0; i < ARRAY_LEN(checks); i++) {
        cleanup_free char *pattern = mem_printf("@(%s)", checks[i].names);
        const char *problem =
            fnmatch(pattern, flag->name, FNM_EXTMATCH) == 0 ? checks[i].check(flag) : NULL;
        if (problem)
            return problem;
    }
    return NULL;
}

bool flag_checks_run(const struct component *component, const struct machine *former,
                     const struct machine *machine, struct error **err)
{
    const cJSON *item;
    cJSON_ArrayForEach (item, json_path(machine->settings, component->extra_args)) {
        cleanup_free char *name =
            settings_usual_flag_name(item->string ? item->string : json_str(item, "name"));
        cleanup_free char *value = component_flag(component, machine, name);
        cleanup_free char *old =
            component_runs_on(component, former) ? component_flag(component, former, name) : NULL;
        const char *problem =
            value && !(old && same_text(old, value))
                ? find_problem(&(struct given_flag){component, machine, name, value})
                : NULL;
        if (problem) {
            error_setf(err, "%s: %s: %s", name, value, problem);
            return false;
        }
    }
    return true;
}

bool flag_checks_refuse_unsupported(const struct machine *machine, struct error **err)
{
    const cJSON *item;
    cJSON_ArrayForEach (item, json_path(machine->settings, "apiServer.extraArgs")) {
        cleanup_free char *name =
            settings_usual_flag_name(item->string ? item->string : json_str(item, "name"));
        const char *value = cJSON_GetStringValue(item->string ? item : json_get(item, "value"));
        const char *problem = NULL;
        if (same_text(name, "etcd-prefix") && !(value && same_text(value, "/registry")))
            problem = "must be /registry, where skiff looks for the cluster's objects";
        else if (same_text(name, "admission-control"))
            problem = "would turn off every plugin that it does not name; use "
                      "enable-admission-plugins and disable-admission-plugins";
        if (problem) {
            error_setf(err, "apiServer.extraArgs: %s: %s", name, problem);
            return false;
        }
    }
    return true;
}
