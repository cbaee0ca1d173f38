/* What the binder and the protection controllers make of each state of a volume or claim. */
#include "common/api/volumes.h"
#include "tests/unit/controller-manager/scenario.h"
#include "tests/unit/suite.h"

#define CLASSES        "storage.k8s.io/v1/storageclasses"
#define BINDER         "persistentvolume-binder-controller"
#define PHASE          "status.phase"
#define PVC_PROTECTION "kubernetes.io/pvc-protection"
#define SIZE           "'accessModes':['ReadWriteOnce'],'resources':{'requests':{'storage':'1Gi'}}"
#define CAPACITY       "'accessModes':['ReadWriteOnce'],'capacity':{'storage':'1Gi'}"
#define DELETE         ",'persistentVolumeReclaimPolicy':'Delete'"
#define RETAIN         ",'persistentVolumeReclaimPolicy':'Retain'"
#define MADE_BY(name)  "'" VOLUME_PROVISIONED_BY "':'" name "'"
#define OURS           MADE_BY(LOCAL_PROVISIONER) ",'" LOCAL_VOLUME_CREATED "':'true'"
#define COMPLETED      "'" CLAIM_BIND_COMPLETED "':'yes'"
#define SELECTED(node) "'" CLAIM_SELECTED_NODE "':'" node "'"
#define OF_CLASS(name) ",'storageClassName':'" name "'"
#define NAMES(volume)  ",'volumeName':'" volume "'"
#define ENDING(finalizer)                                                                          \
    "'deletionTimestamp':'2020-01-01T00:00:00Z','finalizers':['" finalizer "']"
#define PINNED_TO(node)                                                                            \
    ",'nodeAffinity':{'required':{'nodeSelectorTerms':[{'matchExpressions':["                      \
    "{'key':'kubernetes.io/hostname','operator':'In','values':['" node "']}]}]}}"

static void add_claim(struct cluster *c, const char *key, const char *annotations, const char *spec)
{
    add(c, CLAIMS, key, "{'metadata':{'annotations':{%s}},'spec':{" SIZE "%s}}", annotations, spec);
}

/* It is bound to that claim, whether it exists or not. */
static void add_volume(struct cluster *c, const char *name, const char *claim,
                       const char *annotations, const char *spec)
{
    cleanup_free char *uid = field_of(c, CLAIMS, claim, "metadata.uid");
    add(c, VOLUMES, name,
        "{'metadata':{'annotations':{%s}},'status':{'phase':'Bound'},'spec':{" CAPACITY
        ",'claimRef':{'namespace':'x','name':'%s','uid':'%s'}%s}}",
        annotations, name_of_key(claim), *uid ? uid : "gone", spec);
}

static void add_node(struct cluster *c, const char *name, const char *ready, const char *spec)
{
    add(c, NODES, name,
        "{'metadata':{'labels':{'kubernetes.io/hostname':'%s'}},'spec':{%s},'status':{"
        "'volumesInUse':['" LOCAL_VOLUME_IN_USE "reported'],"
        "'conditions':[{'type':'Ready','status':'%s'}]}}",
        name, spec, ready);
}

START_TEST(a_volume_without_its_claim_is_reclaimed_as_its_policy_says)
{
    struct cluster *c = cluster_new();
    add_node(c, "up", "True", "");
    add_node(c, "down", "Unknown", "");
    add_volume(c, "retained", "x/gone", OURS, RETAIN PINNED_TO("up"));
    add_volume(c, "no-policy", "x/gone", OURS, PINNED_TO("up"));
    add_volume(c, "emptied", "x/gone", OURS, DELETE PINNED_TO("up"));
    add_volume(c, "reported", "x/gone", OURS, DELETE PINNED_TO("up"));
    add_volume(c, "unreachable", "x/gone", OURS, DELETE PINNED_TO("down"));
    add_volume(c, "never-used", "x/gone", MADE_BY(LOCAL_PROVISIONER), DELETE PINNED_TO("down"));
    add_volume(c, "external", "x/gone", MADE_BY("other"), DELETE PINNED_TO("up"));
    add_volume(c, "manual", "x/gone", "", DELETE);
    add_volume(c, "of-earlier", "x/again", OURS, RETAIN);
    add_claim(c, "x/again", "", "");
    cluster_start(c, BINDER, NULL);
    ASSERT_SETTLES(
        c, {VOLUMES, "retained", PHASE, "Released"}, {VOLUMES, "no-policy", PHASE, "Released"},
        {VOLUMES, "emptied", GONE}, {VOLUMES, "reported", PHASE, "Released"},
        {VOLUMES, "unreachable", PHASE, "Released"}, {VOLUMES, "never-used", GONE},
        {VOLUMES, "external", PHASE, "Released"}, {VOLUMES, "manual", PHASE, "Failed"},
        {VOLUMES, "of-earlier", PHASE, "Released"}, {CLAIMS, "x/again", PHASE, "Pending"});
    cluster_free(c);
}
END_TEST

