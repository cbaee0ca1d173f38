/* Describes this thread's stack in a program that is crashing. Nothing here allocates memory.
 * A frame is named by its file and offset, which deploy/release/symbolize turns into a function. */
#pragma once
#include <stdint.h>
#include <ucontext.h>

struct backtrace_frame {
    const char *file; /* without its directory; NULL if no file is loaded at the address */
    uintptr_t offset; /* in that file's addresses */
};

/* Visits the innermost frames first. In a signal handler, pass its context and the address of the
 * fault: the walk then begins at the code that was interrupted. Otherwise pass NULL for both. */
void backtrace_walk(ucontext_t *context, const void *fault_address,
                    void (*visit)(const struct backtrace_frame *frame));

enum { BUILD_ID_SIZE = 41 };
/* The linker's checksum of this program in hexadecimal, or "" if it has none. */
void backtrace_build_id(char id[BUILD_ID_SIZE]);
