/* The components' command lines, derived from the settings.
 * A service runs `skiff run COMPONENT`, which computes the command line and executes it. So the
 * settings file is the only place with settings, and a restart is enough to apply one. */
#include "tools/skiff/node/components.h"
#include <errno.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <signal.h>
#include <string.h>
#include <sys/stat.h>
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/confine/confine.h"
#include "tools/skiff/base/files.h"
#include "tools/skiff/base/process.h"
#include "tools/skiff/base/tree.h"
#include "tools/skiff/machine/floating_address.h"
#include "tools/skiff/machine/kind_node.h"
#include "tools/skiff/machine/revision.h"
#include "tools/skiff/node/containerd.h"
#include "tools/skiff/node/flags.h"
#include "tools/skiff/node/kernel.h"
#include "tools/skiff/node/layers.h"
#include "tools/skiff/node/node_disks.h"
#include "tools/skiff/node/users.h"
#include "tools/skiff/node/pod_settings.h"

const struct component components[] = {
    {"etcd-lite", "store", machine_runs_store, flags_of_store, "etcd.local.extraArgs", "agent",
     PRIVILEGES_NONE, STORE_DIR},
    {"apiserver", "API server", machine_is_control_plane, flags_of_apiserver, "apiServer.extraArgs",
     "agent,etcd-lite", PRIVILEGES_NONE, "/var/log/kubernetes"},
    {"controller-manager", "controller manager", machine_is_control_plane,
     flags_of_controller_manager, "controllerManager.extraArgs", "apiserver", PRIVILEGES_NONE, ""},
    {"scheduler", "scheduler", machine_is_control_plane, flags_of_scheduler, "scheduler.extraArgs",
     "apiserver", PRIVILEGES_NONE, ""},
    {"flow", "flow collector", machine_runs_flow, flags_of_flow, "flow.extraArgs", "",
     PRIVILEGES_NONE, FLOW_DIR},
    {"containerd", "container runtime", machine_runs_pods, flags_of_containerd, NULL, "",
     PRIVILEGES_ALL, ""},
    {"kubelet", "kubelet", machine_runs_pods, flags_of_kubelet, "nodeRegistration.kubeletExtraArgs",
     "agent,containerd,apiserver", PRIVILEGES_ALL, ""},
    {"kube-proxy", "Services and pod network", machine_runs_proxy, flags_of_proxy,
     "proxy.extraArgs", "containerd,apiserver", PRIVILEGES_NETWORK, DISCOVERY_DIR},
    /* It must not wait for an apiserver that has no majority. */
    {FLOATING_COMPONENT, "floating address", floating_address_runs_on, flags_of_floating_address,
     NULL, "agent", PRIVILEGES_NETWORK, FLOATING_DIR},
    /* `skiff init` starts it last. At boot it comes first, to repair the address and certificates.
     */
    {"agent", "agent for the address, certificates, backups and manifests", NULL, NULL, NULL, "",
     PRIVILEGES_AGENT, ""},
    {0},
};

static bool is(const struct component *component, const char *name)
{
    return strcmp(component->name, name) == 0;
}

const struct component *component_named(const char *name)
{
    for (const struct component *component = components; component->name; component++)
        if (is(component, name))
            return component;
    return NULL;
}

bool component_runs_on(const struct component *component, const struct machine *machine)
{
    return !component->runs_on || component->runs_on(machine);
}

bool component_is_confined(const struct component *component, const struct machine *machine)
{
    return component->privileges == PRIVILEGES_NONE &&
           (!is(component, "etcd-lite") ||
            is(component, settings_text(machine->settings, "etcd.local.program")));
}

static bool is_command_of_skiff(const struct component *component)
{
    return one_of(component->name, "agent," FLOATING_COMPONENT);
}

static char *program_of(const struct component *component, const struct machine *machine)
{
    const char *name = component->name;
    if (is(component, "etcd-lite"))
        name = settings_text(machine->settings, "etcd.local.program");
    if (one_of(name, "containerd,etcd")) {
        char *path = process_find(name);
        return path ? path : mem_strdup(name);
    }
    return mem_printf("%s/%s", paths_programs(), is_command_of_skiff(component) ? "skiff" : name);
}

/* These report their steps as spans. */
static bool reports_steps(const struct component *component)
{
    return one_of(component->name, "apiserver,controller-manager,scheduler,kubelet,kube-proxy");
}

/* "" if the component sends nothing to an OpenTelemetry collector. */
static const char *tracing_endpoint(const struct component *component,
                                    const struct machine *machine)
{
    return reports_steps(component) ? settings_text(machine->settings, "tracing.endpoint") : "";
}

