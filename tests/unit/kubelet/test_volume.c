/* Atomic directories, volumes from the API, sub-paths. */
#include <check.h>
#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"
#include "kubelet/cgroup/usage.h"
#include "kubelet/credential/token.h"
#include "kubelet/files/atomic.h"
#include "kubelet/files/mounts.h"
#include "common/linux/remove_tree.h"
#include "kubelet/volume/payload.h"
#include "kubelet/volume/volume.h"
#include "tests/unit/suite.h"

static cJSON *parse(const char *text)
{
    struct error *err = NULL;
    cJSON *o = json_parse(text, strlen(text), &err);
    ck_assert_msg(o != NULL, "%s", error_message(err));
    return o;
}

static char *directory(void)
{
    char *root = mem_strdup("/tmp/skiff-volume-XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(root));
    return root;
}

static void expect_file(const char *dir, const char *name, const char *want)
{
    cleanup_free char *path = mem_printf("%s/%s", dir, name);
    struct buf b = {0};
    if (!want) {
        ck_assert_msg(access(path, F_OK) != 0, "%s is there", path);
        return;
    }
    ck_assert_msg(buf_read_file(&b, path, NULL), "%s", path);
    ck_assert_str_eq(buf_str(&b), want);
    buf_free(&b);
}

static void add(struct payload *p, const char *path, const char *text)
{
    struct error *err = NULL;
    ck_assert_msg(payload_add(p, path, text, strlen(text), 0640, &err), "%s", error_message(err));
}

START_TEST(atomic_sets)
{
    cleanup_free char *dir = directory(), *link = mem_printf("%s/..data", dir), *file = mem_printf("%s/a", dir);
    bool changed = false;
    char first[64] = "", second[64] = "";
    {
        cleanup_payload struct payload p = {0};
        add(&p, "a", "one");
        add(&p, "sub/b", "two");
        ck_assert(atomic_write(dir, &p, -1, &changed, NULL));
        ck_assert(changed);
        ck_assert_int_gt(readlink(link, first, sizeof(first) - 1), 0);
        ck_assert(atomic_write(dir, &p, -1, &changed, NULL)); /* the same again */
        ck_assert(!changed);
    }
    struct stat st;
    ck_assert_int_eq(stat(file, &st), 0);
    ck_assert_int_eq(st.st_mode & 0777, 0640);
    expect_file(dir, "a", "one");
    expect_file(dir, "sub/b", "two");
    {
        cleanup_payload struct payload p = {0};
        add(&p, "a", "ONE");
        add(&p, "c", "three");
        ck_assert(atomic_write(dir, &p, -1, &changed, NULL));
        ck_assert(changed);
    }
    ck_assert_int_gt(readlink(link, second, sizeof(second) - 1), 0);
    ck_assert_str_ne(first, second);
    expect_file(dir, "a", "ONE");
    expect_file(dir, "sub", NULL);
    expect_file(dir, first, NULL); /* the old set is gone */
    /* What was tampered with is made right. */
    cleanup_free char *inner = mem_printf("%s/%s/c", dir, second);
    ck_assert_int_eq(truncate(inner, 0), 0);
    {
        cleanup_payload struct payload p = {0};
        add(&p, "a", "ONE");
        add(&p, "c", "three");
        ck_assert(atomic_write(dir, &p, -1, &changed, NULL));
        ck_assert(changed);
    }
    expect_file(dir, "c", "three");
    ck_assert(remove_tree(dir, NULL));
}
END_TEST

/* Containers have more mounted below a configMap: a runtime makes a directory or an empty file for that, which must stay. */
START_TEST(atomic_keeps_mount_points)
{
    cleanup_free char *dir = directory(), *point = mem_printf("%s/data", dir), *in_set = mem_printf("%s/sub/conf", dir);
    cleanup_free char *file = mem_printf("%s/extra.conf", dir);
    bool changed = false;
    cleanup_payload struct payload p = {0};
    add(&p, "a", "one");
    add(&p, "sub/b", "two");
    ck_assert(atomic_write(dir, &p, -1, &changed, NULL));
    ck_assert_int_eq(mkdir(point, 0755), 0);
    ck_assert(buf_write_file_atomic(file, "", 0, 0644, NULL));
    struct stat made = {0}, link;
    cleanup_free char *data_link = mem_printf("%s/..data", dir);
    ck_assert_int_eq(lstat(data_link, &link), 0);
    while (made.st_mtim.tv_sec == 0 || (made.st_mtim.tv_sec == link.st_mtim.tv_sec && made.st_mtim.tv_nsec == link.st_mtim.tv_nsec)) {
        ck_assert(buf_write_file_atomic(in_set, "", 0, 0644, NULL)); /* until the clock of the file system has moved */
        ck_assert_int_eq(stat(in_set, &made), 0);
    }
    ck_assert(atomic_write(dir, &p, -1, &changed, NULL));
    ck_assert(!changed);
    expect_file(dir, "sub/conf", "");
    add(&p, "a", "ONE");
    ck_assert(atomic_write(dir, &p, -1, &changed, NULL));
    ck_assert(changed);
    expect_file(dir, "a", "ONE");
    expect_file(dir, "extra.conf", "");
    ck_assert_int_eq(access(point, F_OK), 0);
    ck_assert(remove_tree(dir, NULL));
}
END_TEST

START_TEST(payload_paths)
{
    cleanup_payload struct payload p = {0};
    static const char *const bad[] = {"", "/etc/passwd", "../x", "a/../../x", "..x", "a/.."};
    for (size_t i = 0; i < ARRAY_LEN(bad); i++)
        ck_assert_msg(!payload_add(&p, bad[i], "", 0, 0644, NULL), "%s", bad[i]);
    ck_assert(payload_add(&p, "a", "1", 1, 0644, NULL));
    ck_assert(payload_add(&p, "a", "2", 1, 0644, NULL));
    ck_assert_int_eq(p.count, 1);
    ck_assert_int_eq(p.items[0].data[0], '2');
    ck_assert(payload_add(&p, "bin", "a\0b", 3, 0644, NULL));
    ck_assert_int_eq(memcmp(p.items[1].data, "a\0b", 3), 0);
}
END_TEST

static int tokens_given;
static cJSON *api_request(void *userdata, const char *method, const char *path, const char *type, const cJSON *body,
                          struct error **err)
{
    (void)type;
    const char *color = userdata;
    if (strcmp(path, "/api/v1/namespaces/ns/configmaps/cm") == 0)
        return parse(*color == 'r' ? "{\"metadata\":{\"name\":\"cm\"},\"data\":{\"color\":\"red\",\"k\":\"v\"},\"binaryData\":{\"b\":\"AAE=\"}}"
                                   : "{\"metadata\":{\"name\":\"cm\"},\"data\":{\"color\":\"blue\"}}");
    if (strcmp(path, "/api/v1/namespaces/ns/configmaps/fixed") == 0)
        return parse(*color == 'r' ? "{\"metadata\":{\"name\":\"fixed\"},\"immutable\":true,\"data\":{\"color\":\"red\"}}"
                                   : "{\"metadata\":{\"name\":\"fixed\"},\"immutable\":true,\"data\":{\"color\":\"blue\"}}");
    if (strcmp(path, "/api/v1/namespaces/ns/secrets/s") == 0)
        return parse("{\"metadata\":{\"name\":\"s\"},\"data\":{\"password\":\"aHVudGVyMg==\"}}");
    if (*color == 'r' && strstr(path, "/v1beta1/clustertrustbundles?"))
        return parse("{\"items\":[{\"spec\":{\"trustBundle\":\"-----BEGIN CERTIFICATE-----\\nAA\\nAA\\n-----END CERTIFICATE-----\"}}]}");
    if (strcmp(method, "POST") == 0 && strcmp(path, "/api/v1/namespaces/ns/serviceaccounts/default/token") == 0) {
        tokens_given++;
        ck_assert_str_eq(json_str(body, "spec.boundObjectRef.uid"), "u");
        return parse("{\"status\":{\"token\":\"jwt\",\"expirationTimestamp\":\"2099-01-01T00:00:00Z\"}}");
    }
    error_set(err, 404, "NotFound", "nothing at %s", path);
    return NULL;
}

static const char pod_text[] =
    "{\"metadata\":{\"name\":\"p\",\"namespace\":\"ns\",\"uid\":\"u\",\"labels\":{\"a\":\"b\"}},\"spec\":{\"volumes\":["
    "{\"name\":\"cm\",\"configMap\":{\"name\":\"cm\"}},{\"name\":\"one\",\"configMap\":{\"name\":\"cm\",\"items\":[{\"key\":\"color\","
    "\"path\":\"x/y\",\"mode\":256}]}},{\"name\":\"empty\",\"emptyDir\":{}},{\"name\":\"unused\",\"secret\":{\"secretName\":\"none\"}},"
    "{\"name\":\"opt\",\"configMap\":{\"name\":\"none\",\"optional\":true}},"
    "{\"name\":\"host\",\"hostPath\":{\"path\":\"/tmp\",\"type\":\"Directory\"}}],"
    "\"containers\":[{\"name\":\"c\",\"volumeMounts\":[{\"name\":\"cm\",\"mountPath\":\"/cm\"},{\"name\":\"one\",\"mountPath\":\"/one\"},"
    "{\"name\":\"empty\",\"mountPath\":\"/e\"},{\"name\":\"opt\",\"mountPath\":\"/o\"},{\"name\":\"host\",\"mountPath\":\"/h\",\"readOnly\":true}]}]}}";

/* An API server without the feature gate empties the source, and one with it may have only v1beta1. */
START_TEST(trust_bundles_of_older_servers)
{
    char color = 'r';
    struct kubelet_api api = {api_request, NULL, &color};
    struct volume_node n = {.api = &api, .objects = object_cache_new(&api)};
    cleanup_json cJSON *pod = parse(pod_text);
    cleanup_json cJSON *volume = parse("{\"projected\":{\"sources\":[{},{\"clusterTrustBundle\":{\"name\":\"b\",\"path\":\"ca\"}}]}}");
    struct downward_source d = {.pod = pod};
    cleanup_payload struct payload files = {0};
    cleanup_error struct error *err = NULL;
    const struct pod_volume v = {.node = &n, .pod = pod, .resolved = volume, .downward = &d};
    ck_assert(payload_of_projected(&v, &files, NULL));
    ck_assert_str_eq(files.items[0].data, "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n");
    color = 'b';
    ck_assert(!payload_of_projected(&v, &files, &err));
    ck_assert_str_eq(err->message, "the API server does not serve ClusterTrustBundles");
    object_cache_free(n.objects);
}
END_TEST

static void expect_color(const struct volume_node *n, const char *uid, const char *color)
{
    cleanup_json cJSON *pod = parse(pod_text), *volume = parse("{\"configMap\":{\"name\":\"fixed\"}}");
    json_set_str(pod, "metadata.uid", uid);
    cleanup_payload struct payload files = {0};
    ck_assert(payload_of_config_map(&(struct pod_volume){.node = n, .pod = pod, .resolved = volume, .is_starting = true}, &files, NULL));
    ck_assert_str_eq(files.items[0].data, color);
}

START_TEST(an_immutable_config_map_is_read_again_only_after_its_last_pod)
{
    char color = 'r';
    struct kubelet_api api = {api_request, NULL, &color};
    struct volume_node n = {.root_dir = "/nonexistent", .api = &api, .objects = object_cache_new(&api)};
    expect_color(&n, "first", "red");
    color = 'b';
    expect_color(&n, "second", "red");
    ck_assert(volumes_teardown(&n, "first", NULL));
    expect_color(&n, "second", "red");
    ck_assert(volumes_teardown(&n, "second", NULL));
    expect_color(&n, "third", "blue");
    object_cache_free(n.objects);
}
END_TEST

START_TEST(volumes)
{
    cleanup_free char *root = directory(), *pods = mem_printf("%s/pods/u/volumes", root);
    char color = 'r';
    struct kubelet_api api = {api_request, NULL, &color};
    struct object_cache *cache = object_cache_new(&api);
    struct volume_node n = {root, &api, cache, NULL, NULL, NULL, NULL, false};
    cleanup_json cJSON *pod = parse(pod_text);
    struct downward_source d = {.pod = pod};
    struct error *err = NULL;
    ck_assert_msg(volumes_ensure(&n, &d, 0, &err), "%s", error_message(err));
    expect_file(pods, "kubernetes.io~configmap/cm/color", "red");
    expect_file(pods, "kubernetes.io~configmap/cm/k", "v");
    expect_file(pods, "kubernetes.io~configmap/one/x/y", "red");
    struct stat st;
    cleanup_free char *moded = mem_printf("%s/kubernetes.io~configmap/one/x/y", pods);
    cleanup_free char *empty = mem_printf("%s/kubernetes.io~empty-dir/empty", pods);
    ck_assert_int_eq(stat(moded, &st), 0);
    ck_assert_int_eq(st.st_mode & 0777, 0400);
    ck_assert_int_eq(stat(empty, &st), 0);
    ck_assert_int_eq(st.st_mode & 0777, 0777);
    /* Changed in the API: changed in the pod. What was fetched within the millisecond that a look begins in serves it. */
    for (int64_t fetched_ms = time_monotonic_ms(); time_monotonic_ms() == fetched_ms;)
        ;
    color = 'b';
    ck_assert(volumes_ensure(&n, &d, 0, NULL));
    expect_file(pods, "kubernetes.io~configmap/cm/color", "blue");
    expect_file(pods, "kubernetes.io~configmap/cm/k", NULL);

    cleanup_mounts struct translate_mounts mounts = {0};
    ck_assert(volumes_mounts(&n, pod, json_path(pod, "spec.containers")->child, NULL, &mounts, NULL));
    ck_assert_int_eq(mounts.count, 5);
    ck_assert(mounts.items[0].readonly); /* nobody may write to what the API owns */
    ck_assert(!mounts.items[2].readonly);
    ck_assert_str_eq(mounts.items[4].host_path, "/tmp");
    ck_assert(mounts.items[4].readonly);

    static const char *const failing[][2] = {
        {"{\"name\":\"cm\",\"configMap\":{\"name\":\"gone\"}}", "MountVolume.SetUp failed for volume \"cm\" : configmap \"gone\" not found"},
        {"{\"name\":\"cm\",\"hostPath\":{\"path\":\"/etc/hostname-none\",\"type\":\"File\"}}",
         "MountVolume.SetUp failed for volume \"cm\" : hostPath type check failed: /etc/hostname-none is not a file"},
        {"{\"name\":\"cm\",\"configMap\":{\"name\":\"cm\",\"items\":[{\"key\":\"zz\",\"path\":\"z\"}]}}",
         "MountVolume.SetUp failed for volume \"cm\" : configmap references non-existent config key: zz"},
        {"{\"name\":\"cm\",\"configMap\":{\"name\":\"cm\",\"items\":[{\"key\":\"color\",\"path\":\"../z\"}]}}",
         "MountVolume.SetUp failed for volume \"cm\" : invalid path: ../z"},
    };
    for (size_t i = 0; i < ARRAY_LEN(failing); i++) {
        cleanup_json cJSON *bad = parse(pod_text);
        cJSON_ReplaceItemInArray(json_path(bad, "spec.volumes"), 0, parse(failing[i][0]));
        struct downward_source of_bad = {.pod = bad};
        cleanup_error struct error *why = NULL;
        ck_assert_int_eq(unlink(moded), 0);
        ck_assert(!volumes_ensure(&n, &of_bad, i % 2 ? 0 : 1, &why)); /* starting, or running */
        ck_assert_str_eq(why->message, failing[i][1]);
        expect_file(pods, "kubernetes.io~configmap/one/x/y", "blue"); /* later volumes are still renewed */
    }
    ck_assert(volumes_teardown(&n, "u", &err));
    ck_assert(volumes_teardown(&n, "u", &err)); /* nothing left to do */
    cleanup_free char *dir = volumes_pod_dir(&n, "u");
    ck_assert_int_ne(access(dir, F_OK), 0);
    object_cache_free(cache);
    ck_assert(remove_tree(root, NULL));
}
END_TEST

/* What needs mounts: in a mount namespace of its own, where that is allowed. */
static bool own_mounts(void)
{
    return unshare(CLONE_NEWNS) == 0 && mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL) == 0;
}

