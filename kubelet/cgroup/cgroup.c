/* Creates, limits and removes the cgroups of kubepods, its QoS classes and each pod; those of
 * containers are the runtime's. cgroup v2 is treated as a single hierarchy with an empty name, so
 * one loop serves both versions. With the systemd driver the slice is made first (slices.c), and
 * the limits are then written to its files as well. */
#include "kubelet/cgroup/cgroup.h"
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/api/quantity.h"
#include "common/api/quota.h"
#include "common/base/timefmt.h"
#include "kubelet/cgroup/slices.h"
#include "common/linux/id_map.h"
#include "common/linux/remove_tree.h"
#include "kubelet/files/walk.h"
#include "kubelet/spec/spec.h"
#include "kubelet/metrics.h"
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

int64_t cpu_shares(int64_t milli)
{
    if (milli <= 0)
        return 2;
    int64_t shares = milli > INT64_MAX / 1024 ? 262144 : milli * 1024 / 1000;
    return shares < 2 ? 2 : shares > 262144 ? 262144 : shares;
}

int64_t cpu_quota(int64_t milli, int64_t period_us)
{
    if (milli <= 0)
        return 0;
    int64_t quota = milli > INT64_MAX / period_us ? INT64_MAX / 1000 : milli * period_us / 1000;
    return quota < 1000 ? 1000 : quota;
}

int64_t cpu_weight(int64_t shares)
{
    return 1 + (shares - 2) * 9999 / 262142; /* runc's mapping of [2,262144] to [1,10000] */
}

int oom_score(const char *qos, int64_t memory_request, int64_t node_memory, bool critical, int lowest)
{
    int score;
    if (critical || strcmp(qos, "Guaranteed") == 0) {
        score = -997;
    } else if (strcmp(qos, "BestEffort") == 0) {
        score = 1000;
    } else {
        int64_t s = node_memory > 0 ? 1000 - (int64_t)((__int128)1000 * memory_request / node_memory) : 999;
        if (s < 1000 - 997)
            s = 1000 - 997; /* stays above guaranteed */
        if (s == 1000)
            s = 999; /* and below best effort */
        score = (int)s;
    }
    return score < lowest ? lowest : score;
}

int oom_lowest_allowed(void)
{
    cleanup_fclose FILE *f = fopen("/proc/self/status", "re");
    char line[256];
    unsigned long long effective = 0;
    while (f && fgets(line, sizeof(line), f))
        if (sscanf(line, "CapEff: %llx", &effective) == 1)
            break;
    enum { CAP_SYS_RESOURCE_BIT = 24 };
    if ((effective >> CAP_SYS_RESOURCE_BIT & 1) && !id_map_is_partial())
        return -1000;
    cleanup_fclose FILE *own = fopen("/proc/self/oom_score_adj", "re");
    int score = 0;
    if (!own || fscanf(own, "%d", &score) != 1)
        return 0;
    return score;
}

static void limit_huge_pages(const cJSON *pod, struct cgroup_limits *out)
{
    cleanup_json cJSON *amounts = quota_pod_amounts(pod, "requests"); /* their limits are the same */
    const cJSON *r;
    size_t n = 0;
    out->huge_limited = true;
    cJSON_ArrayForEach(r, amounts)
    {
        if (strncmp(r->string, "hugepages-", 10) != 0 || n == ARRAY_LEN(out->huge))
            continue;
        out->huge[n].page = quantity_text_value(r->string + 10);
        out->huge[n++].bytes = quantity_text_value(json_map_str(amounts, r->string));
    }
}

void cgroup_pod_limits(const cJSON *pod, int64_t pids, struct cgroup_limits *out)
{
    struct pod_resources r;
    pod_effective_resources(pod, &r);
    *out = (struct cgroup_limits){.cpu_shares = 2, .cpu_quota = -1, .memory = -1, .pids = pids};
    limit_huge_pages(pod, out);
    if (strcmp(pod_qos_class(pod), "BestEffort") == 0)
        return;
    out->cpu_shares = cpu_shares(r.cpu_request_milli);
    if (r.cpu_limit_milli > 0)
        out->cpu_quota = cpu_quota(r.cpu_limit_milli, CPU_PERIOD_US);
    if (r.memory_limit > 0)
        out->memory = r.memory_limit;
}

static int64_t wider(int64_t a, int64_t b)
{
    return a < 0 || b < 0 ? -1 : a > b ? a : b;
}

