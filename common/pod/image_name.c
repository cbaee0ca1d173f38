#include "common/pod/image_name.h"
#include <ctype.h>
#include "common/base/mem.h"
#include "common/base/text.h"

bool image_name_is_valid(const char *image)
{
    if (!*image || strlen(image) > 1024)
        return false;
    const char *slash = strrchr(image, '/');
    for (const char *p = image; *p; p++) {
        if (isspace((unsigned char)*p) || iscntrl((unsigned char)*p))
            return false;
        /* Upper case is for tags, digests and host names only. */
        if (isupper((unsigned char)*p) && (!slash || p > slash) && !strchr(image, '@')) {
            const char *colon = strrchr(slash ? slash : image, ':');
            if (!colon || p < colon)
                return false;
        }
    }
    return true;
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
