/* Both pages are built as an object of config.k8s.io (KEP-4827, KEP-4828). A client gets it as JSON
 * or YAML only if its Accept header names the kind, group and version, and otherwise as text.
 * Flags that Skiff ignores have no value, and are left out. */
#include "common/program/zpages.h"
#include <time.h>
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/base/timefmt.h"
#include "common/http/httpd.h"
#include "common/http/media_range.h"
#include "common/json/json.h"
#include "common/json/yaml.h"
#include "common/program/features.h"

#define GROUP "config.k8s.io"
#define DEPRECATION(name)                                                                          \
    "299 - \"This version of the " name " endpoint is deprecated. Please use a newer version.\""

/* Constant after zpages_start(). */
static struct {
    const char *component, *paths;
    struct buf flags; /* a JSON object, which is smaller as text */
    time_t started;
} self;

/* --- /flagz --- */

void zpages_print_duration(long long ms, struct buf *out)
{
    if (ms && ms < 1000) {
        buf_printf(out, "%lldms", ms);
        return;
    }
    if (ms >= 3600000)
        buf_printf(out, "%lldh", ms / 3600000);
    if (ms >= 60000)
        buf_printf(out, "%lldm", ms / 60000 % 60);
    buf_printf(out, "%gs", (double)(ms % 60000) / 1000);
}

static void print_value(const struct flag *flag, struct buf *out)
{
    if (flag->type == FLAG_BOOL) {
        buf_adds(out, *(bool *)flag->value ? "true" : "false");
    } else if (flag->type == FLAG_INT) {
        buf_adds(out, log_int(*(int64_t *)flag->value));
    } else if (flag->type == FLAG_DURATION_MS) {
        zpages_print_duration(*(int64_t *)flag->value, out);
    } else {
        const char *text = *(char **)flag->value;
        bool is_list =
            flag->type == FLAG_STRINGS && !one_of(flag->name, "feature-gates,runtime-config");
        buf_printf(out, is_list ? "[%s]" : "%s", text ? text : "");
    }
}

void zpages_start(const char *component, const struct flag *flags, const char *paths)
{
    self.component = component;
    self.paths = paths;
    self.started = time_now_seconds();
    cleanup_json cJSON *values = cJSON_CreateObject();
    json_map_set_str(values, "v", log_int(log_verbosity));
    for (const struct flag *flag = flags; flag->name; flag++) {
        if (flag_is_ignored(flag))
            continue;
        cleanup_buf struct buf value = {0};
        print_value(flag, &value);
        json_map_set_str(values, flag->name, buf_str(&value));
    }
    json_print_sorted(values, &self.flags);
}

static void fill_flags(cJSON *object)
{
    json_set(object, "flags", json_parse(self.flags.data, self.flags.len, NULL));
}

static void print_flags(const cJSON *object, struct buf *out)
{
    const cJSON *flag;
    cJSON_ArrayForEach (flag, json_get(object, "flags"))
        buf_printf(out, "%s=%s\n", flag->string, flag->valuestring);
}

/* --- /statusz --- */

static void fill_status(cJSON *object)
{
    char text[TIME_TEXT_MAX];
    int64_t now = time_now_seconds();
    json_set_str(object, "startTime", time_format(self.started, text));
    json_set_int(object, "uptimeSeconds", now > self.started ? now - self.started : 0);
    json_set_str(object, "goVersion", "");
    json_set_str(object, "binaryVersion", text_after(KUBERNETES_VERSION, "v"));
    snprintf(text, sizeof text, "1.%d", emulated_minor());
    json_set_str(object, "emulationVersion", text);
    cJSON *paths = json_split_commas(self.paths);
    if (zpages_has("/flagz"))
        json_array_insert(paths, 0, cJSON_CreateString("/flagz"));
    json_set(object, "paths", paths);
}

static void print_status(const cJSON *object, struct buf *out)
{
    char started[TIME_TEXT_MAX];
    strftime(started, sizeof started, "%a %b %e %T UTC %Y",
             gmtime_r(&self.started, &(struct tm){0}));
    long long up = json_int(object, "uptimeSeconds", 0);
    buf_printf(out, "\nStarted: %s\nUp: %lld hr %02lld min %02lld sec\n", started, up / 3600,
               up / 60 % 60, up % 60);
    buf_printf(
        out, "Skiff version: " SKIFF_VERSION "\nBinary version: %s\nEmulation version: %s\nPaths:",
        json_str(object, "binaryVersion"), json_str(object, "emulationVersion"));
    const cJSON *path;
    cJSON_ArrayForEach (path, json_get(object, "paths"))
        buf_printf(out, " %s", path->valuestring);
    buf_addc(out, '\n');
}

