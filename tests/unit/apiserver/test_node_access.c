/* What a kubelet may read (the Node authorizer) and write (NodeRestriction). */
#include "apiserver/admission/builtin.h"
#include "common/api/volumes.h"
#include "common/base/text.h"
#include "tests/unit/apiserver/access.h"
#include "tests/unit/apiserver/objects.h"
#include "tests/unit/suite.h"

#define ON_N1 "{'spec':{'nodeName':'n1'}}"
#define ON_N2 "{'spec':{'nodeName':'n2'}}"
#define READS "get,list,watch"

/* A pod of the node, and one object of each kind that belongs to it. All have the node's name. */
static void store_objects_of(const char *node)
{
    cleanup_free char *on_node = mem_printf("{'spec':{'nodeName':'%s'}}", node);
    cleanup_free char *pod = mem_printf(
        "{'spec':{'nodeName':'%1$s','serviceAccountName':'%1$s',"
        "'resourceClaims':[{'name':'r','resourceClaimName':'%1$s'}],'volumes':["
        "{'name':'s','secret':{'secretName':'%1$s'}},{'name':'m','configMap':{'name':'%1$s'}},"
        "{'name':'c','persistentVolumeClaim':{'claimName':'%1$s'}}]}}",
        node);
    cleanup_free char *volume =
        mem_printf("{'spec':{'claimRef':{'namespace':'x','name':'%s'}}}", node);
    store("", "pods", "x", node, pod);
    store("", "persistentvolumes", "", node, volume);
    store("storage.k8s.io", "volumeattachments", "", node, on_node);
    store("resource.k8s.io", "resourceslices", "", node, on_node);
    store("certificates.k8s.io", "podcertificaterequests", "x", node, on_node);
}

/* What n1 may do with any object, with its own, and with those that it selects by their node. */
static const struct right {
    const char *resource, *subresource, *any, *own, *selected;
} rights[] = {
    {"nodes", "", "create", READS ",update,patch", ""},
    {"nodes", "status", "", "update,patch", ""},
    {"pods", "", "create,delete", READS, "list,watch"},
    {"pods", "status", "update,patch", "", ""},
    {"pods", "eviction", "create", "", ""},
    {"services", "", READS, "", ""},
    {"endpoints", "", "get", "", ""},
    {"events", "", "create,update,patch", "", ""},
    {"leases", "", "create", "get,update,patch,delete", ""},
    {"configmaps", "", "", READS, ""},
    {"secrets", "", "", READS, ""},
    {"persistentvolumeclaims", "", "", "get", ""},
    {"persistentvolumeclaims", "status", "", "update,patch", ""},
    {"persistentvolumes", "", "", "get", ""},
    {"serviceaccounts", "", "", "get", ""},
    {"serviceaccounts", "token", "", "create", ""},
    {"runtimeclasses", "", READS, "", ""},
    {"csidrivers", "", READS, "", ""},
    {"volumeattachments", "", "", "get", ""},
    {"csinodes", "", "create", "get,update,patch,delete", ""},
    {"resourceclaims", "", "", "get", ""},
    {"resourceslices", "", "create", "get,update,patch,delete", "list,watch,deletecollection"},
    {"certificatesigningrequests", "", "create," READS, "", ""},
    {"clustertrustbundles", "", READS, "", ""},
    {"podcertificaterequests", "", "create", "get", "list,watch"},
    {"tokenreviews", "", "create", "", ""},
    {"subjectaccessreviews", "", "create", "", ""},
    {"localsubjectaccessreviews", "", "create", "", ""},
};

static struct right right_to(const char *resource, const char *subresource)
{
    for (size_t i = 0; i < ARRAY_LEN(rights); i++)
        if (same_text(rights[i].resource, resource) &&
            same_text(rights[i].subresource, subresource))
            return rights[i];
    return (struct right){resource, subresource, "", "", ""};
}

static void assert_decision(struct auth_attributes a, const char *name, const char *selector,
                            bool wanted)
{
    cleanup_buf struct buf reason = {0};
    a.name = name;
    a.field_selector = selector;
    if (node_authorize(&a, true, &reason, NULL) != wanted)
        ck_abort_msg("%s %s/%s/%s \"%s/%s\" with the selector \"%s\" must be %s", a.verb, a.group,
                     a.resource, a.subresource, a.ns, name, selector,
                     wanted ? "allowed" : "refused");
}

