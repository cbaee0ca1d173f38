#include "flow/terminal/command.h"
#include "common/mem.h"
#include "flow/client/kinds.h"
#include "flow/client/printable.h"
#include <string.h>

static bool print_history(struct api *api, const struct options *options, const struct kind *kind,
                          const char *name, struct error **err)
{
    cleanup_buf struct buf path = {0}, out = {0};
    buf_printf(&path, "/flow/v1/tree?group=%s&resource=%s&namespace=", kind->group, kind->resource);
    buf_add_urlencoded(&path, kind->namespaced ? api_namespace(api) : "");
    buf_adds(&path, "&name=");
    buf_add_urlencoded(&path, name);
    cleanup_json cJSON *history = api_get(api, path.data, err);
    if (!history)
        return false;
    const cJSON *step;
    if (options->output) {
        cleanup_free char *text = json_text(history);
        printable_add_json(&out, text);
    } else {
        cJSON_ArrayForEach (step, json_get(history, "steps")) {
            printable_add(&out, json_str_or(step, "text", ""));
            buf_addc(&out, '\n');
        }
    }
    fputs(buf_str(&out), stdout);
    return true;
}

bool command_show_object(struct api *api, const struct options *options, struct error **err)
{
    cleanup_free char *type = mem_strdup(options->arguments[0]);
    char *slash = strchr(type, '/');
    if (!slash) {
        error_setf(err, "name one object, as KIND/NAME");
        return false;
    }
    *slash = '\0';
    struct kinds *kinds = kinds_discover(api, err);
    const struct kind *kind = kinds ? kinds_resolve(kinds, type, err) : NULL;
    bool ok = kind && print_history(api, options, kind, slash + 1, err);
    kinds_free(kinds);
    return ok;
}
