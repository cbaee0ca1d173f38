/* Parses the cgroup files beyond those of cgroup/usage.c into one form for v1 and v2; they are read
 * only for STATS_DETAILS. A file that the kernel lacks leaves its fields unset. Pressure stall
 * information exists per group only on v2; the node's comes from /proc/pressure. */
#include "kubelet/stats/details.h"
#include <ctype.h>
#include <inttypes.h>
#include <string.h>
#include <unistd.h>
#include "common/base/buf.h"
#include "common/base/mem.h"
#include "common/program/features.h"
#include "kubelet/cgroup/usage.h"

/* --- pressure --- */

static void parse_line(const char *text, const char *kind, struct pressure_line *out, bool *known)
{
    const char *line = text;
    while (line && strncmp(line, kind, strlen(kind)) != 0) {
        line = strchr(line, '\n');
        if (line)
            line++;
    }
    if (line && sscanf(line + strlen(kind), " avg10=%lf avg60=%lf avg300=%lf total=%" SCNu64,
                       &out->avg10, &out->avg60, &out->avg300, &out->total_us) == 4)
        *known = true;
}

void details_parse_pressure(const char *text, struct pressure *out)
{
    *out = (struct pressure){0};
    parse_line(text, "some", &out->some, &out->known);
    parse_line(text, "full", &out->full, &out->known); /* older kernels have none for processors */
}

static void read_pressure(const char *format, const char *dir, struct pressure out[STALLED_KINDS])
{
    static const char *const names[] = {
        [STALLED_CPU] = "cpu", [STALLED_MEMORY] = "memory", [STALLED_IO] = "io"};
    for (size_t i = 0; i < STALLED_KINDS; i++) {
        cleanup_free char *path = mem_printf("%s/%s%s", dir, names[i], format);
        cleanup_buf struct buf text = {0};
        if (buf_read_file(&text, path, NULL))
            details_parse_pressure(buf_str(&text), &out[i]);
    }
}

const struct pressure *details_pressure(const struct group_details *details,
                                        enum pressure_kind kind)
{
    static const struct pressure zeros;
    if (details && details->pressure[kind].known)
        return &details->pressure[kind];
    return details && !version_reached(36) ? &zeros : NULL;
}

/* --- disks --- */

void details_device_name(unsigned major, unsigned minor, char out[40])
{
    char link[64], target[256];
    snprintf(link, sizeof(link), "/sys/dev/block/%u:%u", major, minor);
    ssize_t n = readlink(link, target, sizeof(target) - 1);
    target[n > 0 ? n : 0] = '\0';
    const char *name = strrchr(target, '/');
    *out = '\0';
    if (name && strlen(name) < 40 - strlen("/dev"))
        snprintf(out, 40, "/dev%s", name);
}

static struct device_io *device_of(struct device_io *list, size_t *count, size_t max,
                                   unsigned major, unsigned minor)
{
    for (size_t i = 0; i < *count; i++)
        if (list[i].major == major && list[i].minor == minor)
            return &list[i];
    if (*count == max)
        return NULL;
    list[*count] = (struct device_io){.major = major, .minor = minor};
    details_device_name(major, minor, list[*count].name);
    return &list[(*count)++];
}

/* "254:0 rbytes=1 wbytes=2 rios=3 wios=4 dbytes=0 dios=0" */
size_t details_parse_io(const char *text, struct device_io *out, size_t max)
{
    size_t count = 0;
    for (const char *p = text; *p; p += strcspn(p, "\n"), p += *p == '\n') {
        unsigned major, minor;
        uint64_t v[4];
        if (sscanf(p, "%u:%u rbytes=%" SCNu64 " wbytes=%" SCNu64 " rios=%" SCNu64 " wios=%" SCNu64,
                   &major, &minor, &v[0], &v[1], &v[2], &v[3]) != 6)
            continue;
        struct device_io *d = device_of(out, &count, max, major, minor);
        if (d)
            d->read_bytes = v[0], d->write_bytes = v[1], d->reads = v[2], d->writes = v[3];
    }
    return count;
}

/* "254:0 Read 4096"; the last line is "Total 4096". */
size_t details_parse_blkio(const char *text, bool bytes, struct device_io *out, size_t count,
                           size_t max)
{
    for (const char *p = text; *p; p += strcspn(p, "\n"), p += *p == '\n') {
        unsigned major, minor;
        char operation[16];
        uint64_t value;
        if (sscanf(p, "%u:%u %15s %" SCNu64, &major, &minor, operation, &value) != 4)
            continue;
        bool read = strcmp(operation, "Read") == 0;
        struct device_io *d = read || strcmp(operation, "Write") == 0
                                  ? device_of(out, &count, max, major, minor)
                                  : NULL;
        if (d)
            *(bytes  ? read ? &d->read_bytes : &d->write_bytes
              : read ? &d->reads
                     : &d->writes) = value;
    }
    return count;
}

/* --- a group --- */

static bool read_text(const char *dir, const char *file, struct buf *out)
{
    cleanup_free char *path = dir ? mem_printf("%s/%s", dir, file) : NULL;
    return path && buf_read_file(out, path, NULL);
}

