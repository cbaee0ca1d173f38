/* Takes a snapshot of what the node, its pods and their running containers use, for the stats
 * endpoints and eviction. It measures on the caller's thread with no pod locked, and the costly
 * parts only if STATS_* flags ask for them. A job samples CPU time every 10 s for the rates. */
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"
#include "kubelet/files/mounts.h"
#include "kubelet/kubelet.h"
#include "kubelet/pod/pod.h"
#include "kubelet/stats/stats.h"

#define SAMPLE_MS 10000

static void update_cpu_rate(struct kubelet *k, const char *key, struct measured *m)
{
    m->has_rate = k->rates && rates_note(k->rates, key, &m->usage, &m->nanocores, &m->window_ms);
}

static void measure_group(struct kubelet *k, unsigned what, const char *path, struct measured *m)
{
    if (what & STATS_RATES)
        usage_of_cpu(k->cgroups, path, &m->usage);
    else
        usage_of_cgroup(k->cgroups, path, &m->usage);
    if (what & STATS_DETAILS) {
        m->details = mem_alloc(sizeof(*m->details));
        details_of_cgroup(k->cgroups, path, m->details);
    }
    update_cpu_rate(k, path, m);
}

/* --- what a container wrote, as the runtime counts it --- */

static void add_layers(struct kubelet *k, struct node_stats *s)
{
    struct writable_layer *layers;
    size_t n;
    if (!cri_list_writable_layers(&k->cri, &layers, &n, NULL))
        return;
    for (size_t i = 0; i < s->count; i++) {
        for (size_t c = 0; c < s->items[i].container_count; c++) {
            struct container_stats *o = &s->items[i].containers[c];
            for (size_t l = 0; l < n; l++) {
                if (strcmp(layers[l].id, o->id) != 0)
                    continue;
                o->has_rootfs = true;
                o->rootfs_bytes = layers[l].bytes;
                o->rootfs_inodes = layers[l].inodes;
            }
        }
    }
    writable_layers_free(layers, n);
}

/* containerd reports nothing for a layer that has a path longer than PATH_MAX, or that is new. */
static void measure_unreported_layers(struct node_stats *s, bool (*on_disk)(const cJSON *pod))
{
    struct strmap paths = {0};
    bool has_paths = false;
    for (struct pod_stats *p = s->items; p < s->items + s->count; p++) {
        for (size_t i = 0; i < p->container_count && (!on_disk || on_disk(p->object->json)); i++) {
            struct container_stats *c = &p->containers[i];
            if (c->rootfs_inodes)
                continue;
            if (!has_paths)
                find_writable_layers(&paths);
            has_paths = true;
            const char *path = strmap_get(&paths, c->id);
            if (!path)
                continue;
            struct tree_usage usage = pod_stats_measure_tree(p, path);
            c->has_rootfs = true;
            c->rootfs_bytes = usage.bytes;
            c->rootfs_inodes = usage.inodes;
            c->rootfs_obstacle = *usage.obstacle ? mem_strdup(usage.obstacle) : NULL;
        }
    }
    strmap_clear(&paths, free);
}

static void measure_logs(struct pod_stats *p, struct container_stats *c)
{
    cleanup_free char *logs = pod_log_dir(p->object->json);
    cleanup_free char *dir = mem_printf("%s/%s", logs, c->name);
    struct tree_usage usage = pod_stats_measure_tree(p, dir);
    c->log_bytes = usage.bytes;
    c->log_inodes = usage.inodes;
}

/* These are mounted from the pod's directory, so the runtime does not count them. */
static void measure_mounted_files(const struct kubelet *k, struct pod_stats *p)
{
    static const char *const names[] = {"etc-hosts", "containers"};
    cleanup_free char *dir = volumes_pod_dir(&k->volumes, p->object->uid);
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        cleanup_free char *path = mem_printf("%s/%s", dir, names[i]);
        p->file_bytes += pod_stats_measure_tree(p, path).bytes;
    }
}

/* --- pods --- */

