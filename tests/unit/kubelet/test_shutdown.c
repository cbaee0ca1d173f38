/* Which pods end when, and the calls to logind and systemd: the test runs a dbus-daemon of its own,
 * and answers on it as they do. */
#include <check.h>
#include <dlfcn.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>
#include "common/base/mem.h"
#include "kubelet/cgroup/slices.h"
#include "common/linux/remove_tree.h"
#include "kubelet/shutdown/logind.h"
#include "kubelet/shutdown/shutdown.h"
#include "tests/unit/suite.h"

START_TEST(groups)
{
    struct shutdown_options o = {.grace_ms = 30000, .critical_grace_ms = 10000};
    ck_assert(shutdown_options_settle(&o, NULL));
    ck_assert_uint_eq(o.group_count, 2);
    ck_assert_int_eq(o.groups[0].grace_ms, 20000);
    ck_assert_int_eq(o.groups[1].grace_ms, 10000);
    ck_assert_uint_eq(shutdown_group_of(&o, -5), 0);
    ck_assert_uint_eq(shutdown_group_of(&o, 1999999999), 0);
    ck_assert_uint_eq(shutdown_group_of(&o, 2000000000), 1);
    free(o.groups);
    o = (struct shutdown_options){.by_priority = (char *)"100000=10s,0=1m,2000000000=5s,1000=180s"};
    ck_assert(shutdown_options_settle(&o, NULL));
    ck_assert_uint_eq(o.group_count, 4);
    ck_assert_int_eq(o.groups[0].grace_ms, 60000);
    ck_assert_int_eq(o.groups[1].grace_ms, 180000);
    ck_assert_uint_eq(shutdown_group_of(&o, -1), 0);
    ck_assert_uint_eq(shutdown_group_of(&o, 999), 0);
    ck_assert_uint_eq(shutdown_group_of(&o, 1000), 1);
    ck_assert_uint_eq(shutdown_group_of(&o, 500000), 2);
    ck_assert_uint_eq(shutdown_group_of(&o, 2000001000), 3);
    free(o.groups);
    const char *bad[] = {"1", "1=", "=5s", "a=5s", "1=x", "1=5s,1=6s", "99999999999=1s", "1 =5s"};
    for (size_t i = 0; i < ARRAY_LEN(bad); i++) {
        cleanup_error struct error *err = NULL;
        o = (struct shutdown_options){.by_priority = (char *)bad[i]};
        ck_assert_msg(!shutdown_options_settle(&o, &err), "%s", bad[i]);
        ck_assert_ptr_nonnull(
            strstr(error_message(err), "--shutdown-grace-period-by-pod-priority"));
        free(o.groups);
    }
    o = (struct shutdown_options){.by_priority = (char *)"1=5s", .grace_ms = 1};
    ck_assert(!shutdown_options_settle(&o, NULL));
    o = (struct shutdown_options){.critical_grace_ms = 2, .grace_ms = 1};
    ck_assert(!shutdown_options_settle(&o, NULL));
    o = (struct shutdown_options){0};
    ck_assert(shutdown_options_settle(&o, NULL));
    ck_assert_uint_eq(o.group_count, 0);
}
END_TEST

/* --- a logind --- */

static char dir[] = "/tmp/test-shutdown.XXXXXX";
static pid_t daemon_pid;
static int (*bus_open)(void **), (*bus_name)(void *, const char *, uint64_t),
    (*bus_filter)(void *, void **, void *, void *), (*bus_process)(void *, void **),
    (*bus_wait)(void *, uint64_t), (*is_call)(void *, const char *, const char *),
    (*answer)(void *, const char *, ...), (*message_read)(void *, const char *, ...),
    (*emit)(void *, const char *, const char *, const char *, const char *, ...);
static void *(*bus_close)(void *);
static _Atomic uint64_t delay_us = 5000000;
static atomic_int locks, lock_fd = -1, signal_due = -1, over, ready, began, cancelled, may_end;
static atomic_int units_started, units_stopped;

static void *symbol(const char *name)
{
    void *library = dlopen("libsystemd.so.0", RTLD_NOW),
         *address = library ? dlsym(library, name) : NULL;
    ck_assert_msg(address != NULL, "%s", name);
    return address;
}

