/* Applies a configuration file by rendering each field as the text of its flag, so both go through
 * one parser. The command line wins over the file. A value of the wrong type is an error, while
 * unknown and unsupported fields only cause a warning. */
#include "common/program/config_fields.h"
#include <math.h>
#include <string.h>
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/json/yaml.h"
#include "common/program/features.h"
#include "common/program/unenforced.h"
#include "common/program/validate_only.h"
#include "common/base/whole_number.h"

static const char *const go_types[] = {"string",
                                       "int32",
                                       "int64",
                                       "float64",
                                       "bool",
                                       "string",
                                       "[]string",
                                       "[]int32",
                                       "map[string]string",
                                       "map[string]string",
                                       "[]v1beta1.ShutdownGracePeriodByPodPriority",
                                       "[]v1.Taint",
                                       "map[string]bool"};

/* --- values as flags have them --- */

static void wrong_type(const struct config_format *format, const cJSON *v, const char *path,
                       const char *type, struct error **err)
{
    bool misfit = cJSON_IsNumber(v) && strncmp(type, "int", 3) == 0; /* too large, or a fraction */
    cleanup_free char *number = misfit ? json_text(v) : NULL;
    const char *what = cJSON_IsString(v)   ? "string"
                       : cJSON_IsBool(v)   ? "bool"
                       : cJSON_IsArray(v)  ? "array"
                       : cJSON_IsObject(v) ? "object"
                                           : "number";
    error_setf(err, "json: cannot unmarshal %s%s%s into Go struct field %s.%s of type %s", what,
               misfit ? " " : "", misfit ? number : "", format->kind, path, type);
}

/* Members joined by commas: "a,b", or "name=a,name=b". */
static bool join(const struct config_format *format, const cJSON *v, const struct config_field *f,
                 struct buf *out, struct error **err)
{
    const cJSON *m;
    bool map = f->kind != CONFIG_LIST;
    cJSON_ArrayForEach (m, v) {
        bool gate = f->kind == CONFIG_GATES;
        if (gate ? !cJSON_IsBool(m) : !cJSON_IsString(m)) {
            wrong_type(format, m, f->path, gate ? "bool" : "string", err);
            return false;
        }
        buf_printf(out, "%s%s%s%s", out->len ? "," : "", map ? m->string : "",
                   !map                           ? ""
                   : f->kind == CONFIG_THRESHOLDS ? "<"
                                                  : "=",
                   !gate             ? m->valuestring
                   : cJSON_IsTrue(m) ? "true"
                                     : "false");
    }
    return true;
}

static bool whole_number(const cJSON *v, enum config_value kind)
{
    double limit = kind == CONFIG_INT32 ? 2147483648.0 : 9007199254740992.0;
    return cJSON_IsNumber(v) && is_whole_number(v->valuedouble) && v->valuedouble >= -limit &&
           v->valuedouble < limit;
}

static bool join_numbers(const struct config_format *format, const cJSON *v,
                         const struct config_field *f, struct buf *out, struct error **err)
{
    const cJSON *e;
    cJSON_ArrayForEach (e, v) {
        if (!whole_number(e, CONFIG_INT32)) {
            wrong_type(format, e, f->path, "int32", err);
            return false;
        }
        buf_printf(out, "%s%.0f", out->len ? "," : "", e->valuedouble);
    }
    return true;
}

static bool join_taints(const cJSON *v, const struct config_field *f, struct buf *out,
                        struct error **err)
{
    const cJSON *e;
    cJSON_ArrayForEach (e, v) {
        const char *key = json_str_or(e, "key", ""), *value = json_str_or(e, "value", "");
        const char *effect = json_str_or(e, "effect", "");
        if (!*key || !*effect || strpbrk(key, "=:,") || strpbrk(value, "=:,")) {
            error_setf(err, "%s: each taint has a key and an effect", f->path);
            return false;
        }
        buf_printf(out, "%s%s%s%s:%s", out->len ? "," : "", key, *value ? "=" : "", value, effect);
    }
    return true;
}

