/* What is allowed in a pod and yet hardly meant, in Kubernetes' words. */
#pragma once
#include <cjson/cJSON.h>

/* template: a Pod or a PodTemplateSpec; path: where it stands ("" or "spec.template"). */
void pod_warnings(const cJSON *template, const char *path,
                  void (*warn)(void *ctx, const char *text), void *ctx);
