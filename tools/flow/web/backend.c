/* The questions that the page may ask. Diagnoses and paths come from the same functions as in the
 * terminal, and in the same words. The page repeats its questions, so none of them sends a request
 * to an application. */
#include "tools/flow/web/backend.h"
#include <string.h>
#include "common/base/mem.h"
#include "common/client/kube_path.h"
#include "tools/flow/client/mask.h"
#include "tools/flow/diagnosis/diagnosis.h"
#include "tools/flow/messages/result.h"
#include "tools/flow/web/logs.h"

/* Short, so that the page soon notices an apiserver that has gone away. */
enum { STEPS_WAIT_SECONDS = 4, COLLECTOR_TIMEOUT_MS = 4000 };

struct question {
    const struct backend *backend;
    const cJSON *parameters;
    struct buf *out;
};

static const char *parameter(const struct question *q, const char *name, const char *otherwise)
{
    return json_str_or(q->parameters, name, otherwise);
}

static const char *namespace_parameter(const struct question *q)
{
    return parameter(q, "namespace", api_namespace(q->backend->api));
}

/* Takes ownership of `result`. */
static bool answer_with(const struct question *q, cJSON *result)
{
    cleanup_json cJSON *owned = result;
    if (owned)
        json_print(owned, q->out);
    return owned != NULL;
}

static bool ask_collector(const struct question *q, const char *path, struct error **err)
{
    const struct api_call call = {.path = path, .timeout_ms = COLLECTOR_TIMEOUT_MS};
    return answer_with(q, mask_steps(api_request(q->backend->api, &call, err)));
}

static const struct kind *resolve_kind(const struct question *q, struct error **err)
{
    const struct kind *kind = NULL;
    if (parameter(q, "kind", NULL) && parameter(q, "name", NULL))
        kind = kinds_resolve(q->backend->kinds, parameter(q, "kind", NULL), err);
    else
        error_setf(err, "name an object, as KIND/NAME");
    if (!kind)
        (*err)->code = 400;
    return kind;
}

static bool answer_objects(const struct question *q, struct error **err)
{
    (void)err;
    inventory_print(q->backend->inventory, strtoll(parameter(q, "after", "0"), NULL, 10), q->out);
    return true;
}

static bool answer_components(const struct question *q, struct error **err)
{
    return ask_collector(q, "/flow/v1/components", err);
}

static bool answer_steps(const struct question *q, struct error **err)
{
    cleanup_buf struct buf path = {0};
    buf_printf(&path, "/flow/v1/steps?wait=%d",
               parameter(q, "after", NULL) ? STEPS_WAIT_SECONDS : 0);
    kube_query(&path, "after", parameter(q, "after", NULL));
    kube_query(&path, "namespace",
               q->backend->namespace ? q->backend->namespace : parameter(q, "namespace", NULL));
    /* Each collector has the steps in its own order, so changing to another can skip some. */
    const struct api_call call = {.path = path.data,
                                  .timeout_ms = 1000 * STEPS_WAIT_SECONDS + COLLECTOR_TIMEOUT_MS,
                                  .sticky = true};
    return answer_with(q, mask_steps(api_request(q->backend->api, &call, err)));
}

static bool answer_tree(const struct question *q, struct error **err)
{
    const struct kind *kind = resolve_kind(q, err);
    if (!kind)
        return false;
    cleanup_free char *path =
        kind_history_path(kind, namespace_parameter(q), parameter(q, "name", NULL));
    return ask_collector(q, path, err);
}

static bool answer_diagnosis(const struct question *q, struct error **err)
{
    const struct kind *kind = resolve_kind(q, err);
    return kind &&
           answer_with(q, result_in_words(diagnose(q->backend->api, q->backend->kinds, kind,
                                                   namespace_parameter(q),
                                                   parameter(q, "name", NULL), false, err)));
}

/* As `kubectl flow -A`, or for one namespace if the page or the user is limited to that. */
static bool answer_problems(const struct question *q, struct error **err)
{
    const struct backend *backend = q->backend;
    struct error *failure = NULL;
    cJSON *all = diagnose_all(backend->api, backend->kinds, backend->namespace, false, &failure);
    if (failure && failure->code == 403 && !backend->namespace) {
        error_free(failure);
        all = diagnose_all(backend->api, backend->kinds, api_namespace(backend->api), false, err);
    } else if (failure) {
        error_move(err, failure);
    }
    return answer_with(q, result_in_words(all));
}

static bool answer_path(const struct question *q, struct error **err)
{
    const struct path_query query = {.url = parameter(q, "url", ""),
                                     .ns = namespace_parameter(q),
                                     .from = parameter(q, "from", NULL)};
    return answer_with(
        q, result_in_words(diagnose_url(q->backend->api, q->backend->kinds, query, err)));
}

static bool answer_logs(const struct question *q, struct error **err)
{
    return answer_with(
        q, logs_read(q->backend->api, namespace_parameter(q), parameter(q, "sources", ""), err));
}

bool backend_answer(const struct backend *backend, const char *name, const cJSON *parameters,
                    struct buf *out, struct error **err)
{
    static const struct {
        const char *name;
        bool (*answer)(const struct question *q, struct error **err);
    } routes[] = {{"objects", answer_objects},     {"components", answer_components},
                  {"steps", answer_steps},         {"tree", answer_tree},
                  {"diagnosis", answer_diagnosis}, {"path", answer_path},
                  {"logs", answer_logs},           {"problems", answer_problems}};
    for (size_t i = 0; i < ARRAY_LEN(routes); i++) {
        if (strcmp(routes[i].name, name) == 0)
            return routes[i].answer(&(struct question){backend, parameters, out}, err);
    }
    error_set(err, 404, "NotFound", "the page's API has no such path");
    return false;
}
