/* GET and LIST from the watch cache, once it has reached the revision that was asked for, or else
 * the store's newest. A list reads a snapshot, which is kept for its next pages; only a revision
 * that the cache does not have is read from the store. Large lists and webhook conversions move to
 * a worker thread. */
#include <inttypes.h>
#include <string.h>

#include "apiserver/crd/conversion.h"
#include "apiserver/object/table.h"
#include "apiserver/request/spool.h"
#include "apiserver/schema/protobuf.h"
#include "apiserver/schema/schema.h"
#include "apiserver/server/server.h"
#include "apiserver/storage/deferred.h"
#include "apiserver/storage/packed.h"
#include "apiserver/storage/shown.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/json/json_arena.h"

/* A list of up to this many objects is written where the answer becomes known; a longer one on a
 * worker. */
#define SMALL_LIST 100
/* From this many bytes on a list is not put together in memory. */
#define LONG_LIST ((size_t)64 * 1024)

/* --- GET --- */

static void release_object(void *s)
{
    stored_unref(s);
}

/* On a worker: a webhook may have to convert it. */
static void get_converted(struct server_request *q)
{
    cleanup_error struct error *err = NULL;
    struct stored *s = q->state;
    q->state_free = NULL;
    if (!q->pub.resource->conversion || conversion_show(q->pub.resource, &s, 1, &err))
        api_reply_stored(&q->pub, 200, s);
    else
        api_reply_error(&q->pub, err);
    stored_unref(s);
    request_done(q);
}

bool read_may_go_on(struct server_request *q, const struct error *failed)
{
    const struct api_request *req = &q->pub;
    cleanup_error struct error *err = NULL;
    if (!failed && cache_readable(storage_cache(req->storage, req->resource),
                                  req->resource->namespaced ? req->info.ns : "", req->info.name, &err))
        return true;
    reply_error_done(q, failed ? failed : err);
    return false;
}

/* On a worker, while the cache is loading. */
static void get_from_store(struct server_request *q)
{
    struct api_request *req = &q->pub;
    cleanup_error struct error *err = NULL;
    q->state = storage_get(req->storage, req->resource, req->resource->namespaced ? req->info.ns : "",
                           req->info.name, &err);
    if (q->state)
        get_converted(q);
    else
        reply_error_done(q, err);
}

static void get_ready(void *userdata, const struct error *failed)
{
    struct server_request *q = userdata;
    struct api_request *req = &q->pub;
    struct cache *cache = storage_cache(req->storage, req->resource);
    if (!failed && cache_is_loading(cache)) {
        request_to_worker(q, get_from_store);
        return;
    }
    if (!read_may_go_on(q, failed))
        return;
    struct stored *s = cache_get(cache, req->resource->namespaced ? req->info.ns : "", req->info.name);
    if (s && req->resource->conversion) {
        q->state = s;
        q->state_free = release_object;
        request_to_worker(q, get_converted);
        return;
    }
    if (s) {
        api_reply_stored(req, 200, s);
        stored_unref(s);
        request_done(q);
        return;
    }
    cleanup_error struct error *err = NULL;
    api_error_not_found(&err, req->resource, req->info.name);
    reply_error_done(q, err);
}

void serve_get(struct server_request *q)
{
    struct api_request *req = &q->pub;
    const char *revision =
        *httpd_query_string(req->http) ? httpd_query(req->http, "resourceVersion") : NULL;
    if (!revision || !*revision) {
        storage_consistent(req->storage, get_ready, q);
        return;
    }
    struct list_options o;
    cleanup_error struct error *err = NULL;
    bool ok = list_options_parse(req->http, false, &o, &err);
    uint64_t at = o.revision;
    list_options_clear(&o);
    if (!ok) {
        reply_error_done(q, err);
        return;
    }
    storage_wait_revision(req->storage, at, get_ready, q);
}

/* --- LIST --- */

