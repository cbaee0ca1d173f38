/* Approves nodes' requests for the kubelet's serving certificate and kube-proxy's certificate, and
 * those made with renewal tokens. A refused request stays pending, with an Event that says why.
 * The signing CA is the one by which clients recognize the API server, and a node writes its own
 * status, so a name there proves nothing: a compromised node must not impersonate the API, a
 * Service or another node by listing their addresses. The control-plane label can be trusted,
 * because NodeRestriction keeps a kubelet from setting it. */
#include <ctype.h>
#include <gnutls/x509-ext.h>
#include "common/base/address.h"
#include "common/api/conditions.h"
#include "common/api/node_nat.h"
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/api/renewal_token.h"
#include "common/api/serving_approval.h"
#include "common/base/text.h"
#include "controller-manager/certificates/certificates.h"
#include "controller-manager/framework/objects.h"
#include "controller-manager/certificates/signer.h"

#define NODE_USER_PREFIX    "system:node:"
#define KUBE_PROXY_USER     "system:kube-proxy"
#define CONTROL_PLANE_LABEL "node-role.kubernetes.io/control-plane"
#define ADDRESS_INDEX       "address"
#define PENDING_INDEX       "pending-node-request"
enum { RECHECK_MS = 5 * 60 * 1000 }; /* for what is not watched, such as the API's certificate */

struct approver {
    struct informer *requests, *nodes, *services, *slices, *service_cidrs;
    struct recorder *recorder;
};

/* One request under review. */
struct review {
    struct approver *approver;
    const cJSON *node;
    bool control_plane;
    gnutls_x509_crt_t api_certificate; /* NULL: the API is served without TLS */
    unsigned api_addresses;            /* how many of the names are endpoints of the API */
};

/* --- names --- */

/* Indexes a Node by its name and by its status.addresses, each in canonical form. */
static void index_addresses(const cJSON *node, void (*add)(void *, const char *), void *ctx)
{
    add(ctx, meta_name(node));
    const cJSON *entry;
    cJSON_ArrayForEach (entry, json_path(node, "status.addresses")) {
        cleanup_free char *name = mem_strdup(json_str_or(entry, "address", ""));
        struct address a;
        char text[ADDRESS_TEXT_MAX];
        for (char *p = name; *p; p++)
            *p = (char)tolower((unsigned char)*p);
        add(ctx, address_parse(name, &a) ? address_text(&a, text) : name);
    }
}

static bool is_address(const char *text, const struct address *wanted)
{
    struct address a;
    return text && address_parse(text, &a) && address_equal(&a, wanted);
}

static bool lists_address(const cJSON *texts, const struct address *wanted)
{
    const cJSON *text;
    cJSON_ArrayForEach (text, texts)
        if (is_address(cJSON_GetStringValue(text), wanted))
            return true;
    return false;
}

static bool node_reports(const cJSON *node, const struct address *wanted)
{
    const cJSON *entry;
    cJSON_ArrayForEach (entry, json_path(node, "status.addresses"))
        if (one_of(json_str_or(entry, "type", ""), "InternalIP,ExternalIP") &&
            is_address(json_str(entry, "address"), wanted))
            return true;
    return false;
}

static bool in_range(const struct address *a, const char *cidr)
{
    struct address start;
    uint8_t prefix;
    return cidr && address_parse_cidr(cidr, &start, &prefix) && address_within(a, &start, prefix);
}

/* Loopback, unspecified, link-local, multicast, and IPv4 addresses written as IPv6. */
static bool is_special_address(const struct address *a)
{
    static const char *const ranges[] = {"0.0.0.0/8",   "127.0.0.0/8", "169.254.0.0/16",
                                         "224.0.0.0/4", "::/80",       "fe80::/10",
                                         "ff00::/8"};
    for (size_t i = 0; i < ARRAY_LEN(ranges); i++)
        if (in_range(a, ranges[i]))
            return true;
    return false;
}

