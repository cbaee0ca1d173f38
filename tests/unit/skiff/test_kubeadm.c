/* The translation of kubeadm's configuration. */
#include <string.h>
#include "common/base/mem.h"
#include "common/json/yaml.h"
#include "tools/skiff/kubeadm/translate.h"
#include "tests/unit/suite.h"

#define CLUSTER       "apiVersion: kubeadm.k8s.io/v1beta3, kind: ClusterConfiguration, "
#define INIT          "apiVersion: kubeadm.k8s.io/v1beta4, kind: InitConfiguration, "
#define JOIN          "apiVersion: kubeadm.k8s.io/v1beta4, kind: JoinConfiguration, "
#define KUBELET_FLAGS "kubeletFlags"

static const struct {
    enum kubeadm_purpose purpose;
    const char *document;
    const char *field;  /* of the plan; NULL if the document is refused */
    const char *wanted; /* a part of its JSON, or of the error */
} cases[] = {
    {KUBEADM_INIT, CLUSTER "apiServer: {extraArgs: {v: 2}}", "settings.apiServer.extraArgs",
     "[{\"name\":\"v\",\"value\":\"2\"}]"},
    {KUBEADM_JOIN,
     JOIN
     "nodeRegistration: {kubeletExtraArgs: [{name: node-ip, value: 192.0.2.1}, {name: v, value: '2'}]}",
     KUBELET_FLAGS, "\"192.0.2.1\"},{\"name\":\"v\",\"value\":\"2\"}]"},
    {KUBEADM_INIT, CLUSTER "controllerManager: {extraArgs: {controllers: '*,-ttl'}}",
     "settings.controllerManager.extraArgs", "*,-ttl,node-certificate-approver-controller"},
    {KUBEADM_JOIN, JOIN "controlPlane: {}", KUBELET_FLAGS, "control-plane:NoSchedule"},
    {KUBEADM_INIT, INIT "nodeRegistration: {taints: []}", KUBELET_FLAGS,
     "[{\"name\":\"node-labels\""},
    {KUBEADM_JOIN, JOIN "nodeRegistration: {taints: [{key: a, value: b, effect: NoExecute}]}",
     KUBELET_FLAGS, "\"a=b:NoExecute\""},
    {KUBEADM_INIT, INIT "skipPhases: [addon/kube-proxy]", "proxy", "absent"},
    {KUBEADM_INIT, INIT "skipPhases: [addon/kube-proxy]", "ignored", "absent"},
    {KUBEADM_INIT, "kind: KubeProxyConfiguration, ipvs: {scheduler: lc}", "proxy.ipvs",
     "{\"strictARP\":false,\"scheduler\":\"lc\"}"},
    {KUBEADM_INIT, "kind: KubeProxyConfiguration, mode: ipvs", "proxy.mode", "nftables"},
    {KUBEADM_INIT, "kind: KubeProxyConfiguration, mode: ipvs", "proxy.nodePortAddresses", "::/0"},
    {KUBEADM_INIT, CLUSTER "scheduler: {extraArgs: {feature-gates: A=true}}", "settings.scheduler",
     "A=true"},
    {KUBEADM_INIT, CLUSTER "apiServer: {extraArgs: {runtime-config: api/beta=true}}",
     "cluster.apiServer", "api/beta=true"},
    {KUBEADM_JOIN, CLUSTER "kubernetesVersion: v1.35.2", "settings.kubernetesVersion", "v1.35.2"},
    {KUBEADM_INIT, CLUSTER "kubernetesVersion: v1.20.0", "ignored", "kubernetesVersion"},
    {KUBEADM_INIT, CLUSTER "scheduler: {extraEnvs: [{name: A}]}", "pods.components.scheduler",
     "extraEnvs"},
    {KUBEADM_JOIN, JOIN "patches: {directory: /patches}", "pods.patches", "/patches"},
    {KUBEADM_INIT, INIT "localAPIEndpoint: {bindPort: 443}", "ignored",
     "InitConfiguration.localAPIEndpoint.bindPort: 443"},
    {KUBEADM_INIT, CLUSTER "imageRepository: a", "ignored", "has no effect in Skiff\""},
    {KUBEADM_INIT, CLUSTER "caCertificateValidityPeriod: 48h", "ignored", "is not protected"},
    {KUBEADM_INIT, CLUSTER "etcd: {local: {dataDir: /tmp/etcd}}", "settings.etcd.local.extraArgs",
     "/tmp/etcd"},
    {KUBEADM_INIT, CLUSTER "scheduler: {extraArgs: text}", "ignored", "scheduler.extraArgs"},
    {KUBEADM_INIT, "kind: KubeProxyConfiguration, mode: ipvs", "ignored", "ipvs"},
    {KUBEADM_INIT, CLUSTER "clusterName: a", "settings.failover", "kubernetes"},
    {KUBEADM_INIT, CLUSTER "failover: fast", "settings.failover", "fast"},
    {KUBEADM_INIT, CLUSTER "failover: fast", "ignored", "absent"},
    {KUBEADM_INIT, CLUSTER "failover: slow", NULL, "fast or kubernetes"},
    {KUBEADM_JOIN, CLUSTER "clusterName: a", "settings.failover", "absent"},
    {KUBEADM_INIT, CLUSTER "networking: {podSubnet: 5}", NULL, "networking.podSubnet"},
    {KUBEADM_INIT, "apiVersion: kubeadm.k8s.io/v1beta2, kind: InitConfiguration", NULL,
     "v1beta3 or v1beta4"},
};

START_TEST(a_setting_is_translated_named_or_refused)
{
    cleanup_free char *yaml = mem_printf("[{%s}]", cases[_i].document);
    cleanup_json cJSON *documents = yaml_to_json(yaml, strlen(yaml), NULL);
    ck_assert_ptr_nonnull(documents);
    cleanup_error struct error *err = NULL;
    cleanup_json cJSON *plan = kubeadm_translate(documents, cases[_i].purpose, &err);
    ck_assert_int_eq(plan != NULL, cases[_i].field != NULL);
    const cJSON *field = plan ? json_path(plan, cases[_i].field) : NULL;
    cleanup_free char *got =
        field ? json_text(field) : mem_strdup(plan ? "absent" : error_message(err));
    ck_assert_msg(strstr(got, cases[_i].wanted), "%s gives %s", yaml, got);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("kubeadm");
    TCase *all = tcase_create("all");
    tcase_set_timeout(all, 60);
    tcase_add_loop_test(all, a_setting_is_translated_named_or_refused, 0, ARRAY_LEN(cases));
    suite_add_tcase(suite, all);
    return suite_run(suite);
}
