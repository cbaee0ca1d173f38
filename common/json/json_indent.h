/* JSON for people to read. */
#pragma once
#include "common/base/buf.h"

/* Appends compact JSON in the form of Go's MarshalIndent, with two spaces for each level. */
void json_indent(const char *text, size_t len, struct buf *out);
