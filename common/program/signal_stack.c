/* See signal_stack.h. A new thread does not inherit such a stack, so programs are linked with
 * --wrap=pthread_create, which sends that call here. */
#include "common/program/signal_stack.h"
#include <pthread.h>
#include <signal.h>
#include <sys/mman.h>
#include "common/base/mem.h"

enum { SIGNAL_STACK_SIZE = 64 << 10 };

typedef int create_function(pthread_t *, const pthread_attr_t *, void *(*)(void *), void *);
create_function real_pthread_create __asm__("__real_pthread_create");
create_function wrapped_pthread_create __asm__("__wrap_pthread_create");

static pthread_key_t stack_key;

static void remove_stack(void *memory)
{
    if (sigaltstack(&(stack_t){.ss_flags = SS_DISABLE}, NULL) == 0)
        munmap(memory, SIGNAL_STACK_SIZE);
}

static void create_key(void)
{
    if (pthread_key_create(&stack_key, remove_stack) != 0)
        abort();
}

void signal_stack_install(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    stack_t present; /* AddressSanitizer brings its own */
    if (sigaltstack(NULL, &present) != 0 || !(present.ss_flags & SS_DISABLE))
        return;
    pthread_once(&once, create_key);
    void *memory = mmap(NULL, SIGNAL_STACK_SIZE, PROT_READ | PROT_WRITE,
                        MAP_PRIVATE | MAP_ANONYMOUS | MAP_STACK, -1, 0);
    if (memory == MAP_FAILED)
        return;
    if (sigaltstack(&(stack_t){.ss_sp = memory, .ss_size = SIGNAL_STACK_SIZE}, NULL) != 0 ||
        pthread_setspecific(stack_key, memory) != 0)
        remove_stack(memory);
}

struct thread_start {
    void *(*run)(void *);
    void *argument;
};

static void *run_with_signal_stack(void *allocated)
{
    struct thread_start start = *(struct thread_start *)allocated;
    free(allocated);
    signal_stack_install();
    return start.run(start.argument);
}

int wrapped_pthread_create(pthread_t *thread, const pthread_attr_t *attributes,
                           void *(*run)(void *), void *argument)
{
    struct thread_start *start = mem_alloc(sizeof *start);
    *start = (struct thread_start){run, argument};
    int failure = real_pthread_create(thread, attributes, run_with_signal_stack, start);
    if (failure)
        free(start);
    return failure;
}