static bool join_priorities(const cJSON *v, const struct config_field *f, struct buf *out,
                            struct error **err)
{
    const cJSON *e;
    cJSON_ArrayForEach (e, v) {
        const cJSON *priority = json_get(e, "priority"),
                    *seconds = json_get(e, "shutdownGracePeriodSeconds");
        if (!whole_number(priority, CONFIG_INT32) || !whole_number(seconds, CONFIG_INT64)) {
            error_setf(err, "%s: each entry has a priority and shutdownGracePeriodSeconds",
                       f->path);
            return false;
        }
        buf_printf(out, "%s%.0f=%.0fs", out->len ? "," : "", priority->valuedouble,
                   seconds->valuedouble);
    }
    return true;
}

/* False with an error for a value that the field cannot have. */
static bool to_text(const struct config_format *format, const cJSON *v,
                    const struct config_field *f, struct buf *out, struct error **err)
{
    int64_t ms;
    bool fits = f->kind == CONFIG_TEXT || f->kind == CONFIG_DURATION ? cJSON_IsString(v)
                : f->kind == CONFIG_INT32 || f->kind == CONFIG_INT64 ? whole_number(v, f->kind)
                : f->kind == CONFIG_FLOAT                            ? cJSON_IsNumber(v)
                : f->kind == CONFIG_BOOL                             ? cJSON_IsBool(v)
                : f->kind == CONFIG_LIST || f->kind == CONFIG_NUMBERS ||
                        f->kind == CONFIG_PRIORITIES || f->kind == CONFIG_TAINTS
                    ? cJSON_IsArray(v)
                    : cJSON_IsObject(v);
    if (!fits) {
        wrong_type(format, v, f->path, go_types[f->kind], err);
        return false;
    }
    if (f->kind == CONFIG_DURATION && !component_parse_duration(v->valuestring, &ms)) {
        error_setf(err, "time: invalid duration \"%s\"", v->valuestring);
        return false;
    }
    if (cJSON_IsString(v))
        buf_adds(out, v->valuestring);
    else if (cJSON_IsArray(v) || cJSON_IsObject(v))
        return f->kind == CONFIG_PRIORITIES ? join_priorities(v, f, out, err)
               : f->kind == CONFIG_NUMBERS  ? join_numbers(format, v, f, out, err)
               : f->kind == CONFIG_TAINTS   ? join_taints(v, f, out, err)
                                            : join(format, v, f, out, err);
    else
        json_print(v, out);
    return true;
}

static bool means_default(const struct config_field *f, const char *text)
{
    int64_t ms;
    if (f->zero_counts)
        return false;
    return !*text || (f->kind == CONFIG_BOOL && strcmp(text, "false") == 0) ||
           (f->kind == CONFIG_INT32 && strcmp(text, "0") == 0) ||
           (f->kind == CONFIG_DURATION && component_parse_duration(text, &ms) && ms == 0);
}

/* --- the document --- */

static void warn_of_limited_effect(const struct config_format *format, const struct config_field *f,
                                   const char *value, int argc, char **argv)
{
    cleanup_free char *same_flag = mem_printf("--%s=%s", f->flag, value);
    for (int i = 1; i < argc; i++)
        if (strcmp(argv[i], same_flag) == 0)
            return;
    if (component_flag_given(argc, argv, f->flag)) {
        log_warn("Ignoring a field of the configuration that a flag overrides", "field", f->path,
                 "flag", f->flag);
        return;
    }
    for (const char *const *pair = format->caveats; pair && *pair; pair += 2)
        if (strcmp(pair[0], f->path) == 0)
            log_warn(pair[1], "field", f->path);
}