static bool is_service_address(const struct approver *approver, const struct address *a)
{
    cleanup_object struct kube_object *api = informer_get(approver->services, "default/kubernetes");
    if (api && lists_address(json_path(api->json, "spec.clusterIPs"), a))
        return true;
    cleanup_objects struct kube_object_list ranges = {0};
    informer_list(approver->service_cidrs, &ranges);
    for (size_t i = 0; i < ranges.count; i++) {
        const cJSON *cidr;
        cJSON_ArrayForEach (cidr, json_path(ranges.items[i]->json, "spec.cidrs"))
            if (in_range(a, cJSON_GetStringValue(cidr)))
                return true;
    }
    return false;
}

static bool is_api_endpoint(const struct approver *approver, const struct address *a)
{
    cleanup_object struct kube_object *slice = informer_get(approver->slices, "default/kubernetes");
    const cJSON *endpoint, *endpoints = slice ? json_get(slice->json, "endpoints") : NULL;
    cJSON_ArrayForEach (endpoint, endpoints)
        if (lists_address(json_get(endpoint, "addresses"), a))
            return true;
    return false;
}

/* The functions named *_fault return what is wrong, to follow the name in a sentence, or NULL. */

static const char *address_fault(struct review *r, const struct address *a)
{
    if (!node_reports(r->node, a))
        return "is not an address in the Node's status";
    if (is_special_address(a))
        return "is not a unicast address that other machines can reach";
    if (is_service_address(r->approver, a))
        return "is a Service address";
    if (!is_api_endpoint(r->approver, a))
        return NULL;
    if (!r->control_plane)
        return "is an API server's address, and the Node lacks the label " CONTROL_PLANE_LABEL;
    return ++r->api_addresses > 1 ? "is the address of a second API server" : NULL;
}

/* A node chooses its own name when it joins, so the name is checked too. */
static const char *dns_name_fault(const struct review *r, const char *name)
{
    if (strcmp(name, meta_name(r->node)) != 0)
        return "is not the Node's name";
    cleanup_free char *dotted = mem_printf(".%s.", name);
    if (strstr(dotted, ".localhost.") || one_of(name, "ip6-localhost,ip6-loopback"))
        return "is a name of the loopback address";
    if (one_of(name, "kubernetes,kubernetes.default") || strstr(dotted + 1, ".svc."))
        return "is the name of a Service";
    struct in_addr unused;
    return inet_aton(name, &unused) ? "is an IP address given as a DNS name" : NULL;
}

/* DHCP gives the address of a machine that is switched off to another. The names of a Node, and the
 * addresses of a control plane, stay reserved. An address behind NAT is not unique at all. */
static bool has_released(const cJSON *node, const char *name)
{
    struct address unused;
    return address_parse(name, &unused) &&
           (condition_is(node, "Ready", "Unknown") || node_is_behind_nat(node)) &&
           !json_get(meta_labels(node), CONTROL_PLANE_LABEL);
}

static const char *ownership_fault(const struct review *r, const char *name)
{
    cleanup_objects struct kube_object_list owners = {0};
    informer_by_index(r->approver->nodes, ADDRESS_INDEX, name, &owners);
    for (size_t i = 0; i < owners.count; i++)
        if (strcmp(owners.items[i]->name, meta_name(r->node)) != 0 &&
            !has_released(owners.items[i]->json, name))
            return "belongs to another Node";
    /* This covers the names that only the API's certificate has, such as a load balancer's. */
    if (!r->control_plane && r->api_certificate &&
        gnutls_x509_crt_check_hostname(r->api_certificate, name))
        return "is in the API server's certificate, and the Node lacks the label " CONTROL_PLANE_LABEL;
    return NULL;
}

/* --- requests ---
 * The functions named *_refusal return a sentence, which the caller frees, or NULL. */

