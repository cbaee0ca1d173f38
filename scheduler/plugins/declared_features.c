/* NodeDeclaredFeatures: a pod goes only to a node that declares the features that it uses. */
#include "scheduler/framework.h"

static bool pre_filter_features(struct cycle *c)
{
    return c->template->needed_features;
}

static enum verdict filter_features(struct cycle *c, struct node_info *n)
{
    if (c->template->needed_features & ~n->declared_features)
        return cycle_refuse(c, VERDICT_UNRESOLVABLE,
                            "node(s) didn't match Pod's required features");
    return VERDICT_FITS;
}

const struct plugin plugin_declared_features = {
    .name = "NodeDeclaredFeatures",
    .events = EVENT_NODE_ADD | EVENT_NODE_FEATURES,
    .pre_filter = pre_filter_features,
    .filter = filter_features,
};
