/* Reads and writes the records of CSI volumes: one in each pod's directory for a published volume,
 * and one below plugins/kubernetes.io/csi for a staged volume. Nothing else knows what is mounted,
 * so teardown and the Node's status.volumesInUse both work by listing them. */
#include "kubelet/csi/records.h"
#include <pthread.h>
#include "common/api/volumes.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/base/timefmt.h"
#include "common/json/json.h"
#include "common/tls/sha256.h"
#include "kubelet/csi/csi.h"
#include "kubelet/files/mounts.h"
#include "kubelet/files/volume_dirs.h"
#include "kubelet/spec/spec.h"

#define RECORD_FILE "%s/vol_data.json"
#define STAGE_ROOT  "%s/plugins/kubernetes.io/csi"

static const char *const state_names[] = {[CSI_NOT_CALLED] = "NotCalled",
                                          [CSI_UNCERTAIN] = "Uncertain",
                                          [CSI_REFUSED] = "Refused",
                                          [CSI_DONE] = "Done"};

static char process_name[64];

static void name_process(void)
{
    snprintf(process_name, sizeof(process_name), "%lld-%lld", (long long)time_now_micros(),
             (long long)time_monotonic_us());
}

static const char *this_process(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, name_process);
    return process_name;
}

cJSON *csi_record_new(const char *driver, const char *handle, const char *name, bool is_inline)
{
    cJSON *record = cJSON_CreateObject();
    json_set_str(record, "driverName", driver);
    json_set_str(record, "volumeHandle", handle);
    json_set_str(record, "specVolID", name);
    json_set_str(record, "volumeLifecycleMode", is_inline ? "Ephemeral" : "Persistent");
    json_set_str(record, "state", state_names[CSI_NOT_CALLED]);
    return record;
}

bool csi_record_read(const char *dir, const cJSON *expected, cJSON **record, struct error **err)
{
    cleanup_free char *path = mem_printf(RECORD_FILE, dir);
    struct error *failure = NULL;
    if (volume_file_read(path, record, &failure))
        return true;
    if (expected && error_is(failure, VOLUME_FILE_DAMAGED)) {
        *record = json_dup(expected);
        json_set_str(*record, "state", state_names[CSI_UNCERTAIN]);
    }
    error_move(*record ? NULL : err, failure);
    return *record != NULL;
}

bool csi_record_save(const char *dir, cJSON *record, enum csi_state state, struct error **err)
{
    json_set_str(record, "state", state_names[state]);
    json_set_str(record, "writtenBy", this_process());
    cleanup_free char *path = mem_printf(RECORD_FILE, dir);
    return volume_file_write(path, record, err);
}

const char *csi_record_driver(const cJSON *record)
{
    return json_str_or(record, "driverName", "");
}

const char *csi_record_handle(const cJSON *record)
{
    return json_str_or(record, "volumeHandle", "");
}

bool csi_record_is_inline(const cJSON *record)
{
    return same_text(json_str_or(record, "volumeLifecycleMode", ""), "Ephemeral");
}

/* Kubernetes' records have no state, nor have those of 1.37.0-skiff.6 and earlier. They count as
 * done and not confirmed, so the call is repeated before anything new relies on it. */
enum csi_state csi_record_state(const cJSON *record)
{
    const char *name = json_str_or(record, "state", state_names[CSI_DONE]);
    for (size_t i = 0; i < ARRAY_LEN(state_names); i++)
        if (same_text(name, state_names[i]))
            return (enum csi_state)i;
    return CSI_UNCERTAIN;
}

bool csi_record_is_confirmed(const cJSON *record)
{
    return csi_record_state(record) == CSI_DONE &&
           same_text(json_str_or(record, "writtenBy", ""), this_process());
}

void csi_record_note_mount(cJSON *record, const char *path)
{
    json_set_str(record, "mounted", mounted_at(path) ? "true" : "false");
}

bool csi_record_is_in_effect(const cJSON *record, const char *path)
{
    if (same_text(json_str_or(record, "mounted", "true"), "false"))
        return csi_record_is_confirmed(record);
    return record && csi_record_state(record) == CSI_DONE && mounted_at(path);
}

char *csi_record_unique_name(const cJSON *record)
{
    return volume_unique_name(csi_record_driver(record), csi_record_handle(record));
}

char *csi_stage_dir(const struct csi *c, const cJSON *record)
{
    cleanup_free char *hash = sha256_hex(csi_record_handle(record));
    return mem_printf(STAGE_ROOT "/%s/%s", csi_config(c)->root_dir, csi_record_driver(record),
                      hash);
}