static int filter(void *m, void *userdata, void *error)
{
    (void)userdata, (void)error;
    if (is_call(m, "org.freedesktop.DBus.Properties", "Get") > 0)
        return answer(m, "v", "t", (uint64_t)delay_us);
    if (is_call(m, "org.freedesktop.systemd1.Manager", "KillUnit") > 0) {
        cleanup_free char *path = mem_printf("%s/conf/99-kubelet.conf", dir);
        FILE *f = fopen(path, "r");
        char line[128];
        unsigned long long seconds;
        while (f && fgets(line, sizeof(line), f))
            if (sscanf(line, "InhibitDelayMaxSec=%llu", &seconds) == 1)
                delay_us = seconds * 1000000;
        if (f)
            fclose(f);
        return answer(m, "");
    }
    if (is_call(m, "org.freedesktop.login1.Manager", "Inhibit") > 0) {
        const char *what, *who, *why, *mode;
        int fds[2];
        if (message_read(m, "ssss", &what, &who, &why, &mode) < 0 ||
            strcmp(what, "shutdown") != 0 || strcmp(who, "kubelet") != 0 ||
            strcmp(mode, "delay") != 0 || pipe(fds) != 0)
            return 0;
        int result = answer(m, "h", fds[1]);
        close(fds[1]);
        if (lock_fd >= 0)
            close(lock_fd);
        lock_fd = fds[0];
        locks++;
        return result;
    }
    if (is_call(m, "org.freedesktop.systemd1.Manager", NULL) > 0) {
        units_started += is_call(m, NULL, "StartUnit") > 0;
        units_stopped += is_call(m, NULL, "StopUnit") > 0;
        return answer(m, "");
    }
    return 0;
}

static void *logind(void *arg)
{
    (void)arg;
    void *bus = NULL;
    if (bus_open(&bus) < 0 || bus_name(bus, "org.freedesktop.login1", 0) < 0 ||
        bus_name(bus, "org.freedesktop.systemd1", 0) < 0 || bus_filter(bus, NULL, filter, NULL) < 0)
        return NULL;
    ready = 1;
    while (!over) {
        int due = atomic_exchange(&signal_due, -1);
        if (due >= 0)
            emit(bus, "/org/freedesktop/login1", "org.freedesktop.login1.Manager",
                 "PrepareForShutdown", "b", due);
        if (bus_process(bus, NULL) == 0)
            bus_wait(bus, 10000);
    }
    bus_close(bus);
    return NULL;
}

static void start_daemon(void)
{
    cleanup_free char *path = mem_printf("%s/bus.conf", dir);
    cleanup_free char *address = mem_printf("unix:path=%s/bus", dir);
    FILE *f = fopen(path, "w");
    ck_assert_ptr_nonnull(f);
    fprintf(f,
            "<busconfig><listen>%s</listen><policy context=\"default\"><allow own=\"*\"/><allow "
            "send_destination=\"*\"/>"
            "<allow receive_sender=\"*\"/><allow user=\"*\"/></policy></busconfig>",
            address);
    fclose(f);
    int fds[2];
    ck_assert_int_eq(pipe(fds), 0);
    daemon_pid = fork();
    if (daemon_pid == 0) {
        cleanup_free char *config = mem_printf("--config-file=%s", path);
        dup2(fds[1], 1);
        execlp("dbus-daemon", "dbus-daemon", "--nofork", "--nopidfile", "--print-address=1", config,
               NULL);
        _exit(127);
    }
    close(fds[1]);
    char text[256];
    ck_assert_msg(read(fds[0], text, sizeof(text)) > 0, "no dbus-daemon");
    close(fds[0]);
    setenv("DBUS_SYSTEM_BUS_ADDRESS", address, 1);
}

static void shutdown_begins(void *userdata)
{
    (void)userdata;
    began++;
    while (!may_end)
        usleep(1000);
}

static void shutdown_cancelled(void *userdata)
{
    (void)userdata;
    cancelled++;
}

static struct error *outcome;
static void *client(void *arg)
{
    logind_run(arg, &outcome);
    return NULL;
}

static bool becomes(atomic_int *value, int wanted)
{
    for (int i = 0; i < 20000 && *value != wanted; i++)
        usleep(1000);
    return *value == wanted;
}

