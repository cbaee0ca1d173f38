#include <check.h>
#include "common/base/legacy_address.h"
#include "common/base/mem.h"
#include "common/network/ranges.h"
#include "common/program/features.h"
#include "tests/unit/suite.h"

static bool configure(const char *version, const char *gates, const char *gates_of_file)
{
    feature_flags =
        (struct feature_flags){(char *)version, (char *)gates, (char *)gates_of_file, false};
    return features_configure(NULL);
}

START_TEST(versions)
{
    static const char *const good[] = {"1.35", "v1.35", "kube=1.35", "1.35.12", "1.35.x"};
    static const char *const bad[] = {"",     "1.3",  "1.350",      "1.35.",
                                      "1.33", "1.38", "other=1.35", "1.35-rc"};
    for (size_t i = 0; i < ARRAY_LEN(good); i++)
        ck_assert_int_eq(emulated_version_parse(good[i], NULL), 35);
    for (size_t i = 0; i < ARRAY_LEN(bad); i++)
        ck_assert_int_eq(emulated_version_parse(bad[i], NULL), 0);
    ck_assert(configure("1.35.2", NULL, NULL));
    ck_assert_str_eq(emulated_version(), "v1.35.0");
}
END_TEST

START_TEST(gates)
{
    static const struct {
        const char *version, *gates, *gates_of_file;
        enum feature feature;
        bool enabled;
    } cases[] = {
        {"1.34", NULL, NULL, FEATURE_ImageVolume, false},
        {"1.35", NULL, NULL, FEATURE_ImageVolume, true},
        {"1.35", " kube:ImageVolume = False ,", NULL, FEATURE_ImageVolume, false},
        {"1.36", "ImageVolume=false", NULL, FEATURE_ImageVolume, true}, /* locked */
        {"1.34", "NodeDeclaredFeatures=true", NULL, FEATURE_NodeDeclaredFeatures, false},
        {"1.34", "AllAlpha=true", NULL, FEATURE_EnvFiles, true},
        {"1.34", "AllAlpha=true", NULL, FEATURE_ImageVolume, false},
        {"1.34", "EnvFiles=false,AllAlpha=true", NULL, FEATURE_EnvFiles, false},
        {"1.36", "AllBeta=false", NULL, FEATURE_MutatingAdmissionPolicy, true},
        {"1.34", "ImageVolume=true", "EnvFiles=true", FEATURE_EnvFiles, true},
        {"1.34", "EnvFiles=false", "EnvFiles=true", FEATURE_EnvFiles, false},
        {NULL, "=false,Imaginary=false", NULL, FEATURE_NONE, true},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        ck_assert(configure(cases[i].version, cases[i].gates, cases[i].gates_of_file));
        ck_assert_msg(feature_enabled(cases[i].feature) == cases[i].enabled, "case %zu", i);
    }
    ck_assert(!configure(NULL, "EnvFiles", NULL));
    ck_assert(!configure(NULL, "EnvFiles=yes", NULL));
}
END_TEST

/* Without StrictIPCIDRValidation, these reach kube-proxy. */
START_TEST(legacy_addresses)
{
    static const char *const cases[][2] = {
        {"010.000.00.100", "10.0.0.100"},
        {"10.1.2.3/08", "10.0.0.0/8"},
        {"::ffff:01.2.3.0/120", "1.2.3.0/24"},
        {"2001:0DB8:0::1", "2001:db8::1"},
        {"00.0.0.0/00", "0.0.0.0/0"},
        {"0256.1.1.1", "0256.1.1.1"},
        {"None", "None"},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++)
        ck_assert_str_eq(CANONICAL_ADDRESS(cases[i][0]), cases[i][1]);
    int family;
    struct range legacy, standard;
    ck_assert(range_of_cidr("010.0.0.1/8", &family, &legacy));
    ck_assert(range_of_cidr("10.0.0.0/8", &family, &standard));
    ck_assert_mem_eq(&legacy, &standard, sizeof legacy);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("features");
    TCase *tests = tcase_create("features");
    tcase_add_test(tests, versions);
    tcase_add_test(tests, gates);
    tcase_add_test(tests, legacy_addresses);
    suite_add_tcase(suite, tests);
    return suite_run(suite);
}