static char *name_refusal(struct review *r, unsigned type, const gnutls_datum_t *value)
{
    char text[ADDRESS_TEXT_MAX];
    cleanup_free char *name = NULL;
    const char *fault;
    if (type == GNUTLS_SAN_DNSNAME && !memchr(value->data, '\0', value->size)) {
        name = mem_strndup((const char *)value->data, value->size);
        fault = dns_name_fault(r, name);
    } else if (type == GNUTLS_SAN_IPADDRESS && (value->size == 4 || value->size == 16)) {
        struct address a = {.family = value->size == 4 ? AF_INET : AF_INET6};
        memcpy(a.bytes, value->data, value->size);
        name = mem_strdup(address_text(&a, text));
        fault = address_fault(r, &a);
    } else {
        return mem_strdup("a subjectAltName is neither a DNS name nor an IP address");
    }
    fault = fault ? fault : ownership_fault(r, name);
    return fault ? mem_printf("%.253s %s", name, fault) : NULL;
}

static bool has_names_extension(const struct csr *csr, unsigned index)
{
    size_t size = 0;
    return gnutls_x509_crq_get_extension_by_oid(csr->request, GNUTLS_X509EXT_OID_SAN, index, NULL,
                                                &size,
                                                NULL) != GNUTLS_E_REQUESTED_DATA_NOT_AVAILABLE;
}

/* The signer copies the extension as it is, so it must contain nothing but what is reviewed: there
 * is only one, and encoding the parsed names gives the same bytes again. */
static bool read_names(const struct csr *csr, gnutls_subject_alt_names_t names)
{
    gnutls_datum_t given = {0}, encoded = {0};
    bool ok = !has_names_extension(csr, 1) &&
              gnutls_x509_crq_get_extension_by_oid2(csr->request, GNUTLS_X509EXT_OID_SAN, 0, &given,
                                                    NULL) >= 0 &&
              gnutls_x509_ext_import_subject_alt_names(&given, names, 0) >= 0 &&
              gnutls_x509_ext_export_subject_alt_names(names, &encoded) >= 0 &&
              given.size == encoded.size && memcmp(given.data, encoded.data, given.size) == 0;
    gnutls_free(given.data);
    gnutls_free(encoded.data);
    return ok;
}

static char *serving_refusal(struct review *r, const cJSON *request, const struct csr *csr)
{
    if (strcmp(csr->common_name, json_str_or(request, "spec.username", "")) != 0 ||
        csr->subject_attributes != 2)
        return mem_strdup("the subject is not exactly the requesting node's");
    gnutls_subject_alt_names_t names;
    if (gnutls_subject_alt_names_init(&names) < 0)
        return mem_strdup("out of memory");
    char *refusal = read_names(csr, names) ? NULL : mem_strdup("the subjectAltNames are malformed");
    gnutls_datum_t value;
    for (unsigned i = 0, type;
         !refusal && gnutls_subject_alt_names_get(names, i, &type, &value, NULL) >= 0; i++)
        refusal = name_refusal(r, type, &value);
    gnutls_subject_alt_names_deinit(names);
    return refusal;
}

static char *kube_proxy_refusal(const struct csr *csr)
{
    if (csr->subject_attributes != 1 || csr->ambiguous_subject)
        return mem_strdup("the subject is not exactly CN=" KUBE_PROXY_USER);
    return has_names_extension(csr, 0) ? mem_strdup("subjectAltNames are not allowed") : NULL;
}

static bool fetch_api_certificate(struct kube_client *client, gnutls_x509_crt_t *out,
                                  struct error **err)
{
    cleanup_buf struct buf der = {0};
    if (!kube_client_server_certificate(client, &der, err))
        return false;
    if (!der.len)
        return true;
    const gnutls_datum_t data = {(unsigned char *)der.data, (unsigned)der.len};
    int rc = gnutls_x509_crt_init(out);
    if (rc >= 0)
        rc = gnutls_x509_crt_import(*out, &data, GNUTLS_X509_FMT_DER);
    if (rc < 0)
        error_setf(err, "parsing the API server's certificate: %s", gnutls_strerror(rc));
    return rc >= 0;
}

