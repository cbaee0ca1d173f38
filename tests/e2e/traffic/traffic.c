/* A client that never rests and writes down each failure with its time.
 *   traffic KIND ADDRESS PORT CONNECTIONS INTERVAL_MS [HOST]
 * KIND: kept   connections that stay open; each sends a line and wants one back, the server's name
 *       new      the same with a new connection each time
 *       http     GET / of HOST by a new connection each time, answered by 200
 *       dns      kubernetes.default.svc.cluster.local by UDP, a socket each time
 * The variable PATIENCE multiplies the time for an answer on a connection.
 * Each failure is a line: milliseconds since the start, the server that the connection had, what
 * happened. "under way" is written after the first 20 requests. SIGTERM ends it; the last line is
 *   requests=N failures=N span_ms=N     from the first failure's start to the last one's end */
#include <arpa/inet.h>
#include <errno.h>
#include <netdb.h>
#include <pthread.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#define TIMEOUT_S 2
#define ANSWER_S  10 /* on a connection that stands: its server may wait for a processor */

static const char *kind, *host = "";
static struct addrinfo *address;
static int interval_ms, patience = 1;
static volatile bool stopping;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static long requests, failures, first_ms = -1, last_ms, began_ms;

static long now_ms(void)
{
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return t.tv_sec * 1000 + t.tv_nsec / 1000000;
}

static void done(long start, const char *server, const char *what)
{
    long now = now_ms();
    pthread_mutex_lock(&lock);
    if (++requests == 20) {
        puts("under way");
        fflush(stdout);
    }
    if (what) {
        failures++;
        if (first_ms < 0 || start < first_ms)
            first_ms = start;
        last_ms = now;
        printf("%ld %s %s\n", start - began_ms, *server ? server : "-", what);
        fflush(stdout);
    }
    pthread_mutex_unlock(&lock);
}

static int open_socket(int type)
{
    int fd = socket(address->ai_family, type | SOCK_CLOEXEC, 0);
    struct timeval limit = {.tv_sec = TIMEOUT_S};
    struct timeval answer_limit = {.tv_sec = type == SOCK_STREAM ? ANSWER_S * patience : TIMEOUT_S};
    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &answer_limit, sizeof(answer_limit));
    setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit));
    if (connect(fd, address->ai_addr, address->ai_addrlen) == 0)
        return fd;
    int saved = errno;
    close(fd);
    errno = saved;
    return -1;
}

/* Reads until the text ends with `end`, or the other side has ended. */
static bool answer(int fd, char *text, size_t size, const char *end)
{
    size_t n = 0;
    text[0] = 0;
    while (n + 1 < size) {
        ssize_t got = recv(fd, text + n, size - 1 - n, 0);
        if (got < 0)
            return false;
        if (got == 0)
            break;
        n += (size_t)got;
        text[n] = 0;
        if (strstr(text, end))
            return true;
    }
    errno = ECONNRESET;
    return false;
}

static bool ask(int fd, char *server, size_t size)
{
    char text[512];
    if (!strcmp(kind, "dns")) {
        unsigned char query[] =
            "\x12\x34\x01\x00\x00\x01\x00\x00\x00\x00\x00\x00\x0akubernetes\x07"
            "default\x03svc\x07"
            "cluster\x05local\x00\x00\x01\x00\x01";
        if (address->ai_family == AF_INET6)
            query[sizeof(query) - 4] = 28; /* AAAA */
        ssize_t got = send(fd, query, sizeof(query) - 1, MSG_NOSIGNAL) < 0
                          ? -1
                          : recv(fd, text, sizeof(text), 0);
        if (got >= 0 && (got < 12 || (text[3] & 15) || text[7] == 0)) {
            errno = EBADMSG;
            return false;
        }
        return got >= 0;
    }
    if (!strcmp(kind, "http")) {
        int n = snprintf(text, sizeof(text),
                         "GET / HTTP/1.1\r\nHost: %s\r\nConnection: close\r\n\r\n", host);
        if (send(fd, text, (size_t)n, MSG_NOSIGNAL) < 0 || !answer(fd, text, sizeof(text), "\r\n"))
            return false;
        if (!strncmp(text, "HTTP/1.1 200", 12))
            return true;
        errno = EBADMSG;
        return false;
    }
    if (send(fd, "who\n", 4, MSG_NOSIGNAL) < 0 || !answer(fd, text, sizeof(text), "\n"))
        return false;
    text[strcspn(text, "\n")] = 0;
    snprintf(server, size, "%.100s", text);
    return true;
}

static void *run(void *arg)
{
    bool kept = !strcmp(kind, "kept");
    char server[104] = "";
    int fd = -1;
    (void)arg;
    while (!stopping) {
        long start = now_ms();
        if (fd < 0) {
            server[0] = 0;
            fd = open_socket(!strcmp(kind, "dns") ? SOCK_DGRAM : SOCK_STREAM);
        }
        bool ok = fd >= 0 && ask(fd, server, sizeof(server));
        int why = errno;
        done(start, server, ok ? NULL : why == EAGAIN ? "timed out" : strerror(why));
        if (fd >= 0 && (!ok || !kept)) {
            close(fd);
            fd = -1;
        }
        long left = start + interval_ms - now_ms();
        if (left > 0)
            nanosleep(&(struct timespec){.tv_nsec = left % 1000 * 1000000, .tv_sec = left / 1000},
                      NULL);
    }
    if (fd >= 0)
        close(fd);
    return NULL;
}

int main(int argc, char **argv)
{
    if (argc < 6)
        return 2;
    kind = argv[1];
    if (getaddrinfo(argv[2], argv[3], &(struct addrinfo){.ai_flags = AI_NUMERICHOST}, &address))
        return 2;
    int count = atoi(argv[4]), signal_number;
    interval_ms = atoi(argv[5]);
    if (argc > 6)
        host = argv[6];
    if (getenv("PATIENCE"))
        patience = atoi(getenv("PATIENCE"));
    if (count < 1 || count > 64 || patience < 1)
        return 2;
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGTERM);
    pthread_sigmask(SIG_BLOCK, &set, NULL);
    began_ms = now_ms();
    pthread_t threads[64];
    for (int i = 0; i < count; i++)
        if (pthread_create(&threads[i], NULL, run, NULL))
            return 2;
    sigwait(&set, &signal_number);
    stopping = true;
    for (int i = 0; i < count; i++)
        pthread_join(threads[i], NULL);
    printf("requests=%ld failures=%ld span_ms=%ld\n", requests, failures,
           first_ms < 0 ? 0 : last_ms - first_ms);
    return 0;
}