/* --- serving --- */

static const struct page_type {
    const char *path, *kind, *deprecation;
    enum feature gate;
    void (*fill)(cJSON *object);
    void (*print)(const cJSON *object, struct buf *out);
} types[] = {
    {"/flagz", "Flagz", DEPRECATION("flagz"), FEATURE_ComponentFlagz, fill_flags, print_flags},
    {"/statusz", "Statusz", DEPRECATION("statusz"), FEATURE_ComponentStatusz, fill_status,
     print_status},
};

static const struct page_type *type_of(const char *path)
{
    return &types[same_text(path, types[1].path)];
}

bool zpages_has(const char *path)
{
    return self.component && same_text(path, type_of(path)->path) &&
           feature_enabled(type_of(path)->gate);
}

static bool is_offered(const struct page_type *type, const struct media_range *range)
{
    if (!*range->kind && !*range->group && !*range->version)
        return one_of(range->type, "text/plain,text/*,*/*");
    return same_text(range->kind, type->kind) && same_text(range->group, GROUP) &&
           one_of(range->version, "v1alpha1,v1beta1") &&
           one_of(range->type, "application/json,application/yaml,application/*,*/*");
}

/* The result points into `accept`. Its type is NULL if nothing is acceptable. */
static struct media_range negotiate(const struct page_type *type, char *accept)
{
    struct media_range best = {0};
    for (char *text; (text = strsep(&accept, ","));) {
        struct media_range range = media_range_parse(text);
        bool is_more_specific = best.type && strchr(best.type, '*') && !strchr(range.type, '*');
        if (is_offered(type, &range) &&
            (is_more_specific ? range.quality >= best.quality : range.quality > best.quality))
            best = range;
    }
    return best;
}

struct zpage zpage_render(const char *path, const char *accept)
{
    const struct page_type *type = type_of(path);
    cleanup_free char *ranges = mem_strdup(accept && !text_is_blank(accept) ? accept : "*/*");
    struct media_range range = negotiate(type, ranges);
    struct zpage page = {.status = range.type ? 200 : 406, .content_type = "application/json"};
    if (!range.type) {
        buf_printf(
            &page.body,
            "{\"kind\":\"Status\",\"apiVersion\":\"v1\",\"metadata\":{},\"status\":\"Failure\","
            "\"message\":\"only the following media types are accepted: text/plain, and "
            "application/json or application/yaml with ;v=v1beta1;g=" GROUP ";as=%s\","
            "\"reason\":\"NotAcceptable\",\"code\":406}",
            type->kind);
        return page;
    }
    bool is_alpha = same_text(range.version, "v1alpha1");
    page.warning = is_alpha && version_reached(36) ? type->deprecation : NULL;
    cleanup_json cJSON *object = cJSON_CreateObject();
    json_set_str(object, "kind", type->kind);
    json_set_str(object, "apiVersion", is_alpha ? GROUP "/v1alpha1" : GROUP "/v1beta1");
    json_set_str(object, "metadata.name", self.component);
    type->fill(object);
    if (!*range.kind) {
        page.content_type = "text/plain; charset=utf-8";
        buf_printf(&page.body,
                   "\n%s %s\nWarning: This endpoint is not meant to be machine parseable, has no "
                   "formatting compatibility guarantees and is for debugging purposes only.\n",
                   self.component, path + 1);
        type->print(object, &page.body);
    } else if (same_text(range.type, "application/yaml")) {
        page.content_type = "application/yaml";
        yaml_print(object, &page.body);
    } else {
        json_print(object, &page.body);
    }
    return page;
}

void zpage_reply(struct zpage *page, struct httpd_request *request)
{
    if (page->warning)
        httpd_add_header(request, "Warning", page->warning);
    size_t length = page->body.len;
    httpd_reply_take(request, page->status, page->content_type, buf_take(&page->body), length);
}
