/* Which images, dead containers and rotated logs the kubelet removes, and which it keeps. */
#include <glob.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>
#include "common/base/text.h"
#include "common/linux/remove_tree.h"
#include "common/cri-client/containerd_images.pb-c.h"
#include "kubelet/files/log_directory.h"
#include "kubelet/garbage/garbage.h"
#include "kubelet/pod/pod.h"
#include "tests/unit/kubelet/fake_runtime.h"
#include "tests/unit/suite.h"

enum { DISK_BYTES = 1000, IMAGE_BYTES = 50, HOUR_MS = 3600000 };

static char root[] = "/tmp/skiff-garbage-XXXXXX";
static struct fake_runtime runtime = {.lock = PTHREAD_MUTEX_INITIALIZER};
static struct buf removed, events;
static const char *failing = ""; /* a method of the runtime, or "statvfs" */
static int failure_code = 500, percent_used;

/* The image file system. NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name) */
int statvfs(const char *path, struct statvfs *fs)
{
    (void)path;
    *fs = (struct statvfs){.f_frsize = DISK_BYTES / 100,
                           .f_blocks = 100,
                           .f_bavail = (fsblkcnt_t)(100 - percent_used)};
    return same_text(failing, "statvfs") ? -1 : 0;
}

static struct image {
    char *id, *tag, *digest;
    bool is_pinned;
} images[] = {
    {"a", "r.io/a:1", "r.io/a@sha256:a", false},
    {"b", NULL, NULL, false},
    {"imported", "r.io/imported:1", NULL, false},
    {"pinned", "r.io/pinned:1", "r.io/pinned@sha256:p", true},
    {"labelled", "r.io/labelled:1", "r.io/labelled@sha256:l", false},
    {"pause", "r.io/pause:1", "r.io/pause@sha256:s", false},
    {"short", "docker.io/library/short:latest", "docker.io/library/short@sha256:d", false},
};

static ProtobufCMessage *list_images(const ProtobufCMessageDescriptor *type)
{
    Runtime__V1__ListImagesResponse list = RUNTIME__V1__LIST_IMAGES_RESPONSE__INIT;
    Runtime__V1__Image items[ARRAY_LEN(images)], *pointers[ARRAY_LEN(images)];
    for (size_t i = 0; i < ARRAY_LEN(images); i++) {
        runtime__v1__image__init(pointers[i] = &items[i]);
        items[i].id = images[i].id;
        items[i].size = IMAGE_BYTES;
        items[i].pinned = images[i].is_pinned;
        items[i].repo_tags = &images[i].tag;
        items[i].n_repo_tags = images[i].tag != NULL;
        items[i].repo_digests = &images[i].digest;
        items[i].n_repo_digests = images[i].digest != NULL;
    }
    list.images = pointers;
    list.n_images = ARRAY_LEN(images);
    return fake_answer(&list, type);
}

static ProtobufCMessage *list_labelled_images(const ProtobufCMessageDescriptor *type)
{
    Containerd__Services__Images__V1__ListImagesResponse list =
        CONTAINERD__SERVICES__IMAGES__V1__LIST_IMAGES_RESPONSE__INIT;
    Containerd__Services__Images__V1__Image image = CONTAINERD__SERVICES__IMAGES__V1__IMAGE__INIT,
                                            *pointer = &image;
    image.name = "r.io/labelled:1";
    list.images = &pointer;
    list.n_images = 1;
    return fake_answer(&list, type);
}

/* It notes removals, but keeps the images. */
static bool call(void *userdata, const char *path, const ProtobufCMessage *request,
                 const ProtobufCMessageDescriptor *type, int64_t timeout_ms,
                 ProtobufCMessage **answer, struct error **err)
{
    const char *method = strrchr(path, '/') + 1;
    *answer = NULL;
    if (same_text(method, failing)) {
        error_set(err, failure_code, failure_code == 501 ? "Unimplemented" : "Unknown", "failed");
    } else if (same_text(method, "ListImages")) {
        *answer = list_images(type);
    } else if (same_text(method, "List")) {
        *answer = list_labelled_images(type);
    } else if (same_text(method, "RemoveImage")) {
        buf_printf(&removed, "%s ", ((Runtime__V1__RemoveImageRequest *)request)->image->image);
        *answer = protobuf_c_message_unpack(type, NULL, 0, (const uint8_t *)"");
    } else {
        return fake_call(userdata, path, request, type, timeout_ms, answer, err);
    }
    return *answer != NULL;
}

