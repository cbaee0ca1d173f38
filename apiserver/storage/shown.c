/* Nearly all custom resources are stored as their schema wants them. Each is compared once with
 * each state of its definition, and remembers the result. */
#include "apiserver/storage/shown.h"
#include <pthread.h>
#include "apiserver/storage/packed.h"
#include "common/json/json.h"
#include "common/json/json_fields.h"

static struct json_fields compared;

/* No schema applies to managedFields, which are half of most objects. */
static void choose_compared_fields(void)
{
    json_fields_add(&compared, "* -metadata.managedFields");
}

bool stored_needs_conversion(const struct resource *r, const struct stored *s)
{
    if (!resource_converts(r) || r->conversion)
        return false;
    if (r->stored_as)
        return true;
    uint32_t *remembered = (uint32_t *)&s->comparison; /* the serial, and one bit for the result */
    uint32_t comparison = __atomic_load_n(remembered, __ATOMIC_RELAXED);
    if (comparison >> 1 == r->origin->serial)
        return comparison & 1;
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, choose_compared_fields);
    cleanup_json cJSON *object = json_parse_fields(s->json, s->len, &compared, NULL);
    cleanup_json cJSON *shown = resource_from_stored(r, object, NULL);
    bool differs = !json_equal(object, shown);
    __atomic_store_n(remembered, r->origin->serial << 1 | differs, __ATOMIC_RELAXED);
    return differs;
}

cJSON *stored_view(const struct resource *r, const struct stored *s, struct error **err)
{
    cleanup_buf struct buf unpacked = {0};
    cJSON *object = json_parse(stored_text(s, &unpacked), s->len, err);
    if (!object || !resource_converts(r))
        return object;
    cJSON *view = resource_from_stored(r, object, err);
    cJSON_Delete(object);
    return view;
}

struct json_slice stored_shown_text(const struct resource *r, const struct stored *s,
                                    struct buf *scratch)
{
    if (!stored_needs_conversion(r, s))
        return json_slice_of(stored_text(s, scratch), s->len);
    cleanup_json cJSON *object = stored_view(r, s, NULL);
    buf_clear(scratch);
    json_print(object, scratch);
    return json_slice_of(scratch->data, scratch->len);
}
