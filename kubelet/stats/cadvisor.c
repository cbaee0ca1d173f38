/* /metrics/cadvisor: the families that Kubernetes dashboards read, with cAdvisor's names and
 * labels. Each is a row in a table, written from one snapshot (collect.c) for the node, pods and
 * containers. https://github.com/google/cadvisor/blob/master/docs/storage/prometheus.md */
#include <stddef.h>
#include <string.h>
#include <unistd.h>
#include "common/base/mem.h"
#include "common/program/features.h"
#include "kubelet/kubelet.h"
#include "kubelet/stats/metric.h"
#include "kubelet/stats/stats.h"

/* What a line is about: the node, a pod or a container. */
struct subject {
    const char *container, *id, *image, *name, *ns, *pod;
    const struct measured *m;
    const struct container_stats *c; /* NULL: a pod, or the node */
    const struct pod_stats *p;       /* NULL: the node */
    const struct node_stats *s;
};

static void labels(struct buf *out, const struct subject *s)
{
    buf_addc(out, '{');
    metric_label(out, "container", s->container);
    metric_label(out, "id", s->id);
    metric_label(out, "image", s->image);
    metric_label(out, "name", s->name);
    metric_label(out, "namespace", s->ns);
    metric_label(out, "pod", s->pod);
}

/* --- one value each --- */

struct metric {
    const char *name, *type, *help;
    bool (*get)(const struct subject *s, double *v);
    const char *extra; /* further labels as they are written, or NULL */
};

static bool get_cpu(const struct subject *s, double *v)
{
    *v = metric_seconds(s->m->usage.cpu_ns);
    return s->m->usage.has_cpu;
}

static bool has_cpu(const struct subject *s)
{
    return s->m->details && s->m->details->has_cpu;
}
static bool is_limited(const struct subject *s)
{
    return has_cpu(s) && s->m->details->cpu_quota_us > 0;
}
static bool has_memory(const struct subject *s)
{
    return s->m->details && s->m->details->has_memory;
}

#define USAGE_GETTER(name, known, member)                                                          \
    static bool name(const struct subject *s, double *v)                                           \
    {                                                                                              \
        *v = (double)s->m->usage.member;                                                           \
        return s->m->usage.known;                                                                  \
    }
USAGE_GETTER(get_memory, has_memory, memory)
USAGE_GETTER(get_working_set, has_memory, working_set)
USAGE_GETTER(get_rss, has_memory, rss)
USAGE_GETTER(get_swap, has_memory, swap)
USAGE_GETTER(get_limit, has_memory, memory_limit)
USAGE_GETTER(get_faults, has_memory, page_faults)
USAGE_GETTER(get_major_faults, has_memory, major_page_faults)
USAGE_GETTER(get_pids, has_pids, pids)

#define DETAILS_GETTER(name, known, value)                                                         \
    static bool name(const struct subject *s, double *v)                                           \
    {                                                                                              \
        const struct group_details *d = s->m->details;                                             \
        if (!known(s))                                                                             \
            return false;                                                                          \
        *v = (double)(value);                                                                      \
        return true;                                                                               \
    }
DETAILS_GETTER(get_user, has_cpu, metric_seconds(d->user_ns))
DETAILS_GETTER(get_system, has_cpu, metric_seconds(d->system_ns))
DETAILS_GETTER(get_periods, is_limited, d->periods)
DETAILS_GETTER(get_throttled_periods, is_limited, d->throttled_periods)
DETAILS_GETTER(get_throttled, is_limited, metric_seconds(d->throttled_ns))
DETAILS_GETTER(get_period, is_limited, d->cpu_period_us)
DETAILS_GETTER(get_quota, is_limited, d->cpu_quota_us)
DETAILS_GETTER(get_cache, has_memory, d->cache)
DETAILS_GETTER(get_mapped, has_memory, d->mapped_files)
DETAILS_GETTER(get_most_memory, has_memory, d->most_memory)
DETAILS_GETTER(get_limit_hits, has_memory, d->limit_hits)
DETAILS_GETTER(get_oom_kills, has_memory, d->oom_kills)

#define PRESSURE_GETTER(name, kind, line)                                                          \
    static bool name(const struct subject *s, double *v)                                           \
    {                                                                                              \
        const struct pressure *pressure = details_pressure(s->m->details, kind);                   \
        if (!pressure)                                                                             \
            return false;                                                                          \
        *v = (double)pressure->line.total_us / 1e6;                                                \
        return true;                                                                               \
    }
