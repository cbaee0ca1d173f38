/* Which IPAddresses the repair of Services deletes. */
#include "apiserver/kinds/core/service_repair.c"
#include "tests/unit/apiserver/objects.h"
#include "tests/unit/suite.h"

#define GROUP     "networking.k8s.io"
#define ALLOCATOR "ipallocator.k8s.io"

static const struct {
    const char *name, *manager;
    int age_seconds;
    bool stays;
} records[] = {
    {"10.96.0.1", ALLOCATOR, 3600, true},
    {"fd00::1", ALLOCATOR, 3600, true},
    {"10.96.0.2", ALLOCATOR, 3600, false},
    {"10.96.0.3", ALLOCATOR, 0, true}, /* its Service may be about to be created */
    {"10.96.0.4", "example.com", 3600, true},
};

START_TEST(only_an_old_address_of_the_allocator_without_a_service_is_deleted)
{
    store("", "services", "default", "web", "{'spec':{'clusterIPs':['10.96.0.1','fd00:0::1']}}");
    char created[TIME_TEXT_MAX];
    cleanup_free char *content = mem_printf(
        "{'metadata':{'creationTimestamp':'%s',"
        "'labels':{'ipaddress.kubernetes.io/managed-by':'%s'}}}",
        time_format(time_now_seconds() - records[_i].age_seconds, created), records[_i].manager);
    store(GROUP, "ipaddresses", "", records[_i].name, content);
    repair_addresses(storage);
    cleanup_stored struct stored *address =
        storage_get(storage, resource_find(GROUP, "v1", "ipaddresses"), "", records[_i].name, NULL);
    cleanup_free char *uid = mem_printf("uid-%s", records[_i].name);
    ck_assert_pstr_eq(address ? address->uid : NULL, records[_i].stays ? uid : NULL);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("service repair");
    TCase *t = tcase_with_storage("addresses");
    tcase_add_loop_test(t, only_an_old_address_of_the_allocator_without_a_service_is_deleted, 0,
                        ARRAY_LEN(records));
    suite_add_tcase(s, t);
    return suite_run(s);
}
