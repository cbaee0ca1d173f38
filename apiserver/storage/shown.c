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

enum difference { NOT_COMPARED, DIFFERS_NOT, DIFFERS_IN_VERSION, DIFFERS_IN_CONTENT };
/* An object remembers a result for each of a few versions, below the definition's serial. */
enum { RESULT_BITS = 2, RESULTS = 5, SERIAL_SHIFT = RESULTS * RESULT_BITS };

/* RESULTS or more: none is remembered for this resource. */
static size_t result_position(const struct resource *r)
{
    if (!r->stored_as)
        return 0;
    for (size_t i = 0; r->origin && i < r->origin->version_count; i++)
        if (r->origin->versions[i] == r)
            return i + 1;
    return RESULTS;
}

static enum difference find_difference(const struct resource *r, const struct stored *s)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, choose_compared_fields);
    cleanup_json cJSON *object = json_parse_fields(s->json, s->len, &compared, NULL);
    cleanup_json cJSON *shown = resource_from_stored(r, object, NULL);
    if (json_equal(object, shown))
        return DIFFERS_NOT;
    if (!json_str(object, "apiVersion") || !json_str(shown, "apiVersion"))
        return DIFFERS_IN_CONTENT;
    json_map_set_str(object, "apiVersion", json_str(shown, "apiVersion"));
    return json_equal(object, shown) ? DIFFERS_IN_VERSION : DIFFERS_IN_CONTENT;
}

static enum difference compare_with_shown(const struct resource *r, const struct stored *s)
{
    if (!resource_converts(r) || r->conversion)
        return DIFFERS_NOT;
    size_t position = result_position(r);
    if (position >= RESULTS)
        return DIFFERS_IN_CONTENT;
    uint32_t *remembered = (uint32_t *)&s->comparison, serial = r->origin->serial << SERIAL_SHIFT;
    uint32_t results = __atomic_load_n(remembered, __ATOMIC_RELAXED);
    if ((results ^ serial) >> SERIAL_SHIFT)
        results = serial;
    enum difference difference = results >> position * RESULT_BITS & ((1 << RESULT_BITS) - 1);
    if (difference == NOT_COMPARED) {
        difference = find_difference(r, s);
        __atomic_store_n(remembered, results | difference << position * RESULT_BITS,
                         __ATOMIC_RELAXED);
    }
    return difference;
}

bool stored_needs_conversion(const struct resource *r, const struct stored *s)
{
    return compare_with_shown(r, s) != DIFFERS_NOT;
}

/* False if the text has no apiVersion. */
static bool copy_with_version(const struct resource *r, const struct stored *s, struct buf *out)
{
    struct json_slice version = json_slice_member(json_slice_of(s->json, s->len), "apiVersion");
    if (!version.at)
        return false;
    buf_add(out, s->json, (size_t)(version.at - s->json));
    buf_printf(out, "\"%s/%s\"", r->group, r->version);
    buf_add(out, version.end, (size_t)(s->json + s->len - version.end));
    return true;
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
    enum difference difference = compare_with_shown(r, s);
    if (difference == DIFFERS_NOT)
        return json_slice_of(stored_text(s, scratch), s->len);
    buf_clear(scratch);
    if (difference != DIFFERS_IN_VERSION || !copy_with_version(r, s, scratch)) {
        cleanup_json cJSON *object = stored_view(r, s, NULL);
        json_print(object, scratch);
    }
    return json_slice_of(scratch->data, scratch->len);
}
