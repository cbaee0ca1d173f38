/* Requests to the store, through the JSON gateway that etcd-lite and etcd both have.
 * They use the apiserver's client certificate. Changes of membership can be repeated: each one
 * looks at the list of members first. */
#include "tools/skiff/cluster/store.h"
#include <errno.h>
#include <gnutls/crypto.h>
#include <inttypes.h>
#include <string.h>
#include <sys/param.h>
#include "common/base/address.h"
#include "common/base/text.h"
#include "common/http/http_client.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"
#include "tools/skiff/base/network.h"
#include "tools/skiff/base/patience.h"

enum { HEALTH_TIMEOUT_MS = 10000, CALL_TIMEOUT_MS = 15000 };
#define UNKNOWN_HOST "unknown.invalid" /* of a member without a name that has lost its address */

static char *url_of(const char *host, int port)
{
    cleanup_free char *authority = address_join(host, port);
    return mem_printf("https://%s", authority);
}

char *store_client_url(const struct machine *machine, const char *host)
{
    const cJSON *external = json_path(machine->settings, "etcd.external.endpoints");
    if (host || !external || !external->child)
        return url_of(host ? host : "127.0.0.1", STORE_CLIENT_PORT);
    const cJSON *endpoint;
    cJSON_ArrayForEach (endpoint, external)
        if (!endpoint->next || store_is_healthy(machine, endpoint->valuestring, NULL))
            break;
    return mem_strdup(endpoint->valuestring);
}

char *store_peer_url(const char *host)
{
    return url_of(host, STORE_PEER_PORT);
}

static struct tls_client *new_tls_client(const struct machine *machine)
{
    if (machine_runs_store(machine))
        return tls_client_new(PKI_DIR "/etcd-ca.crt", PKI_DIR "/apiserver-etcd-client.crt",
                              PKI_DIR "/apiserver-etcd-client.key", false);
    const char *ca = settings_text(machine->settings, "etcd.external.caFile");
    const char *certificate = settings_text(machine->settings, "etcd.external.certFile");
    const char *key = settings_text(machine->settings, "etcd.external.keyFile");
    return tls_client_new(*ca ? ca : NULL, *certificate ? certificate : NULL, *key ? key : NULL,
                          false);
}

static bool exchange(const struct machine *machine, struct http_request *request,
                     struct http_response *response, struct error **err)
{
    struct tls_client *tls = new_tls_client(machine);
    struct http_client *http = http_client_new(tls, 0, 0);
    request->connect_timeout_ms = patience_ms(NETWORK_CONNECT_MS);
    bool ok = http_exchange(http, request, response, err);
    http_client_free(http);
    tls_client_free(tls);
    return ok;
}

/* body NULL makes it a GET. */
static cJSON *call(const struct machine *machine, const char *url, const char *path,
                   const cJSON *body, struct error **err)
{
    cleanup_free char *full = mem_printf("%s%s", url, path);
    cleanup_free char *text = body ? json_text(body) : NULL;
    struct http_request request = {.method = body ? "POST" : "GET",
                                   .url = full,
                                   .body = text,
                                   .body_len = text ? strlen(text) : 0,
                                   .timeout_ms =
                                       patience_ms(body ? CALL_TIMEOUT_MS : HEALTH_TIMEOUT_MS)};
    cleanup_http_response struct http_response response = {0};
    if (!exchange(machine, &request, &response, err))
        return NULL;
    cJSON *answer = json_parse(buf_str(&response.body), response.body.len, NULL);
    if (answer && response.status == 200)
        return answer;
    const char *reason = json_str_or(answer, "reason", "");
    error_setf(err, "the store at %s: %s", url,
               json_str_or(answer, "message", *reason ? reason : "it has no leader"));
    if (err)
        error_set_reason(*err, reason);
    cJSON_Delete(answer);
    return NULL;
}

static void set_bytes(cJSON *request, const char *field, const char *text)
{
    cleanup_buf struct buf encoded = {0};
    buf_add_base64(&encoded, text, strlen(text));
    json_set_str(request, field, encoded.data);
}

