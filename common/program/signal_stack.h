/* A second stack for signal handlers, so that an overflow of the first can be reported. It takes no
 * memory until it is used. Threads that our code starts get one by themselves. */
#pragma once

/* For the calling thread, unless it has one. It is freed when the thread ends. */
void signal_stack_install(void);