START_TEST(volumes_in_memory)
{
    if (!own_mounts())
        return;
    cleanup_free char *root = directory(), *pods = mem_printf("%s/pods/u/volumes", root);
    char color = 'r';
    struct kubelet_api api = {api_request, NULL, &color};
    struct object_cache *cache = object_cache_new(&api);
    struct volume_node n = {root, &api, cache, NULL, NULL, NULL, NULL, false};
    cleanup_json cJSON *pod = parse(
        "{\"metadata\":{\"name\":\"p\",\"namespace\":\"ns\",\"uid\":\"u\",\"labels\":{\"a\":\"b\"}},\"spec\":{\"securityContext\":{\"fsGroup\":4242},"
        "\"volumes\":[{\"name\":\"m\",\"emptyDir\":{\"medium\":\"Memory\",\"sizeLimit\":\"1Mi\"}},{\"name\":\"s\",\"secret\":{\"secretName\":\"s\","
        "\"defaultMode\":256}},{\"name\":\"all\",\"projected\":{\"sources\":[{\"serviceAccountToken\":{\"path\":\"token\"}},{\"configMap\":"
        "{\"name\":\"cm\"}},{\"downwardAPI\":{\"items\":[{\"path\":\"labels\",\"fieldRef\":{\"fieldPath\":\"metadata.labels\"}}]}}]}}],"
        "\"containers\":[{\"name\":\"c\",\"resources\":{\"limits\":{\"memory\":\"512Ki\"}},\"volumeMounts\":[{\"name\":\"m\",\"mountPath\":\"/m\"},{\"name\":\"s\",\"mountPath\":\"/s\"},{\"name\":\"all\","
        "\"mountPath\":\"/all\"}]}]}}");
    struct downward_source d = {.pod = pod};
    struct error *err = NULL;
    ck_assert_msg(volumes_ensure(&n, &d, 0, &err), "%s", error_message(err));
    ck_assert_msg(volumes_ensure(&n, &d, 0, &err), "%s", error_message(err));
    ck_assert_int_eq(tokens_given, 1);
    volume_tokens_forget("u");
    ck_assert_msg(volumes_ensure(&n, &d, 0, &err), "%s", error_message(err));
    ck_assert_int_eq(tokens_given, 2);
    expect_file(pods, "kubernetes.io~secret/s/password", "hunter2");
    expect_file(pods, "kubernetes.io~projected/all/token", "jwt");
    expect_file(pods, "kubernetes.io~projected/all/color", "red");
    expect_file(pods, "kubernetes.io~projected/all/labels", "a=\"b\"");
    struct stat st, root_st;
    cleanup_free char *secret = mem_printf("%s/kubernetes.io~secret/s/password", pods);
    cleanup_free char *memory = mem_printf("%s/kubernetes.io~empty-dir/m", pods);
    ck_assert_int_eq(stat(secret, &st), 0);
    ck_assert_int_eq(stat(root, &root_st), 0);
    ck_assert_int_ne(st.st_dev, root_st.st_dev); /* not on the disk */
    ck_assert_int_eq(st.st_mode & 0777, 0440);
    ck_assert_int_eq(st.st_gid, 4242);
    ck_assert_int_eq(stat(memory, &st), 0);
    ck_assert_int_ne(st.st_dev, root_st.st_dev);
    struct statvfs fs; /* the pod's limit is less than its sizeLimit */
    ck_assert_int_eq(statvfs(memory, &fs), 0);
    ck_assert_int_eq(fs.f_blocks * fs.f_frsize, 512 * 1024);
    ck_assert_int_eq(st.st_gid, 4242);
    ck_assert_msg(volumes_teardown(&n, "u", &err), "%s", error_message(err));
    object_cache_free(cache);
    ck_assert(remove_tree(root, NULL));
}
END_TEST

