/* Fuzz target: a KubeletConfiguration file. */
#include "common/base/log.h"
#include "common/base/mem.h"
#include "kubelet/config.h"
#include "tests/fuzz/json_mutator.h"
#include <stddef.h>
#include <stdint.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = NULL, *list = NULL, *argv[] = {"kubelet", "--port=1", NULL};
    int64_t number = 0, ms = 0;
    bool truth = false;
    const struct flag flags[] = {{"address", FLAG_STRING, &text, ""},
                                 {"eviction-hard", FLAG_STRINGS, &list, ""},
                                 {"max-pods", FLAG_INT, &number, ""},
                                 {"anonymous-auth", FLAG_BOOL, &truth, ""},
                                 {"shutdown-grace-period", FLAG_DURATION_MS, &ms, ""},
                                 {0}};
    cleanup_buf struct buf strict = {0}, others = {0};
    cleanup_error struct error *err = NULL;
    log_threshold = 'E'; /* each unknown field causes a warning */
    config_apply((const char *)data, size, flags, 2, argv, &strict, &others, &err);
    free(text);
    free(list);
    return 0;
}
