/* Fuzz target: chosen fields and split lists agree with the whole parse. The first byte is the size
 * of the pieces in which the list arrives. */
#include <stdint.h>
#include <stdlib.h>
#include "common/json/json.h"
#include "common/json/json_fields.h"
#include "common/json/json_list.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void on_head(void *userdata, const cJSON *head)
{
    (void)userdata, (void)head;
}

static bool on_item(void *all_valid, const char *text, size_t len)
{
    cleanup_json cJSON *item = json_parse(text, len, NULL);
    *(bool *)all_valid &= item != NULL;
    return true;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size < 1)
        return 0;
    const char *text = (const char *)data + 1;
    size_t len = size - 1, piece = (size_t)data[0] + 1;
    cleanup_json cJSON *whole = json_parse(text, len, NULL);

    struct json_fields all = {0}, some = {0};
    json_fields_add(&all, "* items.metadata.name");
    json_fields_add(&some, "kind #data items.metadata -items.metadata.name");
    cleanup_json cJSON *same = json_parse_fields(text, len, &all, NULL);
    cleanup_json cJSON *part = json_parse_fields(text, len, &some, NULL);
    json_fields_clear(&all);
    json_fields_clear(&some);

    bool all_valid = true;
    struct json_list_reader list = {.handlers = {on_head, on_item, &all_valid}};
    for (size_t at = 0; at < len; at += piece)
        json_list_feed(&list, text + at, len - at < piece ? len - at : piece);
    cleanup_json cJSON *rest = json_list_finish(&list, NULL);
    json_list_reset(&list);

    if (whole) {
        cleanup_buf struct buf a = {0}, b = {0};
        if (!same || !part || !rest || !all_valid)
            abort();
        json_print(whole, &a);
        json_print(same, &b);
        if (a.len != b.len)
            abort();
    }
    return 0;
}