void cgroup_limits_widen(struct cgroup_limits *to, const struct cgroup_limits *from)
{
    to->cpu_shares = wider(to->cpu_shares, from->cpu_shares);
    to->cpu_quota = wider(to->cpu_quota, from->cpu_quota);
    to->memory = wider(to->memory, from->memory);
    to->bounds.min = wider(to->bounds.min, from->bounds.min);
    to->bounds.low = wider(to->bounds.low, from->bounds.low);
    to->bounds.high = wider(to->bounds.high, from->bounds.high);
    to->pids = from->pids;
    to->huge_limited = from->huge_limited;
    memcpy(to->huge, from->huge, sizeof(to->huge));
}

/* --- directories --- */

#define MAX_HIERARCHIES 24
struct cgroups {
    char *mount_point, *root; /* root without trailing '/': "" or "/host-a" */
    bool v2;
    char *hierarchies[MAX_HIERARCHIES]; /* v1: directory names below mount_point; v2: one, "" */
    size_t managed; /* those that we make groups in */
    size_t count;   /* with the v2 hierarchy beside v1, if there is one: the runtime makes groups there, we remove them */
    bool plain_v2;  /* that is not mounted: crun makes plain folders in its place */
    bool systemd;
    const char *runtime;
    struct cgroup_limits all_pods; /* of kubepods */
    pthread_mutex_t lock; /* guards `told` */
    struct told *told;
};
/* What systemd was told of a slice last: a pod is looked at often, and seldom has other limits. */
struct told {
    struct told *next;
    char *path;
    struct cgroup_limits limits;
};

struct cgroups *cgroups_new(const char *mount_point, const char *root)
{
    struct cgroups *g = mem_alloc(sizeof(*g));
    pthread_mutex_init(&g->lock, NULL);
    g->runtime = "containerd";
    g->mount_point = mem_strdup(mount_point);
    g->root = mem_printf("%s%s", root && *root && *root != '/' ? "/" : "", root ? root : "");
    for (size_t n = strlen(g->root); n > 0 && g->root[n - 1] == '/';)
        g->root[--n] = '\0';
    cleanup_free char *controllers = mem_printf("%s/cgroup.controllers", mount_point);
    if (access(controllers, F_OK) == 0) {
        g->v2 = true;
        g->hierarchies[g->count++] = mem_strdup("");
        g->managed = 1;
        return g;
    }
    DIR *d = opendir(mount_point);
    for (struct dirent *e; d && (e = readdir(d));) {
        cleanup_free char *procs = mem_printf("%s/%s/cgroup.procs", mount_point, e->d_name);
        struct stat st;
        cleanup_free char *dir = mem_printf("%s/%s", mount_point, e->d_name);
        /* "cpu,cpuacct" and its links "cpu" and "cpuacct" are one hierarchy; "unified" is v2 beside v1. */
        if (e->d_name[0] == '.' || lstat(dir, &st) != 0 || !S_ISDIR(st.st_mode) || access(procs, F_OK) != 0 ||
            strcmp(e->d_name, "unified") == 0 || g->count == MAX_HIERARCHIES - 1)
            continue;
        g->hierarchies[g->count++] = mem_strdup(e->d_name);
    }
    if (d)
        closedir(d);
    g->managed = g->count;
    cleanup_free char *unified = mem_printf("%s/unified", mount_point);
    cleanup_free char *members = mem_printf("%s/cgroup.procs", unified);
    if (access(unified, F_OK) == 0)
        g->hierarchies[g->count++] = mem_strdup("unified");
    g->plain_v2 = access(members, F_OK) != 0;
    return g;
}

void cgroups_use_systemd(struct cgroups *g)
{
    g->systemd = true;
}

void cgroups_set_runtime(struct cgroups *g, const char *name)
{
    g->runtime = name;
}

/* Takes it out of the list; NULL: systemd was not told of it. */
static struct told *take_told(struct cgroups *g, const char *path)
{
    pthread_mutex_lock(&g->lock);
    struct told **at = &g->told;
    while (*at && strcmp((*at)->path, path) != 0)
        at = &(*at)->next;
    struct told *t = *at;
    if (t)
        *at = t->next;
    pthread_mutex_unlock(&g->lock);
    return t;
}

static void told_free(struct told *t)
{
    if (t)
        free(t->path);
    free(t);
}

void cgroups_free(struct cgroups *g)
{
    for (struct told *t = g->told, *next; t; t = next) {
        next = t->next;
        told_free(t);
    }
    pthread_mutex_destroy(&g->lock);
    for (size_t i = 0; i < g->count; i++)
        free(g->hierarchies[i]);
    free(g->mount_point);
    free(g->root);
    free(g);
}

