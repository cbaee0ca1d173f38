/* Files that two containers should share and do not, or that two pods share and should not. */
#include "flow/diagnosis/container.h"

static bool compare_mounts(const struct container *container, const struct container *writer,
                           cJSON *finding, const char *path)
{
    cleanup_free char *command = container_command(writer),
                      *pattern =
                          mem_printf("(?<![\\w:/.])/[\\w./-]*\\Q%s\\E\\b", strrchr(path, '/'));
    cleanup_free char *written = pattern_find(command, pattern);
    if (!written)
        return false;
    const cJSON *theirs = container_mount_at(writer, written),
                *ours = container_mount_at(container, path);
    const char *volume = json_str_or(theirs, "name", "");
    const cJSON *same = find_named(json_get(container->spec, "volumeMounts"), volume);
    if (theirs && ours == same && same && json_equal_at(ours, theirs, "subPath"))
        return false;
    if (theirs)
        explain(finding,
                SAY("unshared-file/other-mount", ARG(path, path), ARG(writer, writer->name),
                    ARG(volume, volume), ARG(mountPath, json_str_or(same, "mountPath", ""))));
    else
        explain(finding,
                SAY("unshared-file/no-volume", ARG(writer, writer->name), ARG(path, written)));
    if (same && !json_equal_at(same, theirs, "subPath"))
        add_detail(finding, SAY("unshared-file/sub-path", ARG(ours, json_str(same, "subPath")),
                                ARG(theirs, json_str(theirs, "subPath"))));
    advise(finding, SAY("unshared-file/share"));
    fix_container(theirs ? container : writer, finding, "volumeMounts", NULL);
    return true;
}

bool explain_unshared(const struct container *container, cJSON *finding, const char *path)
{
    static const char *const lists[] = {"spec.initContainers", "spec.containers"};
    const cJSON *spec;
    for (size_t i = 0; i < ARRAY_LEN(lists) && !text_after(path, "/bin/"); i++)
        cJSON_ArrayForEach (spec, json_path(container->pod, lists[i]))
            if (spec != container->spec &&
                compare_mounts(container,
                               &(struct container){.inquiry = container->inquiry,
                                                   .pod = container->pod,
                                                   .spec = spec,
                                                   .name = json_str_or(spec, "name", "")},
                               finding, path))
                return true;
    return false;
}

bool explain_lock(const struct container *container, cJSON *finding, const char *log)
{
    if (!pattern_occurs(log,
                        "\\bf?lock(ed|file)?\\b|another (process|instance|server)|already running"))
        return false;
    const cJSON *mount, *pod,
        *pods = inquiry_list(container->inquiry, "pods", namespace_of(container->pod), NULL);
    cJSON_ArrayForEach (mount, json_get(container->spec, "volumeMounts")) {
        const char *claim =
            json_str(container_volume(container, mount), "persistentVolumeClaim.claimName");
        cJSON_ArrayForEach (pod, pods)
            if (claim && !same_text(name_of(pod), name_of(container->pod)) &&
                condition_is(pod, "Ready", "True") && pod_uses_claim(pod, claim)) {
                explain(finding, SAY("volume-locked", ARG(pod, name_of(pod)), ARG(claim, claim)));
                return true;
            }
    }
    return false;
}
