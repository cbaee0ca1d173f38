/* Which CertificateSigningRequests a node's renewal token gets approved, and which requests the
 * cleaner deletes. */
#include <gnutls/x509.h>
#include "common/api/renewal_token.h"
#include "common/tls/x509.h"
#include "controller-manager/certificates/signer.h"
#include "tests/unit/controller-manager/scenario.h"
#include "tests/unit/suite.h"

#define REQUESTS   "certificates.k8s.io/v1/certificatesigningrequests"
#define NODE(name) "O=system:nodes,CN=system:node:" name

/* spec.request for this subject. The caller frees it. */
static char *encode_request(const char *subject)
{
    gnutls_x509_privkey_t key;
    gnutls_x509_crq_t request;
    gnutls_datum_t der;
    ck_assert(!gnutls_x509_privkey_init(&key) && !gnutls_x509_crq_init(&request));
    ck_assert(!gnutls_x509_privkey_generate(key, GNUTLS_PK_ECDSA, 256, 0));
    ck_assert(!gnutls_x509_crq_set_dn(request, subject, NULL));
    ck_assert(!gnutls_x509_crq_set_key(request, key));
    ck_assert(!gnutls_x509_crq_sign2(request, key, GNUTLS_DIG_SHA256, 0));
    ck_assert(!gnutls_x509_crq_export2(request, GNUTLS_X509_FMT_DER, &der));
    cleanup_buf struct buf pem = {0}, encoded = {0};
    buf_adds(&pem, "-----BEGIN CERTIFICATE REQUEST-----\n");
    buf_add_base64(&pem, der.data, der.size);
    buf_adds(&pem, "\n-----END CERTIFICATE REQUEST-----\n");
    buf_add_base64(&encoded, pem.data, pem.len);
    gnutls_free(der.data);
    gnutls_x509_crq_deinit(request);
    gnutls_x509_privkey_deinit(key);
    return buf_take(&encoded);
}

static const struct {
    const char *token_of, *subject, *usage;
    bool approved;
} cases[] = {
    {"own", NODE("own"), "client auth", true},
    {"own", NODE("other"), "client auth", false},
    {"own", NODE("absent"), "client auth", false},
    {"absent", NODE("absent"), "client auth", false},
    {"leaving", NODE("leaving"), "client auth", false},
    {"own", NODE("own"), "server auth", false},
    {"own", "OU=more," NODE("own"), "client auth", false},
    {"own", "O=system:masters,CN=system:node:own", "client auth", false},
    {"own", "O=system:nodes,CN=own", "client auth", false},
};

static bool is_approved(struct cluster *c)
{
    cleanup_free char *conditions = field_of(c, REQUESTS, "renewal", "status.conditions");
    return strstr(conditions, "\"Approved\"") != NULL;
}

START_TEST(only_the_nodes_own_request_is_approved)
{
    struct cluster *c = cluster_new();
    add(c, NODES, "own", "{'kind':'Node'}");
    add(c, NODES, "other", "{'kind':'Node'}");
    add(c, NODES, "leaving", "{'kind':'Node','metadata':{'finalizers':['example.com/hold']}}");
    request_deletion(c, NODES, "leaving", "Background");
    cleanup_free char *uid = field_of(c, NODES, cases[_i].token_of, "metadata.uid");
    cleanup_free char *request = encode_request(cases[_i].subject);
    add(c, REQUESTS, "renewal",
        "{'apiVersion':'certificates.k8s.io/v1','kind':'CertificateSigningRequest','spec':{"
        "'signerName':'" SIGNER_KUBELET_CLIENT "','usages':['digital signature','%s'],"
        "'groups':['" RENEWAL_TOKEN_GROUP "','" RENEWAL_TOKEN_NODE_GROUP "%s'],'request':'%s'}}",
        cases[_i].usage, uid, request);
    cluster_start(c, "node-certificate-approver-controller", NULL);
    fake_eventually(is_approved(c) || has_event(c, "NotAutoApproved"));
    ck_assert_int_eq(is_approved(c), cases[_i].approved);
    cluster_free(c);
}
END_TEST

