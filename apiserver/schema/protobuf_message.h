/* Writes a protobuf message straight from JSON text. */
#pragma once
#include "apiserver/schema/schema.h"
#include "common/base/buf.h"
#include "common/json/json_skim.h"

/* Appends the fields of a built-in type, without a tag or length around them. Members that the
 * type lacks are left out. The result is well-formed for any text. */
void protobuf_put_fields(const struct schema_type *type, struct json_slice object, struct buf *out);
