/* Writes keepalived's configuration, and runs it as a child process. It reads its priority from a
 * file and reports its state to a FIFO, so it runs no scripts. Every path is given to it, so
 * it shares no file with a keepalived that the user runs. */
#include "tools/skiff/floating/keepalived.h"
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/linux/floating_label.h"
#include "tools/skiff/base/files.h"
#include "tools/skiff/base/process.h"
#include "tools/skiff/base/vrrp.h"
#include "tools/skiff/machine/paths.h"

#define CONFIG_FILE   FLOATING_DIR "/keepalived.conf"
#define PRIORITY_FILE FLOATING_DIR "/priority"
#define STATES_FIFO   FLOATING_DIR "/states"
#define PID_FILE      FLOATING_DIR "/keepalived.pid"
#define VRRP_PID_FILE FLOATING_DIR "/vrrp.pid"
#define BFD_PID_FILE  FLOATING_DIR "/bfd.pid"

char *keepalived_config(const struct lan *lan, const cJSON *addresses)
{
    const cJSON *floating = addresses->child;
    struct vrrp_channel channel = vrrp_channel_of(floating->valuestring);
    char label[FLOATING_LABEL_SIZE];
    floating_label_of(lan->interface, label);
    struct buf config = {0};
    buf_printf(&config,
               "# Written by skiff at each start.\n"
               "global_defs {\n"
               "  vrrp_version 3\n"
               "  vrrp_mcast_group4 %s\n"
               "  vrrp_notify_fifo " STATES_FIFO "\n"
               "  max_auto_priority -1\n"
               "  # After two machines have held the addresses, the winner announces them again.\n"
               "  vrrp_higher_prio_send_advert true\n"
               "  vrrp_garp_master_repeat 2\n"
               "  vrrp_garp_master_delay 3\n"
               "  vrrp_garp_lower_prio_repeat 2\n"
               "  vrrp_garp_lower_prio_delay 1\n"
               "  vrrp_garp_master_refresh 30\n"
               "}\n"
               "track_file health {\n"
               "  file " PRIORITY_FILE "\n"
               "}\n"
               "vrrp_instance skiff {\n"
               "  state BACKUP\n"
               "  interface %s\n"
               "  mcast_src_ip %s\n"
               "  virtual_router_id %u\n"
               "  advert_int %.2f\n"
               "  priority 1\n"
               "  track_file {\n"
               "    health weight 1\n"
               "  }\n"
               "  virtual_ipaddress {\n"
               "    %s/32 label %s\n"
               "  }\n",
               channel.group, lan->interface, lan->own, channel.router_id,
               VRRP_INTERVAL_MS / 1000.0, floating->valuestring, label);
    /* These are not in the announcements, so machines may disagree on them during a change. */
    if (floating->next) {
        buf_adds(&config, "  virtual_ipaddress_excluded {\n");
        for (const cJSON *address = floating->next; address; address = address->next)
            buf_printf(&config, "    %s/32 label %s\n", address->valuestring, label);
        buf_adds(&config, "  }\n");
    }
    buf_adds(&config, "}\n");
    return buf_take(&config);
}

/* keepalived 2.3 locks the PID file of its BFD process even if it starts none, and takes a failure
 * for another keepalived. A build without BFD refuses the option. Returns NULL for such a build. */
static const char *bfd_option(const char *program)
{
    cleanup_buf struct buf help = {0};
    process_run(ARGV(program, "--help"), -1, &help, NULL);
    return strstr(buf_str(&help), "--bfd_pid") ? "--bfd_pid=" BFD_PID_FILE : NULL;
}

/* The empty environment keeps keepalived from sending its own notifications to systemd. */
static void exec_keepalived(const char *program, const char *last_option, pid_t parent)
{
    sigset_t none;
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
    if (prctl(PR_SET_PDEATHSIG, SIGTERM) == 0 && getppid() == parent)
        execve(program,
               (char **)ARGV(program, "--dont-fork", "--dont-respawn", "--vrrp", "--log-console",
                             "--no-syslog", "--use-file=" CONFIG_FILE, "--pid=" PID_FILE,
                             "--vrrp_pid=" VRRP_PID_FILE, last_option),
               (char *[]){NULL});
    _exit(127);
}

bool keepalived_start(struct keepalived *keepalived, const char *config, struct error **err)
{
    *keepalived = (struct keepalived){.states = -1};
    cleanup_free char *program = process_find("keepalived");
    if (!program) {
        error_setf(err, "keepalived is missing; install the package keepalived");
        return false;
    }
    /* It refuses to start if another process has the ID in a file that it has left behind. */
    if (!tree_remove(PID_FILE, NULL, err) || !tree_remove(VRRP_PID_FILE, NULL, err) ||
        !tree_remove(BFD_PID_FILE, NULL, err) || !tree_remove(STATES_FIFO, NULL, err) ||
        !file_write(CONFIG_FILE, config, 0600, err))
        return false;
    const char *bfd = bfd_option(program);
    pid_t parent = getpid();
    if (mkfifo(STATES_FIFO, 0600) != 0 ||
        (keepalived->states = open(STATES_FIFO, O_RDWR | O_NONBLOCK | O_CLOEXEC)) < 0 ||
        (keepalived->pid = fork()) < 0) {
        error_set_errno(err, errno, "start keepalived");
        return false;
    }
    if (keepalived->pid == 0)
        exec_keepalived(program, bfd, parent);
    return true;
}

/* Each line is like `INSTANCE "skiff" MASTER 200`, and is written at once. */
static void read_states(struct keepalived *keepalived)
{
    char text[4096];
    ssize_t length = read(keepalived->states, text, sizeof text - 1);
    text[length > 0 ? length : 0] = '\0';
    for (char *rest = text, *line; (line = strsep(&rest, "\n"));) {
        char state[32];
        if (sscanf(line, "INSTANCE %*s %31s", state) == 1 &&
            one_of(state, "MASTER,BACKUP,FAULT,STOP"))
            keepalived->is_holder = same_text(state, "MASTER");
    }
}

bool keepalived_wait(struct keepalived *keepalived, int timeout_ms, struct error **err)
{
    poll(&(struct pollfd){.fd = keepalived->states, .events = POLLIN}, 1, timeout_ms);
    read_states(keepalived);
    if (waitpid(keepalived->pid, NULL, WNOHANG) == 0)
        return true;
    keepalived->pid = 0;
    error_setf(err, "keepalived has exited");
    return false;
}

void keepalived_stop(struct keepalived *keepalived)
{
    if (keepalived->pid > 0 && kill(keepalived->pid, SIGTERM) == 0)
        waitpid(keepalived->pid, NULL, 0);
    if (keepalived->states >= 0)
        close(keepalived->states);
    *keepalived = (struct keepalived){.states = -1};
}

bool keepalived_set_priority(int priority, struct error **err)
{
    cleanup_free char *text = mem_printf("%d\n", priority - 1); /* added to the configured 1 */
    return file_write(PRIORITY_FILE, text, 0600, err);
}