bool store_is_healthy(const struct machine *machine, const char *url, struct error **err)
{
    cleanup_json cJSON *answer = call(machine, url, "/health", NULL, err);
    return answer != NULL;
}

cJSON *store_members(const struct machine *machine, const char *url, struct error **err)
{
    cleanup_json cJSON *request = cJSON_CreateObject();
    cleanup_json cJSON *answer = call(machine, url, "/v3/cluster/member/list", request, err);
    return answer ? json_dup(json_ensure_array(answer, "members")) : NULL;
}

const cJSON *store_find_member(const cJSON *members, const char *name, const char *peer_url)
{
    const cJSON *member;
    cJSON_ArrayForEach (member, members)
        if (strcmp(json_str_or(member, "name", ""), name) == 0 ||
            (peer_url && json_has_str(json_get(member, "peerURLs"), peer_url)))
            return member;
    return NULL;
}

static const char *first_url(const cJSON *member, const char *list)
{
    const char *url = cJSON_GetStringValue(cJSON_GetArrayItem(json_get(member, list), 0));
    return url ? url : "";
}

const char *store_member_url(const cJSON *member)
{
    return first_url(member, "clientURLs");
}

const char *store_member_peer_url(const cJSON *member)
{
    return first_url(member, "peerURLs");
}

bool store_remove_member(const struct machine *machine, const char *url, const cJSON *member,
                         struct error **err)
{
    cleanup_json cJSON *request = cJSON_CreateObject();
    json_set_str(request, "ID", json_str_or(member, "ID", ""));
    cleanup_json cJSON *answer = call(machine, url, "/v3/cluster/member/remove", request, err);
    return answer != NULL;
}

static void record_members(struct machine *machine, const cJSON *members, const char *own_url)
{
    cleanup_buf struct buf list = {0};
    const cJSON *member;
    cJSON_ArrayForEach (member, members) {
        const char *url = store_member_peer_url(member);
        const char *name = json_str_or(member, "name", json_str_or(member, "ID", ""));
        buf_printf(&list, "%s%s=%s", list.len ? "," : "",
                   strcmp(url, own_url) == 0 ? machine_name(machine) : name, url);
    }
    json_set_str(machine->state, "store.initialCluster", buf_str(&list));
    json_set_str(machine->state, "store.initialClusterState", "existing");
}

/* A member's votes are lost with its disk, so a reinstalled machine joins as a new member. A member
 * of another name at our address may only have moved. One that has never started has no name. */
static bool is_former_self(const struct machine *machine, const cJSON *member, const char *own_url)
{
    const char *name = json_str_or(member, "name", "");
    if (*name)
        return same_text(name, machine_name(machine));
    /* If the answer to an earlier request was lost, the member's ID is not known. */
    const char *url = store_member_peer_url(member);
    const char *requested = json_str_or(machine->state, "store.requestedURL", own_url);
    cleanup_free char *displaced = store_peer_url(UNKNOWN_HOST);
    return same_text(url, own_url) || same_text(url, requested) ||
           (same_text(url, displaced) && !same_text(requested, own_url)) ||
           same_text(json_str(member, "ID"), json_str_or(machine->state, "store.addedMember", ""));
}

bool store_add_self(struct machine *machine, const char *url, struct error **err)
{
    cleanup_free char *own_url = store_peer_url(machine_address(machine));
    cleanup_json cJSON *members = store_members(machine, url, err);
    if (!members)
        return false;
    const cJSON *member;
    cJSON_ArrayForEach (member, members)
        if (is_former_self(machine, member, own_url) &&
            !store_remove_member(machine, url, member, err))
            return false;
    json_set_str(machine->state, "store.requestedURL", own_url);
    if (!machine_save_state(machine, err))
        return false;
    cleanup_json cJSON *request = cJSON_CreateObject();
    json_append_str(json_ensure_array(request, "peerURLs"), own_url);
    cleanup_json cJSON *answer = call(machine, url, "/v3/cluster/member/add", request, err);
    if (!answer)
        return false;
    record_members(machine, json_get(answer, "members"), own_url);
    json_set_str(machine->state, "store.addedMember", json_str(answer, "member.ID"));
    return true;
}

