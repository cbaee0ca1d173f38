/* GCC writes coverage counters when a program exits, but services are killed, and many of them do
 * not see the build directory. So all processes of a program count in one shared file, named after
 * its build ID. A process that cannot reach the file, as in a pod, counts in a memory file, which
 * collect.py finds. With SKIFF_WRITE_COVERAGE=1, a program only writes the .gcda files and exits.
 */
#include <fcntl.h>
#include <link.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#ifndef COUNTERS_DIRECTORY
#define COUNTERS_DIRECTORY "build/coverage/counters"
#endif
#define COUNTERS_IN_TEST_MACHINE "/dev/hugepages/counters"

enum { ID_BYTES = 20, ID_SIZE = 2 * ID_BYTES + 1 };

extern char counters_begin[], counters_end[]; /* counters.ld */

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
void __gcov_dump(void);

/* Takes the place of the function that writes the counters at every exit. */
void __wrap___gcov_exit(void)
{
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

/* Reads only the first object, which is the program. */
static int read_build_id(struct dl_phdr_info *program, size_t size, void *id)
{
    (void)size;
    for (int i = 0; i < program->dlpi_phnum; i++) {
        const ElfW(Phdr) *segment = &program->dlpi_phdr[i];
        if (segment->p_type != PT_NOTE)
            continue;
        /* NOLINTNEXTLINE(performance-no-int-to-ptr) */
        const unsigned char *notes = (const unsigned char *)(program->dlpi_addr + segment->p_vaddr);
        for (size_t at = 0; at < segment->p_memsz;) {
            const ElfW(Nhdr) *note = (const ElfW(Nhdr) *)(notes + at);
            at += sizeof *note + (note->n_namesz + 3) / 4 * 4;
            if (note->n_type == NT_GNU_BUILD_ID && note->n_descsz == ID_BYTES)
                for (size_t byte = 0; byte < ID_BYTES; byte++)
                    (void)snprintf((char *)id + 2 * byte, 3, "%02x", notes[at + byte]);
            at += (note->n_descsz + 3) / 4 * 4;
        }
    }
    return 1;
}

static int open_counters(const char *id)
{
    char name[4096];
    (void)snprintf(name, sizeof name, "%s/%s", COUNTERS_DIRECTORY, id);
    int fd = open(name, O_RDWR | O_CREAT | O_CLOEXEC, 0644);
    if (fd >= 0)
        return fd;
    /* A confined service sees an empty directory there, so the file must not be created. */
    (void)snprintf(name, sizeof name, "%s/%s", COUNTERS_IN_TEST_MACHINE, id);
    fd = open(name, O_RDWR | O_CLOEXEC);
    if (fd >= 0)
        return fd;
    (void)snprintf(name, sizeof name, "counters-%s", id);
    return memfd_create(name, MFD_CLOEXEC);
}

static bool map_counters(int fd, int sharing)
{
    size_t size = (uintptr_t)counters_end - (uintptr_t)counters_begin;
    return (lseek(fd, 0, SEEK_END) == (off_t)size || ftruncate(fd, (off_t)size) == 0) &&
           mmap(counters_begin, size, PROT_READ | PROT_WRITE, sharing | MAP_FIXED, fd, 0) !=
               MAP_FAILED;
}

/* Runs after GCC's constructors, which register the counters, and before all others. */
__attribute__((constructor(101))) void share_counters(void)
{
    char id[ID_SIZE] = "";
    dl_iterate_phdr(read_build_id, id);
    int fd = open_counters(id);
    /* Writing adds the counts of existing .gcda files to the counters, which must not be kept. */
    bool only_writes = getenv("SKIFF_WRITE_COVERAGE");
    if (fd < 0 || !map_counters(fd, only_writes ? MAP_PRIVATE : MAP_SHARED)) {
        perror("cannot share the coverage counters");
        abort();
    }
    close(fd);
    if (only_writes) {
        __gcov_dump();
        _exit(0);
    }
}
