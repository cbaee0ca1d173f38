/* When certificates are renewed. tests/integration/access/node-join.sh tests the rotation itself.
 */
#include <stdlib.h>
#include <string.h>
#include "kubelet/certificate/rotation.h"
#include "tests/unit/suite.h"

START_TEST(deadline_is_between_70_and_90_percent)
{
    const int64_t issued = 1800000000, lifetime = 1000000;
    ck_assert_int_le(llabs(rotation_deadline(issued, issued + lifetime, 0) - issued - 700000), 1);
    ck_assert_int_le(
        llabs(rotation_deadline(issued, issued + lifetime, UINT32_MAX) - issued - 900000), 1);
    ck_assert_int_eq(rotation_deadline(issued, issued, 7), issued);
}
END_TEST

START_TEST(damaged_files_are_no_key_pair)
{
    static const char *const texts[] = {"", "text", "-----BEGIN CERTIFICATE-----\nMIIB"};
    cleanup_key_pair struct key_pair pair = {0};
    cleanup_error struct error *err = NULL;
    ck_assert(!key_pair_parse(texts[_i], texts[_i], &pair, &err));
    ck_assert_ptr_nonnull(strstr(error_message(err), "invalid certificate or key"));
    ck_assert_ptr_null(pair.certificate);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("rotation");
    TCase *t = tcase_create("rotation");
    tcase_set_timeout(t, 60);
    tcase_add_test(t, deadline_is_between_70_and_90_percent);
    tcase_add_loop_test(t, damaged_files_are_no_key_pair, 0, 3);
    suite_add_tcase(s, t);
    return suite_run(s);
}
