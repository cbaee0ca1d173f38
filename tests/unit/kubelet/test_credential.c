/* Which credentials are for which image; plug-ins that answer, fail and are remembered. */
#include <check.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include "common/base/mem.h"
#include "common/linux/remove_tree.h"
#include "kubelet/credential/pull_records.h"
#include "tests/unit/kubelet/fake_runtime.h"
#include "tests/unit/suite.h"

START_TEST(test_repository)
{
    static const char *const cases[][2] = {
        {"nginx", "docker.io/library/nginx"},
        {"nginx:1.2", "docker.io/library/nginx"},
        {"team/app@sha256:abc", "docker.io/team/app"},
        {"nginx:1.2@sha256:abc", "docker.io/library/nginx"},
        {"reg:5000/app:2@sha256:abc", "reg:5000/app"},
        {"localhost/app", "localhost/app"},
        {"reg.io/team/app:1", "reg.io/team/app"},
        {"reg:5000/app", "reg:5000/app"},
        {"reg:5000/app:2", "reg:5000/app"},
        {"docker.io/nginx:1", "docker.io/library/nginx"},
        {"index.docker.io/team/app", "docker.io/team/app"},
        {"", "docker.io/library/"},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        cleanup_arena struct arena a = {0};
        ck_assert_str_eq(credential_repository(&a, cases[i][0]), cases[i][1]);
    }
}
END_TEST

START_TEST(test_matches)
{
    static const struct {
        const char *pattern, *repository;
        bool matches;
    } cases[] = {
        {"reg.io", "reg.io/app", true},
        {"https://reg.io/v2/", "reg.io/app", true},
        {"reg.io/team", "reg.io/team/app", true},
        {"reg.io/team", "reg.io/other/app", false},
        {"*.io", "reg.io/app", true},
        {"*.io", "a.reg.io/app", false}, /* a glob stays within one part */
        {"*.*.io", "a.reg.io/app", true},
        {"reg.io:5000", "reg.io/app", false},
        {"reg.io", "reg.io:5000/app", false},
        {"r?g.io:5000", "reg.io:5000/app", true},
        {"https://index.docker.io/v1/", "docker.io/library/nginx", true},
        {"docker.io/team", "docker.io/other/app", false},
        {"https://reg.io/v2/team/", "reg.io/team/app", true},
        {"https://reg.io/v2/team", "reg.io/other/app", false},
        {"https://Reg.io:443", "reg.io/app", true},
        {"", "reg.io/app", false},
        {"reg.io.evil.com", "reg.io/app", false},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++)
        ck_assert_msg(credential_matches(cases[i].pattern, cases[i].repository) == cases[i].matches,
                      "%s %s", cases[i].pattern, cases[i].repository);
}
END_TEST

START_TEST(test_docker_config)
{
    static const char text[] = "{\"auths\":{\"reg.io\":{\"username\":\"wide\",\"password\":\"1\"},"
                               "\"reg.io/team\":{\"auth\":\"bmFycm93OnA6cQ==\"},"
                               "\"other.io\":{\"username\":\"x\",\"password\":\"y\"},\"*.io\":7}}";
    cleanup_arena struct arena a = {0};
    struct credentials c = {0};
    ck_assert(!credentials_from_docker_config(&c, &a, text, strlen(text), "reg.io/team/app", NULL)); /* the 7 */
    ck_assert_uint_eq(c.count, 2);
    ck_assert_str_eq(c.items[0]->username, "narrow"); /* the longer key first */
    ck_assert_str_eq(c.items[0]->password, "p:q");
    ck_assert_str_eq(c.items[1]->username, "wide");
    static const char *const bad[] = {"", "[]", "{\"auths\":5}",
                                      "{\"auths\":{\"reg.io\":{\"auth\":\"!!\"}}}", "{"};
    for (size_t i = 0; i < ARRAY_LEN(bad); i++) {
        struct credentials none = {0};
        ck_assert(!credentials_from_docker_config(&none, &a, bad[i], strlen(bad[i]), "reg.io/app", NULL));
        ck_assert_uint_eq(none.count, 0);
    }
}
END_TEST