/* Takes what is needed from a pod, for as short as possible. */
static void copy_pod(struct kubelet *k, struct pod *p, struct pod_stats *out, char **sandbox)
{
    pthread_mutex_lock(&p->lock);
    out->object = kube_object_ref(p->object);
    out->cgroup = cgroups_pod_path(k->cgroups, pod_qos_class(p->object->json), p->uid);
    out->containers = mem_alloc((p->containers.count + 1) * sizeof(*out->containers));
    for (size_t i = 0; i < p->containers.count; i++) {
        const struct runtime_container *c = &p->containers.items[i];
        bool known = false;
        for (size_t n = 0; n < out->container_count && !known; n++)
            known = strcmp(out->containers[n].name, c->name) == 0;
        if (known || c->state != CONTAINER_RUNNING)
            continue;
        out->containers[out->container_count++] = (struct container_stats){
            .name = mem_strdup(c->name),
            .id = mem_strdup(c->id),
            .image = mem_strdup(c->image),
            .started_at_us = c->started_at / 1000,
            .running = true,
        };
    }
    const struct runtime_sandbox *s = pod_current_sandbox(p);
    *sandbox = s && s->ready ? mem_strdup(s->id) : NULL;
    pthread_mutex_unlock(&p->lock);
}

static void measure_pod(struct kubelet *k, unsigned what, struct pod_stats *p, const char *sandbox)
{
    p->steps_left = TREE_STEPS_PER_POD;
    measure_group(k, what, p->cgroup, &p->m);
    for (size_t i = 0; i < p->container_count; i++) {
        cleanup_free char *path = cgroups_container_path(k->cgroups, p->cgroup, p->containers[i].id);
        measure_group(k, what, path, &p->containers[i].m);
        if (what & STATS_DISK)
            measure_logs(p, &p->containers[i]);
    }
    if (what & STATS_DISK)
        measure_mounted_files(k, p);
    if (what & (STATS_DISK | STATS_CLAIMS))
        volume_stats_collect(k, what, p);
    if (!(what & STATS_NETWORK) || pod_host_network(p->object->json) || !sandbox)
        return;
    cleanup_free char *path = cgroups_container_path(k->cgroups, p->cgroup, sandbox);
    int pid = usage_any_pid(k->cgroups, path);
    if (!pid) /* CRI-O has no process for a sandbox as a rule */
        pid = usage_any_pid(k->cgroups, p->cgroup);
    p->interface_count = usage_of_network(pid, p->interfaces, ARRAY_LEN(p->interfaces));
}

/* --- the node --- */

static void measure_self(struct kubelet *k, struct measured *m)
{
    struct rusage r;
    m->usage = (struct cgroup_usage){.time_us = time_now_micros()};
    if (getrusage(RUSAGE_SELF, &r) == 0) {
        m->usage.has_cpu = true;
        m->usage.cpu_ns = (uint64_t)(r.ru_utime.tv_sec + r.ru_stime.tv_sec) * 1000000000u +
                          (uint64_t)(r.ru_utime.tv_usec + r.ru_stime.tv_usec) * 1000u;
        m->usage.page_faults = (uint64_t)r.ru_minflt;
        m->usage.major_page_faults = (uint64_t)r.ru_majflt;
    }
    cleanup_fclose FILE *f = fopen("/proc/self/statm", "re");
    unsigned long long resident;
    if (f && fscanf(f, "%*u %llu", &resident) == 1) {
        m->usage.has_memory = true;
        m->usage.memory = m->usage.working_set = m->usage.rss =
            resident * (uint64_t)sysconf(_SC_PAGESIZE);
    }
    update_cpu_rate(k, "kubelet", m);
}

static int64_t boot_time(void)
{
    struct timespec up;
    clock_gettime(CLOCK_BOOTTIME, &up);
    return time_now_micros() - (up.tv_sec * 1000000 + up.tv_nsec / 1000);
}

/* On which a path lies. */
static void device_of(const char *path, char out[40])
{
    struct stat st;
    *out = '\0';
    if (stat(path, &st) == 0)
        details_device_name(major(st.st_dev), minor(st.st_dev), out);
}