static bool set_flag_from_field(const struct config_format *format, const cJSON *v,
                                const struct config_field *f, const struct flag *flags, int argc,
                                char **argv, struct error **err)
{
    cleanup_buf struct buf text = {0};
    if (!to_text(format, v, f, &text, err))
        return false;
    if (means_default(f, buf_str(&text)))
        return true;
    if (f->kind == CONFIG_GATES) {
        free(feature_flags.gates_of_file);
        feature_flags.gates_of_file = buf_take(&text);
        return true;
    }
    if (validate_only)
        warn_of_limited_effect(format, f, buf_str(&text), argc, argv);
    if (component_flag_given(argc, argv, f->flag))
        return true;
    while (flags->name && strcmp(flags->name, f->flag) != 0)
        flags++;
    if (!flags->name)
        return true;
    if (flags->type == FLAG_STRINGS) { /* setting it would add */
        free(*(char **)flags->value);
        *(char **)flags->value = NULL;
    }
    return component_set_flag(flags, buf_str(&text), err);
}

static bool is_parent(const struct config_format *format, const char *path)
{
    cleanup_free char *start = mem_printf("%s.", path);
    for (const struct config_field *f = format->fields; f->path; f++)
        if (strncmp(f->path, start, strlen(start)) == 0)
            return true;
    return false;
}

static void add_to(struct buf *list, const char *before, const char *name, const char *after)
{
    buf_printf(list, "%s%s%s%s", list->len ? ", " : "", before, name, after);
}

/* A field that says nothing, or what the program does anyway: {"cacheTTL": "0s", "enabled": true}.
 */
static bool asks_for_nothing(const struct config_format *format, const cJSON *v, const char *path)
{
    const cJSON *m;
    int64_t ms;
    if (cJSON_IsString(v) &&
        (!*v->valuestring || (component_parse_duration(v->valuestring, &ms) && ms == 0)))
        return true;
    if (cJSON_IsNull(v) || (cJSON_IsNumber(v) && v->valuedouble == 0))
        return true;
    if (cJSON_IsObject(v) || cJSON_IsArray(v)) {
        cJSON_ArrayForEach (m, v) {
            cleanup_free char *inner = mem_printf("%s.%s", path, m->string ? m->string : "");
            if (!asks_for_nothing(format, m, inner))
                return false;
        }
        return true;
    }
    cleanup_free char *text = json_text(v);
    for (const char *const *pair = format->always; *pair; pair += 2)
        if (strcmp(pair[0], path) == 0 && strcmp(pair[1], text) == 0)
            return true;
    return false;
}

static bool is_harmless(const struct protective_field *field, const cJSON *value)
{
    if (cJSON_IsString(value))
        return unenforced_is_harmless(value->valuestring, field->harmless_values);
    const cJSON *item;
    cJSON_ArrayForEach (item, value) {
        cleanup_free char *text = cJSON_IsString(item)
                                      ? mem_printf("%s%s%s", item->string ? item->string : "",
                                                   item->string ? "=" : "", item->valuestring)
                                      : json_text(item);
        if (!unenforced_is_harmless(text, field->harmless_values))
            return false;
    }
    return cJSON_IsArray(value) || cJSON_IsObject(value);
}

/* Returns whether the field is a protective one. */
static bool check_protective(const struct config_format *format, const cJSON *v, const char *path)
{
    const struct protective_field *field = format->protective;
    while (field && field->path && strcmp(field->path, path) != 0)
        field++;
    if (!field || !field->path)
        return false;
    if (!is_harmless(field, v))
        unenforced_report(path, field->instead);
    return true;
}

struct visit {
    const struct config_format *format;
    const struct flag *flags;
    int argc;
    char **argv;
    struct buf *strict, *others;
};

