/* The sysctls that a pod may set.
 * https://kubernetes.io/docs/tasks/administer-cluster/sysctl-cluster/ */
#pragma once
#include <cjson/cJSON.h>

/* "net/ipv4/tcp_syncookies" becomes "net.ipv4.tcp_syncookies". The caller frees the result. */
char *sysctl_with_dots(const char *name);
/* Why the pod's sysctls are forbidden, which the caller frees, or NULL. `allowed` lists unsafe ones
 * that the node allows, such as "kernel.msg*,net.core.somaxconn", and may be NULL. */
char *sysctls_problem(const cJSON *pod, const char *allowed);
