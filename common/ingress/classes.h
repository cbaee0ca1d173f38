/* Which Ingresses an ingress controller serves. */
#pragma once
#include <cjson/cJSON.h>
#include <stdbool.h>

#define DEFAULT_CONTROLLER_CLASS   "k8s.io/ingress-nginx"
#define DEFAULT_INGRESS_CLASS      "nginx"
#define DEFAULT_GATEWAY_CONTROLLER "skiff.local/gateway-controller"

struct ingress_classes {
    const char *controller; /* spec.controller of its IngressClasses */
    const char *annotation; /* its value of kubernetes.io/ingress.class */
    bool without_class;     /* it also serves Ingresses that name no class */
};
/* `class` is the IngressClass that spec.ingressClassName names, or NULL if there is none. */
bool ingress_classes_include(const struct ingress_classes *classes, const cJSON *ingress,
                             const cJSON *class);
