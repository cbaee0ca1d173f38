/* The programs beside the apiserver are its children, and are killed when it exits. They read their
 * kubeconfig, with a token that only this process knows, from standard input. Each gets the
 * apiserver's Kubernetes version and feature gates. */
#include "apiserver/server/envtest.h"
#include <errno.h>
#include <libgen.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/random.h>
#include "apiserver/auth/token_file.h"
#include "common/base/address.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/linux/bound_child.h"
#include "common/program/features.h"
#include "common/testing/api_choice.h"
#include "common/testing/companions.h"
#include "common/testing/saved_plane.h"
#include "common/testing/variables.h"

#define SHARED_FLAGS                                                                               \
    "--kubeconfig=/proc/self/fd/0", "--emulated-version", emulated_version(), "--feature-gates",   \
        (feature_flags.gates ? feature_flags.gates : "")
/* Without the protection controllers, a claim's finalizer would keep its namespace forever. */
#define GC_CONTROLLERS                                                                             \
    "garbagecollector,namespace,pvc-protection,pv-protection,volumeattributesclass-protection-controller"

static char token[37]; /* empty if no program is to run */
static char *controllers_flag, *nodes_flag;
static pid_t programs[3];
static size_t program_count;

static void append_item(char **list, const char *item)
{
    cleanup_free char *before = *list;
    *list = before && *before ? mem_printf("%s,%s", before, item) : mem_strdup(item);
}

/* The snapshot's tokens and its Services' addresses stay valid. */
static bool adopt_snapshot(struct api_config *config, const cJSON *snapshot, struct error **err)
{
    int key = memfd_create("signing-key", MFD_CLOEXEC); /* stays open */
    if (key < 0 || dprintf(key, "%s", json_str(snapshot, "signingKey")) < 0) {
        error_set_errno(err, errno, "load the snapshot's key");
        return false;
    }
    cleanup_free char *path = mem_printf("/proc/self/fd/%d", key);
    append_item(&config->service_account_key_file, path);
    append_item(&config->service_account_issuer, TEST_TOKEN_ISSUER);
    append_item(&config->api_audiences,
                config->api_audiences ? TEST_TOKEN_ISSUER : config->service_account_issuer);
    free(config->service_cluster_ip_range);
    config->service_cluster_ip_range = mem_strdup(TEST_SERVICE_RANGE);
    if (json_bool(snapshot, "skipWebhooks", false))
        setenv(VARIABLE_SKIP_WEBHOOKS, "true", 0);
    return true;
}

static bool create_token(struct error **err)
{
    unsigned char random[16];
    if (getrandom(random, sizeof random, 0) != sizeof random) {
        error_set_errno(err, errno, "generate a token");
        return false;
    }
    uuid_text(random, token);
    cleanup_free char *line =
        mem_printf("%s,system:kube-controller-manager,,system:masters", token);
    return token_file_add(line);
}

bool envtest_choose_api(char **runtime_config, struct error **err)
{
    feature_flags.keeps_patch = test_plane() != TEST_PLANE_NONE;
    if (test_plane() != TEST_PLANE_ENVTEST)
        return true;
    const char *path = test_variable(VARIABLE_SNAPSHOT);
    /* envtest_configure() reports one that cannot be read. */
    cleanup_json cJSON *snapshot = path ? saved_plane_read(path, NULL) : NULL;
    struct api_choice choice = {feature_flags.version, feature_flags.gates, *runtime_config};
    bool ok = api_choice_complete(&choice, snapshot, err);
    feature_flags.version = choice.version;
    feature_flags.gates = choice.gates;
    *runtime_config = choice.apis;
    return ok;
}

bool envtest_configure(struct api_config *config, struct error **err)
{
    bool collects_garbage;
    if (!test_switch_parse(VARIABLE_GC, getenv(VARIABLE_GC), &collects_garbage, err))
        return false;
    const char *path = test_plane() == TEST_PLANE_ENVTEST ? test_variable(VARIABLE_SNAPSHOT) : NULL;
    cleanup_json cJSON *snapshot = path ? saved_plane_read(path, err) : NULL;
    if (path && !(snapshot && adopt_snapshot(config, snapshot, err)))
        return false;
    cleanup_free char *controllers = collects_garbage ? mem_strdup(GC_CONTROLLERS) : NULL;
    if (json_int(snapshot, "nodes", 0)) {
        nodes_flag = mem_printf("--nodes=%lld", (long long)json_int(snapshot, "nodes", 0));
        append_item(&controllers, "serviceaccount,nodelifecycle");
        append_item(&controllers, json_str_or(snapshot, "controllers", "*"));
    }
    if (controllers)
        controllers_flag = mem_printf("--controllers=%s", controllers);
    return !controllers || create_token(err);
}

/* envtest does not give us the CA of our certificate. Nobody else can be listening, though: the
 * port is ours for as long as the token is valid. */
static bool write_kubeconfig(int fd, const char *bind_address, int64_t port)
{
    const char *host = same_text(bind_address, "0.0.0.0") ? "127.0.0.1"
                       : same_text(bind_address, "::")    ? "::1"
                                                          : bind_address;
    cleanup_free char *authority = address_join(host, (int)port);
    return dprintf(fd,
                   "clusters: [{name: own, cluster: {server: 'https://%s', "
                   "insecure-skip-tls-verify: true}}]\n"
                   "users: [{name: own, user: {token: '%s'}}]\n"
                   "contexts: [{name: own, context: {cluster: own, user: own}}]\n"
                   "current-context: own\n",
                   authority, token) > 0;
}

static bool start_program(const char *directory, int kubeconfig, const char **argv,
                          struct error **err)
{
    cleanup_free char *path = mem_printf("%s/%s", directory, argv[0]);
    argv[0] = path;
    const struct bound_child child = {.argv = argv, .in = &kubeconfig, .death_signal = SIGKILL};
    programs[program_count] = bound_child_start(&child, err);
    return programs[program_count++] > 0;
}

bool envtest_start(const char *bind_address, int64_t port, struct error **err)
{
    if (!*token)
        return true;
    cleanup_free char *self = realpath("/proc/self/exe", NULL);
    cleanup_close int kubeconfig = self ? memfd_create("kubeconfig", MFD_CLOEXEC) : -1;
    if (kubeconfig < 0 || !write_kubeconfig(kubeconfig, bind_address, port)) {
        error_set_errno(err, errno, "prepare the controllers for envtest");
        return false;
    }
    const char *directory = dirname(self);
    const char *controllers[] = {"controller-manager",
                                 SHARED_FLAGS,
                                 TEST_CONTROLLER_FLAGS,
                                 controllers_flag,
                                 "--allocate-node-cidrs=false",
                                 TEST_LOAD_BALANCER_FLAG,
                                 NULL};
    const char *scheduler[] = {"scheduler", SHARED_FLAGS, TEST_CONTROLLER_FLAGS, NULL};
    const char *nodes[] = {"hollow-nodes", SHARED_FLAGS, TEST_NODE_FLAGS, nodes_flag, NULL};
    return start_program(directory, kubeconfig, controllers, err) &&
           (!nodes_flag || (start_program(directory, kubeconfig, scheduler, err) &&
                            start_program(directory, kubeconfig, nodes, err)));
}

void envtest_stop(void)
{
    while (program_count)
        bound_child_kill(&programs[--program_count]);
}
