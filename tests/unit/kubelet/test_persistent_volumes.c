/* Claims, local volumes, NFS and hostPath on a node: what is mounted, formatted and removed. Each
 * test has an empty /var/lib of its own, and scripts in place of the programs that touch disks. */
#include <sched.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>
#include "common/api/volumes.h"
#include "common/base/text.h"
#include "kubelet/files/mounts.h"
#include "kubelet/volume/local.h"
#include "tests/unit/suite.h"
#include "tests/unit/tables.h"

#define DATA        LOCAL_VOLUMES_DIR "/pvc-1"
#define DEVICE      "/var/lib/device"
#define CALLS       "/var/lib/calls"
#define MOUNT_POINT "/var/lib/kubelet/pods/u/volumes/" LOCAL_PLUGIN "/pvc-1"
#define CLAIM                                                                                      \
    "{'metadata':{'name':'c','namespace':'x','uid':'1','annotations':{'" CLAIM_BIND_COMPLETED      \
    "':'yes'}},'spec':{'volumeName':'pvc-1'},'status':{'phase':'Bound'}}"
#define VOLUME                                                                                     \
    "{'metadata':{'name':'pvc-1','annotations':{'" VOLUME_PROVISIONED_BY "':'" LOCAL_PROVISIONER   \
    "'}},'spec':{'accessModes':['ReadWriteOnce'],'persistentVolumeReclaimPolicy':'Delete',"        \
    "'claimRef':{'namespace':'x','name':'c','uid':'1'},'local':{'path':'" DATA "'}},"              \
    "'status':{'phase':'Released'}}"
#define POD                                                                                        \
    "{'metadata':{'name':'p','namespace':'x','uid':'u'},'spec':{'nodeName':'n1',"                  \
    "'volumes':[{'name':'v','persistentVolumeClaim':{'claimName':'c'}}],"                          \
    "'containers':[{'name':'c','volumeMounts':[{'name':'v','mountPath':'/v'}]}]}}"
#define SPEC(members)   "{'spec':{" members "}}"
#define SOURCE(source)  SPEC("'volumes':[{'name':'v'," source "}]")
#define ANNOTATED(pair) "{'metadata':{'annotations':{" pair "}}}"
#define SECOND_POD      "{'metadata':{'uid':'u2'}}"
#define READ_ONLY_CLAIM "'persistentVolumeClaim':{'claimName':'c','readOnly':true}"
#define AS_DEVICE       SPEC("'containers':[{'volumeDevices':[{'name':'v','devicePath':'/d'}]}]")
#define BLOCK(path)     SPEC("'volumeMode':'Block','local':{'path':'" path "'}")
#define ON_NODE(name)                                                                              \
    SPEC("'nodeAffinity':{'required':{'nodeSelectorTerms':[{'matchExpressions':["                  \
         "{'key':'host','operator':'In','values':['" name "']}]}]}}")

/* The API's objects are patches to those above. NULL: it answers with failure_code. */
static const char *claim = "{}", *volume = "{}";
static int failure_code = 404, changes;
static struct buf events;

static cJSON *get(void *userdata, const char *method, const char *path, const char *type,
                  const cJSON *body, struct error **err)
{
    (void)userdata, (void)method, (void)type, (void)body;
    cJSON *object = NULL;
    if (text_after(path, "/api/v1/namespaces/x/persistentvolumeclaims/"))
        object = patched_json(CLAIM, claim);
    else if (same_text(path, "/api/v1/persistentvolumes/pvc-1"))
        object = patched_json(VOLUME, volume);
    else if (same_text(path, "/api/v1/nodes/n1"))
        object = quoted_json("{'metadata':{'labels':{'host':'n1'}}}");
    if (!object)
        error_set(err, failure_code, "", "no answer");
    return object;
}

static void note_event(void *userdata, const cJSON *object, const char *field, const char *type,
                       const char *reason, const char *message)
{
    (void)userdata, (void)object, (void)field, (void)type, (void)message;
    buf_adds(&events, reason);
}

static void count_change(void *unused)
{
    (void)unused;
    changes++;
}

static const struct kubelet_api api = {.request = get, .event = note_event};
static const struct volume_node node = {
    .root_dir = "/var/lib/kubelet", .api = &api, .local_changed = count_change};

