/* Warnings about deprecated volume types, and about files of a volume that hide each other. */
#include "apiserver/warnings/rule.h"

#define RETIRED(deprecated, removed)                                                               \
    "deprecated in v1." #deprecated ", non-functional in v1." #removed "+"

void warn_of_volume_type(const struct warner *w, const cJSON *volume, const struct field_path *path)
{
    static const char *const types[][2] = {
        {"cephfs", RETIRED(28, 31)},
        {"flocker", RETIRED(22, 25)},
        {"gitRepo", "deprecated in v1.11, and disabled by default in v1.33+"},
        {"glusterfs", RETIRED(25, 26)},
        {"photonPersistentDisk", RETIRED(11, 16)},
        {"quobyte", RETIRED(22, 25)},
        {"rbd", RETIRED(28, 31)},
        {"scaleIO", RETIRED(16, 22)},
        {"storageOS", RETIRED(22, 25)}, /* the field is storageos */
    };
    for (size_t i = 0; i < ARRAY_LEN(types); i++)
        if (cJSON_GetObjectItem(volume, types[i][0]))
            warn_at(w, PATH_CHILD(path, types[i][0]), "%s", types[i][1]);
}

/* A file is compared with this many earlier ones. */
enum { FILES_MAX = 64 };

struct files {
    const char *volume;
    bool is_projected;
    size_t count;
    struct file {
        const char *path;
        const cJSON *source;
    } items[FILES_MAX];
};

static bool is_at_or_below(const char *path, const char *directory)
{
    while (*directory && *directory == *path)
        directory++, path++;
    return !*directory && (!*path || *path == '/');
}

/* Such as: ConfigMap "settings" */
static char *describe_source(const cJSON *source)
{
    const char *name = json_str_or(source, "name", json_str(source, "secretName"));
    char *text =
        name ? mem_printf("%s \"%.253s\"", source->string, name) : mem_strdup(source->string);
    text[0] = (char)(text[0] - 'a' + 'A');
    return text;
}

static void add_file(const struct warner *w, struct files *files, const cJSON *source,
                     const char *path)
{
    for (const struct file *other = files->items; path && other < files->items + files->count;
         other++) {
        if (!is_at_or_below(path, other->path) && !is_at_or_below(other->path, path))
            continue;
        cleanup_free char *own = describe_source(source), *others = describe_source(other->source);
        if (files->is_projected)
            warn_at(
                w, NULL,
                "volume \"%s\" (Projected): overlapping paths: \"%.256s\" (%s) with \"%.256s\" (%s)",
                files->volume, path, own, other->path, others);
        else
            warn_at(w, NULL, "volume \"%s\" (%s): overlapping paths: \"%.256s\" with \"%.256s\"",
                    files->volume, own, path, other->path);
        return;
    }
    if (path && files->count < FILES_MAX)
        files->items[files->count++] = (struct file){path, source};
}

/* `holder` is a volume, or an entry of a projected volume's sources. */
static void add_sources(const struct warner *w, struct files *files, const cJSON *holder)
{
    EACH (source, holder) {
        add_file(w, files, source, json_map_str(source, "path"));
        EACH (item, json_get(source, "items"))
            add_file(w, files, source, json_map_str(item, "path"));
    }
}

void warn_of_volume_paths(const struct warner *w, const cJSON *volume,
                          const struct field_path *path)
{
    (void)path;
    struct files files = {.volume = text_of(volume, "name"),
                          .is_projected = json_get(volume, "projected")};
    add_sources(w, &files, volume);
    EACH (entry, json_path(volume, "projected.sources")) {
        if (!entry->child)
            warn_at(w, NULL, "volume \"%s\" (Projected) has no sources provided", files.volume);
        add_sources(w, &files, entry);
    }
}