struct list {
    struct list_options options;
    struct object_filter filter;
    struct cache *cache;
    struct buf
        type; /* what the stored objects begin with and the items are without; empty: nothing */
    enum table_include include;
    struct tree_root *root; /* what to list from, as of revision */
    uint64_t revision;
    /* The result. */
    struct stored **items; /* borrowed from root, or owned when root is NULL */
    size_t count, cap;
    int64_t remaining; /* -1: not said */
    char *token;
    const struct stored *shown; /* the item that item_text() gave last */
    const char *shown_text;
    struct buf unpacked;
    struct spool text; /* the response, while reply_list() writes it */
};

static void list_free(void *p)
{
    struct list *l = p;
    if (!l->root)
        for (size_t i = 0; i < l->count; i++)
            stored_unref(l->items[i]);
    free(l->items);
    tree_root_unref(l->root);
    list_options_clear(&l->options);
    filter_clear(&l->filter);
    buf_free(&l->type);
    buf_free(&l->unpacked);
    free(l->token);
    free(l);
}

static void add_item(struct list *l, struct stored *s)
{
    ARRAY_RESERVE(l->items, l->count, l->cap);
    l->items[l->count++] = s;
}

/* Whether the list goes on behind the last item, the token says from where. */
static void set_token(struct list *l, uint64_t revision)
{
    cleanup_buf struct buf prefix = {0};
    cache_prefix(l->cache, NULL, &prefix);
    l->token = continue_token(revision, l->filter.ns, l->items[l->count - 1]->key + prefix.len);
}

/* How many objects with the prefix follow, without looking at each. */
static int64_t count_rest(const struct tree_root *root, const struct tree_cursor *from,
                          const char *prefix)
{
    struct tree_cursor end;
    cleanup_free char *behind = mem_strdup(prefix);
    behind[strlen(behind) - 1]++; /* prefixes end in a slash */
    tree_seek(&end, root, behind, false);
    return (int64_t)tree_distance(from, &end);
}

static void collect_page(struct list *l)
{
    cleanup_buf struct buf prefix = {0}, from = {0};
    cache_prefix(l->cache, l->filter.ns, &prefix);
    if (l->options.has_continue) {
        cache_prefix(l->cache, NULL, &from);
        buf_adds(&from, l->options.continue_after);
    }
    struct tree_cursor cursor;
    tree_seek(&cursor, l->root, from.len ? from.data : prefix.data, from.len > 0);
    size_t limit = l->options.limit ? (size_t)l->options.limit : SIZE_MAX;
    int64_t more = 0;
    struct stored *s;
    while ((l->count < limit || l->filter.selects) && (s = tree_next(&cursor)) &&
           !strncmp(s->key, prefix.data, prefix.len)) {
        if (!filter_matches(&l->filter, s))
            continue;
        if (l->count < limit) {
            add_item(l, s);
            continue;
        }
        more = 1; /* Kubernetes says no number then */
        break;
    }
    if (!l->filter.selects && l->count == limit)
        more = count_rest(l->root, &cursor, prefix.data);
    l->remaining = more && !l->filter.selects ? more : -1;
    if (more && l->count) {
        set_token(l, l->revision);
        cache_remember(l->cache, l->root, l->revision);
    }
}

static void print_list_meta(const struct list *l, const char *kind, const char *api_version,
                            struct buf *b)
{
    buf_printf(b,
               "{\"kind\":\"%s\",\"apiVersion\":\"%s\",\"metadata\":{\"resourceVersion\":\"%" PRIu64
               "\"",
               kind, api_version, l->revision);
    if (l->token)
        buf_printf(b, ",\"continue\":\"%s\"", l->token);
    if (l->token && l->remaining > 0)
        buf_printf(b, ",\"remainingItemCount\":%" PRId64, l->remaining);
    buf_adds(b, "},\"items\":[");
}

static void print_head(const struct resource *r, const struct list *l, struct buf *b)
{
    cleanup_free char *list_kind = resource_list_kind(r),
                      *version = group_version_text(r->group, r->version);
    print_list_meta(l, list_kind, version, b);
}

/* As in Kubernetes the items of a list of a built-in kind go without kind and apiVersion: the list
 * says them. Items of custom kinds have them. */