/* False without the right to mount. */
static bool isolate(void)
{
    if (unshare(CLONE_NEWNS) != 0 || mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL) != 0)
        return false;
    ck_assert_int_eq(mount("tmpfs", "/var/lib", "tmpfs", 0, NULL), 0);
    ck_assert(make_directories("/var/lib/bin", 0755, NULL));
    ck_assert_int_eq(setenv("PATH", "/var/lib/bin", 1), 0);
    return true;
}

static void write_file(const char *path, const char *text)
{
    ck_assert(buf_write_file_atomic(path, text, strlen(text), 0700, NULL));
}

static void add_program(const char *name, const char *commands)
{
    cleanup_free char *path = mem_printf("/var/lib/bin/%s", name);
    cleanup_free char *script =
        mem_printf("#!/bin/sh\nprintf '%%s;' \"%s $*\" >>" CALLS "\n%s\n", name, commands);
    write_file(path, script);
}

static void assert_calls(const char *wanted)
{
    cleanup_buf struct buf calls = {0};
    buf_read_file(&calls, CALLS, NULL);
    ck_assert_str_eq(buf_str(&calls), wanted);
}

static bool exists(const char *path)
{
    return access(path, F_OK) == 0;
}

enum { STARTING = 0, RUNNING = 1 }; /* as max_age_ms */

static void assert_setup(const char *changes_to_pod, int64_t stage, const char *refusal)
{
    cleanup_json cJSON *pod = patched_json(POD, changes_to_pod);
    struct error *err = NULL;
    bool ok = volumes_ensure(&node, &(struct downward_source){.pod = pod}, stage, &err);
    assert_outcome(0, ok, err, refusal);
}

/* `wanted` is "PATH rw", "PATH ro" or "PATH device", or else a part of the refusal. */
static void assert_container_gets(const char *changes_to_pod, const char *wanted)
{
    cleanup_json cJSON *pod = patched_json(POD, changes_to_pod);
    cleanup_mounts struct translate_mounts mounts = {0};
    struct error *err = NULL;
    bool ok =
        volumes_mounts(&node, pod, json_path(pod, "spec.containers")->child, NULL, &mounts, &err);
    assert_outcome(0, ok, err, *wanted == '/' ? NULL : wanted);
    if (!ok)
        return;
    const struct translate_mount *m = mounts.items;
    cleanup_free char *got = mem_printf("%s %s", m->host_path,
                                        m->device     ? "device"
                                        : m->readonly ? "ro"
                                                      : "rw");
    ck_assert_str_eq(got, wanted);
}

static const struct {
    const char *pod, *claim, *volume, *refusal, *container_gets;
} setups[] = {
    {"{}", "{}", "{}", NULL, MOUNT_POINT " rw"},
    {SOURCE(READ_ONLY_CLAIM), "{}", "{}", NULL, MOUNT_POINT " ro"},
    {"{}", "{}", ON_NODE("n1"), NULL, MOUNT_POINT " rw"},
    {"{}", "{}", ON_NODE("n2"), "NodeAffinity check failed", NULL},
    {SPEC("'nodeName':'gone'"), "{}", ON_NODE("gone"), "no answer", NULL},
    {"{}", NULL, "{}", "failed to fetch PVC", NULL},
    {SOURCE("'ephemeral':{}"), "{}", "{}", "pod is not owner", NULL},
    {SOURCE("'ephemeral':{}"),
     "{'metadata':{'ownerReferences':[{'kind':'Pod','name':'p','uid':'u','controller':true}]}}",
     "{}", NULL, MOUNT_POINT " rw"},
    {"{}", "{}", NULL, "failed to fetch PV pvc-1", NULL},
    {"{}", "{'status':{'phase':'Lost'}}", "{}", "PVC is not bound", NULL},
    {"{}", "{'metadata':{'annotations':null}}", "{}", "PVC is not bound", NULL},
    {"{}", "{'metadata':{'deletionTimestamp':'2020-01-01T00:00:00Z'}}", "{}", "being deleted",
     NULL},
    {"{}", "{'metadata':{'uid':'2'}}", "{}", "bound to another claim", NULL},
    {"{}", "{}", SPEC("'local':null,'iscsi':{}"), "is not supported", NULL},
    {"{}", "{}", ANNOTATED("'" LOCAL_VOLUME_CREATED "':'true'"), VOLUME_DATA_MISSING, NULL},
    {"{}", "{}", ANNOTATED("'" VOLUME_PROVISIONED_BY "':'other'"), "does not exist", NULL},
    {"{}", "{}", SPEC("'local':{'path':'/dev/null'}"), "not a directory or a block device", NULL},
    {"{}", "{}", BLOCK(DEVICE), "is specified in volumeMounts", NULL},
    {AS_DEVICE, "{}", "{}", "is specified in volumeDevices", NULL},
    {AS_DEVICE, "{}", BLOCK("/var/lib"), "is not a block device", NULL},
};

