/* Gathers GCC's coverage counters on pages of their own, which counters.c replaces by a file. */
SECTIONS {
    .counters (NOLOAD) : ALIGN(65536) {
        counters_begin = .;
        *(.bss.__gcov0.*)
        . = ALIGN(65536);
        counters_end = .;
    }
} INSERT AFTER .bss;
