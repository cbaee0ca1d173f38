/* A container that runs out of memory or space, and the setting that limits it. */
#include <signal.h>
#include "common/api/quantity.h"
#include "flow/diagnosis/container.h"

/* In bytes; 0 if the spec does not set it. */
static int64_t heap_size(const struct container *container)
{
    cleanup_free char *spec = json_text(container->spec);
    cleanup_free char *size =
        pattern_find(spec, "-Xmx(\\d{1,6}[mg])|max.old.space.size=(\\d{1,6})");
    return size ? strtoll(size, NULL, 10) << (strpbrk(size, "gG") ? 30 : 20) : 0;
}

void explain_memory_use(const struct container *container, cJSON *finding)
{
    int64_t limit = quantity_text_value(json_str(container->spec, "resources.limits.memory")),
            heap = heap_size(container);
    if (limit && heap >= limit)
        add_detail(finding, SAY("out-of-memory/heap", ARG(size, (heap >> 20))));
    const char *defaults = json_map_str(json_path(container->pod, "metadata.annotations"),
                                        "kubernetes.io/limit-ranger");
    if (defaults && strstr(defaults, "memory limit"))
        add_detail(finding, SAY("out-of-memory/default-limit"));
    const cJSON *mount;
    cJSON_ArrayForEach (mount, json_get(container->spec, "volumeMounts"))
        if (field_is(container_volume(container, mount), "emptyDir.medium", "Memory"))
            add_detail(finding, SAY("out-of-memory/files",
                                    ARG(mountPath, json_str_or(mount, "mountPath", ""))));
}

static bool explain_space(const struct container *container, cJSON *finding, const char *log)
{
    const cJSON *mount;
    cJSON_ArrayForEach (mount, json_get(container->spec, "volumeMounts")) {
        const char *path = json_str_or(mount, "mountPath", "");
        const cJSON *volume = container_volume(container, mount);
        const char *limit = json_str(volume, "emptyDir.sizeLimit");
        if ((!limit && !json_get(volume, "persistentVolumeClaim")) ||
            (!has_word(log, path) && !container_mentions(container, path)))
            continue;
        explain(finding, SAY("volume-full", ARG(path, path), ARG(limit, limit)));
        if (limit)
            fix_part(container, finding, volume, "emptyDir.sizeLimit", NULL);
        return true;
    }
    if (container_mount_at(container, "/dev/shm") ||
        (!pattern_occurs(log, "/dev/shm|shared memory") &&
         !container_mentions(container, "/dev/shm")))
        return false;
    explain(finding, SAY("volume-full/shared-memory"));
    fix_by_empty_dir(container, finding, "/dev/shm", "Memory");
    return true;
}

bool explain_limits(const struct container *container, cJSON *finding, const char *log)
{
    const char *limit = json_str(container->spec, "resources.limits.memory");
    /* A write to a mapped file on a full tmpfs raises SIGBUS. */
    if (json_int(finding, "symptom.arguments.code", 0) == 128 + SIGBUS)
        return explain_space(container, finding, "/dev/shm");
    if (pattern_occurs(log, "no space left|ENOSPC"))
        return explain_space(container, finding, log);
    if (!limit || !pattern_occurs(log, "^(.*\\d )?Killed\\b"))
        return false;
    explain(finding, SAY("out-of-memory/process", ARG(limit, limit)));
    fix_container(container, finding, "resources.limits.memory", NULL);
    return true;
}
