/* Defaulting: what Kubernetes fills in for what was left out. */
#pragma once
#include <cjson/cJSON.h>
#include "apiserver/schema/schema.h"

/* The defaults that the schema itself states (field->default_value), everywhere below object. */
void schema_default(const struct schema_type *t, cJSON *object);

void default_pod(cJSON *object);
void default_volume_source(cJSON *v);       /* of a pod's volume or a PersistentVolume's spec */
void default_pod_template(cJSON *template); /* a PodTemplateSpec */
void default_pod_spec(cJSON *spec);
void default_pod_template_object(cJSON *o);
void default_persistentvolumeclaim(cJSON *o);
