/* A shim's whole life, as containerd sees it. */
#include "fake.h"
#include "tests/unit/accept_failures.h"
#include "tests/unit/suite.h"
#include <poll.h>
#include <sched.h>
#include <sys/mount.h>

/* Ways in which a container is made and writes. */
static const char *const configurations[] = {
    "{}",                                                                  /* plainly */
    "{\"process\":{\"apparmorProfile\":\"strict\"}}",                      /* output by a pipe */
    "{\"annotations\":{\"io.kubernetes.cri.container-type\":\"sandbox\"}}" /* one command */
};
enum { PLAIN, PIPED, OF_POD };

static int create(struct fake *f, const char *out)
{
    Shim__RuntimeOptions runtime = SHIM__RUNTIME_OPTIONS__INIT;
    runtime.config_path = f->runtime;
    cleanup_buf struct buf value = {0};
    ttrpc_pack(&value, &runtime.base);
    Shim__AnyValue options = SHIM__ANY_VALUE__INIT;
    options.type_url = "runtimeoptions.v1.Options";
    options.value = (ProtobufCBinaryData){value.len, (uint8_t *)value.data};
    Shim__CreateRequest r = SHIM__CREATE_REQUEST__INIT;
    r.id = "box";
    r.bundle = f->bundle;
    r.stdout = (char *)out;
    r.options = &options;
    return fake_call(f, "Create", &r.base);
}

static Shim__ProcessRequest process(const char *exec_id)
{
    Shim__ProcessRequest r = SHIM__PROCESS_REQUEST__INIT;
    r.id = "box";
    r.exec_id = (char *)exec_id;
    return r;
}

static void expect(struct fake *f, const char *topic)
{
    protobuf_c_message_free_unpacked(fake_event(f, topic, &shim__empty__descriptor), NULL);
}

static void expect_exit(struct fake *f, const char *id, unsigned status)
{
    Shim__TaskExit *e =
        (Shim__TaskExit *)fake_event(f, "/tasks/exit", &shim__task_exit__descriptor);
    ck_assert_str_eq(e->container_id, "box");
    ck_assert_str_eq(e->id, id);
    ck_assert_uint_eq(e->exit_status, status);
    shim__task_exit__free_unpacked(e, NULL);
}

static void expect_created(struct fake *f, bool has_pid)
{
    Shim__TaskCreate *e =
        (Shim__TaskCreate *)fake_event(f, "/tasks/create", &shim__task_create__descriptor);
    ck_assert_str_eq(e->bundle, f->bundle);
    ck_assert_int_eq(e->pid > 0, has_pid);
    shim__task_create__free_unpacked(e, NULL);
}

static void expect_started(struct fake *f)
{
    Shim__TaskStart *e =
        (Shim__TaskStart *)fake_event(f, "/tasks/start", &shim__task_start__descriptor);
    ck_assert_uint_gt(e->pid, 0);
    shim__task_start__free_unpacked(e, NULL);
}