static void measure_node(struct kubelet *k, unsigned what, struct node_stats *out)
{
    out->boot_us = boot_time() / 1000000 * 1000000;
    usage_of_node(k->cgroups, &out->node.usage);
    if (what & STATS_DETAILS) {
        out->node.details = mem_alloc(sizeof(*out->node.details));
        details_of_node(k->cgroups, out->node.details);
    }
    update_cpu_rate(k, "node", &out->node);
    measure_self(k, &out->kubelet);
    cleanup_free char *all = cgroups_all_pods(k->cgroups);
    measure_group(k, what, all, &out->pods);
    usage_of_pids(&out->tasks, &out->tasks_max);
    if (what & STATS_NETWORK)
        out->interface_count =
            usage_of_network((int)getpid(), out->interfaces, ARRAY_LEN(out->interfaces));
    if (!(what & STATS_DISK))
        return;
    usage_of_filesystem(k->root_dir, &out->nodefs);
    device_of(k->root_dir, out->nodefs_device);
    cleanup_free char *images = NULL;
    if (cri_image_fs(&k->cri, &out->image_bytes, &images, NULL))
        usage_of_filesystem(images, &out->imagefs);
    if (images)
        device_of(images, out->imagefs_device);
}

void stats_collect(struct kubelet *k, unsigned what, struct node_stats *out)
{
    stats_collect_some(k, what, NULL, out);
}

void stats_collect_some(struct kubelet *k, unsigned what, bool (*on_disk)(const cJSON *pod),
                        struct node_stats *out)
{
    *out = (struct node_stats){0};
    measure_node(k, what, out);
    struct pod **list = pods_all(k);
    size_t n = 0;
    while (list[n])
        n++;
    out->items = mem_alloc((n + 1) * sizeof(*out->items));
    for (size_t i = 0; i < n; i++) {
        struct pod_stats *p = &out->items[out->count];
        cleanup_free char *sandbox = NULL;
        copy_pod(k, list[i], p, &sandbox);
        bool disk = !on_disk || on_disk(p->object->json);
        measure_pod(k, disk ? what : what & ~(unsigned)STATS_DISK, p, sandbox);
        out->count++;
    }
    pods_free_list(list);
    if (what & STATS_DISK) {
        add_layers(k, out);
        measure_unreported_layers(out, on_disk);
    }
}

void stats_clear(struct node_stats *s)
{
    for (size_t i = 0; i < s->count; i++) {
        struct pod_stats *p = &s->items[i];
        for (size_t c = 0; c < p->container_count; c++) {
            free(p->containers[c].name);
            free(p->containers[c].id);
            free(p->containers[c].image);
            free(p->containers[c].rootfs_obstacle);
            free(p->containers[c].m.details);
        }
        for (size_t v = 0; v < p->volume_count; v++) {
            free(p->volumes[v].name);
            free(p->volumes[v].claim);
            free(p->volumes[v].obstacle);
        }
        free(p->m.details);
        free(p->containers);
        free(p->volumes);
        free(p->cgroup);
        kube_object_unref(p->object);
    }
    free(s->node.details);
    free(s->pods.details);
    free(s->items);
    *s = (struct node_stats){0};
}

uint64_t pod_stats_ephemeral(const struct pod_stats *p)
{
    uint64_t sum = p->file_bytes;
    for (size_t i = 0; i < p->container_count; i++)
        sum += p->containers[i].rootfs_bytes + p->containers[i].log_bytes;
    for (size_t i = 0; i < p->volume_count; i++)
        if (p->volumes[i].ephemeral)
            sum += p->volumes[i].used;
    return sum;
}

/* --- looking now and then --- */

static void sample(void *arg)
{
    struct kubelet *k = arg;
    if (atomic_load(&k->stopping))
        return;
    cleanup_stats struct node_stats s = {0};
    stats_collect(k, STATS_RATES, &s);
    rates_expire(k->rates, time_now_micros());
    trees_expire();
    pool_run_after(k->pool, SAMPLE_MS, sample, k);
}

void stats_start(struct kubelet *k)
{
    pool_run(k->pool, sample, k);
}
