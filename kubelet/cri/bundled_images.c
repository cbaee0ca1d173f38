#include "kubelet/cri/bundled_images.h"
#include <libgen.h>
#include <pthread.h>
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/base/timefmt.h"
#include "common/linux/child.h"

/* After either time-out, the pod that needs the image tries again. */
enum { IMPORT_TIMEOUT_MS = 300000, LISTED_TIMEOUT_MS = 10000, POLL_MS = 20 };

struct bundled_images {
    char *names, *program;
    pthread_mutex_t lock; /* held during an import; guards the last failure */
    char *failed_name, *failure;
    int64_t failed_ms;
    pthread_mutex_t repair_lock; /* held during a repair; guards the time when the last one ended */
    int64_t repaired_ms;
};

struct bundled_images *bundled_images_new(const char *names, const char *program)
{
    if (!names || !*names)
        return NULL;
    struct bundled_images *images = mem_alloc(sizeof *images);
    cleanup_free char *self = realpath("/proc/self/exe", NULL);
    images->names = mem_strdup(names);
    images->program = program ? mem_strdup(program) : mem_printf("%s/skiff", dirname(self));
    pthread_mutex_init(&images->lock, NULL);
    pthread_mutex_init(&images->repair_lock, NULL);
    return images;
}

void bundled_images_free(struct bundled_images *images)
{
    pthread_mutex_destroy(&images->lock);
    pthread_mutex_destroy(&images->repair_lock);
    free(images->names);
    free(images->program);
    free(images->failed_name);
    free(images->failure);
    free(images);
}

bool bundled_images_include(const struct bundled_images *images, const char *name)
{
    return images && name && one_of(name, images->names);
}

/* name may be NULL. */
static bool run_skiff(const struct bundled_images *images, const char *option, const char *name,
                      struct error **err)
{
    cleanup_buf struct buf output = {0};
    const struct child_command command = {.argv = ARGV(images->program, "image", option, name),
                                          .timeout_ms = IMPORT_TIMEOUT_MS,
                                          .err.buffer = &output,
                                          .own_session = true};
    cleanup_error struct error *failure = NULL;
    if (child_run(&command, &failure) == 0)
        return true;
    const char *reason = output.len ? output.data : error_message(failure);
    const char *after_log = strstr(reason, "\nskiff: ");
    reason = after_log ? after_log + 1 : reason;
    error_setf(err, "%.*s", (int)strcspn(reason, "\n"), reason);
    return false;
}

static char *import_image(const struct bundled_images *images, const struct cri *cri,
                          const char *name, struct error **err)
{
    if (!run_skiff(images, "--bundled", name, err))
        return NULL;
    /* containerd's CRI plugin learns of the image from an event, a moment later. */
    int64_t deadline = time_monotonic_ms() + LISTED_TIMEOUT_MS;
    char *id = NULL;
    while (cri_image_status(cri, name, &id, err) && !id) {
        if (time_monotonic_ms() > deadline) {
            error_setf(err, "the runtime does not list the image after its import");
            break;
        }
        time_sleep_ms(POLL_MS);
    }
    return id;
}

/* Those who waited for an import that failed get its error, and do not repeat it one by one. */
static char *import_once(struct bundled_images *images, const struct cri *cri, const char *name,
                         int64_t waiting_since_ms, struct error **err)
{
    if (!images->failed_name || !same_text(images->failed_name, name) ||
        images->failed_ms <= waiting_since_ms) {
        cleanup_error struct error *failure = NULL;
        char *id = import_image(images, cri, name, &failure);
        if (id) {
            log_info("Imported a missing image", "image", name);
            return id;
        }
        free(images->failed_name);
        free(images->failure);
        images->failed_name = mem_strdup(name);
        images->failure = mem_strdup(error_message(failure));
        images->failed_ms = time_monotonic_ms();
    }
    error_setf(err, "import the missing image %s: %s", name, images->failure);
    return NULL;
}

char *bundled_images_ensure(struct bundled_images *images, const struct cri *cri, const char *name,
                            struct error **err)
{
    char *id = NULL;
    if (!cri_image_status(cri, name, &id, err) || id)
        return id;
    int64_t waiting_since_ms = time_monotonic_ms();
    pthread_mutex_lock(&images->lock);
    if (cri_image_status(cri, name, &id, err) && !id)
        id = import_once(images, cri, name, waiting_since_ms, err);
    pthread_mutex_unlock(&images->lock);
    return id;
}

void bundled_images_repair(struct bundled_images *images, const char *name)
{
    if (!images)
        return;
    cleanup_error struct error *repair_failure = NULL, *import_failure = NULL;
    int64_t waiting_since_ms = time_monotonic_ms();
    pthread_mutex_lock(&images->repair_lock);
    if (images->repaired_ms <= waiting_since_ms) {
        log_info("Repairing the node's images");
        if (!run_skiff(images, "--repair", NULL, &repair_failure))
            log_warn("Could not repair the node's images", "err", error_message(repair_failure));
        images->repaired_ms = time_monotonic_ms();
    }
    pthread_mutex_unlock(&images->repair_lock);
    if (!bundled_images_include(images, name))
        return;
    pthread_mutex_lock(&images->lock);
    if (!run_skiff(images, "--bundled", name, &import_failure))
        log_warn("Could not import a damaged image again", "image", name, "err",
                 error_message(import_failure));
    pthread_mutex_unlock(&images->lock);
}
