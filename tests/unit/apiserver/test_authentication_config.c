/* An AuthenticationConfiguration that would map tokens to the wrong users is refused. */
#include <string.h>
#include "apiserver/auth/oidc.h"
#include "common/base/mem.h"
#include "tests/unit/suite.h"

#define URL        "url: 'https://issuer.invalid'"
#define ISSUER     URL ", audiences: [a]"
#define USERNAME   "username: {claim: sub, prefix: ''}"
#define EXTRA(key) USERNAME ", extra: [{key: " key ", valueExpression: claims.a}]"

static const struct {
    const char *issuer, *mappings, *rules, *message;
} cases[] = {
    {ISSUER, EXTRA("example.com/a"), "{claim: a, requiredValue: b}", NULL},
    {URL, USERNAME, "", "issuer.audiences: Required value"},
    {URL ", audiences: ['']", USERNAME, "", "Required value"},
    {ISSUER ", discoveryURL: 'https://issuer.invalid'", USERNAME, "", "must be different from URL"},
    {ISSUER ", certificateAuthority: text", USERNAME, "", "does not contain any valid RSA"},
    {ISSUER, "", "", "username: Required value: claim or expression is required"},
    {ISSUER, "username: {claim: sub}", "", "prefix is required when claim is set"},
    {ISSUER, "username: {claim: sub, expression: claims.a}", "", "can't both be set"},
    {ISSUER, "username: {expression: claims.a, prefix: p}", "", "prefix can't be set"},
    {ISSUER, USERNAME ", groups: {claim: groups}", "", "groups.prefix: Required value"},
    {ISSUER, EXTRA("example.com/A"), "", "must be lowercase"},
    {ISSUER, EXTRA("a"), "", "must be a domain-prefixed path"},
    {ISSUER, EXTRA("authentication.kubernetes.io/node-name"), "", "reserved for Kubernetes"},
    {ISSUER, EXTRA("k8s.io/a"), "", "reserved for Kubernetes"},
    {ISSUER, USERNAME, "{claim: a, message: m}", "message can't be set when claim is set"},
    {ISSUER, USERNAME, "{expression: 'true', requiredValue: b}", "requiredValue can't be set"},
};

START_TEST(an_authenticator_is_validated)
{
    cleanup_free char *text =
        mem_printf("{apiVersion: apiserver.config.k8s.io/v1, kind: AuthenticationConfiguration, "
                   "jwt: [{issuer: {%s}, claimMappings: {%s}, claimValidationRules: [%s]}]}",
                   cases[_i].issuer, cases[_i].mappings, cases[_i].rules);
    cleanup_error struct error *err = NULL;
    struct authentication_config *config = authentication_config_parse(text, NULL, &err);
    const char *wanted = cases[_i].message;
    ck_assert_msg(wanted ? !config && strstr(error_message(err), wanted) : config != NULL, "%s",
                  error_message(err));
    if (config)
        config->base.free(&config->base);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("authentication config");
    TCase *t = tcase_create("all");
    tcase_add_loop_test(t, an_authenticator_is_validated, 0, ARRAY_LEN(cases));
    suite_add_tcase(s, t);
    return suite_run(s);
}
