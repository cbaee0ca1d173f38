/* KubeletConfiguration files (--config): what they say in place of flags.
 * https://kubernetes.io/docs/reference/config-api/kubelet-config.v1beta1/ */
#pragma once
#include "common/program/config_fields.h"

#define CONTAINERD_ENDPOINT "unix:///run/containerd/containerd.sock"

/* What the kubelet does instead, for protective settings that are both a flag and a field. */
#define UNENFORCED_CPU_OPTIONS   "The CPU manager runs without options"
#define UNENFORCED_ALLOCATABLE   "Only the pods' cgroup is limited"
#define UNENFORCED_IMAGE_SERVICE "The container runtime pulls the images"
#define UNENFORCED_QOS           "No memory is reserved for the higher QoS classes"

/* The fields that have a flag, ended by a NULL path. */
const struct config_field *config_list_fields(void);

/* Sets the flags that the file has fields for, but for those that the command line gives. What it
 * says beyond that is logged. */
bool config_load(const char *path, const struct flag *flags, int argc, char **argv,
                 struct error **err);
/* The same for the file, which may be NULL, with the *.conf files below dir merged over it. */
bool config_load_merged(const char *path, const char *dir, const struct flag *flags, int argc,
                        char **argv, struct error **err);
/* The same of a text, YAML or JSON. strict: what it has that a KubeletConfiguration has not, as
 * Kubernetes tells it; others: fields that have no flag here. */
bool config_apply(const char *text, size_t len, const struct flag *flags, int argc, char **argv,
                  struct buf *strict, struct buf *others, struct error **err);
