/* The devices that pods had before the kubelet or the machine restarted. */
#include <string.h>
#include "common/base/mem.h"
#include "common/json/json.h"
#include "common/linux/remove_tree.h"
#include "kubelet/devices/allocations.h"
#include "tests/unit/suite.h"

static void ignore_change(void *userdata)
{
    (void)userdata;
}

static const char *const records[][2] = {
    {"{\"c\":{\"example.com/gpu\":{\"ids\":[\"a\"]}}}", "the device a of example.com/gpu"},
    {"{\"c\":{\"cpu\":{\"cpus\":\"2-3\"}}}", NULL},
};

START_TEST(a_pod_waits_for_the_plugin_of_its_devices)
{
    char root[] = "/tmp/skiff-allocations-XXXXXX";
    ck_assert_ptr_nonnull(mkdtemp(root));
    cleanup_free char *directory = mem_printf("%s/pods/u", root);
    cleanup_free char *path = mem_printf("%s/allocations.json", directory);
    const char *record = records[_i][0], *missing = records[_i][1];
    ck_assert(make_directories(directory, 0700, NULL) &&
              buf_write_file_atomic(path, record, strlen(record), 0600, NULL));
    static struct allocations *volatile all; /* lasts as long as the process */
    all = allocations_new(
        &(struct allocations_options){.root_dir = root,
                                      .plugins = device_plugins_new(root, ignore_change, NULL)},
        NULL);
    cleanup_json cJSON *pod = cJSON_Parse("{\"metadata\":{\"uid\":\"u\"}}");
    cleanup_error struct error *err = NULL;
    ck_assert_int_eq(allocations_ensure(all, pod, &err), !missing);
    if (missing)
        ck_assert_msg(strstr(error_message(err), missing), "%s", error_message(err));
    ck_assert(remove_tree(root, NULL));
}
END_TEST

int main(void)
{
    Suite *s = suite_create("allocations");
    TCase *t = tcase_create("allocations");
    tcase_add_loop_test(t, a_pod_waits_for_the_plugin_of_its_devices, 0, ARRAY_LEN(records));
    suite_add_tcase(s, t);
    return suite_run(s);
}