static void note_event(void *userdata, const cJSON *object, const char *field, const char *type,
                       const char *reason, const char *message)
{
    (void)userdata, (void)object, (void)field, (void)type;
    buf_printf(&events, "%s: %s", reason, message);
}

static struct kubelet kubelet = {.node_name = "n1",
                                 .runtime_name = "containerd",
                                 .image_dir = "/images",
                                 .api.event = note_event,
                                 .cri = {.call = call, .userdata = &runtime},
                                 .volumes.root_dir = root,
                                 .lock = PTHREAD_MUTEX_INITIALIZER};

static void enter_directory(void)
{
    ck_assert(mkdtemp(root) && chdir(root) == 0);
}

static void remove_directory(void)
{
    ck_assert(remove_tree(root, NULL));
}

static void add_container(const char *name, int state, const char *sandbox, const char *image)
{
    int number = runtime.container_count++;
    struct fake_container *c = &runtime.containers[number];
    *c = (struct fake_container){.uid = "u", .state = state, .created = number + 1};
    snprintf(c->id, sizeof c->id, "%d", number);
    snprintf(c->name, sizeof c->name, "%s", name);
    snprintf(c->sandbox, sizeof c->sandbox, "%s", sandbox);
    snprintf(c->image, sizeof c->image, "%s", image);
}

/* The order in which images of the same age go is open. */
static void assert_removed(const char *wanted)
{
    cleanup_json cJSON *names = json_split_commas(wanted);
    size_t length = 0;
    const cJSON *name;
    cJSON_ArrayForEach (name, names) {
        cleanup_free char *word = mem_printf(" %s ", name->valuestring);
        cleanup_free char *all = mem_printf(" %s", buf_str(&removed));
        ck_assert_msg(strstr(all, word), "%s is not among:%s", word, all);
        length += strlen(word) - 1;
    }
    ck_assert_msg(length == removed.len, "wanted %s, got %s", wanted, buf_str(&removed));
    buf_clear(&removed);
}

#define UNUSED "a,b,imported,short"
static const struct {
    struct garbage_options options;
    const char *of_container, *of_volume, *failing, *removed;
    int failure_code;
} protections[] = {
    {.removed = UNUSED},
    {.of_container = "a", .removed = "b,imported,short"},
    {.of_container = "r.io/a:1", .removed = "b,imported,short"},
    {.of_container = "r.io/a@sha256:a", .removed = "b,imported,short"},
    {.of_volume = "b", .removed = "a,imported,short"},
    {.options.keep_imported = true, .removed = "a,b,short"},
    {.options.pinned_images = "b,short", .removed = "a,imported"},
    {.options.pinned_images = "short:2,r.io/a:1", .removed = "b,imported,short"},
    {.options.pinned_images = "short:2@sha256:d", .removed = "a,b,imported"},
    {.options.image_min_age_ms = HOUR_MS, .removed = ""},
    {.failing = "ListContainers", .removed = ""},
    {.failing = "ListImages", .removed = ""},
    {.failing = "List", .removed = ""},
    {.failing = "List", .failure_code = 501, .removed = UNUSED ",labelled"},
};

START_TEST(only_images_that_nothing_protects_are_removed)
{
    struct garbage_options options = protections[_i].options;
    options.sandbox_image = "r.io/pause:1";
    images_setup(&options);
    failing = protections[_i].failing ? protections[_i].failing : "";
    failure_code = protections[_i].failure_code;
    add_container("other", CONTAINER_RUNNING, "s", "r.io/other:1");
    if (protections[_i].of_container)
        add_container("c", CONTAINER_EXITED, "s", protections[_i].of_container);
    if (protections[_i].of_volume)
        ck_assert(make_directories("pods/u/image-volumes", 0700, NULL) &&
                  symlink(protections[_i].of_volume, "pods/u/image-volumes/v") == 0);
    garbage_remove_unused_images(&kubelet);
    assert_removed(protections[_i].removed);
    percent_used = 100;
    images_collect(&kubelet, &options);
    assert_removed(protections[_i].removed);
}
END_TEST

