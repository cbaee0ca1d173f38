#include "tools/skiff/commands/sandbox.h"
#include <errno.h>
#include <string.h>
#include "common/base/mem.h"
#include "common/base/shell_quote.h"
#include "common/base/text.h"
#include "tools/skiff/base/files.h"
#include "tools/skiff/base/process.h"
#include "tools/skiff/machine/machine.h"
#include "tools/skiff/node/fallback.h"

#define INSTALLED_SANDBOX DATA_DIR "/cluster"

char *sandbox_directory(void)
{
    cleanup_free char *sources = paths_find_shipped("deploy/package/../..");
    cleanup_free char *scripts = paths_find_shipped("deploy/up");
    return sources   ? mem_printf("%s/build/cluster", sources)
           : scripts ? mem_strdup(INSTALLED_SANDBOX)
                     : NULL;
}

bool sandbox_exists(void)
{
    cleanup_free char *directory = sandbox_directory();
    cleanup_free char *kubeconfig = directory ? mem_printf("%s/admin.kubeconfig", directory) : NULL;
    return kubeconfig && file_exists(kubeconfig);
}

/* Runs PROGRAM [FIRST] ARGUMENT... */
static bool execute(char *program, char *first, char **arguments, struct error **err)
{
    size_t count = 0;
    while (arguments[count])
        count++;
    cleanup_free char **argv = mem_alloc((count + 3) * sizeof *argv);
    argv[0] = program;
    argv[1] = first;
    memcpy(argv + (first ? 2 : 1), arguments, count * sizeof *argv);
    execv(program, argv);
    error_set_errno(err, errno, "run %s", program);
    return false;
}

bool sandbox_run(const struct invocation *invocation, struct error **err)
{
    cleanup_free char *relative = mem_printf("deploy/%s", invocation->argv[0]);
    cleanup_free char *script = paths_find_shipped(relative);
    if (script)
        return execute(script, NULL, invocation->argv + 1, err);
    error_setf(err, "this command belongs to the sandbox; install the package skiff-sandbox");
    return false;
}

/* What to do beside a sandbox instead of the commands that would not help on its hosts either. */
static const struct {
    const char *commands, *advice;
} alternatives[] = {
    {"backup", "Use `etcdctl snapshot save`, as the manual shows under \"Back up the sandbox\"."},
    {"upgrade,rollback", "`skiff up` applies the present programs and settings to the sandbox."},
    {"leave", "`skiff host-stop NAME` switches a host off, and `skiff down` removes the sandbox."},
    {"recover",
     "`skiff host-replace NAME` replaces a lost host, and `skiff restore FILE` restores a snapshot."},
    {"rotate-key", "The sandbox does not encrypt Secrets, so it has no key to replace."},
    {"run,agent,floating-address",
     "The hosts run their own components; `skiff host NAME` opens a shell on one."},
};

static bool works_on_a_host(const struct invocation *invocation)
{
    const char *name = invocation->argv[0], *action = invocation_argument(invocation, 0);
    return one_of(name, "token,kubeconfig,revoke") ||
           (same_text(name, "certs") && !(action && same_text(action, "create-ca"))) ||
           (same_text(name, "image") && invocation_find_option(invocation, "bundled,repair"));
}

static void advise_host(const struct invocation *invocation, struct buf *advice)
{
    const char *name = invocation->argv[0];
    cleanup_free char *directory = sandbox_directory();
    cleanup_free char *vms = mem_printf("%s/run/vms", directory);
    const char *host = file_exists(vms) ? "vm-1" : same_text(name, "image") ? "worker-1" : "cp-1";
    /* A checkout's skiff calls sudo itself, and is not on sudo's PATH. */
    buf_printf(advice, "Run the command on a host%s:\n  %sskiff host %s skiff",
               invocation_has(invocation, "kubeconfig") ? ", with the file's absolute path" : "",
               same_text(directory, INSTALLED_SANDBOX) ? "sudo " : "", host);
    for (char **word = invocation->argv; *word; word++) {
        cleanup_free char *quoted = shell_quote(*word);
        buf_printf(advice, " %s", quoted);
    }
    if (same_text(name, "kubeconfig") && !invocation_has(invocation, "server"))
        buf_adds(advice, " --server 127.0.0.1"); /* this computer has no route to the hosts */
}

bool sandbox_refuse_machine_command(const struct invocation *invocation, struct error **err)
{
    cleanup_buf struct buf advice = {0};
    if (works_on_a_host(invocation))
        advise_host(invocation, &advice);
    for (size_t i = 0; i < ARRAY_LEN(alternatives); i++)
        if (one_of(invocation->argv[0], alternatives[i].commands))
            buf_adds(&advice, alternatives[i].advice);
    if (advice.len)
        error_setf(err, "this computer has a sandbox, but is not one of its hosts.\n%s",
                   advice.data);
    return !advice.len;
}

bool kubectl_run(const struct invocation *invocation, struct error **err)
{
    cleanup_free char *option = NULL;
    if (machine_is_set_up() && file_exists(ADMIN_KUBECONFIG)) {
        option = mem_strdup("--kubeconfig=" ADMIN_KUBECONFIG);
        setenv("KUBECACHEDIR", RUN_DIR "/kubectl-cache", 0);
    } else if (sandbox_exists()) {
        cleanup_free char *directory = sandbox_directory();
        cleanup_free char *cache = mem_printf("%s/kubectl-cache", directory);
        option = mem_printf("--kubeconfig=%s/admin.kubeconfig", directory);
        if (geteuid() == 0)
            setenv("KUBECACHEDIR", cache, 1);
    } else {
        error_setf(err, machine_is_set_up()
                            ? "this machine is a worker; run kubectl on a control plane"
                            : "there is no cluster yet: `skiff up` starts one as a sandbox, and "
                              "`skiff init` installs one");
        return false;
    }
    /* kubectl refuses flags before a plugin's name. */
    if (invocation->argv[1] && strcmp(invocation->argv[1], "flow") == 0) {
        cleanup_free char *plugin = mem_printf("%s/flow", paths_programs());
        return execute(plugin, option, invocation->argv + 2, err);
    }
    cleanup_free char *shipped = paths_find_shipped("tools/kubectl");
    cleanup_free char *program = shipped ? mem_strdup(shipped) : process_find("kubectl");
    if (!program)
        program = fallback_find("kubectl");
    if (program)
        return execute(program, option, invocation->argv + 1, err);
    error_setf(err, "kubectl is not installed; install the package skiff-kubectl, or use `skiff "
                    "kubeconfig` with kubectl on another computer");
    return false;
}
