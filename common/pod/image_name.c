#include "common/pod/image_name.h"
#include <stdbool.h>
#include <string.h>
#include "common/base/mem.h"
#include "common/base/text.h"

#define LOWER        "abcdefghijklmnopqrstuvwxyz"
#define UPPER        "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define DIGITS       "0123456789"
#define LONGEST_PATH 255
#define LONGEST_TAG  128

/* Returns the end of names such as "a/b-c.d", or NULL if there is none. */
static const char *skip_path(const char *p)
{
    for (size_t n; (n = strspn(p, LOWER DIGITS));) {
        p += n;
        size_t separator = *p == '-'             ? strspn(p, "-")
                           : text_after(p, "__") ? 2
                                                 : *p && strchr("._/", *p);
        if (!separator)
            return p;
        p += separator;
    }
    return NULL;
}

static const char *skip_host(const char *image)
{
    size_t first = strcspn(image, "/");
    bool is_host = strcspn(image, ".:" UPPER) < first || text_after(image, "localhost/");
    return image[first] && is_host ? image + first + 1 : image;
}

static bool is_digest(const char *text)
{
    static const struct {
        const char *prefix;
        size_t length;
    } kinds[] = {{"sha256:", 64}, {"sha384:", 96}, {"sha512:", 128}};
    for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
        const char *hex = text_after(text, kinds[i].prefix);
        if (hex && strspn(hex, DIGITS "abcdef") == kinds[i].length && !hex[kinds[i].length])
            return true;
    }
    return false;
}

static bool image_name_is_valid(const char *image)
{
    const char *path = skip_host(image), *end = skip_path(path);
    if (!end || end - path > LONGEST_PATH ||
        image + strspn(image, LOWER UPPER DIGITS ".-:[]/") < path)
        return false;
    if (*end == ':') {
        size_t tag = strspn(end + 1, LOWER UPPER DIGITS "_.-");
        if (!tag || tag > LONGEST_TAG || strchr(".-", end[1]))
            return false;
        end += 1 + tag;
    }
    return !*end || (*end == '@' && is_digest(end + 1));
}

char *image_name_problem(const char *image)
{
    if (image_name_is_valid(image))
        return NULL;
    const char *path = skip_host(image);
    size_t length = strcspn(path, ":");
    if (strcspn(path, UPPER) >= length)
        return mem_strdup("invalid reference format");
    return mem_printf("invalid reference format: repository name (%s%.*s) must be lowercase",
                      strchr(image, '/') ? "" : "library/", (int)length, path);
}

bool image_name_check(const char *image, struct error **err)
{
    cleanup_free char *problem = image_name_problem(image);
    if (problem)
        error_set(err, 0, "InvalidImageName",
                  "Failed to apply default image tag \"%s\": couldn't parse image name \"%s\": %s",
                  image, image, problem);
    return !problem;
}

const char *image_default_pull_policy(const char *image)
{
    const char *end = image_name_is_valid(image) ? skip_path(skip_host(image)) : "?";
    bool is_latest = !*end || strcmp(end, ":latest") == 0 || text_after(end, ":latest@");
    return is_latest ? "Always" : "IfNotPresent";
}

char *image_name_qualify(const char *name)
{
    size_t first = strcspn(name, "/");
    bool has_host = name[first] && (strcspn(name, ".:") < first || text_after(name, "localhost/"));
    bool is_hub =
        !has_host || text_after(name, "docker.io/") || text_after(name, "index.docker.io/");
    const char *path = has_host ? name + first + 1 : name;
    const char *prefix = strchr(path, '/') ? "docker.io/" : "docker.io/library/";
    return mem_printf("%s%s%s", is_hub ? prefix : "", is_hub ? path : name,
                      strchr(path, ':') ? "" : ":latest");
}

char *image_name_repository(const char *name)
{
    cleanup_free char *without_digest = mem_strndup(name, strcspn(name, "@"));
    char *full = image_name_qualify(without_digest);
    *strrchr(full, ':') = '\0';
    return full;
}
