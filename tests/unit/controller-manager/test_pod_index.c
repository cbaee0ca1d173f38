/* The index of labels finds exactly the pods that a selector matches. */
#include "controller-manager/framework/cached_fields.h"
#include "controller-manager/framework/objects.h"
#include "controller-manager/framework/pod_index.h"
#include "tests/unit/common/fake_api.h"
#include "tests/unit/suite.h"

enum { PODS = 150, SELECTORS = 300, KEYS = 4, VALUES = 3 };

static void add_random_pod(struct fake_api *api, unsigned *seed, int number)
{
    cleanup_buf struct buf text = {0};
    buf_printf(&text, "{\"metadata\":{\"name\":\"p%d\",\"namespace\":\"x\",\"labels\":{", number);
    for (int key = 0; key < KEYS; key++)
        if (rand_r(seed) % 4)
            buf_printf(&text, "\"k%d\":\"%d\",", key, rand_r(seed) % VALUES);
    buf_adds(&text, "\"empty\":\"\"}}}");
    fake_add(api, "v1/pods", text.data);
}

static struct label_selector *random_selector(unsigned *seed)
{
    static const char *const tests[] = {"",        "=0",        "=1",         "!=1",
                                        " in (2)", " in (0,2)", " notin (0)", ">0"};
    cleanup_buf struct buf text = {0};
    buf_adds(&text, rand_r(seed) % 2 ? "empty=" : "!absent");
    for (int key = 0; key < KEYS; key++)
        if (rand_r(seed) % 2)
            buf_printf(&text, ",k%d%s", key, tests[rand_r(seed) % ARRAY_LEN(tests)]);
    return label_selector_parse(text.data, NULL);
}

static size_t count_matches(const struct label_selector *selector,
                            const struct kube_object_list *pods)
{
    size_t count = 0;
    for (size_t i = 0; i < pods->count; i++)
        count += label_selector_matches(selector, meta_labels(pods->items[i]->json));
    return count;
}

START_TEST(the_index_agrees_with_a_search)
{
    unsigned seed = 1;
    struct fake_api *api = fake_api_new();
    for (int i = 0; i < PODS; i++)
        add_random_pod(api, &seed, i);
    struct informer_options options = {
        .client = fake_client(api), .api_version = "v1", .resource = "pods"};
    choose_cached_fields(&options);
    struct informer *pods = informer_new(&options);
    informer_add_index(pods, POD_LABELS_INDEX, index_pod_labels);
    informer_start(pods);
    ck_assert(informer_wait_synced(pods));
    cleanup_objects struct kube_object_list all = {0};
    informer_list(pods, &all);
    ck_assert_uint_eq(all.count, PODS);
    for (int i = 0; i < SELECTORS; i++) {
        struct label_selector *selector = random_selector(&seed);
        ck_assert_ptr_nonnull(selector);
        cleanup_objects struct kube_object_list found = {0};
        pods_selected(pods, "x", selector, &found);
        ck_assert_uint_eq(found.count, count_matches(selector, &all));
        ck_assert_uint_eq(found.count, count_matches(selector, &found));
        label_selector_free(selector);
    }
    informer_free(pods);
    kube_client_free(options.client);
    fake_api_free(api);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("pod_index");
    TCase *t = tcase_create("pod_index");
    tcase_set_timeout(t, 60);
    tcase_add_test(t, the_index_agrees_with_a_search);
    suite_add_tcase(s, t);
    return suite_run(s);
}
