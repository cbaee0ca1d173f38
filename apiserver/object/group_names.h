/* What the names of API groups and versions say. */
#pragma once
#include <stdbool.h>

/* Kubernetes' order of versions: v2, v1, v1beta2, v1beta1, v1alpha1, others by name. < 0: a comes
 * first. */
int api_versions_compare(const char *a, const char *b);
/* k8s.io, kubernetes.io and what is below them: definitions there say who approved of them. */
bool api_group_is_protected(const char *group);