START_TEST(a_failed_request_or_a_lagging_cache_deletes_no_volume)
{
    static const char *const failing[] = {"GET /api/v1/namespaces/x/persistentvolumeclaims/a",
                                          "PUT /api/v1/persistentvolumes/v/status",
                                          "GET /api/v1/nodes$", NULL};
    struct cluster *c = cluster_new();
    add_node(c, "up", "True", "");
    cluster_start(c, BINDER, NULL);
    fake_eventually(manager_running(c->manager));
    fake_lag(c->api, CLAIMS);
    cluster_failing = failing[_i];
    if (!failing[_i])
        add_claim(c, "x/a", COMPLETED, NAMES("v"));
    add_volume(c, "v", "x/a", OURS, DELETE PINNED_TO("up"));
    if (cluster_failing)
        wait_for_retry();
    ASSERT_SETTLES(c, {VOLUMES, "v", PHASE, _i == 2 ? "Released" : "Bound"});
    cluster_free(c);
}
END_TEST

START_TEST(a_claim_and_a_volume_that_disagree_are_sorted_out)
{
    struct cluster *c = cluster_new();
    add_claim(c, "x/a", COMPLETED, NAMES("a"));
    add_volume(c, "a", "x/a", "", "");
    add_volume(c, "chosen", "x/a", "'" BOUND_BY_CONTROLLER "':'yes'", DELETE OF_CLASS("z"));
    add_volume(c, "reserved", "x/a", "", DELETE);
    add_volume(c, "provisioned", "x/a", MADE_BY("other"), DELETE);
    add_volume(c, "provisioned-retained", "x/a", MADE_BY("other"), RETAIN);
    add_claim(c, "x/misbound", COMPLETED, NAMES("a"));
    add_claim(c, "x/nameless", COMPLETED, "");
    add_claim(c, "x/wants-taken", "", NAMES("a"));
    add_claim(c, "x/wants-absent", "", NAMES("absent"));
    add_claim(c, "x/wants-other-class", "", NAMES("chosen"));
    add_claim(c, "x/half-bound", "", "");
    add_volume(c, "half-bound", "x/half-bound", "", "");
    add(c, VOLUMES, "free", "{'spec':{" CAPACITY OF_CLASS("free") "}}");
    add_claim(c, "x/wants-free", "", NAMES("free") OF_CLASS("free"));
    cleanup_free char *uid = field_of(c, CLAIMS, "x/wants-free", "metadata.uid");
    cluster_start(c, BINDER, NULL);
    ASSERT_SETTLES(
        c, {CLAIMS, "x/a", PHASE, "Bound"}, {VOLUMES, "free", "spec.claimRef.uid", uid},
        {VOLUMES, "free", PHASE, "Bound"}, {VOLUMES, "a", "spec.claimRef.name", "a"},
        {VOLUMES, "chosen", "spec.claimRef", ""}, {VOLUMES, "chosen", PHASE, "Available"},
        {VOLUMES, "chosen", "metadata.annotations", "{}"},
        {VOLUMES, "reserved", "spec.claimRef.name", "a"},
        {VOLUMES, "reserved", "spec.claimRef.uid", ""}, {VOLUMES, "provisioned", PHASE, "Released"},
        {VOLUMES, "provisioned-retained", PHASE, "Available"},
        {CLAIMS, "x/misbound", PHASE, "Lost"}, {CLAIMS, "x/nameless", PHASE, "Lost"},
        {CLAIMS, "x/wants-taken", PHASE, "Pending"}, {CLAIMS, "x/wants-absent", PHASE, "Pending"},
        {CLAIMS, "x/wants-other-class", PHASE, "Pending"},
        {CLAIMS, "x/half-bound", "spec.volumeName", "half-bound"},
        {CLAIMS, "x/wants-free", PHASE, "Bound"},
        {CLAIMS, "x/wants-free", "status.accessModes", "[\"ReadWriteOnce\"]"},
        {VOLUMES, "free", "spec.claimRef.name", "wants-free"},
        {VOLUMES, "free", "spec.claimRef.namespace", "x"},
        {VOLUMES, "free", "metadata.annotations", "{\"" BOUND_BY_CONTROLLER "\":\"yes\"}"});
    cluster_free(c);
}
END_TEST

static void add_class(struct cluster *c, const char *name, const char *more)
{
    add(c, CLASSES, name, "{'provisioner':'" LOCAL_PROVISIONER "'%s}", more);
}