static const struct {
    int percent_used;
    int64_t max_age_ms;
    const char *failing, *removed, *event;
} pressures[] = {
    {84, 0, "", "", ""},
    {85, 0, "", "a", ""},
    {86, 0, "", "a,b", ""},
    {100, 0, "", UNUSED, ""},
    {85, 0, "RemoveImage", "", "Attempted to free 50 bytes, but only found 0 bytes"},
    {100, 1, "statvfs", "", ""},
    {0, HOUR_MS, "", "", ""},
    {0, 1, "", UNUSED, ""},
};

START_TEST(images_go_from_the_high_threshold_to_the_low_one_and_by_age)
{
    struct garbage_options options = {
        .image_high = 85, .image_low = 80, .sandbox_image = "r.io/pause:1"};
    images_setup(&options);
    static const char *const uses[] = {"short", "a", "b", "imported", "short"};
    for (size_t i = 0; i < ARRAY_LEN(uses); i++) {
        add_container("c", CONTAINER_RUNNING, "s", uses[i]);
        images_collect(&kubelet, &options);
        runtime.container_count = 0;
        time_sleep_ms(3);
    }
    percent_used = pressures[_i].percent_used;
    failing = pressures[_i].failing;
    options.image_max_age_ms = pressures[_i].max_age_ms;
    images_collect(&kubelet, &options);
    assert_removed(pressures[_i].removed);
    ck_assert_msg(*pressures[_i].event ? strstr(buf_str(&events), pressures[_i].event) != NULL
                                       : !events.len,
                  "events: %s", buf_str(&events));
}
END_TEST

static void create_file(const char *name, size_t size)
{
    ck_assert(buf_write_file_atomic(name, "0123456789", size, 0600, NULL));
}

/* Oldest first. A container is its name, its state (running or exited) and its sandbox. A sandbox
 * is ready or stopped. What is removed becomes "-". */
static const struct {
    const char *containers, *sandboxes;
    bool is_syncing;
    const char *failing, *left;
} leftovers[] = {
    {"ae0 ar0", "r", false, "", "ae0 ar0 r"},
    {"ae0 ae0 ae0 ar0", "r", false, "", "--- --- ae0 ar0 r"},
    {"ae0 be0 ae0 ce0", "r", false, "", "--- be0 ae0 ce0 r"},
    {"ar0 ae0 ae0", "r", false, "", "ar0 --- ae0 r"},
    {"ae0 ae0", "r", true, "", "ae0 ae0 r"},
    {"ae0 ae0", "sr", false, "ListPodSandbox", "ae0 ae0 sr"},
    {"ae0 ae0", "ssr", false, "ListContainers", "ae0 ae0 ssr"},
    {"ae0 ae0", "r", false, "RemoveContainer", "ae0 ae0 r"},
    {"ae0 ar2", "ssr", false, "", "ae0 ar2 s-r"},
    {"ae0", "srss", false, "", "ae0 sr-s"},
    {"ar1", "sr", false, "", "ar1 -r"},
};

START_TEST(the_newest_dead_container_of_each_name_stays_with_its_log_and_sandbox)
{
    const char *containers = leftovers[_i].containers, *sandboxes = leftovers[_i].sandboxes;
    for (size_t at = 0; at < strlen(containers); at += 4)
        add_container((char[]){containers[at], 0},
                      containers[at + 1] == 'e' ? CONTAINER_EXITED : CONTAINER_RUNNING,
                      (char[]){containers[at + 2], 0}, "a");
    for (int i = 0; sandboxes[i]; i = ++runtime.sandbox_count) {
        runtime.sandboxes[i].id[0] = (char)('0' + i);
        runtime.sandboxes[i].uid[0] = 'u';
        runtime.sandboxes[i].ready = sandboxes[i] == 'r';
        runtime.sandboxes[i].created = i + 1;
    }
    static struct pod pod = {
        .refs = 1, .uid = "u", .lock = PTHREAD_MUTEX_INITIALIZER, .queued = true};
    static struct pod *pods[] = {&pod};
    pod.running = leftovers[_i].is_syncing;
    kubelet.pods = pods;
    kubelet.pod_count = 1;
    ck_assert(cri_list_containers(&kubelet.cri, "u", &pod.containers, NULL) &&
              cri_list_sandboxes(&kubelet.cri, "u", &pod.sandboxes, NULL));
    for (size_t i = 0; i < pod.containers.count; i++) {
        free(pod.containers.items[i].log_path);
        create_file(pod.containers.items[i].log_path = mem_strdup(pod.containers.items[i].id), 1);
    }
    failing = leftovers[_i].failing;
    garbage_remove_dead(&kubelet);
    cleanup_buf struct buf left = {0};
    for (int i = 0; i < runtime.container_count; i++) {
        const struct fake_container *c = &runtime.containers[i];
        ck_assert_int_eq(access(c->id, F_OK) != 0, c->removed);
        buf_printf(&left, "%.3s ", c->removed ? "---" : containers + 4 * i);
    }
    for (int i = 0; i < runtime.sandbox_count; i++)
        buf_addc(&left, runtime.sandboxes[i].removed ? '-' : sandboxes[i]);
    ck_assert_str_eq(left.data, leftovers[_i].left);
}
END_TEST

