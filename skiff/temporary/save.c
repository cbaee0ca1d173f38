#include "skiff/temporary/save.h"
#include <string.h>
#include <fcntl.h>
#include "common/base/mem.h"
#include "common/http/http_client.h"
#include "common/linux/bound_child.h"
#include "common/testing/saved_plane.h"
#include "common/testing/variables.h"
#include "skiff/cluster/store_data.h"

enum { STORE_TIMEOUT_MS = 240000 };

static cJSON *call_store(const struct temporary_plane *plane, const char *url, const char *body,
                         struct error **err)
{
    /* The directory's own path may be too long for a socket address. */
    cleanup_close int directory = open(plane->directory.path, O_PATH | O_CLOEXEC);
    cleanup_free char *socket = mem_printf("/proc/self/fd/%d/store.sock", directory);
    const struct http_request request = {.method = "POST",
                                         .url = url,
                                         .unix_socket = socket,
                                         .body = body,
                                         .body_len = strlen(body),
                                         .timeout_ms = STORE_TIMEOUT_MS};
    cleanup_http_response struct http_response response = {0};
    struct http_client *client = http_client_new(NULL, 0, 0);
    bool was_answered = http_exchange(client, &request, &response, err);
    http_client_free(client);
    if (was_answered && response.status == 200)
        return json_parse(buf_str(&response.body), response.body.len, err);
    if (was_answered)
        error_setf(err, "the store answered %s", buf_str(&response.body));
    return NULL;
}

/* The history would make the file larger, and holds the Secrets that were deleted. The apiserver's
 * record of its own address goes too. */
static bool drop_history(const struct temporary_plane *plane, struct error **err)
{
    static const char first[] = "/registry/masterleases/", end[] = "/registry/masterleases0";
    cleanup_buf struct buf key = {0}, range_end = {0};
    buf_add_base64(&key, first, strlen(first));
    buf_add_base64(&range_end, end, strlen(end));
    cleanup_free char *range =
        mem_printf("{\"key\":\"%s\",\"range_end\":\"%s\"}", key.data, range_end.data);
    cleanup_json cJSON *deleted = call_store(plane, "http://store/v3/kv/deleterange", range, err);
    cleanup_free char *revision = mem_printf("{\"revision\":\"%s\",\"physical\":true}",
                                             json_str_or(deleted, "header.revision", "0"));
    cleanup_json cJSON *compacted =
        deleted ? call_store(plane, "http://store/v3/kv/compaction", revision, err) : NULL;
    return compacted != NULL;
}

static bool add_file(const struct temporary_plane *plane, cJSON *manifest, const char *field,
                     const char *name, struct error **err)
{
    cleanup_free char *path = mem_printf("%s/%s", plane->directory.path, name);
    cleanup_buf struct buf text = {0};
    if (!buf_read_file(&text, path, err))
        return false;
    json_set_str(manifest, field, buf_str(&text));
    return true;
}

bool temporary_plane_save(struct temporary_plane *plane, const char *path, struct error **err)
{
    while (plane->program_count > 1) /* the first is the store */
        bound_child_kill(&plane->programs[--plane->program_count].pid);
    if (!drop_history(plane, err))
        return false;
    bound_child_kill(&plane->programs[0].pid);
    cleanup_json cJSON *manifest = cJSON_CreateObject();
    json_set_int(manifest, "nodes", plane->nodes);
    json_set_str(manifest, "controllers", plane->controllers);
    json_set_bool(manifest, "skipWebhooks", json_get(plane->variables, VARIABLE_SKIP_WEBHOOKS));
    cleanup_free char *data = mem_printf("%s/store", plane->directory.path),
                      *backup = mem_printf("%s.db", data);
    return add_file(plane, manifest, "caCertificate", "ca.crt", err) &&
           add_file(plane, manifest, "caKey", "ca.key", err) &&
           add_file(plane, manifest, "signingKey", "sa.key", err) &&
           store_data_export(data, backup, STORE_TIMEOUT_MS, err) &&
           saved_plane_write(path, manifest, backup, err);
}