void csi_record_place_device(const struct csi *c, cJSON *record, const char *pod_uid)
{
    const char *root = csi_config(c)->root_dir, *name = json_str_or(record, "specVolID", "");
    cleanup_free char *staging = mem_printf(STAGE_ROOT "/volumeDevices/staging/%s", root, name);
    cleanup_free char *target = csi_device_path(root, name, pod_uid);
    json_set_bool(record, VOLUME_BLOCK, true);
    json_set_str(record, CSI_RECORD_STAGING_PATH, staging);
    json_set_str(record, "targetPath", target);
}

char *csi_device_path(const char *root_dir, const char *volume_name, const char *pod_uid)
{
    return mem_printf(STAGE_ROOT "/volumeDevices/publish/%s/%s", root_dir, volume_name, pod_uid);
}

/* Earlier releases recorded no paths, and published a device in the pod's directory. */
char *csi_target_path(const char *dir, const cJSON *record)
{
    if (json_str(record, "targetPath"))
        return mem_strdup(json_str(record, "targetPath"));
    return mem_printf("%s/%s", dir, json_bool(record, VOLUME_BLOCK, false) ? "device" : "mount");
}

/* A volume stays where it was staged, also by an earlier release, until it is unstaged. */
char *csi_staging_path(const struct csi *c, const cJSON *record)
{
    cleanup_free char *dir = csi_stage_dir(c, record);
    cleanup_json cJSON *staged = NULL;
    csi_record_read(dir, NULL, &staged, NULL);
    const char *path = json_str(staged ? staged : record, CSI_RECORD_STAGING_PATH);
    return path ? mem_strdup(path) : mem_printf("%s/globalmount", dir);
}

/* --- all records --- */

static cJSON *read_records(const cJSON *dirs, bool skips_damaged, struct error **err)
{
    cJSON *records = cJSON_CreateObject(), *record;
    const cJSON *dir;
    cJSON_ArrayForEach (dir, dirs) {
        struct error *failure = NULL;
        if (!csi_record_read(dir->valuestring, NULL, &record, &failure) &&
            !(skips_damaged && error_is(failure, VOLUME_FILE_DAMAGED))) {
            error_move(err, failure);
            cJSON_Delete(records);
            return NULL;
        }
        error_free(failure);
        if (record)
            cJSON_AddItemToObject(records, dir->valuestring, record);
    }
    return records;
}

cJSON *csi_pod_records(const struct csi *c, struct error **err)
{
    cleanup_json cJSON *dirs = cJSON_CreateArray();
    return volume_dirs_of_pods(csi_config(c)->root_dir, CSI_PLUGIN, dirs, err)
               ? read_records(dirs, false, err)
               : NULL;
}

cJSON *csi_stage_records(const struct csi *c, struct error **err)
{
    cleanup_json cJSON *dirs = cJSON_CreateArray();
    cleanup_free char *root = mem_printf(STAGE_ROOT, csi_config(c)->root_dir);
    return volume_dirs_list_nested(root, "", dirs, err) ? read_records(dirs, true, err) : NULL;
}

bool csi_records_match(const cJSON *a, const cJSON *b)
{
    return same_text(csi_record_handle(a), csi_record_handle(b)) &&
           same_text(csi_record_driver(a), csi_record_driver(b));
}

bool csi_records_contain(const cJSON *records, const cJSON *record)
{
    const cJSON *other;
    cJSON_ArrayForEach (other, records)
        if (csi_records_match(other, record))
            return true;
    return false;
}

/* True unless the CSIDriver is known to say otherwise. Each mount renews the cached copy. */
static bool needs_attachment(struct csi *c, const cJSON *record)
{
    cleanup_object struct kube_object *about = NULL;
    csi_about_driver(c, csi_record_driver(record), INT64_MAX, &about, NULL);
    return !about || json_bool(about->json, "spec.attachRequired", true);
}

static void add_names(struct csi *c, const cJSON *records, cJSON *names)
{
    const cJSON *record;
    cJSON_ArrayForEach (record, records) {
        cleanup_free char *name = csi_record_unique_name(record);
        if (!csi_record_is_inline(record) && !json_has_str(names, name) &&
            needs_attachment(c, record))
            json_append_str(names, name);
    }
}

/* A staged volume's record outlives those of its pods, so the pods' are read first. */
bool csi_volumes_in_use(struct csi *c, cJSON *names, struct error **err)
{
    cleanup_json cJSON *published = csi_pod_records(c, err);
    cleanup_json cJSON *staged = published ? csi_stage_records(c, err) : NULL;
    add_names(c, published, names);
    add_names(c, staged, names);
    return staged != NULL;
}