START_TEST(subpaths)
{
    if (!own_mounts())
        return;
    cleanup_free char *root = directory(), *volume = mem_printf("%s/v", root), *target = mem_printf("%s/t/0", root);
    cleanup_free char *file = mem_printf("%s/f", volume), *outside = mem_printf("%s/outside", root);
    ck_assert(make_directories(volume, 0777, NULL));
    ck_assert_int_eq(chmod(volume, 0777), 0);
    ck_assert(buf_write_file_atomic(file, "in", 2, 0644, NULL));
    ck_assert(buf_write_file_atomic(outside, "out", 3, 0644, NULL));
    struct error *err = NULL;
    cleanup_free char *one = subpath_bind(volume, "f", target, false, &err);
    ck_assert_msg(one != NULL, "%s", error_message(err));
    expect_file(root, "t/0", "in");
    /* Directories that are missing are made, with the volume's permissions. */
    cleanup_free char *two = subpath_bind(volume, "a/b", target, false, &err);
    ck_assert_msg(two != NULL, "%s", error_message(err));
    struct stat st;
    ck_assert_int_eq(stat(target, &st), 0);
    ck_assert(S_ISDIR(st.st_mode));
    ck_assert_int_eq(st.st_mode & 0777, 0777);
    /* ... and for its group; two dots in a name are no way up. */
    ck_assert_int_eq(chown(volume, 0, 4242), 0);
    ck_assert_int_eq(chmod(volume, 02770), 0);
    cleanup_free char *three = subpath_bind(volume, "v1..2/..c", target, false, &err);
    ck_assert_msg(three != NULL, "%s", error_message(err));
    ck_assert_int_eq(stat(target, &st), 0);
    ck_assert_int_eq(st.st_mode & 07777, 02770);
    ck_assert_int_eq(st.st_gid, 4242);
    /* An absolute link may stay inside. */
    cleanup_free char *absolute = mem_printf("%s/absolute", volume);
    ck_assert_int_eq(symlink(file, absolute), 0);
    cleanup_free char *four = subpath_bind(volume, "absolute", target, false, &err);
    ck_assert_msg(four != NULL, "%s", error_message(err));
    expect_file(root, "t/0", "in");
    /* No way out. */
    cleanup_free char *evil = mem_printf("%s/evil", volume), *up = mem_printf("%s/up", volume);
    ck_assert_int_eq(symlink(root, evil), 0);
    ck_assert_int_eq(symlink("..", up), 0);
    static const char *const bad[] = {"evil/outside", "evil", "up/outside", "../outside", "a/../../outside", "/etc/passwd", "evil/new"};
    for (size_t i = 0; i < ARRAY_LEN(bad); i++) {
        cleanup_free char *got = subpath_bind(volume, bad[i], target, false, NULL);
        ck_assert_msg(got == NULL, "%s", bad[i]);
    }
    umount2(target, MNT_DETACH);
    ck_assert(remove_tree(root, NULL));
}
END_TEST