static void assert_rights(struct auth_attributes a)
{
    bool is_namesake = one_of(a.group, "metrics.k8s.io,networking.skiff.dev"); /* of pods, nodes */
    struct right right = right_to(is_namesake ? "" : a.resource, a.subresource);
    bool any = one_of(a.verb, right.any);
    assert_decision(a, "n1", "", any || one_of(a.verb, right.own));
    assert_decision(a, "n2", "", any);
    assert_decision(a, "absent", "", any);
    assert_decision(a, "", "", any);
    assert_decision(a, "", "spec.nodeName=n1", any || one_of(a.verb, right.selected));
    assert_decision(a, "", "spec.nodeName=n2,metadata.name=n1", any);
    a.group = "example.com";
    assert_decision(a, "n1", "", false);
}

START_TEST(a_node_has_these_rights_and_no_others)
{
    static const char *const verbs[] = {"get",    "list",  "watch",  "create",
                                        "update", "patch", "delete", "deletecollection"};
    static const char *const subresources[] = {"",     "status", "eviction", "token",
                                               "exec", "proxy",  "binding",  "approval"};
    store_objects_of("n1");
    store_objects_of("n2");
    node_graph_start(storage);
    cleanup_user struct api_user node = user_of(NODE_N1);
    const struct resource_list *all = resource_builtin();
    for (size_t i = 0; i < all->count; i++) {
        const struct resource *r = all->items[i];
        const char *ns = !r->namespaced                   ? ""
                         : same_text(r->plural, "leases") ? "kube-node-lease"
                                                          : "x";
        for (size_t v = 0; v < ARRAY_LEN(verbs); v++) {
            for (size_t s = 0; s < ARRAY_LEN(subresources); s++) {
                struct auth_attributes a = question(&node, verbs[v], r->group, r->plural, ns, "");
                a.subresource = subresources[s];
                assert_rights(a);
            }
        }
    }
    assert_decision(question(&node, "get", "", "secrets", "y", ""), "n1", "", false);
    assert_decision(question(&node, "get", "", "pods", "y", ""), "n1", "", false);
    assert_decision(question(&node, "create", "coordination.k8s.io", "leases", "x", ""), "", "",
                    false);
}
END_TEST

#define CLAIMED_BY(ns, name) "'claimRef':{'namespace':'" ns "','name':'" name "'}"
#define USED_BY_N1(source)   "{'spec':{" CLAIMED_BY("x", "c") "," source "}}"
#define SECRET_IN(ns)        "{'name':'s','namespace':'" ns "'}"
#define LOCAL(provisioner, source)                                                                 \
    "{'metadata':{'annotations':{'" VOLUME_PROVISIONED_BY "':'" provisioner "'}},"                 \
    "'spec':{" source "}}"
#define PINNED_TO(node)                                                                            \
    "'nodeAffinity':{'required':{'nodeSelectorTerms':[{'matchExpressions':["                       \
    "{'key':'kubernetes.io/hostname','operator':'In','values':['" node "']}]}]}}"

