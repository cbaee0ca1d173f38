/* containerd-shim: what stands between containerd and the containers of one pod.
 *   containerd-shim -namespace NS -address SOCKET -publish-binary PROGRAM -id ID start
 *     (in a bundle) starts the pod's shim unless it runs, and prints its address (see bootstrap.h)
 *   ... -bundle DIR delete      removes what a killed shim has left of a container
 *   -info                       tells containerd 2 what the runtime can do
 *   -v                          prints the version */
#include "common/program/component.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/linux/child.h"
#include "runtime/containerd-shim/address.h"
#include "runtime/containerd-shim/bootstrap.h"
#include "runtime/containerd-shim/bundle.h"
#include "runtime/containerd-shim/environment.h"
#include "runtime/containerd-shim/events.h"
#include "runtime/containerd-shim/info.h"
#include "runtime/containerd-shim/lifecycle.h"
#include "runtime/containerd-shim/loop.h"
#include "runtime/containerd-shim/reaper.h"
#include "runtime/containerd-shim/rootfs.h"
#include "runtime/containerd-shim/runtime.h"
#include "runtime/containerd-shim/service.h"
#include "runtime/containerd-shim/ttrpc.h"
#include <errno.h>
#include <fcntl.h>
#include <getopt.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>

struct flags {
    const char *namespace, *address, *id, *bundle;
    const char *events;  /* containerd's socket for these */
    const char *sockets; /* the directory for ours; NULL: the default */
    bool bootstrap;      /* containerd expects a BootstrapResult */
};

static void stop(void)
{
    loop_stop();
}

/* One worse than containerd's, from which we have ours: the kernel then ends a shim, of which
 * containerd tells, before containerd. */
static void raise_oom_score(void)
{
    cleanup_close int fd = open("/proc/self/oom_score_adj", O_RDWR | O_CLOEXEC);
    char text[16] = "";
    if (fd < 0 || read(fd, text, sizeof(text) - 1) <= 0)
        return;
    int n = snprintf(text, sizeof(text), "%d", atoi(text) + 1);
    ssize_t ignored = pwrite(fd, text, (size_t)n, 0); /* 1000 is the worst */
    (void)ignored;
}

/* containerd reads what we log from the FIFO `log`. Opened for both, it never breaks; a full one
 * loses lines, and stops nobody. */
static void redirect(void)
{
    int null = open("/dev/null", O_RDWR);
    int log = open("log", O_RDWR | O_NONBLOCK);
    dup2(null, STDIN_FILENO);
    dup2(null, STDOUT_FILENO);
    dup2(log >= 0 ? log : null, STDERR_FILENO);
    close(null);
    if (log >= 0)
        close(log);
}

static void serve(const struct flags *flags, int listening, const char *address)
{
    setsid();
    prctl(PR_SET_NAME, "containerd-shim");
    prctl(PR_SET_CHILD_SUBREAPER, 1); /* processes of containers, which the runtime leaves to us */
    raise_oom_score();
    redirect();
    loop_init();
    reaper_init(stop);
    events_init(flags->namespace, flags->events);
    lifecycle_init(flags->namespace);
    service_init(listening, stop);
    loop_run();
    unlink(address + strlen(ADDRESS_SCHEME));
}

static int print_address(const struct flags *flags, const char *address)
{
    cleanup_buf struct buf answer = {0};
    if (flags->bootstrap)
        bootstrap_add_result(&answer, address);
    else
        buf_adds(&answer, address);
    return fwrite(answer.data, 1, answer.len, stdout) == answer.len ? 0 : 1;
}

static int start(const struct flags *flags)
{
    cleanup_error struct error *err = NULL;
    struct bundle bundle;
    cleanup_free char *address = NULL;
    int listening = -1;
    if (bundle_read(&bundle, ".", &err)) {
        address = address_of(flags->sockets, flags->address, flags->namespace,
                             bundle.group ? bundle.group : flags->id);
        bundle_free(&bundle);
        listening = address_listen(address, &err);
    }
    if (address && !err && address_write(".", address, &err)) {
        /* The shim is this very process' child, without another program's start; what the
         * configuration took is given back before. */
        mem_release_heap();
        pid_t pid = listening < 0 ? 1 : fork();
        if (pid == 0) {
            serve(flags, listening, address);
            return 0;
        }
        if (pid > 0)
            return print_address(flags, address);
        error_set_errno(&err, errno, "fork");
    }
    fprintf(stderr, "containerd-shim: %s\n", error_message(err));
    return 1;
}

/* Replaces the flags by the parameters on the standard input, if it has any. They then point into
 * the result, which the caller frees. */
