#include "kubelet/files/beneath.h"
#include <errno.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>
#include "common/base/mem.h"
#include "common/base/text.h"

/* The kernel refuses every absolute link, wherever it leads. */
static int open_strictly(int root, const char *path, int flags)
{
    struct open_how how = {.flags = (unsigned)flags | O_CLOEXEC,
                           .resolve = RESOLVE_BENEATH | RESOLVE_NO_MAGICLINKS};
    return (int)syscall(SYS_openat2, root, path, &how, sizeof(how));
}

static char *resolve(int root, const char *path)
{
    cleanup_free char *full = mem_printf("/proc/self/fd/%d/%s", root, path);
    return realpath(full, NULL);
}

/* The resolved path is only a hint, which the kernel checks again. So a link that changes meanwhile
 * cannot lead outside. */
int open_beneath(int root, const char *path, int flags)
{
    int fd = open_strictly(root, path, flags);
    if (fd >= 0 || errno != EXDEV)
        return fd;
    cleanup_free char *base = resolve(root, "."), *target = base ? resolve(root, path) : NULL;
    if (!target)
        return -1;
    const char *rest = same_text(base, "/") ? target : text_after(target, base);
    if (!rest || (*rest && *rest != '/')) {
        errno = EXDEV;
        return -1;
    }
    cleanup_free char *relative = mem_printf(".%s", rest);
    return open_strictly(root, relative, flags);
}
