#include "tools/flow/client/api.h"
#include "common/base/mem.h"

struct api {
    struct session *session; /* NULL in a replay */
    struct recording *replayed, *recorded;
};

struct api *api_connect(const struct kubeconfig_flags *flags, int timeout_ms, struct error **err)
{
    struct session *session = session_open(flags, timeout_ms, err);
    struct api *api = session ? mem_alloc(sizeof *api) : NULL;
    if (api)
        api->session = session;
    return api;
}

struct api *api_replay(struct recording *recording)
{
    struct api *api = mem_alloc(sizeof *api);
    api->replayed = recording;
    return api;
}

void api_record(struct api *api, struct recording *recording)
{
    api->recorded = recording;
    json_set_str(recording->header, "namespace", api_namespace(api));
    api_now(api);
}

void api_free(struct api *api)
{
    if (api)
        session_free(api->session);
    free(api);
}

const char *api_namespace(const struct api *api)
{
    return api->replayed ? json_str(api->replayed->header, "namespace")
                         : session_namespace(api->session);
}

int64_t api_now(struct api *api)
{
    int64_t now =
        api->replayed ? json_int(api->replayed->header, "time", 0) : session_now(api->session);
    if (api->recorded)
        json_set_int(api->recorded->header, "time", now);
    return now;
}

bool api_stream(struct api *api, const struct api_call *call,
                bool (*on_bytes)(void *userdata, const char *bytes, size_t length), void *userdata,
                struct error **err)
{
    return session_stream(api->session, call, on_bytes, userdata, err);
}

static bool collect(void *text, const char *bytes, size_t length)
{
    buf_add(text, bytes, length);
    return true;
}

bool api_read(struct api *api, const struct api_call *call, struct buf *body, struct error **err)
{
    cleanup_buf struct buf request = {0};
    buf_adds(&request, call->path);
    if (call->body && (api->replayed || api->recorded)) {
        buf_addc(&request, ' ');
        json_print(call->body, &request);
    }
    struct error *failure = NULL;
    bool ok = api->replayed ? recording_answer(api->replayed, request.data, body, &failure)
                            : api_stream(api, call, collect, body, &failure);
    if (call->is_optional && api->replayed && error_is(failure, NOT_RECORDED))
        api->replayed->misses--;
    if (api->recorded)
        recording_add(api->recorded, request.data, body, failure);
    if (!ok)
        error_move(err, failure);
    return ok;
}

cJSON *api_request(struct api *api, const struct api_call *call, struct error **err)
{
    cleanup_buf struct buf text = {0};
    if (!api_read(api, call, &text, err))
        return NULL;
    cleanup_error struct error *failure = NULL;
    cJSON *answer = json_parse(buf_str(&text), text.len, &failure);
    if (!answer)
        error_set(err, 0, "NotJSON", "the answer to %s is not JSON: %s", call->path,
                  error_message(failure));
    return answer;
}

cJSON *api_get(struct api *api, const char *path, struct error **err)
{
    return api_request(api, &(struct api_call){.path = path}, err);
}

cJSON *api_observe(struct api *api, const char *name, cJSON *(*observe)(void *context),
                   void *context)
{
    if (api->replayed)
        return api_get(api, name, NULL);
    cJSON *result = observe(context);
    if (api->recorded) {
        cleanup_buf struct buf text = {0};
        json_print(result, &text);
        recording_add(api->recorded, name, &text, NULL);
    }
    return result;
}