START_TEST(a_container_lives_and_ends)
{
    struct fake f;
    fake_start(&f, "echo hello; exit 3");
    write_file(f.bundle, "config.json", configurations[_i], 0600);
    if (_i == OF_POD)
        snprintf(f.runtime, sizeof(f.runtime), "%s/crun", f.dir);
    cleanup_free char *out = mem_printf("%s/out", f.dir);
    ck_assert_int_eq(mkfifo(out, 0700), 0);
    cleanup_close int reader = open(out, O_RDONLY | O_NONBLOCK);
    fcntl(reader, F_SETFL, 0);
    ck_assert_int_eq(create(&f, out), 0);
    ck_assert_int_eq(create(&f, out), TTRPC_ALREADY_EXISTS);
    expect_created(&f, _i != OF_POD);

    Shim__ProcessRequest first = process("");
    uint32_t wait = fake_send(&f, "Wait", &first.base);
    ck_assert_int_eq(fake_call(&f, "Start", &first.base), 0);
    expect_started(&f);
    char text[16];
    ck_assert_int_eq(read(reader, text, sizeof(text)), 6);
    ck_assert_mem_eq(text, "hello\n", 6);
    ck_assert_int_eq(read(reader, text, sizeof(text)),
                     0); /* though the shim still holds the FIFO */
    expect_exit(&f, "box", 3);
    uint32_t stream;
    ProtobufCMessage *m = NULL;
    ck_assert_int_eq(fake_answer(&f, &stream, &shim__wait_response__descriptor, &m, NULL), 0);
    ck_assert_uint_eq(stream, wait);
    Shim__WaitResponse *exited = (Shim__WaitResponse *)m;
    ck_assert_uint_eq(exited->exit_status, 3);
    ck_assert_int_gt(exited->exited_at->seconds, 0);
    shim__wait_response__free_unpacked(exited, NULL);

    ck_assert_int_eq(fake_call(&f, "Delete", &first.base), 0);
    expect(&f, "/tasks/delete");
    ck_assert_int_eq(fake_call(&f, "State", &first.base), TTRPC_NOT_FOUND);
    Shim__ContainerRequest box = SHIM__CONTAINER_REQUEST__INIT;
    box.id = "box";
    ck_assert_int_eq(fake_call(&f, "Shutdown", &box.base), 0);
    int status;
    ck_assert_int_eq(waitpid(f.shim, &status, 0), f.shim);
    ck_assert_int_eq(status, 0);
    fake_stop(&f);
}
END_TEST

START_TEST(a_flood_waits_for_its_reader)
{
    struct fake f;
    fake_start(&f, "head -c 3000000 /dev/zero; echo end");
    write_file(f.bundle, "config.json", configurations[_i], 0600);
    cleanup_free char *out = mem_printf("%s/out", f.dir);
    ck_assert_int_eq(mkfifo(out, 0700), 0);
    cleanup_close int reader = open(out, O_RDONLY | O_NONBLOCK);
    fcntl(reader, F_SETFL, 0);
    ck_assert_int_eq(create(&f, out), 0);
    Shim__ProcessRequest first = process("");
    ck_assert_int_eq(fake_call(&f, "Start", &first.base), 0);
    size_t total = 0;
    char bytes[10000];
    for (ssize_t n; (n = read(reader, bytes, sizeof(bytes))) > 0;) {
        total += (size_t)n;
        if (total < 3000000) /* the shim answers meanwhile */
            ck_assert_int_eq(fake_call(&f, "State", &first.base), 0);
    }
    ck_assert_uint_eq(total, 3000004);
    ck_assert_int_eq(fake_call(&f, "Wait", &first.base), 0);
    fake_stop(&f);
}
END_TEST

static void add_exec(struct fake *f, const char *id, const char *script)
{
    Shim__AnyValue spec = SHIM__ANY_VALUE__INIT;
    spec.value = (ProtobufCBinaryData){strlen(script), (uint8_t *)script};
    Shim__ExecRequest r = SHIM__EXEC_REQUEST__INIT;
    r.id = "box";
    r.exec_id = (char *)id;
    r.spec = &spec;
    ck_assert_int_eq(fake_call(f, "Exec", &r.base), 0);
    expect(f, "/tasks/exec-added");
}