START_TEST(a_pod_gets_only_the_volume_that_is_bound_to_its_claim)
{
    if (!isolate())
        return;
    claim = setups[_i].claim;
    volume = setups[_i].volume;
    assert_setup(setups[_i].pod, STARTING, setups[_i].refusal);
    assert_container_gets(setups[_i].pod,
                          setups[_i].refusal ? "is not mounted" : setups[_i].container_gets);
    ck_assert_int_eq(exists(DATA), !setups[_i].refusal);
}
END_TEST

/* The code 0 means that no answer came. */
static const struct {
    const char *claim, *volume;
    int code;
    const char *refusal;
} outages[] = {
    {NULL, NULL, 0, NULL},
    {NULL, NULL, 503, NULL},
    {"{}", NULL, 500, NULL},
    {NULL, "{}", 404, "failed to fetch PVC"},
    {NULL, "{}", 403, "failed to fetch PVC"},
    {"{}", NULL, 404, "failed to fetch PV pvc-1"},
};

START_TEST(a_pod_restarts_with_its_saved_claim_only_while_the_api_is_down)
{
    if (!isolate())
        return;
    assert_setup("{}", STARTING, NULL);
    claim = outages[_i].claim;
    volume = outages[_i].volume;
    failure_code = outages[_i].code;
    assert_setup("{}", STARTING, outages[_i].refusal);
    if (!outages[_i].refusal)
        assert_container_gets("{}", MOUNT_POINT " rw");
    assert_setup(SECOND_POD, STARTING, "failed to fetch PV");
}
END_TEST

START_TEST(a_local_path_volume_is_created_once_and_outlives_its_pods)
{
    if (!isolate())
        return;
    assert_setup("{}", STARTING, NULL);
    struct stat data;
    ck_assert(stat(DATA, &data) == 0 && (data.st_mode & 0777) == 0777 && changes == 1);
    write_file(MOUNT_POINT "/file", "kept");
    claim = NULL;
    assert_setup("{}", RUNNING, NULL);
    assert_setup("{}", STARTING, "failed to fetch PVC");
    failure_code = 500; /* the volume that it had serves while the API server is down */
    assert_setup("{}", STARTING, NULL);
    claim = "{}";
    ck_assert_int_eq(umount(MOUNT_POINT), 0);
    assert_container_gets("{}", "is not mounted");
    ck_assert_int_eq(rename(DATA, "/var/lib/away"), 0);
    assert_setup("{}", RUNNING, VOLUME_DATA_MISSING);
    ck_assert_int_eq(rename("/var/lib/away", DATA), 0);
    assert_setup("{}", RUNNING, NULL);
    ck_assert(exists(MOUNT_POINT "/file") && volumes_teardown(&node, "u", NULL));
    ck_assert(exists(DATA "/file") && !exists(MOUNT_POINT) && changes == 1);
    write_file(LOCAL_VOLUMES_DIR "/notes", "not a volume");
    cleanup_json cJSON *before = quoted_json("['" LOCAL_VOLUME_IN_USE "pvc-0']");
    cleanup_json cJSON *in_use = volumes_in_use(&node, before);
    assert_json(0, in_use, "['" LOCAL_VOLUME_IN_USE "pvc-1']");
    write_file("/var/lib/kubelet/volume-disks", "/var/lib/skiff\n"); /* which is not mounted */
    cleanup_json cJSON *unknown = volumes_in_use(&node, before);
    assert_json(0, unknown, "['" LOCAL_VOLUME_IN_USE "pvc-1','" LOCAL_VOLUME_IN_USE "pvc-0']");
    assert_setup("{}", STARTING, "no disk is mounted on /var/lib/skiff");
}
END_TEST

