/* The flag with which `skiff upgrade` tests a command line while the component is running. */
#pragma once
#include "common/program/component.h"

/* If it is set, the component must exit before it listens or writes anything. */
extern bool validate_only;
/* Implies validate_only; see unenforced.h. */
extern bool validate_protection;

/* clang-format off */
#define FLAG_VALIDATE_ONLY                                                                         \
    {"validate-only", FLAG_BOOL, &validate_only,                                                   \
     "Check the flags and configuration files, and exit"},                                         \
    {"validate-protection", FLAG_BOOL, &validate_protection,                                       \
     "As --validate-only, but also print the protective settings that are ignored, as JSON"}
/* clang-format on */
