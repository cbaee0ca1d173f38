/* No part of a path or a selector can change what a request addresses. */
#include "common/api/selector.h"
#include "common/client/kube_client_list.h"
#include "tests/unit/common/fake_api.h"
#include "tests/unit/suite.h"

enum { API_VERSION, RESOURCE, NAMESPACE, NAME, SUBRESOURCE, PARTS };

static char *path_with(int part, const char *text)
{
    const char *parts[PARTS] = {"apps/v1", "deployments", "team", "web", "scale"};
    parts[part] = text;
    return kube_path_new(parts[API_VERSION], parts[RESOURCE], parts[NAMESPACE], parts[NAME],
                         parts[SUBRESOURCE]);
}

static void assert_refused(char *path_taken)
{
    cleanup_free char *path = path_taken;
    cleanup_error struct error *err = NULL;
    ck_assert_msg(!kube_path_check(path, &err), "%s", path);
    ck_assert_int_eq(err->code, 400);
}

START_TEST(a_segment_is_escaped_or_refused)
{
    static const char *const refused[] = {".", "..", "a/b/c", "../a", "/", "a/", "%", "a%2Fb"};
    for (size_t i = 0; i < ARRAY_LEN(refused); i++)
        assert_refused(path_with(_i, refused[i]));
    cleanup_free char *path = path_with(_i, "a?b#c d\r\n&\x7f");
    ck_assert(kube_path_check(path, NULL));
    ck_assert_msg(strstr(path, "/a%3Fb%23c%20d%0D%0A%26%7F"), "%s", path);
}
END_TEST

START_TEST(an_empty_part_does_not_shorten_the_path)
{
    assert_refused(path_with(API_VERSION, ""));
    assert_refused(path_with(API_VERSION, "/v1"));
    assert_refused(path_with(RESOURCE, ""));
    assert_refused(path_with(RESOURCE, NULL));
    assert_refused(path_with(NAME, NULL));
    assert_refused(kube_path_new("v1", "secrets", "team", "", NULL));
}
END_TEST

START_TEST(a_refused_path_stays_refused_and_is_not_sent)
{
    struct fake_api *api = fake_api_new();
    struct kube_client *client = fake_client(api);
    api->fail_requests = 1; /* counts down if a request arrives */
    api->fail_code = 404;
    cleanup_buf struct buf path = {0};
    kube_path(&path, "v1", "secrets", "team", "", NULL);
    kube_path_add(&path, "status");
    kube_query(&path, "watch", "true");
    struct error *errors[4] = {0};
    ck_assert(!kube_get(client, path.data, &errors[0]));
    ck_assert(!kube_delete(client, path.data, NULL, -1, NULL, &errors[1]));
    ck_assert(!kube_stream(client, path.data, NULL, NULL, NULL, 0, &errors[2]));
    ck_assert(!kube_list_items(client, path.data, &(struct json_list_handlers){0}, &errors[3]));
    for (size_t i = 0; i < ARRAY_LEN(errors); i++) {
        ck_assert_int_eq(errors[i]->code, 400);
        ck_assert_str_eq(errors[i]->message, "invalid resource name \"\": [may not be empty]");
        error_free(errors[i]);
    }
    ck_assert_int_eq(api->fail_requests, 1);
    kube_client_free(client);
    fake_api_free(api);
}
END_TEST

static const char *const values[] = {"", "a,b=c", "=a", "!=a", "a!", "a\\", "\\,", ",", "a&b#c"};

START_TEST(a_value_adds_no_term_to_a_field_selector)
{
    cleanup_buf struct buf text = {0};
    kube_selector_add(&text, "a", "=", values[_i]);
    kube_selector_add(&text, "b", "!=", values[_i]);
    struct field_selector selector;
    ck_assert_msg(field_selector_parse(text.data, &selector, NULL), "%s", text.data);
    ck_assert_int_eq(selector.count, 2);
    ck_assert(selector.terms[0].equals && !selector.terms[1].equals);
    ck_assert_str_eq(selector.terms[0].value, values[_i]);
    ck_assert_str_eq(selector.terms[1].value, values[_i]);
    field_selector_clear(&selector);
}
END_TEST

START_TEST(a_value_adds_no_parameter_to_a_query)
{
    cleanup_buf struct buf path = {0};
    kube_path(&path, "v1", "pods", NULL, NULL, NULL);
    kube_query(&path, "absent", NULL);
    kube_query(&path, "continue", "a&watch=1");
    kube_query_field(&path, "spec.nodeName", "n,#");
    ck_assert_str_eq(
        path.data, "/api/v1/pods?continue=a%26watch%3D1&fieldSelector=spec.nodeName%3Dn%5C%2C%23");
    cleanup_free char *object = kube_path_new("v1", "pods", "team", "a,b", NULL);
    cleanup_free char *list = kube_path_as_list(object);
    ck_assert_str_eq(list, "/api/v1/namespaces/team/pods?fieldSelector=metadata.name%3Da%5C%2Cb");
}
END_TEST

int main(void)
{
    Suite *s = suite_create("kube path");
    TCase *t = tcase_create("kube path");
    tcase_set_timeout(t, 60);
    tcase_add_loop_test(t, a_segment_is_escaped_or_refused, 0, PARTS);
    tcase_add_test(t, an_empty_part_does_not_shorten_the_path);
    tcase_add_test(t, a_refused_path_stays_refused_and_is_not_sent);
    tcase_add_loop_test(t, a_value_adds_no_term_to_a_field_selector, 0, ARRAY_LEN(values));
    tcase_add_test(t, a_value_adds_no_parameter_to_a_query);
    suite_add_tcase(s, t);
    return suite_run(s);
}
