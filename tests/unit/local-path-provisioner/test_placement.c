/* Where a claim's directory goes, and which requests are refused. */
#include "common/base/mem.h"
#include "common/json/yaml.h"
#include "addons/local-path-provisioner/placement.h"
#include "tests/unit/suite.h"

#define PATHS(node, list) "{\"nodePathMap\": [{\"node\": \"" node "\", \"paths\": [" list "]}]}"
#define DEFAULT           PATHS("DEFAULT_PATH_FOR_NON_LISTED_NODES", "\"/data/\"")
#define PATTERN(text)     "parameters: {pathPattern: '" text "'}"
#define UNSAFE(text)      "parameters: {allowUnsafePathPattern: 'true', pathPattern: '" text "'}"

static const struct {
    const char *config, *class, *claim_spec;
    bool is_placed;
    const char *wanted; /* a part of the volume's JSON, or of the error */
} cases[] = {
    {DEFAULT, "", "", true, "\"hostPath\":{\"path\":\"/data/pvc-7_shop_notes\""},
    {DEFAULT, "", "", true, "\"values\":[\"host-one\"]"},
    {DEFAULT, "reclaimPolicy: Retain", "", true, "\"persistentVolumeReclaimPolicy\":\"Retain\""},
    {PATHS("one", "\"/a\", \"/b\""), "parameters: {nodePath: /b}", "", true, "\"/b/pvc-7_"},
    {"{\"sharedFileSystemPath\": \"/all\"}", "", "", true, "\"/all/pvc-7_"},
    {"{\"storageClassConfigs\": {\"fast\": " PATHS("one", "\"/ssd\"") "}}", "", "", true, "/ssd/"},
    {DEFAULT, PATTERN("{{.PVC.Namespace}}/{{ .PVC.Name }}/"), "", true, "\"/data/shop/notes\""},
    {DEFAULT, UNSAFE("{{ .PVC.Annotations.escape }}"), "", false, "must be a directory below"},
    {DEFAULT, UNSAFE("{{ .PVC.Annotations.deep }}"), "", true, "\"/data/other/notes\""},
    {DEFAULT, PATTERN("{{ .PVC.Annotations.deep }}"), "", false, "has a /"},
    {DEFAULT, PATTERN("all/{{ .PVC.Annotations.empty }}"), "", false, "is empty"},
    {DEFAULT, PATTERN("/"), "", false, "must be a directory below"},
    {DEFAULT, PATTERN("."), "", false, "must be a directory below"},
    {DEFAULT, PATTERN("{{ .PVC.Labels.none }}"), "", false, "the claim lacks"},
    {DEFAULT, PATTERN("{{ .PVName"), "", false, "the claim lacks"},
    {DEFAULT, "parameters: {nodePath: /etc}", "", false, "does not list"},
    {DEFAULT, "parameters: {userPattern: x}", "", false, "userPattern"},
    {DEFAULT, "", "volumeMode: Block", false, "block volume"},
    {PATHS("one", ""), "", "", false, "no path for the node: one"},
    {PATHS("one", "\"/\""), "", "", false, "other than /"},
    {PATHS("one", "\"data\""), "", "", false, "absolute path"},
    {PATHS("one", "5"), "", "", false, "absolute path"},
    {"{", "", "", false, "config.json"},
};

static cJSON *parse(const char *start, const char *middle, const char *end)
{
    cleanup_free char *text = mem_printf("%s%s%s", start, middle, end);
    cJSON *object = yaml_to_json(text, strlen(text), NULL);
    ck_assert_ptr_nonnull(object);
    return object;
}

START_TEST(a_claim_is_placed_or_refused)
{
    cleanup_json cJSON *class = parse("{metadata: {name: fast}, ", cases[_i].class, "}");
    cleanup_json cJSON *claim =
        parse("{metadata: {name: notes, namespace: shop, uid: '7', "
              "annotations: {escape: ../etc, deep: other/notes, empty: ''}}, spec: {",
              cases[_i].claim_spec, "}}");
    cleanup_json cJSON *node =
        parse("metadata: {name: one, labels: {kubernetes.io/hostname: host-one}}", "", "");
    cleanup_error struct error *err = NULL;
    const struct placement_request request = {cases[_i].config, claim, class, node};
    cleanup_json cJSON *volume = placement_describe_volume(&request, &err);
    cleanup_free char *got = volume ? json_text(volume) : mem_strdup(error_message(err));
    ck_assert_msg((volume != NULL) == cases[_i].is_placed && strstr(got, cases[_i].wanted), "%s",
                  got);
    ck_assert(!volume || placement_directory_of(volume));
}
END_TEST

static const char *const protected_paths[] = {"/",     "/var",  "/var/",  "/var/..", "/var/x/../..",
                                              "var/x", "//var", "/var/.", "/./var"};

START_TEST(a_volume_cannot_name_a_top_level_directory_for_removal)
{
    cleanup_json cJSON *volume = parse("spec: {hostPath: {path: '", protected_paths[_i], "'}}");
    ck_assert_ptr_null(placement_directory_of(volume));
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("placement");
    TCase *all = tcase_create("all");
    tcase_set_timeout(all, 60);
    tcase_add_loop_test(all, a_claim_is_placed_or_refused, 0, ARRAY_LEN(cases));
    tcase_add_loop_test(all, a_volume_cannot_name_a_top_level_directory_for_removal, 0,
                        ARRAY_LEN(protected_paths));
    suite_add_tcase(suite, all);
    return suite_run(suite);
}
