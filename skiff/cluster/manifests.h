/* Applies manifests with server-side apply, as the field manager "skiff". */
#pragma once
#include "skiff/cluster/api.h"

/* Returns the objects of a YAML or JSON text with any number of documents, as a new array. Lists
 * are flattened. */
cJSON *manifests_parse(const char *text, struct error **err);
/* Applies all objects, also after one has failed; the error is that of the first failure. */
bool manifests_apply(struct kube_client *client, const cJSON *objects, struct error **err);
bool manifests_apply_text(struct kube_client *client, const char *text, struct error **err);
/* Deletes those of the objects that skiff has applied, in reverse order. */
bool manifests_delete(struct kube_client *client, const cJSON *objects, struct error **err);
/* Applies the .yaml, .yml and .json files of MANIFESTS_DIR in the order of their names, and appends
 * one line to `problems` for each file that fails. */
void manifests_apply_directory(struct kube_client *client, struct buf *problems);