START_TEST(an_exit_is_told_once_however_early)
{
    struct fake f;
    fake_start(&f, "exec sleep 100");
    ck_assert_int_eq(create(&f, ""), 0);
    expect_created(&f, true);
    Shim__ProcessRequest first = process("");
    ck_assert_int_eq(fake_call(&f, "Start", &first.base), 0);
    expect_started(&f);

    add_exec(&f, "early", "exit 7 # quick: before the runtime has ended");
    Shim__ProcessRequest early = process("early");
    ck_assert_int_eq(fake_call(&f, "Start", &early.base), 0);
    expect(&f, "/tasks/exec-started");
    expect_exit(&f, "early", 7);
    ck_assert_int_eq(fake_call(&f, "Wait", &early.base), 0);
    ck_assert_int_eq(fake_call(&f, "Delete", &early.base), 0);
    ck_assert_int_eq(fake_call(&f, "Delete", &early.base), TTRPC_NOT_FOUND);

    add_exec(&f, "helped", "exit 9 # helper");
    Shim__ProcessRequest helped = process("helped");
    ck_assert_int_eq(fake_call(&f, "Start", &helped.base), 0);
    expect(&f, "/tasks/exec-started");
    expect_exit(&f, "helped", 9);

    add_exec(&f, "late", "exec sleep 100");
    Shim__ProcessRequest late = process("late");
    ck_assert_int_eq(fake_call(&f, "Start", &late.base), 0);
    expect(&f, "/tasks/exec-started");
    ck_assert_int_eq(fake_call(&f, "Delete", &late.base), TTRPC_FAILED_PRECONDITION);
    Shim__KillRequest kill = SHIM__KILL_REQUEST__INIT;
    kill.id = "box";
    kill.exec_id = "late";
    kill.signal = SIGTERM;
    ck_assert_int_eq(fake_call(&f, "Kill", &kill.base), 0);
    expect_exit(&f, "late", 128 + SIGTERM);
    ck_assert_int_eq(fake_call(&f, "Kill", &kill.base), TTRPC_NOT_FOUND);
    fake_stop(&f);
}
END_TEST

static Shim__State state_of(struct fake *f, const char *exec_id)
{
    Shim__ProcessRequest r = process(exec_id);
    fake_send(f, "State", &r.base);
    uint32_t stream;
    ProtobufCMessage *m = NULL;
    ck_assert_int_eq(fake_answer(f, &stream, &shim__state_response__descriptor, &m, NULL), 0);
    Shim__State state = ((Shim__StateResponse *)m)->status;
    protobuf_c_message_free_unpacked(m, NULL);
    return state;
}

/* containerd before 1.6.21 closes the streams of what has ended, whatever is still in them. */
START_TEST(an_end_is_told_when_the_last_output_was_read)
{
    enum { WRITTEN = 60004 };
    struct fake f;
    fake_start(&f, "head -c 60000 /dev/zero; echo end; exit 1");
    write_file(f.bundle, "config.json", configurations[_i], 0600);
    cleanup_free char *out = mem_printf("%s/out", f.dir);
    ck_assert_int_eq(mkfifo(out, 0700), 0);
    cleanup_close int reader = open(out, O_RDONLY | O_NONBLOCK);
    fcntl(reader, F_SETFL, 0);
    ck_assert_int_eq(create(&f, out), 0);
    expect_created(&f, true);
    Shim__ProcessRequest first = process("");
    ck_assert_int_eq(fake_call(&f, "Start", &first.base), 0);
    expect_started(&f);
    while (state_of(&f, "") != SHIM__STATE__STOPPED)
        usleep(1000);
    uint32_t wait = fake_send(&f, "Wait", &first.base), answered;
    struct pollfd told[] = {{.fd = f.events, .events = POLLIN}, {.fd = f.calls, .events = POLLIN}};
    ck_assert_int_eq(poll(told, 2, 100), 0);
    static char bytes[WRITTEN];
    for (size_t total = 0; total < WRITTEN;) {
        ssize_t n = read(reader, bytes + total, WRITTEN - total);
        ck_assert_int_gt(n, 0);
        total += (size_t)n;
    }
    ck_assert_mem_eq(bytes + WRITTEN - 4, "end\n", 4);
    expect_exit(&f, "box", 1);
    ck_assert_int_eq(fake_answer(&f, &answered, NULL, NULL, NULL), 0);
    ck_assert_uint_eq(answered, wait);
    fake_stop(&f);
}
END_TEST

static void release(struct fake *f, const char *hold)
{
    cleanup_free char *path = mem_printf("%s/%s", f->dir, hold);
    ck_assert_int_eq(unlink(path), 0);
}

