/* Importing Skiff's own images, with a script in place of the skiff command. */
#include <pthread.h>
#include "common/base/mem.h"
#include "common/linux/remove_tree.h"
#include "fake_runtime.h"
#include "kubelet/cri/bundled_images.h"
#include "tests/unit/suite.h"

enum { WAITERS = 4 };

static char directory[] = "/tmp/test-bundled-XXXXXX";
static struct bundled_images *images;

/* The image is present once the script has created a file. */
static bool answer_status(void *userdata, const char *method, const ProtobufCMessage *request,
                          const ProtobufCMessageDescriptor *type, int64_t timeout_ms,
                          ProtobufCMessage **answer, struct error **err)
{
    (void)userdata;
    struct fake_runtime runtime = {.lock = PTHREAD_MUTEX_INITIALIZER,
                                   .image_present = access("imported", F_OK) == 0};
    return fake_call(&runtime, method, request, type, timeout_ms, answer, err);
}

/* Returns the image's ID or the error. */
static void *ensure_pause(void *unused)
{
    (void)unused;
    cleanup_error struct error *err = NULL;
    char *id =
        bundled_images_ensure(images, &(struct cri){answer_status, NULL, 0}, "pause:1", &err);
    return id ? id : mem_strdup(err->message);
}

static void set_up(const char *ending)
{
    ck_assert(mkdtemp(directory) && chdir(directory) == 0);
    cleanup_free char *script = mem_printf("#!/bin/sh\necho \"$*\" >>calls\n%s\n", ending);
    ck_assert(buf_write_file_atomic("skiff", script, strlen(script), 0755, NULL));
    images = bundled_images_new("pause:1,dns:1", "./skiff");
}

static void tear_down(const char *expected_calls)
{
    cleanup_buf struct buf calls = {0};
    ck_assert(buf_read_file(&calls, "calls", NULL));
    ck_assert_str_eq(calls.data, expected_calls);
    bundled_images_free(images);
    ck_assert(remove_tree(directory, NULL));
}

START_TEST(pods_that_wait_together_share_one_import)
{
    set_up("sleep 0.1; touch imported");
    ck_assert(bundled_images_include(images, "dns:1") && !bundled_images_include(images, "dns"));
    pthread_t threads[WAITERS];
    for (size_t i = 0; i < WAITERS; i++)
        ck_assert_int_eq(pthread_create(&threads[i], NULL, ensure_pause, NULL), 0);
    for (size_t i = 0; i < WAITERS; i++) {
        cleanup_free void *id = NULL;
        pthread_join(threads[i], &id);
        ck_assert_str_eq(id, "sha256:1");
    }
    tear_down("image --bundled pause:1\n");
}
END_TEST

START_TEST(a_failure_is_explained_and_tried_again_later)
{
    set_up("echo 'skiff: the archive is missing' >&2; exit 1");
    for (int i = 0; i < 2; i++) {
        cleanup_free char *message = ensure_pause(NULL);
        ck_assert_str_eq(message,
                         "import the missing image pause:1: skiff: the archive is missing");
    }
    tear_down("image --bundled pause:1\nimage --bundled pause:1\n");
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("bundled images");
    TCase *all = tcase_create("all");
    tcase_set_timeout(all, 60);
    tcase_add_test(all, pods_that_wait_together_share_one_import);
    tcase_add_test(all, a_failure_is_explained_and_tried_again_later);
    suite_add_tcase(suite, all);
    return suite_run(suite);
}
