/* Volumes that bear labels of a zone or region are for nodes of the same one.
 * https://kubernetes.io/docs/reference/labels-annotations-taints/#topologykubernetesiozone */
#include <string.h>
#include "common/json/json.h"
#include "scheduler/volumes.h"

static const struct {
    const char *label, *today; /* what nodes call it now, if that is another name */
} labels[] = {{"failure-domain.beta.kubernetes.io/zone", "topology.kubernetes.io/zone"},
              {"failure-domain.beta.kubernetes.io/region", "topology.kubernetes.io/region"},
              {"topology.kubernetes.io/zone", NULL},
              {"topology.kubernetes.io/region", NULL}};
enum { LABELS = sizeof labels / sizeof *labels };

/* Is the node's value one of those of the volume: "a", or "a__b"? A list with an empty one says
 * nothing. */
static bool is_among(const char *list, const char *value)
{
    static const char between[] = "__";
    bool found = false;
    for (const char *p = list;; p += strlen(between)) {
        const char *end = strstr(p, between);
        size_t n = end ? (size_t)(end - p) : strlen(p);
        if (!n)
            return true;
        found = found || (value && strlen(value) == n && !strncmp(p, value, n));
        p += n;
        if (!end)
            return found;
    }
}

static bool has_zones(const struct node_info *n)
{
    for (size_t i = 0; i < LABELS; i++)
        if (json_map_str(n->labels, labels[i].label))
            return true;
    return false;
}

/* kube-scheduler does not look at the labels of an ephemeral volume. */
static const cJSON *labels_of(const struct wanted_claim *w)
{
    return w->volume && !w->is_ephemeral ? json_path(w->volume->json, "metadata.labels") : NULL;
}

static bool pre_filter(struct cycle *c)
{
    const struct volume_state *s = cycle_volumes(c);
    for (size_t v = 0; s && v < s->count; v++)
        for (size_t i = 0; i < LABELS; i++)
            if (json_map_str(labels_of(&s->items[v]), labels[i].label))
                return true;
    return false;
}

static enum verdict filter(struct cycle *c, struct node_info *n)
{
    for (size_t v = 0; v < c->volumes->count; v++) {
        const cJSON *of_volume = labels_of(&c->volumes->items[v]);
        for (size_t i = 0; of_volume && i < LABELS; i++) {
            const char *wanted = json_map_str(of_volume, labels[i].label);
            if (!wanted)
                continue;
            const char *have = json_map_str(n->labels, labels[i].label);
            if (!have && labels[i].today)
                have = json_map_str(n->labels, labels[i].today);
            if (!is_among(wanted, have) && has_zones(n))
                return cycle_refuse(c, VERDICT_UNRESOLVABLE,
                                    "node(s) had no available volume zone");
        }
    }
    return VERDICT_FITS;
}

const struct plugin plugin_volume_zone = {
    .name = "VolumeZone",
    .events = EVENT_VOLUME | EVENT_CLAIM | EVENT_NODE_ADD | EVENT_NODE_LABEL,
    .pre_filter = pre_filter,
    .filter = filter,
};