/* A root directory behind a link, with a directory of the host and one that a claim brought mounted below it. */
START_TEST(nothing_mounted_is_removed)
{
    if (!own_mounts())
        return;
    cleanup_free char *dir = directory(), *real = mem_printf("%s/real", dir), *root = mem_printf("%s/root", dir);
    cleanup_free char *users = mem_printf("%s/users", dir), *file = mem_printf("%s/precious", users);
    cleanup_free char *at = mem_printf("%s/pods/u/volumes/kubernetes.io~local-volume/pv", root), *pod = mem_printf("%s/pods/u", root);
    ck_assert(make_directories(real, 0755, NULL) && make_directories(users, 0755, NULL));
    ck_assert_int_eq(symlink(real, root), 0);
    ck_assert(make_directories(at, 0755, NULL) && buf_write_file_atomic(file, "x", 1, 0644, NULL));
    ck_assert_int_eq(mount(users, at, NULL, MS_BIND, NULL), 0); /* of the same file system */
    ck_assert(mounted_at(at));
    struct error *err = NULL;
    ck_assert(!remove_tree(pod, &err));
    ck_assert_msg(strstr(error_message(err), "pv is a mount point") != NULL, "%s", error_message(err));
    error_free(err);
    err = NULL;
    expect_file(users, "precious", "x");
    struct volume_node n = {.root_dir = root};
    ck_assert_msg(volumes_teardown(&n, "u", &err), "%s", error_message(err));
    ck_assert_int_ne(access(pod, F_OK), 0);
    expect_file(users, "precious", "x");
    ck_assert(remove_tree(dir, NULL));
}
END_TEST