#define IN_GROUP(uid, gid, source)                                                                 \
    "{'metadata':{'uid':'" uid "'},'spec':{'securityContext':{'fsGroup':" #gid "}" source "}}"

START_TEST(a_second_pod_neither_changes_the_group_nor_shares_an_exclusive_volume)
{
    if (!isolate())
        return;
    struct stat data;
    assert_setup(IN_GROUP("u", 5, ",'volumes':[{'name':'v'," READ_ONLY_CLAIM "}]"), STARTING, NULL);
    ck_assert(stat(DATA, &data) == 0 && data.st_gid == getegid());
    ck_assert(access(MOUNT_POINT, W_OK) != 0 && volumes_teardown(&node, "u", NULL));
    assert_setup("{'spec':{'volumes':[{'name':'v'," READ_ONLY_CLAIM
                 "},{'name':'w','persistentVolumeClaim':{'claimName':'c'}}]}}",
                 STARTING, NULL);
    ck_assert_int_eq(access(MOUNT_POINT, W_OK), 0);
    assert_setup(IN_GROUP("u", 0, ""), STARTING, NULL);
    assert_setup(IN_GROUP("u", 6, ""), STARTING, NULL);
    assert_setup(IN_GROUP("u2", 6, ""), STARTING, NULL);
    ck_assert_str_eq(buf_str(&events), "");
    assert_setup(IN_GROUP("u3", 7, ""), STARTING, NULL);
    ck_assert_str_eq(buf_str(&events), "AlreadyMountedVolume");
    ck_assert(stat(DATA, &data) == 0 && data.st_gid == 6);
    volume = SPEC("'accessModes':['ReadWriteOncePod']");
    assert_setup("{}", STARTING, NULL); /* it has the volume already */
    ck_assert(volumes_teardown(&node, "u2", NULL) &&
              mounted_at("/var/lib/kubelet/pods/u3/volumes/" LOCAL_PLUGIN "/pvc-1"));
    ck_assert(volumes_teardown(&node, "u3", NULL));
    assert_setup(SECOND_POD, STARTING, VOLUME_USED_BY_OTHER_POD);
    ck_assert(volumes_teardown(&node, "u", NULL));
    assert_setup(SECOND_POD, STARTING, NULL);
}
END_TEST

START_TEST(a_block_volume_is_linked_and_passed_as_a_device)
{
    if (!isolate() || mknod(DEVICE, S_IFBLK, makedev(240, 0)) != 0) /* a number without a driver */
        return;
    volume = BLOCK(DEVICE);
    write_file("/var/lib/obstacle", "");
    ck_assert(make_directories("/var/lib/kubelet/pods/u", 0700, NULL));
    ck_assert_int_eq(rename("/var/lib/obstacle", "/var/lib/kubelet/pods/u/volumeDevices"), 0);
    assert_setup(AS_DEVICE, STARTING, "MapVolume.SetUpDevice failed");
    ck_assert_int_eq(unlink("/var/lib/kubelet/pods/u/volumeDevices"), 0);
    assert_setup(AS_DEVICE, STARTING, NULL);
    assert_setup(AS_DEVICE, RUNNING, NULL);
    assert_container_gets(AS_DEVICE, DEVICE " device");
    ck_assert_int_eq(rename(DEVICE, DEVICE "2"), 0);
    volume = BLOCK(DEVICE "2");
    assert_setup(AS_DEVICE, STARTING, NULL);
    ck_assert(exists("/var/lib/kubelet/pods/u/volumeDevices/" LOCAL_PLUGIN "/pvc-1"));
    ck_assert(volumes_teardown(&node, "u", NULL) && exists(DEVICE "2"));
    assert_calls("");
}
END_TEST

