/* Advice with the commands that this kind of cluster has. */
#include "flow/diagnosis/examine.h"
#include "flow/client/patterns.h"
#include "flow/path/sockets.h"

enum hosts { UNSEEN, SANDBOX, KIND, MACHINES, OTHER_KUBERNETES };

static enum hosts kind_of_hosts(struct inquiry *inquiry)
{
    if (!cluster_is_skiff(&inquiry->reader))
        return OTHER_KUBERNETES;
    const cJSON *node = first_at(inquiry_read(inquiry, "/api/v1/nodes?limit=1"), "items");
    const char *address = json_str_or(first_at(node, "status.addresses"), "address", "");
    if (text_after(json_str_or(node, "spec.providerID", ""), "kind://"))
        return KIND;
    if (text_after(address, "10.89.0.") && pattern_occurs(name_of(node), "^(worker|cp)-\\d+$"))
        return SANDBOX;
    return node ? MACHINES : UNSEEN;
}

void advise_on_host(struct inquiry *inquiry, cJSON *finding, const char *host,
                    const char *component)
{
    const char *place = host ? host : "a control plane machine", *name = host ? host : "HOST";
    switch (kind_of_hosts(inquiry)) {
    case SANDBOX:
        name = host ? host : "cp-1";
        advise(
            finding,
            "Run `skiff status`. `skiff host-start %s` starts a host that is off, and `skiff host %s sv up %s` a stopped service.",
            name, name, component);
        break;
    case KIND:
        advise(
            finding,
            "Check that the node's container runs (`docker ps -a`), then run `docker exec %s skiff status`.",
            name);
        break;
    case MACHINES:
        advise(
            finding,
            "Check that %s is on. There, run `skiff status` as root, start the service skiff-%s, and read its log.",
            place, component);
        break;
    case OTHER_KUBERNETES:
        advise(finding, "Check that %s is on and that its %s runs (%s).", place, component,
               same_text(component, "kubelet") ? "with systemd: `journalctl -u kubelet`"
                                               : "`kubectl -n kube-system get pods`");
        break;
    case UNSEEN:
        advise(finding, "Ask an administrator to check the %s on %s.", component, place);
    }
}

const char *advice_for_own_images(struct inquiry *inquiry)
{
    enum hosts hosts = kind_of_hosts(inquiry);
    return hosts == SANDBOX ? " `skiff image` puts an image of your own on the nodes."
           : hosts == KIND  ? " `kind load docker-image` puts an image of your own on the nodes."
                            : "";
}

const char *if_skiff(struct inquiry *inquiry, const char *advice)
{
    return cluster_is_skiff(&inquiry->reader) ? advice : "";
}