START_TEST(a_node_reads_its_volumes_and_their_secrets)
{
    static const struct {
        const char *volume;
        bool reads_volume, reads_secret; /* x/s */
    } rows[] = {
        {USED_BY_N1("'csi':{'nodeStageSecretRef':" SECRET_IN("x") "}"), true, true},
        {USED_BY_N1("'csi':{'nodePublishSecretRef':" SECRET_IN("x") "}"), true, true},
        {USED_BY_N1("'csi':{'nodeExpandSecretRef':" SECRET_IN("x") "}"), true, true},
        {USED_BY_N1("'csi':{'controllerPublishSecretRef':" SECRET_IN("x") "}"), true, false},
        {USED_BY_N1("'csi':{'nodeStageSecretRef':" SECRET_IN("y") "}"), true, false},
        {USED_BY_N1("'iscsi':{'secretRef':{'name':'s'}}"), true, true},
        {USED_BY_N1("'iscsi':{'secretRef':{'name':'s2'}}"), true, false},
        {USED_BY_N1("'azureFile':{'secretName':'s'}"), true, true},
        {USED_BY_N1("'azureFile':{'secretName':'s','secretNamespace':'y'}"), true, false},
        {"{'spec':{" CLAIMED_BY("x", "d") ",'iscsi':{'secretRef':{'name':'s'}}}}", false, false},
        {"{'spec':{" CLAIMED_BY("y", "c") "}}", false, false},
        {"{'spec':{" CLAIMED_BY("x", "p-scratch") "}}", true, false},
        {LOCAL(LOCAL_PROVISIONER, "'local':{'path':'/v'}," PINNED_TO("n1")), true, false},
        {LOCAL(LOCAL_PROVISIONER, "'local':{'path':'/v'}," PINNED_TO("n2")), false, false},
        {LOCAL(LOCAL_PROVISIONER, "'local':{'path':'/v'}"), false, false},
        {LOCAL(LOCAL_PROVISIONER, PINNED_TO("n1")), false, false},
        {LOCAL("example.com/other", "'local':{'path':'/v'}," PINNED_TO("n1")), false, false},
    };
    store("", "pods", "x", "p",
          "{'spec':{'nodeName':'n1','volumes':[{'name':'scratch','ephemeral':{}},"
          "{'name':'v','persistentVolumeClaim':{'claimName':'c'}}]}}");
    node_graph_start(storage);
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        store("", "persistentvolumes", "", "v", rows[i].volume);
        ck_assert_msg(node_graph_has("n1", "persistentvolumes", "", "v") == rows[i].reads_volume &&
                          node_graph_has("n1", "secrets", "x", "s") == rows[i].reads_secret,
                      "row %zu", i);
        ck_assert(!node_graph_has("n3", "secrets", "x", "s"));
        ck_assert(!node_graph_has("n1", "configmaps", "x", "s"));
        ck_assert(!node_graph_has("n1", "secrets", "x", "c")); /* the name of its claim */
    }
}
END_TEST

START_TEST(a_mirror_pod_gives_its_node_no_rights)
{
    static const char *const resources[] = {"secrets", "configmaps", "persistentvolumeclaims",
                                            "serviceaccounts", "resourceclaims"};
    store_objects_of("n1");
    cleanup_stored struct stored *plain =
        storage_get(storage, resource_find("", "v1", "pods"), "x", "n1", NULL);
    cleanup_json cJSON *pod = json_parse(plain->json, plain->len, NULL);
    json_map_set_str(json_ensure_object(pod, "metadata.annotations"), "kubernetes.io/config.mirror",
                     "1");
    cleanup_free char *mirror = json_text(pod);
    node_graph_start(storage);
    for (size_t i = 0; i < ARRAY_LEN(resources); i++)
        ck_assert(node_graph_has("n1", resources[i], "x", "n1"));
    store("", "pods", "x", "n1", mirror);
    for (size_t i = 0; i < ARRAY_LEN(resources); i++)
        ck_assert_msg(!node_graph_has("n1", resources[i], "x", "n1"), "%s", resources[i]);
    ck_assert(!node_graph_has("n1", "persistentvolumes", "", "n1"));
    ck_assert(node_graph_has("n1", "pods", "x", "n1"));
}
END_TEST

/* --- NodeRestriction --- */

/* Both objects are patches to a base: without `old` it is a creation, without `object` a
 * deletion. */
struct attempt {
    const char *old, *object, *refusal;
};

static void assert_writes(const char *group, const char *plural, const char *subresource,
                          const char *base, const struct attempt *rows, size_t count)
{
    cleanup_user struct api_user node = user_of(NODE_N1), jane = user_of("{'username':'jane'}");
    const struct resource *r = resource_find(group, "v1", plural);
    r = r ? r : resource_find(group, "v1beta1", plural);
    for (size_t i = 0; i < count; i++) {
        cleanup_json cJSON *old = patched_json(base, rows[i].old);
        cleanup_json cJSON *object = patched_json(base, rows[i].object);
        struct admission_request a = {.operation = !old      ? ADMISSION_CREATE
                                                   : !object ? ADMISSION_DELETE
                                                             : ADMISSION_UPDATE,
                                      .r = r,
                                      .ns = r->namespaced ? "x" : "",
                                      .name = json_str_or(old ? old : object, "metadata.name", ""),
                                      .sub = subresource,
                                      .object = object,
                                      .old = old,
                                      .user = &node,
                                      .storage = storage};
        struct error *err = NULL;
        bool ok = node_restriction_mutate(&a, &err);
        assert_outcome(i, ok, err, rows[i].refusal);
        a.user = &jane;
        ck_assert(node_restriction_mutate(&a, NULL));
    }
}

