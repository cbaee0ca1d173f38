/* The archives are written by deploy/images/mkimage, so their members have short names and sizes in
 * octal: https://www.gnu.org/software/tar/manual/html_node/Standard.html */
#include "tools/skiff/node/bundled_archive.h"
#include <sys/mman.h>
#include <sys/param.h>
#include <zlib.h>
#include "common/base/mem.h"
#include "common/base/text.h"
#include "tools/skiff/base/files.h"

enum { BLOCK = 512, NAME_BYTES = 100, SIZE_AT = 124, SIZE_BYTES = 12, CHUNK = 64 << 10 };

static bool is_known_blob(const char *header, const char *known_blobs)
{
    cleanup_free char *name = mem_strndup(header, NAME_BYTES);
    const char *digest = text_after(name, "blobs/sha256/");
    if (!known_blobs || !digest || !*digest)
        return false;
    cleanup_free char *path = mem_printf("%s/%s", known_blobs, digest);
    return file_exists(path);
}

/* With `out` at -1, the bytes are skipped. */
static bool copy_content(gzFile in, int out, const char *header)
{
    cleanup_free char *size = mem_strndup(header + SIZE_AT, SIZE_BYTES);
    char chunk[CHUNK];
    for (size_t left = roundup(strtoull(size, NULL, 8), BLOCK); left > 0;) {
        int n = gzread(in, chunk, (unsigned)MIN(left, sizeof chunk));
        if (n <= 0 || (out >= 0 && write(out, chunk, (size_t)n) != n))
            return false;
        left -= (size_t)n;
    }
    return true;
}

static bool copy_members(gzFile in, int out, const char *known_blobs)
{
    char header[BLOCK];
    int n;
    while ((n = gzread(in, header, BLOCK)) == BLOCK) {
        bool is_wanted = !is_known_blob(header, known_blobs);
        if ((is_wanted && write(out, header, BLOCK) != BLOCK) ||
            !copy_content(in, is_wanted ? out : -1, header))
            return false;
    }
    return n == 0;
}

int bundled_archive_open(const char *path, const char *known_blobs)
{
    gzFile in = gzopen(path, "rbe");
    if (!in)
        return -1;
    int out = memfd_create("image", MFD_CLOEXEC);
    bool ok = out >= 0 && copy_members(in, out, known_blobs);
    ok = gzclose(in) == Z_OK && ok && lseek(out, 0, SEEK_SET) == 0;
    if (!ok && out >= 0)
        close(out);
    return ok ? out : -1;
}
