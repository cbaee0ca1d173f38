/* Corrections for managedFields that earlier releases of Skiff stored. */
#pragma once
#include <stdbool.h>
#include "apiserver/apply/entries.h"
#include "apiserver/schema/schema.h"

/* Earlier releases recorded the creator of a Secret as the owner of stringData instead of data. */
void upgrade_entry(const struct schema_type *type, struct entry *e);
/* The first release recorded clients as the owners of what the server had added to their objects.
 * Takes such fields out of `gone`, the fields that an apply is about to prune. last_applied is
 * kubectl's last-applied configuration if kubectl is the applier, else NULL. */
void upgrade_keep_server_fields(const struct schema_type *type, const cJSON *last_applied,
                                struct fieldset *gone);
