/* Events of core/v1 and events.k8s.io/v1: two forms of the same objects, which are stored as
 * core/v1 and expire after an hour. Conversion only renames fields. The stricter validation of
 * events.k8s.io applies only to Events that are created through that group. */
#include <ctype.h>
#include <string.h>
#include "apiserver/apply/empty_fields.h"
#include "apiserver/kinds/kind.h"

/* --- Event --- */

static const struct resource_column columns_event[] = {
    COL("Last Seen", "When this was seen last."),
    COL("Type", "Type of the event."),
    COL("Reason", "Short, machine readable reason."),
    COL("Object", "Object that the event is about."),
    WIDE("Subobject", "Part of the object that the event is about."),
    WIDE("Source", "Component that reports the event."),
    COL("Message", "Description for people."),
    WIDE("First Seen", "When this was seen first."),
    WIDE("Count", "How often this was seen."),
    {"Name", "string", "name", "Name must be unique within a namespace.", 1},
    COL_END,
};

static const struct {
    const char *core, *events;
} renamed[] = {
    {"reportingComponent", "reportingController"},
    {"involvedObject", "regarding"},
    {"message", "note"},
    {"source", "deprecatedSource"},
    {"firstTimestamp", "deprecatedFirstTimestamp"},
    {"lastTimestamp", "deprecatedLastTimestamp"},
    {"count", "deprecatedCount"},
};

static cJSON *rename_event_fields(const cJSON *event, const char *api_version, bool to_core)
{
    cJSON *out = cJSON_CreateObject();
    const cJSON *member;
    cJSON_ArrayForEach (member, event) {
        if (!member->string || cJSON_IsNull(member) ||
            (cJSON_IsString(member) && !*member->valuestring))
            continue;
        const char *name = member->string;
        for (size_t i = 0; i < sizeof renamed / sizeof *renamed; i++) {
            const char *from = to_core ? renamed[i].events : renamed[i].core;
            if (!strcmp(name, from)) {
                name = to_core ? renamed[i].core : renamed[i].events;
                break;
            }
        }
        json_map_set(out, name,
                     !strcmp(name, "apiVersion") ? cJSON_CreateString(api_version)
                                                 : json_dup(member));
    }
    return out;
}

static cJSON *event_to_stored(const struct resource *r, const cJSON *event)
{
    (void)r;
    return rename_event_fields(event, "v1", true);
}

static const char *first_of(const char *a, const char *b)
{
    return a && *a ? a : b ? b : "";
}

static void cell_trimmed(cJSON *cells, const char *s)
{
    while (isspace((unsigned char)*s))
        s++;
    size_t len = strlen(s);
    while (len && isspace((unsigned char)s[len - 1]))
        len--;
    cleanup_free char *text = mem_strndup(s, len);
    cell_str(cells, text);
}

static void row_event(const cJSON *event, cJSON *cells)
{
    cleanup_json cJSON *converted = NULL;
    if (!strncmp(json_str_or(event, "apiVersion", ""), "events.k8s.io/", 14))
        event = converted = event_to_stored(NULL, event);

    const char *first = json_str(event, "firstTimestamp");
    if (!first)
        first = json_str(event, "eventTime");
    const char *last = json_str(event, "lastTimestamp");
    if (!last)
        last = first;
    int64_t count = json_int(event, "count", 0);
    if (cJSON_IsObject(json_get(event, "series"))) {
        last = json_str(event, "series.lastObservedTime");
        count = json_int(event, "series.count", 0);
    } else if (count == 0) {
        count = 1;
    }
    cleanup_buf struct buf object = {0};
    for (const char *p = json_str_or(event, "involvedObject.kind", ""); *p; p++)
        buf_addc(&object, (char)tolower((unsigned char)*p));
    const char *name = json_str_or(event, "involvedObject.name", "");
    if (*name)
        buf_printf(&object, "/%s", name);
    cleanup_buf struct buf source = {0};
    buf_adds(&source,
             first_of(json_str(event, "source.component"), json_str(event, "reportingComponent")));
    const char *instance =
        first_of(json_str(event, "source.host"), json_str(event, "reportingInstance"));
    if (*instance)
        buf_printf(&source, ", %s", instance);

    cell_age(cells, last);
    cell_str(cells, json_str(event, "type"));
    cell_str(cells, json_str(event, "reason"));
    cell_str(cells, buf_str(&object));
    cell_str(cells, json_str(event, "involvedObject.fieldPath"));
    cell_str(cells, buf_str(&source));
    cell_trimmed(cells, json_str_or(event, "message", ""));
    cell_age(cells, first);
    cell_int(cells, count);
    cell_name(cells, event);
}

#define EVENT_ROW_FIELDS                                                                           \
    "apiVersion type reason message count series source eventTime firstTimestamp lastTimestamp "   \
    "involvedObject.kind involvedObject.name involvedObject.fieldPath reportingComponent "         \
    "reportingInstance"

#define EVENT_FIELDS                                                                               \
    NAMES("involvedObject.kind", "involvedObject.namespace", "involvedObject.name",                \
          "involvedObject.uid", "involvedObject.apiVersion", "involvedObject.resourceVersion",     \
          "involvedObject.fieldPath", "reason", "reportingComponent", "source", "type")

