/* A pod that changes between the eviction's decision and its deletion does not escape its budget.
 */
#include "tests/unit/apiserver/objects.h"
#include "tests/unit/suite.h"

static const char *changed_pod;
static int changes_left;

static struct stored *get_and_change(struct storage *s, const struct resource *r, const char *ns,
                                     const char *name, struct error **err)
{
    struct stored *before = storage_get(s, r, ns, name, err);
    if (changes_left-- > 0)
        store("", "pods", ns, name, changed_pod);
    return before;
}

#define storage_get get_and_change
#include "apiserver/subresources/eviction.c"
#undef storage_get

#define POD(phase, ready)                                                                          \
    "{'spec':{'nodeName':'n1','terminationGracePeriodSeconds':30},'status':{'phase':'" phase       \
    "','conditions':[{'type':'Ready','status':'" ready "'}]}}"
#define PENDING POD("Pending", "False")
#define UNREADY POD("Running", "False")
#define READY   POD("Running", "True")

/* The budget is used up, so only a pod that is not ready may be evicted. */
static const struct {
    const char *before, *after;
    int changes, code;
} races[] = {
    {PENDING, NULL, 0, 201},  {PENDING, PENDING, 3, 201}, {PENDING, PENDING, ATTEMPTS, 409},
    {PENDING, READY, 1, 429}, {UNREADY, NULL, 0, 201},    {UNREADY, READY, 1, 429},
};

START_TEST(the_pod_is_evicted_only_in_the_state_that_was_checked)
{
    store("policy", "poddisruptionbudgets", "default", "all",
          "{'spec':{'selector':{}},'status':{'currentHealthy':1,'desiredHealthy':1}}");
    store("", "pods", "default", "web", races[_i].before);
    changed_pod = races[_i].after;
    changes_left = races[_i].changes;
    const struct resource *pods = resource_find("", "v1", "pods");
    struct api_request request = {.storage = storage};
    struct write w = {.req = &request,
                      .r = pods,
                      .stored = pods,
                      .ns = "default",
                      .name = "web",
                      .sub = "eviction"};
    struct delete_options options = {.orphan_dependents = -1};
    cleanup_error struct error *err = NULL;
    bool ok = evict_pod(&w, &options, &err);
    delete_options_clear(&options);
    ck_assert_msg((ok ? 201 : err->code) == races[_i].code, "%s", error_message(err));
    cleanup_stored struct stored *after = storage_get(storage, pods, "default", "web", NULL);
    cleanup_json cJSON *pod = json_parse(after->json, after->len, NULL);
    ck_assert_int_eq(meta_deleting(pod), ok);
    ck_assert_int_eq(condition_is(pod, "DisruptionTarget", "True"), ok);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("eviction races");
    TCase *t = tcase_with_storage("all");
    tcase_add_loop_test(t, the_pod_is_evicted_only_in_the_state_that_was_checked, 0,
                        ARRAY_LEN(races));
    suite_add_tcase(s, t);
    return suite_run(s);
}
