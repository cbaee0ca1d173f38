/* What a watch writes: events in the form that its client wants. An event is encoded once for all
 * watchers of the same version, form and media type. Initial events are sent in batches, or
 * without a copy if the client takes them as they are stored. */
#include <inttypes.h>
#include <string.h>

#include "apiserver/schema/protobuf.h"
#include "apiserver/server/faulty_watch.h"
#include "apiserver/server/watch_internal.h"
#include "apiserver/storage/shown.h"

enum { BATCH_BYTES = 128 << 10 };

void watch_flush(struct watch *w, struct buf *events)
{
    if (!events->len)
        return;
    if (w->gzip)
        watch_gzip_write(w, events->data, events->len);
    else if (!(w->faults ? faulty_watch_write(w, events)
                         : httpd_stream_write(w->stream, events->data, events->len)))
        w->over = true;
    buf_clear(events);
}

/* Appends an event in the media type of this watch. */
static void add_event(const struct watch *w, const char *type, struct json_slice object,
                      struct buf *out)
{
    if (w->accept.protobuf) {
        protobuf_encode_watch_event(type, object, out);
        return;
    }
    buf_printf(out, "{\"type\":\"%s\",\"object\":", type);
    buf_add(out, object.at, json_slice_length(object));
    buf_adds(out, "}\n");
}

/* The same, after turning the object into the form of this watch. */
static void add_event_in_form(struct watch *w, const char *type, struct json_slice object,
                              struct buf *out)
{
    cleanup_buf struct buf form = {0};
    if (w->accept.form == FORM_PARTIAL_METADATA) {
        table_partial_metadata(w->accept.meta_version, object, &form);
    } else if (w->accept.form == FORM_TABLE) {
        const struct table table = {.resource = w->resource,
                                    .meta_version = w->accept.meta_version,
                                    .include = w->include,
                                    .omits_columns = w->table_started};
        table_one(table, object, &form);
        w->table_started = true;
    }
    add_event(w, type, form.len ? json_slice_of(form.data, form.len) : object, out);
}

static void add_stored(struct watch *w, enum event_type type, const struct stored *s,
                       struct buf *out)
{
    cleanup_buf struct buf scratch = {0};
    add_event_in_form(w, event_type_text[type], stored_shown_text(w->resource, s, &scratch), out);
}

void watch_write(struct watch *w, enum event_type type, const struct stored *s)
{
    cleanup_buf struct buf event = {0};
    add_stored(w, type, s, &event);
    watch_flush(w, &event);
}

/* Everything that add_stored() reads of a watch. */
static struct encoding_key encoding_key(const struct watch *w, enum event_type type)
{
    bool is_beta = strcmp(w->accept.meta_version, "v1") != 0;
    return (struct encoding_key){w->resource, type | w->accept.form << 2 | w->include << 4 |
                                                  w->accept.protobuf << 6 | is_beta << 7 |
                                                  w->table_started << 8};
}

static struct encoded *encode_once(struct watch *w, struct cache_event *e, enum event_type as)
{
    const struct encoding_key key = encoding_key(w, as);
    struct encoded *known = cache_event_find_encoding(e, key);
    if (known) {
        w->table_started = w->accept.form == FORM_TABLE;
        return known;
    }
    cleanup_stored struct stored *object = cache_event_object(e, as);
    cleanup_buf struct buf event = {0};
    add_stored(w, as, object, &event);
    return cache_event_add_encoding(e, key, &event);
}

/* Under the watchers' lock. */
void watch_send(struct watch *w, struct cache_event *e)
{
    bool was = e->old && filter_matches(&w->filter, e->old);
    bool is = e->type != EVENT_DELETED && filter_matches(&w->filter, e->object);
    if (!was && !is)
        return;
    enum event_type as = is ? (was ? EVENT_MODIFIED : EVENT_ADDED) : EVENT_DELETED;
    if (w->faults) {
        faulty_watch_note_event(w, e, as);
        cleanup_stored struct stored *object = cache_event_object(e, as);
        watch_write(w, as, object);
        return;
    }
    struct encoded *line = encode_once(w, e, as);
    if (w->gzip)
        watch_gzip_write(w, line->bytes, line->len);
    else if (!httpd_stream_write_shared(w->stream, line->bytes, line->len, encoded_unref,
                                        encoded_ref(line)))
        w->over = true;
}

void watch_write_error(struct watch *w, const struct error *err)
{
    cleanup_buf struct buf status = {0}, event = {0};
    status_print(err, &status);
    add_event(w, "ERROR", json_slice_of(status.data, status.len), &event);
    watch_flush(w, &event);
}

void watch_write_bookmark(struct watch *w, uint64_t revision, bool initial_end)
{
    const struct resource *r = w->resource;
    cleanup_buf struct buf b = {0}, event = {0};
    const char *annotation =
        initial_end ? ",\"annotations\":{\"k8s.io/initial-events-end\":\"true\"}" : "";
    buf_printf(&b,
               "{\"kind\":\"%s\",\"apiVersion\":\"%s%s%s\",\"metadata\":{"
               "\"resourceVersion\":\"%" PRIu64 "\",\"creationTimestamp\":null%s}}",
               r->kind, r->group, *r->group ? "/" : "", r->version, revision, annotation);
    /* A Table gets one row: that empty object, which has the annotation. */
    add_event_in_form(w, "BOOKMARK", json_slice_of(b.data, b.len), &event);
    watch_flush(w, &event);
}

static void release_stored(void *s)
{
    stored_unref(s);
}

void watch_send_initial(struct watch *w, struct stored *s, struct buf *batch)
{
    if (!s->json || w->faults || w->gzip || w->accept.form != FORM_OBJECT || w->accept.protobuf ||
        stored_needs_conversion(w->resource, s)) {
        add_stored(w, EVENT_ADDED, s, batch);
        if (w->faults || w->is_websocket || batch->len >= BATCH_BYTES)
            watch_flush(w, batch);
        return;
    }
    watch_flush(w, batch);
    static const char head[] = "{\"type\":\"ADDED\",\"object\":", tail[] = "}\n";
    if (!httpd_stream_write(w->stream, head, sizeof head - 1) ||
        !httpd_stream_write_shared(w->stream, s->json, s->len, release_stored, stored_ref(s)) ||
        !httpd_stream_write(w->stream, tail, sizeof tail - 1))
        w->over = true;
}