bool cgroups_v2(const struct cgroups *g)
{
    return g->v2;
}

/* Is the controller one of "cpu,cpuacct"? */
static bool serves(const char *hierarchy, const char *controller)
{
    size_t n = strlen(controller);
    for (const char *p = hierarchy; *p; p += strcspn(p, ","), p += *p == ',')
        if (strncmp(p, controller, n) == 0 && (p[n] == ',' || !p[n]))
            return true;
    return false;
}

char *cgroups_dir(const struct cgroups *g, const char *controller, const char *path)
{
    if (g->v2)
        return mem_printf("%s%s", g->mount_point, path);
    for (size_t i = 0; i < g->managed; i++)
        if (serves(g->hierarchies[i], controller))
            return mem_printf("%s/%s%s", g->mount_point, g->hierarchies[i], path);
    return NULL;
}

static bool write_file(const char *dir, const char *file, const char *value)
{
    cleanup_free char *path = mem_printf("%s/%s", dir, file);
    cleanup_close int fd = open(path, O_WRONLY | O_CLOEXEC);
    return fd >= 0 && write(fd, value, strlen(value)) == (ssize_t)strlen(value);
}

static void set_value(const char *dir, const char *file, const char *value)
{
    if (!write_file(dir, file, value))
        log_debug(2, "Could not set a control group's value", "group", dir, "file", file, "value", value, "err",
                  strerror(errno));
}

static void set_number(const char *dir, const char *file, int64_t value)
{
    char text[32];
    snprintf(text, sizeof(text), "%lld", (long long)value);
    set_value(dir, file, text);
}

/* A cpuset group of v1 can hold no process before it has processors and memory nodes: as its parent. */
static void inherit_cpuset(const char *parent, const char *dir)
{
    static const char *const files[] = {"cpuset.cpus", "cpuset.mems"};
    for (size_t i = 0; i < ARRAY_LEN(files); i++) {
        cleanup_buf struct buf v = {0}, own = {0};
        cleanup_free char *from = mem_printf("%s/%s", parent, files[i]);
        cleanup_free char *to = mem_printf("%s/%s", dir, files[i]);
        if (buf_read_file(&own, to, NULL) && own.len > 1)
            continue;
        if (buf_read_file(&v, from, NULL) && v.len > 1)
            set_value(dir, files[i], buf_str(&v));
    }
}

/* mkdir -p below a hierarchy's mount, with what a new group of this kind needs. */
static bool make_group(const struct cgroups *g, const char *hierarchy, const char *path, struct error **err)
{
    cleanup_buf struct buf dir = {0};
    buf_adds(&dir, g->mount_point);
    if (*hierarchy)
        buf_printf(&dir, "/%s", hierarchy);
    const char *p = path;
    while (*p) {
        while (*p == '/')
            p++;
        size_t n = strcspn(p, "/");
        if (!n)
            break;
        cleanup_free char *parent = mem_strdup(buf_str(&dir));
        if (g->v2)
            for (const char *const *c = (const char *const[]){"+cpu", "+memory", "+pids", "+cpuset", "+io", "+hugetlb", NULL}; *c; c++)
                write_file(parent, "cgroup.subtree_control", *c); /* what the kernel lacks cannot be had */
        buf_printf(&dir, "/%.*s", (int)n, p);
        if (mkdir(buf_str(&dir), 0755) != 0 && errno != EEXIST) {
            error_set_errno(err, errno, "create control group %s", buf_str(&dir));
            return false;
        }
        if (strcmp(hierarchy, "cpuset") == 0)
            inherit_cpuset(parent, buf_str(&dir));
        p += n;
    }
    return true;
}

/* "cpu", or "cpu,cpuacct" mounted as one. */
static bool is_cpu(const char *hierarchy)
{
    return strncmp(hierarchy, "cpu", 3) == 0 && (hierarchy[3] == '\0' || hierarchy[3] == ',');
}

/* "2MB", as the kernel names sizes in "hugetlb.2MB.max". */
static int64_t page_size(const char *text)
{
    char *unit;
    int64_t n = strtoll(text, &unit, 10);
    return *unit == 'G' ? n << 30 : *unit == 'M' ? n << 20 : *unit == 'K' ? n << 10 : n;
}

