#include "apiserver/object/metadata.h"
#include <gnutls/crypto.h>
#include <stdlib.h>
#include "common/json/json.h"
#include "common/base/text.h"
#include "common/base/timefmt.h"

/* Names, no secrets: GnuTLS' generator needs no system call for them. */
static void random_bytes(void *p, size_t n)
{
    if (gnutls_rnd(GNUTLS_RND_NONCE, p, n) < 0)
        abort(); /* what makes keys has failed */
}

void meta_uuid(char out[37])
{
    unsigned char b[16];
    random_bytes(b, sizeof b);
    uuid_text(b, out);
}

void meta_name_suffix(char out[6])
{
    uint64_t number;
    random_bytes(&number, sizeof number);
    meta_name_suffix_of(number, out);
}

void meta_name_suffix_of(uint64_t number, char out[6])
{
    static const char alphabet[] = "bcdfghjklmnpqrstvwxz2456789";
    const unsigned n = sizeof alphabet - 1;
    for (int i = 0; i < 5; i++, number /= n)
        out[i] = alphabet[number % n];
    out[5] = 0;
}

void meta_now(char *out)
{
    time_format(time_now_seconds(), out);
}

cJSON *meta_new_object(const char *api_version, const char *kind, const char *ns, const char *name)
{
    cJSON *o = cJSON_CreateObject();
    json_map_set_str(o, "kind", kind);
    json_map_set_str(o, "apiVersion", api_version);
    cJSON *meta = cJSON_AddObjectToObject(o, "metadata");
    char uid[37], now[TIME_TEXT_MAX];
    meta_uuid(uid);
    meta_now(now);
    json_map_set_str(meta, "name", name);
    if (ns)
        json_map_set_str(meta, "namespace", ns);
    json_map_set_str(meta, "uid", uid);
    json_map_set_str(meta, "creationTimestamp", now);
    return o;
}

bool meta_has_finalizers(const cJSON *object)
{
    return cJSON_GetArraySize(json_path(object, "metadata.finalizers")) > 0;
}

bool meta_deleting(const cJSON *object)
{
    return json_str(object, "metadata.deletionTimestamp") != NULL;
}

void meta_mark_deleted(cJSON *object, int64_t at, int64_t grace)
{
    int64_t generation = json_int(object, "metadata.generation", 0);
    if (generation > 0 && !meta_deleting(object))
        json_set_int(object, "metadata.generation", generation + 1);
    char text[TIME_TEXT_MAX];
    json_set_str(object, "metadata.deletionTimestamp", time_format(at, text));
    json_set_int(object, "metadata.deletionGracePeriodSeconds", grace);
}

bool meta_should_delete(const cJSON *object)
{
    return meta_deleting(object) && !meta_has_finalizers(object) &&
           json_int(object, "metadata.deletionGracePeriodSeconds", 0) == 0;
}
