/* Server-side apply on objects whose managedFields an earlier release has stored. */
#include <check.h>
#include <string.h>
#include "apiserver/apply/managed.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "tests/unit/suite.h"

static cJSON *parse(const char *text)
{
    cleanup_free char *json = mem_strdup(text);
    for (char *quote = json; (quote = strchr(quote, '\'')) != NULL;)
        *quote = '"';
    cJSON *parsed = json_parse(json, strlen(json), NULL);
    ck_assert_msg(parsed != NULL, "%s", text);
    return parsed;
}

static const struct schema_type *find_version(const void *kind, const char *api_version)
{
    return schema_find_api_version(api_version, kind);
}

#define ENTRY(manager, operation, version, fields)                                                 \
    "{'manager':'" manager "','operation':'" operation "','apiVersion':'" version                  \
    "','time':'2020-01-01T00:00:00Z','fieldsType':'FieldsV1','fieldsV1':{" fields "}}"
#define STORED(entries, rest) "{'metadata':{'managedFields':[" entries "]}," rest "}"

/* clang-format off */
static const struct {
    const char *api_version, *kind, *stored, *applied;
    const char *path, *value; /* of the result; path NULL: value is the conflict */
} cases[] = {
    /* The creator of a Secret was recorded as the owner of stringData. */
    {"v1", "Secret", STORED(ENTRY("helm", "Update", "v1", "'f:stringData':{'.':{},'f:k':{}}"), "'data':{'k':'YQ=='}"),
     "{'stringData':{'k':'b'}}", "stringData", "{'k':'b'}"},
    {"v1", "Secret", STORED(ENTRY("helm", "Update", "v1", "'f:stringData':{'.':{},'f:k':{}}"), "'data':{'k':'YQ=='}"),
     "{'data':{'k':'Yg=='}}", NULL, "conflict with \"helm\" using v1: .data.k"},
    /* An applier had an entry for each version. */
    {"autoscaling/v2", "HorizontalPodAutoscaler",
     STORED(ENTRY("m", "Apply", "autoscaling/v1", "'f:spec':{'f:maxReplicas':{},'f:minReplicas':{}}") ","
            ENTRY("m", "Apply", "autoscaling/v2", "'f:spec':{'f:maxReplicas':{},'f:behavior':{}}"),
            "'spec':{'minReplicas':2,'maxReplicas':3,'behavior':{}}"),
     "{'spec':{'maxReplicas':4}}", "spec", "{'maxReplicas':4}"},
    /* scaleTargetRef was atomic. */
    {"autoscaling/v2", "HorizontalPodAutoscaler",
     STORED(ENTRY("m", "Apply", "autoscaling/v2", "'f:spec':{'f:scaleTargetRef':{}}"), "'spec':{'scaleTargetRef':{'kind':'K','name':'a'}}"),
     "{'spec':{'scaleTargetRef':{'kind':'K','name':'b'}}}", "spec.scaleTargetRef", "{'kind':'K','name':'b'}"},
    /* A backend's port was not atomic. */
    {"networking.k8s.io/v1", "Ingress",
     STORED(ENTRY("other", "Apply", "networking.k8s.io/v1", "'f:spec':{'f:defaultBackend':{'f:service':{'f:port':{'f:number':{}}}}}"),
            "'spec':{'defaultBackend':{'service':{'port':{'number':80}}}}"),
     "{'spec':{'defaultBackend':{'service':{'port':{'number':81}}}}}", NULL, "conflict with \"other\": .spec.defaultBackend.service.port"},
    /* Clients owned what the server had added. */
    {"v1", "Pod", STORED(ENTRY("m", "Apply", "v1", "'f:spec':{'f:hostname':{},'f:priority':{},'f:tolerations':{}}"),
                         "'spec':{'hostname':'h','priority':0,'tolerations':[{}]}"),
     "{'spec':{'hostname':'h'}}", "spec", "{'hostname':'h','priority':0,'tolerations':[{}]}"},
    {"batch/v1", "Job",
     STORED(ENTRY("m", "Apply", "batch/v1", "'f:spec':{'f:selector':{},'f:suspend':{},'f:template':{'f:metadata':{'f:labels':{'f:job-name':{}}}}}"),
            "'spec':{'selector':{},'suspend':true,'template':{'metadata':{'labels':{'job-name':'j'}}}}"),
     "{'spec':{'parallelism':1}}", "spec", "{'parallelism':1,'selector':{},'template':{'metadata':{'labels':{'job-name':'j'}}}}"},
};
/* clang-format on */

START_TEST(test_stored)
{
    cleanup_json cJSON *stored = parse(cases[_i].stored), *applied = parse(cases[_i].applied);
    const struct field_manager who = {.name = "m",
                                      .api_version = cases[_i].api_version,
                                      .subresource = "",
                                      .versions = {cases[_i].kind, find_version, NULL, NULL}};
    cleanup_error struct error *err = NULL;
    cleanup_json cJSON *result = managed_apply(find_version(cases[_i].kind, who.api_version),
                                               stored, applied, &who, false, &err);
    if (!cases[_i].path) {
        cleanup_free char *wanted = mem_printf("Apply failed with 1 conflict: %s", cases[_i].value);
        ck_assert_ptr_null(result);
        ck_assert_str_eq(error_message(err), wanted);
        return;
    }
    ck_assert_msg(result != NULL, "%s", error_message(err));
    cleanup_json cJSON *wanted = parse(cases[_i].value);
    cleanup_free char *text = json_text(result);
    ck_assert_msg(json_equal(json_path(result, cases[_i].path), wanted), "%s", text);
    int own_entries = 0;
    EACH (entry, json_path(result, "metadata.managedFields"))
        own_entries += !strcmp(json_str(entry, "manager"), "m");
    ck_assert_int_eq(own_entries, 1);
}
END_TEST

/* A later apply of the same configuration gets a new time, which alone must not cause a write. */
START_TEST(test_new_time_is_no_change)
{
    cleanup_json cJSON *stored =
        parse(STORED(ENTRY("m", "Apply", "v1", "'f:data':{'f:a':{}}") "," ENTRY(
                         "z", "Apply", "v1", "'f:data':{'f:b':{}}"),
                     "'data':{'a':'1','b':'2'}"));
    cleanup_json cJSON *same = parse("{'data':{'a':'1'}}"),
                       *more = parse("{'data':{'a':'1','b':'2'}}");
    const struct field_manager who = {.name = "m", .api_version = "v1", .subresource = ""};
    const struct schema_type *type = schema_find("", "v1", "ConfigMap");
    cleanup_json cJSON *again = managed_apply(type, stored, same, &who, false, NULL),
                       *shared = managed_apply(type, stored, more, &who, false, NULL);
    ck_assert(!json_equal(again, stored));
    ck_assert(managed_equal_but_for_times(again, stored));
    ck_assert(!managed_equal_but_for_times(shared, stored));
}
END_TEST

int main(void)
{
    Suite *s = suite_create("apply_upgrade");
    TCase *t = tcase_create("upgrade");
    tcase_add_loop_test(t, test_stored, 0, ARRAY_LEN(cases));
    tcase_add_test(t, test_new_time_is_no_change);
    suite_add_tcase(s, t);
    return suite_run(s);
}