/* What any container can do in an emptyDir. */
START_TEST(teardown_follows_no_link_of_a_container)
{
    cleanup_free char *root = directory(), *outside = mem_printf("%s/outside", root), *file = mem_printf("%s/precious", outside);
    cleanup_free char *pod = mem_printf("%s/pods/u", root), *volume = mem_printf("%s/volumes/kubernetes.io~empty-dir/v", pod);
    ck_assert(make_directories(volume, 0777, NULL) && make_directories(outside, 0755, NULL));
    ck_assert(buf_write_file_atomic(file, "x", 1, 0644, NULL));
    const char *const targets[] = {outside, file, "../../../../../outside", "."};
    for (size_t i = 0; i < ARRAY_LEN(targets); i++) {
        cleanup_free char *link = mem_printf("%s/%zu", volume, i);
        ck_assert_int_eq(symlink(targets[i], link), 0);
        ck_assert_int_eq(access(link, F_OK), 0);
    }
    bool is_removed = volumes_teardown(&(struct volume_node){.root_dir = root}, "u", NULL);
    expect_file(outside, "precious", "x");
    ck_assert(is_removed && access(pod, F_OK) != 0);
    ck_assert(remove_tree(root, NULL));
}
END_TEST

/* The second write compares with what the first one has left. */
static void *write_twice(void *dir)
{
    cleanup_buf struct buf path = {0};
    while (path.len < 3900)
        buf_adds(&path, "d/");
    buf_adds(&path, "file");
    cleanup_payload struct payload p = {0};
    add(&p, path.data, "x");
    return atomic_write(dir, &p, -1, NULL, NULL) && atomic_write(dir, &p, -1, NULL, NULL) ? dir : NULL;
}