static const struct {
    const char *volume, *pods_directory; /* or NULL */
    bool is_mounted, is_removed;
} collections[] = {
    {"{}", NULL, false, true},
    {"{}", "pvc-2", false, true},
    {"{}", "pvc-1", false, false},
    {"{}", "another-name", true, false},
    {NULL, NULL, false, false},
    {"{'status':{'phase':'Bound'}}", NULL, false, false},
    {SPEC("'persistentVolumeReclaimPolicy':'Retain'"), NULL, false, false},
    {SPEC("'claimRef':{'uid':null}"), NULL, false, false},
    {SPEC("'local':{'path':'/elsewhere'}"), NULL, false, false},
    {ANNOTATED("'" VOLUME_PROVISIONED_BY "':'other'"), NULL, false, false},
    {"{'metadata':{'annotations':null}}", NULL, false, false},
};

START_TEST(only_a_released_and_unused_directory_is_removed)
{
    if (!isolate())
        return;
    ck_assert(make_directories(DATA, 0777, NULL));
    write_file(DATA "/file", "data");
    write_file(LOCAL_VOLUMES_DIR "/notes", "not a volume");
    if (collections[_i].pods_directory) {
        cleanup_free char *path = mem_printf("/var/lib/kubelet/pods/u/volumes/" LOCAL_PLUGIN "/%s",
                                             collections[_i].pods_directory);
        ck_assert(make_directories(path, 0700, NULL));
        ck_assert(!collections[_i].is_mounted || mount(DATA, path, NULL, MS_BIND, NULL) == 0);
    }
    volume = collections[_i].volume;
    volumes_collect(&node);
    ck_assert_int_eq(!exists(DATA "/file"), collections[_i].is_removed);
    ck_assert_int_eq(changes, collections[_i].is_removed);
    ck_assert(exists(LOCAL_VOLUMES_DIR "/notes"));
}
END_TEST

START_TEST(a_directory_stays_while_its_users_are_unknown_or_it_is_being_mounted)
{
    if (!isolate())
        return;
    ck_assert(make_directories(DATA, 0777, NULL) && make_directories(node.root_dir, 0700, NULL));
    ck_assert_int_eq(symlink("pods", "/var/lib/kubelet/pods"), 0); /* a loop */
    volumes_collect(&node);
    ck_assert_int_eq(unlink("/var/lib/kubelet/pods"), 0);
    {
        cleanup_volume_lock struct volume_lock *lock = local_volume_lock(DATA, 0, NULL);
        volumes_collect(&node);
        ck_assert(lock && exists(DATA));
    }
    volumes_collect(&node);
    ck_assert(!exists(DATA));
}
END_TEST

START_TEST(a_disk_that_has_held_a_volume_is_waited_for)
{
    if (!isolate())
        return;
    ck_assert(make_directories("/var/lib/skiff", 0755, NULL));
    ck_assert_int_eq(mount("disk", "/var/lib/skiff", "tmpfs", 0, NULL), 0);
    if (_i) { /* it is noted by the periodic pass, or else by a mount */
        ck_assert(make_directories(LOCAL_VOLUMES_DIR "/pvc-2", 0777, NULL));
        volumes_collect(&node);
    } else {
        assert_setup("{}", STARTING, NULL);
    }
    ck_assert_int_eq(umount("/var/lib/skiff"), 0);
    assert_setup(SECOND_POD, STARTING, VOLUME_DATA_MISSING ": no disk is mounted");
    ck_assert(!exists(DATA));
}
END_TEST

START_TEST(other_users_are_kept_out_unless_the_directory_has_their_files)
{
    if (!isolate())
        return;
    ck_assert(make_directories(_i ? LOCAL_VOLUMES_DIR "/theirs" : LOCAL_VOLUMES_DIR "/lost+found",
                               0755, NULL) &&
              make_directories(DATA, 0755, NULL) && chmod(LOCAL_VOLUMES_DIR, 0755) == 0);
    volume = NULL;
    volumes_collect(&node);
    struct stat parent;
    ck_assert_int_eq(stat(LOCAL_VOLUMES_DIR, &parent), 0);
    ck_assert_int_eq(parent.st_mode & 0777, _i ? 0755 : 0750);
}
END_TEST

#define BLANK                "exit 2"
#define PROBE                "blkid -p -s TYPE -s PTTYPE -o value " DEVICE ";"
#define CHECK                "fsck -a " DEVICE ";"
#define MOUNT(type, options) "mount -t " type " -o defaults" options " " DEVICE " /mnt;"
enum { MIB = 1 << 20 };

