/* What a broker grants, and what a confined process can still do. */
#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include "common/base/mem.h"
#include "common/confine/confine.h"
#include "common/confine/grants.h"
#include "tests/unit/suite.h"

static char directory[] = "/tmp/skiff-confine-XXXXXX";
static const char *const files[] = {"authorization.yaml", "hook.conf", "own.key", "ca.key"};

static void put(const char *name, const char *text)
{
    ck_assert(buf_write_file_atomic(name, text, strlen(text), 0600, NULL));
}

static void create_files(void)
{
    ck_assert(mkdtemp(directory) && chdir(directory) == 0);
    for (size_t i = 0; i < ARRAY_LEN(files); i++)
        put(files[i], "text");
}

static void remove_files(void)
{
    for (size_t i = 0; i < ARRAY_LEN(files); i++)
        unlink(files[i]);
    rmdir(directory);
}

static bool allows(struct grants *grants, int operation, const char *path, const char *new_path)
{
    struct broker_request request = {.operation = operation};
    snprintf(request.path, sizeof request.path, "%s", path);
    snprintf(request.new_path, sizeof request.new_path, "%s", new_path);
    return grants_allow(grants, &request);
}

START_TEST(grants_what_flags_name)
{
    static const struct {
        const char *path;
        int operation;
        bool is_allowed;
    } cases[] = {
        {"/pki/a.pub", BROKER_OPEN, true},
        {"/pki/b.pub", BROKER_OPEN, true},
        {"/pki/client.key", BROKER_OPEN, true},
        {"/pki/peer.key", BROKER_OPEN, true},
        {"/pki/ca.key", BROKER_OPEN, false},
        {"/pki/a.pub/../ca.key", BROKER_OPEN, false},
        {"/pki/a.pub", BROKER_APPEND, false},
        {"/pki/a.pub", BROKER_UNLINK, false},
        {"/pki/a.pub", 99, false},
        {"", BROKER_OPEN, false},
        {"/cas", BROKER_OPEN, true},
        {"/more-cas/ca.crt", BROKER_OPEN, true},
        {"/cas/5ad8a5d6.0", BROKER_OPEN, true},
        {"/cas/ca.key", BROKER_OPEN, false},
        {"/cas/../ca.crt", BROKER_OPEN, false},
        {"/store.sock", BROKER_CONNECT, true},
        {"/store.sock", BROKER_LISTEN, false},
        {"/other.sock", BROKER_CONNECT, false},
        {"/log/audit.log", BROKER_APPEND, true},
        {"/log/audit.log", BROKER_UNLINK, false},
        {"/log/audit-2026-11-24T10-26-08.123.log.gz", BROKER_UNLINK, true},
        {"/log/audit-2026-11-24T10-26-08.123.log/../x", BROKER_APPEND, false},
        {"/log/audit-mine.log", BROKER_UNLINK, false},
    };
    struct grants grants;
    grants_init(&grants,
                (char *[]){"apiserver", "--service-account-key-file=/pki/a.pub,/pki/b.pub",
                           "--kubelet_client_key", "/pki/client.key", "--etcd-prefix=/pki/ca.key",
                           "--etcd-servers=https://a:1,unix:///store.sock",
                           "--audit-log-path=/log/audit.log", "--secure-port=6443", NULL},
                (char *[]){"ETCD_PEER_KEY_FILE=/pki/peer.key", "OTHER_FILE=/pki/ca.key",
                           "SSL_CERT_DIR=/cas:/more-cas", NULL});
    for (size_t i = 0; i < ARRAY_LEN(cases); i++)
        ck_assert_msg(allows(&grants, cases[i].operation, cases[i].path, "") == cases[i].is_allowed,
                      "case %zu", i);
    ck_assert(!allows(&grants, BROKER_RENAME, "ca.key", "/log/audit.log"));
    ck_assert(!grants.has_privileged_port);
    struct broker_request unterminated = {.operation = BROKER_OPEN};
    memset(unterminated.path, 'a', sizeof unterminated.path);
    ck_assert(!grants_allow(&grants, &unterminated));
    grants_clear(&grants);
}
END_TEST

START_TEST(follows_changed_configuration)
{
    struct grants grants;
    grants_init(&grants, (char *[]){"--authorization-config=./authorization.yaml", NULL},
                (char *[]){NULL});
    put("hook.conf", "users: [{name: ca.key, user: {client-key: own.key}}]");
    ck_assert(!allows(&grants, BROKER_OPEN, "./own.key", ""));
    put("authorization.yaml",
        "authorizers: [{webhook: {connectionInfo: {kubeConfigFile: ./hook.conf}}}]");
    ck_assert(allows(&grants, BROKER_OPEN, "./own.key", ""));
    ck_assert(!allows(&grants, BROKER_OPEN, "./ca.key", ""));
    put("authorization.yaml", "plugins: [{configuration: {staticManifestsDir: /policies}}]");
    ck_assert(allows(&grants, BROKER_OPEN, "/policies", ""));
    ck_assert(allows(&grants, BROKER_OPEN, "/policies/a.yaml", ""));
    ck_assert(!allows(&grants, BROKER_OPEN, "/policies/ca.key", ""));
    ck_assert(!allows(&grants, BROKER_OPEN, "/policies/../a.yaml", ""));
    ck_assert(!allows(&grants, BROKER_APPEND, "/policies/a.yaml", ""));
    grants_clear(&grants);
}
END_TEST

static bool is_filtered(int result)
{
    return result < 0 && errno == ENOSYS;
}

/* Returns the number of the first expectation that fails, or 0. */
static int run_confined(void)
{
    char name[] = "component";
    char *argv[] = {name, "--key-file=own.key", NULL};
    bool was_root = geteuid() == 0;
    setenv(CONFINE_VARIABLE, "65522", 1);
    if (!confine_component(argv, NULL) || geteuid() == 0)
        return 1;
    struct stat status;
    if (broker_open("own.key") < 0 || broker_stat("own.key", &status) != 0 || status.st_size != 4)
        return 2;
    if (was_root && (access("own.key", R_OK) == 0 || broker_open("ca.key") >= 0))
        return 3;
    return is_filtered(execv("/bin/false", argv)) && is_filtered(symlink("ca.key", "own.key")) &&
                   is_filtered(unshare(0)) && is_filtered(socket(AF_PACKET, SOCK_RAW, 0))
               ? 0
               : 4;
}

START_TEST(confines_a_process)
{
    pid_t child = fork();
    if (child == 0)
        _exit(run_confined());
    int status = -1;
    ck_assert_int_eq(waitpid(child, &status, 0), child);
    ck_assert_int_eq(status, 0);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("confine");
    TCase *all = tcase_create("confine");
    tcase_set_timeout(all, 120);
    tcase_add_checked_fixture(all, create_files, remove_files);
    tcase_add_test(all, grants_what_flags_name);
    tcase_add_test(all, follows_changed_configuration);
    tcase_add_test(all, confines_a_process);
    suite_add_tcase(suite, all);
    return suite_run(suite);
}