static void set_item_type(struct list *l, const struct resource *r)
{
    if (schema_is_custom(r->type))
        return;
    buf_printf(&l->type, "\"kind\":\"%s\",\"apiVersion\":\"%s%s%s\",", r->kind, r->group,
               *r->group ? "/" : "", r->version);
}

/* Where an item's text goes on behind its opening brace. */
static size_t item_start(const struct list *l, const struct stored *s)
{
    bool has_type = l->type.len && s->revision_at > l->type.len && !memcmp(stored_head(s) + 1, l->type.data, l->type.len);
    return 1 + (has_type ? l->type.len : 0);
}

/* Valid until another item is asked for. */
static const char *item_text(struct list *l, size_t i)
{
    if (l->shown != l->items[i])
        l->shown_text = stored_text(l->shown = l->items[i], &l->unpacked);
    return l->shown_text;
}

static const char *item_rest(struct list *l, size_t i, size_t *len)
{
    size_t start = item_start(l, l->items[i]);
    *len = l->items[i]->len - start;
    return item_text(l, i) + start;
}

static struct json_slice shown_item(const struct server_request *q, struct list *l, size_t i)
{
    const struct resource *r = q->pub.resource;
    bool needs_object = q->pub.accept.form == FORM_OBJECT || (q->pub.accept.form == FORM_TABLE && l->include == TABLE_INCLUDE_OBJECT);
    l->shown = NULL;
    return stored_shown_text(r->converts_only_names && !needs_object ? r->stored_as : r, l->items[i], &l->unpacked);
}

/* A response that is translated or audited afterwards must stay in one piece. */
static void end_item(const struct server_request *q, struct list *l)
{
    if (reply_is_plain(&q->pub, 0))
        spool_compact(&l->text, &q->pub);
}

static void print_objects(const struct server_request *q, struct list *l, struct buf *b)
{
    const struct resource *r = q->pub.resource;
    size_t size = 256;
    for (size_t i = 0; i < l->count && size < LONG_LIST; i++)
        size += l->items[i]->len + 1;
    buf_reserve(b, size);
    print_head(r, l, b);
    for (size_t i = 0; i < l->count; i++) {
        if (i)
            buf_addc(b, ',');
        if (!stored_needs_conversion(r, l->items[i])) {
            size_t len;
            const char *rest = item_rest(l, i, &len);
            buf_addc(b, '{');
            buf_add(b, rest, len);
        } else if (!l->type.len) {
            struct json_slice text = shown_item(q, l, i);
            buf_add(b, text.at, json_slice_length(text));
        } else {
            cleanup_json cJSON *object = stored_view(r, l->items[i], NULL);
            json_remove(object, "kind");
            json_remove(object, "apiVersion");
            json_print(object, b);
        }
        end_item(q, l);
    }
    buf_adds(b, "]}");
}

/* --- a long list, sent out of the snapshot without being put together first --- */

struct long_list {
    struct list *list; /* owned: holds the items */
    struct buf head;
    /* Where the sending is: in the head (0), before or in an item (2 * its number + 1, + 2), in the
     * tail. */
    size_t part, within;
};

static const char *part_of(const struct long_list *x, size_t part, size_t *len)
{
    if (part == 0) {
        *len = x->head.len;
        return x->head.data;
    }
    size_t item = (part - 1) / 2;
    if (item == x->list->count) {
        *len = part % 2 ? 3 : 0;
        return "]}\n";
    }
    if (part % 2) {
        *len = item ? 2 : 1;
        return item ? ",{" : "{";
    }
    return item_rest(x->list, item, len);
}

static size_t fill_list(void *owner, uint64_t at, char *out, size_t max)
{
    struct long_list *x = owner;
    size_t done = 0;
    (void)at; /* in order */
    while (done < max && x->part <= 2 * x->list->count + 1) {
        size_t len;
        const char *text = part_of(x, x->part, &len);
        size_t n = len - x->within < max - done ? len - x->within : max - done;
        memcpy(out + done, text + x->within, n);
        done += n;
        x->within += n;
        if (x->within == len) {
            x->part++;
            x->within = 0;
        }
    }
    return done;
}