static void assert_provisioned_on(struct cluster *c, const char *claim, const char *node)
{
    fake_eventually(shows(c, CLAIMS, claim, PHASE, "Bound"));
    cleanup_free char *volume = field_of(c, CLAIMS, claim, "spec.volumeName");
    cleanup_free char *affinity = field_of(c, VOLUMES, volume, "spec.nodeAffinity");
    cleanup_free char *path = mem_printf(LOCAL_VOLUMES_DIR "/%s", volume);
    ck_assert_msg(strstr(affinity, node), "%s is not on %s: %s", claim, node, affinity);
    ck_assert(shows(c, VOLUMES, volume, "spec.local.path", path));
}

#define WAITS_FOR(name)                                                                            \
    "{'" CLAIM_PROVISIONER "':'" name "','volume.beta.kubernetes.io/storage-provisioner':'" name   \
    "'}"
#define ONLY_ON(nodes)                                                                             \
    ",'allowedTopologies':[{'matchLabelExpressions':["                                             \
    "{'key':'kubernetes.io/hostname','values':[" nodes "]}]}]"
#define DEFAULT_SINCE(year, value)                                                                 \
    ",'metadata':{'creationTimestamp':'" year "-01-01T00:00:00Z',"                                 \
    "'annotations':{'" CLASS_IS_DEFAULT "':'" value "'}}"

START_TEST(a_local_volume_is_provisioned_only_where_and_when_it_can_be_used)
{
    struct cluster *c = cluster_new();
    add_node(c, "busy", "True", "");
    add_node(c, "idle", "True", "");
    add_node(c, "down", "False", "");
    add_node(c, "cordoned", "True", "'unschedulable':true");
    add_node(c, "loaded", "True", "");
    add_volume(c, "first", "x/gone", "", PINNED_TO("busy"));
    add_volume(c, "second", "x/gone", "", PINNED_TO("loaded"));
    add_class(c, "now", "");
    add_class(c, "busy", ONLY_ON("'busy','down'"));
    add_class(c, "nowhere", ONLY_ON("'cordoned','down'") DEFAULT_SINCE("2020", "true"));
    add_class(c, "late",
              ",'volumeBindingMode':'WaitForFirstConsumer'" DEFAULT_SINCE("2021", "true"));
    add_class(c, "no-default", DEFAULT_SINCE("2022", "false"));
    add(c, CLASSES, "external", "{'provisioner':'other'}");
    add_claim(c, "x/now", "", OF_CLASS("now"));
    cluster_start(c, BINDER, NULL);
    assert_provisioned_on(c, "x/now", "idle");
    add(c, VOLUMES, "late", "{'spec':{" CAPACITY OF_CLASS("late") "}}");
    add_claim(c, "x/busy", "", OF_CLASS("busy"));
    add_claim(c, "x/scheduled", SELECTED("cordoned"), OF_CLASS("late"));
    add_claim(c, "x/node-gone", SELECTED("absent"), OF_CLASS("late"));
    add_claim(c, "x/default", "", "");
    add_claim(c, "x/no-class", "", OF_CLASS(""));
    add_claim(c, "x/absent-class", "", OF_CLASS("absent"));
    add_claim(c, "x/nowhere", "", OF_CLASS("nowhere"));
    add_claim(c, "x/external", "", OF_CLASS("external"));
    add_claim(c, "x/block", "", OF_CLASS("now") ",'volumeMode':'Block'");
    add_claim(c, "x/selector", "", OF_CLASS("now") ",'selector':{}");
    add_claim(c, "x/clone", "", OF_CLASS("now") ",'dataSourceRef':{'name':'now'}");
    add_claim(c, "x/attributes", "", OF_CLASS("now") ",'volumeAttributesClassName':'a'");
    add(c, CLAIMS, "x/ending", "{'metadata':{" ENDING("a") "},'spec':{" SIZE OF_CLASS("now") "}}");
    assert_provisioned_on(c, "x/busy", "busy");
    assert_provisioned_on(c, "x/scheduled", "cordoned");
    cleanup_free char *ours = mem_strdup(WAITS_FOR(LOCAL_PROVISIONER));
    cleanup_free char *annotations = mem_strdup(WAITS_FOR("other"));
    ASSERT_SETTLES(c, {CLAIMS, "x/default", "spec.storageClassName", "late"},
                   {CLAIMS, "x/default", PHASE, "Pending"},
                   {CLAIMS, "x/no-class", PHASE, "Pending"},
                   {CLAIMS, "x/no-class", "spec.storageClassName", ""},
                   {CLAIMS, "x/attributes", PHASE, "Pending"},
                   {CLAIMS, "x/node-gone", "metadata.annotations", with_double_quotes(ours)},
                   {CLAIMS, "x/external", "metadata.annotations", with_double_quotes(annotations)});
    ck_assert_int_eq(cluster_count(c, VOLUMES, NULL), 6);
    fake_eventually(has_event(c, "node \"absent\" not found") &&
                    has_event(c, "WaitForFirstConsumer") && has_event(c, "ExternalProvisioning"));
    cluster_free(c);
}
END_TEST

