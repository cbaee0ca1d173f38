/* Loads and saves the settings and the recorded state of this machine.
 * The settings file belongs to the user, so it is rewritten only when a command-line flag changes
 * a value in it. The state file belongs to skiff. */
#include "tools/skiff/machine/machine.h"
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/file.h>
#include <sys/socket.h>
#include "common/base/address.h"
#include "common/base/mem.h"
#include "tools/skiff/base/console.h"
#include "tools/skiff/base/files.h"
#include "tools/skiff/base/network.h"
#include "tools/skiff/base/patience.h"
#include "tools/skiff/machine/revision.h"
#include "tools/skiff/machine/settings_file.h"
#include "tools/skiff/machine/supplied_files.h"

#define LOCK_FILE "/run/skiff.lock"

const char *const machine_fixed_ranges[] = {"networking.podSubnet", "networking.serviceSubnet"};

void machine_clear(struct machine *machine)
{
    cJSON_Delete(machine->settings);
    cJSON_Delete(machine->state);
    *machine = (struct machine){0};
}

bool machine_is_set_up(void)
{
    return file_exists(STATE_FILE);
}

static cJSON *read_state(struct error **err)
{
    cleanup_buf struct buf text = {0};
    if (!buf_read_file(&text, STATE_FILE, err))
        return NULL;
    cJSON *state = json_parse(buf_str(&text), text.len, NULL);
    if (json_str(state, "name") && json_str(state, "address"))
        return state;
    cJSON_Delete(state);
    error_setf(err, STATE_FILE " is damaged; restore it from a backup, or run `skiff reset`");
    return NULL;
}

void machine_follow_timeout(int64_t timeout_ms)
{
    patience_follow_setting(timeout_ms, settings_duration_ms(NULL, "timeout"));
}

bool machine_prepare(struct machine *machine, const char *config, const cJSON *overrides,
                     struct error **err)
{
    if (!config && file_exists(SETTINGS_FILE))
        config = SETTINGS_FILE;
    machine->settings = config ? settings_read(config, err) : cJSON_CreateObject();
    if (!machine->settings)
        return false;
    settings_overlay(machine->settings, overrides);
    machine->state = machine_is_set_up() ? read_state(err) : cJSON_CreateObject();
    if (!machine->state || !settings_validate(machine->settings, err))
        return false;
    machine_follow_timeout(settings_duration_ms(machine->settings, "timeout"));
    return true;
}

bool machine_load(struct machine *machine, struct error **err)
{
    if (machine_is_set_up()) {
        machine->state = read_state(err);
        machine->settings = machine->state ? revision_settings(machine->state, err) : NULL;
        machine_follow_timeout(settings_duration_ms(machine->settings, "timeout"));
        return machine->settings != NULL;
    }
    error_setf(err, "this machine is not part of a cluster; run `skiff init` or `skiff join`");
    return false;
}

bool machine_save_state(const struct machine *machine, struct error **err)
{
    cleanup_free char *state = json_text(machine->state);
    return file_write(STATE_FILE, state, 0600, err);
}

void machine_record_ranges(struct machine *machine, const cJSON *settings)
{
    for (size_t i = 0; i < ARRAY_LEN(machine_fixed_ranges); i++)
        json_set_str(machine->state, machine_fixed_ranges[i],
                     settings_text(settings, machine_fixed_ranges[i]));
}

bool machine_save(struct machine *machine, struct error **err)
{
    machine_record_ranges(machine, machine->settings);
    if ((!machine_is_set_up() && !supplied_record(err)) ||
        !settings_file_replace(machine->settings, err))
        return false;
    revision_record_settings(machine->state, machine->settings);
    return machine_save_state(machine, err);
}

static bool try_lock(void *fd, struct error **err)
{
    if (flock(*(int *)fd, LOCK_EX | LOCK_NB) == 0)
        return true;
    error_setf(err, "another skiff command is changing this machine; wait until it has finished");
    return false;
}

