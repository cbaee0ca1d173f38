/* An init container that will never finish, although nothing fails. */
#include "flow/diagnosis/container.h"
#include "flow/path/sockets.h"

/* Is an init container a server? An open port may also be an earlier sidecar's. */
static bool is_serving(const struct container *container)
{
    const cJSON *other;
    cJSON_ArrayForEach (other, json_path(container->pod, "spec.initContainers"))
        if (field_is(other, "restartPolicy", "Always"))
            return false;
    cleanup_json cJSON *sockets = sockets_read(&container->inquiry->reader, container->pod);
    return sockets_first_port(sockets) != 0;
}

static bool explain_awaited_file(const struct container *container, cJSON *finding)
{
    cleanup_free char *command = container_command(container);
    cleanup_free char *file =
        pattern_find(command, "(?:until|while) [^;\\n]*-[efs] \"?[\\w./-]*/([\\w.-]+)");
    cleanup_free char *writes = mem_printf("(touch |> ?)\\S*/\\Q%.200s\\E\\b", file ? file : "");
    const cJSON *spec;
    cJSON_ArrayForEach (spec, json_path(container->pod, "spec.containers")) {
        cleanup_free char *later = container_command(&(struct container){.spec = spec});
        if (!file || !pattern_occurs(later, writes))
            continue;
        explain(finding, SAY("circular-wait/file", ARG(file, file),
                             ARG(container, json_str_or(spec, "name", ""))));
        return true;
    }
    return false;
}

bool explain_endless_init(const struct container *container, cJSON *finding)
{
    bool serves = is_serving(container);
    if (!serves && !container_seems_endless(container->spec))
        return explain_awaited_file(container, finding);
    explain(finding, SAY("sidecar/init", ARG(serves, serves)));
    fix_container(container, finding, "restartPolicy", cJSON_CreateString("Always"));
    return true;
}