START_TEST(the_files_of_a_volume_are_limited)
{
    cleanup_payload struct payload p = {0};
    cleanup_free char *mib = mem_alloc(1 << 20);
    for (int i = 0; i < 128; i++) { /* each replaces an earlier one */
        cleanup_free char *path = mem_printf("%d", i % 64);
        ck_assert(payload_add(&p, path, mib, 1 << 20, 0644, NULL));
    }
    cleanup_error struct error *err = NULL;
    ck_assert(!payload_add(&p, "more", "x", 1, 0644, &err));
    ck_assert_str_eq(error_message(err), "the volume's files are larger than the limit of 64 MiB");
}
END_TEST

START_TEST(an_item_with_a_deep_path_is_written)
{
    cleanup_free char *dir = directory();
    pthread_t writer;
    void *written = NULL;
    ck_assert(thread_start(&writer, write_twice, dir) && pthread_join(writer, &written) == 0);
    ck_assert_ptr_nonnull(written);
    ck_assert(remove_tree(dir, NULL));
}
END_TEST

START_TEST(nested_mounts_get_their_places)
{
    cleanup_free char *root = directory(), *volume = mem_printf("%s/volume", root);
    ck_assert(make_directories(volume, 0755, NULL));
    cleanup_mounts struct translate_mounts mounts = {0};
    translate_mounts_add(&mounts, "/tmp", "/conf/a/directory", false, NULL);
    translate_mounts_add(&mounts, volume, "/conf/", true, NULL);
    mounts.items[1].of_api = true;
    translate_mounts_add(&mounts, "/etc/passwd", "/conf/b/file", true, NULL);
    translate_mounts_add(&mounts, "/tmp", "/configuration", false, NULL);
    translate_mounts_add(&mounts, "/tmp", "/conf/../outside", false, NULL);
    bool has_file = false;
    ck_assert(nested_mount_points_make(&mounts, &has_file, NULL) && has_file);
    ck_assert(nested_mount_points_make(&mounts, &has_file, NULL)); /* as for a restart */
    cleanup_free char *made = mem_printf("%s/a/directory", volume);
    ck_assert_int_eq(rmdir(made), 0);
    expect_file(volume, "b/file", "");
    cleanup_free char *beside = mem_printf("%s/iguration", volume),
                      *outside = mem_printf("%s/outside", root);
    ck_assert(access(beside, F_OK) != 0 && access(outside, F_OK) != 0);
    ck_assert(remove_tree(root, NULL));
}
END_TEST