#define ASSERT_WRITES(group, plural, subresource, base, ...)                                       \
    do {                                                                                           \
        static const struct attempt rows[] = {__VA_ARGS__};                                        \
        assert_writes(group, plural, subresource, base, rows, ARRAY_LEN(rows));                    \
    } while (0)

#define OWNER(version, kind, name, more)                                                           \
    "{'apiVersion':'" version "','kind':'" kind "','name':'" name "'" more "}"
#define CONTROLS       ",'uid':'uid-n1','controller':true"
#define OWN_NODE       OWNER("v1", "Node", "n1", CONTROLS)
#define OWNERS(owners) "{'metadata':{'ownerReferences':[" owners "]}}"
#define MIRROR_POD                                                                                 \
    "{'metadata':{'name':'p','annotations':{'kubernetes.io/config.mirror':'1'},"                   \
    "'ownerReferences':[" OWN_NODE "]},'spec':{'nodeName':'n1'}}"

START_TEST(a_node_writes_only_its_own_pods)
{
    ASSERT_WRITES("", "pods", "", MIRROR_POD, {NULL, "{}", "nodes \"n1\" not found"});
    store("", "nodes", "", "n1", "{}");
    ASSERT_WRITES(
        "", "pods", "", MIRROR_POD, {NULL, "{}", NULL},
        {NULL, "{'metadata':{'annotations':null}}", "can only create mirror pods"},
        {NULL, ON_N2, "can only create pods with spec.nodeName set to itself"},
        {NULL, OWNERS(""), "with an owner reference"},
        {NULL, OWNERS(OWN_NODE "," OWN_NODE), "a single owner reference"},
        {NULL, OWNERS(OWNER("v2", "Node", "n1", CONTROLS)), "with an owner reference"},
        {NULL, OWNERS(OWNER("v1", "Pod", "n1", CONTROLS)), "with an owner reference"},
        {NULL, OWNERS(OWNER("v1", "Node", "n2", CONTROLS)), "with an owner reference"},
        {NULL, OWNERS(OWNER("v1", "Node", "n1", ",'uid':'uid-n1'")), "a controller owner"},
        {NULL, OWNERS(OWNER("v1", "Node", "n1", ",'uid':'u','controller':true")), "UID mismatch"},
        {NULL, OWNERS(OWNER("v1", "Node", "n1", CONTROLS ",'blockOwnerDeletion':true")),
         "must not set blockOwnerDeletion"},
        {NULL, "{'spec':{'serviceAccountName':'a'}}", "reference serviceaccounts"},
        {NULL, "{'spec':{'imagePullSecrets':[{'name':'s'}]}}", "reference secrets"},
        {"{}", "{}", "unexpected operation"}, {"{}", NULL, NULL},
        {ON_N2, NULL, "can only delete pods"});
    ASSERT_WRITES(
        "", "pods", "status", MIRROR_POD, {"{}", "{'status':{'phase':'Failed'}}", NULL},
        {ON_N2, "{}", "can only update pod status"}, {"{}", "{'metadata':{'labels':{}}}", NULL},
        {"{'metadata':{'labels':{}}}", "{}", NULL},
        {"{}", "{'metadata':{'labels':{'a':'b'}}}", "cannot update labels"},
        {"{'metadata':{'labels':{'a':'b'}}}", "{}", "cannot update labels"},
        {"{'metadata':{'labels':{'a':'b'}}}", "{'metadata':{'labels':{'a':'c'}}}", "labels"},
        {"{'metadata':{'labels':{'a':'b'}}}", "{'metadata':{'labels':{'a':'b'}}}", NULL},
        {"{}", "{'status':{'resourceClaimStatuses':[{'name':'a'}]}}", "resource claim statuses"},
        {"{}", "{'status':{'extendedResourceClaimStatus':{'resourceClaimName':'a'}}}", "extended"});
    ASSERT_WRITES("", "pods", "binding", MIRROR_POD, {NULL, "{}", "unexpected pod subresource"});
    store("", "pods", "x", "here", ON_N1);
    store("", "pods", "x", "there", ON_N2);
    ASSERT_WRITES("", "pods", "eviction", "{}", {NULL, "{'metadata':{'name':'here'}}", NULL},
                  {NULL, "{'metadata':{'name':'there'}}", "can only evict pods"},
                  {NULL, "{'metadata':{'name':'absent'}}", "not found"});
}
END_TEST

