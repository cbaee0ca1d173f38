/* Checks the open segments of the raft log before libraft loads them, with a reader of our own for
 * its format on disk. Batches are followed as long as their checksums hold; behind the first bad
 * one, every offset is tried for an intact batch. No entry is changed here, and only a torn first
 * write is cut off. */
#include "etcd-lite/log_files.h"
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include "common/log.h"
#include "common/mem.h"

#define SEGMENT_BYTES  (8 << 20) /* libraft's default */
#define SECTOR         512
#define TORN_MIN       16 /* zeros at the edge of a sector that count as not written */
#define FORMAT_BYTES   8  /* before the first batch */
#define PREAMBLE_BYTES 16 /* checksum of the header, of the data; number of entries */
#define ENTRY_BYTES    16 /* in the header: term (8), type (1), nothing (3), length (4) */
#define MAX_ENTRIES    65536
#define MAX_FORMAT     255 /* a larger format version is garbage, not that of a newer libraft */
/* A member without peers has at most MAX_IN_FLIGHT (server.c) proposals and a few entries of its
 * own waiting for the disk. A follower that catches up may have any number. */
#define WRITE_BATCHES_MAX 8

/* --- batches, as libraft writes them --- */
static uint32_t crc_table[256];

/* CRC-32 of the polynomial 0x04C11DB7, high bit first, begun with 0. */
static uint32_t crc(const uint8_t *p, size_t n)
{
    if (!crc_table[1])
        for (uint32_t i = 0; i < 256; i++) {
            uint32_t c = i << 24;
            for (int k = 0; k < 8; k++)
                c = c << 1 ^ (c >> 31 ? 0x04C11DB7u : 0);
            crc_table[i] = c;
        }
    uint32_t c = 0;
    for (size_t i = 0; i < n; i++)
        c = c << 8 ^ crc_table[(c >> 24 ^ p[i]) & 0xff];
    return c;
}

static uint32_t u32(const uint8_t *p)
{
    uint32_t v;
    memcpy(&v, p, sizeof(v)); /* little-endian, as all machines that we run on */
    return v;
}

static uint64_t u64(const uint8_t *p)
{
    uint64_t v;
    memcpy(&v, p, sizeof(v));
    return v;
}

/* Size of the intact batch at `at`; 0 if there is none. */
static size_t batch_size(const uint8_t *data, size_t len, size_t at)
{
    if (len - at < PREAMBLE_BYTES + ENTRY_BYTES)
        return 0;
    const uint8_t *p = data + at;
    uint64_t n = u64(p + 8);
    if (n == 0 || n > MAX_ENTRIES || n > (len - at - PREAMBLE_BYTES) / ENTRY_BYTES)
        return 0;
    const uint8_t *entries = p + PREAMBLE_BYTES;
    uint64_t bytes = 0, room = len - at - PREAMBLE_BYTES - n * ENTRY_BYTES;
    for (uint64_t i = 0; i < n; i++) {
        uint8_t type = entries[i * ENTRY_BYTES + 8];
        bytes += u32(entries + i * ENTRY_BYTES + 12);
        if (type < 1 || type > 3 || bytes > room) /* cheaper than a checksum */
            return 0;
    }
    size_t header = 8 + n * ENTRY_BYTES;
    if (crc(p + 8, header) != u32(p) || crc(p + 8 + header, bytes) != u32(p + 4))
        return 0;
    return 8 + header + bytes;
}

static bool zeros(const uint8_t *p, size_t n)
{
    return n == 0 || (p[0] == 0 && memcmp(p, p + 1, n - 1) == 0);
}

static bool has_unwritten_sector(const uint8_t *data, size_t from, size_t to)
{
    while (from < to) {
        size_t end = (from / SECTOR + 1) * SECTOR;
        end = end < to ? end : to;
        if (end - from >= TORN_MIN && zeros(data + from, end - from))
            return true;
        from = end;
    }
    return false;
}

struct segment_scan log_segment_scan(const uint8_t *data, size_t len)
{
    struct segment_scan scan = {.intact_end = FORMAT_BYTES};
    if (len < FORMAT_BYTES)
        return scan;
    size_t size;
    while ((size = batch_size(data, len, scan.intact_end)))
        scan.intact_end += size;
    scan.broken = !zeros(data + scan.intact_end, len - scan.intact_end);
    scan.no_format =
        u64(data) > MAX_FORMAT || (!u64(data) && (scan.broken || scan.intact_end > FORMAT_BYTES));
    for (size_t at = scan.intact_end + 1;
         scan.broken && at < len && scan.intact_after <= WRITE_BATCHES_MAX; at += size ? size : 1) {
        size = batch_size(data, len, at);
        if (size && scan.intact_after++ == 0)
            scan.unwritten_sector = has_unwritten_sector(data, scan.intact_end, at);
    }
    return scan;
}