/* Probes, hooks and `kubectl exec` come at any moment. */
START_TEST(an_exec_meets_the_end_of_its_container)
{
    struct fake f;
    fake_start(&f, "exec sleep 100");
    write_file(f.dir, "hold-exec", "", 0600);
    write_file(f.dir, "hold-delete", "", 0600);
    ck_assert_int_eq(create(&f, ""), 0);
    expect_created(&f, true);
    Shim__ProcessRequest first = process(""), starting = process("starting"),
                         late = process("late");
    ck_assert_int_eq(fake_call(&f, "Start", &first.base), 0);
    expect_started(&f);
    add_exec(&f, "starting", "exec sleep 100 # it runs before the command has ended");
    add_exec(&f, "late", "exec sleep 100");
    uint32_t started = fake_send(&f, "Start", &starting.base), stream;
    Shim__KillRequest kill = SHIM__KILL_REQUEST__INIT;
    kill.id = "box";
    kill.signal = SIGKILL;
    ck_assert_int_eq(fake_call(&f, "Kill", &kill.base), 0);
    expect_exit(&f, "box", 128 + SIGKILL);
    uint32_t deleted = fake_send(&f, "Delete", &first.base);
    release(&f, "hold-exec");
    ck_assert_int_eq(fake_answer(&f, &stream, NULL, NULL, NULL), 0);
    ck_assert_uint_eq(stream, started);
    expect(&f, "/tasks/exec-started");
    expect_exit(&f, "starting", 128 + SIGKILL);
    /* The container's command works now, for an end that the exec would outlive. */
    uint32_t refused = fake_send(&f, "Start", &late.base);
    ck_assert_int_eq(fake_answer(&f, &stream, NULL, NULL, NULL), TTRPC_UNKNOWN);
    ck_assert_uint_eq(stream, refused);
    release(&f, "hold-delete");
    ck_assert_int_eq(fake_answer(&f, &stream, NULL, NULL, NULL), 0);
    ck_assert_uint_eq(stream, deleted);
    expect(&f, "/tasks/delete");
    ck_assert_int_eq(fake_call(&f, "State", &late.base), TTRPC_NOT_FOUND);
    fake_stop(&f);
}
END_TEST

/* Two processes, one of them in a group below the container's. Each counts the signals 40, which
 * are queued, until 41 arrives. The exit status has a digit for each. */
static const char signal_counter[] =
    "exec python3 -c '\n"
    "import os, signal\n"
    "signal.pthread_sigmask(signal.SIG_BLOCK, {40, 41})\n"
    "os.makedirs(\"/sys/fs/cgroup/memory/box/inner\")\n"
    "child = os.fork()\n"
    "if child:\n"
    "    for group, pid in (\"box\", os.getpid()), (\"box/inner\", child):\n"
    "        with open(f\"/sys/fs/cgroup/memory/{group}/cgroup.procs\", \"w\") as file:\n"
    "            print(pid, file=file)\n"
    "    print(\"ready\", end=\"\", flush=True)\n"
    "count = 0\n"
    "while (got := signal.sigtimedwait({40, 41}, 300)) and got.si_signo == 40:\n"
    "    count += 1\n"
    "os._exit(10 * count + (os.wait()[1] >> 8) if child else count)'\n";

START_TEST(a_signal_for_all_reaches_each_process_once)
{
    ck_assert_int_eq(unshare(CLONE_NEWNS), 0);
    ck_assert_int_eq(mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL), 0);
    ck_assert_int_eq(mount("groups", "/sys/fs/cgroup", "tmpfs", 0, NULL), 0);
    struct fake f;
    fake_start(&f, signal_counter);
    write_file(f.bundle, "config.json", "{\"linux\":{\"cgroupsPath\":\"/box\"}}", 0600);
    cleanup_free char *out = mem_printf("%s/out", f.dir);
    ck_assert_int_eq(mkfifo(out, 0700), 0);
    cleanup_close int reader = open(out, O_RDONLY | O_NONBLOCK);
    fcntl(reader, F_SETFL, 0);
    ck_assert_int_eq(create(&f, out), 0);
    expect_created(&f, true);
    Shim__ProcessRequest first = process("");
    ck_assert_int_eq(fake_call(&f, "Start", &first.base), 0);
    expect_started(&f);
    char text[8];
    ck_assert_int_eq(read(reader, text, sizeof(text)), 5);
    Shim__KillRequest kill = SHIM__KILL_REQUEST__INIT;
    kill.id = "box";
    kill.all = true;
    for (kill.signal = 40; kill.signal <= 41; kill.signal++)
        ck_assert_int_eq(fake_call(&f, "Kill", &kill.base), 0);
    expect_exit(&f, "box", 11);
    fake_stop(&f);
}
END_TEST