static bool set_peer_url(const struct machine *machine, const char *url, const cJSON *member,
                         const char *peer_url, struct error **err)
{
    cleanup_json cJSON *request = cJSON_CreateObject();
    json_set_str(request, "ID", json_str_or(member, "ID", ""));
    json_append_str(json_ensure_array(request, "peerURLs"), peer_url);
    cleanup_json cJSON *answer = call(machine, url, "/v3/cluster/member/update", request, err);
    return answer != NULL;
}

bool store_delete_key(const struct machine *machine, const char *url, const char *key,
                      struct error **err)
{
    cleanup_json cJSON *request = cJSON_CreateObject();
    set_bytes(request, "key", key);
    cleanup_json cJSON *answer = call(machine, url, "/v3/kv/deleterange", request, err);
    return answer != NULL;
}

/* Until its lease ends, the former address would get a share of the pods' requests to the API. If
 * another apiserver has that address now, it writes the key again. */
static void forget_former_apiserver(const struct machine *machine, const char *url)
{
    const char *former = json_str(machine->state, "formerAddress");
    if (!former)
        return;
    cleanup_free char *key = mem_printf(STORE_APISERVER_LEASES "%s", former);
    store_delete_key(machine, url, key, NULL);
}

/* Two members cannot have one URL. The one that had ours gets its name in place of an address,
 * until it records its new one. */
static bool move_member(const struct machine *machine, const char *url, const cJSON *members,
                        const char *own_url, struct error **err)
{
    const cJSON *own = store_find_member(members, machine_name(machine), NULL), *other;
    cJSON_ArrayForEach (other, members) {
        if (other == own || !json_has_str(json_get(other, "peerURLs"), own_url))
            continue;
        cleanup_free char *by_name = store_peer_url(json_str_or(other, "name", UNKNOWN_HOST));
        if (!set_peer_url(machine, url, other, by_name, err))
            return false;
    }
    if (!set_peer_url(machine, url, own, own_url, err))
        return false;
    forget_former_apiserver(machine, url);
    return true;
}

bool store_record_own_address(const struct machine *machine, struct error **err)
{
    cleanup_free char *url = store_client_url(machine, NULL);
    cleanup_free char *own_url = store_peer_url(machine_address(machine));
    cleanup_json cJSON *members = store_members(machine, url, err);
    const cJSON *own = store_find_member(members, machine_name(machine), NULL), *other;
    if (!own) /* the member has another name, or has not finished joining */
        return members && store_is_healthy(machine, url, err);
    /* Without a leader, the list may be outdated. */
    if (store_is_healthy(machine, url, err))
        return strcmp(store_member_peer_url(own), own_url) == 0 ||
               move_member(machine, url, members, own_url, err);
    /* The leader may not know where this member is until the others are told. */
    cJSON_ArrayForEach (other, members)
        if (other != own && strcmp(store_member_peer_url(own), own_url) != 0 &&
            move_member(machine, store_member_url(other), members, own_url, NULL))
            break;
    return false;
}

void store_begin_alone(struct machine *machine)
{
    cleanup_free char *url = store_peer_url(machine_address(machine));
    cleanup_free char *cluster = mem_printf("%s=%s", machine_name(machine), url);
    /* A new token keeps the members of an earlier cluster out. */
    cleanup_free char *token = mem_printf("skiff-%" PRId64, time_now_micros());
    json_set_str(machine->state, "store.initialCluster", cluster);
    json_set_str(machine->state, "store.initialClusterState", "new");
    json_set_str(machine->state, "store.initialClusterToken", token);
}

/* The gateway writes 64-bit numbers as strings. */
static int64_t number_at(const cJSON *object, const char *path)
{
    return strtoll(json_str_or(object, path, "0"), NULL, 10);
}