static Shim__BootstrapParams *read_parameters(struct flags *flags)
{
    cleanup_buf struct buf input = {0};
    if (isatty(STDIN_FILENO) || !bootstrap_read_input(&input))
        return NULL;
    Shim__BootstrapParams *params = bootstrap_parse(input.data, input.len);
    if (!params)
        return NULL;
    *flags = (struct flags){.namespace = params->namespace_,
                            .address = params->grpc_address,
                            .id = params->instance_id,
                            .events = params->ttrpc_address,
                            .sockets = *params->socket_dir ? params->socket_dir : NULL,
                            .bootstrap = true};
    if (params->log_level < 0)
        log_verbosity = 2;
    return params;
}

static int print_usage(void)
{
    fprintf(stderr,
            "containerd-shim is started by containerd: -namespace NS -address SOCKET -id ID "
            "start|delete\n");
    return 2;
}

static int run_start(struct flags flags)
{
    Shim__BootstrapParams *params = read_parameters(&flags);
    int status = flags.namespace && flags.id && flags.address ? start(&flags) : print_usage();
    shim__bootstrap_params__free_unpacked(params, NULL);
    return status;
}

static void run_delete(const struct runtime *r, const char *id)
{
    /* containerd cleans up after every shim, also one that has left nothing. */
    cleanup_free char *state = mem_printf("%s/%s", r->root, id);
    if (access(state, F_OK))
        return;
    static const char *const args[] = {"delete", "--force", NULL};
    const char *argv[RUNTIME_ARGS];
    runtime_argv(r, "/dev/null", args, id, argv);
    const int errors = STDERR_FILENO; /* the standard output is for our answer */
    child_run(&(struct child_command){.argv = argv, .timeout_ms = 60000, .err.fd = &errors}, NULL);
}

/* The shim is dead, its containers may live. */
static int clean_up(const struct flags *flags)
{
    const char *bundle = flags->bundle ? flags->bundle : ".";
    struct runtime r = {0};
    runtime_load(&r, flags->namespace, bundle);
    run_delete(&r, flags->id);
    rootfs_unmount(bundle);

    cleanup_free char *address_file = mem_printf("%s/address", bundle);
    cleanup_free char *pid_file = mem_printf("%s/init.pid", bundle);
    cleanup_buf struct buf address = {0}, pid = {0}, answer = {0};
    if (buf_read_file(&address, address_file, NULL))
        address_clean(buf_str(&address));
    buf_read_file(&pid, pid_file, NULL);
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    Shim__DeleteResponse response = SHIM__DELETE_RESPONSE__INIT;
    response.pid = (uint32_t)atoi(buf_str(&pid));
    response.exit_status = 128 + SIGKILL;
    response.exited_at = &SHIM_TIME(&now);
    ttrpc_pack(&answer, &response.base);
    free(r.program);
    free(r.root);
    return fwrite(answer.data, 1, answer.len, stdout) == answer.len ? 0 : 1;
}

int main(int argc, char **argv)
{
    if (argc == 2 && strcmp(argv[1], "--help") == 0) {
        puts("Runs the containers of one pod for containerd, which starts this program.\n\n"
             "Usage:\n"
             "  containerd-shim -namespace NS -address SOCKET -id ID [-bundle DIR] start|delete");
        return 0;
    }
    static const struct option options[] = {
        {"namespace", required_argument, NULL, 'n'},
        {"address", required_argument, NULL, 'a'},
        {"publish-binary", required_argument, NULL, 'p'},
        {"id", required_argument, NULL, 'i'},
        {"bundle", required_argument, NULL, 'b'},
        {"debug", no_argument, NULL, 'd'},
        {"info", no_argument, NULL, 'I'},
        {"version", no_argument, NULL, 'v'},
        {0},
    };
    const char *events = getenv("TTRPC_ADDRESS");
    struct flags flags = {.events = events ? events : ""};
    environment_clear();
    bool info = false;
    int option;
    while ((option = getopt_long_only(argc, argv, "", options, NULL)) != -1) {
        if (option == 'n')
            flags.namespace = optarg;
        else if (option == 'a')
            flags.address = optarg;
        else if (option == 'i')
            flags.id = optarg;
        else if (option == 'b')
            flags.bundle = optarg;
        else if (option == 'd')
            log_verbosity = 2;
        else if (option == 'I')
            info = true;
        else if (option == 'v')
            return printf("containerd-shim %s\n", SKIFF_VERSION) < 0;
        else if (option == '?')
            return 2;
    }
    if (info)
        return info_print();
    const char *action = optind < argc ? argv[optind] : "";
    if (strcmp(action, "start") == 0)
        return run_start(flags);
    if (flags.namespace && flags.id && strcmp(action, "delete") == 0)
        return clean_up(&flags);
    return print_usage();
}