/* prefix: "" or "authentication." */
static bool visit_members(const struct visit *x, const cJSON *object, const char *prefix,
                          struct error **err)
{
    const struct config_format *format = x->format;
    const cJSON *m;
    cJSON_ArrayForEach (m, object) {
        cleanup_free char *path = mem_printf("%s%s", prefix, m->string);
        cleanup_free char *word = mem_printf(" %s ", path), *inner = mem_printf("%s.", path);
        const struct config_field *f = format->fields;
        while (f->path && strcmp(f->path, path) != 0)
            f++;
        if (cJSON_IsNull(m))
            continue;
        if (f->path) {
            if (!set_flag_from_field(format, m, f, x->flags, x->argc, x->argv, err))
                return false;
        } else if (is_parent(format, path)) {
            if (!cJSON_IsObject(m)) {
                wrong_type(format, m, path, "object", err);
                return false;
            }
            if (!visit_members(x, m, inner, err))
                return false;
        } else if (check_protective(format, m, path)) {
            continue;
        } else if (!*m->string || strchr(m->string, ' ') || !strstr(format->harmless, word)) {
            unenforced_report(path, "The field is unknown; if it is mistyped, a default applies");
            add_to(x->strict, "unknown field \"", path, "\"");
        } else if ((*prefix || (strcmp(path, "apiVersion") != 0 && strcmp(path, "kind") != 0)) &&
                   !asks_for_nothing(format, m, path)) {
            add_to(x->others, "", path, "");
        }
    }
    return true;
}

bool config_fields_check_kind(const struct config_format *format, const cJSON *o,
                              struct error **err)
{
    const char *version = json_str_or(o, "apiVersion", ""), *kind = json_str_or(o, "kind", "");
    if (!cJSON_IsObject(o) || !*kind || !*version)
        error_setf(err, "Object '%s' is missing", *kind ? "apiVersion" : "Kind");
    else if (strcmp(version, format->api_version) != 0 || strcmp(kind, format->kind) != 0)
        error_setf(err, "no kind \"%s\" is registered for version \"%s\"", kind, version);
    else
        return true;
    return false;
}

bool config_fields_apply(const struct config_format *format, const char *text, size_t len,
                         const struct flag *flags, int argc, char **argv, struct buf *strict,
                         struct buf *others, struct error **err)
{
    cleanup_buf struct buf twice = {0};
    cleanup_json cJSON *o = yaml_to_json_noting(text, len, &twice, err);
    if (!o || !config_fields_check_kind(format, o, err))
        return false;
    if (twice.len)
        add_to(strict, "yaml: unmarshal errors:", buf_str(&twice), "");
    const struct visit x = {format, flags, argc, argv, strict, others};
    return visit_members(&x, o, "", err);
}

bool config_fields_load(const struct config_format *format, const char *path,
                        const struct flag *flags, int argc, char **argv, struct error **err)
{
    cleanup_buf struct buf text = {0};
    cleanup_error struct error *failure = NULL;
    if (!buf_read_file(&text, path, &failure)) {
        error_setf(err, "failed to read %s config file \"%s\", error: %s", format->program, path,
                   error_message(failure));
        return false;
    }
    return config_fields_load_text(format, path, &text, flags, argc, argv, err);
}

bool config_fields_load_text(const struct config_format *format, const char *path, struct buf *text,
                             const struct flag *flags, int argc, char **argv, struct error **err)
{
    cleanup_buf struct buf strict = {0}, others = {0};
    cleanup_error struct error *failure = NULL;
    if (!config_fields_apply(format, buf_str(text), text->len, flags, argc, argv, &strict, &others,
                             &failure)) {
        error_setf(err, "failed to load %s config file, path: %s, error: failed to decode: %s",
                   format->program, path, error_message(failure));
        return false;
    }
    if (strict.len) {
        cleanup_free char *why = mem_printf("strict decoding error: %s", buf_str(&strict));
        log_warn("Using lenient decoding as strict decoding failed", "err", why);
    }
    if (others.len) {
        cleanup_free char *message =
            mem_printf("The configuration has fields that this %s does not use", format->program);
        log_warn(message, "path", path, "fields", buf_str(&others));
    }
    return true;
}
