/* Kubernetes' protobuf content type (application/vnd.kubernetes.protobuf): request bodies become
 * the JSON that the client would have sent instead, answers are made from their JSON. Numbers and
 * types come from the schema table.
 * https://kubernetes.io/docs/reference/using-api/api-concepts/#protobuf-encoding */
#pragma once
#include <cjson/cJSON.h>
#include <stdbool.h>
#include <stddef.h>
#include "apiserver/schema/schema.h"
#include "common/base/buf.h"
#include "common/base/error.h"
#include "common/json/json_skim.h"

#define PROTOBUF_MEDIA_TYPE "application/vnd.kubernetes.protobuf"

/* The envelope ("k8s\0", then runtime.Unknown) and the object in it. NULL with 400 when it is
 * malformed or of a kind that we don't know. The caller frees. */
cJSON *protobuf_decode(const void *body, size_t len, struct error **err);
/* The same with the caller's choice of the type. The fields that the type lacks are appended to
 * `unknown` as "PodSpec.99=BASE64,...": type, field number, and the record as it was on the wire.
 */
typedef const struct schema_type *protobuf_type_finder(const char *api_version, const char *kind);
cJSON *protobuf_decode_with(const void *body, size_t len, protobuf_type_finder *find_type,
                            struct buf *unknown, struct error **err);

/* Appends the object in its envelope. False, nothing appended, when its apiVersion and kind are not
 * in the table. */
bool protobuf_encode_text(struct json_slice object, struct buf *out);
bool protobuf_encode(const cJSON *object, struct buf *out);
/* Appends one frame of a watch (";stream=watch"): four bytes of length, then a WatchEvent without
 * envelope whose object has one. */
bool protobuf_encode_watch_event(const char *type, struct json_slice object, struct buf *out);

struct protobuf_kind {
    const struct schema_type *type;
    char api_version[128], name[128];
};

/* A list, item by item. */
struct protobuf_list {
    struct buf *out;
    const struct schema_field *items;
    struct protobuf_kind kind;
};
/* list: apiVersion ("v1"), kind ("PodList"), metadata. It is appended to the empty out, also what
 * is added later. False, nothing appended, when it is not in the table. */
bool protobuf_list_open(struct protobuf_list *l, struct json_slice list, struct buf *out);
void protobuf_list_add(const struct protobuf_list *l, struct json_slice item);
/* Writes to `head` what must be sent before `out`. `taken`: bytes that the caller has taken out. */
void protobuf_list_close(const struct protobuf_list *l, size_t taken, struct buf *head);
