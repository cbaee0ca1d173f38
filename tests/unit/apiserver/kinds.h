/* For programs that look resources up: does what the apiserver's main() begins with. */
#pragma once
#include "apiserver/kinds/builtin.h"

__attribute__((constructor)) static void register_kinds(void)
{
    kinds_register();
    kinds_register_metrics();
}