static void add_flag(cJSON *command, const char *name, const cJSON *value)
{
    cleanup_free char *printed = cJSON_IsString(value) ? NULL : json_text(value);
    cleanup_free char *word = mem_printf("--%s=%s", name, printed ? printed : value->valuestring);
    json_append_str(command, word);
}

/* Appends the words of a variable that a shell script of the administrator's sets. */
static void add_words_of_variable(const char *path, const char *variable, cJSON *command)
{
    cleanup_free char *script =
        mem_printf("test ! -e \"$0\" || . \"$0\" >/dev/null 2>&1; printf %%s \"$%s\"", variable);
    cleanup_buf struct buf words = {0};
    if (!process_run(ARGV("sh", "-c", script, path), -1, &words, NULL) || !words.len)
        return;
    char *rest = NULL;
    for (char *word = strtok_r(words.data, " \t\n", &rest); word;
         word = strtok_r(NULL, " \t\n", &rest))
        json_append_str(command, word);
}

/* /etc/kubernetes/kubelet.env may set KUBELET_EXTRA_ARGS, and apiserver.env APISERVER_EXTRA_ARGS.
 */
static void add_flags_of_env_file(const struct component *component, cJSON *command)
{
    cleanup_free char *path = mem_printf(CONFIG_DIR "/%s.env", component->name);
    if (one_of(component->name, "kubelet,apiserver") && file_exists(path))
        add_words_of_variable(
            path, is(component, "kubelet") ? "KUBELET_EXTRA_ARGS" : "APISERVER_EXTRA_ARGS",
            command);
}

/* For a flag that the user gives too. A component merges several lists of gates. */
static void drop_own_flag(cJSON *own, const char *name)
{
    if (!same_text(name, "feature-gates"))
        cJSON_DeleteItemFromObjectCaseSensitive(own, name);
}

/* kubeadm's files decide on a kind node, and a flag would override the configuration file. */
static void add_kubeadm_kubelet_flags(bool reads_files, cJSON *own, cJSON *words)
{
    if (reads_files) {
        add_words_of_variable(KIND_KUBELET_FLAGS, "KUBELET_KUBEADM_ARGS", words);
        add_words_of_variable(KIND_KUBELET_DEFAULTS, "KUBELET_EXTRA_ARGS", words);
    }
    const char *const in_config[] = {"address", "cgroup-driver", "cluster-dns", "cluster-domain",
                                     "pod-manifest-path"};
    for (size_t i = 0; i < ARRAY_LEN(in_config); i++)
        cJSON_DeleteItemFromObjectCaseSensitive(own, in_config[i]);
    const cJSON *word;
    cJSON_ArrayForEach (word, words) {
        cleanup_free char *flag = settings_usual_flag_name(word->valuestring);
        drop_own_flag(own, flag + strspn(flag, "-"));
    }
}

/* Appends the user's flags, and removes those of the same names from `own`. */
static void add_extra_flags(const struct component *component, const struct machine *machine,
                            const cJSON *given, cJSON *own, cJSON *words)
{
    const cJSON *item;
    const cJSON *settings =
        component->extra_args ? json_path(machine->settings, component->extra_args) : NULL;
    cJSON_ArrayForEach (item, settings) {
        const char *name = item->string ? item->string : json_str(item, "name");
        const cJSON *value = item->string ? item : json_get(item, "value");
        if (same_text(name, "listen-metrics-urls") && json_get(own, name) &&
            cJSON_IsString(value)) {
            cleanup_free char *both = mem_printf("%s," STORE_METRICS_URL, value->valuestring);
            json_map_set_str(own, name, both);
            continue;
        }
        /* The first mention of a controller decides, so the user can still turn these off. */
        if (same_text(name, "controllers") && cJSON_IsString(value) && *value->valuestring &&
            !strstr(value->valuestring, WORKER_CONTROLLERS)) {
            cleanup_free char *all = mem_printf("%s," WORKER_CONTROLLERS, value->valuestring);
            json_map_set_str(own, name, all);
            continue;
        }
        drop_own_flag(own, name);
        add_flag(words, name, value);
    }
    /* On a kind node, both the settings and the drop-in name the kubelet's configuration. */
    for (item = given; item; item = item->next)
        if (!text_after(item->valuestring, "--config=") || !json_has_str(words, item->valuestring))
            json_append_str(words, item->valuestring);
    if (is(component, "kubelet") && kind_node_is_this_machine())
        add_kubeadm_kubelet_flags(!given, own, words);
    add_flags_of_env_file(component, words);
}

