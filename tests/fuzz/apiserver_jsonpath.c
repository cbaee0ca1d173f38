/* The input is the JSONPath of a printer column, which is evaluated on a fixed object. */
#include <stdint.h>
#include <stdlib.h>
#include "apiserver/structural/structural.h"
#include "common/base/mem.h"
#include "common/json/json.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char text[] =
        "{\"a\":{\"a\":{\"a\":[[1,2],[]]},\"b.c\":\"d\"},\"e\":[],"
        "\"l\":[{\"k\":\"a\",\"n\":1,\"t\":true},{\"k\":\"b\",\"n\":2.5,\"t\":null},3,\"s\"]}";
    cleanup_json cJSON *object = json_parse(text, sizeof text - 1, NULL);
    if (!object)
        abort();
    cleanup_free char *path = mem_strndup((const char *)data, size);
    cleanup_json cJSON *literals = NULL;
    if (jsonpath_find(object, path, &literals) && jsonpath_is_malformed(path))
        abort();
    return 0;
}