START_TEST(huge_pages)
{
    static const struct {
        const char *requests, *second, *medium, *option, *error;
    } cases[] = {
        {"\"hugepages-2Mi\":\"4Mi\"", "", "HugePages", "pagesize=2097152", NULL},
        {"\"hugepages-2Mi\":\"4Mi\"", "", "HugePages-2Mi", "pagesize=2097152", NULL},
        {"\"hugepages-2Mi\":\"4Mi\"", "\"hugepages-1Gi\":\"1Gi\"", "HugePages-1Gi", "pagesize=1073741824", NULL},
        {"\"hugepages-2Mi\":\"4Mi\"", "\"hugepages-1Gi\":\"1Gi\"", "HugePages", NULL, "multiple huge page sizes"},
        {"\"hugepages-2Mi\":\"4Mi\"", "", "HugePages-1Gi", NULL, "no resource request for huge pages"},
        {"\"memory\":\"4Mi\"", "\"cpu\":1", "HugePages", NULL, "no resource request for huge pages"},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        cleanup_free char *text = mem_printf("{\"spec\":{\"initContainers\":[{\"name\":\"a\",\"resources\":{\"requests\":{%s}}}],"
                                             "\"containers\":[{\"name\":\"b\",\"resources\":{\"requests\":{%s}}}]}}",
                                             cases[i].requests, cases[i].second);
        cleanup_json cJSON *pod = json_parse(text, strlen(text), NULL);
        ck_assert_ptr_nonnull(pod);
        cleanup_error struct error *err = NULL;
        cleanup_free char *option = volume_huge_page_option(pod, cases[i].medium, &err);
        if (cases[i].option)
            ck_assert_str_eq(option ? option : error_message(err), cases[i].option);
        else
            ck_assert(!option && strstr(error_message(err), cases[i].error));
    }
}
END_TEST

int main(void)
{
    Suite *s = suite_create("kubelet volumes");
    TCase *t = tcase_create("all");
    tcase_set_timeout(t, 60);
    tcase_add_test(t, atomic_sets);
    tcase_add_test(t, atomic_keeps_mount_points);
    tcase_add_test(t, payload_paths);
    tcase_add_test(t, volumes);
    tcase_add_test(t, trust_bundles_of_older_servers);
    tcase_add_test(t, an_immutable_config_map_is_read_again_only_after_its_last_pod);
    tcase_add_test(t, volumes_in_memory);
    tcase_add_test(t, nested_mounts_get_their_places);
    tcase_add_test(t, huge_pages);
    tcase_add_test(t, subpaths);
    tcase_add_test(t, nothing_mounted_is_removed);
    tcase_add_test(t, an_item_with_a_deep_path_is_written);
    tcase_add_test(t, the_files_of_a_volume_are_limited);
    tcase_add_test(t, teardown_follows_no_link_of_a_container);
    suite_add_tcase(s, t);
    return suite_run(s);
}
