/* Deletions that cannot take the usual way: objects that own each other, and resources without the
 * verb deletecollection. */
#include "tests/unit/controller-manager/scenario.h"
#include "tests/unit/suite.h"

#define SECRETS "v1/secrets"

static void set_owner(struct cluster *c, const char *key, const char *owner)
{
    cleanup_free char *uid = field_of(c, SECRETS, owner, "metadata.uid");
    change(c, SECRETS, key,
           "{'metadata':{'ownerReferences':[{'apiVersion':'v1','kind':'Secret','name':'%s',"
           "'uid':'%s','blockOwnerDeletion':true}]}}",
           name_of_key(owner), uid);
}

START_TEST(a_dependent_in_a_cycle_is_deleted_while_a_finalizer_holds_its_owner)
{
    struct cluster *c = cluster_new();
    add(c, SECRETS, "x/held", "{'kind':'Secret','metadata':{'finalizers':['example.com/hold']}}");
    add(c, SECRETS, "x/dependent", "{'kind':'Secret'}");
    set_owner(c, "x/dependent", "x/held");
    set_owner(c, "x/held", "x/dependent");
    request_deletion(c, SECRETS, "x/held", "Foreground");
    cluster_start(c, "garbage-collector-controller", NULL);
    fake_eventually(!is_alive(c, SECRETS, "x/dependent"));
    change(c, SECRETS, "x/held", "{'metadata':{'finalizers':[]}}");
    request_deletion(c, SECRETS, "x/held", "Background");
    fake_eventually(!exists(c, SECRETS, "x/held") && !exists(c, SECRETS, "x/dependent"));
    cluster_free(c);
}
END_TEST

static atomic_bool refuses_one;
static atomic_int refusals;

static void serve_without_deletecollection(struct httpd_request *r, void *api)
{
    const char *path = strcmp(httpd_method(r), "DELETE") == 0 ? httpd_path(r) : "";
    if (strcmp(path, "/api/v1/namespaces/x/secrets") == 0) {
        fake_status(r, 405, "MethodNotAllowed", "no such verb");
    } else if (refuses_one && strcmp(path, "/api/v1/namespaces/x/secrets/b") == 0) {
        refusals++;
        fake_status(r, 403, "Forbidden", "it must stay");
    } else {
        cluster_handle(r, api);
    }
}

START_TEST(a_namespace_is_emptied_one_object_at_a_time)
{
    struct cluster *c = cluster_new();
    struct httpd *front =
        httpd_start(&(struct httpd_options){.address = "127.0.0.1:0",
                                            .threads = 2,
                                            .max_body = 1 << 20,
                                            .handler = serve_without_deletecollection,
                                            .userdata = c->api},
                    NULL);
    ck_assert_ptr_nonnull(front);
    httpd_stop(c->api->httpd);
    kube_client_free(c->client);
    free(c->api->url);
    c->api->httpd = front;
    c->api->url = mem_printf("http://127.0.0.1:%d", httpd_port(front));
    c->client = fake_client(c->api);

    add(c, "v1/namespaces", "x", "{'kind':'Namespace','spec':{'finalizers':['kubernetes']}}");
    static const char *const keys[] = {"x/a", "x/b", "x/c", "y/a"};
    for (size_t i = 0; i < ARRAY_LEN(keys); i++)
        add(c, SECRETS, keys[i], "{'kind':'Secret'}");
    request_deletion(c, "v1/namespaces", "x", "Background");
    struct manager_options options;
    manager_default_options(&options);
    options.namespace_settle_ms = 0;
    refuses_one = true;
    cluster_start(c, "namespace-controller", &options);
    fake_eventually(refusals >= 2);
    ck_assert(!exists(c, SECRETS, "x/a") && !exists(c, SECRETS, "x/c"));
    ck_assert(exists(c, "v1/namespaces", "x"));
    refuses_one = false;
    fake_eventually(!exists(c, "v1/namespaces", "x"));
    ck_assert(!exists(c, SECRETS, "x/b") && is_alive(c, SECRETS, "y/a"));
    cluster_free(c);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("deletion fallbacks");
    TCase *t = tcase_create("all");
    tcase_set_timeout(t, 120);
    tcase_add_test(t, a_dependent_in_a_cycle_is_deleted_while_a_finalizer_holds_its_owner);
    tcase_add_test(t, a_namespace_is_emptied_one_object_at_a_time);
    suite_add_tcase(s, t);
    return suite_run(s);
}