#define VOLUME(source)    "{'spec':{'volumes':[{'name':'v'," source "}]}}"
#define PROJECTED(source) VOLUME("'projected':{'sources':[{" source "}]}")

START_TEST(a_mirror_pod_refers_to_no_object)
{
    store("", "nodes", "", "n1", "{}");
    ASSERT_WRITES(
        "", "pods", "", MIRROR_POD, {NULL, VOLUME("'hostPath':{'path':'/a'}"), NULL},
        {NULL, VOLUME("'iscsi':{}"), NULL}, {NULL, PROJECTED("'downwardAPI':{}"), NULL},
        {NULL, VOLUME("'csi':{'driver':'a'}"), "reference csidrivers"},
        {NULL, VOLUME("'glusterfs':{'endpoints':'a'}"), "reference endpoints"},
        {NULL, VOLUME("'azureFile':{'secretName':'a'}"), "reference secrets"},
        {NULL, VOLUME("'iscsi':{'secretRef':{'name':'a'}}"), "reference secrets"},
        {NULL, VOLUME("'configMap':{'name':'a'}"), "reference configmaps"},
        {NULL, VOLUME("'persistentVolumeClaim':{'claimName':'a'}"), "persistentvolumeclaims"},
        {NULL, VOLUME("'ephemeral':{}"), "reference persistentvolumeclaims"},
        {NULL, PROJECTED("'serviceAccountToken':{}"), "reference serviceaccounts"},
        {NULL, PROJECTED("'clusterTrustBundle':{}"), "reference clustertrustbundles"},
        {NULL, PROJECTED("'podCertificate':{}"), "reference podcertificates"},
        {NULL, "{'spec':{'resourceClaims':[{'name':'a'}]}}", "reference resourceclaims"});
}
END_TEST

#define NAMED_N1          "{'metadata':{'name':'n1'}}"
#define NAMED_N2          "{'metadata':{'name':'n2'}}"
#define LABEL(key, value) "{'metadata':{'labels':{'" key "':'" value "'}}}"
#define ROLE_LABEL(value) LABEL("node-role.kubernetes.io/a", value)
#define TAINTED           "{'spec':{'taints':[{'key':'k','effect':'NoSchedule'}]}}"
#define SOURCED           "{'spec':{'configSource':{'configMap':{'name':'m'}}}}"

