/* Publishes --root-ca-file as the only ClusterTrustBundle of the signer
 * kubernetes.io/kube-apiserver-serving. The bundle is named after its content, as in Kubernetes,
 * and that of a new CA is created before the old one is deleted. */
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/tls/pem_certificates.h"
#include "common/tls/sha256.h"
#include "common/base/text.h"
#include "controller-manager/certificates/certificates.h"
#include "controller-manager/framework/requests.h"

#define API         "certificates.k8s.io/v1"
#define BUNDLES     "clustertrustbundles"
#define SIGNER      "kubernetes.io/kube-apiserver-serving"
#define NAME_PREFIX "kubernetes.io:kube-apiserver-serving:"

enum { NAME_HASH_DIGITS = 24 };

struct publisher {
    struct informer *bundles;
    cJSON *wanted; /* NULL: there is nothing to publish */
};

static cJSON *build_bundle(const struct buf *pem)
{
    if (!pem->len)
        return NULL;
    cleanup_free char *hash = sha256_hex(pem->data);
    cleanup_free char *name = mem_printf(NAME_PREFIX "%.*s", NAME_HASH_DIGITS, hash);
    cJSON *bundle = cJSON_CreateObject();
    json_set_str(bundle, "kind", "ClusterTrustBundle");
    json_set_str(bundle, "metadata.name", name);
    json_set_str(bundle, "spec.signerName", SIGNER);
    json_set_str(bundle, "spec.trustBundle", buf_str(pem));
    return bundle;
}

static bool publish(struct controller *c, const char *api, const cJSON *wanted,
                    const cJSON *existing, struct error **err)
{
    if (existing && json_equal_at(existing, wanted, "spec"))
        return true;
    cleanup_json cJSON *bundle = json_dup(existing ? existing : wanted);
    json_map_set(bundle, "spec", json_dup(json_get(wanted, "spec")));
    json_set_str(bundle, "apiVersion", api);
    cleanup_free char *path = kube_path_new(api, BUNDLES, NULL, NULL, NULL);
    cleanup_json cJSON *written = existing ? update_object(c->client, api, BUNDLES, bundle, err)
                                           : kube_create(c->client, path, bundle, err);
    return written != NULL;
}

static bool sync_bundles(struct controller *c, const char *key, struct error **err)
{
    (void)key;
    const struct publisher *p = c->state;
    if (!p->wanted)
        return true;
    const char *api = informer_api_version(p->bundles);
    cleanup_buf struct buf query = {0};
    kube_path(&query, api, BUNDLES, NULL, NULL, NULL);
    kube_query_field(&query, "spec.signerName", SIGNER);
    cleanup_json cJSON *list = kube_get(c->client, query.data, err);
    const cJSON *bundle, *existing = NULL;
    cJSON_ArrayForEach (bundle, json_get(list, "items"))
        if (json_equal_at(bundle, p->wanted, "metadata.name"))
            existing = bundle;
    if (!list || !publish(c, api, p->wanted, existing, err))
        return false;
    cJSON_ArrayForEach (bundle, json_get(list, "items")) {
        if (bundle == existing)
            continue;
        cleanup_free char *path =
            kube_path_new(api, BUNDLES, NULL, json_str(bundle, "metadata.name"), NULL);
        if (!delete_observed(c->client, path, bundle, (struct deletion){0}, err))
            return false;
    }
    return true;
}

static void on_bundle(void *userdata, enum informer_event event, const struct kube_object *old,
                      const struct kube_object *new_object)
{
    struct controller *c = userdata;
    (void)event;
    if (text_after((new_object ? new_object : old)->name, NAME_PREFIX))
        workqueue_add(c->queue, SIGNER);
}

static void setup_publisher(struct controller *c)
{
    struct publisher *p = c->state = mem_alloc(sizeof *p);
    cleanup_free char *text = root_ca_read(c->manager);
    cleanup_buf struct buf pem = {0};
    cleanup_strmap struct strmap seen = {0};
    if (!text)
        return;
    pem_add_certificates(&pem, text, &seen);
    p->wanted = build_bundle(&pem);
    p->bundles = manager_metadata_informer(c->manager, API, BUNDLES);
    informer_add_handler(p->bundles, on_bundle, c);
}

static void start_publisher(struct controller *c)
{
    workqueue_add(c->queue, SIGNER);
}

static void free_publisher(struct controller *c)
{
    struct publisher *p = c->state;
    cJSON_Delete(p->wanted);
    free(p);
}

const struct controller_type trust_bundle_publisher = {
    .name = "kube-apiserver-serving-clustertrustbundle-publisher-controller",
    .queue = "ca_cert_publisher_cluster_trust_bundles",
    .workers = 1,
    .setup = setup_publisher,
    .start = start_publisher,
    .reconcile = sync_bundles,
    .free_state = free_publisher,
};
