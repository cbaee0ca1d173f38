/* The configuration of Skiff's own containerd, fitted to what this machine allows.
 * It is written each time containerd starts. Version 2 of the format is read by containerd 1.6,
 * 1.7 and 2. */
#include "tools/skiff/node/containerd.h"
#include <linux/capability.h>
#include <string.h>
#include <sys/prctl.h>
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/linux/id_map.h"
#include "tools/skiff/base/files.h"
#include "tools/skiff/base/process.h"
#include "tools/skiff/base/toml_tree.h"
#include "tools/skiff/machine/drop_ins.h"
#include "tools/skiff/machine/revision.h"
#include "tools/skiff/node/cni_plugins.h"
#include "tools/skiff/node/containerd_check.h"
#include "tools/skiff/node/containerd_merge.h"
#include "tools/skiff/node/handlers.h"
#include "tools/skiff/node/registries.h"
#include "tools/skiff/node/runtime.h"
#include "tools/skiff/node/toml.h"

#define CRI          "plugins.\"" CRI_PLUGIN "\""
#define REFUSAL_FILE RUN_DIR "/containerd-refusal"

char *containerd_database(const struct machine *machine)
{
    return mem_printf("%s/io.containerd.metadata.v1.bolt/meta.db",
                      settings_text(machine->settings, "containerd.root"));
}

char *containerd_blobs(const struct machine *machine)
{
    return mem_printf("%s/io.containerd.content.v1.content/blobs/sha256",
                      settings_text(machine->settings, "containerd.root"));
}

char *containerd_socket(const struct machine *machine)
{
    return mem_printf("%s/containerd.sock", settings_text(machine->settings, "containerd.state"));
}

/* What the settings do not say. */
struct findings {
    int version;
    const char *runtime, *snapshotter;
};

static void add_oci_handler(const struct machine *machine, int version, const char *name,
                            const char *runtime, struct buf *out)
{
    const char *shim = settings_text(machine->settings, "containerd.shim");
    cleanup_free char *own_shim = mem_printf("%s/containerd-shim", paths_programs());
    bool is_standard = strcmp(shim, STANDARD_SHIM) == 0;
    /* containerd 2 asks only runtimes of the standard type whether they support user namespaces. */
    bool replaces_standard = !*shim && version >= 2000;
    buf_printf(out, "[" CRI ".containerd.runtimes.%s]\n", name);
    toml_add_string(out, "runtime_type",
                    *shim               ? shim
                    : replaces_standard ? STANDARD_SHIM
                                        : own_shim);
    if (replaces_standard)
        toml_add_string(out, "runtime_path", own_shim);
    buf_printf(out, "[" CRI ".containerd.runtimes.%s.options]\n", name);
    toml_add_string(out, is_standard || replaces_standard ? "BinaryName" : "ConfigPath", runtime);
    if (machine_uses_systemd(machine))
        toml_add_bool(out, "SystemdCgroup", true);
}

static void add_handlers(const struct machine *machine, const struct findings *found,
                         struct buf *out)
{
    buf_adds(out, "[" CRI ".containerd]\ndefault_runtime_name = \"runc\"\n");
    toml_add_string(out, "snapshotter", found->snapshotter);
    add_oci_handler(machine, found->version, "runc", found->runtime, out);
    cleanup_json cJSON *installed = handlers_detect();
    const cJSON *handler;
    cJSON_ArrayForEach (handler, installed) {
        if (json_str(handler, "binary")) {
            add_oci_handler(machine, found->version, handler->string, json_str(handler, "binary"),
                            out);
        } else {
            buf_printf(out, "[" CRI ".containerd.runtimes.%s]\n", handler->string);
            toml_add_string(out, "runtime_type", json_str(handler, "type"));
            /* A privileged container in a sandbox must not get the machine's disks. */
            toml_add_bool(out, "privileged_without_host_devices", true);
        }
    }
}

static void add_cni(const struct machine *machine, int version, struct buf *out)
{
    buf_adds(out, "[" CRI ".cni]\n");
    buf_printf(out, version >= 2001 ? "bin_dirs = [\"%s\"]\n" : "bin_dir = \"%s\"\n",
               cni_plugin_directory(machine));
    toml_add_string(out, "conf_dir", cni_config_directory(machine));
}

/* containerd 2 would replace the NRI socket of the machine's own containerd, and start its plugins
 * a second time. With the standard state directory, ours is the machine's own. */
static void add_nri(const struct machine *machine, int version, struct buf *out)
{
    const char *state = settings_text(machine->settings, "containerd.state");
    if (version < 2000 || strcmp(state, "/run/containerd") == 0)
        return;
    buf_adds(out, "[plugins.\"io.containerd.nri.v1.nri\"]\n");
    toml_add_string(out, "socket_path", RUN_DIR "/nri/nri.sock");
    toml_add_string(out, "plugin_path", CONFIG_DIR "/nri/plugins");
    toml_add_string(out, "plugin_config_path", CONFIG_DIR "/nri/conf.d");
}

