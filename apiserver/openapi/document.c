#include "apiserver/openapi/document.h"
#include <stdlib.h>
#include <string.h>
#include "apiserver/aggregator/remote.h"
#include "common/json/json.h"
#include "common/json/json_skim.h"
#include "common/base/mem.h"
#include "common/program/features.h"

void document_free(struct document *d)
{
    resource_list_release(d->all);
    strmap_clear(&d->known, NULL);
    free(d->types);
}

/* Adds what other servers have in a section ("paths") to the object that was begun at `begin` of the
 * output. Of two members with one name the first stays. */
static void add_remote_members(struct json_writer *w, size_t begin, const char *section)
{
    cleanup_remotes struct remotes all = remotes_all();
    cleanup_strmap struct strmap written = {0};
    struct json_slice ours = {w->out->data + begin, w->out->data + w->out->len}, name, value;
    while (all.count && json_next_member(&ours, &name, &value)) {
        cleanup_free char *key = mem_strndup(name.at, (size_t)(name.end - name.at));
        strmap_add(&written, key);
    }
    for (size_t i = 0; i < all.count; i++) {
        cleanup_free char *text = remote_document(all.items[i], REMOTE_OPENAPI_V2);
        cleanup_json cJSON *theirs = text ? json_parse(text, strlen(text), NULL) : NULL;
        const cJSON *member;
        cJSON_ArrayForEach(member, json_get(theirs, section))
        {
            if (!strmap_add(&written, member->string))
                continue;
            cleanup_free char *printed = json_text(member);
            json_key(w, member->string);
            json_bare(w, printed);
        }
    }
}

#define BEARER_TOKEN                                                                     \
    "{\"BearerToken\":{\"description\":\"A bearer token\",\"type\":\"apiKey\",\"name\":" \
    "\"authorization\",\"in\":\"header\"}}"

static void add_local_sections(struct document *d)
{
    cleanup_json cJSON *sections = document_sections(d->all);
    EACH (section, sections) {
        cleanup_free char *path = mem_printf("/%s", section->string);
        cleanup_remote struct remote_api *remote = remote_find(path);
        if (!remote && !remote_displaces(path))
            document_add_section(d, section->string);
    }
}

static void add_merged(struct document *d, const char *key, void (*add_ours)(struct document *))
{
    json_begin_member(&d->w, key, '{');
    size_t begin = d->w.out->len - 1;
    add_ours(d);
    add_remote_members(&d->w, begin, key);
    json_end(&d->w, '}');
}

void openapi_document(struct buf *out, const char *section)
{
    struct document d = {.w = {.out = out}, .all = resource_all(), .v2 = !section};
    struct json_writer *w = &d.w;
    cleanup_free char *info = mem_printf("{\"title\":\"Kubernetes\",\"version\":\"1.%d\"}", emulated_minor());
    json_begin(w, '{');
    json_member(w, d.v2 ? "swagger" : "openapi", d.v2 ? "2.0" : "3.0.0");
    json_bare_member(w, "info", info);
    if (d.v2) {
        add_merged(&d, "paths", add_local_sections);
        add_merged(&d, "definitions", document_add_schemas);
        add_merged(&d, "parameters", document_define_parameters);
        json_bare_member(w, "securityDefinitions", BEARER_TOKEN);
        json_bare_member(w, "security", "[{\"BearerToken\":[]}]");
    } else {
        json_begin_member(w, "paths", '{');
        document_add_section(&d, section);
        json_end(w, '}');
        json_begin_member(w, "components", '{');
        if (d.type_count) {
            json_begin_member(w, "schemas", '{');
            document_add_schemas(&d);
            json_end(w, '}');
        }
        json_bare_member(w, "securitySchemes", BEARER_TOKEN);
        json_end(w, '}');
    }
    json_end(w, '}');
    document_free(&d);
}
