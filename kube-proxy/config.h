/* KubeProxyConfiguration files (--config).
 * https://kubernetes.io/docs/reference/config-api/kube-proxy-config.v1alpha1/ */
#pragma once
#include "common/program/config_fields.h"

/* As config_fields_load(). mode: the value of --proxy-mode so far. */
bool proxy_config_load(const char *path, const char *mode, const struct flag *flags, int argc,
                       char **argv, struct error **err);
/* The page /configz, which the caller frees. */
char *proxy_config_render(const char *mode, const struct flag *flags);
