/* Volumes that bear labels of a zone or region are for nodes of the same one.
 * https://kubernetes.io/docs/reference/labels-annotations-taints/#topologykubernetesiozone */
#include <string.h>
#include "common/json.h"
#include "scheduler/framework.h"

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

static enum verdict filter(struct cycle *c, const struct node_info *n)
{
    const cJSON *volume;
    for (size_t v = 0; (volume = cycle_bound_volume(c, v)); v++) {
        const cJSON *of_volume = json_path(volume, "metadata.labels");
        for (size_t i = 0; of_volume && i < LABELS; i++) {
            const char *wanted = json_map_str(of_volume, labels[i].label),
                       *have = json_map_str(n->labels, labels[i].label);
            if (!have && labels[i].today)
                have = json_map_str(n->labels, labels[i].today);
            if (!wanted || is_among(wanted, have) || !has_zones(n))
                continue;
            reasons_add(c->reasons, "node(s) had no available volume zone");
            return VERDICT_UNRESOLVABLE;
        }
    }
    return VERDICT_FITS;
}

const struct plugin plugin_volume_zone = {.name = "VolumeZone",
                                          .events =
                                              EVENT_VOLUME | EVENT_NODE_ADD | EVENT_NODE_LABEL,
                                          .filter = filter};
