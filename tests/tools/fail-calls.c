/* fail-calls RULE DIRECTORIES COMMAND...: runs the command, with this process's ID, and makes its
 * system calls on files below the DIRECTORIES (separated by colons) fail. Its children are
 * included.
 *
 * The file RULE may change or disappear at any time. It holds one line:
 *     ERROR FIRST LAST [PATTERN]
 * Calls that can have that error, and whose description ("rename member/raft/open-1") matches the
 * shell PATTERN, are numbered from 1, across restarts. Those from FIRST to LAST fail. For each
 * numbered call, RULE.count gets one byte, and RULE.passed or RULE.failed gets its description.
 *
 * ERROR is EIO, ENOSPC, EROFS or EMFILE, and then the call is not made; or SHORT, which writes
 * half; or TORN, which writes half and then reports EIO.
 *
 * It uses seccomp_unotify(2), so unlike a preloaded library it sees the C library's own calls. */
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <poll.h>
#include <signal.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <unistd.h>

#define LENGTH(array) (sizeof(array) / sizeof(*(array)))
enum { NONE = -1, BLOCK = 4096, PART_MAX = 1 << 20 };
enum effect { ANY = 1, CHANGES = 2, ALLOCATES = 4 | CHANGES, OPENS = 8, WRITES = 16 | ALLOCATES };

static const struct call {
    const char *name;
    int number;
    int fd, path; /* positions among the arguments */
    unsigned effects;
} calls[] = {
    {"open", SYS_openat, 0, 1, OPENS},
    {"open", SYS_openat2, 0, 1, OPENS},
    {"read", SYS_read, 0, NONE, 0},
    {"read", SYS_pread64, 0, NONE, 0},
    {"list", SYS_getdents64, 0, NONE, 0},
    {"stat", SYS_newfstatat, 0, 1, 0},
    {"stat", SYS_statx, 0, 1, 0},
    {"stat", SYS_fstat, 0, NONE, 0},
    {"access", SYS_faccessat, 0, 1, 0},
    {"access", SYS_faccessat2, 0, 1, 0},
    {"readlink", SYS_readlinkat, 0, 1, 0},
    {"mmap", SYS_mmap, 4, NONE, 0},
    {"flock", SYS_flock, 0, NONE, 0},
    {"write", SYS_write, 0, NONE, WRITES},
    {"write", SYS_pwrite64, 0, NONE, WRITES},
    {"write", SYS_pwritev, 0, NONE, WRITES},
    {"write", SYS_writev, 0, NONE, ALLOCATES},
    {"write", SYS_sendfile, 0, NONE, ALLOCATES},
    {"write", SYS_copy_file_range, 2, NONE, ALLOCATES},
    {"fsync", SYS_fsync, 0, NONE, ALLOCATES},
    {"fsync", SYS_fdatasync, 0, NONE, ALLOCATES},
    {"fsync", SYS_syncfs, 0, NONE, ALLOCATES},
    {"fsync", SYS_sync_file_range, 0, NONE, ALLOCATES},
    {"fallocate", SYS_fallocate, 0, NONE, ALLOCATES},
    {"ftruncate", SYS_ftruncate, 0, NONE, ALLOCATES},
    {"chmod", SYS_fchmod, 0, NONE, CHANGES},
    {"chmod", SYS_fchmodat, 0, 1, CHANGES},
    {"chown", SYS_fchown, 0, NONE, CHANGES},
    {"chown", SYS_fchownat, 0, 1, CHANGES},
    {"rename", SYS_renameat, 0, 1, ALLOCATES},
    {"rename", SYS_renameat2, 0, 1, ALLOCATES},
    {"link", SYS_linkat, 2, 3, ALLOCATES},
    {"symlink", SYS_symlinkat, 1, 2, ALLOCATES},
    {"mkdir", SYS_mkdirat, 0, 1, ALLOCATES},
    {"unlink", SYS_unlinkat, 0, 1, CHANGES},
#ifdef SYS_rename /* arm64 has only the calls above */
    {"access", SYS_access, NONE, 0, 0},
    {"readlink", SYS_readlink, NONE, 0, 0},
    {"chmod", SYS_chmod, NONE, 0, CHANGES},
    {"chown", SYS_chown, NONE, 0, CHANGES},
    {"chown", SYS_lchown, NONE, 0, CHANGES},
    {"rename", SYS_rename, NONE, 0, ALLOCATES},
    {"link", SYS_link, NONE, 1, ALLOCATES},
    {"symlink", SYS_symlink, NONE, 1, ALLOCATES},
    {"mkdir", SYS_mkdir, NONE, 0, ALLOCATES},
    {"unlink", SYS_unlink, NONE, 0, CHANGES},
    {"unlink", SYS_rmdir, NONE, 0, CHANGES},
#endif
};