static uint64_t read_number(const char *dir, const char *file)
{
    cleanup_buf struct buf b = {0};
    return read_text(dir, file, &b) && isdigit((unsigned char)*buf_str(&b))
               ? strtoull(buf_str(&b), NULL, 10)
               : 0;
}

static void read_v2(const char *dir, struct group_details *out)
{
    cleanup_buf struct buf cpu = {0}, limit = {0}, memory = {0}, events = {0}, io = {0};
    if (read_text(dir, "cpu.stat", &cpu)) {
        const char *text = buf_str(&cpu);
        out->has_cpu = true;
        out->user_ns = usage_stat_value(text, "user_usec") * 1000;
        out->system_ns = usage_stat_value(text, "system_usec") * 1000;
        out->periods = usage_stat_value(text, "nr_periods");
        out->throttled_periods = usage_stat_value(text, "nr_throttled");
        out->throttled_ns = usage_stat_value(text, "throttled_usec") * 1000;
    }
    if (read_text(dir, "cpu.max", &limit) &&
        sscanf(buf_str(&limit), "%" SCNd64 " %" SCNd64, &out->cpu_quota_us, &out->cpu_period_us) !=
            2) /* "max 100000" */
        out->cpu_quota_us = -1;
    if (read_text(dir, "memory.stat", &memory)) {
        out->has_memory = true;
        out->cache = usage_stat_value(buf_str(&memory), "file");
        out->mapped_files = usage_stat_value(buf_str(&memory), "file_mapped");
        out->most_memory = read_number(dir, "memory.peak");
    }
    if (read_text(dir, "memory.events", &events)) {
        out->limit_hits = usage_stat_value(buf_str(&events), "max");
        out->oom_kills = usage_stat_value(buf_str(&events), "oom_kill");
    }
    if (read_text(dir, "io.stat", &io))
        out->io_count = details_parse_io(buf_str(&io), out->io, ARRAY_LEN(out->io));
    read_pressure(".pressure", dir, out->pressure);
}

static void read_v1(const struct cgroups *g, const char *path, struct group_details *out)
{
    cleanup_free char *cpu = cgroups_dir(g, "cpu", path),
                      *cpuacct = cgroups_dir(g, "cpuacct", path),
                      *memory = cgroups_dir(g, "memory", path),
                      *blkio = cgroups_dir(g, "blkio", path);
    cleanup_buf struct buf stat = {0}, quota = {0}, pages = {0}, oom = {0}, bytes = {0},
                           operations = {0};
    if (read_text(cpu, "cpu.stat", &stat)) {
        out->has_cpu = true;
        out->periods = usage_stat_value(buf_str(&stat), "nr_periods");
        out->throttled_periods = usage_stat_value(buf_str(&stat), "nr_throttled");
        out->throttled_ns = usage_stat_value(buf_str(&stat), "throttled_time");
        out->user_ns = read_number(cpuacct, "cpuacct.usage_user");
        out->system_ns = read_number(cpuacct, "cpuacct.usage_sys");
    }
    if (read_text(cpu, "cpu.cfs_quota_us", &quota)) {
        out->cpu_quota_us = strtoll(buf_str(&quota), NULL, 10);
        out->cpu_period_us = (int64_t)read_number(cpu, "cpu.cfs_period_us");
    }
    if (read_text(memory, "memory.stat", &pages)) {
        out->has_memory = true;
        out->cache = usage_stat_value(buf_str(&pages), "total_cache");
        out->mapped_files = usage_stat_value(buf_str(&pages), "total_mapped_file");
        out->most_memory = read_number(memory, "memory.max_usage_in_bytes");
        out->limit_hits = read_number(memory, "memory.failcnt");
    }
    if (read_text(memory, "memory.oom_control", &oom))
        out->oom_kills = usage_stat_value(buf_str(&oom), "oom_kill");
    if (read_text(blkio, "blkio.throttle.io_service_bytes_recursive", &bytes) ||
        read_text(blkio, "blkio.throttle.io_service_bytes", &bytes))
        out->io_count =
            details_parse_blkio(buf_str(&bytes), true, out->io, out->io_count, ARRAY_LEN(out->io));
    if (read_text(blkio, "blkio.throttle.io_serviced_recursive", &operations) ||
        read_text(blkio, "blkio.throttle.io_serviced", &operations))
        out->io_count = details_parse_blkio(buf_str(&operations), false, out->io, out->io_count,
                                            ARRAY_LEN(out->io));
}

void details_of_cgroup(const struct cgroups *g, const char *path, struct group_details *out)
{
    *out = (struct group_details){.cpu_quota_us = -1};
    if (cgroups_v2(g)) {
        cleanup_free char *dir = cgroups_dir(g, "", path);
        read_v2(dir, out);
    } else {
        read_v1(g, path, out);
    }
}

void details_of_node(const struct cgroups *g, struct group_details *out)
{
    *out = (struct group_details){.cpu_quota_us = -1};
    if (cgroups_v2(g) && usage_root_is_nested(g, "")) {
        cleanup_free char *root = cgroups_dir(g, "", "");
        read_pressure(".pressure", root, out->pressure);
    } else {
        read_pressure("", "/proc/pressure", out->pressure);
    }
}
