#pragma once

/* In the environment of every component that `skiff init` or `skiff join` has installed. */
#define FINGERPRINT_VARIABLE "SKIFF_FINGERPRINT"
