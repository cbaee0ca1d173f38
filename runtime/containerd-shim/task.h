/* The containers of a pod and their processes, as containerd knows them. All of it is the loop's.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>
#include <time.h>
#include "runtime/containerd-shim/cgroup.h"
#include "runtime/containerd-shim/loop.h"
#include "runtime/containerd-shim/messages.pb-c.h"
#include "runtime/containerd-shim/server.h"
#include "runtime/containerd-shim/streams.h"

struct runtime {   /* the OCI runtime that a container was made with */
    char *program; /* a name to look for in PATH, or a path */
    char *root;    /* where it keeps its state */
    bool no_pivot, no_new_keyring;
    bool systemd; /* which makes the container's control group, as the group's name says */
};

struct container;

struct process {
    struct process *next; /* of the same container */
    struct container *container;
    char *id; /* "": the container's first */
    enum { PROCESS_NEW, PROCESS_CREATED, PROCESS_RUNNING, PROCESS_STOPPED } state;
    pid_t pid;       /* a child of ours until it is stopped; 0: none yet */
    int exit_status; /* as a shell's: 128 + the signal */
    struct timespec exited_at;
    /* Its end is told once containerd has read what it wrote: earlier versions close the streams on
     * hearing of it. */
    bool told;
    struct timer tell;
    int64_t exited_ms;  /* monotonic */
    bool was_signalled; /* a Kill has come, also after its exit */
    struct streams streams;
    int spec; /* what to execute, as a file in memory; -1: none */
    /* A command of the runtime that works for this process, 0: none. Calls that come meanwhile wait
     * for its end. */
    pid_t command;
    struct call *queue;
    struct call *waits;    /* for its exit */
    struct error *failure; /* of the container's creation, while its remains are removed */
};

struct container {
    struct container *next;
    char *id, *bundle;
    struct runtime runtime;
    struct process *processes; /* the first one first */
    struct cgroup cgroup;
    struct oom_watch *oom;
    Shim__CreateRequest *request; /* until the container is made */
    bool paused;
};

struct container *container_find(const char *id);
struct container *container_new(const char *id, const char *bundle);
void container_free(struct container *c); /* with its processes */
bool containers_any(void);

struct process *process_find(struct container *c, const char *id);
struct process *process_new(struct container *c, const char *id);
void process_free(struct process *p);
struct process *process_of_pid(pid_t pid);
/* Keeps a call until the process' command has ended, then runs it anew. */
void process_queue(struct process *p, struct call *call);
void process_run_queue(struct process *p);
void process_answer_waits(struct process *p);
/* Its end, with a status of waitpid(): told to containerd and to who waits, when its output was
 * read. */
void process_exited(struct process *p, int wait_status, const struct timespec *at);
void process_tell_exit(struct process *p); /* at once, unless it was told */
/* Can an exec start in the container? Its first process is there and has not ended. */
bool container_takes_processes(const struct container *c);