static void long_list_free(void *owner)
{
    struct long_list *x = owner;
    list_free(x->list);
    buf_free(&x->head);
    free(x);
}

/* False: it is short, or wanted in another form. */
static bool reply_long_list(struct server_request *q)
{
    struct list *l = q->state;
    size_t size = 0; /* of the items, each with a comma and the brace that item_rest is without */
    for (size_t i = 0; i < l->count; i++)
        size += l->items[i]->len - item_start(l, l->items[i]) + 2;
    if (q->pub.accept.form != FORM_OBJECT || size < LONG_LIST ||
        !reply_is_plain(&q->pub, size))
        return false;
    for (size_t i = 0; i < l->count; i++)
        if (stored_needs_conversion(q->pub.resource, l->items[i]))
            return false;
    struct long_list *x = mem_alloc(sizeof *x);
    x->list = l;
    q->state = NULL;
    q->state_free = NULL;
    print_head(q->pub.resource, l, &x->head);
    httpd_reply_pieces(api_answered(&q->pub, 200), 200, "application/json",
                       x->head.len + size - (l->count > 0) + 3, fill_list, long_list_free, x);
    request_done(q);
    return true;
}

static void print_partial(const struct server_request *q, struct list *l, struct buf *b)
{
    cleanup_free char *version = mem_printf("meta.k8s.io/%s", q->pub.accept.meta_version);
    print_list_meta(l, "PartialObjectMetadataList", version, b);
    for (size_t i = 0; i < l->count; i++) {
        if (i)
            buf_addc(b, ',');
        table_partial_metadata(q->pub.accept.meta_version, shown_item(q, l, i), b);
        end_item(q, l);
    }
    buf_adds(b, "]}");
}

static void print_table(const struct server_request *q, struct list *l, struct buf *b)
{
    struct table t = {.resource = q->pub.resource,
                      .meta_version = q->pub.accept.meta_version,
                      .include = l->include};
    char revision[24];
    snprintf(revision, sizeof revision, "%" PRIu64, l->revision);
    table_open(&t, revision, l->token, l->token ? l->remaining : -1, b);
    for (size_t i = 0; i < l->count; i++) {
        table_row(&t, shown_item(q, l, i), b);
        end_item(q, l);
    }
    table_close(&t, b);
}

/* Item by item: a long list as one document in memory would be many times its size. */
static bool reply_protobuf(struct server_request *q, struct list *l)
{
    const struct resource *r = q->pub.resource;
    bool partial = q->pub.accept.form == FORM_PARTIAL_METADATA;
    cleanup_buf struct buf head = {0};
    if (partial) {
        print_list_meta(l, "PartialObjectMetadataList", "meta.k8s.io/v1", &head);
    } else {
        print_head(r, l, &head);
    }
    buf_adds(&head, "]}");
    struct protobuf_list p;
    if (!protobuf_list_open(&p, json_slice_of(head.data, head.len), &l->text.tail))
        return false;
    for (size_t i = 0; i < l->count; i++) {
        protobuf_list_add(&p, shown_item(q, l, i)); /* of PartialObjectMetadata: what it has, the metadata */
        spool_compact(&l->text, &q->pub);
    }
    protobuf_list_close(&p, l->text.block_bytes, &l->text.head);
    spool_reply(&l->text, &q->pub, PROTOBUF_MEDIA_TYPE);
    return true;
}

/* On a worker: the objects as a webhook converts them. What is selected by members of theirs is known only then. */
static bool convert_items(struct server_request *q, struct error **err)
{
    struct list *l = q->state;
    for (size_t i = 0; l->root && i < l->count; i++)
        stored_ref(l->items[i]);
    tree_root_unref(l->root);
    l->root = NULL;
    if (!conversion_show(q->pub.resource, l->items, l->count, err))
        return false;
    if (!l->filter.later)
        return true;
    size_t n = 0;
    l->filter.later = false;
    for (size_t i = 0; i < l->count; i++)
        if (filter_matches(&l->filter, l->items[i]))
            l->items[n++] = l->items[i];
        else
            stored_unref(l->items[i]);
    l->count = n;
    return true;
}

