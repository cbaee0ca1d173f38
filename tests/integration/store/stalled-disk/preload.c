/* For LD_PRELOAD: while the file $STALL_FILE exists, asynchronous writes behave as on a frozen file
 * system. Really freezing one would leave unkillable processes behind if the test were killed. */
#include <dlfcn.h>
#include <errno.h>
#include <linux/aio_abi.h>
#include <stdarg.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

typedef long syscall_fn(long number, ...);

__attribute__((visibility("default"))) long syscall(long number, ...)
{
    void *a[6];
    va_list arguments;
    va_start(arguments, number);
    for (int i = 0; i < 6; i++)
        a[i] = va_arg(arguments, void *);
    va_end(arguments);
    const char *path = number == SYS_io_submit ? getenv("STALL_FILE") : NULL;
    while (path && access(path, F_OK) == 0) {
        if ((*(struct iocb **)a[2])->aio_rw_flags & RWF_NOWAIT) {
            errno = EAGAIN;
            return -1;
        }
        usleep(10000);
    }
    syscall_fn *real = (syscall_fn *)dlsym(RTLD_NEXT, "syscall");
    return real(number, a[0], a[1], a[2], a[3], a[4], a[5]);
}