/* For each size that the kernel has: what is in use, and what is reserved ("hugetlb.2MB.rsvd.max"). */
static void apply_huge_pages(const char *dir, const char *suffix, const struct cgroup_limits *l)
{
    DIR *d = l->huge_limited ? opendir(dir) : NULL;
    for (struct dirent *e; d && (e = readdir(d));) {
        const char *end = strrchr(e->d_name, '.');
        if (strncmp(e->d_name, "hugetlb.", 8) != 0 || strcmp(end, suffix) != 0)
            continue;
        int64_t size = page_size(e->d_name + 8), bytes = 0;
        for (size_t i = 0; i < ARRAY_LEN(l->huge); i++)
            if (l->huge[i].page == size)
                bytes = l->huge[i].bytes;
        set_number(dir, e->d_name, bytes);
    }
    if (d)
        closedir(d);
}

static void apply_memory_bounds(const char *dir, const struct memory_bounds *bounds)
{
    set_number(dir, "memory.min", bounds->min);
    set_number(dir, "memory.low", bounds->low);
    if (bounds->high > 0)
        set_number(dir, "memory.high", bounds->high);
    else if (bounds->high < 0)
        set_value(dir, "memory.high", "max");
}

static void apply_limits(const struct cgroups *g, const char *hierarchy, const char *dir, const struct cgroup_limits *l)
{
    if (g->v2) {
        set_number(dir, "cpu.weight", cpu_weight(l->cpu_shares));
        char max[64];
        if (l->cpu_quota > 0)
            snprintf(max, sizeof(max), "%lld %d", (long long)l->cpu_quota, CPU_PERIOD_US);
        else
            snprintf(max, sizeof(max), "max %d", CPU_PERIOD_US);
        set_value(dir, "cpu.max", max);
        if (l->memory > 0)
            set_number(dir, "memory.max", l->memory);
        else
            set_value(dir, "memory.max", "max");
        apply_memory_bounds(dir, &l->bounds);
        if (l->pids > 0)
            set_number(dir, "pids.max", l->pids);
        apply_huge_pages(dir, ".max", l);
        return;
    }
    if (is_cpu(hierarchy)) {
        set_number(dir, "cpu.shares", l->cpu_shares);
        set_number(dir, "cpu.cfs_period_us", CPU_PERIOD_US);
        set_number(dir, "cpu.cfs_quota_us", l->cpu_quota > 0 ? l->cpu_quota : -1);
    } else if (strcmp(hierarchy, "memory") == 0) {
        set_number(dir, "memory.limit_in_bytes", l->memory > 0 ? l->memory : -1);
    } else if (strcmp(hierarchy, "hugetlb") == 0) {
        apply_huge_pages(dir, ".limit_in_bytes", l);
    } else if (strcmp(hierarchy, "pids") == 0 && l->pids > 0) {
        set_number(dir, "pids.max", l->pids);
    }
}

static bool same_limits(const struct cgroup_limits *a, const struct cgroup_limits *b)
{
    return a->cpu_shares == b->cpu_shares && a->cpu_quota == b->cpu_quota && a->memory == b->memory && a->pids == b->pids &&
           a->bounds.min == b->bounds.min && a->bounds.low == b->bounds.low && a->bounds.high == b->bounds.high;
}

static uint64_t or_unlimited(int64_t limit)
{
    return limit > 0 ? (uint64_t)limit : UINT64_MAX;
}

/* systemd makes the group in its own time after it has said yes. */
static bool wait_for_group(const char *dir, struct error **err)
{
    enum { LONGEST_MS = 10000 }; /* the group still appears, and the next attempt finds it */
    int64_t until = time_monotonic_ms() + LONGEST_MS;
    while (access(dir, F_OK) != 0) {
        if (time_monotonic_ms() > until) {
            error_setf(err, "systemd has not made %s", dir);
            return false;
        }
        time_sleep_ms(1);
    }
    return true;
}