static const char *event_field_value(const cJSON *event, const char *path)
{
    if (strcmp(path, "source") != 0)
        return NULL;
    const char *component = json_str_or(event, "source.component", "");
    return *component ? component : json_str_or(event, "reportingComponent", "");
}

static void check_event_text(const cJSON *o, const char *name, struct field_errors *e)
{
    const char *s = text_of(o, name);
    if (!*s)
        field_required(e, PATH_ROOT(name), "");
    else if (strlen(s) > 128)
        field_invalid_str(e, PATH_ROOT(name), "", "can have at most 128 characters");
}

/* An Event with an eventTime is of the newer form, and must say who reports it. */
static void validate_event(const cJSON *event, const cJSON *old, const struct subresource *sub,
                           struct field_errors *e)
{
    (void)old, (void)sub;
    const char *ns = json_str_or(event, "metadata.namespace", ""),
               *involved = json_str_or(event, "involvedObject.namespace", "");
    bool newer = *text_of(event, "eventTime");
    if (*involved ? !newer && strcmp(ns, involved) != 0
                  : !one_of(ns, newer ? "default,kube-system" : "default"))
        field_invalid_str(e, PATH_CHILD(PATH_ROOT("involvedObject"), "namespace"), involved,
                          "does not match event.namespace");
    if (!newer)
        return;
    check_name(text_of(event, "reportingComponent"), name_qualified,
               PATH_ROOT("reportingComponent"), e);
    check_event_text(event, "reportingInstance", e);
    check_event_text(event, "action", e);
    check_event_text(event, "reason", e);
    if (strlen(text_of(event, "message")) > 1024)
        field_invalid_str(e, PATH_ROOT("message"), "", "can have at most 1024 characters");
}

static struct resource resource_events = {
    .group = "",
    .version = "v1",
    .kind = "Event",
    .plural = "events",
    .singular = "event",
    .short_names = NAMES("ev"),
    .namespaced = true,
    .verbs = VERBS_ALL,
    .storage_prefix = "events",
    .columns = columns_event,
    .row = row_event,
    .row_fields = EVENT_ROW_FIELDS,
    .field_selectors = EVENT_FIELDS,
    .field_value = event_field_value,
    .ttl_seconds = 3600,
    .create_on_update = true,
    .validate = validate_event,
    .any_finalizers = true,
};

/* --- Event of events.k8s.io/v1 --- */

/* The labels under which events.k8s.io/v1 lets the fields of a core/v1 Event be selected. */
/* clang-format off */
static const char *const aliases_event[] = {
    "regarding.kind", "involvedObject.kind",
    "regarding.namespace", "involvedObject.namespace",
    "regarding.name", "involvedObject.name",
    "regarding.uid", "involvedObject.uid",
    "regarding.apiVersion", "involvedObject.apiVersion",
    "regarding.resourceVersion", "involvedObject.resourceVersion",
    "regarding.fieldPath", "involvedObject.fieldPath",
    "reportingController", "reportingComponent",
    NULL,
}; /* clang-format on */

static cJSON *event_from_stored(const struct resource *r, const cJSON *core_event)
{
    (void)r;
    cJSON *event = rename_event_fields(core_event, "events.k8s.io/v1", false);
    empty_fields_add(schema_find("events.k8s.io", "v1", "Event"), event);
    return event;
}

static void validate_event_v1(const cJSON *object, const cJSON *old, const struct subresource *sub,
                              struct field_errors *e)
{
    cleanup_json cJSON *event = event_to_stored(NULL, object);
    validate_event(event, old, sub, e);
    if (old) {
        const cJSON *source = json_get(event, "source"),
                    *before = json_get(old, "deprecatedSource");
        if (!json_equal_at(source, before, "component") || !json_equal_at(source, before, "host"))
            field_invalid(e, PATH_ROOT("source"), source, IMMUTABLE);
        return;
    }
    if (!*text_of(event, "eventTime"))
        field_required(e, PATH_ROOT("eventTime"), "");
    if (!one_of(text_of(event, "type"), "Normal,Warning"))
        field_invalid_str(e, PATH_ROOT("type"), "", "has invalid value: %s",
                          text_of(event, "type"));
    EACH (member, event)
        if (one_of(member->string, "firstTimestamp,lastTimestamp,count,source") &&
            !cJSON_IsNull(member) && (member->child || !cJSON_IsObject(member)))
            field_invalid_str(e, PATH_ROOT(member->string), "", "needs to be unset");
}

static struct resource resource_events_v1 = {
    .group = "events.k8s.io",
    .version = "v1",
    .kind = "Event",
    .plural = "events",
    .singular = "event",
    .short_names = NAMES("ev"),
    .namespaced = true,
    .verbs = VERBS_ALL,
    .storage_prefix = "events",
    .columns = columns_event,
    .row = row_event,
    .row_fields =
        EVENT_ROW_FIELDS " regarding note reportingController deprecatedSource "
                         "deprecatedFirstTimestamp deprecatedLastTimestamp deprecatedCount",
    .field_selectors = EVENT_FIELDS,
    .field_aliases = aliases_event,
    .ttl_seconds = 3600,
    .create_on_update = true,
    .stored_as = &resource_events,
    .from_stored = event_from_stored,
    .to_stored = event_to_stored,
    .converts_only_names = true,
    .validate = validate_event_v1,
};

struct resource *const kinds_core_event[] = {&resource_events, &resource_events_v1, NULL};
