/* For LD_PRELOAD: while the file $STALL_FILE exists, asynchronous writes behave as on a frozen file
 * system. Really freezing one would leave unkillable processes behind if the test were killed.
 * While $SLOW_FILE exists, they and every fsync take 500 ms. */
#include <dlfcn.h>
#include <errno.h>
#include <linux/aio_abi.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

typedef long syscall_fn(long number, ...);

static bool file_exists(const char *variable)
{
    const char *path = getenv(variable);
    return path && access(path, F_OK) == 0;
}

static void delay_flush(void)
{
    if (file_exists("SLOW_FILE"))
        usleep(500000);
}

__attribute__((visibility("default"))) int fsync(int fd)
{
    delay_flush();
    return (int)syscall(SYS_fsync, fd);
}

__attribute__((visibility("default"))) int fdatasync(int fildes)
{
    return fsync(fildes);
}

__attribute__((visibility("default"))) long syscall(long number, ...)
{
    void *a[6];
    va_list arguments;
    va_start(arguments, number);
    for (int i = 0; i < 6; i++)
        a[i] = va_arg(arguments, void *);
    va_end(arguments);
    static atomic_bool probed; /* the first write is a probe of libraft's, which must not fail */
    if (number == SYS_io_submit && atomic_exchange(&probed, true) &&
        (file_exists("STALL_FILE") || file_exists("SLOW_FILE"))) {
        if ((*(struct iocb **)a[2])->aio_rw_flags & RWF_NOWAIT) {
            errno = EAGAIN;
            return -1;
        }
        delay_flush();
        while (file_exists("STALL_FILE"))
            usleep(10000);
    }
    syscall_fn *real = (syscall_fn *)dlsym(RTLD_NEXT, "syscall");
    return real(number, a[0], a[1], a[2], a[3], a[4], a[5]);
}