/* Sets *refusal unless the request may be approved. Returns false if it could not be reviewed. */
static bool review_request(struct controller *c, const cJSON *request, const struct csr *csr,
                           const char *node_name, char **refusal, struct error **err)
{
    struct approver *approver = c->state;
    const char *signer = json_str_or(request, "spec.signerName", "");
    cleanup_free const char **usages = csr_usages(request);
    if (!signer_accepts(signer, csr, usages, refusal))
        return true;
    cleanup_object struct kube_object *node = informer_get(approver->nodes, node_name);
    if (!node) {
        *refusal = mem_printf("the Node %s does not exist", node_name);
        return true;
    }
    if (strcmp(signer, SIGNER_CLIENT) == 0) {
        *refusal = kube_proxy_refusal(csr);
        return true;
    }
    if (json_get(meta_labels(node->json), MANUAL_SERVING_APPROVAL_LABEL)) {
        *refusal = mem_strdup("the Node has the label " MANUAL_SERVING_APPROVAL_LABEL);
        return true;
    }
    struct review r = {.approver = approver,
                       .node = node->json,
                       .control_plane = json_get(meta_labels(node->json), CONTROL_PLANE_LABEL)};
    bool ok = fetch_api_certificate(c->client, &r.api_certificate, err);
    if (ok)
        *refusal = serving_refusal(&r, request, csr);
    if (r.api_certificate)
        gnutls_x509_crt_deinit(r.api_certificate);
    return ok;
}

/* The node that made a pending request for one of the two signers; otherwise NULL. */
static const char *requesting_node(const cJSON *request)
{
    if (!csr_is_pending(request) ||
        !one_of(json_str_or(request, "spec.signerName", ""),
                SIGNER_CLIENT "," SIGNER_KUBELET_SERVER) ||
        !json_has_str(json_path(request, "spec.groups"), "system:nodes"))
        return NULL;
    return text_after(json_str_or(request, "spec.username", ""), NODE_USER_PREFIX);
}

static bool is_renewal(const cJSON *request)
{
    return csr_is_pending(request) &&
           strcmp(json_str_or(request, "spec.signerName", ""), SIGNER_KUBELET_CLIENT) == 0 &&
           json_has_str(json_path(request, "spec.groups"), RENEWAL_TOKEN_GROUP);
}

/* The token names the UID, so it is worthless for a later Node of the same name. */
static bool review_renewal(struct controller *c, const cJSON *request, struct error **err)
{
    struct approver *approver = c->state;
    cleanup_csr struct csr csr = {0};
    if (!csr_parse_base64(json_str(request, "spec.request"), &csr, NULL))
        return true;
    cleanup_free const char **usages = csr_usages(request);
    cleanup_free char *refusal = NULL;
    const char *name = text_after(csr.common_name, NODE_USER_PREFIX);
    cleanup_object struct kube_object *node = name ? informer_get(approver->nodes, name) : NULL;
    cleanup_free char *group = mem_printf(RENEWAL_TOKEN_NODE_GROUP "%s", node ? node->uid : "");
    if (node && !meta_deleting(node->json) &&
        json_has_str(json_path(request, "spec.groups"), group) &&
        signer_accepts(SIGNER_KUBELET_CLIENT, &csr, usages, &refusal) &&
        csr.subject_attributes == 2 && !csr.ambiguous_subject)
        return csr_approve(
            c, request, "Auto approving kubelet client certificate for the node's renewal token.",
            err);
    recorder_event(approver->recorder, request, "Warning", "NotAutoApproved",
                   "Not approved automatically: %s",
                   refusal ? refusal : "the subject is not the Node that the token belongs to");
    return true;
}

