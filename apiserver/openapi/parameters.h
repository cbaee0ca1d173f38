/* The path and query parameters of operations. Inside apiserver/openapi/. */
#pragma once
#include "apiserver/openapi/document.h"

/* Groups of parameters, as bits. */
enum {
    PARAMETER_NAME = 1 << 0,
    PARAMETER_NAMESPACE = 1 << 1,
    PARAMETER_PATH = 1 << 2,
    PARAMETER_PRETTY = 1 << 3,
    PARAMETER_DRY_RUN = 1 << 4,
    PARAMETER_FORCE = 1 << 5,
    PARAMETER_VERSION = 1 << 6,
    PARAMETERS_WRITE = 1 << 7,
    PARAMETERS_SELECT = 1 << 8,
    PARAMETERS_WATCH = 1 << 9,
    PARAMETERS_DELETE = 1 << 10,
};

/* Both add elements to an open array. */
void document_add_parameters(struct document *d, unsigned groups);
void document_add_options(struct document *d, const struct schema_type *options);