static const struct fault {
    const char *name;
    int error;
    unsigned needs;
} faults[] = {{"EIO", EIO, ANY},         {"ENOSPC", ENOSPC, ALLOCATES}, {"EROFS", EROFS, CHANGES},
              {"EMFILE", EMFILE, OPENS}, {"SHORT", 0, WRITES},          {"TORN", EIO, WRITES}};

static const char *rule, *directories;

static ssize_t read_memory(const struct seccomp_notif *n, __u64 from, void *to, size_t bytes)
{
    return process_vm_readv((pid_t)n->pid, &(struct iovec){to, bytes}, 1,
                            &(struct iovec){(void *)from, bytes}, 1, 0);
}

static void find_path(const struct seccomp_notif *n, const struct call *c, char *path, size_t size)
{
    char name[PATH_MAX] = "", link[64], base[PATH_MAX] = "";
    int fd = c->fd == NONE ? AT_FDCWD : (int)n->data.args[c->fd];
    if (c->path != NONE)
        read_memory(n, n->data.args[c->path], name, sizeof(name) - 1);
    snprintf(link, sizeof(link), fd == AT_FDCWD ? "/proc/%u/cwd" : "/proc/%u/fd/%d", n->pid, fd);
    if (*name != '/' && readlink(link, base, sizeof(base) - 1) < 0)
        *name = '\0';
    snprintf(path, size, "%s%s%s", base, *base && *name ? "/" : "", name);
}

/* Returns the rest of the path, or NULL if it is in none of the directories. */
static const char *below_directory(const char *path)
{
    for (const char *d = directories; *d;) {
        size_t length = strcspn(d, ":");
        if (strncmp(path, d, length) == 0 && (!path[length] || path[length] == '/'))
            return path[length] ? path + length + 1 : ".";
        d += length + (d[length] == ':');
    }
    return NULL;
}

/* Appends a line, and returns the file's new size. */
static long append_to(const char *suffix, const char *text)
{
    char path[PATH_MAX];
    snprintf(path, sizeof(path), "%s.%s", rule, suffix);
    int fd = open(path, O_WRONLY | O_CREAT | O_APPEND, 0600);
    long size = dprintf(fd, "%s\n", text) < 0 ? 0 : lseek(fd, 0, SEEK_CUR);
    close(fd);
    return size;
}

static const struct fault *choose_fault(const char *description, unsigned effects)
{
    char name[16], pattern[256] = "*";
    long first, last;
    FILE *file = fopen(rule, "r");
    int fields = file ? fscanf(file, "%15s %ld %ld %255[^\n]", name, &first, &last, pattern) : 0;
    if (file)
        fclose(file);
    if (fields < 3 || fnmatch(pattern, description, 0) != 0)
        return NULL;
    for (const struct fault *f = faults; f < faults + LENGTH(faults); f++) {
        if (strcmp(f->name, name) != 0 || (effects & f->needs) != f->needs)
            continue;
        long number = append_to("count", "");
        bool fails = number >= first && number <= last;
        append_to(fails ? "failed" : "passed", description);
        return fails ? f : NULL;
    }
    return NULL;
}

static int copy_descriptor(const struct seccomp_notif *n)
{
    char path[64];
    int process = 0;
    snprintf(path, sizeof(path), "/proc/%u/status", n->pid);
    FILE *status = fopen(path, "r");
    for (char line[256]; status && !process && fgets(line, sizeof(line), status);)
        sscanf(line, "Tgid: %d", &process);
    if (status)
        fclose(status);
    int handle = (int)syscall(SYS_pidfd_open, process, 0);
    int fd = (int)syscall(SYS_pidfd_getfd, handle, (int)n->data.args[0], 0);
    close(handle);
    return fd;
}