static bool tell_systemd(struct cgroups *g, const char *path, const struct cgroup_limits *l, struct error **err)
{
    cleanup_free char *dir = cgroups_dir(g, "memory", path);
    struct told *t = take_told(g, path);
    bool ok = t && same_limits(&t->limits, l) && dir && access(dir, F_OK) == 0;
    if (!ok) {
        enum { STEP_US = 10000 }; /* to which systemd rounds down */
        uint64_t a_second = l->cpu_quota > 0 ? (uint64_t)l->cpu_quota * (1000000 / CPU_PERIOD_US) : UINT64_MAX;
        if (l->cpu_quota > 0)
            a_second = (a_second + STEP_US - 1) / STEP_US * STEP_US;
        struct slice_limits s = {(uint64_t)cpu_weight(l->cpu_shares), a_second, or_unlimited(l->memory), or_unlimited(l->pids),
                                 (uint64_t)l->bounds.min, (uint64_t)l->bounds.low,
                                 g->v2 && l->bounds.high ? or_unlimited(l->bounds.high) : 0};
        ok = slice_ensure(path, &s, err) && (!dir || wait_for_group(dir, err));
    }
    if (!ok) {
        told_free(t);
        return false;
    }
    if (!t) {
        t = mem_alloc(sizeof(*t));
        t->path = mem_strdup(path);
    }
    t->limits = *l;
    pthread_mutex_lock(&g->lock);
    t->next = g->told;
    g->told = t;
    pthread_mutex_unlock(&g->lock);
    return true;
}

/* Where a group of this name is: as it is called, or the slice of that name. Caller frees. */
static char *path_of(const struct cgroups *g, const char *name)
{
    cleanup_free char *path = mem_printf("%s/kubepods%s", g->root, name);
    return g->systemd ? slice_path(path) : mem_strdup(path);
}

bool cgroups_ensure_pod(struct cgroups *g, const char *path, const struct cgroup_limits *l, struct error **err)
{
    int64_t began_us = time_monotonic_us();
    cleanup_free char *existing = cgroups_dir(g, "memory", path);
    bool exists = existing && access(existing, F_OK) == 0;
    if (g->systemd && !tell_systemd(g, path, l, err))
        return false;
    for (size_t i = 0; i < g->managed; i++) {
        const char *hierarchy = g->hierarchies[i];
        cleanup_free char *dir = mem_printf("%s%s%s%s", g->mount_point, *hierarchy ? "/" : "", hierarchy, path);
        /* Creating a group waits for a lock of the kernel that each starting container holds for milliseconds. */
        if ((!exists || access(dir, F_OK) != 0) && !make_group(g, hierarchy, path, err))
            return false;
        apply_limits(g, hierarchy, dir, l);
    }
    kubelet_metrics_cgroup(exists ? "update" : "create", began_us);
    return true;
}

int64_t cgroups_memory_usage(const struct cgroups *g, const char *path)
{
    cleanup_free char *file = mem_printf(g->v2 ? "%s%s/memory.current" : "%s/memory%s/memory.usage_in_bytes", g->mount_point, path);
    cleanup_fclose FILE *f = fopen(file, "re");
    long long bytes = -1;
    return f && fscanf(f, "%lld", &bytes) == 1 ? bytes : -1;
}

bool cgroups_setup(struct cgroups *g, int64_t cpu_milli, int64_t memory, int64_t pids, struct error **err)
{
    static const char *const classes[] = {"", "/burstable", "/besteffort"};
    for (size_t i = 0; i < ARRAY_LEN(classes); i++) {
        cleanup_free char *path = path_of(g, classes[i]);
        struct cgroup_limits l = {.cpu_shares = i == 0 && cpu_milli > 0 ? cpu_shares(cpu_milli) : 2,
                                  .cpu_quota = -1,
                                  .memory = i == 0 ? memory : -1,
                                  .pids = i == 0 ? pids : -1};
        if (i == 0)
            g->all_pods = l;
        if (!cgroups_ensure_pod(g, path, &l, err))
            return false;
    }
    return true;
}

static void protect_all_pods(struct cgroups *g, struct memory_bounds bounds)
{
    cleanup_free char *path = path_of(g, "");
    cleanup_error struct error *failure = NULL;
    struct cgroup_limits l = g->all_pods;
    l.bounds = bounds;
    if (same_limits(&l, &g->all_pods) || cgroups_ensure_pod(g, path, &l, &failure))
        g->all_pods = l;
    else
        log_warn("Could not protect the memory of pods", "err", error_message(failure));
}

void cgroups_set_classes(struct cgroups *g, int64_t cpu_milli, struct memory_bounds all, struct memory_bounds burstable)
{
    protect_all_pods(g, all);
    cleanup_free char *path = path_of(g, "/burstable");
    struct cgroup_limits l = {.cpu_shares = cpu_shares(cpu_milli), .cpu_quota = -1, .memory = -1, .pids = -1, .bounds = burstable};
    cleanup_error struct error *failure = NULL;
    if (g->systemd && !tell_systemd(g, path, &l, &failure))
        log_warn("Could not update the cgroup of the Burstable QoS class", "err", error_message(failure));
    for (size_t i = 0; i < g->managed; i++) {
        cleanup_free char *dir = mem_printf("%s%s%s%s", g->mount_point, *g->hierarchies[i] ? "/" : "", g->hierarchies[i], path);
        if (g->v2) {
            set_number(dir, "cpu.weight", cpu_weight(cpu_shares(cpu_milli)));
            apply_memory_bounds(dir, &burstable);
        } else if (is_cpu(g->hierarchies[i])) {
            set_number(dir, "cpu.shares", cpu_shares(cpu_milli));
        }
    }
}

