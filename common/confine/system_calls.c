/* The list has both amd64's and arm64's names; libseccomp skips those that an architecture lacks.
 * Other calls fail with ENOSYS instead of killing the process, so that a newer libc or libuv falls
 * back to older calls, as it does on an older kernel. clone3 and io_uring are refused that way. */
#include "common/confine/system_calls.h"
#include <errno.h>
#include <linux/netlink.h>
#include <linux/sockios.h>
#include <sched.h>
#include <seccomp.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include "common/base/mem.h"
#include "common/json/json.h"

/* No call creates a link, so a component cannot redirect a path that root opens. */
static const char allowed[] =
    /* descriptors */
    "read,write,readv,writev,pread64,pwrite64,preadv,pwritev,preadv2,pwritev2,lseek,sendfile,"
    "close,close_range,dup,dup2,dup3,fcntl,flock,pipe,pipe2,eventfd2,memfd_create,"
    /* files */
    "open,openat,openat2,stat,lstat,fstat,newfstatat,statx,statfs,fstatfs,access,faccessat,"
    "faccessat2,readlink,readlinkat,getdents64,getcwd,mkdir,mkdirat,rmdir,rename,renameat,"
    "renameat2,unlink,unlinkat,fchmod,umask,truncate,ftruncate,fallocate,fadvise64,"
    "fsync,fdatasync,syncfs,sync_file_range,"
    /* the network */
    "bind,listen,accept,accept4,connect,shutdown,getsockname,getpeername,getsockopt,setsockopt,"
    "sendto,sendmsg,sendmmsg,recvfrom,recvmsg,recvmmsg,"
    /* waiting and time */
    "futex,poll,ppoll,select,pselect6,epoll_create,epoll_create1,epoll_ctl,epoll_wait,epoll_pwait,"
    "epoll_pwait2,nanosleep,clock_nanosleep,pause,alarm,setitimer,timerfd_create,timerfd_settime,"
    "clock_gettime,clock_getres,gettimeofday,time,times,restart_syscall,"
    /* memory */
    "brk,mmap,munmap,mremap,mprotect,madvise,mincore,msync,mlock,munlock,membarrier,"
    /* threads and signals */
    "exit,exit_group,set_robust_list,set_tid_address,rseq,arch_prctl,prctl,sched_yield,"
    "sched_getaffinity,sched_getparam,sched_getscheduler,getcpu,rt_sigaction,rt_sigprocmask,"
    "rt_sigreturn,rt_sigpending,rt_sigtimedwait,rt_sigsuspend,sigaltstack,kill,tgkill,"
    /* information */
    "getpid,getppid,gettid,getuid,geteuid,getgid,getegid,getresuid,getresgid,getgroups,getrandom,"
    "getrusage,getrlimit,setrlimit,prlimit64,getpriority,sysinfo,uname"
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
    /* The leak check stops the threads from a second process. */
    ",clone,ptrace,wait4,getdents,personality"
#endif
    ;

static int allow_by_name(scmp_filter_ctx filter)
{
    cleanup_json cJSON *names = json_split_commas(allowed);
    int result = 0;
    for (const cJSON *name = names->child; name && !result; name = name->next) {
        int number = seccomp_syscall_resolve_name(name->valuestring);
        if (number >= 0)
            result = seccomp_rule_add(filter, SCMP_ACT_ALLOW, number, 0);
    }
    return result;
}

static int allow_by_argument(scmp_filter_ctx filter)
{
    static const struct {
        int call;
        unsigned count;
        struct scmp_arg_cmp arguments[2];
    } rules[] = {
        {SCMP_SYS(clone), 1, {{0, SCMP_CMP_MASKED_EQ, CLONE_THREAD, CLONE_THREAD}}},
        {SCMP_SYS(socketpair), 1, {{0, SCMP_CMP_EQ, AF_UNIX, 0}}},
        {SCMP_SYS(socket), 1, {{0, SCMP_CMP_EQ, AF_UNIX, 0}}},
        {SCMP_SYS(socket), 1, {{0, SCMP_CMP_EQ, AF_INET, 0}}},
        {SCMP_SYS(socket), 1, {{0, SCMP_CMP_EQ, AF_INET6, 0}}},
        {SCMP_SYS(socket),
         2,
         {{0, SCMP_CMP_EQ, AF_NETLINK, 0}, {2, SCMP_CMP_EQ, NETLINK_ROUTE, 0}}},
    };
    static const unsigned requests[] = {FIONREAD,    FIONBIO, FIOCLEX,      FIONCLEX,   TIOCOUTQ,
                                        SIOCOUTQNSD, TCGETS,  SIOCGIFINDEX, SIOCGIFNAME};
    int result = 0;
    for (size_t i = 0; i < ARRAY_LEN(rules) && !result; i++)
        result = seccomp_rule_add_array(filter, SCMP_ACT_ALLOW, rules[i].call, rules[i].count,
                                        rules[i].arguments);
    for (size_t i = 0; i < ARRAY_LEN(requests) && !result; i++)
        result = seccomp_rule_add_array(filter, SCMP_ACT_ALLOW, SCMP_SYS(ioctl), 1,
                                        &(struct scmp_arg_cmp){1, SCMP_CMP_EQ, requests[i], 0});
    return result;
}

bool system_calls_restrict(bool may_execute, struct error **err)
{
    scmp_filter_ctx filter = seccomp_init(SCMP_ACT_ERRNO(ENOSYS));
    int result = filter ? allow_by_argument(filter) : -ENOSYS;
    if (!result)
        result = allow_by_name(filter);
    if (!result && may_execute)
        result = seccomp_rule_add(filter, SCMP_ACT_ALLOW, SCMP_SYS(execve), 0);
    if (!result) {
        /* Before Linux 5.16, a filter also turns on slow mitigations for running untrusted code. */
        (void)seccomp_attr_set(filter, SCMP_FLTATR_CTL_SSB, 1);
        result = seccomp_load(filter);
    }
    seccomp_release(filter);
    if (result)
        error_set_errno(err, -result, "load the seccomp filter");
    return !result;
}