/* That is how containerd cleans up when the kubelet has hung up during a start. */
START_TEST(a_container_is_killed_before_its_start)
{
    struct fake f;
    fake_start(&f, "exit 0");
    write_file(f.bundle, "config.json", configurations[_i], 0600);
    if (_i == OF_POD)
        snprintf(f.runtime, sizeof(f.runtime), "%s/crun", f.dir);
    ck_assert_int_eq(create(&f, ""), 0);
    expect_created(&f, _i != OF_POD);
    Shim__KillRequest kill = SHIM__KILL_REQUEST__INIT;
    kill.id = "box";
    kill.signal = SIGCONT;
    ck_assert_int_eq(fake_call(&f, "Kill", &kill.base), 0);
    ck_assert_int_eq(state_of(&f, ""), SHIM__STATE__CREATED);
    kill.signal = SIGKILL;
    ck_assert_int_eq(fake_call(&f, "Kill", &kill.base), 0);
    expect_exit(&f, "box", 128 + SIGKILL);
    Shim__ProcessRequest first = process("");
    ck_assert_int_eq(fake_call(&f, "Wait", &first.base), 0);
    ck_assert_int_eq(fake_call(&f, "Start", &first.base), TTRPC_FAILED_PRECONDITION);
    ck_assert_int_eq(fake_call(&f, "Delete", &first.base), 0);
    expect(&f, "/tasks/delete");
    fake_stop(&f);
}
END_TEST

/* containerd opens its end of a FIFO in the background, and removes it when its caller hangs up. */
START_TEST(a_start_waits_for_a_reader_while_one_may_come)
{
    bool comes = _i;
    struct fake f;
    fake_start(&f, "echo hello");
    write_file(f.bundle, "config.json", configurations[OF_POD], 0600);
    snprintf(f.runtime, sizeof(f.runtime), "%s/crun", f.dir);
    cleanup_free char *out = mem_printf("%s/out", f.dir);
    ck_assert_int_eq(mkfifo(out, 0700), 0);
    ck_assert_int_eq(create(&f, out), 0);
    Shim__ProcessRequest first = process("");
    uint32_t stream;
    fake_send(&f, "Start", &first.base);
    ck_assert_int_eq(poll(&(struct pollfd){.fd = f.calls, .events = POLLIN}, 1, 100), 0);
    if (comes) {
        cleanup_close int reader = open(out, O_RDONLY);
        char text[16];
        ck_assert_int_eq(read(reader, text, sizeof(text)), 6);
    } else {
        ck_assert_int_eq(unlink(out), 0);
    }
    ck_assert_int_eq(fake_answer(&f, &stream, NULL, NULL, NULL), comes ? 0 : TTRPC_UNKNOWN);
    ck_assert_int_eq(fake_call(&f, "Wait", &first.base), 0);
    ck_assert_int_eq(fake_call(&f, "Delete", &first.base), 0);
    fake_stop(&f);
}
END_TEST

