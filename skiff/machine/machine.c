/* Loads and saves the settings and the recorded state of this machine.
 * The settings file belongs to the user, so it is rewritten only when a command-line flag changes
 * a value in it. The state file belongs to skiff. */
#include "skiff/machine/machine.h"
#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <sys/file.h>
#include <sys/param.h>
#include <sys/socket.h>
#include "common/mem.h"
#include "common/names.h"
#include "common/yaml.h"
#include "skiff/base/console.h"
#include "skiff/base/files.h"
#include "skiff/base/network.h"
#include "skiff/machine/address.h"

#define LOCK_FILE "/run/skiff.lock"

static const char *const fixed_ranges[] = {"networking.podSubnet", "networking.serviceSubnet"};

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
    return machine->state && settings_validate(machine->settings, err);
}

bool machine_load(struct machine *machine, struct error **err)
{
    if (machine_is_set_up())
        return machine_prepare(machine, NULL, NULL, err);
    error_setf(err, "this machine is not part of a cluster; run `skiff init` or `skiff join`");
    return false;
}

static char *lower_case(const char *text)
{
    char *lower = mem_strdup(text);
    for (char *c = lower; *c; c++)
        *c = (char)tolower((unsigned char)*c);
    return lower;
}

static bool identify_name(struct machine *machine, struct error **err)
{
    char host[HOST_NAME_MAX + 1] = {0};
    const char *given = settings_text(machine->settings, "nodeRegistration.name");
    if (!*given && gethostname(host, sizeof host - 1) == 0)
        given = host;
    cleanup_free char *name = lower_case(given);
    if (name_dns_subdomain(name) || name_label_value(name) || strcmp(name, "localhost") == 0) {
        error_setf(err,
                   "\"%s\" cannot be a node's name; choose one of at most 63 letters, digits, "
                   "dashes and dots with --node-name",
                   given);
        return false;
    }
    json_set_str(machine->state, "name", name);
    return true;
}

static bool identify_address(struct machine *machine, const char *api_host, struct error **err)
{
    const char *given = settings_text(machine->settings, "localAPIEndpoint.advertiseAddress");
    if (*given && !network_has_address(given)) {
        error_setf(err, "%s is not an address of this machine; `ip address` lists them", given);
        return false;
    }
    const char *pods = settings_text(machine->settings, "networking.podSubnet");
    int family = strcspn(pods, ":") < strcspn(pods, ",") ? AF_INET6 : AF_INET;
    cleanup_free char *address = *given     ? mem_strdup(given)
                                 : api_host ? network_address_towards(api_host)
                                            : network_default_address(family);
    /* Only a node has a service that may add an address at boot. */
    if (!address && (api_host || family == AF_INET6 || !machine_runs_pods(machine))) {
        error_setf(err, "cannot find this machine's address; name it with --address");
        return false;
    }
    if (address && (strncmp(address, "127.", 4) == 0 || strcmp(address, "::1") == 0)) {
        error_setf(err, "the loopback address %s cannot be a node's address", address);
        return false;
    }
    if (!address)
        console_warn("this machine has no network address, so the node gets " ISOLATED_ADDRESS
                     " on lo until it has one");
    json_set_str(machine->state, "address", address ? address : ISOLATED_ADDRESS);
    return true;
}

/* It is decided once: a larger reservation could leave no room for pods that already run. */
static void reserve_memory(struct machine *machine)
{
    enum { CONTROL_PLANE_MI = 384, WORKER_MI = 192 };
    int64_t total_mi = (int64_t)sysconf(_SC_PHYS_PAGES) * sysconf(_SC_PAGESIZE) >> 20;
    int64_t wanted_mi = machine_is_worker(machine) ? WORKER_MI : CONTROL_PLANE_MI;
    json_set_int(machine->state, "reservedMemoryMi", MIN(wanted_mi, total_mi / 4));
}

bool machine_identify(struct machine *machine, const char *api_host, struct error **err)
{
    if (!machine_name(machine) && !identify_name(machine, err))
        return false;
    if (machine_address(machine)) {
        cleanup_free char *address = address_wanted(machine, true, false);
        if (address)
            address_record(machine, address);
        return true;
    }
    if (!identify_address(machine, api_host, err))
        return false;
    address_record_interface(machine);
    reserve_memory(machine);
    return true;
}

static bool check_same(const char *what, const char *recorded, const char *wanted,
                       struct error **err)
{
    /* Of a list, only the first entry is fixed: a second IP family may come and go. */
    size_t length = strcspn(wanted, ",");
    if (!recorded || !*wanted ||
        (strcspn(recorded, ",") == length && strncasecmp(recorded, wanted, length) == 0))
        return true;
    error_setf(err, "%s is %s and cannot be changed to %s without `skiff reset`", what, recorded,
               wanted);
    return false;
}

bool machine_check_unchanged(const struct machine *machine, struct error **err)
{
    const cJSON *settings = machine->settings;
    for (size_t i = 0; i < ARRAY_LEN(fixed_ranges); i++)
        if (!check_same(fixed_ranges[i], json_str(machine->state, fixed_ranges[i]),
                        settings_text(settings, fixed_ranges[i]), err))
            return false;
    if (!check_same("the node's name", machine_name(machine),
                    settings_text(settings, "nodeRegistration.name"), err))
        return false;
    const char *fixed = settings_text(settings, "localAPIEndpoint.advertiseAddress");
    if (!machine_address(machine) || check_same("", machine_address(machine), fixed, NULL))
        return true;
    cleanup_free char *usable = address_wanted(machine, false, false);
    if (!usable)
        error_setf(err,
                   "the node's address is %s and cannot be changed to %s, which is not an address "
                   "of this machine in the same IP family",
                   machine_address(machine), fixed);
    return usable != NULL;
}

static bool save_settings(const cJSON *settings, struct error **err)
{
    cleanup_json cJSON *saved = settings_read(SETTINGS_FILE, NULL);
    if (json_equal(saved, settings))
        return true;
    cleanup_buf struct buf text = {0};
    buf_adds(&text, "# This machine's settings. `skiff settings` lists them all, and\n"
                    "# `skiff upgrade` applies changes.\n");
    if (settings->child)
        yaml_print(settings, &text);
    return file_write(SETTINGS_FILE, text.data, 0600, err);
}

void machine_record_ranges(struct machine *machine, const cJSON *settings)
{
    for (size_t i = 0; i < ARRAY_LEN(fixed_ranges); i++)
        json_set_str(machine->state, fixed_ranges[i], settings_text(settings, fixed_ranges[i]));
}

bool machine_save_state(const struct machine *machine, struct error **err)
{
    cleanup_free char *state = json_text(machine->state);
    return file_write(STATE_FILE, state, 0600, err);
}

bool machine_save(struct machine *machine, struct error **err)
{
    machine_record_ranges(machine, machine->settings);
    return save_settings(machine->settings, err) && machine_save_state(machine, err);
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
    enum { WAIT_MS = 60000 }; /* longer than the agent ever holds it */
    return lock_within(WAIT_MS, err);
}

int machine_try_lock(void)
{
    return lock_within(0, NULL);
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

char *machine_api_endpoint(const struct machine *machine)
{
    int port = API_PORT;
    const char *given = settings_text(machine->settings, "controlPlaneEndpoint");
    cleanup_free char *host = *given ? network_split_port(given, &port) : NULL;
    return network_join_port(host ? host : machine_address(machine), port);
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

bool machine_runs_store(const struct machine *machine)
{
    return machine_is_control_plane(machine) &&
           cJSON_GetArraySize(json_path(machine->settings, "etcd.external.endpoints")) == 0;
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
