/* Which controllers run, by --controllers, and as whom. */
#include <check.h>
#include "common/base/mem.h"
#include "controller-manager/controllers.h"
#include "controller-manager/framework/accounts.h"
#include "controller-manager/framework/names.h"
#include "tests/unit/suite.h"

#define HPA    "horizontal-pod-autoscaler-controller"
#define SIGNER "bootstrap-signer-controller"

START_TEST(lists_choose)
{
    static const struct {
        const char *list, *name;
        bool chosen;
    } cases[] = {
        {NULL, HPA, true},
        {"", HPA, true},
        {"*", HPA, true},
        {"*", SIGNER, false}, /* off unless it is named */
        {NULL, SIGNER, false},
        {"*," SIGNER, SIGNER, true},
        {"*,bootstrapsigner", SIGNER, true},
        {"bootstrapsigner", HPA, false},
        {"*,-" HPA, HPA, false},
        {"*,-horizontalpodautoscaling", HPA, false},
        {"-horizontalpodautoscaling,*", HPA, false},
        {"*,-horizontalpodautoscaling", "job-controller", true},
        {"horizontalpodautoscaling", HPA, true},
        {"job", "job-controller", true},
        {"job", "cronjob-controller", false},
        {"-job", "cronjob-controller", false}, /* without a star only what is named */
        {HPA ",-" HPA, HPA, true},             /* the first one counts */
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++)
        ck_assert_msg(controller_is_chosen(cases[i].list, cases[i].name) == cases[i].chosen,
                      "%s: %s", cases[i].list ? cases[i].list : "NULL", cases[i].name);
}
END_TEST

START_TEST(every_controller_has_an_account)
{
    cleanup_buf struct buf without = {0};
    struct kube_client *manager =
        kube_client_new(&(struct kube_client_config){.server = "http://127.0.0.1:1"}, NULL);
    for (const struct controller_type *const *type = all_controllers; *type; type++) {
        struct kube_client *own = account_client_new(manager, *type);
        if (!own)
            buf_printf(&without, "%s ", (*type)->name);
        kube_client_free(own);
    }
    kube_client_free(manager);
    ck_assert_str_eq(buf_str(&without), "serviceaccount-token-controller "); /* as in Kubernetes */
}
END_TEST

START_TEST(names_are_checked)
{
    ck_assert(controller_names_are_known(NULL, NULL));
    ck_assert(controller_names_are_known("*,-ttl,selinux-warning-controller,daemonset", NULL));
    cleanup_error struct error *e = NULL;
    ck_assert(!controller_names_are_known("*,-horizontal", &e));
    ck_assert_str_eq(error_message(e), "\"horizontal\" is not in the list of known controllers");
}
END_TEST

int main(void)
{
    Suite *s = suite_create("names");
    TCase *t = tcase_create("names");
    tcase_add_test(t, lists_choose);
    tcase_add_test(t, names_are_checked);
    tcase_add_test(t, every_controller_has_an_account);
    suite_add_tcase(s, t);
    return suite_run(s);
}
