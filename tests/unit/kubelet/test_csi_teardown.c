/* The end of a pod whose CSI volume has lost its record, so that no driver can be asked, and the
 * paths at which volumes are released. */
#include <sched.h>
#include <string.h>
#include <sys/mount.h>
#include <unistd.h>
#include "common/base/mem.h"
#include "common/json/json.h"
#include "common/linux/remove_tree.h"
#include "kubelet/csi/csi.h"
#include "kubelet/csi/records.h"
#include "kubelet/volume/volume.h"
#include "tests/unit/suite.h"

#define VOLUME "pods/u/volumes/" CSI_PLUGIN "/pv"

static void put(const char *path)
{
    ck_assert(buf_write_file_atomic(path, "x", 1, 0600, NULL));
}

enum { HAS_DAMAGED_RECORD = 1, IS_MOUNTED = 2, HAS_FILES = 4, COMBINATIONS = 8 };

START_TEST(the_volume_is_unmounted_and_no_file_at_its_path_is_deleted)
{
    char root[] = "/tmp/skiff-csi-XXXXXX";
    ck_assert(unshare(CLONE_NEWNS) == 0 && mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) == 0);
    ck_assert(mkdtemp(root) && chdir(root) == 0);
    ck_assert(make_directories(VOLUME "/mount", 0700, NULL) &&
              make_directories("disk", 0700, NULL));
    put("disk/data");
    if (_i & HAS_DAMAGED_RECORD)
        put(VOLUME "/vol_data.json");
    if (_i & HAS_FILES)
        put(VOLUME "/mount/data");
    if (_i & IS_MOUNTED)
        ck_assert_int_eq(mount("disk", VOLUME "/mount", NULL, MS_BIND, NULL), 0);
    static struct volume_node node; /* keeps the registry, which lasts as long as the process */
    node.root_dir = root;
    node.csi = csi_new(&(struct csi_options){.root_dir = root, .node_name = "n"});
    if (_i & HAS_FILES) {
        cleanup_error struct error *err = NULL;
        ck_assert(!volumes_teardown(&node, "u", &err));
        ck_assert_msg(strstr(err->message, "pv/mount: Directory not empty"), "%s", err->message);
        ck_assert_int_eq(rename(VOLUME "/mount/data", "rescued"), 0);
    }
    ck_assert(volumes_teardown(&node, "u", NULL));
    ck_assert_int_ne(access("pods/u", F_OK), 0);
    ck_assert_int_eq(access("disk/data", F_OK), 0);
    ck_assert(remove_tree(root, NULL));
}
END_TEST

#define DEVICES "./plugins/kubernetes.io/csi/volumeDevices"

static void assert_path(char *path, const char *wanted)
{
    ck_assert_str_eq(path, wanted);
    free(path);
}

START_TEST(a_block_volume_keeps_the_paths_that_an_earlier_release_gave_it)
{
    char root[] = "/tmp/skiff-csi-XXXXXX";
    ck_assert(mkdtemp(root) && chdir(root) == 0);
    static struct csi *csi;
    csi = csi_new(&(struct csi_options){.root_dir = ".", .node_name = "n"});
    cleanup_json cJSON *staged = csi_record_new("d", "h", "pv", false), *old = json_dup(staged),
                       *fresh = json_dup(staged);
    json_set_bool(old, "block", true);
    csi_record_place_device(csi, fresh, "u");
    assert_path(csi_target_path(VOLUME, old), VOLUME "/device");
    assert_path(csi_target_path(VOLUME, fresh), DEVICES "/publish/pv/u");
    assert_path(csi_staging_path(csi, fresh), DEVICES "/staging/pv");
    cleanup_free char *dir = csi_stage_dir(csi, old), *former = mem_printf("%s/globalmount", dir);
    ck_assert(csi_record_save(dir, staged, CSI_DONE, NULL));
    assert_path(csi_staging_path(csi, old), former);
    assert_path(csi_staging_path(csi, fresh), former);
    ck_assert(remove_tree(root, NULL));
}
END_TEST

int main(void)
{
    Suite *s = suite_create("CSI teardown");
    TCase *t = tcase_create("CSI teardown");
    tcase_add_loop_test(t, the_volume_is_unmounted_and_no_file_at_its_path_is_deleted, 0,
                        COMBINATIONS);
    tcase_add_test(t, a_block_volume_keeps_the_paths_that_an_earlier_release_gave_it);
    suite_add_tcase(s, t);
    return suite_run(s);
}