static const struct {
    const char *volume, *blkid, *fsck_or_mkfs;
    off_t size;
    bool is_mounted_elsewhere;
    const char *calls, *refusal;
} devices[] = {
    {"{}", BLANK, "", MIB, false, PROBE "mkfs.ext4 -m0 " DEVICE ";" MOUNT("ext4", ""), NULL},
    {"{'local':{'fsType':'xfs'},'mountOptions':['a','','b']}", BLANK, "", MIB, false,
     PROBE "mkfs.xfs " DEVICE ";" MOUNT("xfs", ",a,b"), NULL},
    {"{}", BLANK, "echo full; exit 1", MIB, false, PROBE "mkfs.ext4 -m0 " DEVICE ";", "full"},
    {"{}", BLANK, "", MIB - 1, false, PROBE, "read " DEVICE ": Input/output error"},
    {"{}", "echo busy; exit 2", "", MIB, false, PROBE, "blkid: busy"},
    {"{}", "exit 8", "", MIB, false, PROBE, "blkid"},
    {"{}", "", "", MIB, false, PROBE MOUNT("ext4", ""), NULL}, /* a signature without a type */
    {"{}", "echo gpt", "", MIB, false, PROBE MOUNT("ext4", ""), NULL},
    {"{}", "echo ext4", "exit 1", MIB, false, PROBE CHECK MOUNT("ext4", ""), NULL},
    {"{}", "echo ext4", "exit 4", MIB, false, PROBE CHECK, "could not correct"},
    {"{'claimReadOnly':true}", "echo ext4", "", MIB, false, PROBE MOUNT("ext4", ",ro"), NULL},
    {"{'claimReadOnly':true}", BLANK, "", MIB, false, PROBE, "in read-only mode"},
    {"{'mountOptions':['ro']}", BLANK, "", MIB, false, PROBE, "in read-only mode"},
    {"{'claimReadOnly':true}", BLANK, "", MIB, true, MOUNT("ext4", ""), NULL},
    {"{'local':{'fsType':'a/../b'}}", BLANK, "", MIB, false, "", "cannot mount"},
};

START_TEST(only_a_blank_device_is_formatted)
{
    if (!isolate())
        return;
    write_file(DEVICE, "");
    ck_assert_int_eq(truncate(DEVICE, devices[_i].size), 0);
    add_program("blkid", devices[_i].blkid);
    add_program("fsck", devices[_i].fsck_or_mkfs);
    add_program("mkfs.ext4", devices[_i].fsck_or_mkfs);
    add_program("mkfs.xfs", devices[_i].fsck_or_mkfs);
    add_program("mount", "");
    cleanup_json cJSON *resolved = quoted_json("%s", devices[_i].volume);
    struct error *err = NULL;
    bool ok = local_device_mount(&(struct pod_volume){.resolved = resolved, .dir = "/mnt"}, DEVICE,
                                 devices[_i].is_mounted_elsewhere, &err);
    assert_outcome((size_t)_i, ok, err, devices[_i].refusal);
    assert_calls(devices[_i].calls);
}
END_TEST

#define SHARE                      "/var/lib/kubelet/pods/u/volumes/kubernetes.io~nfs/pvc-1"
#define NFS(server, more)          SPEC("'local':null,'nfs':{'server':'" server "','path':'/e'" more)
#define MOUNTS                     "/bin/mount -t tmpfs share $2"
#define MOUNT_NFS(source, options) "mount.nfs " source " " SHARE " -o retry=0" options ";"

static const struct {
    const char *volume, *program, *calls, *refusal, *container_gets;
} shares[] = {
    {NFS("s", "}"), MOUNTS, MOUNT_NFS("s:/e", ",fg"), NULL, SHARE " rw"},
    {NFS("::1", ",'readOnly':true},'mountOptions':['bg','']"), MOUNTS,
     MOUNT_NFS("[::1]:/e", ",bg,fg,ro"), NULL, SHARE " ro"},
    {NFS("[::1]", "}"), MOUNTS, MOUNT_NFS("[::1]:/e", ",fg"), NULL, SHARE " rw"},
    {NFS("s", "}"), "", MOUNT_NFS("s:/e", ",fg"), "is not mounted", NULL},
    {NFS("s", "}"), "echo denied; exit 32", MOUNT_NFS("s:/e", ",fg"), "mount s:/e: denied", NULL},
    {NFS("s", "}"), NULL, "", "install the package nfs-common", NULL},
    {NFS("-o", "}"), MOUNTS, "", "is not a host name", NULL},
    {NFS("s,t", "}"), MOUNTS, "", "is not a host name", NULL},
};

