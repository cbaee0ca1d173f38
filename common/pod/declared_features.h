/* The features that a node lists in status.declaredFeatures, and the pods and updates that need
 * them (KEP-5328). A set of features is a bit mask. */
#pragma once
#include <cjson/cJSON.h>

/* What a kubelet with this process's feature gates declares. */
unsigned declared_features_enabled(void);
/* Reads a Node's status.declaredFeatures. Names that no pod can need are skipped. */
unsigned declared_features_parse(const cJSON *names);
/* These two are empty while the gate NodeDeclaredFeatures is off. */
unsigned declared_features_for_pod(const cJSON *pod);
unsigned declared_features_for_update(const cJSON *pod, const cJSON *old);
/* A new, sorted array of names, or NULL for the empty set. */
cJSON *declared_features_json(unsigned set);
/* "A, B". The caller frees it. */
char *declared_features_text(unsigned set);