static bool reconcile(struct controller *c, const char *key, struct error **err)
{
    struct approver *approver = c->state;
    cleanup_object struct kube_object *request = informer_get(approver->requests, key);
    if (request && is_renewal(request->json))
        return review_renewal(c, request->json, err);
    const char *node_name = request ? requesting_node(request->json) : NULL;
    cleanup_csr struct csr csr = {0};
    if (!node_name || !csr_parse_base64(json_str(request->json, "spec.request"), &csr, NULL))
        return true;
    bool serving = strcmp(json_str(request->json, "spec.signerName"), SIGNER_KUBELET_SERVER) == 0;
    if (!serving && strcmp(csr.common_name, KUBE_PROXY_USER) != 0)
        return true;
    cleanup_free char *refusal = NULL;
    if (!review_request(c, request->json, &csr, node_name, &refusal, err))
        return false;
    if (!refusal)
        return csr_approve(c, request->json,
                           serving
                               ? "Auto approving kubelet serving certificate for the node's own "
                                 "name and addresses."
                               : "Auto approving kube-proxy client certificate for a node.",
                           err);
    log_info("Not approving a node's CertificateSigningRequest", "request", key, "node", node_name,
             "reason", refusal);
    recorder_event(approver->recorder, request->json, "Warning", "NotAutoApproved",
                   "Not approved automatically: %s", refusal);
    workqueue_add_after(c->queue, key, RECHECK_MS);
    return true;
}

/* --- events --- */

static void index_pending(const cJSON *request, void (*add)(void *, const char *), void *ctx)
{
    if (requesting_node(request))
        add(ctx, "true");
}

static void enqueue_pending(struct controller *c)
{
    const struct approver *approver = c->state;
    cleanup_objects struct kube_object_list pending = {0};
    informer_by_index(approver->requests, PENDING_INDEX, "true", &pending);
    for (size_t i = 0; i < pending.count; i++)
        workqueue_add(c->queue, pending.items[i]->key);
}

/* A change to one Node can also settle another's request: it may have released an address. */
static void on_node(void *userdata, enum informer_event event, const struct kube_object *old,
                    const struct kube_object *node)
{
    if (event != INFORMER_UPDATED || !json_equal_at(old->json, node->json, "status.addresses") ||
        !json_equal_at(old->json, node->json, "metadata.labels") ||
        condition_is(old->json, "Ready", "Unknown") != condition_is(node->json, "Ready", "Unknown"))
        enqueue_pending(userdata);
}

static void on_slice(void *userdata, enum informer_event event, const struct kube_object *old,
                     const struct kube_object *slice)
{
    (void)event;
    if (strcmp((slice ? slice : old)->key, "default/kubernetes") == 0)
        enqueue_pending(userdata);
}

static void setup(struct controller *c)
{
    struct manager *m = c->manager;
    struct approver *approver = mem_alloc(sizeof *approver);
    c->state = approver;
    *approver = (struct approver){
        .requests = manager_informer(m, "certificates.k8s.io/v1", "certificatesigningrequests"),
        .nodes = manager_informer(m, "v1", "nodes"),
        .services = manager_informer(m, "v1", "services"),
        .slices = manager_informer(m, "discovery.k8s.io/v1", "endpointslices"),
        .service_cidrs = manager_informer(m, "networking.k8s.io/v1", "servicecidrs"),
        .recorder = manager_recorder(m, c->type->name)};
    manager_index(m, approver->requests, PENDING_INDEX, index_pending);
    manager_index(m, approver->nodes, ADDRESS_INDEX, index_addresses);
    informer_add_handler(approver->requests, controller_enqueue_object, c);
    informer_add_handler(approver->nodes, on_node, c);
    informer_add_handler(approver->slices, on_slice, c);
}

const struct controller_type node_certificate_approver_controller = {
    .name = "node-certificate-approver-controller",
    .queue = "node_certificate_approver",
    .workers = 1,
    .setup = setup,
    .reconcile = reconcile,
    .free_state = controller_free_state};