#define ENTRY(fields) "{\"auths\":{\"reg.io\":{" fields "}}}"
/* A file, and USER|PASSWORD|TOKEN of its first credential or a part of its error. */
static const char *const saved_configs[][2] = {
    {ENTRY("\"auth\":\"dXNlcj\\r\\npwdw==\\n\""), "user|pw|"},
    {ENTRY("\"auth\":\"dXNlcjpwdw\""), "user|pw|"},
    {ENTRY("\"auth\":\"dXNlcjpwdwo=\""), "user|pw|"},
    {"{\"Auths\":{\"reg.io\":{\"Username\":\"user\",\"PASSWORD\":\"pw\"}}}", "user|pw|"},
    {"\xef\xbb\xbf" ENTRY("\"Auth\":\"dXNlcjpwdw==\""), "user|pw|"},
    {"{\"https://reg.io/v1/\":{\"auth\":\"dXNlcjpwdw==\"}}", "user|pw|"},
    {ENTRY("\"auth\":\"dXNlcjo=\",\"identitytoken\":\"t\""), "||t"},
    {ENTRY("\"username\":\"\",\"password\":\"\",\"identityToken\":\"t\""), "||t"},
    {ENTRY("\"username\":\"user\""), "user||"},
    {ENTRY("\"auth\":\"dXNlcg==\""), "its entry for reg.io has an \"auth\" that is not USER:PASSWORD"},
    {ENTRY("\"user\":\"user\",\"password\":\"pw\""), "has no \"auth\""},
    {"{\"auths\":{\"reg.io\":{}},\"credsStore\":\"desktop\"}", "credential helper"},
    {"\xff\xfe{", "not JSON in UTF-8"},
};

START_TEST(test_configs_as_people_save_them)
{
    cleanup_arena struct arena a = {0};
    cleanup_error struct error *err = NULL;
    struct credentials c = {0};
    const char *text = saved_configs[_i][0], *wanted = saved_configs[_i][1];
    if (credentials_from_docker_config(&c, &a, text, strlen(text), "reg.io/app", &err)) {
        ck_assert_uint_eq(c.count, 1);
        ck_assert_str_eq(arena_printf(&a, "%s|%s|%s", c.items[0]->username, c.items[0]->password, c.items[0]->identity_token), wanted);
    } else {
        ck_assert_msg(strstr(err->message, wanted), "%s", err->message);
    }
}
END_TEST

static char dir[64];

static struct credential_providers *with_program(const char *script)
{
    cleanup_free char *path = mem_printf("%s/keys", dir);
    ck_assert(buf_write_file_atomic(path, script, strlen(script), 0755, NULL));
    static const char config[] =
        "apiVersion: kubelet.config.k8s.io/v1\nkind: CredentialProviderConfig\nproviders:\n"
        "- name: keys\n  matchImages: [reg.io]\n  defaultCacheDuration: 1m\n"
        "  apiVersion: credentialprovider.kubelet.k8s.io/v1\n";
    struct error *err = NULL;
    struct credential_providers *p = credential_providers_parse(config, strlen(config), dir, &err);
    ck_assert_msg(p != NULL, "%s", error_message(err));
    return p;
}

static size_t ask(struct credential_providers *p, const char *image)
{
    cleanup_arena struct arena a = {0};
    struct credentials c = {0};
    cleanup_buf struct buf notes = {0};
    credentials_from_providers(&c, &a, p, image, NULL, &notes);
    ck_assert(!c.count && strstr(image, "reg.io") ? strstr(buf_str(&notes), "provider keys failed") != NULL : !notes.len);
    if (c.count)
        ck_assert_str_eq(c.items[0]->username, "u");
    return c.count;
}

