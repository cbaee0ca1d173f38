#include "apiserver/server/envtest_gc.h"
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

#define VARIABLE "SKIFF_ENVTEST_GC"

/* Without the protection controllers, a claim's finalizer would keep its namespace forever. */
static const char controllers_flag[] = "--controllers=garbagecollector,namespace,pvc-protection,"
                                       "pv-protection,volumeattributesclass-protection-controller";
static char token[37]; /* empty without the variable */
static pid_t controller_manager;

bool envtest_gc_configure(struct error **err)
{
    const char *value = getenv(VARIABLE);
    if (!value || !*value || one_of(value, "false,0"))
        return true;
    if (!one_of(value, "true,1")) {
        error_setf(err, VARIABLE " must be true or false, not \"%s\"", value);
        return false;
    }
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

bool envtest_gc_start(const char *bind_address, int64_t port, struct error **err)
{
    if (!*token)
        return true;
    cleanup_free char *self = realpath("/proc/self/exe", NULL);
    cleanup_close int kubeconfig = self ? memfd_create("kubeconfig", MFD_CLOEXEC) : -1;
    if (kubeconfig < 0 || !write_kubeconfig(kubeconfig, bind_address, port)) {
        error_set_errno(err, errno, "prepare the controllers for " VARIABLE);
        return false;
    }
    cleanup_free char *program = mem_printf("%s/controller-manager", dirname(self));
    const struct bound_child child = {.argv = ARGV(program, "--kubeconfig=/proc/self/fd/0",
                                                   "--leader-elect=false", "--secure-port=0",
                                                   controllers_flag),
                                      .in = &kubeconfig,
                                      .death_signal = SIGKILL};
    controller_manager = bound_child_start(&child, err);
    return controller_manager > 0;
}

void envtest_gc_stop(void)
{
    bound_child_kill(&controller_manager);
}
