/* What only those who look at dashboards ask of a control group: throttling, pressure, page cache,
 * disks, kills for lack of memory. Any thread. */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include "kubelet/cgroup/cgroup.h"

/* How long tasks waited for a resource: some of them, or all at once. Shares of the time in
 * percent. https://docs.kernel.org/accounting/psi.html */
struct pressure {
    bool known;
    struct pressure_line {
        double avg10, avg60, avg300;
        uint64_t total_us;
    } some, full;
};
enum pressure_kind { STALLED_CPU, STALLED_MEMORY, STALLED_IO, STALLED_KINDS };

struct device_io {
    unsigned major, minor;
    char name[40]; /* "/dev/vda"; "" where it cannot be told */
    uint64_t read_bytes, write_bytes, reads, writes;
};

struct group_details {
    bool has_cpu, has_memory;
    uint64_t user_ns, system_ns;
    int64_t cpu_quota_us,
        cpu_period_us; /* quota -1: the group has no limit, and the next three mean nothing */
    uint64_t periods, throttled_periods, throttled_ns;
    uint64_t cache, mapped_files, most_memory, limit_hits, oom_kills;
    struct pressure pressure[STALLED_KINDS];
    struct device_io io[8];
    size_t io_count;
};
void details_of_cgroup(const struct cgroups *g, const char *path, struct group_details *out);
void details_of_node(const struct cgroups *g, struct group_details *out); /* pressure alone */

/* What to report, or NULL. Before 1.36, Kubernetes reports zeros if the kernel has no figures.
 * `details` may be NULL. */
const struct pressure *details_pressure(const struct group_details *details,
                                        enum pressure_kind kind);

/* --- parsers of the kernel's files --- */
void details_parse_pressure(const char *text, struct pressure *out);
/* Of version 2's io.stat. */
size_t details_parse_io(const char *text, struct device_io *out, size_t max);
/* Of version 1's blkio.throttle.io_service_bytes and io_serviced, into the devices that are there
 * already, or as new ones. */
size_t details_parse_blkio(const char *text, bool bytes, struct device_io *out, size_t count,
                           size_t max);
/* "/dev/vda" of a device's numbers; "" where it cannot be told. */
void details_device_name(unsigned major, unsigned minor, char out[40]);
