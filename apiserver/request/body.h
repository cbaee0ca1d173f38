/* A body in protobuf is converted to JSON before a handler sees it. The handlers of create and
 * update want a tree, so they get the decoder's instead of parsing its text again. */
#pragma once
#include "apiserver/request/request.h"

/* Replaces a body in protobuf by JSON, or sets req->decoded_body. needs_text: somebody other than
 * the handler reads the body. False with a 400 or 413 error. */
bool api_convert_body(struct api_request *req, bool needs_text, struct error **err);
/* Whether parsing the tree's text would give the same tree. */
bool api_body_survives_printing(const struct cJSON *value);