static bool is_damaged(const struct segment_scan *scan, bool later_in_use, bool alone)
{
    if (!scan->broken && !scan->no_format)
        return false;
    bool many_follow = scan->intact_after > WRITE_BATCHES_MAX;
    if (scan->no_format) /* the first batch starts in the same sector as the format version */
        return later_in_use || many_follow || scan->intact_end > FORMAT_BYTES;
    return later_in_use || (scan->intact_after && !scan->unwritten_sector) ||
           (alone && many_follow);
}

int64_t log_segment_damage(const struct segment_scan *scan, bool later_in_use, bool alone)
{
    if (!is_damaged(scan, later_in_use, alone))
        return -1;
    return scan->no_format ? 0 : (int64_t)scan->intact_end;
}

/* --- files --- */
struct segment_file {
    char name[NAME_MAX + 1];
    unsigned long long number; /* segments are filled in this order, one at a time */
    size_t len;
    struct segment_scan scan;
};

static bool scan_file(int dir, struct segment_file *f, struct error **err)
{
    cleanup_close int fd = openat(dir, f->name, O_RDONLY | O_CLOEXEC);
    struct stat st;
    if (fd < 0 || fstat(fd, &st) < 0) {
        error_set_errno(err, errno, "cannot open %s", f->name);
        return false;
    }
    f->len = (size_t)st.st_size;
    if (f->len == 0) /* libraft removes it */
        return true;
    void *data = mmap(NULL, f->len, PROT_READ, MAP_PRIVATE, fd, 0);
    if (data == MAP_FAILED) {
        error_set_errno(err, errno, "cannot map %s", f->name);
        return false;
    }
    f->scan = log_segment_scan(data, f->len);
    munmap(data, f->len);
    return true;
}

static bool resize_file(int dir, const char *name, off_t size, struct error **err)
{
    cleanup_close int fd = openat(dir, name, O_RDWR | O_CLOEXEC);
    if (fd >= 0 && ftruncate(fd, size) == 0 && fsync(fd) == 0)
        return true;
    error_set_errno(err, errno, "cannot resize %s", name);
    return false;
}

static bool prepare_file(int dir, const struct segment_file *f, struct error **err)
{
    if (f->scan.broken || f->scan.no_format)
        log_warn("Discarding the end of the log, which looks like an interrupted write", "file",
                 f->name, "offset", log_int(f->scan.no_format ? 0 : (long long)f->scan.intact_end));
    if (f->scan.no_format)
        return resize_file(dir, f->name, 0, err);
    if (f->len == 0 || f->len >= SEGMENT_BYTES)
        return true;
    log_warn("A log segment is truncated", "file", f->name, "bytes", log_int((long long)f->len));
    return resize_file(dir, f->name, SEGMENT_BYTES, err);
}

static void close_dir(DIR **d)
{
    if (*d)
        closedir(*d);
}

bool log_files_check(const char *path, bool alone, struct error **err)
{
    __attribute__((cleanup(close_dir))) DIR *d = opendir(path);
    if (!d) {
        error_set_errno(err, errno, "cannot open %s", path);
        return false;
    }
    cleanup_free struct segment_file *files = NULL;
    size_t count = 0;
    unsigned long long last_in_use = 0;
    for (struct dirent *e; (e = readdir(d));) {
        if (strncmp(e->d_name, "open-", 5) != 0)
            continue;
        ARRAY_GROW(files, count);
        struct segment_file *f = &files[count++];
        *f = (struct segment_file){.number = strtoull(e->d_name + 5, NULL, 10)};
        snprintf(f->name, sizeof(f->name), "%s", e->d_name);
        if (!scan_file(dirfd(d), f, err))
            return false;
        if (f->scan.intact_end > FORMAT_BYTES && f->number > last_in_use)
            last_in_use = f->number;
    }
    for (const struct segment_file *f = files; f && f < files + count; f++) {
        int64_t damage = log_segment_damage(&f->scan, f->number < last_in_use, alone);
        if (damage < 0)
            continue;
        error_setf(err, "%s is corrupted at byte %lld, and what follows is intact", f->name,
                   (long long)damage);
        return false;
    }
    for (size_t i = 0; i < count; i++)
        if (!prepare_file(dirfd(d), &files[i], err))
            return false;
    return true;
}
