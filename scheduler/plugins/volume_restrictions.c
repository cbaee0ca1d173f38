/* VolumeRestrictions: only one pod at a time may use a claim that is ReadWriteOncePod, and
 * the pods of a node may share an inline disk only for reading. */
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "scheduler/volumes.h"

static bool is_exclusive(const struct wanted_claim *w)
{
    return json_has_str(json_path(w->claim->json, "spec.accessModes"), "ReadWriteOncePod");
}

static bool pre_filter(struct cycle *c)
{
    const struct volume_state *s = cycle_volumes(c);
    bool any = false;
    c->exclusive_users = 0;
    for (size_t i = 0; s && i < s->count; i++) {
        if (!is_exclusive(&s->items[i]))
            continue;
        any = true;
        c->exclusive_users += strmap_number(&c->cache->claim_users, s->items[i].claim->key, 0);
    }
    return any || c->pod->extras->disks;
}

static void move_pod(struct cycle *c, const struct pod_info *p, const struct node_info *n, int sign)
{
    (void)n;
    for (size_t its = 0; c->volumes && its < p->extras->claim_count; its++) {
        for (size_t i = 0; i < c->volumes->count; i++) {
            const struct wanted_claim *w = &c->volumes->items[i];
            if (same_text(w->claim->key, p->extras->claims[its].key) && is_exclusive(w))
                c->exclusive_users += sign;
        }
    }
}

static bool share_a_monitor(const cJSON *a, const cJSON *b)
{
    const cJSON *monitor;
    cJSON_ArrayForEach (monitor, json_get(a, "monitors"))
        if (cJSON_IsString(monitor) && json_has_str(json_get(b, "monitors"), monitor->valuestring))
            return true;
    return false;
}

static bool disks_conflict(const cJSON *one, const cJSON *other)
{
    static const struct {
        const char *type, *name;
        bool allows_readers, has_pool;
    } kinds[] = {{"gcePersistentDisk", "pdName", true, false},
                 {"awsElasticBlockStore", "volumeID", false, false},
                 {"iscsi", "iqn", true, false},
                 {"rbd", "image", true, true}};
    for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
        const cJSON *a = json_get(one, kinds[i].type), *b = json_get(other, kinds[i].type);
        if (!a || !b || !json_equal_at(a, b, kinds[i].name))
            continue;
        if (kinds[i].has_pool && !(json_equal_at(a, b, "pool") && share_a_monitor(a, b)))
            return false;
        return !(kinds[i].allows_readers && json_bool(a, "readOnly", false) &&
                 json_bool(b, "readOnly", false));
    }
    return false;
}

static bool has_disk_conflict(const struct pod_info *p, const struct node_info *n)
{
    const cJSON *wanted, *used;
    for (size_t i = 0; p->extras->disks && n->disk_users && i < n->pod_count; i++)
        cJSON_ArrayForEach (used, n->pods[i]->extras->disks)
            cJSON_ArrayForEach (wanted, p->extras->disks)
                if (disks_conflict(wanted, used))
                    return true;
    return false;
}

static enum verdict filter(struct cycle *c, struct node_info *n)
{
    if (has_disk_conflict(c->pod, n))
        return cycle_refuse(c, VERDICT_UNSCHEDULABLE, "node(s) had no available disk");
    if (c->exclusive_users <= 0)
        return VERDICT_FITS;
    return cycle_refuse(c, VERDICT_UNSCHEDULABLE,
                        "node(s) unavailable due to PersistentVolumeClaim with ReadWriteOncePod "
                        "access mode already in-use by another pod");
}

const struct plugin plugin_volume_restrictions = {
    .name = "VolumeRestrictions",
    .events = EVENT_POD_DELETE | EVENT_CLAIM | EVENT_NODE_ADD,
    .pre_filter = pre_filter,
    .filter = filter,
    .move_pod = move_pod,
};
