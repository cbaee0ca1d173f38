/* The kubelet's /configz: the KubeletConfiguration that is in effect. */
#pragma once
#include "common/program/component.h"

/* Returns the page for the flags' present values, as JSON. The caller frees it. */
char *configz_render(const struct flag *flags);