bool store_get_status(const struct machine *machine, const char *url, struct store_status *status,
                      struct error **err)
{
    cleanup_json cJSON *request = cJSON_CreateObject();
    cleanup_json cJSON *answer = call(machine, url, "/v3/maintenance/status", request, err);
    *status = (struct store_status){
        .cluster_id = strtoull(json_str_or(answer, "header.cluster_id", "0"), NULL, 10),
        .revision = number_at(answer, "header.revision"),
        .last_index = number_at(answer, "raftIndex"),
        .size_bytes = number_at(answer, "dbSize"),
        .leader = strtoull(json_str_or(answer, "leader", "0"), NULL, 10)};
    return answer != NULL;
}

cJSON *store_alarms(const struct machine *machine, const char *url)
{
    cleanup_json cJSON *request = cJSON_CreateObject();
    cleanup_json cJSON *answer = call(machine, url, "/v3/maintenance/alarm", request, NULL);
    cJSON *names = cJSON_CreateArray();
    const cJSON *alarm;
    cJSON_ArrayForEach (alarm, json_get(answer, "alarms"))
        json_append_str(names, json_str_or(alarm, "alarm", ""));
    return names;
}

int64_t store_confirm_revision(const struct machine *machine, const char *url, struct error **err)
{
    cleanup_json cJSON *request = cJSON_CreateObject();
    set_bytes(request, "key", "health");
    cleanup_json cJSON *answer = call(machine, url, "/v3/kv/range", request, err);
    return number_at(answer, "header.revision");
}

cJSON *store_list_keys(const struct machine *machine, const char *url, const char *prefix,
                       struct error **err)
{
    cleanup_free char *end = mem_strdup(prefix);
    end[strlen(end) - 1]++;
    cleanup_json cJSON *request = cJSON_CreateObject();
    set_bytes(request, "key", prefix);
    set_bytes(request, "range_end", end);
    json_set_bool(request, "keys_only", true);
    json_set_bool(request, "serializable", true);
    cleanup_json cJSON *answer = call(machine, url, "/v3/kv/range", request, err);
    cJSON *keys = answer ? cJSON_CreateObject() : NULL;
    const cJSON *item;
    cJSON_ArrayForEach (item, json_get(answer, "kvs")) {
        const char *encoded = json_str_or(item, "key", "");
        cleanup_buf struct buf key = {0};
        if (buf_add_base64_decoded(&key, encoded, strlen(encoded)) && key.len > strlen(prefix))
            json_map_set(keys, key.data + strlen(prefix),
                         json_create_number(number_at(item, "mod_revision")));
    }
    return keys;
}

cJSON *store_read_range(const struct machine *machine, const char *url, const char *key,
                        const char *end, struct error **err)
{
    enum { KEYS_MAX = 16 }; /* A value may have a megabyte. */
    cleanup_json cJSON *request = cJSON_CreateObject();
    set_bytes(request, "key", key);
    if (end)
        set_bytes(request, "range_end", end);
    json_set_int(request, "limit", KEYS_MAX);
    cleanup_json cJSON *answer = call(machine, url, "/v3/kv/range", request, err);
    return answer ? cJSON_DetachItemViaPointer(answer, json_ensure_array(answer, "kvs")) : NULL;
}

void store_decode(const cJSON *item, const char *field, struct buf *out)
{
    const char *encoded = json_str_or(item, field, "");
    buf_clear(out);
    buf_add_base64_decoded(out, encoded, strlen(encoded));
}

bool store_replace_value(const struct machine *machine, const char *url, const char *key,
                         const struct buf *value, int64_t *revision, struct error **err)
{
    cleanup_json cJSON *request = cJSON_CreateObject();
    cJSON *compare = cJSON_CreateObject(), *put = cJSON_CreateObject();
    cJSON_AddItemToArray(json_ensure_array(request, "compare"), compare);
    cJSON_AddItemToArray(json_ensure_array(request, "success"), put);
    set_bytes(compare, "key", key);
    json_set_str(compare, "target", "MOD");
    json_set_int(compare, "mod_revision", *revision);
    cleanup_buf struct buf encoded = {0};
    buf_add_base64(&encoded, value->data, value->len);
    set_bytes(put, "request_put.key", key);
    json_set_str(put, "request_put.value", encoded.data);
    cleanup_json cJSON *answer = call(machine, url, "/v3/kv/txn", request, err);
    bool succeeded = json_bool(answer, "succeeded", false);
    if (succeeded)
        *revision = number_at(answer, "header.revision");
    else if (answer)
        error_setf(err, "another control plane has changed %s meanwhile", key);
    return succeeded;
}