char *cgroups_all_pods(const struct cgroups *g)
{
    return path_of(g, "");
}

char *cgroups_pod_path(const struct cgroups *g, const char *qos, const char *uid)
{
    const char *class = strcmp(qos, "Burstable") == 0    ? "/burstable"
                        : strcmp(qos, "BestEffort") == 0 ? "/besteffort"
                                                         : "";
    cleanup_free char *name = mem_printf("%s/pod%s", class, uid);
    return path_of(g, name);
}

char *cgroups_container_path(const struct cgroups *g, const char *pod_path, const char *id)
{
    bool crio = strcmp(g->runtime, "cri-o") == 0;
    if (g->systemd)
        return mem_printf("%s/%s-%s.scope", pod_path, crio ? "crio" : "cri-containerd", id);
    return mem_printf("%s/%s%s", pod_path, crio ? "crio-" : "", id);
}

static bool remove_group(int parent, const char *name)
{
    cleanup_free char *path = mem_printf("%s/cgroup.procs", name);
    int fd = openat(parent, path, O_RDONLY | O_CLOEXEC), pid;
    cleanup_fclose FILE *f = fd < 0 ? NULL : fdopen(fd, "r");
    while (f && fscanf(f, "%d", &pid) == 1)
        if (pid > 1)
            kill(pid, SIGKILL);
    return unlinkat(parent, name, AT_REMOVEDIR) == 0 || errno == ENOENT;
}

static void remove_child_group(const struct walk_entry *entry, void *unused)
{
    (void)unused;
    remove_group(entry->directory, entry->name);
}

/* Children first: a group with children cannot be removed. A container may have made its own. */
static bool remove_groups(const char *dir)
{
    walk_tree(dir, WALK_EMPTIED_DIRECTORIES, remove_child_group, NULL, NULL);
    return remove_group(AT_FDCWD, dir);
}

bool cgroups_remove_pod(struct cgroups *g, const char *path, struct error **err)
{
    int64_t began_us = time_monotonic_us();
    bool ok = true;
    if (g->systemd) {
        told_free(take_told(g, path));
        ok = slice_stop(path, err);
    }
    for (size_t i = 0; i < g->count; i++) {
        cleanup_free char *dir = mem_printf("%s%s%s%s", g->mount_point, *g->hierarchies[i] ? "/" : "",
                                            g->hierarchies[i], path);
        /* Process ids in plain files may be others' by now: nobody is killed for them. */
        bool plain = g->plain_v2 && i == g->managed;
        if (!(plain ? remove_tree(dir, NULL) : remove_groups(dir)) && ok) {
            error_set_errno(err, errno, "remove control group %s", dir);
            ok = false;
        }
    }
    kubelet_metrics_cgroup("destroy", began_us);
    return ok;
}

void cgroups_each_pod(struct cgroups *g, void (*fn)(void *userdata, const char *uid, const char *path), void *userdata)
{
    static const char *const classes[] = {"", "/burstable", "/besteffort"};
    for (size_t h = 0; h < g->count; h++) {
        for (size_t i = 0; i < ARRAY_LEN(classes); i++) {
            cleanup_free char *class = path_of(g, classes[i]);
            cleanup_free char *dir = mem_printf("%s%s%s%s", g->mount_point, *g->hierarchies[h] ? "/" : "", g->hierarchies[h], class);
            DIR *d = opendir(dir);
            for (struct dirent *e; d && (e = readdir(d));) {
                if (e->d_type != DT_DIR)
                    continue;
                cleanup_free char *uid = g->systemd                          ? slice_pod_uid(class, e->d_name)
                                         : strncmp(e->d_name, "pod", 3) == 0 ? mem_strdup(e->d_name + 3)
                                                                             : NULL;
                cleanup_free char *path = mem_printf("%s/%s", class, e->d_name);
                if (uid)
                    fn(userdata, uid, path);
            }
            if (d)
                closedir(d);
        }
    }
}
