/* anonymous_peak PID: prints the anonymous memory of a process, in kB, whenever it is higher than
 * before, until the process exits. The last line is the peak.
 *
 * The kernel records a peak only for the whole resident set, which includes mapped files. So this
 * samples, every 2 ms: in that time a process can touch only a few MB of new memory. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { INTERVAL_US = 2000 };

/* Returns -1 once the process has exited. */
static long anonymous_kb(int status_fd)
{
    static const char field[] = "\nRssAnon:";
    char text[8192];
    ssize_t len = pread(status_fd, text, sizeof(text) - 1, 0);
    if (len <= 0)
        return -1;
    text[len] = '\0';
    const char *line = strstr(text, field);
    return line ? strtol(line + strlen(field), NULL, 10) : -1;
}

int main(int argc, char **argv)
{
    if (argc != 2 || argv[1][0] == '-') {
        puts("usage: anonymous_peak PID");
        return argc == 2 && strcmp(argv[1], "--help") == 0 ? 0 : 2;
    }
    char path[64];
    snprintf(path, sizeof(path), "/proc/%s/status", argv[1]);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        perror(path);
        return 1;
    }
    long peak = 0;
    for (long now; (now = anonymous_kb(fd)) >= 0; usleep(INTERVAL_US)) {
        if (now > peak) {
            peak = now;
            dprintf(STDOUT_FILENO, "%ld\n", peak);
        }
    }
    close(fd);
    return 0;
}