static int lock_within(int64_t timeout_ms, struct error **err)
{
    int fd = open(LOCK_FILE, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (fd < 0) {
        error_set_errno(err, errno, "open " LOCK_FILE);
        return -1;
    }
    if (wait_until(timeout_ms, try_lock, &fd, err))
        return fd;
    close(fd);
    return -1;
}

int machine_lock(struct error **err)
{
    enum { WAIT_MS = 60000 }; /* longer than the agent holds it */
    return lock_within(patience_ms(WAIT_MS), err);
}

int machine_try_lock(struct error **err)
{
    return lock_within(0, err);
}

const char *machine_name(const struct machine *machine)
{
    return json_str(machine->state, "name");
}

const char *machine_address(const struct machine *machine)
{
    return json_str(machine->state, "address");
}

char *machine_node_addresses(const struct machine *machine)
{
    const char *address = machine_address(machine);
    bool dual_stack = strchr(settings_text(machine->settings, "networking.podSubnet"), ',');
    cleanup_free char *other = dual_stack ? network_other_family_address(address) : NULL;
    return other ? mem_printf("%s,%s", address, other) : mem_strdup(address);
}

const char *machine_shared_endpoint(const struct machine *machine)
{
    const char *given = settings_text(machine->settings, "controlPlaneEndpoint");
    return *given ? given : settings_text(machine->settings, "floatingAddress");
}

char *machine_api_endpoint(const struct machine *machine)
{
    int port = API_PORT;
    const char *given = machine_shared_endpoint(machine);
    cleanup_free char *host = *given ? network_split_port(given, &port) : NULL;
    const char *forwarded = settings_text(machine->settings, "localAPIEndpoint.publicAddress");
    return address_join(host ? host : *forwarded ? forwarded : machine_address(machine), port);
}

char *machine_service_address(const struct machine *machine, unsigned offset)
{
    cleanup_json cJSON *ranges = settings_split(machine->settings, "networking.serviceSubnet");
    return network_nth_address(ranges->child->valuestring, offset);
}

int64_t machine_timeout_ms(const struct machine *machine)
{
    return machine->timeout_ms ? machine->timeout_ms
                               : settings_duration_ms(machine->settings, "timeout");
}

bool machine_is_control_plane(const struct machine *machine)
{
    return json_bool(machine->state, "controlPlane", false);
}

bool machine_is_copy(const struct machine *machine)
{
    return json_bool(machine->state, "isCopy", false);
}

bool machine_is_worker(const struct machine *machine)
{
    return !machine_is_control_plane(machine);
}

bool machine_runs_pods(const struct machine *machine)
{
    return machine_is_worker(machine) ||
           settings_bool(machine->settings, "nodeRegistration.enabled");
}

bool machine_runs_flow(const struct machine *machine)
{
    return machine_is_control_plane(machine) && settings_bool(machine->settings, "addons.flow");
}

bool machine_fails_over_fast(const struct machine *machine)
{
    return strcmp(settings_text(machine->settings, "failover"), "fast") == 0;
}

bool machine_runs_store(const struct machine *machine)
{
    return machine_is_control_plane(machine) &&
           cJSON_GetArraySize(json_path(machine->settings, "etcd.external.endpoints")) == 0;
}

bool machine_runs_proxy(const struct machine *machine)
{
    return settings_bool(machine->settings, "proxy.enabled");
}

bool machine_has_pod_network(const struct machine *machine)
{
    return strcmp(settings_text(machine->settings, "networking.backend"), "none") != 0;
}

bool machine_awaits_pods(const struct machine *machine)
{
    return machine_runs_pods(machine) && machine_has_pod_network(machine) &&
           !machine->skips_waiting;
}

bool machine_uses_systemd(const struct machine *machine)
{
    return strcmp(settings_text(machine->settings, "services.manager"), "systemd") == 0;
}

bool machine_balances_on_nodes(const struct machine *machine)
{
    return settings_bool(machine->settings, "addons.loadBalancer") &&
           !*settings_text(machine->settings, "networking.loadBalancerSubnet");
}