START_TEST(a_node_changes_only_harmless_parts_of_its_own_objects)
{
    ASSERT_WRITES(
        "", "nodes", "", NAMED_N1, {NULL, "{}", NULL}, {"{}", NULL, NULL},
        {NULL, NAMED_N2, "modify node"}, {NAMED_N2, NULL, "modify node"}, {NULL, TAINTED, NULL},
        {TAINTED, TAINTED, NULL}, {TAINTED, "{}", "modify taints"},
        {"{}", TAINTED, "modify taints"}, {NULL, OWNERS(OWN_NODE), NULL},
        {"{}", OWNERS(OWN_NODE), "modify ownerReferences"}, {NULL, SOURCED, "configSource"},
        {SOURCED, SOURCED, NULL}, {SOURCED, "{}", NULL},
        {NULL, ROLE_LABEL("1"), "following labels: node-role.kubernetes.io/a"},
        {ROLE_LABEL("1"), ROLE_LABEL("1"), NULL}, {ROLE_LABEL("1"), ROLE_LABEL("2"), "labels"},
        {ROLE_LABEL("1"), "{}", "modify labels"}, {"{}", LABEL("k8s.io/a", "1"), "modify labels"},
        {"{}", LABEL("node-restriction.kubernetes.io/a", "1"), "modify labels"},
        {"{}", LABEL("node.kubernetes.io/a", "1"), NULL},
        {"{}", LABEL("kubelet.kubernetes.io/a", "1"), NULL},
        {"{}", LABEL("kubernetes.io/hostname", "1"), NULL},
        {"{}", LABEL("example.com/a", "1"), NULL});
    ASSERT_WRITES("", "nodes", "status", NAMED_N1, {"{}", ROLE_LABEL("1"), "modify labels"});
    ASSERT_WRITES("coordination.k8s.io", "leases", "", NAMED_N1, {NULL, "{}", NULL},
                  {"{}", NULL, NULL}, {NULL, NAMED_N2, "node lease with the same name"},
                  {NAMED_N2, NULL, "node lease with the same name"});
    ASSERT_WRITES("storage.k8s.io", "csinodes", "", NAMED_N1, {NULL, "{}", NULL},
                  {NULL, NAMED_N2, "CSINode with the same name"});
    ASSERT_WRITES("resource.k8s.io", "resourceslices", "", ON_N1, {NULL, "{}", NULL},
                  {"{}", "{}", NULL}, {"{}", NULL, NULL}, {NULL, ON_N2, "can only create"},
                  {ON_N2, NULL, "can only delete"});
    ASSERT_WRITES("", "persistentvolumeclaims", "", NAMED_N1, {"{}", "{}", "only update PVC"});
    ASSERT_WRITES("", "persistentvolumeclaims", "status", NAMED_N1,
                  {"{}",
                   "{'metadata':{'resourceVersion':'2'},'status':{'capacity':{'storage':'1'},"
                   "'conditions':[],'allocatedResources':{},'allocatedResourceStatuses':{}}}",
                   NULL},
                  {"{}", "{'status':{'phase':'Lost'}}", "not allowed to update fields"},
                  {"{}", LABEL("a", "b"), "not allowed to update fields"});
    ASSERT_WRITES("certificates.k8s.io", "certificatesigningrequests", "",
                  "{'spec':{'signerName':'kubernetes.io/kubelet-serving','request':'AAAA'}}",
                  {NULL, "{}", "unable to parse csr"}, {"{}", "{}", NULL},
                  {NULL, "{'spec':{'signerName':'kubernetes.io/kube-apiserver-client-kubelet'}}",
                   "unable to parse csr"},
                  {NULL, "{'spec':{'signerName':'example.com/a'}}", NULL});
}
END_TEST

#define BOUND(members)  "{'spec':{'boundObjectRef':{" members "}}}"
#define AUDIENCES(list) "{'spec':{'audiences':[" list "]}}"
#define POD_NAMED(name) "'name':'" name "','uid':'uid-" name "'"

START_TEST(a_node_gets_only_the_tokens_that_its_pods_need)
{
    store("", "pods", "x", "there", ON_N2);
    store("", "pods", "x", "plain", ON_N1);
    store("", "pods", "x", "broken",
          "{'spec':{'nodeName':'n1','volumes':[{'name':'a','csi':{'driver':'absent'}}]}}");
    store("", "pods", "x", "p",
          "{'spec':{'nodeName':'n1','volumes':[{'name':'a','projected':{'sources':["
          "{'serviceAccountToken':{}},{'serviceAccountToken':{'audience':'projected'}}]}},"
          "{'name':'b','csi':{'driver':'inline'}},{'name':'c','ephemeral':{}},"
          "{'name':'d','persistentVolumeClaim':{'claimName':'claimed'}}]}}");
    static const char *const drivers[] = {"inline", "p-c", "claimed", "unused"};
    for (size_t i = 0; i < ARRAY_LEN(drivers); i++) {
        cleanup_free char *claim = mem_printf("{'spec':{'volumeName':'%s'}}", drivers[i]);
        cleanup_free char *volume = mem_printf("{'spec':{'csi':{'driver':'%s'}}}", drivers[i]);
        cleanup_free char *driver =
            mem_printf("{'spec':{'tokenRequests':[{'audience':'%s'}]}}", drivers[i]);
        store("", "persistentvolumeclaims", "x", drivers[i], claim);
        store("", "persistentvolumes", "", drivers[i], volume);
        store("storage.k8s.io", "csidrivers", "", drivers[i], driver);
    }
    grant("system:node:n1", "x",
          ALLOW_NAMED("'request-serviceaccounts-token-audience'", "''", "'granted'", "'a'"));
    ASSERT_WRITES(
        "", "serviceaccounts", "token",
        "{'metadata':{'name':'a'},"
        "'spec':{'boundObjectRef':{'apiVersion':'v1','kind':'Pod'," POD_NAMED("p") "}}}",
        {NULL, "{}", NULL}, {NULL, BOUND("'kind':'Secret'"), "not bound to a pod"},
        {NULL, BOUND("'apiVersion':'v2'"), "not bound to a pod"},
        {NULL, BOUND("'name':''"), "not bound to a pod"},
        {NULL, BOUND("'uid':''"), "without a uid"},
        {NULL, BOUND("'uid':'earlier'"), "does not match"},
        {NULL, BOUND(POD_NAMED("absent")), "not found"},
        {NULL, BOUND(POD_NAMED("there")), "on a different node"},
        {NULL, BOUND(POD_NAMED("plain")), "not found in pod spec"},
        {NULL, BOUND(POD_NAMED("broken")), "error validating audience"},
        {NULL, AUDIENCES("'projected'"), NULL}, {NULL, AUDIENCES("'inline'"), NULL},
        {NULL, AUDIENCES("'p-c'"), NULL}, {NULL, AUDIENCES("'claimed'"), NULL},
        {NULL, AUDIENCES("'granted'"), NULL},
        {NULL, AUDIENCES("'unused'"), "not found in pod spec"},
        {NULL, "{'metadata':{'name':'b'},'spec':{'audiences':['granted']}}", "not authorized"},
        {NULL, AUDIENCES("'projected','inline'"), "0 or 1 audiences"});
}
END_TEST