START_TEST(a_container_gets_a_share_only_while_it_is_mounted)
{
    if (!isolate())
        return;
    volume = shares[_i].volume;
    if (shares[_i].program)
        add_program("mount.nfs", shares[_i].program);
    assert_setup("{}", STARTING, shares[_i].refusal);
    assert_calls(shares[_i].calls);
    if (shares[_i].refusal)
        return;
    assert_setup("{}", RUNNING, NULL);
    assert_calls(shares[_i].calls);
    add_program("stat", "echo Permission denied; exit 1");
    assert_container_gets("{}", shares[_i].container_gets);
    add_program("stat", "echo 10 9 5 4 3 1");
    assert_container_gets("{}", shares[_i].container_gets);
    ck_assert_int_eq(umount(SHARE), 0);
    assert_container_gets("{}", "is not mounted");
}
END_TEST

START_TEST(a_host_path_must_be_of_its_type)
{
    static const struct {
        const char *type, *path, *refusal;
    } rows[] = {
        {"", "/var/lib/a", NULL},
        {"Directory", "/var/lib/a", "is not a directory"},
        {"FileOrCreate", "/var/lib/a/f", "No such file"},
        {"DirectoryOrCreate", "/var/lib/a", NULL},
        {"DirectoryOrCreate", "/var/lib/a", NULL},
        {"Directory", "/var/lib/a", NULL},
        {"FileOrCreate", "/var/lib/a", "is not a file"},
        {"FileOrCreate", "/var/lib/a/f", NULL},
        {"File", "/var/lib/a/f", NULL},
        {"DirectoryOrCreate", "/var/lib/a/f", "is not a directory"},
        {"Socket", "/var/lib/a/f", "is not a socket"},
        {"CharDevice", "/dev/null", NULL},
        {"BlockDevice", "/dev/null", "is not a block device"},
        {"Pipe", "/dev/null", "invalid volume type"},
    };
    if (!isolate())
        return;
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        cleanup_free char *pod =
            mem_printf(SOURCE("'hostPath':{'type':'%s','path':'%s'}"), rows[i].type, rows[i].path);
        assert_setup(pod, STARTING, rows[i].refusal);
    }
}
END_TEST

int main(void)
{
    Suite *s = suite_create("persistent volumes");
    TCase *t = tcase_create("persistent volumes");
    tcase_add_loop_test(t, a_pod_gets_only_the_volume_that_is_bound_to_its_claim, 0,
                        ARRAY_LEN(setups));
    tcase_add_loop_test(t, a_pod_restarts_with_its_saved_claim_only_while_the_api_is_down, 0,
                        ARRAY_LEN(outages));
    tcase_add_test(t, a_local_path_volume_is_created_once_and_outlives_its_pods);
    tcase_add_test(t, a_second_pod_neither_changes_the_group_nor_shares_an_exclusive_volume);
    tcase_add_test(t, a_block_volume_is_linked_and_passed_as_a_device);
    tcase_add_loop_test(t, only_a_released_and_unused_directory_is_removed, 0,
                        ARRAY_LEN(collections));
    tcase_add_test(t, a_directory_stays_while_its_users_are_unknown_or_it_is_being_mounted);
    tcase_add_loop_test(t, a_disk_that_has_held_a_volume_is_waited_for, 0, 2);
    tcase_add_loop_test(t, other_users_are_kept_out_unless_the_directory_has_their_files, 0, 2);
    tcase_add_loop_test(t, only_a_blank_device_is_formatted, 0, ARRAY_LEN(devices));
    tcase_add_loop_test(t, a_container_gets_a_share_only_while_it_is_mounted, 0, ARRAY_LEN(shares));
    tcase_add_test(t, a_host_path_must_be_of_its_type);
    suite_add_tcase(s, t);
    return suite_run(s);
}
