/* Settings that ask for a protection which Skiff does not implement. They are accepted, so that a
 * command line of Kubernetes' works, and reported for as long as they are set. */
#pragma once
#include <stdbool.h>

/* Whether a value, or each item of a comma-separated one, is among the harmless values, which are
 * joined by commas too. An empty value asks for nothing. */
bool unenforced_is_harmless(const char *value, const char *harmless_values);
/* Logs a warning. With --validate-protection, it also prints a line for `skiff status`: a JSON
 * object with the members "setting" and "instead". `instead` says what Skiff does. */
void unenforced_report(const char *setting, const char *instead);
