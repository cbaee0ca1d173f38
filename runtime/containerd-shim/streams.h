/* Standard input, output and error of a process.
 *
 * containerd gives the names of FIFOs. The process writes its output to them directly, so a flood
 * waits in the kernel for containerd, and the shim only holds ends that keep them alive. Pipes come
 * between where a security module would judge a FIFO by its path, and always for the input: opening
 * /dev/stdin would wait for ever on a FIFO whose writer has left. Terminals are copied. */
#pragma once
#include <stdbool.h>
#include <sys/types.h>
#include "common/base/error.h"
#include "runtime/containerd-shim/console.h"
#include "runtime/containerd-shim/output.h"
#include "runtime/containerd-shim/terminal.h"

struct streams {
    char *path[3]; /* "": none */
    bool terminal, piped;
    uid_t uid; /* with gid: who is to own the FIFOs or pipes; 0: they stay ours */
    gid_t gid;
    bool lasting; /* the output survives containerd's end */
    int hold[3];
    int writers[3];        /* keep the outputs from ending, until streams_end_output() */
    int given[3], ours[3]; /* ends of pipes, while the process starts; -1: none */
    struct console console;
    struct terminal *tty;
    struct copy *in;
    struct output *out[2];
};

void streams_init(struct streams *s);
void streams_free(struct streams *s);
/* Names as containerd gives them; false for a kind that is not supported. */
bool streams_set(struct streams *s, const char *in, const char *out, const char *err, bool terminal,
                 struct error **error);
/* Before the runtime's command, which makes the process; s->console.path is for it if there is a
 * terminal. */
bool streams_prepare(struct streams *s, const char *bundle, struct error **error);
/* In the process that becomes the runtime: makes them its descriptors 0, 1, 2. Waits until
 * containerd reads. */
bool streams_enter(const struct streams *s, struct error **error);
/* After the command; ok: the process is there. lasting: its output survives containerd's end. */
bool streams_started(struct streams *s, bool ok, bool lasting, struct error **error);
void streams_close_input(struct streams *s);
void streams_exited(struct streams *s);
void streams_end_output(struct streams *s); /* when the exit is reported */
/* Has containerd read all that was written? Known of lasting output alone; of other it is said to
 * be so. */
bool streams_read(const struct streams *s);