PRESSURE_GETTER(get_cpu_stalled, STALLED_CPU, full)
PRESSURE_GETTER(get_cpu_waiting, STALLED_CPU, some)
PRESSURE_GETTER(get_memory_stalled, STALLED_MEMORY, full)
PRESSURE_GETTER(get_memory_waiting, STALLED_MEMORY, some)
PRESSURE_GETTER(get_io_stalled, STALLED_IO, full)
PRESSURE_GETTER(get_io_waiting, STALLED_IO, some)

static bool get_start(const struct subject *s, double *v)
{
    *v = s->c ? (double)s->c->started_at_us / 1e6 : 0;
    return s->c != NULL;
}
static bool get_seen(const struct subject *s, double *v)
{
    int64_t seconds = s->m->usage.time_us / 1000000;
    *v = (double)seconds;
    return s->m->usage.has_cpu;
}

static const struct metric metrics[] = {
    {"container_cpu_cfs_periods_total", "counter",
     "Number of elapsed enforcement period intervals.", get_periods, NULL},
    {"container_cpu_cfs_throttled_periods_total", "counter",
     "Number of throttled period intervals.", get_throttled_periods, NULL},
    {"container_cpu_cfs_throttled_seconds_total", "counter",
     "Total time duration the container has been throttled.", get_throttled, NULL},
    {"container_cpu_system_seconds_total", "counter",
     "Cumulative system cpu time consumed in seconds.", get_system, NULL},
    {"container_cpu_usage_seconds_total", "counter", "Cumulative cpu time consumed in seconds.",
     get_cpu, ",cpu=\"total\""},
    {"container_cpu_user_seconds_total", "counter", "Cumulative user cpu time consumed in seconds.",
     get_user, NULL},
    {"container_last_seen", "gauge", "Last time a container was seen by the exporter", get_seen,
     NULL},
    {"container_memory_cache", "gauge", "Number of bytes of page cache memory.", get_cache, NULL},
    {"container_memory_failcnt", "counter", "Number of memory usage hits limits", get_limit_hits,
     NULL},
    {"container_memory_failures_total", "counter",
     "Cumulative count of memory allocation failures.", get_faults,
     ",failure_type=\"pgfault\",scope=\"hierarchy\""},
    {"container_memory_failures_total", "counter", "", get_major_faults,
     ",failure_type=\"pgmajfault\",scope=\"hierarchy\""},
    {"container_memory_mapped_file", "gauge", "Size of memory mapped files in bytes.", get_mapped,
     NULL},
    {"container_memory_max_usage_bytes", "gauge", "Maximum memory usage recorded in bytes",
     get_most_memory, NULL},
    {"container_memory_rss", "gauge", "Size of RSS in bytes.", get_rss, NULL},
    {"container_memory_swap", "gauge", "Container swap usage in bytes.", get_swap, NULL},
    {"container_memory_usage_bytes", "gauge",
     "Current memory usage in bytes, including all memory regardless of when it was accessed",
     get_memory, NULL},
    {"container_memory_working_set_bytes", "gauge", "Current working set in bytes.",
     get_working_set, NULL},
    {"container_oom_events_total", "counter",
     "Count of out of memory events observed for the container", get_oom_kills, NULL},
    {"container_pressure_cpu_stalled_seconds_total", "counter",
     "Total time duration no tasks in the container could make progress due to CPU congestion.",
     get_cpu_stalled, NULL},
    {"container_pressure_cpu_waiting_seconds_total", "counter",
     "Total time duration tasks in the container have waited due to CPU congestion.",
     get_cpu_waiting, NULL},
    {"container_pressure_io_stalled_seconds_total", "counter",
     "Total time duration no tasks in the container could make progress due to IO congestion.",
     get_io_stalled, NULL},
    {"container_pressure_io_waiting_seconds_total", "counter",
     "Total time duration tasks in the container have waited due to IO congestion.", get_io_waiting,
     NULL},
    {"container_pressure_memory_stalled_seconds_total", "counter",
     "Total time duration no tasks in the container could make progress due to memory congestion.",
     get_memory_stalled, NULL},
    {"container_pressure_memory_waiting_seconds_total", "counter",
     "Total time duration tasks in the container have waited due to memory congestion.",
     get_memory_waiting, NULL},
    {"container_processes", "gauge", "Number of processes running inside the container.", get_pids,
     NULL},
    {"container_spec_cpu_period", "gauge", "CPU period of the container.", get_period, NULL},
    {"container_spec_cpu_quota", "gauge", "CPU quota of the container.", get_quota, NULL},
    {"container_spec_memory_limit_bytes", "gauge", "Memory limit for the container.", get_limit,
     NULL},
    {"container_start_time_seconds", "gauge",
     "Start time of the container since unix epoch in seconds.", get_start, NULL},
};