#define ANSWER(type)                                                                               \
    "#!/bin/sh\ncat >/dev/null\necho x >>\"$(dirname $0)/diary\"\necho "                           \
    "'{\"kind\":\"CredentialProviderResponse\","                                                   \
    "\"apiVersion\":\"credentialprovider.kubelet.k8s.io/v1\",\"cacheKeyType\":\"" type             \
    "\",\"auth\":{\"reg.io\":{\"username\":\"u\",\"password\":\"p\"}}}'\n"

static long diary(void)
{
    cleanup_free char *path = mem_printf("%s/diary", dir);
    struct stat st;
    return stat(path, &st) == 0 ? (long)st.st_size / 2 : 0;
}

START_TEST(test_provider)
{
    strcpy(dir, "/tmp/test-credential-XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(dir));
    struct credential_providers *p = with_program(ANSWER("Image"));
    ck_assert_uint_eq(ask(p, "other.io/app"), 0);
    ck_assert_int_eq(diary(), 0);
    ck_assert_uint_eq(ask(p, "reg.io/app:1"), 1);
    ck_assert_uint_eq(ask(p, "reg.io/app:1"), 1); /* remembered */
    ck_assert_int_eq(diary(), 1);
    ck_assert_uint_eq(ask(p, "reg.io/app:2"), 1);
    ck_assert_int_eq(diary(), 2);
    credential_providers_free(p);
    p = with_program(ANSWER("Registry"));
    ck_assert_uint_eq(ask(p, "reg.io/app:1"), 1);
    ck_assert_uint_eq(ask(p, "reg.io/more:1"), 1);
    ck_assert_int_eq(diary(), 3);
    credential_providers_free(p);
    static const char *const broken[] = {"#!/bin/sh\nexit 1\n", "#!/bin/sh\necho nonsense\n",
                                         "#!/bin/sh\necho '{}'\n", "#!/nowhere\n",
                                         "#!/bin/sh\nexec >&-\nexit 0\n"};
    for (size_t i = 0; i < ARRAY_LEN(broken); i++) {
        p = with_program(broken[i]);
        ck_assert_uint_eq(ask(p, "reg.io/app"), 0);
        credential_providers_free(p);
    }
    cleanup_free char *clean = mem_printf("rm -rf %s", dir);
    ck_assert_int_eq(system(clean), 0);
}
END_TEST

START_TEST(test_provider_config)
{
#define HEAD "apiVersion: kubelet.config.k8s.io/v1\nkind: CredentialProviderConfig\n"
    static const char *const bad[] = {
        "",
        "kind: Pod",
        HEAD,
        HEAD "providers: []",
        HEAD "providers: [{name: ../x, matchImages: [a], apiVersion: "
             "credentialprovider.kubelet.k8s.io/v1, "
             "defaultCacheDuration: 1m}]",
        HEAD "providers: [{name: x, apiVersion: credentialprovider.kubelet.k8s.io/v1, "
             "defaultCacheDuration: 1m}]",
        HEAD "providers: [{name: x, matchImages: [a], apiVersion: v1, defaultCacheDuration: 1m}]",
        HEAD "providers: [{name: x, matchImages: [a], apiVersion: "
             "credentialprovider.kubelet.k8s.io/v1}]",
    };
    for (size_t i = 0; i < ARRAY_LEN(bad); i++) {
        cleanup_error struct error *err = NULL;
        ck_assert_msg(!credential_providers_parse(bad[i], strlen(bad[i]), "/", &err), "%zu", i);
        ck_assert_ptr_nonnull(err);
    }
}
END_TEST

static void write_provider(const char *file, const char *name)
{
    cleanup_free char *text = mem_printf(HEAD "providers: [{name: %s, matchImages: [reg.io], defaultCacheDuration: 1m, "
                                              "apiVersion: credentialprovider.kubelet.k8s.io/v1}]", name);
    ck_assert(buf_write_file_atomic(file, text, strlen(text), 0644, NULL));
}

START_TEST(test_directory_of_providers)
{
    strcpy(dir, "/tmp/test-credential-XXXXXX");
    ck_assert(mkdtemp(dir) && chdir(dir) == 0);
    credential_providers_free(with_program(ANSWER("Image")));
    cleanup_error struct error *empty = NULL, *twice = NULL;
    ck_assert(!credential_providers_load(dir, dir, &empty) && strstr(empty->message, "has no file named"));
    ck_assert(symlink("keys", "more") == 0 && mkdir("old.yaml", 0755) == 0);
    write_provider("a.yaml", "keys");
    write_provider("b.yml", "more");
    write_provider("a.yaml.bak", "keys");
    struct credential_providers *p = credential_providers_load(dir, dir, NULL);
    ck_assert_uint_eq(ask(p, "reg.io/app"), 2);
    credential_providers_free(p);
    write_provider("c.json", "keys");
    ck_assert(!credential_providers_load(dir, dir, &twice) && strstr(twice->message, "c.json: providers.name: Duplicate"));
    ck_assert(remove_tree(dir, NULL));
}
END_TEST

START_TEST(test_interrupted_pull)
{
    static struct pull_records *volatile before, *volatile after; /* they last as long as a kubelet */
    static const struct pull_policy policy;
    const struct pull_secret owner = {"owner", NULL}, other = {"other", NULL};
    char dir[] = "/tmp/pull-records-XXXXXX";
    ck_assert_ptr_nonnull(mkdtemp(dir));
    before = pull_records_load(dir, &policy, NULL);
    ck_assert(pull_records_allow(before, "a.io/app:1", "id", NULL));
    ck_assert(pull_records_begin(before, "a.io/app:1", NULL));
    ck_assert(!pull_records_allow(before, "a.io/app@sha256:00", "id", NULL));

    after = pull_records_load(dir, &policy, NULL);
    ck_assert(pull_records_begin(after, "a.io/app:1", NULL));
    pull_records_end(after, "a.io/app:1"); /* a failed pull changes nothing */
    ck_assert(!pull_records_allow(after, "a.io/app:1", "id", &owner));
    pull_records_add(after, "a.io/app:1", "id", &owner);
    ck_assert(pull_records_allow(after, "a.io/app:1", "id", &owner));
    ck_assert(!pull_records_allow(after, "a.io/app:1", "id", &other));
    pull_records_remove(after, "id");
    ck_assert(pull_records_allow(after, "a.io/app:1", "id", NULL));
    pull_records_set_interrupted(after, "a.io/app:1", true);
    ck_assert(!pull_records_allow(after, "a.io/app:1", "id", NULL));
    pull_records_set_interrupted(after, "a.io/app:1", false);
    ck_assert(pull_records_allow(after, "a.io/app:1", "id", NULL));
    ck_assert(remove_tree(dir, NULL));
}
END_TEST

/* A runtime that has one image. */
static bool list_app(void *userdata, const char *method, const ProtobufCMessage *request, const ProtobufCMessageDescriptor *type,
                     int64_t timeout_ms, ProtobufCMessage **answer, struct error **err)
{
    (void)userdata, (void)method, (void)request, (void)timeout_ms, (void)err;
    Runtime__V1__ListImagesResponse list = RUNTIME__V1__LIST_IMAGES_RESPONSE__INIT;
    Runtime__V1__Image image = RUNTIME__V1__IMAGE__INIT;
    image.id = "id";
    image.repo_digests = (char *[]){"a.io/app@sha256:00", "docker.io/library/app@sha256:00"};
    list.images = (Runtime__V1__Image *[]){&image};
    list.n_images = 1;
    image.n_repo_digests = 2;
    *answer = fake_answer(&list, type);
    return true;
}

/* With records of this release, and with those that an earlier one wrote. */
START_TEST(test_every_name_of_a_private_image_needs_its_secret)
{
    static const char *const names[] = {"a.io/app:1@sha256:00", "a.io/app:2@sha256:00", "a.io/app@sha256:00", "a.io/app:1"};
    static const char earlier[] = "{\"images\":{\"id\":{\"a.io/app:1\":[\"owner\"]}}}";
    static struct pull_records *volatile records;
    static const struct pull_policy policy;
    const struct pull_secret owner = {"owner", NULL}, other = {"other", NULL};
    char dir[] = "/tmp/pull-records-XXXXXX";
    ck_assert_ptr_nonnull(mkdtemp(dir));
    cleanup_free char *file = mem_printf("%s/pulled-images.json", dir);
    ck_assert(!_i || buf_write_file_atomic(file, earlier, strlen(earlier), 0600, NULL));
    records = pull_records_load(dir, &policy, &(struct cri){.call = list_app});
    if (!_i)
        pull_records_add(records, names[0], "id", &owner);
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        ck_assert_msg(!pull_records_allow(records, names[i], "id", &other), "another secret gets %s", names[i]);
        ck_assert_msg(!pull_records_allow(records, names[i], "id", NULL), "every pod gets %s", names[i]);
    }
    for (size_t i = 0; i < ARRAY_LEN(names); i++)
        ck_assert_msg(pull_records_allow(records, names[i], "id", &owner), "its owner does not get %s", names[i]);
    ck_assert(remove_tree(dir, NULL));
}
END_TEST