static char *format_config(const struct machine *machine, const struct findings *found)
{
    const cJSON *settings = machine->settings;
    cleanup_free char *socket = containerd_socket(machine);
    struct buf out = {0};
    buf_adds(&out, "# Written from " SETTINGS_FILE " each time containerd starts.\nversion = 2\n");
    toml_add_string(&out, "root", settings_text(settings, "containerd.root"));
    toml_add_string(&out, "state", settings_text(settings, "containerd.state"));
    buf_adds(&out, "disabled_plugins = [\"io.containerd.snapshotter.v1.aufs\", "
                   "\"io.containerd.snapshotter.v1.btrfs\", "
                   "\"io.containerd.snapshotter.v1.devmapper\", "
                   "\"io.containerd.snapshotter.v1.zfs\", "
                   "\"io.containerd.tracing.processor.v1.otlp\", "
                   "\"io.containerd.internal.v1.tracing\", \"io.containerd.internal.v1.opt\"]\n");
    /* A listing has the annotations of all pods, which can exceed the default of 16 MiB. */
    buf_adds(&out, "[grpc]\nmax_send_message_size = 536870912\n");
    toml_add_string(&out, "address", socket);
    /* An idle collector wakes at intervals of its last pause divided by this; the default of 0.02
     * makes that 20 times a second. */
    buf_adds(&out, "[plugins.\"io.containerd.gc.v1.scheduler\"]\npause_threshold = 0.004\n");
    buf_adds(&out, "[debug]\nlevel = \"warn\"\n[" CRI "]\n");
    toml_add_string(&out, "sandbox_image", PAUSE_IMAGE);
    toml_add_bool(&out, "disable_apparmor", runtime_apparmor_support() != APPARMOR_WORKS);
    toml_add_bool(&out, "restrict_oom_score_adj",
                  id_map_is_partial() || prctl(PR_CAPBSET_READ, CAP_SYS_RESOURCE) != 1);
    /* There `skiff reset` can tell the pods' network namespaces from those of other runtimes. */
    toml_add_bool(&out, "netns_mounts_under_state_dir",
                  text_after(settings_text(settings, "containerd.state"), RUN_DIR "/") != NULL);
    buf_adds(&out, "disable_tcp_service = true\n"
                   "enable_unprivileged_ports = true\n"
                   "enable_unprivileged_icmp = true\n"
                   "max_container_log_line_size = 262144\n"
                   "# Any number but 3 keeps containerd 2.1 from pulling by its transfer service,\n"
                   "# which takes no list as config_path.\n"
                   "max_concurrent_downloads = 4\n");
    if (found->version == 1007) /* 1.6 has no CDI, and 2 turns it on by itself */
        toml_add_bool(&out, "enable_cdi", true);
    add_cni(machine, found->version, &out);
    add_handlers(machine, found, &out);
    registries_add_config(json_get(settings, "registries"), found->version, CRI, &out);
    add_nri(machine, found->version, &out);
    return buf_take(&out);
}

char *containerd_config(const struct machine *machine)
{
    const char *runtime = settings_text(machine->settings, "containerd.runtime");
    cleanup_free char *installed = mem_printf("%s,%s", process_is_installed("crun") ? "crun" : "",
                                              process_is_installed("runc") ? "runc" : "");
    struct findings untried = {runtime_version_of("containerd"), *runtime ? runtime : installed,
                               settings_text(machine->settings, "containerd.snapshotter")};
    return format_config(machine, &untried);
}

/* Returns the text of the configuration with the drop-ins, or NULL if it would not work. */
static char *merge_drop_ins(const struct machine *machine, const struct findings *found,
                            const cJSON *drop_ins, bool warns, struct error **err)
{
    cleanup_free char *generated = format_config(machine, found);
    cleanup_json cJSON *config = containerd_merge(generated, drop_ins, found->version, err);
    if (!config || !containerd_check(config, drop_ins, warns, err)) {
        error_wrap(err, DROP_INS_DIR);
        return NULL;
    }
    cleanup_free char *text = toml_tree_text(config);
    return mem_printf("# Written from " SETTINGS_FILE " and " DROP_INS_DIR
                      " each time containerd starts.\n%s",
                      text);
}

bool containerd_check_drop_in_files(const struct machine *machine, struct error **err)
{
    cleanup_json cJSON *drop_ins = drop_ins_read();
    if (!drop_ins)
        return true;
    if (*settings_text(machine->settings, "containerd.configFile")) {
        error_setf(err, DROP_INS_DIR " cannot be used together with containerd.configFile");
        return false;
    }
    struct findings found = {runtime_version_of("containerd"), runtime_choose(machine),
                             runtime_current_snapshotter(machine)};
    cleanup_free char *config = merge_drop_ins(machine, &found, drop_ins, true, err);
    return config != NULL;
}

char *containerd_drop_in_refusal(void)
{
    return file_text(REFUSAL_FILE);
}

/* Drop-ins that worked may stop doing so when a runtime is uninstalled or containerd is upgraded.
 */
static char *choose_config(const struct machine *machine, const struct findings *found,
                           struct error **err)
{
    const cJSON *drop_ins = revision_drop_ins(machine->state);
    unlink(REFUSAL_FILE);
    if (!drop_ins)
        return format_config(machine, found);
    if (revision_is_on_trial(machine->state))
        return merge_drop_ins(machine, found, drop_ins, false, err);
    cleanup_error struct error *refusal = NULL;
    char *config = merge_drop_ins(machine, found, drop_ins, false, &refusal);
    if (config)
        return config;
    log_warn("Starting containerd without the drop-ins", "err", error_message(refusal));
    file_write(REFUSAL_FILE, error_message(refusal), 0600, NULL);
    return format_config(machine, found);
}

bool containerd_prepare(const struct machine *machine, struct error **err)
{
    struct findings found = {runtime_version_of("containerd"), runtime_choose(machine),
                             runtime_choose_snapshotter(machine)};
    cleanup_free char *config = choose_config(machine, &found, err);
    return config &&
           registries_write_hosts(json_get(machine->settings, "registries"), found.version, err) &&
           cni_plugins_prepare(machine, err) && file_write(CONTAINERD_CONFIG, config, 0600, err);
}