/* Calls fn for the node, each pod that runs, and its containers. */
static void each_subject(struct kubelet *k, const struct node_stats *s,
                         void (*fn)(const void *metric, const struct subject *s, struct buf *out),
                         const void *metric, struct buf *out)
{
    fn(metric,
       &(struct subject){.container = "",
                         .id = "/",
                         .image = "",
                         .name = "",
                         .ns = "",
                         .pod = "",
                         .m = &s->node,
                         .s = s},
       out);
    for (size_t i = 0; i < s->count; i++) {
        const struct pod_stats *p = &s->items[i];
        struct subject subject = {.container = "",
                                  .id = p->cgroup,
                                  .image = "",
                                  .name = "",
                                  .ns = p->object->ns,
                                  .pod = p->object->name,
                                  .m = &p->m,
                                  .p = p,
                                  .s = s};
        if (p->container_count)
            fn(metric, &subject, out);
        for (size_t c = 0; c < p->container_count; c++) {
            const struct container_stats *o = &p->containers[c];
            cleanup_free char *id = cgroups_container_path(k->cgroups, p->cgroup, o->id);
            subject = (struct subject){.container = o->name,
                                       .id = id,
                                       .image = o->image,
                                       .name = o->id,
                                       .ns = p->object->ns,
                                       .pod = p->object->name,
                                       .m = &o->m,
                                       .c = o,
                                       .p = p,
                                       .s = s};
            fn(metric, &subject, out);
        }
    }
}

static void write_value(const void *metric, const struct subject *s, struct buf *out)
{
    const struct metric *m = metric;
    double v;
    if (!m->get(s, &v))
        return;
    buf_adds(out, m->name);
    labels(out, s);
    if (m->extra)
        buf_adds(out, m->extra);
    buf_addc(out, '}');
    metric_value(out, v, s->m->usage.time_us);
}

/* --- one value a device --- */

struct device_metric {
    const char *name, *type, *help;
    size_t offset; /* in struct device_io */
};
static const struct device_metric device_metrics[] = {
    {"container_fs_reads_bytes_total", "counter", "Cumulative count of bytes read",
     offsetof(struct device_io, read_bytes)},
    {"container_fs_reads_total", "counter", "Cumulative count of reads completed",
     offsetof(struct device_io, reads)},
    {"container_fs_writes_bytes_total", "counter", "Cumulative count of bytes written",
     offsetof(struct device_io, write_bytes)},
    {"container_fs_writes_total", "counter", "Cumulative count of writes completed",
     offsetof(struct device_io, writes)},
};

static void write_devices(const void *metric, const struct subject *s, struct buf *out)
{
    const struct device_metric *m = metric;
    for (size_t i = 0; s->m->details && i < s->m->details->io_count; i++) {
        const struct device_io *d = &s->m->details->io[i];
        buf_adds(out, m->name);
        labels(out, s);
        metric_label(out, "device", d->name);
        buf_addc(out, '}');
        metric_value(out, (double)*(const uint64_t *)((const char *)d + m->offset),
                     s->m->usage.time_us);
    }
}

/* --- file systems: the node's own, and that of images for what containers write --- */

struct fs_metric {
    const char *name, *help;
    enum { FS_INODES_FREE, FS_INODES, FS_LIMIT, FS_USAGE } field;
};
static const struct fs_metric fs_metrics[] = {
    {"container_fs_inodes_free", "Number of available Inodes", FS_INODES_FREE},
    {"container_fs_inodes_total", "Number of Inodes", FS_INODES},
    {"container_fs_limit_bytes",
     "Number of bytes that can be consumed by the container on this filesystem.", FS_LIMIT},
    {"container_fs_usage_bytes",
     "Number of bytes that are consumed by the container on this filesystem.", FS_USAGE},
};

static void write_fs(const void *metric, const struct subject *s, struct buf *out)
{
    const struct fs_metric *m = metric;
    bool node = !s->p;
    if (!node && !(s->c && s->c->has_rootfs))
        return;
    const struct fs_usage *fs = node ? &s->s->nodefs : &s->s->imagefs;
    const uint64_t values[] = {[FS_INODES_FREE] = fs->inodes_free,
                               [FS_INODES] = node ? fs->inodes : s->c->rootfs_inodes,
                               [FS_LIMIT] = fs->capacity,
                               [FS_USAGE] = node ? fs->used : s->c->rootfs_bytes};
    buf_adds(out, m->name);
    labels(out, s);
    metric_label(out, "device", node ? s->s->nodefs_device : s->s->imagefs_device);
    buf_addc(out, '}');
    metric_value(out, (double)values[m->field], s->m->usage.time_us);
}

