#include "apiserver/openapi/document.h"
#include <stdlib.h>
#include <string.h>
#include "apiserver/openapi/served_versions.h"
#include "common/program/component.h"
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

void openapi_document(struct buf *out, bool v2, const char *group, const char *version)
{
    struct document d = {.w = {.out = out}, .all = resource_all(), .v2 = v2};
    struct json_writer *w = &d.w;
    json_begin(w, '{');
    json_member(w, v2 ? "swagger" : "openapi", v2 ? "2.0" : "3.0.0");
    json_key(w, "info");
    json_begin(w, '{');
    json_member(w, "title", "Kubernetes");
    json_member(w, "version", emulated_version());
    json_end(w, '}');
    json_key(w, "paths");
    json_begin(w, '{');
    if (group) {
        document_add_paths(&d, group, version);
    } else {
        size_t begin = out->len - 1;
        cleanup_served_versions struct served_versions all = served_versions();
        for (size_t i = 0; i < all.count; i++)
            if (!all.items[i].remote)
                document_add_paths(&d, all.items[i].group, all.items[i].version);
        add_remote_members(w, begin, "paths");
    }
    json_end(w, '}');
    json_key(w, v2 ? "definitions" : "components");
    json_begin(w, '{');
    if (!v2) {
        json_key(w, "schemas");
        json_begin(w, '{');
    }
    size_t begin = out->len - 1;
    document_add_schemas(&d);
    if (v2)
        add_remote_members(w, begin, "definitions");
    else
        json_end(w, '}');
    json_end(w, '}');
    json_end(w, '}');
    document_free(&d);
}
