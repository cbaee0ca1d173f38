/* See backtrace.h. The C library's backtrace() would load libgcc_s during the crash, which needs
 * the heap and a file that images lack. So programs link the same unwinder statically. */
#include "common/program/backtrace.h"
#include <errno.h>
#include <link.h>
#include <stdbool.h>
#include <string.h>
#include <unwind.h>

enum { FRAMES_MAX = 48 };

struct search {
    uintptr_t address;
    struct dl_phdr_info file; /* the result */
};

static int find_file(struct dl_phdr_info *file, size_t size, void *argument)
{
    (void)size;
    struct search *search = argument;
    for (int i = 0; i < file->dlpi_phnum; i++) {
        const ElfW(Phdr) *segment = &file->dlpi_phdr[i];
        if (segment->p_type == PT_LOAD &&
            search->address - file->dlpi_addr - segment->p_vaddr < segment->p_memsz) {
            search->file = *file;
            return 1;
        }
    }
    return 0;
}

static struct backtrace_frame frame_at(uintptr_t address)
{
    struct search search = {.address = address};
    if (!dl_iterate_phdr(find_file, &search))
        return (struct backtrace_frame){NULL, address};
    const char *slash = strrchr(search.file.dlpi_name, '/');
    const char *name = slash ? slash + 1 : search.file.dlpi_name;
    return (struct backtrace_frame){*name ? name : program_invocation_short_name,
                                    address - search.file.dlpi_addr};
}

struct walk {
    void (*visit)(const struct backtrace_frame *frame);
    bool is_in_handler;
    int count;
};

static _Unwind_Reason_Code visit_frame(struct _Unwind_Context *context, void *argument)
{
    struct walk *walk = argument;
    int was_interrupted = 0;
    uintptr_t address = _Unwind_GetIPInfo(context, &was_interrupted);
    walk->is_in_handler = walk->is_in_handler && !was_interrupted;
    if (walk->is_in_handler || !address)
        return _URC_NO_REASON;
    /* After a call that never returns, the return address belongs to the next function. */
    struct backtrace_frame frame = frame_at(was_interrupted ? address : address - 1);
    walk->visit(&frame);
    return ++walk->count < FRAMES_MAX ? _URC_NO_REASON : _URC_END_OF_STACK;
}

/* A call through a bad pointer faults where there is no code, and the unwinder cannot start there.
 * This moves the registers back to the call. */
static void undo_bad_call(mcontext_t *registers, const void *fault_address)
{
#if defined(__x86_64__)
    greg_t *values = registers->gregs;
    if (values[REG_RIP] == (greg_t)fault_address) {
        values[REG_RIP] = *(const greg_t *)values[REG_RSP] - 1;
        values[REG_RSP] += (greg_t)sizeof(greg_t);
    }
#elif defined(__aarch64__)
    enum { LINK_REGISTER = 30, INSTRUCTION_SIZE = 4 };
    if (registers->pc == (uintptr_t)fault_address)
        registers->pc = registers->regs[LINK_REGISTER] - INSTRUCTION_SIZE;
#else
    (void)registers;
    (void)fault_address;
#endif
}

void backtrace_walk(ucontext_t *context, const void *fault_address,
                    void (*visit)(const struct backtrace_frame *frame))
{
    struct walk walk = {.visit = visit, .is_in_handler = context != NULL};
    if (!context) {
        _Unwind_Backtrace(visit_frame, &walk);
        return;
    }
    const mcontext_t original = context->uc_mcontext; /* for the core dump */
    undo_bad_call(&context->uc_mcontext, fault_address);
    _Unwind_Backtrace(visit_frame, &walk);
    context->uc_mcontext = original;
}

static const ElfW(Nhdr) * find_build_id(const char *notes, const ElfW(Phdr) * segment)
{
    size_t mask = segment->p_align == 8 ? 7 : 3;
    for (size_t at = 0; at + sizeof(ElfW(Nhdr)) <= segment->p_memsz;) {
        const ElfW(Nhdr) *note = (const void *)(notes + at);
        if (note->n_type == NT_GNU_BUILD_ID && note->n_namesz == sizeof ELF_NOTE_GNU)
            return note;
        at = (at + sizeof *note + note->n_namesz + mask) & ~mask;
        at = (at + note->n_descsz + mask) & ~mask;
    }
    return NULL;
}

void backtrace_build_id(char id[BUILD_ID_SIZE])
{
    struct search search = {.address = (uintptr_t)find_file};
    dl_iterate_phdr(find_file, &search);
    const ElfW(Nhdr) *note = NULL;
    for (int i = 0; i < search.file.dlpi_phnum && !note; i++) {
        const ElfW(Phdr) *segment = &search.file.dlpi_phdr[i];
        if (segment->p_type == PT_NOTE)
            note = find_build_id((const char *)(search.file.dlpi_addr + segment->p_vaddr), segment);
    }
    for (size_t i = 0; note && i < note->n_descsz && i < BUILD_ID_SIZE / 2; i++) {
        unsigned char byte = ((const unsigned char *)(note + 1))[sizeof ELF_NOTE_GNU + i];
        *id++ = "0123456789abcdef"[byte >> 4];
        *id++ = "0123456789abcdef"[byte & 15];
    }
    *id = '\0';
}