static bool reopen_log(void *userdata, struct error **err)
{
    (void)userdata, (void)err;
    return true;
}

/* The files beside 0.log, without the one that the rotation makes. A name with "@" is a link, which
 * cannot be compressed. */
static const struct {
    int64_t max_files;
    const char *before, *after;
} rotations[] = {
    {2, "0.log.1.gz,0.log.12", ""},
    {3, "0.log.1.gz,0.log.12", "0.log.12.gz "},
    {4, "0.log.13,0.log.11.gz,0.log.12.gz", "0.log.12.gz 0.log.13.gz "},
    {2, "0.log1,1.log.1", "0.log1 1.log.1 "},
    {4, "@0.log.11", "0.log.11 "},
};

START_TEST(a_rotation_removes_the_oldest_files_and_compresses_the_others)
{
    cleanup_json cJSON *names = json_split_commas(rotations[_i].before);
    const cJSON *name;
    cJSON_ArrayForEach (name, names) {
        if (*name->valuestring == '@')
            ck_assert_int_eq(symlink("/dev/null", name->valuestring + 1), 0);
        else
            create_file(name->valuestring, 1);
    }
    create_file("0.log", 10);
    cleanup_error struct error *err = NULL;
    ck_assert(log_rotate("./0.log", 10, rotations[_i].max_files, reopen_log, NULL, &err));
    glob_t found;
    ck_assert_int_eq(glob("*", 0, NULL, &found), 0);
    cleanup_buf struct buf after = {0};
    for (size_t i = 0; i < found.gl_pathc; i++)
        if (!strchr(found.gl_pathv[i], '-'))
            buf_printf(&after, "%s ", found.gl_pathv[i]);
    globfree(&found);
    ck_assert_str_eq(buf_str(&after), rotations[_i].after);
}
END_TEST

START_TEST(the_file_of_a_flood_is_not_compressed)
{
    create_file("0.log.1", 1);
    ck_assert_int_eq(truncate("0.log.1", 1L << 30), 0);
    create_file("0.log", 10);
    ck_assert(log_rotate("./0.log", 10, 5, reopen_log, NULL, NULL));
    ck_assert(access("0.log.1", F_OK) == 0 && access("0.log.1.gz", F_OK) != 0);
}
END_TEST

START_TEST(rotated_files_are_removed_with_their_log)
{
    static const char *const names[] = {"1.log", "1.log.1.gz", "1.log.2", "10.log", "10.log.1"};
    for (size_t i = 0; i < ARRAY_LEN(names); i++)
        create_file(names[i], 1);
    cleanup_free char *path = realpath("1.log", NULL);
    log_directory_remove(path);
    for (size_t i = 0; i < ARRAY_LEN(names); i++)
        ck_assert_msg((access(names[i], F_OK) == 0) == (i >= 3), "%s", names[i]);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("garbage");
    TCase *t = tcase_create("garbage");
    tcase_add_checked_fixture(t, enter_directory, remove_directory);
    tcase_add_loop_test(t, only_images_that_nothing_protects_are_removed, 0,
                        ARRAY_LEN(protections));
    tcase_add_loop_test(t, images_go_from_the_high_threshold_to_the_low_one_and_by_age, 0,
                        ARRAY_LEN(pressures));
    tcase_add_loop_test(t, the_newest_dead_container_of_each_name_stays_with_its_log_and_sandbox, 0,
                        ARRAY_LEN(leftovers));
    tcase_add_loop_test(t, a_rotation_removes_the_oldest_files_and_compresses_the_others, 0,
                        ARRAY_LEN(rotations));
    tcase_add_test(t, the_file_of_a_flood_is_not_compressed);
    tcase_add_test(t, rotated_files_are_removed_with_their_log);
    suite_add_tcase(s, t);
    return suite_run(s);
}