#define SPEC(members) "{'spec':{" members "}}"

START_TEST(a_node_requests_certificates_only_for_its_pods_as_they_are)
{
    store("", "nodes", "", "n1", "{}");
    store("", "serviceaccounts", "x", "a", "{}");
    store("", "pods", "x", "there", ON_N2);
    store("", "pods", "x", "mirror",
          "{'metadata':{'annotations':{'kubernetes.io/config.mirror':'1'}},"
          "'spec':{'nodeName':'n1'}}");
    store("", "pods", "x", "p",
          SPEC("'nodeName':'n1','serviceAccountName':'a','volumes':[{'name':'v',"
               "'projected':{'sources':[{'podCertificate':{'signerName':'example.com/s'}}]}}]"));
    grant("system:node:n1", "x",
          ALLOW_NAMED("'request-serviceaccounts-podcertificate-signer'", "'certificates.k8s.io'",
                      "'example.com:granted'", "'a'"));
    ASSERT_WRITES("certificates.k8s.io", "podcertificaterequests", "",
                  SPEC("'signerName':'example.com/s','nodeName':'n1','nodeUID':'uid-n1',"
                       "'podName':'p','podUID':'uid-p',"
                       "'serviceAccountName':'a','serviceAccountUID':'uid-a'"),
                  {NULL, "{}", NULL}, {"{}", "{}", "unexpected operation UPDATE"},
                  {"{}", NULL, "unexpected operation DELETE"},
                  {NULL, ON_N2, "not the requesting node"},
                  {NULL, SPEC("'nodeUID':'u'"), "names node UID"},
                  {NULL, SPEC("'podUID':'u'"), "names pod UID"},
                  {NULL, SPEC("'serviceAccountUID':'u'"), "names serviceaccount UID"},
                  {NULL, SPEC("'podName':'absent'"), "while retrieving pod"},
                  {NULL, SPEC("'podName':'there','podUID':'uid-there'"), "not running on node"},
                  {NULL, SPEC("'podName':'mirror','podUID':'uid-mirror'"), "is a mirror pod"},
                  {NULL, SPEC("'serviceAccountName':'b'"), "differs from running pod"},
                  {NULL, SPEC("'signerName':'example.com/t'"), "does not mount"},
                  {NULL, SPEC("'signerName':'example.com/granted'"), NULL});
}
END_TEST

int main(void)
{
    Suite *s = suite_create("node access");
    TCase *t = tcase_with_storage("node access");
    tcase_add_test(t, a_node_has_these_rights_and_no_others);
    tcase_add_test(t, a_node_reads_its_volumes_and_their_secrets);
    tcase_add_test(t, a_mirror_pod_gives_its_node_no_rights);
    tcase_add_test(t, a_node_writes_only_its_own_pods);
    tcase_add_test(t, a_mirror_pod_refers_to_no_object);
    tcase_add_test(t, a_node_changes_only_harmless_parts_of_its_own_objects);
    tcase_add_test(t, a_node_gets_only_the_tokens_that_its_pods_need);
    tcase_add_test(t, a_node_requests_certificates_only_for_its_pods_as_they_are);
    suite_add_tcase(s, t);
    return suite_run(s);
}