static void reply_list(struct server_request *q)
{
    struct list *l = q->state;
    struct buf *b = &l->text.tail;
    cleanup_error struct error *err = NULL;
    if (q->pub.resource->conversion && !convert_items(q, &err)) {
        reply_error_done(q, err);
        return;
    }
    if (reply_long_list(q))
        return;
    json_arena_enter();
    if (q->pub.accept.protobuf && !audit_wants_response(q->audit) && reply_protobuf(q, l)) {
        json_arena_leave();
        request_done(q);
        return;
    }
    switch (q->pub.accept.form) {
    case FORM_OBJECT:
        print_objects(q, l, b);
        break;
    case FORM_PARTIAL_METADATA:
        print_partial(q, l, b);
        break;
    case FORM_TABLE:
        print_table(q, l, b);
        break;
    }
    json_arena_leave();
    size_t len = b->len;
    if (l->text.block_bytes) {
        buf_addc(b, '\n');
        spool_reply(&l->text, &q->pub, "application/json");
    } else {
        reply_text(&q->pub, 200, buf_take(b), len);
    }
    request_done(q);
}

static void list_from_snapshot(struct server_request *q)
{
    collect_page(q->state);
    reply_list(q);
}

/* l->root and l->revision are set. */
static void list_here_or_on_worker(struct server_request *q)
{
    struct list *l = q->state;
    if (tree_count(l->root) <= SMALL_LIST && !q->pub.resource->conversion && q->pub.accept.form == FORM_OBJECT &&
        !q->pub.accept.pretty && !q->pub.accept.protobuf && !q->pub.accept.yaml)
        list_from_snapshot(q);
    else
        request_to_worker(q, list_from_snapshot);
}

static void list_from_store(struct server_request *q);

static void list_ready(void *userdata, const struct error *failed)
{
    struct server_request *q = userdata;
    struct list *l = q->state;
    if (!failed && cache_is_loading(l->cache)) {
        l->revision = storage_revision(q->pub.storage);
        request_to_worker(q, list_from_store);
        return;
    }
    if (!read_may_go_on(q, failed))
        return;
    const struct cache_selection selection = filter_selection(&l->filter);
    l->root = cache_snapshot_of(l->cache, &selection, &l->revision);
    /* The snapshot of a list with several pages is remembered, and may then serve other lists. */
    if (selection.node && l->options.limit && tree_count(l->root) > (size_t)l->options.limit) {
        tree_root_unref(l->root);
        l->root = cache_snapshot(l->cache, &l->revision);
    }
    list_here_or_on_worker(q);
}

/* 410 with a token that goes on from the newest state. */
static void reply_expired(struct server_request *q)
{
    struct list *l = q->state;
    struct buf b = {0};
    cleanup_error struct error *err = NULL;
    if (!l->options.has_continue) {
        error_set(&err, 410, "Expired", "The resourceVersion for the provided list is too old.");
        reply_error_done(q, err);
        return;
    }
    cleanup_free char *token = continue_token(0, l->filter.ns, l->options.continue_after);
    buf_printf(&b,
               "{\"kind\":\"Status\",\"apiVersion\":\"v1\",\"metadata\":{\"continue\":\"%s\"},"
               "\"status\":\"Failure\",\"message\":\""
               "The provided continue parameter is too old to display a consistent list result. "
               "You can start a new list without "
               "the continue parameter, or use the continue token in this response to retrieve the "
               "remainder of the results. "
               "Continuing with the provided token results in an inconsistent list - objects that "
               "were created, modified, or "
               "deleted between the time the first chunk was returned and now may show up in the "
               "list.\",\"reason\":\"Expired\","
               "\"code\":410}",
               token);
    size_t len = b.len;
    reply_text(&q->pub, 410, buf_take(&b), len);
    request_done(q);
}