/* Ages are in minutes. The condition "" makes a pending request. */
static const struct {
    const char *name, *condition, *certificate;
    int age, condition_age;
    bool stays;
} aged[] = {
    {"pending", "", "", 23 * 60, 0, true},
    {"old-pending", "", "", 25 * 60, 0, false},
    {"unsigned", "Approved", "", 23 * 60, 23 * 60, true},
    {"old-unsigned", "Approved", "", 25 * 60, 25 * 60, false},
    {"issued", "Approved", "eA==", 25 * 60, 50, true},
    {"old-issued", "Approved", "eA==", 70, 70, false},
    {"denied", "Denied", "", 25 * 60, 50, true},
    {"old-denied", "Denied", "", 70, 70, false},
    {"failed", "Failed", "", 25 * 60, 50, true},
    {"old-failed", "Failed", "", 70, 70, false},
};

static bool is_cleaned(struct cluster *c)
{
    for (size_t i = 0; i < ARRAY_LEN(aged); i++)
        if (exists(c, REQUESTS, aged[i].name) != aged[i].stays)
            return false;
    return true;
}

static void start_cleaner(struct cluster *c)
{
    struct manager_options options;
    manager_default_options(&options);
    options.csr_clean_period_ms = 20;
    cluster_start(c, "certificatesigningrequest-cleaner-controller", &options);
}

START_TEST(the_cleaner_keeps_settled_requests_for_an_hour_and_others_for_a_day)
{
    struct cluster *c = cluster_new();
    int64_t now = time_now_seconds();
    for (size_t i = 0; i < ARRAY_LEN(aged); i++) {
        char created[TIME_TEXT_MAX], updated[TIME_TEXT_MAX];
        add(c, REQUESTS, aged[i].name,
            "{'kind':'CertificateSigningRequest','metadata':{'creationTimestamp':'%s'},'status':{"
            "'certificate':'%s','conditions':[{'type':'%s','status':'True','lastUpdateTime':'%s'}]}}",
            time_format(now - 60L * aged[i].age, created), aged[i].certificate, aged[i].condition,
            time_format(now - 60L * aged[i].condition_age, updated));
    }
    start_cleaner(c);
    fake_eventually(is_cleaned(c));
    fake_consistently(is_cleaned(c));
    cluster_free(c);
}
END_TEST

/* It was approved just now, so only its certificate can make it old. */
static void add_issued(struct cluster *c, const char *name, int64_t seconds_left)
{
    char approved[TIME_TEXT_MAX];
    int64_t now = time_now_seconds();
    cleanup_x509_key char *key = x509_new_key(NULL);
    cleanup_free char *pem = x509_issue(&(struct x509_subject){.common_name = name}, key, NULL, key,
                                        now + seconds_left, NULL);
    ck_assert_ptr_nonnull(pem);
    cleanup_buf struct buf encoded = {0};
    buf_add_base64(&encoded, pem, strlen(pem));
    add(c, REQUESTS, name,
        "{'kind':'CertificateSigningRequest','status':{'certificate':'%s','conditions':[{"
        "'type':'Approved','status':'True','lastUpdateTime':'%s'}]}}",
        encoded.data, time_format(now, approved));
}

START_TEST(the_cleaner_deletes_a_request_once_its_certificate_has_expired)
{
    struct cluster *c = cluster_new();
    add_issued(c, "expired", -60);
    add_issued(c, "valid", 600);
    cluster_start(c, "certificatesigningrequest-cleaner-controller", NULL);
    fake_eventually(manager_running(c->manager));
    ASSERT_SETTLES(c, {REQUESTS, "expired", KEPT}); /* until the first hour has passed */
    cluster_stop_manager(c);
    start_cleaner(c);
    ASSERT_SETTLES(c, {REQUESTS, "expired", GONE}, {REQUESTS, "valid", KEPT});
    cluster_free(c);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("signing requests");
    TCase *t = tcase_create("all");
    tcase_set_timeout(t, 120);
    tcase_add_loop_test(t, only_the_nodes_own_request_is_approved, 0, ARRAY_LEN(cases));
    tcase_add_test(t, the_cleaner_keeps_settled_requests_for_an_hour_and_others_for_a_day);
    tcase_add_test(t, the_cleaner_deletes_a_request_once_its_certificate_has_expired);
    suite_add_tcase(s, t);
    return suite_run(s);
}
