/* For LD_PRELOAD: while the file $STALL_FILE exists, the log's writes behave as on a frozen file
 * system. Really freezing one would leave unkillable processes behind if the test were killed.
 * While $SLOW_FILE exists, they and every fsync take 500 ms. */
#include <fcntl.h>
#include <stdbool.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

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

__attribute__((visibility("default"))) ssize_t pwritev(int fd, const struct iovec *iovec, int count,
                                                       off_t offset)
{
    if (fcntl(fd, F_GETFL) & O_DSYNC) {
        delay_flush();
        while (file_exists("STALL_FILE"))
            usleep(10000);
    }
    return syscall(SYS_pwritev, fd, iovec, count, offset, 0);
}