START_TEST(a_new_containerd_hears_what_the_old_one_did_not)
{
    struct fake f;
    fake_start(&f, "exit 5");
    ck_assert_int_eq(create(&f, ""), 0);
    expect_created(&f, true);
    /* It dies with the next event unanswered, and its calls with it. */
    Shim__ProcessRequest first = process("");
    fake_send(&f, "Wait", &first.base);
    fake_send(&f, "Start", &first.base);
    cleanup_buf struct buf unanswered = {0};
    uint32_t stream;
    ck_assert(read_message(f.events, &stream, &unanswered));
    close(f.events);
    close(f.calls);
    f.events = -1;
    fake_connect(&f);
    expect_started(&f);
    expect_exit(&f, "box", 5);
    ck_assert_int_eq(fake_call(&f, "Wait", &first.base), 0);
    fake_stop(&f);
}
END_TEST

START_TEST(a_failure_has_the_runtimes_words)
{
    struct fake f;
    fake_start(&f, "broken");
    Shim__CreateRequest r = SHIM__CREATE_REQUEST__INIT;
    r.id = "other";
    r.bundle = f.bundle;
    r.stdout = "binary:///bin/logger";
    fake_send(&f, "Create", &r.base);
    uint32_t stream;
    char *message;
    ck_assert_int_eq(fake_answer(&f, &stream, NULL, NULL, &message), TTRPC_UNKNOWN);
    ck_assert_ptr_nonnull(strstr(message, "binary"));
    free(message);
    ck_assert_int_eq(create(&f, ""), TTRPC_UNKNOWN);
    cleanup_free char *deleted = mem_printf("%s/deleted", f.dir);
    ck_assert_int_eq(access(deleted, F_OK), 0); /* nothing of it stays */
    Shim__ProcessRequest first = process("");
    ck_assert_int_eq(fake_call(&f, "Start", &first.base), TTRPC_NOT_FOUND);
    fake_stop(&f);
}
END_TEST

START_TEST(nonsense_is_refused)
{
    struct fake f;
    fake_start(&f, "");
    Shim__ProcessRequest first = process("");
    ck_assert_int_eq(fake_call(&f, "Dance", &first.base), TTRPC_UNIMPLEMENTED);
    uint32_t stream;
    ck_assert_int_eq(send(f.calls, "\0\0\0\2\0\0\0\11\1\0\377\377", 12, 0), 12);
    ck_assert_int_eq(fake_answer(&f, &stream, NULL, NULL, NULL), TTRPC_INVALID_ARGUMENT);
    ck_assert_uint_eq(stream, 9);
    char byte;
    ck_assert_int_eq(send(f.calls, "\377\377\377\377\0\0\0\1\1\0", 10, 0), 10);
    ck_assert_int_le(recv(f.calls, &byte, 1, 0), 0);
    fake_stop(&f);
}
END_TEST

START_TEST(accepting_pauses_without_descriptors)
{
    struct fake f;
    make_accept_fail();
    fake_start(&f, "");
    Shim__ProcessRequest first = process("");
    ck_assert_int_eq(fake_call(&f, "Start", &first.base), TTRPC_NOT_FOUND);
    assert_accept_paused();
    fake_stop(&f);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("service");
    TCase *t = tcase_create("service");
    tcase_set_timeout(t, 30);
    tcase_add_loop_test(t, a_container_lives_and_ends, PLAIN, OF_POD + 1);
    tcase_add_loop_test(t, a_flood_waits_for_its_reader, PLAIN, PIPED + 1);
    tcase_add_test(t, an_exit_is_told_once_however_early);
    tcase_add_loop_test(t, an_end_is_told_when_the_last_output_was_read, PLAIN, PIPED + 1);
    tcase_add_test(t, an_exec_meets_the_end_of_its_container);
    tcase_add_loop_test(t, a_container_is_killed_before_its_start, PLAIN, OF_POD + 1);
    tcase_add_loop_test(t, a_start_waits_for_a_reader_while_one_may_come, false, true + 1);
    tcase_add_test(t, a_new_containerd_hears_what_the_old_one_did_not);
    tcase_add_test(t, a_failure_has_the_runtimes_words);
    tcase_add_test(t, a_signal_for_all_reaches_each_process_once);
    tcase_add_test(t, nonsense_is_refused);
    tcase_add_test(t, accepting_pauses_without_descriptors);
    suite_add_tcase(s, t);
    return suite_run(s);
}
