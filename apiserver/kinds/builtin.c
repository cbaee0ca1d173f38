#include "apiserver/kinds/builtin.h"
#include "apiserver/kinds/availability.h"
#include "apiserver/kinds/dra.h"
#include "apiserver/kinds/pod_view.h"

#define REGISTER(list)                                                                             \
    extern struct resource *const kinds_##list[];                                                  \
    availability_register(kinds_##list)

/* Groups of equal priority appear in discovery in this order. */
void kinds_register(void)
{
    REGISTER(core_pod);
    REGISTER(core_config);
    REGISTER(core_endpoints);
    REGISTER(core_event);
    REGISTER(core_namespace);
    REGISTER(core_node);
    REGISTER(core_service);
    REGISTER(core_replication);
    REGISTER(core_volume);
    REGISTER(core_quota);
    REGISTER(apps);
    REGISTER(discovery);
    REGISTER(coordination);
    REGISTER(rbac);
    REGISTER(reviews);
    REGISTER(batch);
    REGISTER(autoscaling);
    REGISTER(policy);
    REGISTER(networking);
    REGISTER(storage);
    REGISTER(node);
    REGISTER(certificates);
    REGISTER(trust_bundles);
    REGISTER(pod_requests);
    REGISTER(flowcontrol);
    REGISTER(admissionregistration);
    REGISTER(storagemigration);
    REGISTER(apiextensions);
    REGISTER(apiregistration);
    REGISTER(scheduling);
    dra_choose_field_selectors();
    REGISTER(resource);
    REGISTER(device_taint_rule);
    REGISTER(core_component_status);
    pod_view_register();
}

void kinds_register_metrics(void)
{
    REGISTER(metrics);
}