static void add_user(struct cluster *c, const char *key, const char *claim, const char *node)
{
    add(c, PODS, key,
        "{'spec':{'nodeName':'%s','volumes':[{'name':'v','persistentVolumeClaim':{'claimName':'%s'}}]}}",
        node, claim);
}

START_TEST(a_finalizer_holds_only_what_is_in_use)
{
    struct cluster *c = cluster_new();
    static const char *const claims[] = {"x/used", "x/of-pending", "x/namesake"};
    for (size_t i = 0; i < ARRAY_LEN(claims); i++)
        add(c, CLAIMS, claims[i], "{'metadata':{" ENDING(PVC_PROTECTION) "}}");
    add_user(c, "x/a", "used", "n1");
    add_user(c, "x/b", "of-pending", "");
    add_user(c, "y/c", "namesake", "n1");
    add_claim(c, "x/new", "", "");
    add(c, VOLUMES, "new", "{}");
    /* Only the first waits for the binder, which does not run. */
    static const char *const released[][3] = {
        {"ours", OURS, DELETE}, {"retained", OURS, RETAIN}, {"external", MADE_BY("other"), DELETE}};
    for (size_t i = 0; i < ARRAY_LEN(released); i++) {
        add_volume(c, released[i][0], "x/gone", released[i][1], released[i][2]);
        change(c, VOLUMES, released[i][0],
               "{'metadata':{" ENDING(VOLUME_PROTECTION) "},'status':{'phase':'Released'}}");
    }
    static const char *const phases[] = {"Bound", "Available"};
    for (size_t i = 0; i < ARRAY_LEN(phases); i++)
        add(c, VOLUMES, phases[i],
            "{'metadata':{" ENDING(VOLUME_PROTECTION) "},'status':{'phase':'%s'}}", phases[i]);
    cluster_start(
        c, "persistentvolumeclaim-protection-controller,persistentvolume-protection-controller",
        NULL);
    ASSERT_SETTLES(c, {CLAIMS, "x/used", DELETED}, {CLAIMS, "x/of-pending", GONE},
                   {CLAIMS, "x/namesake", GONE},
                   {CLAIMS, "x/new", "metadata.finalizers", "[\"" PVC_PROTECTION "\"]"},
                   {VOLUMES, "new", "metadata.finalizers", "[\"" VOLUME_PROTECTION "\"]"},
                   {VOLUMES, "Bound", DELETED}, {VOLUMES, "Available", GONE},
                   {VOLUMES, "ours", DELETED}, {VOLUMES, "retained", GONE},
                   {VOLUMES, "external", GONE});
    cluster_wait_seen(c, "persistentvolumeclaims");
    add_claim(c, "x/last", "", ""); /* when it has its finalizer, the earlier work is done */
    fake_eventually(!shows(c, CLAIMS, "x/last", "metadata.finalizers", ""));
    /* Pods are listed only when the cache shows no user, and then the list decides. */
    cluster_failing = "GET /api/v1/namespaces/x/pods";
    change(c, CLAIMS, "x/used", "{'metadata':{'labels':{'a':'b'}}}");
    fake_consistently(cluster_failures == 0);
    fake_lag(c->api, PODS);
    add_user(c, "x/d", "new", "n1");
    request_deletion(c, CLAIMS, "x/new", NULL);
    wait_for_retry();
    cluster_failing = NULL;
    ASSERT_SETTLES(c, {CLAIMS, "x/new", DELETED});
    cluster_free(c);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("volume phases");
    TCase *t = tcase_create("volume phases");
    tcase_set_timeout(t, 60);
    tcase_add_test(t, a_volume_without_its_claim_is_reclaimed_as_its_policy_says);
    tcase_add_loop_test(t, a_failed_request_or_a_lagging_cache_deletes_no_volume, 0, 4);
    tcase_add_test(t, a_claim_and_a_volume_that_disagree_are_sorted_out);
    tcase_add_test(t, a_local_volume_is_provisioned_only_where_and_when_it_can_be_used);
    tcase_add_test(t, a_finalizer_holds_only_what_is_in_use);
    suite_add_tcase(s, t);
    return suite_run(s);
}