/* --- network interfaces --- */

static const struct {
    const char *name, *help;
    size_t offset; /* in struct net_interface */
} network_metrics[] = {
    {"container_network_receive_bytes_total", "Cumulative count of bytes received",
     offsetof(struct net_interface, rx_bytes)},
    {"container_network_receive_errors_total",
     "Cumulative count of errors encountered while receiving",
     offsetof(struct net_interface, rx_errors)},
    {"container_network_receive_packets_dropped_total",
     "Cumulative count of packets dropped while receiving",
     offsetof(struct net_interface, rx_dropped)},
    {"container_network_receive_packets_total", "Cumulative count of packets received",
     offsetof(struct net_interface, rx_packets)},
    {"container_network_transmit_bytes_total", "Cumulative count of bytes transmitted",
     offsetof(struct net_interface, tx_bytes)},
    {"container_network_transmit_errors_total",
     "Cumulative count of errors encountered while transmitting",
     offsetof(struct net_interface, tx_errors)},
    {"container_network_transmit_packets_dropped_total",
     "Cumulative count of packets dropped while transmitting",
     offsetof(struct net_interface, tx_dropped)},
    {"container_network_transmit_packets_total", "Cumulative count of packets transmitted",
     offsetof(struct net_interface, tx_packets)},
};

static void write_interfaces(const char *name, size_t offset, const struct subject *s,
                             const struct net_interface *list, size_t count, struct buf *out)
{
    for (size_t i = 0; i < count; i++) {
        buf_adds(out, name);
        labels(out, s);
        metric_label(out, "interface", list[i].name);
        buf_addc(out, '}');
        metric_value(out, (double)*(const uint64_t *)((const char *)&list[i] + offset),
                     s->m->usage.time_us);
    }
}

static void write_network(const struct node_stats *s, struct buf *out)
{
    const struct subject node = {
        .container = "", .id = "/", .image = "", .name = "", .ns = "", .pod = "", .m = &s->node};
    for (size_t m = 0; m < ARRAY_LEN(network_metrics); m++) {
        const char *name = network_metrics[m].name;
        size_t offset = network_metrics[m].offset;
        metric_head(out, name, "counter", network_metrics[m].help);
        write_interfaces(name, offset, &node, s->interfaces, s->interface_count, out);
        for (size_t i = 0; i < s->count; i++) {
            const struct pod_stats *p = &s->items[i];
            const struct subject pod = {.container = "",
                                        .id = p->cgroup,
                                        .image = "",
                                        .name = "",
                                        .ns = p->object->ns,
                                        .pod = p->object->name,
                                        .m = &p->m};
            write_interfaces(name, offset, &pod, p->interfaces, p->interface_count, out);
        }
    }
}

void stats_write_cadvisor_metrics(struct kubelet *k, const struct node_stats *s, struct buf *out)
{
    metric_head(out, "cadvisor_version_info", "gauge",
                "The version of the kubelet and of the kernel.");
    buf_printf(out, "cadvisor_version_info{cadvisorVersion=\"\",kubeletVersion=\"%s\"} 1\n",
               emulated_version());
    for (size_t i = 0; i < ARRAY_LEN(metrics); i++) {
        if (*metrics[i].help) /* a second one of the name has none */
            metric_head(out, metrics[i].name, metrics[i].type, metrics[i].help);
        each_subject(k, s, write_value, &metrics[i], out);
    }
    for (size_t i = 0; i < ARRAY_LEN(device_metrics); i++) {
        metric_head(out, device_metrics[i].name, device_metrics[i].type, device_metrics[i].help);
        each_subject(k, s, write_devices, &device_metrics[i], out);
    }
    for (size_t i = 0; i < ARRAY_LEN(fs_metrics); i++) {
        metric_head(out, fs_metrics[i].name, "gauge", fs_metrics[i].help);
        each_subject(k, s, write_fs, &fs_metrics[i], out);
    }
    write_network(s, out);
    metric_head(out, "container_scrape_error", "gauge",
                "1 if there was an error while getting container metrics, 0 otherwise");
    buf_printf(out, "container_scrape_error %d\n",
               s->node.usage.has_cpu && s->node.usage.has_memory ? 0 : 1);
    metric_head(out, "machine_cpu_cores", "gauge", "Number of logical CPU cores.");
    buf_printf(out, "machine_cpu_cores %ld\n", sysconf(_SC_NPROCESSORS_ONLN));
    metric_head(out, "machine_memory_bytes", "gauge", "Amount of memory installed on the machine.");
    buf_printf(out, "machine_memory_bytes %llu\n", (unsigned long long)s->node.usage.memory_limit);
}
