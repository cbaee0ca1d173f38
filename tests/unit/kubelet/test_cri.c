/* The time limits of calls to the container runtime. */
#include "kubelet/cri/cri.h"
#include "tests/unit/suite.h"

static bool record_timeout(void *recorded, const char *method, const ProtobufCMessage *request,
                           const ProtobufCMessageDescriptor *type, int64_t timeout_ms,
                           ProtobufCMessage **answer, struct error **err)
{
    (void)method, (void)request, (void)err;
    *(int64_t *)recorded = timeout_ms;
    *answer = protobuf_c_message_unpack(type, NULL, 0, (const uint8_t *)"");
    return true;
}

START_TEST(calls_follow_the_request_timeout)
{
    int64_t timeout_ms = 0;
    const struct cri runtime = {record_timeout, &timeout_ms, 600000};
    ck_assert(cri_start_container(&runtime, "id", NULL));
    ck_assert_int_eq(timeout_ms, 600000);
    ck_assert(cri_stop_container(&runtime, "id", 30, NULL));
    ck_assert_int_eq(timeout_ms, 630000);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("CRI calls");
    TCase *t = tcase_create("time limits");
    tcase_add_test(t, calls_follow_the_request_timeout);
    suite_add_tcase(s, t);
    return suite_run(s);
}
