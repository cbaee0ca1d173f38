/* How full a volume is, and how it does, as its driver says. */
#include "common/json/json.h"
#include "common/base/mem.h"
#include "kubelet/csi/csi.h"
#include "kubelet/csi/csi.pb-c.h"
#include "kubelet/csi/records.h"
#include "kubelet/files/volume_lock.h"

static uint64_t positive(int64_t n)
{
    return n > 0 ? (uint64_t)n : 0;
}

static void read_usage(const Csi__V1__NodeGetVolumeStatsResponse *a, struct fs_usage *out)
{
    for (size_t i = 0; i < a->n_usage; i++) {
        const Csi__V1__VolumeUsage *u = a->usage[i];
        if (u->unit == CSI__V1__VOLUME_USAGE__UNIT__BYTES) {
            out->available = positive(u->available);
            out->capacity = positive(u->total);
            out->used = positive(u->used);
        } else if (u->unit == CSI__V1__VOLUME_USAGE__UNIT__INODES) {
            out->inodes_free = positive(u->available);
            out->inodes = positive(u->total);
            out->inodes_used = positive(u->used);
        }
    }
}

static bool node_get_volume_stats(struct csi *c, struct csi_driver *d, const char *dir,
                                  const cJSON *record, struct fs_usage *out, char **abnormal,
                                  struct error **err)
{
    enum { LOCK_WAIT_MS = 1000 };
    cleanup_free char *name = csi_record_unique_name(record);
    cleanup_volume_lock struct volume_lock *lock = volume_lock_take(name, LOCK_WAIT_MS, err);
    cleanup_free char *target = csi_target_path(dir, record), *staged = csi_staging_path(c, record);
    if (!lock || !csi_record_is_in_effect(record, target))
        return false;
    Csi__V1__NodeGetVolumeStatsRequest r = CSI__V1__NODE_GET_VOLUME_STATS_REQUEST__INIT;
    r.volume_id = (char *)csi_record_handle(record);
    r.volume_path = target;
    if (d->stages && !csi_record_is_inline(record))
        r.staging_target_path = staged;
    Csi__V1__NodeGetVolumeStatsResponse *a =
        (void *)csi_call(d->client, "/csi.v1.Node/NodeGetVolumeStats", &r.base,
                         &csi__v1__node_get_volume_stats_response__descriptor, err);
    if (!a)
        return false;
    read_usage(a, out);
    const Csi__V1__VolumeCondition *condition = a->volume_condition;
    if (d->conditions && condition)
        *abnormal = mem_strdup(!condition->abnormal  ? ""
                               : *condition->message ? condition->message
                                                     : "abnormal");
    protobuf_c_message_free_unpacked(&a->base, NULL);
    return true;
}

bool csi_usage(struct csi *c, const char *dir, struct fs_usage *out, char **abnormal,
               struct error **err)
{
    *out = (struct fs_usage){0};
    *abnormal = NULL;
    cleanup_json cJSON *record = NULL;
    if (!csi_record_read(dir, NULL, &record, err) || !record)
        return false;
    struct csi_driver *d = csi_driver_get(c, csi_record_driver(record), err);
    bool ok = d && d->stats && node_get_volume_stats(c, d, dir, record, out, abnormal, err);
    csi_driver_put(c, d);
    return ok;
}
