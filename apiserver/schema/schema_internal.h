/* What mkschema's output gives to schema.c. */
#pragma once
#include "apiserver/schema/schema.h"
#include "common/program/features.h"

/* Sorted by group, version, name. */
extern const struct schema_type *const schema_types;
extern const size_t schema_types_count;
extern const struct schema_rules *const schema_rule_table;
