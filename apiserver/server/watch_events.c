/* What a watch writes: events in the form that its client wants. Watchers of the stored form
 * share each event's bytes. Tables, metadata, other versions and gzip streams are written for each
 * watcher separately. */
#include <inttypes.h>
#include <string.h>

#include "apiserver/schema/protobuf.h"
#include "apiserver/server/faulty_watch.h"
#include "apiserver/server/watch_internal.h"
#include "apiserver/storage/packed.h"
#include "apiserver/storage/shown.h"
#include "common/json/json.h"
#include "common/base/mem.h"

static void write_text(struct watch *w, struct buf *b)
{
    if (w->gzip)
        watch_gzip_write(w, b->data, b->len);
    else if (!(w->faults ? faulty_watch_write(w, b)
                         : httpd_stream_write(w->stream, b->data, b->len)))
        w->over = true;
}

static cJSON *parse_line(const struct encoded *line)
{
    cleanup_json cJSON *event = json_parse(line->bytes, line->len, NULL);
    return event ? cJSON_DetachItemFromObjectCaseSensitive(event, "object") : NULL;
}

/* An event written as JSON, in the media type of this watch. */
static void write_line(struct watch *w, const char *type, const struct buf *object)
{
    cleanup_buf struct buf b = {0};
    if (w->accept.protobuf) {
        cleanup_json cJSON *parsed = json_parse(object->data, object->len, NULL);
        protobuf_encode_watch_event(type, parsed, &b);
    } else {
        buf_printf(&b, "{\"type\":\"%s\",\"object\":", type);
        size_t len = object->len; /* one line an event */
        buf_add(&b, object->data, len && object->data[len - 1] == '\n' ? len - 1 : len);
        buf_adds(&b, "}\n");
    }
    write_text(w, &b);
}

/* An event in any form but the stored one. object: the stored form, parsed; taken. */
void watch_write(struct watch *w, const char *type, cJSON *object)
{
    if (resource_converts(w->resource) && !w->resource->conversion && object) {
        cJSON *converted = resource_from_stored(w->resource, object, NULL);
        cJSON_Delete(object);
        object = converted;
    }
    cleanup_buf struct buf b = {0};
    switch (w->accept.form) {
    case FORM_OBJECT:
        json_print(object, &b);
        break;
    case FORM_PARTIAL_METADATA:
        table_partial_metadata(&b, w->accept.meta_version, object);
        break;
    case FORM_TABLE:
        table_open(&b, w->resource, w->accept.meta_version,
                   json_str_or(object, "metadata.resourceVersion", ""), NULL, -1,
                   !w->table_started);
        w->table_started = true;
        table_row(&b, w->resource, w->accept.meta_version, object, NULL, 0, w->include, true);
        table_close(&b);
        break;
    }
    cJSON_Delete(object);
    write_line(w, type, &b);
}

static bool watch_shares_bytes(const struct watch *w, const struct stored *s)
{
    return !w->faults && w->accept.form == FORM_OBJECT && !stored_needs_conversion(w->resource, s);
}

/* Under the watchers' lock. */
void watch_send(struct watch *w, struct cache_event *e)
{
    bool was = e->old && filter_matches(&w->filter, e->old);
    bool is = e->type != EVENT_DELETED && filter_matches(&w->filter, e->object);
    if (!was && !is)
        return;
    enum event_type as = is ? (was ? EVENT_MODIFIED : EVENT_ADDED) : EVENT_DELETED;
    if (w->faults)
        faulty_watch_note_event(w, e, as);
    if (!watch_shares_bytes(w, is ? e->object : e->old)) {
        watch_write(w, event_type_text[as], parse_line(cache_event_line(e, as)));
        return;
    }
    struct encoded *line = w->accept.protobuf ? cache_event_frame(e, as) : cache_event_line(e, as);
    if (w->gzip)
        watch_gzip_write(w, line->bytes, line->len);
    else if (!httpd_stream_write_shared(w->stream, line->bytes, line->len, encoded_unref,
                                        encoded_ref(line)))
        w->over = true;
}

void watch_write_error(struct watch *w, const struct error *err)
{
    cleanup_buf struct buf b = {0};
    status_print(err, &b);
    write_line(w, "ERROR", &b);
}

void watch_write_bookmark(struct watch *w, uint64_t revision, bool initial_end)
{
    const struct resource *r = w->resource;
    cleanup_buf struct buf b = {0};
    const char *annotation =
        initial_end ? ",\"annotations\":{\"k8s.io/initial-events-end\":\"true\"}" : "";
    bool partial = w->accept.form == FORM_PARTIAL_METADATA;
    buf_printf(&b,
               "{\"kind\":\"%s\",\"apiVersion\":\"%s%s%s\","
               "\"metadata\":{"
               "\"resourceVersion\":\"%" PRIu64 "\",\"creationTimestamp\":null%s}}",
               partial ? "PartialObjectMetadata" : r->kind, partial ? "meta.k8s.io" : r->group,
               partial || *r->group ? "/" : "", partial ? w->accept.meta_version : r->version,
               revision, annotation);
    if (w->accept.form == FORM_TABLE) { /* one row: that empty object, which has the annotation */
        char text[24];
        snprintf(text, sizeof text, "%" PRIu64, revision);
        cleanup_json cJSON *object = json_parse(b.data, b.len, NULL);
        buf_clear(&b);
        table_open(&b, r, w->accept.meta_version, text, NULL, -1, !w->table_started);
        w->table_started = true;
        table_row(&b, r, w->accept.meta_version, object, NULL, 0, w->include, true);
        table_close(&b);
    }
    write_line(w, "BOOKMARK", &b);
}

static void release_stored(void *s)
{
    stored_unref(s);
}

void watch_send_initial(struct watch *w, struct stored *cached)
{
    cleanup_stored struct stored *s = stored_unpack(cached);
    if (!watch_shares_bytes(w, s) || w->accept.protobuf) {
        watch_write(w, "ADDED", json_parse(s->json, s->len, NULL));
        return;
    }
    if (w->gzip) {
        write_line(w, "ADDED", &(struct buf){.data = (char *)s->json, .len = s->len});
        return;
    }
    static const char head[] = "{\"type\":\"ADDED\",\"object\":", tail[] = "}\n";
    if (!httpd_stream_write(w->stream, head, sizeof head - 1) ||
        !httpd_stream_write_shared(w->stream, s->json, s->len, release_stored, stored_ref(s)) ||
        !httpd_stream_write(w->stream, tail, sizeof tail - 1))
        w->over = true;
}