static cJSON *build_command(const struct component *component, const struct machine *machine,
                            const cJSON *given)
{
    cleanup_json cJSON *flags = cJSON_CreateObject();
    cleanup_json cJSON *extra = cJSON_CreateArray();
    cleanup_free char *program = program_of(component, machine);
    if (component->set_flags)
        component->set_flags(machine, flags);
    if (reports_steps(component) && !is(component, "apiserver") &&
        settings_bool(machine->settings, "addons.flow"))
        json_set_str(flags, "flow", "true");
    add_extra_flags(component, machine, given, flags, extra);
    cJSON *command = cJSON_CreateArray();
    json_append_str(command, program);
    if (is_command_of_skiff(component))
        json_append_str(command, component->name);
    if (is(component, "flow"))
        json_append_str(command, "collect");
    const cJSON *item;
    cJSON_ArrayForEach (item, flags)
        add_flag(command, item->string, item);
    cJSON_ArrayForEach (item, extra)
        json_append_str(command, item->valuestring);
    return command;
}

cJSON *component_command(const struct component *component, const struct machine *machine)
{
    return build_command(component, machine, NULL);
}

char *component_flag(const struct component *component, const struct machine *machine,
                     const char *name)
{
    cleanup_json cJSON *command = component_command(component, machine);
    cleanup_free char *wanted = mem_printf("--%s", name);
    const char *value = NULL;
    const cJSON *word;
    cJSON_ArrayForEach (word, command) {
        cleanup_free char *flag = settings_usual_flag_name(word->valuestring);
        const char *equals = strchr(word->valuestring, '=');
        if (equals && same_text(flag, wanted))
            value = equals + 1;
    }
    return mem_strdup(value);
}

static uint64_t hash_file_identity(uint64_t hash, const char *path)
{
    struct stat status;
    if (stat(path, &status) != 0 || !S_ISREG(status.st_mode))
        return hash;
    cleanup_free char *identity =
        mem_printf("%jd %jd.%ld", (intmax_t)status.st_size, (intmax_t)status.st_mtim.tv_sec,
                   status.st_mtim.tv_nsec);
    return text_hash(hash, identity);
}

static uint64_t hash_directory(uint64_t hash, const char *directory)
{
    cleanup_json cJSON *names = tree_list(directory, TREE_FOLLOW_LINKS, NULL, NULL);
    const cJSON *name;
    cJSON_ArrayForEach (name, names) {
        cleanup_free char *path = mem_printf("%s/%s", directory, name->valuestring);
        hash = hash_file_identity(hash, path);
    }
    return hash;
}

/* Covers the files that the user's flags name, such as an audit policy. Certificates and logs
 * change without a need for a restart. */
static uint64_t hash_named_files(uint64_t hash, const struct component *component,
                                 const struct machine *machine)
{
    cleanup_json cJSON *own = cJSON_CreateObject();
    cleanup_json cJSON *words = cJSON_CreateArray();
    add_extra_flags(component, machine, NULL, own, words);
    const cJSON *word;
    cJSON_ArrayForEach (word, words) {
        cleanup_free char *flag = settings_usual_flag_name(word->valuestring);
        const char *value = strstr(word->valuestring, "=/");
        bool is_config = value && fnmatch("*-@(config|config-file|config-dir|policy-file)", flag,
                                          FNM_EXTMATCH) == 0;
        const char *path = is_config ? value + 1 : strstr(word->valuestring, "/etc/");
        if (path && !text_after(path, PKI_DIR "/"))
            hash = same_text(flag, "--config-dir") ? hash_directory(hash, path)
                                                   : hash_file_identity(hash, path);
    }
    return hash;
}

char *component_fingerprint(const struct component *component, const struct machine *machine)
{
    cleanup_json cJSON *inputs = component_command(component, machine);
    uint64_t hash = hash_file_identity(TEXT_HASH_START, inputs->child->valuestring);
    if (is(component, "containerd")) {
        cleanup_free char *config = containerd_config(machine);
        json_append_str(inputs, config);
        hash = hash_file_identity(hash, settings_text(machine->settings, "containerd.configFile"));
        cJSON_AddItemToArray(inputs, json_dup(json_get(machine->settings, "registries")));
        cJSON_AddItemToArray(inputs, json_dup(revision_drop_ins(machine->state)));
        /* `skiff join` drops an empty section, which is no change. */
        if (cJSON_GetArraySize(json_get(machine->settings, "httpProxy")))
            cJSON_AddItemToArray(inputs, json_dup(json_get(machine->settings, "httpProxy")));
    }
    if (*tracing_endpoint(component, machine))
        json_append_str(inputs, tracing_endpoint(component, machine));
    cleanup_free char *text = json_text(inputs);
    hash = hash_named_files(text_hash(hash, text), component, machine);
    return mem_printf(FINGERPRINT_VARIABLE "=%016" PRIx64, hash);
}

