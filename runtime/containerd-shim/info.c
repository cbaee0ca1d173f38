#include "runtime/containerd-shim/info.h"
#include "common/linux/child.h"
#include "common/program/component.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "runtime/containerd-shim/bootstrap.h"
#include "runtime/containerd-shim/runtime.h"
#include "runtime/containerd-shim/ttrpc.h"

/* What `PROGRAM features` prints, JSON of the runtime specification; false when it has no such
 * command. */
static bool runtime_features(const char *program, struct buf *out)
{
    struct child_command command = {.argv = ARGV(program, "features"),
                                    .timeout_ms = 60000,
                                    .out.buffer = out,
                                    .output_max = 1 << 20};
    cleanup_json cJSON *features =
        child_run(&command, NULL) == 0 ? json_parse(buf_str(out), out->len, NULL) : NULL;
    return cJSON_IsObject(features);
}

int info_print(void)
{
    cleanup_buf struct buf given = {0}, features = {0}, answer = {0};
    Shim__AnyValue *options =
        bootstrap_read_input(&given)
            ? shim__any_value__unpack(NULL, given.len, (const uint8_t *)buf_str(&given))
            : NULL;
    if (!options) {
        fprintf(stderr, "containerd-shim: -info reads a runtime's options (google.protobuf.Any) "
                        "from its standard input\n");
        return 1;
    }
    struct runtime r = {0};
    runtime_configure(&r, "", options);
    Shim__RuntimeVersion version = SHIM__RUNTIME_VERSION__INIT;
    version.version = SKIFF_VERSION;
    Shim__RuntimeInfo info = SHIM__RUNTIME_INFO__INIT;
    info.name = "io.containerd.runc.v2";
    info.version = &version;
    if (*options->type_url)
        info.options = options;
    Shim__AnyValue said = SHIM__ANY_VALUE__INIT;
    if (runtime_features(r.program, &features)) {
        said.type_url = "types.containerd.io/opencontainers/runtime-spec/1/features/Features";
        said.value.data = (uint8_t *)features.data;
        said.value.len = features.len;
        info.features = &said;
    }
    ttrpc_pack(&answer, &info.base);
    free(r.program);
    free(r.root);
    shim__any_value__free_unpacked(options, NULL);
    return fwrite(answer.data, 1, answer.len, stdout) == answer.len ? 0 : 1;
}