static bool released(int wait_ms)
{
    struct pollfd p = {.fd = lock_fd, .events = POLLIN};
    return poll(&p, 1, wait_ms) == 1 && (p.revents & POLLHUP);
}

static void begin_bus(void)
{
    bus_open = symbol("sd_bus_open_system");
    bus_name = symbol("sd_bus_request_name");
    bus_filter = symbol("sd_bus_add_filter");
    bus_process = symbol("sd_bus_process");
    bus_wait = symbol("sd_bus_wait");
    bus_close = symbol("sd_bus_flush_close_unref");
    is_call = symbol("sd_bus_message_is_method_call");
    answer = symbol("sd_bus_reply_method_return");
    message_read = symbol("sd_bus_message_read");
    emit = symbol("sd_bus_emit_signal");
    memset(dir + strlen(dir) - 6, 'X', 6);
    ck_assert_ptr_nonnull(mkdtemp(dir));
    over = ready = 0;
    start_daemon();
}

static void end_bus(pthread_t server)
{
    over = 1;
    pthread_join(server, NULL);
    kill(daemon_pid, SIGKILL);
    waitpid(daemon_pid, NULL, 0);
}

START_TEST(holds_a_shutdown_back)
{
    begin_bus();
    cleanup_free char *conf = mem_printf("%s/conf", dir);
    struct logind_options o = {.delay_ms = 20000,
                               .conf_dir = conf,
                               .shutdown = shutdown_begins,
                               .cancelled = shutdown_cancelled};
    cleanup_error struct error *err = NULL;
    ck_assert(!logind_run(&o, &err)); /* a bus without logind */
    pthread_t server, kubelet;
    ck_assert_int_eq(pthread_create(&server, NULL, logind, NULL), 0);
    ck_assert(becomes(&ready, 1));
    ck_assert_int_eq(pthread_create(&kubelet, NULL, client, &o), 0);
    ck_assert(becomes(&locks, 1));
    ck_assert_uint_eq(delay_us, 20000000); /* logind's limit was raised */
    signal_due = 1;
    ck_assert(becomes(&began, 1));
    ck_assert(!released(0)); /* while pods end */
    may_end = 1;
    ck_assert(released(20000));
    signal_due = 0;
    ck_assert(becomes(&cancelled, 1));
    ck_assert(becomes(&locks, 2)); /* held anew */
    ck_assert(!released(0));
    end_bus(server);
    pthread_join(kubelet, NULL); /* it says so when the bus is gone */
    ck_assert_ptr_nonnull(outcome);
    ck_assert(released(20000));
    error_free(outcome);
    cleanup_error struct error *gone = NULL;
    ck_assert(!logind_run(&o, &gone));
    ck_assert_ptr_nonnull(strstr(error_message(gone), "connect to the system's bus"));
    remove_tree(dir, NULL);
}
END_TEST

START_TEST(slices_are_managed_after_the_bus_restarts)
{
    const struct slice_limits limits = {100, UINT64_MAX, UINT64_MAX, UINT64_MAX, 0, 0, 0};
    for (int round = 1; round <= 3; round++) {
        pthread_t server;
        begin_bus();
        ck_assert_int_eq(pthread_create(&server, NULL, logind, NULL), 0);
        ck_assert(becomes(&ready, 1));
        /* Each of the two is once the first to use the lost connection. */
        cleanup_error struct error *err = NULL;
        if (round == 3)
            ck_assert_msg(slice_stop("/kubepods.slice", &err), "%s", error_message(err));
        else
            ck_assert_msg(slice_ensure("/kubepods.slice", &limits, &err), "%s", error_message(err));
        ck_assert_int_eq(units_started + units_stopped, round);
        end_bus(server);
        remove_tree(dir, NULL);
    }
    cleanup_error struct error *down = NULL;
    ck_assert(!slice_stop("/kubepods.slice", &down));
    ck_assert_ptr_nonnull(strstr(error_message(down), "connect to the system's bus"));
}
END_TEST

int main(void)
{
    Suite *s = suite_create("node shutdown");
    TCase *t = tcase_create("all");
    tcase_set_timeout(t, 120);
    tcase_add_test(t, groups);
    tcase_add_test(t, holds_a_shutdown_back);
    tcase_add_test(t, slices_are_managed_after_the_bus_restarts);
    suite_add_tcase(s, t);
    return suite_run(s);
}