/* On a worker: the cache has not kept that revision, the store may have. */
static void list_from_store(struct server_request *q)
{
    struct list *l = q->state;
    cleanup_free char *after = NULL;
    if (l->options.has_continue) {
        cleanup_buf struct buf prefix = {0};
        cache_prefix(l->cache, NULL, &prefix);
        after = mem_printf("%s%s", prefix.data, l->options.continue_after);
    }
    size_t limit = l->filter.selects ? 0 : (size_t)l->options.limit;
    struct stored **items = NULL;
    size_t count = 0;
    int64_t remaining = 0;
    cleanup_error struct error *err = NULL;
    if (!storage_range_at(q->pub.storage, q->pub.resource, l->filter.ns, after, l->revision, limit,
                          &items, &count, &remaining, &err)) {
        if (err->code == 410)
            reply_expired(q);
        else
            reply_error_done(q, err);
        return;
    }
    for (size_t i = 0; i < count; i++) {
        bool full = l->options.limit && l->count == (size_t)l->options.limit;
        bool matches = filter_matches(&l->filter, items[i]);
        if (!full && matches) {
            add_item(l, items[i]);
            continue;
        }
        remaining += matches;
        stored_unref(items[i]);
    }
    free(items);
    l->remaining = l->filter.selects || !remaining ? -1 : remaining;
    if (remaining > 0 && l->count)
        set_token(l, l->revision);
    reply_list(q);
}

static void list_at(struct server_request *q, uint64_t revision)
{
    struct list *l = q->state;
    l->revision = revision;
    l->root = cache_snapshot_at(l->cache, revision);
    if (l->root)
        list_here_or_on_worker(q);
    else
        request_to_worker(q, list_from_store);
}

static bool list_prepare(struct server_request *q, struct list *l, struct error **err)
{
    struct api_request *req = &q->pub;
    const struct httpd_request *http = req->http;
    l->cache = storage_cache(req->storage, req->resource);
    if (!l->cache) {
        api_error_method_not_allowed(err);
        return false;
    }
    set_item_type(l, req->resource);
    if (req->accept.form == FORM_TABLE &&
        !table_parse_include(httpd_query(http, "includeObject"), &l->include)) {
        api_error_bad_request(err, "includeObject: Unsupported value: supported values: "
                                   "\"Metadata\", \"None\", \"Object\"");
        return false;
    }
    return list_options_parse(http, false, &l->options, err) &&
           filter_of_request(req, &l->filter, err) &&
           list_options_set_namespace(&l->options, l->filter.ns, err);
}

/* An exact revision that the cache is to reach first. */
static void exact_ready(void *userdata, const struct error *failed)
{
    struct server_request *q = userdata;
    struct list *l = q->state;
    if (failed)
        reply_error_done(q, failed);
    else
        list_at(q, l->options.revision);
}

void serve_list(struct server_request *q)
{
    struct list *l = mem_alloc(sizeof *l);
    l->filter.ns = "";
    l->remaining = -1;
    q->state = l;
    q->state_free = list_free;
    cleanup_error struct error *err = NULL;
    if (!list_prepare(q, l, &err)) {
        reply_error_done(q, err);
        return;
    }
    struct list_options *o = &l->options;
    if (l->filter.later) /* what is sorted out later would leave pages short */
        o->limit = 0;
    /* As Kubernetes' watch cache does: "any revision" has no pages, and pages of a revision that is
     * told without saying how to match it are of just that one. */
    if (!o->has_continue && o->has_revision && !o->revision)
        o->limit = 0;
    else if (!o->has_continue && o->has_revision && o->limit && o->match == MATCH_UNSET)
        o->match = MATCH_EXACT;
    /* Every informer lists after a restart. Serving those from the store would delay the load. */
    bool is_cheap = o->limit > 0 && *l->filter.ns && !l->filter.selects;
    if (!is_cheap && !cache_require_loaded(l->cache, &err))
        reply_error_done(q, err);
    else if (o->has_continue && o->continue_revision)
        list_at(q, o->continue_revision);
    else if (o->has_continue || !o->has_revision)
        storage_consistent(q->pub.storage, list_ready, q);
    else
        storage_wait_revision(q->pub.storage, o->revision,
                              o->match == MATCH_EXACT ? exact_ready : list_ready, q);
}