/* Makes the first part of a write on the caller's behalf; with O_DIRECT, whole blocks. */
static ssize_t write_part(const struct seccomp_notif *n)
{
    static _Alignas(BLOCK) char data[PART_MAX];
    struct iovec piece = {(void *)n->data.args[1], n->data.args[2]};
    if (n->data.nr == SYS_pwritev)
        read_memory(n, n->data.args[1], &piece, sizeof(piece));
    int fd = copy_descriptor(n);
    size_t unit = fcntl(fd, F_GETFL) & O_DIRECT ? BLOCK : 1;
    size_t bytes = (piece.iov_len / unit + 1) / 2 * unit;
    ssize_t done = read_memory(n, (__u64)piece.iov_base, data, bytes < PART_MAX ? bytes : PART_MAX);
    if (done > 0)
        done = n->data.nr == SYS_write ? write(fd, data, (size_t)done)
                                       : pwrite(fd, data, (size_t)done, (off_t)n->data.args[3]);
    close(fd);
    return done;
}

static struct seccomp_notif_resp answer(const struct seccomp_notif *n)
{
    const struct seccomp_notif_resp pass = {.id = n->id, .flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE};
    const struct call *c = calls;
    while (c->number != n->data.nr)
        c++;
    char path[2 * PATH_MAX + 1], description[2 * PATH_MAX + 32];
    find_path(n, c, path, sizeof(path));
    const char *below = below_directory(path);
    if (!below)
        return pass;
    __u64 flags = c->number == SYS_openat ? n->data.args[2] : 0;
    unsigned effects =
        ANY | c->effects | (flags & O_CREAT ? ALLOCATES : 0) | (flags & O_ACCMODE ? CHANGES : 0);
    snprintf(description, sizeof(description), "%s %s", c->name, below);
    const struct fault *fault = choose_fault(description, effects);
    if (!fault)
        return pass;
    ssize_t written = fault->needs == WRITES ? write_part(n) : 0;
    return written < 0 ? pass
                       : (struct seccomp_notif_resp){.id = n->id,
                                                     .val = fault->error ? 0 : written,
                                                     .error = -fault->error};
}

static void supervise(pid_t command, int channel)
{
    int number = 0;
    signal(SIGTERM, SIG_IGN); /* systemd sends it to the whole service */
    if (recv(channel, &number, sizeof(number), 0) != sizeof(number))
        return;
    int listener = (int)syscall(SYS_pidfd_getfd, syscall(SYS_pidfd_open, command, 0), number, 0);
    if (listener < 0 || send(channel, "", 1, 0) != 1)
        return;
    for (int fd = 0; fd <= STDERR_FILENO; fd++) /* nobody is to wait for this process's output */
        dup2(channel, fd);
    struct pollfd waiting = {listener, POLLIN, 0};
    while (poll(&waiting, 1, -1) > 0 && (waiting.revents & POLLIN)) {
        struct seccomp_notif n;
        memset(&n, 0, sizeof(n));
        if (ioctl(listener, SECCOMP_IOCTL_NOTIF_RECV, &n) != 0)
            continue;
        struct seccomp_notif_resp response = answer(&n);
        ioctl(listener, SECCOMP_IOCTL_NOTIF_SEND, &response);
    }
}

static int install_filter(void)
{
    struct sock_filter code[LENGTH(calls) + 3] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        [LENGTH(calls) + 1] = BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_USER_NOTIF)};
    for (size_t i = 0; i < LENGTH(calls); i++)
        code[i + 1] = (struct sock_filter)BPF_JUMP(
            BPF_JMP | BPF_JEQ | BPF_K, (__u32)calls[i].number, (__u8)(LENGTH(calls) - i), 0);
    return (int)syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_NEW_LISTENER,
                        &(struct sock_fprog){LENGTH(code), code});
}

int main(int argc, char **argv)
{
    int channel[2];
    if (argc < 4 || socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, channel) != 0) {
        fprintf(stderr, "usage: fail-calls RULE DIRECTORIES COMMAND...\n");
        return 2;
    }
    rule = argv[1];
    directories = argv[2];
    pid_t command = getpid();
    if (fork() == 0) {
        close(channel[0]);
        if (fork() == 0 && setsid() > 0) /* it is no child of the command, and outlives it */
            supervise(command, channel[1]);
        return 0;
    }
    wait(NULL);
    close(channel[1]);
    int listener = install_filter();
    char ready;
    if (listener >= 0 && send(channel[0], &listener, sizeof(listener), 0) > 0 &&
        recv(channel[0], &ready, 1, 0) == 1)
        execvp(argv[3], argv + 3);
    close(listener);
    perror("fail-calls");
    return 2;
}