bool store_put_key(const struct machine *machine, const char *url, const char *key,
                   struct error **err)
{
    cleanup_json cJSON *request = cJSON_CreateObject();
    set_bytes(request, "key", key);
    cleanup_json cJSON *answer = call(machine, url, "/v3/kv/put", request, err);
    return answer != NULL;
}

/* The gateway sends one JSON message per line. The last one holds the SHA-256 of all others. */
enum { HASH_SIZE = 32 };
struct download {
    FILE *file;
    struct buf line, piece; /* piece: the last one, which is not hashed until another follows */
    gnutls_hash_hd_t hash;
    struct error *refusal; /* what the store sent in place of a piece */
};

static void note_refusal(struct download *download, const cJSON *message)
{
    const char *text = json_str_or(message, "error.message", json_str(message, "message"));
    if (text && !download->refusal)
        error_setf(&download->refusal, "%s", text);
}

static bool take_message(struct download *download)
{
    cleanup_json cJSON *message = json_parse(download->line.data, download->line.len, NULL);
    const char *blob = json_str(message, "result.blob");
    struct buf *piece = &download->piece;
    note_refusal(download, message);
    buf_clear(&download->line);
    gnutls_hash(download->hash, buf_str(piece), piece->len);
    buf_clear(piece);
    return blob && buf_add_base64_decoded(piece, blob, strlen(blob)) &&
           fwrite(buf_str(piece), 1, piece->len, download->file) == piece->len;
}

static bool take_bytes(void *userdata, const char *bytes, size_t length)
{
    struct download *download = userdata;
    for (const char *end; (end = memchr(bytes, '\n', length));) {
        size_t taken = (size_t)(end - bytes) + 1;
        buf_add(&download->line, bytes, taken);
        if (!take_message(download))
            return false;
        bytes += taken;
        length -= taken;
    }
    buf_add(&download->line, bytes, length);
    return true;
}

bool store_save_snapshot(const struct machine *machine, const char *url, const char *path,
                         int64_t timeout_ms, struct error **err)
{
    cleanup_fclose FILE *file = fopen(path, "we");
    struct download download = {.file = file};
    if (!file || gnutls_hash_init(&download.hash, GNUTLS_DIG_SHA256) < 0) {
        error_set_errno(err, errno, "create %s", path);
        return false;
    }
    cleanup_free char *full = mem_printf("%s/v3/maintenance/snapshot", url);
    struct http_request request = {.method = "POST",
                                   .url = full,
                                   .body = "{}",
                                   .body_len = 2,
                                   .timeout_ms = (int)MIN(timeout_ms, INT32_MAX),
                                   .on_body = take_bytes,
                                   .userdata = &download};
    cleanup_http_response struct http_response response = {0};
    cleanup_error struct error *failure = NULL;
    bool received = exchange(machine, &request, &response, &failure);
    unsigned char sum[HASH_SIZE];
    gnutls_hash_deinit(download.hash, sum);
    bool whole = received && download.piece.len == HASH_SIZE &&
                 memcmp(download.piece.data, sum, HASH_SIZE) == 0;
    /* An error status comes with one message, which need not end with a newline. */
    cleanup_json cJSON *rest = json_parse(buf_str(&download.line), download.line.len, NULL);
    note_refusal(&download, rest);
    cleanup_error struct error *refusal = download.refusal;
    buf_free(&download.line);
    buf_free(&download.piece);
    if (fflush(file) != 0 || ferror(file))
        error_set_errno(err, errno, "write %s", path);
    else if (refusal)
        error_set(err, 0, STORE_REFUSED_SNAPSHOT, "the store cannot make a snapshot: %s",
                  refusal->message);
    else if (!whole)
        error_setf(err, "the store did not send a whole snapshot: %s",
                   failure ? failure->message : "the checksum is wrong");
    else
        return true;
    return false;
}
