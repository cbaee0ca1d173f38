/* Names such as "example.com/controller". */
#pragma once
#include "apiserver/schema/field_errors.h"

void check_domain_prefixed_path(const char *text, const struct field_path *p,
                                struct field_errors *e);