cJSON *component_environment(const struct component *component, const struct machine *machine)
{
    cJSON *variables = cJSON_CreateObject();
    if (reports_steps(component))
        json_set_str(variables, "NODE_NAME", machine_name(machine));
    if (*tracing_endpoint(component, machine))
        json_set_str(variables, "OTEL_EXPORTER_OTLP_ENDPOINT",
                     tracing_endpoint(component, machine));
    /* The service manager runs one of each, so a leader need not wait for its predecessor. */
    json_set_str(variables, "SKIFF_LEADER_INSTANCE", machine_name(machine));
    cleanup_free char *fingerprint = component_fingerprint(component, machine);
    json_set_str(variables, FINGERPRINT_VARIABLE, strchr(fingerprint, '=') + 1);
    return variables;
}

static void set_proxy_variables(const struct machine *machine)
{
    const cJSON *settings = machine->settings, *host;
    const char *url = settings_text(settings, "httpProxy.url");
    if (!*url)
        return;
    cleanup_buf struct buf direct = {0};
    buf_printf(&direct, "localhost,127.0.0.0/8,%s,%s,.svc,.%s",
               settings_text(settings, "networking.podSubnet"),
               settings_text(settings, "networking.serviceSubnet"),
               settings_text(settings, "networking.dnsDomain"));
    cJSON_ArrayForEach (host, json_path(settings, "httpProxy.noProxy"))
        buf_printf(&direct, ",%s", host->valuestring);
    setenv("HTTP_PROXY", url, 1);
    setenv("HTTPS_PROXY", url, 1);
    setenv("NO_PROXY", direct.data, 1);
}

static void request_confinement(const struct component *component, const struct machine *machine)
{
    cleanup_free char *user = mem_printf("%u", users_id_of(component->name));
    setenv(CONFINE_VARIABLE, user, 1);
    /* An earlier release's unit keeps the component root, so `skiff upgrade` must restart it. */
    cleanup_free char *path = mem_printf("/etc/systemd/system/skiff-%s.service", component->name);
    cleanup_free char *unit = machine_uses_systemd(machine) ? file_text(path) : NULL;
    if (unit && !strstr(unit, "CAP_SETUID"))
        unsetenv(FINGERPRINT_VARIABLE);
}

/* By default each thread keeps up to 240 KB of freed memory, and mallopt() cannot change that.
 * Threads that have ended keep their stacks. The user's own value wins. containerd and the agent
 * would pass ours on to many other programs. */
static void limit_thread_caches(const struct component *component)
{
    if (one_of(component->name, "etcd-lite,apiserver"))
        setenv("GLIBC_TUNABLES", "glibc.malloc.tcache_max=80:glibc.malloc.tcache_count=127", 0);
    else if (!one_of(component->name, "containerd,agent"))
        setenv("GLIBC_TUNABLES",
               "glibc.malloc.tcache_max=80:glibc.pthread.stack_cache_size=1048576", 0);
}

/* A restart in the middle of this would leave temporary files behind, so it has to wait. */
static bool prepare_containerd(const struct machine *machine, struct error **err)
{
    sigset_t stop, before;
    sigemptyset(&stop);
    sigaddset(&stop, SIGTERM);
    sigprocmask(SIG_BLOCK, &stop, &before);
    set_proxy_variables(machine);
    bool ok = kernel_prepare(machine, err) && containerd_prepare(machine, err) &&
              layers_note_boot(machine, err);
    sigprocmask(SIG_SETMASK, &before, NULL);
    return ok;
}

void component_exec(const struct component *component, const struct machine *machine,
                    const cJSON *given, struct error **err)
{
    if (given) { /* the fingerprint must be the same outside the service */
        unsetenv("KUBELET_KUBEADM_ARGS");
        unsetenv("KUBELET_EXTRA_ARGS");
    }
    if (one_of(component->name, "containerd,kubelet") &&
        (!node_disks_require(machine, err) || !pod_settings_claim(machine, err)))
        return; /* the service manager tries again */
    if (is(component, "containerd") && !prepare_containerd(machine, err))
        return;
    if (is(component, "kubelet") && !layers_recover(machine, err))
        return;
    cleanup_json cJSON *variables = component_environment(component, machine);
    const cJSON *variable;
    cJSON_ArrayForEach (variable, variables)
        setenv(variable->string, variable->valuestring, 1);
    limit_thread_caches(component);
    /* By default, Go lets the heap grow to twice what is in use. */
    if (is(component, "containerd"))
        setenv("GOGC", "50", 0);
    if (component_is_confined(component, machine))
        request_confinement(component, machine);
    cleanup_json cJSON *command = build_command(component, machine, given);
    cleanup_free const char **argv = process_argv_of(command);
    execv(argv[0], (char **)argv);
    error_set_errno(err, errno, "run %s", argv[0]);
}
