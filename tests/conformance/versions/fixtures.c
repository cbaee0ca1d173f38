/* fixtures VERSION DIRECTORY: checks the fixtures in kubernetes/api's testdata/HEAD of a version.
 *
 * The JSON and the protobuf of each kind must decode without unknown fields and come back equal to
 * the JSON, also after they have been encoded as protobuf. The API versions that Skiff has no types
 * for are counted and named; a stable one among them is a failure. */
#include <glob.h>
#include <stdio.h>
#include "apiserver/apply/empty_fields.h"
#include "apiserver/schema/decode.h"
#include "apiserver/schema/protobuf.h"
#include "apiserver/schema/versioned.h"
#include "common/base/mem.h"
#include "common/base/strmap.h"
#include "common/base/text.h"
#include "common/json/json.h"
#include "common/program/features.h"

static int passed, failed;

static void print_difference(const cJSON *wanted, const cJSON *got)
{
    const cJSON *item = got ? got->child : NULL;
    EACH (member, got ? wanted : NULL) {
        const cJSON *other = member->string ? json_get(got, member->string) : item;
        item = item ? item->next : NULL;
        if (!json_equal(member, other)) {
            printf(".%s", member->string ? member->string : "*");
            print_difference(member, other);
            return;
        }
    }
    cleanup_free char *wanted_text = json_text(wanted), *got_text = json_text(got);
    printf(" wanted %.300s, got %.300s\n", wanted_text, got_text);
}

static bool remove_field(void *context, const struct schema_field *field, const cJSON *value,
                         const struct field_path *path)
{
    (void)context, (void)field, (void)value, (void)path;
    return false;
}

/* Takes `got`, which is NULL if it could not be read. */
static void expect_equal(const char *file, const char *way, const struct schema_type *type,
                         const cJSON *wanted, cJSON *got)
{
    cleanup_error struct error *err = NULL;
    bool decoded =
        got && schema_decode_object(type, got, FIELD_VALIDATION_STRICT, NULL, NULL, &err);
    if (decoded) {
        schema_visit_restricted(type, got, FIELD_OF_OTHER_VERSION, remove_field, NULL);
        empty_fields_add(type, got);
    }
    if (decoded && json_equal(wanted, got)) {
        passed++;
    } else {
        failed++;
        printf("  FAIL  %s, %s: %s", file, way, err ? error_message(err) : "");
        print_difference(wanted, got);
    }
    cJSON_Delete(got);
}

static void check_fixture(const char *file, struct strmap *unserved)
{
    cleanup_free char *binary_file =
        mem_printf("%.*spb", (int)(strlen(file) - strlen("json")), file);
    cleanup_buf struct buf text = {0}, binary = {0}, encoded = {0};
    cleanup_json cJSON *wanted =
        buf_read_file(&text, file, NULL) && buf_read_file(&binary, binary_file, NULL)
            ? json_parse(buf_str(&text), text.len, NULL)
            : NULL;
    const char *version = json_str_or(wanted, "apiVersion", "");
    const struct schema_type *type =
        schema_find_api_version(version, json_str_or(wanted, "kind", ""));
    if (!*version && json_get(wanted, "object"))
        return; /* a WatchEvent, which only servers send */
    if (!type && (strstr(version, "alpha") || strstr(version, "beta"))) {
        strmap_count(unserved, version, 1);
    } else if (!type) {
        failed++;
        printf("  FAIL  %s cannot be read, or its kind is unknown\n", file);
    } else {
        expect_equal(file, "from JSON", type, wanted, json_dup(wanted));
        expect_equal(file, "from protobuf", type, wanted,
                     protobuf_decode(binary.data, binary.len, NULL));
        expect_equal(file, "through our protobuf", type, wanted,
                     protobuf_encode(wanted, &encoded)
                         ? protobuf_decode(encoded.data, encoded.len, NULL)
                         : NULL);
    }
}

int main(int argc, char **argv)
{
    cleanup_error struct error *err = NULL;
    feature_flags.version = argv[1];
    if (argc != 3 || !features_configure(&err)) {
        fprintf(stderr, "%s\n", err ? error_message(err) : "usage: fixtures VERSION DIRECTORY");
        return 2;
    }
    cleanup_free char *pattern = mem_printf("%s/*.json", argv[2]);
    glob_t files;
    if (glob(pattern, 0, NULL, &files) != 0) {
        fprintf(stderr, "%s has no fixtures\n", argv[2]);
        return 2;
    }
    cleanup_strmap struct strmap unserved = {0};
    for (size_t i = 0; i < files.gl_pathc; i++)
        if (!strstr(files.gl_pathv[i], ".after_roundtrip."))
            check_fixture(files.gl_pathv[i], &unserved);
    globfree(&files);
    printf("Kinds that Skiff does not serve:");
    STRMAP_EACH (entry, &unserved)
        printf(" %s (%ld)", entry->key, (long)entry->number);
    printf("\n%d passed, %d failed\n", passed, failed);
    return failed > 0;
}