/* The last is a file that was cut short. */
static const char *const hub_records[] = {"{\"images\":{\"id\":{\"docker.io/app\":[\"owner\"]}}}",
                                          "{\"images\":{\"id\":{\"index.docker.io/library/app:1\":[\"owner\"]}}}", "{\"images\":{\"id"};

START_TEST(test_no_spelling_opens_an_image_of_docker_hub)
{
    static const char *const names[] = {"app:1", "library/app:1", "docker.io/app:1", "index.docker.io/app@sha256:00", "sha256:00"};
    static struct pull_records *volatile records;
    static const struct pull_policy policy;
    strcpy(dir, "/tmp/pull-records-XXXXXX");
    ck_assert(mkdtemp(dir) && chdir(dir) == 0);
    ck_assert(buf_write_file_atomic("pulled-images.json", hub_records[_i], strlen(hub_records[_i]), 0600, NULL));
    records = pull_records_load(dir, &policy, &(struct cri){.call = list_app});
    for (size_t i = 0; i < ARRAY_LEN(names); i++)
        ck_assert_msg(!pull_records_allow(records, names[i], "id", NULL), "every pod gets %s", names[i]);
    ck_assert(pull_records_allow(records, "app:1", "id", &(struct pull_secret){"owner", NULL}) == (_i < 2));
    ck_assert(remove_tree(dir, NULL));
}
END_TEST

int main(void)
{
    signal(SIGPIPE, SIG_IGN); /* as every component does */
    Suite *s = suite_create("credential");
    TCase *t = tcase_create("all");
    tcase_add_test(t, test_repository);
    tcase_add_test(t, test_matches);
    tcase_add_test(t, test_docker_config);
    tcase_add_loop_test(t, test_configs_as_people_save_them, 0, ARRAY_LEN(saved_configs));
    tcase_add_test(t, test_provider);
    tcase_add_test(t, test_directory_of_providers);
    tcase_add_test(t, test_provider_config);
    tcase_add_test(t, test_interrupted_pull);
    tcase_add_loop_test(t, test_every_name_of_a_private_image_needs_its_secret, 0, 2);
    tcase_add_loop_test(t, test_no_spelling_opens_an_image_of_docker_hub, 0, ARRAY_LEN(hub_records));
    suite_add_tcase(s, t);
    return suite_run(s);
}
